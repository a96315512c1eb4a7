//! Copying a repository of a lakeFS that may still be serving it: a restore of its dump, with all that the dump lacks.
//!
//! The copy is read-only and has a legal hold, and the storage namespace stays lakeFS's. Each pass of a migration replaces a copy
//! that is out of date. Finishing takes the namespace and opens the copy for writes. The hold stays, because the way back to lakeFS
//! needs every file.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, BranchRecord, Context, ErasureRules, Layer, LegalHold, Row, Setting, build_erasure_rules_key,
    build_widest_fence, check_namespace, create_sealed_layer, finish, load_erasure_rules, load_repository,
    load_row, record, repeat_if_unknown, retry, setting, staged, take_over_namespace,
};
use braid_catalog::{
    DeleteIf, Migration, Protection, RefsManifest, RepositoryRecord, RepositoryState, RequestContext,
    RetentionRules, check_writable, delete_repository_if, get_migration, get_repository,
};
use braid_feature_review::{PullRecord, record as pull};
use braid_kv::Mode;
use braid_tree::Value;
use braid_types::system_users::MIGRATION;
use braid_types::{
    BranchName, Code, Entry, Error, ObjectPath, RefsProgress, RepositoryName, Result, StagingToken,
};

use super::hidden::UnpublishedRepository;
use super::source::DumpSource;
use super::{CreateOver, Restore, RestoreRequest, Stage};
use crate::restore::build_restored_repository;
use crate::restore::from_backup::check_vacancy;
use crate::supplement::Supplement;

const REASON: &str = "the repository can still go back to lakeFS; release this hold to give that up";

/// All that lakeFS keeps of a repository.
#[derive(Debug, Clone)]
pub struct LakeFsRepository {
    /// Its name.
    pub name: RepositoryName,
    /// Its storage namespace, in the form that Braid stores.
    pub storage_namespace: String,
    /// Its default branch.
    pub default_branch: BranchName,
    /// The dump of its commits and refs.
    pub manifest: RefsManifest,
    /// Its hidden branches.
    pub hidden_branches: Vec<BranchName>,
    /// The uncommitted changes of the branches that have any. A path without an entry is deleted.
    pub changes: BTreeMap<BranchName, Vec<(ObjectPath, Option<Entry>)>>,
    /// Its protected branches.
    pub protection: Protection,
    /// Its rules for GC.
    pub retention: Option<RetentionRules>,
    /// Its metadata.
    pub metadata: BTreeMap<String, String>,
    /// Whether a branch has action files.
    pub has_hooks: bool,
    /// Whether lakeFS ran no hooks at all.
    pub are_hooks_off: bool,
    /// Its pull requests.
    pub pulls: Vec<PullRecord>,
}

/// Creates an unfinished copy of a repository, all at once or not at all.
///
/// # Errors
/// Those of [`start_restore`](crate::start_restore).
#[boxed]
pub async fn copy_from_lakefs(
    context: &Context,
    original: &LakeFsRepository,
    migration: &Migration,
    by: &RequestContext,
) -> Result<RefsProgress> {
    let (name, namespace) = (&original.name, &original.storage_namespace);
    check_namespace(namespace)?;
    check_vacancy(context, name, namespace).await?;
    let create = CreateOver { storage_namespace: namespace.clone(), default_branch: None, take_over: false };
    let request =
        RestoreRequest { repository: name.clone(), manifest: Some(original.manifest), create: Some(create) };
    let (source, supplement) =
        (DumpSource::open(context, namespace, request.manifest).await?, build_supplement(context, original));
    let repository = build_restored_repository(context, &request, None, &source, &supplement).await?;
    let repository = RepositoryRecord { state: RepositoryState::ReadOnly, ..repository };
    let hidden = UnpublishedRepository { context: context.clone(), repository };
    hidden.begin().await?;
    let mut restore = Restore::new(request, by, hidden, source, supplement);
    if let Err(error) = restore.copy(original, migration).await {
        // If this fails too, the clean-up finds the rows later.
        let _ = restore.hidden.give_up().await;
        return Err(error);
    }
    Ok(restore.progress)
}

/// Deletes an unfinished copy, and none of its files.
#[boxed]
pub async fn discard_copy(context: &Context, name: &RepositoryName, by: &RequestContext) -> Result<()> {
    // Finishing writes the same row, and its hold then refuses the deletion.
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let repository = load_repository(&txn, name).await?;
        let migration =
            load_row::<Migration>(&txn, &setting::key(&repository.id, Setting::Migration)).await?;
        migration.filter(|found| !found.is_finished).ok_or_else(|| not_a_copy(name))?;
        let mut rules = load_erasure_rules(&txn, &repository).await?;
        rules.holds.retain(|_, hold| hold.user != MIGRATION);
        txn.put(build_erasure_rules_key(&repository), rules.to_row());
        repeat_if_unknown(txn.finish(name.as_str()).await)
    })
    .await?;
    delete_repository_if(context, name, DeleteIf { force: true, ..DeleteIf::default() }, None, by).await
}

/// Makes the copy with the digest of `finished` the repository, which stays read-only if it was in lakeFS. If the storage namespace is held
/// by another installation of Braid, this waits until that has noticed.
#[boxed]
pub async fn finish_copy(
    context: &Context,
    name: &RepositoryName,
    finished: &Migration,
    state: RepositoryState,
    is_held_by_braid: bool,
) -> Result<()> {
    let namespace = get_repository(context, name).await?.storage_namespace;
    if get_migration(context, name).await?.is_some_and(|migration| migration.is_finished) {
        check_writable(context).await?;
    } else if is_held_by_braid {
        take_over_namespace(context, &namespace).await?;
    } else {
        check_writable(context).await?;
        context.parts.storage.take_over(&namespace).await?;
    }
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let repository = load_repository(&txn, name).await?;
        let key = setting::key(&repository.id, Setting::Migration);
        let migration =
            load_row::<Migration>(&txn, &key).await?.filter(|found| found.digest == finished.digest);
        let migration = migration.ok_or_else(|| not_a_copy(name))?;
        if !migration.is_finished {
            let rules = add_migration_hold(context, load_erasure_rules(&txn, &repository).await?);
            txn.put(build_erasure_rules_key(&repository), rules.to_row());
            txn.put(record::repository::key(name), RepositoryRecord { state, ..repository }.encode());
        }
        let has_moved_users = migration.has_moved_users || finished.has_moved_users;
        txn.put(key, Migration { is_finished: true, has_moved_users, ..migration }.to_row());
        repeat_if_unknown(txn.finish(name.as_str()).await)
    })
    .await
}

fn build_supplement(context: &Context, original: &LakeFsRepository) -> Supplement {
    let mut supplement = Supplement::without_hooks();
    supplement.default_branch = Some(original.default_branch.to_string());
    supplement.protected = original.protection.patterns().to_vec();
    supplement.hidden_branches = original.hidden_branches.iter().map(ToString::to_string).collect();
    supplement.hidden_branches.sort_unstable();
    if original.are_hooks_off {
        supplement.turn_hooks_off();
    } else if original.has_hooks {
        supplement.turn_hooks_on(u64::from_be_bytes(context.random().bytes()));
    }
    supplement
}

fn add_migration_hold(context: &Context, mut rules: ErasureRules) -> ErasureRules {
    let hold =
        LegalHold { reason: REASON.to_owned(), user: MIGRATION.to_owned(), created: context.now().seconds };
    rules.holds.entry(String::new()).or_insert(hold);
    rules
}

#[boxed]
impl Restore {
    async fn copy(&mut self, original: &LakeFsRepository, migration: &Migration) -> Result<()> {
        while !matches!(self.stage, Stage::Publish) {
            self.stage = self.step(self.stage).await?;
        }
        for (branch, changes) in &original.changes {
            self.stage_changes(branch, changes).await?;
        }
        let UnpublishedRepository { context, repository } = &self.hidden;
        let key = |setting| setting::key(&repository.id, setting);
        let left_out_commits = self.progress.commits_total.saturating_sub(self.progress.commits);
        let mut rows = vec![
            (key(Setting::Migration), Migration { left_out_commits, ..migration.clone() }.to_row()),
            (key(Setting::Metadata), setting::encode_metadata(&original.metadata)),
            (
                build_erasure_rules_key(repository),
                add_migration_hold(context, ErasureRules::default()).to_row(),
            ),
        ];
        rows.extend(original.retention.as_ref().map(|rules| (key(Setting::Retention), rules.encode())));
        rows.extend(original.pulls.iter().map(|found| (pull::key(&repository.id, found.id), found.encode())));
        self.put_all(rows).await?;
        self.restore_settings().await?;
        retry(context, || async {
            let mut txn = context.begin_write(Mode::Optimistic).await?;
            if load_repository(&txn, &repository.name).await.is_ok_and(|found| found.id == repository.id) {
                return Ok(Attempt::Done(()));
            }
            self.hidden.insert(&mut txn).await?;
            self.start_reflog(&mut txn);
            repeat_if_unknown(txn.finish(repository.name.as_str()).await)
        })
        .await
    }

    /// Gives a branch a sealed layer, which needs no change log, like one that a join has made.
    async fn stage_changes(&self, name: &BranchName, changes: &[(ObjectPath, Option<Entry>)]) -> Result<()> {
        let UnpublishedRepository { context, repository } = &self.hidden;
        let key = record::branch::key(&repository.id, name);
        // lakeFS may have made the branch after the dump. The next pass then finds a change.
        let Some(row) = self.hidden.snapshot().await?.get(&key).await? else { return Ok(()) };
        let (mut branch, token) = (BranchRecord::decode(&row)?, StagingToken::random(context.random()));
        branch.sealed.push(create_sealed_layer(context, Layer::Staged(token)));
        branch.last_layer += 1;
        // The branch comes first, since the clean-up finds the tokens of an interrupted restore through it.
        self.hidden.put(&[(key, branch.encode())]).await?;
        let row = |entry: &Option<Entry>| {
            entry
                .as_ref()
                .map_or_else(staged::encode_tombstone, |entry| staged::encode_put(&Value::of(entry)))
        };
        self.put_all(
            changes.iter().map(|(path, entry)| (staged::key(&token, path.as_bytes()), row(entry))).collect(),
        )
        .await?;
        retry(context, || async {
            let mut txn = context.begin().await?;
            // Folds take the size of a layer from its fence.
            build_widest_fence(token).shared_many(&mut *txn, 0, changes.len() as u64).await?;
            repeat_if_unknown(finish(txn, name.as_str()).await)
        })
        .await
    }
}

pub(super) fn not_a_copy(name: &RepositoryName) -> Error {
    let message =
        format!("repository '{name}' is not the copy that this migration has made: is another one running?");
    Error::new(Code::Conflict, name.as_str(), message)
}
