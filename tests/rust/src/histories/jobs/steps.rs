//! What the user does, and the model of what was acknowledged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use braid_auth::NewKey;
use braid_catalog::{
    BranchExpiry, BranchExpiryRule, Choices, CommitRequest, CommitText, Condition, CreateRepository,
    ImportSource, MergeRequest, RequestContext, RetentionRules, StagedOperation, SystemScope, create_branch,
    create_repository, delete_branch, get_repository, list_backups, register_upload, set_retention,
};
use braid_feature_exchange::{ImportRequest, insert_import};
use braid_feature_gc::{insert_gc_run, load_gc_status, store_branch_expiry};
use braid_metadata::{AdminRequests, Caller, ErasureRequests, StartBackup, TakeOver};
use braid_policy::Grant;
use braid_tree::Strategy;
use braid_types::{
    AddressType, BranchName, ChecksumSource, Clock, Code, Entry, GcOptions, GcState, ImportId, ObjectPath,
    PathPrefix, Reason, RefExpression, RepositoryName, RequestId, Result, xid,
};
use braid_wire as wire;
use futures::TryStreamExt;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::{Instant, sleep, timeout};

use super::installation::{Installation, Node};
use crate::histories::world::NODES;

pub(super) const MAIN: &str = "main";
pub(super) const DAY: Duration = Duration::from_secs(24 * 3600);
/// The objects of each import.
pub(super) const IMPORTED: u64 = 3;
/// The time within which each request must get an answer, and each job must end.
pub(super) const PATIENCE: Duration = Duration::from_secs(30 * 60);

/// What a backup brings back.
#[derive(Clone, Default)]
pub(super) struct Model {
    /// The address of each path on `main`.
    pub(super) main: BTreeMap<String, String>,
    /// All uploads that the installation knows of, each with whether it was committed.
    pub(super) uploads: BTreeMap<String, bool>,
    /// The imports whose end was not seen yet.
    pub(super) imports: Vec<ImportId>,
}

pub(super) struct User {
    pub(super) installation: Arc<Installation>,
    pub(super) model: Model,
    /// No restore brings these addresses back.
    pub(super) erased: BTreeSet<String>,
    random: StdRng,
    key: NewKey,
    numbers: u64,
}

pub(super) fn lake() -> RepositoryName {
    "sales".parse().unwrap()
}

fn branch(name: &str) -> BranchName {
    BranchName::new(name).unwrap()
}

pub(super) fn reference(name: &str) -> RefExpression {
    RefExpression::parse(name).unwrap()
}

/// Sends a request to any node, and again under its id, until it has an answer.
macro_rules! insist {
    ($user:expr, |$node:ident, $by:ident| $request:expr) => {{
        let ($by, begun) = (&$user.new_request(), tokio::time::Instant::now());
        loop {
            let $node = &$user.any_node().await;
            let answer: Option<braid_types::Result<_>> =
                $node.dead.run_until_cancelled(Box::pin(async { $request })).await;
            match answer {
                Some(Err(error)) if error.is_retryable() || error.may_have_happened() => {
                    assert!(
                        begun.elapsed() < super::steps::PATIENCE,
                        "a request never gets an answer: {error}"
                    );
                }
                Some(answer) => break answer,
                None => {}
            }
            tokio::time::sleep(std::time::Duration::from_secs(2)).await;
        }
    }};
}
pub(super) use insist;

impl User {
    pub(super) async fn new(installation: Arc<Installation>, seed: u64) -> Self {
        let node = installation.node(0).await;
        let (key, catalog) = (node.keys.new_key(), node.metadata.catalog());
        node.keys.create_user("ada", &[Grant::new("admin", "", "", "").unwrap()]).await.unwrap();
        node.keys.add_key("ada", &key, None).await.unwrap();
        installation.start_all().await;
        for number in 0..IMPORTED {
            installation.store.buckets.lock().put(
                &format!("source/in/{number}"),
                "a".into(),
                installation.store.now(),
            );
        }
        let random = StdRng::seed_from_u64(seed + 1);
        let mut user =
            Self { installation, model: Model::default(), erased: BTreeSet::new(), random, key, numbers: 0 };
        let create = CreateRepository {
            name: lake(),
            storage_namespace: "s3://lake/sales".to_owned(),
            default_branch: branch(MAIN),
        };
        create_repository(catalog, create, &user.new_request()).await.unwrap();
        let retention = RetentionRules { default_days: 0, branches: BTreeMap::new() };
        set_retention(catalog, &lake(), Some(&retention), &user.new_request()).await.unwrap();
        let expiry = BranchExpiry { rules: vec![BranchExpiryRule { pattern: "job-*".to_owned(), days: 1 }] };
        store_branch_expiry(catalog, &lake(), &expiry, None, &user.new_request()).await.unwrap();
        user.write(MAIN, "kept").await;
        user
    }

    /// Returns the same user at a copy of the installation. The model is empty.
    pub(super) fn at_copy(&mut self, installation: Arc<Installation>) -> Self {
        let (random, key) = (StdRng::seed_from_u64(self.random.random()), self.key.clone());
        Self {
            installation,
            model: Model::default(),
            erased: BTreeSet::new(),
            random,
            key,
            numbers: self.numbers,
        }
    }

    pub(super) fn new_request(&mut self) -> RequestContext {
        self.numbers += 1;
        RequestContext {
            principal: "ada".to_owned(),
            request: RequestId::new(format!("r{}", self.numbers)).unwrap(),
            user_id: None,
            id_use: None,
        }
    }

    pub(super) async fn any_node(&mut self) -> Arc<Node> {
        self.installation.node(self.random.random_range(0..NODES)).await
    }

    pub(super) async fn caller(&self, node: &Node, by: &RequestContext) -> Result<Caller> {
        let mut caller =
            Caller::new(node.keys.authenticate(&self.key.id, self.key.secret.expose(), None).await?);
        caller.request_id = Some(by.request.clone());
        Ok(caller)
    }

    pub(super) fn note(&self, what: impl std::fmt::Display) {
        self.installation.store.log.note(what);
    }

    pub(super) async fn step(&mut self) {
        match self.random.random_range(0..15) {
            0 | 1 => {
                let path = ["a", "b"][self.random.random_range(0..2)];
                self.write(MAIN, path).await;
            }
            2 => self.merge().await,
            3..=5 => self.come_back_during_gc().await,
            6 => self.import(false).await,
            7 => self.import(true).await,
            8 => self.erase().await,
            9 => self.restore_backup_of_gc().await,
            10 => self.stop_clock().await,
            11 => self.revoke_key().await,
            12 => self.pass_days().await,
            13 => self.collect_slowly().await,
            _ => {
                let slot = self.random.random_range(0..NODES);
                self.import(false).await;
                sleep(Duration::from_secs(20)).await;
                self.installation.kill(slot).await;
                self.installation.node(slot).await;
            }
        }
    }

    /// Uploads to a new address, as a client would, and stages the object.
    async fn upload(&mut self, on: &str, path: &str) -> String {
        let store = Arc::clone(&self.installation.store);
        let mut id: [u8; 12] = self.random.random();
        id[..4].copy_from_slice(&(store.now().seconds as u32).to_be_bytes());
        let address = format!("data/{}/{}", xid::encode(self.random.random()), xid::encode(id));
        insist!(self, |node, _by| {
            let catalog = node.metadata.catalog();
            register_upload(catalog, &get_repository(catalog, &lake()).await?, &address).await
        })
        .unwrap();
        let checksum =
            store.buckets.lock().put(&format!("lake/sales/{address}"), address.clone().into(), store.now());
        let entry = Entry {
            address: address.clone(),
            address_type: AddressType::Relative,
            size: address.len() as u64,
            checksum,
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: store.now().whole_seconds(),
        };
        self.stage(
            on,
            StagedOperation::Put {
                path: ObjectPath::new(path).unwrap(),
                entry,
                condition: Condition::default(),
            },
        )
        .await;
        self.model.uploads.insert(address.clone(), false);
        address
    }

    async fn stage(&mut self, on: &str, operation: StagedOperation) {
        let operations = [operation];
        insist!(self, |node, by| node
            .metadata
            .catalog()
            .stage(&SystemScope, &lake(), &branch(on), &operations, by)
            .await)
        .unwrap();
    }

    async fn commit(&mut self, on: &str) {
        let request =
            CommitRequest { branch: branch(on), text: CommitText::new("ada", "Change"), allow_empty: false };
        insist!(self, |node, by| node.metadata.catalog().commit(&SystemScope, &lake(), &request, by).await)
            .unwrap();
    }

    /// Commits an upload that has replaced an uncommitted one.
    pub(super) async fn write(&mut self, on: &str, path: &str) {
        self.upload(on, path).await;
        let address = self.upload(on, path).await;
        self.commit(on).await;
        self.note(format_args!("'{path}' is committed on {on}"));
        self.model.uploads.insert(address.clone(), true);
        self.model.main.insert(path.to_owned(), address);
    }

    async fn remove(&mut self, path: &str) {
        self.stage(
            MAIN,
            StagedOperation::Delete { path: ObjectPath::new(path).unwrap(), condition: Condition::default() },
        )
        .await;
        self.commit(MAIN).await;
        self.note(format_args!("the removal of '{path}' is committed"));
        self.model.main.remove(path);
    }

    async fn create_branch(&mut self, prefix: &str) -> String {
        let name = format!("{prefix}-{}", self.numbers);
        insist!(self, |node, by| create_branch(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &branch(&name),
            &reference(MAIN),
            by
        )
        .await)
        .unwrap();
        name
    }

    pub(super) async fn merge(&mut self) {
        let side = self.create_branch("side").await;
        self.write(&side, "merged").await;
        self.write(MAIN, "a").await;
        let request = MergeRequest {
            source: reference(&side),
            destination: branch(MAIN),
            strategy: Strategy::Refuse,
            choices: Choices::default(),
            text: CommitText::new("ada", "Merge"),
            squash: false,
            allow_empty: false,
        };
        insist!(self, |node, by| node.metadata.catalog().merge(&SystemScope, &lake(), &request, by).await)
            .unwrap();
        insist!(self, |node, by| delete_branch(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &branch(&side),
            by
        )
        .await)
        .unwrap();
    }

    pub(super) async fn start_gc(&mut self) {
        let options = GcOptions { quarantine_seconds: Some(0), deletes_per_second: Some(2), full: false };
        let started = insist!(self, |node, by| insert_gc_run(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &options,
            by
        )
        .await);
        assert!(
            started.as_ref().err().is_none_or(|error| error.code() == Code::PreconditionFailed),
            "{started:?}"
        );
        self.note("GC is started");
    }

    /// Returns when GC deletes the tree that `main` had before it got the path `extra`, or after a while.
    async fn collect_earlier_tree(&mut self) {
        self.write(MAIN, "extra").await;
        self.start_gc().await;
        timeout(Duration::from_secs(60), self.installation.store.deleting.notified()).await.ok();
    }

    /// Returning to an earlier tree writes files of the same names as those that GC deletes.
    async fn come_back_during_gc(&mut self) {
        self.collect_earlier_tree().await;
        sleep(Duration::from_secs(self.random.random_range(0..6))).await;
        if self.random.random_bool(0.4) {
            self.installation.jump(Duration::from_secs(self.random.random_range(60..600)));
        }
        self.come_back().await;
    }

    async fn come_back(&mut self) {
        self.remove("extra").await;
        self.installation.store.drain().await;
        self.check_main().await;
    }

    /// Each run of GC fails after it has deleted one of several abandoned uploads. The job must not give up.
    async fn collect_slowly(&mut self) {
        let store = Arc::clone(&self.installation.store);
        if store.sticks.lock().is_some() || store.buckets.lock().stuck.is_some() {
            return;
        }
        for _ in 0..4 {
            self.upload(MAIN, "a").await;
        }
        self.write(MAIN, "a").await;
        self.pass_days().await;
        self.installation.set_faults(false);
        *store.has_spent_ration.lock() = Some(false);
        self.start_gc().await;
        self.wait_for_jobs(&["gc"]).await;
        let status =
            insist!(self, |node, _by| load_gc_status(node.metadata.catalog(), &lake()).await).unwrap();
        assert_eq!(status.state, GcState::Finished, "a collection that advances: {status:?}");
        *store.has_spent_ration.lock() = None;
        self.installation.set_faults(true);
    }

    /// The import waits for its source for a while. With `is_idle`, its branch would expire meanwhile.
    async fn import(&mut self, is_idle: bool) {
        let name = self.create_branch("job").await;
        if is_idle {
            self.pass_days().await;
        }
        *self.installation.store.source_is_busy.lock() =
            Instant::now() + Duration::from_secs(self.random.random_range(0..70));
        let request = ImportRequest {
            branch: branch(&name),
            sources: vec![ImportSource::Prefix {
                uri: "s3://source/in/".to_owned(),
                destination: PathPrefix::new("in/").unwrap(),
            }],
            commit: Some(CommitText::new("ada", "Import")),
            allow_empty: false,
            inventory: None,
        };
        let id = insist!(self, |node, by| insert_import(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &request,
            node.metadata.import_store(),
            by
        )
        .await);
        // A collection that was still running has let the branch expire.
        if is_idle && id.as_ref().is_err_and(|error| error.code() == Code::BranchNotFound) {
            return;
        }
        self.note(format_args!("an import into {name} is started"));
        self.model.imports.push(id.unwrap());
        if is_idle {
            self.start_gc().await;
        }
    }

    async fn erase(&mut self) {
        // An erasure is refused while PD's clock is far ahead.
        if *self.installation.lead.lock() > DAY {
            return;
        }
        let path = format!("secret-{}", self.numbers);
        self.write(MAIN, &path).await;
        let selection = wire::ErasureSelection {
            paths: vec![ObjectPath::new(&*path).unwrap()],
            ..wire::ErasureSelection::default()
        };
        insist!(self, |node, by| {
            let (service, caller) = (node.metadata.service(), self.caller(node, by).await?);
            let plan = service
                .plan_erasure(&caller, wire::PlanErasure::new(lake(), selection.clone()))
                .await?
                .try_concat()
                .await?;
            let digest = plan.last().and_then(|report| report.summary.clone()).unwrap().plan_digest;
            let request = wire::StartErasure::new(lake(), selection.clone(), digest, "Asked".to_owned());
            service.start_erasure(&caller, request).await?.try_concat().await
        })
        .unwrap();
        self.note(format_args!("the erasure of '{path}' is started"));
        self.erased.insert(self.model.main[&path].clone());
        self.remove(&path).await;
    }

    /// Returns the name of a backup that has finished, unless its node was lost too early or too often.
    async fn back_up(&mut self) -> Option<String> {
        let started = insist!(self, |node, by| node
            .metadata
            .service()
            .start_backup(&self.caller(node, by).await?, StartBackup)
            .await);
        // An attempt whose answer was lost may have begun one.
        assert!(
            started.as_ref().err().is_none_or(|error| error.message().contains("is running")),
            "a backup is refused: {started:?}"
        );
        self.note("a backup is started");
        self.wait_for_jobs(&["backup", "erase"]).await;
        let (name, backups) = (
            started.ok()?.name,
            insist!(self, |node, _by| list_backups(node.metadata.catalog(),).await).unwrap(),
        );
        backups.iter().any(|backup| backup.name == name && backup.is_restorable()).then_some(name)
    }

    async fn restore_backup_of_gc(&mut self) {
        self.collect_earlier_tree().await;
        let saved = self.model.clone();
        if let Some(name) = self.back_up().await {
            if self.random.random() {
                self.write(MAIN, "lost").await;
                self.start_gc().await;
                sleep(Duration::from_secs(self.random.random_range(0..40))).await;
            }
            self.note("the backup is restored");
            self.installation.restore(&name).await.unwrap();
            self.model = saved;
            self.check_read_only(Reason::Standby).await;
            self.take_over().await;
            // Each node learns of the take-over within its lease.
            self.installation.restart_all().await;
            self.check_main().await;
            self.come_back().await;
            self.import(false).await;
            self.wait_for_jobs(&["import"]).await;
        } else {
            self.come_back().await;
        }
        self.delete_backups().await;
    }

    pub(super) async fn take_over(&mut self) {
        insist!(self, |node, by| node
            .metadata
            .service()
            .take_over(&self.caller(node, by).await?, TakeOver)
            .await)
        .unwrap();
    }

    pub(super) async fn check_read_only(&mut self, reason: Reason) {
        let created = insist!(self, |node, by| create_branch(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &branch("refused"),
            &reference(MAIN),
            by
        )
        .await);
        assert_eq!(created.err().and_then(|error| error.reason()), Some(reason));
    }

    /// While PD's clock is far ahead, nothing is deleted.
    pub(super) async fn delete_backups(&mut self) {
        for backup in insist!(self, |node, _by| list_backups(node.metadata.catalog(),).await).unwrap() {
            let request = wire::DeleteBackup::new(backup.name);
            insist!(self, |node, by| node
                .metadata
                .service()
                .delete_backup(&self.caller(node, by).await?, request.clone())
                .await)
            .ok();
        }
    }

    async fn stop_clock(&mut self) {
        self.pass_days().await;
        let lead = [Duration::from_secs(600), 365 * DAY][self.random.random_range(0..2)];
        self.note(format_args!("PD's clock was {lead:?} ahead, and stands"));
        self.installation.make_clock_stand(lead).await;
        self.revoke_key().await;
        self.outlive_token().await;
        self.back_up().await;
        self.delete_backups().await;
    }

    async fn outlive_token(&mut self) {
        let (key, lifetime) = (self.key.clone(), Duration::from_secs(10));
        let token = insist!(self, |node, _by| {
            // A process notices a standing clock after some timestamps.
            while node.keys.store_time_standing_for().is_none() {
                get_repository(node.metadata.catalog(), &lake()).await.ok();
                sleep(Duration::from_secs(2)).await;
            }
            let ada = node.keys.authenticate(&key.id, key.secret.expose(), None).await?;
            node.keys.temporary_credentials(&ada, Grant::new("reader", "sales", "", "")?, Some(lifetime))
        });
        sleep(lifetime).await;
        let node = self.any_node().await;
        get_repository(node.metadata.catalog(), &lake()).await.ok();
        let holder = node.keys.bearer(&token.unwrap().bearer.token).await;
        assert!(holder.is_err(), "a token works after its end");
    }

    async fn revoke_key(&mut self) {
        let key = self.any_node().await.keys.new_key();
        insist!(self, |node, _by| Ok(node.keys.add_key("ada", &key, None).await?)).ok();
        let busy = self.installation.node(0).await;
        let works = async || busy.keys.authenticate(&key.id, key.secret.expose(), None).await.is_ok();
        if works().await && self.installation.node(1).await.keys.delete_key("ada", &key.id).await.is_ok() {
            self.note("a key is deleted");
            for _ in 0..11 {
                sleep(Duration::from_secs(1)).await;
                get_repository(busy.metadata.catalog(), &lake()).await.ok();
            }
            assert!(!works().await, "a deleted key works after 11 seconds");
        }
    }

    /// No job runs for days, so all must have ended first. One that deletes may wait for a standing clock.
    pub(super) async fn pass_days(&mut self) {
        self.wait_for_jobs(&["import", "backup", "erase"]).await;
        self.check_imports().await;
        if self.installation.lead.lock().is_zero() {
            self.wait_for_jobs(&["gc"]).await;
        } else {
            self.installation.restart_all().await;
        }
        self.installation.store.drain().await;
        self.note("days pass");
        self.installation.skip(10 * DAY).await;
        self.wait_for_jobs(&["gc"]).await;
    }
}
