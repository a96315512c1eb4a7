//! Execution of imports. The holder of an import's lease lists the sources and publishes the result.
//!
//! A run stores its progress periodically. This renews the lease, and stops the run if the import was
//! cancelled or taken over. A run that has not noticed yet is fenced by its [`Claim`], which the publishing
//! transaction checks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_tree::TreeError;
use braid_types::{
    Code, Error, IdentityHasher, ImportId, RepositoryId, RepositoryName, RequestId, Result, Time,
};
use bytes::Bytes;
use futures::StreamExt;

use super::gather::{Places, gather};
use super::gathered::Gathered;
use super::order::OrderedStore;
use super::publish::Publisher;
use super::record::{self, ImportRecord, ImportState};
use super::{ImportStore, no_import};
use crate::context::Context;
use crate::guards::gc::refuse_deleted_places;
use crate::guards::reuse::{note_end_of_use, note_uncommitted_trees};
use crate::jobs::lease;
use crate::operation::heads::queue::BranchQueues;
use crate::record::RepositoryRecord;
use crate::record::lease::LeaseRecord;
use crate::transaction::attempt::{finish, retry};
use crate::transaction::load::{load_repositories, load_repository, load_writable};

/// Time without progress after which another node may take over an import.
const LEASE: Duration = Duration::from_secs(30);

/// Delay before an import is retried after a transient failure.
const AGAIN: Duration = Duration::from_secs(5);

/// Maximum number of runs of an import.
const RUNS: u64 = 10;

/// Retention of ended imports.
const REMEMBERED: Duration = Duration::from_secs(7 * 24 * 3600);

/// Number of imports read in one scan.
const BATCH: usize = 1000;

/// The fencing number under which one run holds an import.
#[derive(Debug, Clone)]
pub(super) struct Claim {
    key: Bytes,
    id: ImportId,
    fence: u64,
}

impl Claim {
    pub(super) fn key(&self) -> &Bytes {
        &self.key
    }

    pub(super) fn subject(&self) -> String {
        self.id.to_hex()
    }

    /// Returns the id of the publishing request. It differs between runs: the import's record shows whether
    /// an earlier run published.
    pub(super) fn request(&self) -> RequestId {
        RequestId::new(format!("import-{}-{}", self.id, self.fence)).expect("ids and numbers are printable")
    }

    /// Returns the identity of that request.
    pub(super) fn identity(&self) -> IdentityHasher {
        IdentityHasher::new().string("publish import").bytes(self.id.as_bytes())
    }

    /// Decodes the import's row, and checks that this run still holds it and that it has not ended.
    ///
    /// # Errors
    /// [`Code::ImportOver`] if the run must stop.
    pub(super) fn check(&self, row: Option<Bytes>) -> Result<ImportRecord> {
        let record = ImportRecord::decode(self.id, &row.ok_or_else(|| no_import(self.id))?)?;
        if record.is_running() && record.lease.is_some_and(|lease| lease.fence == self.fence) {
            return Ok(record);
        }
        let message = format!("import '{}' has ended, or another node has taken it over", self.id);
        Err(Error::new(Code::ImportOver, self.subject(), message))
    }

    /// Returns the row of an import that ends in `state`.
    pub(super) fn ended(&self, context: &Context, record: ImportRecord, state: ImportState) -> Bytes {
        ImportRecord { state, updated: context.now(), ..record }.encode()
    }
}

impl Context {
    /// Runs an import, unless it has ended or another node is running it. Returns whether it ran.
    pub(crate) async fn run_import(
        &self,
        queues: &BranchQueues,
        repository: &RepositoryName,
        id: ImportId,
        store: &Arc<dyn ImportStore>,
    ) -> Result<bool> {
        let repository = load_repository(&self.snapshot().await?, repository).await?;
        let Some((claim, record)) = self.claim_import(&repository, id).await? else {
            return Ok(false);
        };
        let found = Arc::new(AtomicU64::new(0));
        let ended = tokio::select! {
            biased;
            done = self.do_import(queues, &repository, &record, &claim, store, &found) => done,
            stopped = self.keep_import(&claim, &found) => Err(stopped),
        };
        let ended = match ended {
            Err(error) if !is_over(&error) => self.give_up(&claim, &found, error).await,
            ended => ended,
        };
        match ended {
            Err(error) if !is_over(&error) => Err(error),
            // Another run took over, or the import was cancelled.
            _ => Ok(true),
        }
    }

    /// Leaves the import to a later run if a retry may succeed, or marks it as failed.
    async fn give_up(&self, claim: &Claim, found: &AtomicU64, error: Error) -> Result<()> {
        if error.is_retryable() && claim.fence < RUNS {
            let release = |record: &mut ImportRecord| {
                record.trouble = Some(error.clone());
                record.lease = record.lease.map(|lease| lease_until(lease, self.now().plus(AGAIN)));
            };
            self.write_import(claim, found, release).await?;
            return Err(error);
        }
        let failed = ImportState::Failed(error);
        self.write_import(claim, found, |record| record.state = failed.clone()).await
    }

    /// Returns the imports that no node is running. Also removes those that ended long ago.
    #[boxed]
    pub async fn imports_to_run(&self) -> Result<Vec<(RepositoryName, ImportId)>> {
        let snapshot = self.snapshot().await?;
        let (mut range, mut found) = (record::range(None), Vec::new());
        loop {
            let rows = snapshot.scan(&range, ScanOptions::first(BATCH)).await?;
            let Some((last, _)) = rows.last() else { break };
            range = range.after(last);
            for (key, row) in &rows {
                let (of, id) = record::parse_key(key)?;
                let record = ImportRecord::decode(id, row)?;
                if !record.is_running() {
                    self.forget_import(&of, &record).await?;
                } else if record.lease.is_none_or(|held| !lease::is_before(held.expires, self.now(), LEASE)) {
                    found.push((of, id));
                }
            }
        }
        self.named(found).await
    }

    async fn named(&self, imports: Vec<(RepositoryId, ImportId)>) -> Result<Vec<(RepositoryName, ImportId)>> {
        if imports.is_empty() {
            return Ok(Vec::new());
        }
        let mut named = Vec::new();
        for record in load_repositories(&self.snapshot().await?).await? {
            let ids = imports.iter().filter(|(of, _)| *of == record.id);
            named.extend(ids.map(|(_, id)| (record.name.clone(), *id)));
        }
        Ok(named)
    }

    async fn forget_import(&self, repository: &RepositoryId, record: &ImportRecord) -> Result<()> {
        let now = self.now();
        // A failed check only delays this, and must not keep other imports from being resumed.
        if record.updated.plus(REMEMBERED) > now || self.check_time(now).await.is_err() {
            return Ok(());
        }
        let mut txn = self.begin().await?;
        if let ImportState::Finished { tree, .. } = record.state {
            note_uncommitted_trees(&mut *txn, repository, tree.as_slice());
            note_end_of_use(&mut *txn, repository, &record.collectable_sources(), now).await?;
        }
        txn.delete(record::key(repository, &record.id));
        // After a lost race, the winner has removed it.
        finish(txn, &record.id.to_hex()).await.map(drop)
    }

    /// Takes the lease of an import; `None` if it has ended or another node holds it.
    async fn claim_import(
        &self,
        repository: &RepositoryRecord,
        id: ImportId,
    ) -> Result<Option<(Claim, ImportRecord)>> {
        let key = record::key(&repository.id, &id);
        let mut txn = self.begin().await?;
        let mut record = ImportRecord::decode(id, &txn.get(&key).await?.ok_or_else(|| no_import(id))?)?;
        let Some(lease) = lease::taken(record.lease, self.holder(), self.now(), LEASE) else {
            return Ok(None);
        };
        if !record.is_running() {
            return Ok(None);
        }
        (record.lease, record.updated, record.objects, record.trouble) = (Some(lease), self.now(), 0, None);
        txn.put(key.clone(), record.encode());
        let taken = finish(txn, &id.to_hex()).await?;
        Ok(taken.is_done().then_some((Claim { key, id, fence: lease.fence }, record)))
    }

    async fn do_import(
        &self,
        queues: &BranchQueues,
        repository: &RepositoryRecord,
        record: &ImportRecord,
        claim: &Claim,
        store: &Arc<dyn ImportStore>,
        found: &Arc<AtomicU64>,
    ) -> Result<()> {
        self.wait_for_collections(repository, record).await?;
        let checked = Arc::new(OrderedStore::checking(store));
        let mut gathered = self.gather_import(repository, record, Arc::clone(&checked), found).await;
        if checked.was_unordered() {
            found.store(0, Ordering::Relaxed);
            let sorted = OrderedStore::sorting(store, &record.sources).await?;
            gathered = self.gather_import(repository, record, Arc::new(sorted), found).await;
        }
        let listed = gathered?;
        let count = |record: &mut ImportRecord| record.updated = self.now();
        self.write_import(claim, found, count).await?;
        Publisher { context: self, queues, repository: &repository.name, record, claim, listed }
            .publish()
            .await
    }

    /// Waits while a garbage collection deletes anything that the import may list or write. A later
    /// collection sees the running import.
    async fn wait_for_collections(&self, repository: &RepositoryRecord, record: &ImportRecord) -> Result<()> {
        let prefixes = record.collectable_sources();
        self.note_borrowed(repository, &prefixes).await?;
        loop {
            let snapshot = self.snapshot().await?;
            // Reject a read-only repository before listing anything.
            let is_deleting_files = load_writable(self, &snapshot, &repository.name).await?.is_deleting_files;
            match refuse_deleted_places(&snapshot, &prefixes).await {
                Ok(()) if !is_deleting_files => return Ok(()),
                Err(error) if error.code() != Code::Busy => return Err(error),
                _ => tokio::time::sleep(self.settings.import_beat).await,
            }
        }
    }

    async fn gather_import(
        &self,
        repository: &RepositoryRecord,
        record: &ImportRecord,
        store: Arc<OrderedStore>,
        found: &Arc<AtomicU64>,
    ) -> Result<Gathered> {
        let store: Arc<dyn ImportStore> = store;
        let places = Places::of(&record.sources);
        let ranges = self.ranges(repository).await?;
        let records = gather(&store, &record.sources, record.allow_empty, found).await?;
        let records = self.recording_importer(repository, &record.by, records);
        let records = Box::pin(records.map(|record| record.map_err(TreeError::from)));
        let format = self.tree_format(repository)?;
        let built = braid_tree::build(&ranges, self.pool(), &format, records).await?;
        // A path that several sources yield was counted more than once.
        found.store(built.summary.added, Ordering::Relaxed);
        Gathered::new(&*ranges, built.tree, built.summary.added, places).await
    }

    /// Stores the import's progress periodically. Returns when the run must stop.
    async fn keep_import(&self, claim: &Claim, found: &AtomicU64) -> Error {
        loop {
            tokio::time::sleep(self.settings.import_beat).await;
            let beat = |record: &mut ImportRecord| {
                record.lease = record.lease.map(|lease| lease_until(lease, self.now().plus(LEASE)));
            };
            match self.write_import(claim, found, beat).await {
                Ok(()) => {}
                // The store may be reachable again soon; otherwise the lease expires.
                Err(error) if error.is_retryable() => {}
                Err(error) => match self.is_published(claim).await {
                    // The import has been published: the publisher is about to get its result.
                    Ok(true) => std::future::pending().await,
                    _ => return error,
                },
            }
        }
    }

    async fn is_published(&self, claim: &Claim) -> Result<bool> {
        let row = self.snapshot().await?.get(claim.key()).await?;
        let record = row.map(|row| ImportRecord::decode(claim.id, &row)).transpose()?;
        Ok(record.is_some_and(|record| matches!(record.state, ImportState::Finished { .. })))
    }

    /// Updates the row of an import that this run holds.
    async fn write_import(
        &self,
        claim: &Claim,
        found: &AtomicU64,
        change: impl Fn(&mut ImportRecord) + Send + Sync,
    ) -> Result<()> {
        retry(self, || async {
            let mut txn = self.begin().await?;
            let mut record = claim.check(txn.get(claim.key()).await?)?;
            (record.updated, record.objects) = (self.now(), found.load(Ordering::Relaxed));
            change(&mut record);
            txn.put(claim.key().clone(), record.encode());
            finish(txn, &claim.subject()).await
        })
        .await
    }
}

fn lease_until(lease: LeaseRecord, expires: Time) -> LeaseRecord {
    LeaseRecord { expires, ..lease }
}

/// Returns whether an error means that nothing is left to do.
fn is_over(error: &Error) -> bool {
    matches!(error.code(), Code::ImportOver | Code::ImportNotFound)
}
