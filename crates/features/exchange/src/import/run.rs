//! Execution of imports. The holder of an import's lease lists the sources and publishes the result.
//!
//! A run stores its progress periodically. That stops it if the import was cancelled or taken over, or its caller has lost a
//! permission. A run that has not noticed yet is fenced by its [`ImportClaim`], which the publishing transaction checks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, JobBytes, JobRow, Lease, LeaseHolder, LeaseRecord, build_no_repository_error, check_run,
    confirm_caller, finish, gc_run, load_job_rows, load_repositories, load_repository, load_writable,
    note_borrowed, note_end_of_use, note_uncommitted_trees, refuse_deleted_places,
};
use braid_catalog::{Catalog, ImportStore, JobAction, JobCaller, RepositoryRecord, Scope, Settings};
use braid_types::{
    Code, Error, IdentityHasher, ImportId, RepositoryId, RepositoryName, RequestId, Result, Time,
};
use bytes::Bytes;

use super::builder::{Builder, Input};
use super::fragment::Fragment;
use super::gather::ImportDestinations;
use super::gathered::ImportContent;
use super::order::{OrderedStore, is_unordered};
use super::pass::Pass;
use super::progress::Progress;
use super::publish::Publisher;
use super::record::{self, ImportRecord, ImportState};
use crate::import::progress::forget_progress;

/// Retention of ended imports.
const REMEMBERED: Duration = Duration::from_secs(7 * 24 * 3600);

impl JobBytes for ImportRecord {
    fn read(key: &[u8], row: &[u8]) -> Result<Self> {
        Self::decode(record::parse_key(key)?.1, row)
    }

    fn write(&self) -> Bytes {
        self.encode()
    }
}

impl JobRow for ImportRecord {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        Duration::from_secs(30)
    }

    fn is_open(&self) -> bool {
        self.is_running()
    }

    /// Returns the number of the latest run. Each run gets the next one.
    fn fence(&self) -> u64 {
        self.lease.map_or(0, |lease| lease.fence)
    }

    fn begin_run(&mut self, holder: LeaseHolder, _: u64) {
        self.lease = Some(LeaseRecord { holder, fence: self.fence() + 1, expires: Time::default() });
        self.trouble = None;
        self.waits_for = None;
    }

    fn runs_since_progress(&self) -> u64 {
        self.fence().saturating_sub(self.runs_before_progress)
    }

    fn leased_until(&self) -> Time {
        self.lease.map(|lease| lease.expires).unwrap_or_default()
    }

    fn set_leased_until(&mut self, expires: Time, now: Time) {
        self.lease = self.lease.map(|lease| LeaseRecord { expires, ..lease });
        self.updated = now;
    }

    fn lost(_: &[u8]) -> Error {
        Error::new(Code::ImportOver, "import", "the import has ended, or another node has taken it over")
    }
}

/// One run's hold on an import.
#[derive(Debug, Clone)]
pub(super) struct ImportClaim {
    lease: Lease<ImportRecord>,
    repository: RepositoryId,
    id: ImportId,
}

impl ImportClaim {
    pub(super) fn key(&self) -> &Bytes {
        self.lease.key()
    }

    pub(super) fn subject(&self) -> String {
        self.id.to_hex()
    }

    /// Returns the id of the publishing request. It differs between runs: the import's record shows whether
    /// an earlier run published.
    pub(super) fn request(&self) -> RequestId {
        RequestId::new(format!("import-{}-{}", self.id, self.lease.fence()))
            .expect("ids and numbers are printable")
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
        self.lease.held(row)?.ok_or_else(|| self.lease.lost())
    }

    /// Refuses a repository that has only the name of the import's.
    pub(super) fn check_repository(&self, found: &RepositoryRecord) -> Result<()> {
        if found.id == self.repository { Ok(()) } else { Err(build_no_repository_error(&found.name)) }
    }

    /// Returns the row of an import that ends in `state`.
    pub(super) fn ended(&self, context: &Context, record: ImportRecord, state: ImportState) -> Bytes {
        ImportRecord { state, updated: context.now(), ..record }.encode()
    }
}

/// Runs an import, unless it has ended or another node is running it. Returns whether it ran.
pub(crate) async fn run_import(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    id: ImportId,
    store: &Arc<dyn ImportStore>,
) -> Result<bool> {
    let context = &catalog.context;
    let repository = load_repository(&context.snapshot().await?, repository).await?;
    let Some((lease, record)) = Lease::take(context, record::key(&repository.id, &id)).await? else {
        return Ok(false);
    };
    let claim = ImportClaim { lease, repository: repository.id, id };
    let found = AtomicU64::new(record.objects);
    let work = Box::pin(perform_import(catalog, scope, &repository, &record, &claim, store, &found));
    let beat = || import_heartbeat(context, &repository, &record, &claim, &found);
    let error = match claim.lease.while_held(context.settings.import_beat, work, beat).await {
        Err(error) if error.code() != Code::ImportOver => error,
        // It is published or cancelled, or another run has it.
        _ => return Ok(true),
    };
    let objects = found.load(Ordering::Relaxed);
    let trouble =
        |record: &mut ImportRecord| (record.objects, record.trouble) = (objects, Some(error.clone()));
    if claim.lease.postpone(context, &error, &trouble).await? {
        return Err(error);
    }
    let fail = |record: &mut ImportRecord| {
        (record.objects, record.state) = (objects, ImportState::Failed(error.clone()));
    };
    claim.lease.release(context, claim.lease.lifetime(context), &fail).await.map(|_| true)
}

/// Returns the imports that no node is running. Also removes those that ended long ago.
#[boxed]
pub async fn find_imports_to_run(context: &Context) -> Result<Vec<(RepositoryName, ImportId)>> {
    let mut found = Vec::new();
    for (key, record) in load_job_rows::<ImportRecord>(context, record::range(None)).await? {
        let (of, id) = record::parse_key(&key)?;
        if !record.is_running() {
            forget_import(context, &of, &record).await?;
        } else if record.is_free(&key, context) {
            found.push((of, id));
        }
    }
    name_imports(context, found).await
}

async fn name_imports(
    context: &Context,
    imports: Vec<(RepositoryId, ImportId)>,
) -> Result<Vec<(RepositoryName, ImportId)>> {
    if imports.is_empty() {
        return Ok(Vec::new());
    }
    let mut named = Vec::new();
    for record in load_repositories(&context.snapshot().await?).await? {
        let ids = imports.iter().filter(|(of, _)| *of == record.id);
        named.extend(ids.map(|(_, id)| (record.name.clone(), *id)));
    }
    Ok(named)
}

async fn forget_import(context: &Context, repository: &RepositoryId, record: &ImportRecord) -> Result<()> {
    let now = context.now();
    // A failed check only delays this, and must not keep other imports from being resumed.
    if record.updated.plus(REMEMBERED) > now || context.check_time(now).await.is_err() {
        return Ok(());
    }
    forget_progress(context, repository, &record.id).await?;
    let mut txn = context.begin().await?;
    if let ImportState::Finished { tree, .. } = record.state {
        note_uncommitted_trees(&mut *txn, repository, tree.as_slice());
        note_end_of_use(&mut *txn, repository, &record.collectable_sources(), now).await?;
    }
    txn.delete(record::key(repository, &record.id));
    // After a lost race, the winner has removed it.
    finish(txn, &record.id.to_hex()).await.map(drop)
}

async fn perform_import(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryRecord,
    record: &ImportRecord,
    claim: &ImportClaim,
    store: &Arc<dyn ImportStore>,
    found: &AtomicU64,
) -> Result<()> {
    let (context, queues) = (&catalog.context, &catalog.heads);
    check_run(claim.lease.runs_since_progress(), "import")?;
    wait_for_collections(context, repository, record, claim).await?;
    let listed = gather_import(context, repository, record, claim, store, found).await?;
    if !import_heartbeat(context, repository, record, claim, found).await? {
        return Err(claim.lease.lost());
    }
    Publisher { context, queues, scope, repository: &repository.name, record, claim, listed }.publish().await
}

/// Waits while a garbage collection deletes anything that the import may list or write. A later
/// collection sees the running import.
async fn wait_for_collections(
    context: &Context,
    repository: &RepositoryRecord,
    record: &ImportRecord,
    claim: &ImportClaim,
) -> Result<()> {
    let prefixes = record.collectable_sources();
    note_borrowed(context, repository, &prefixes).await?;
    let mut shown = None;
    loop {
        let snapshot = context.snapshot().await?;
        // Reject a read-only repository before listing anything.
        let is_deleting_files = load_writable(context, &snapshot, &repository.name).await?.is_deleting_files
                // A restore by an earlier release may have left the flag without its collection.
                && snapshot.get(&gc_run::key(&repository.id)).await?.is_some();
        let collected = match refuse_deleted_places(&snapshot, &prefixes).await {
            Ok(()) => is_deleting_files.then(|| repository.name.to_string()),
            Err(error) if error.code() == Code::Busy => Some(error.subject().to_owned()),
            Err(error) => return Err(error),
        };
        let waits_for = collected.map(|name| format!("the job gc:{name}"));
        if waits_for != shown {
            claim.lease.save(context, &|record| record.waits_for.clone_from(&waits_for)).await?;
            shown = waits_for;
        }
        if shown.is_none() {
            return Ok(());
        }
        tokio::time::sleep(context.settings.import_beat).await;
    }
}

async fn gather_import(
    context: &Context,
    repository: &RepositoryRecord,
    record: &ImportRecord,
    claim: &ImportClaim,
    store: &Arc<dyn ImportStore>,
    found: &AtomicU64,
) -> Result<ImportContent> {
    let ranges = context.ranges(repository).await?;
    let checked = Arc::new(OrderedStore::checking(store));
    let mut builder = Builder { context, repository, record, store: checked, ranges, found };
    let mut built = match &record.inventory {
        Some(manifest) => builder.read_inventory(manifest, &**store, &claim.lease).await,
        None => list(&builder, claim, "listing").await,
    };
    if built.as_ref().is_err_and(is_unordered) {
        builder.store = Arc::new(OrderedStore::sorting(store, &record.sources).await?);
        built = list(&builder, claim, "sorted listing").await;
    }
    let built = built?;
    let objects = built.as_ref().map_or(0, |all| all.objects);
    // A path that an inventory has twice was counted twice.
    found.store(objects, Ordering::Relaxed);
    let tree = built.as_ref().map(Fragment::tree).transpose()?;
    ImportContent::new(&*builder.ranges, tree, objects, ImportDestinations::of(&record.sources)).await
}

/// Stores the progress, and confirms the caller. Returns whether the run goes on.
async fn import_heartbeat(
    context: &Context,
    repository: &RepositoryRecord,
    record: &ImportRecord,
    claim: &ImportClaim,
    found: &AtomicU64,
) -> Result<bool> {
    if !claim.lease.save(context, &|record| record.objects = found.load(Ordering::Relaxed)).await? {
        // If this run has published the import, it is about to get its result.
        let row = context.snapshot().await?.get(claim.key()).await?;
        let stored = row.map(|row| ImportRecord::decode(claim.id, &row)).transpose()?;
        return Ok(stored.is_some_and(|stored| {
            matches!(stored.state, ImportState::Finished { .. }) && stored.fence() == claim.lease.fence()
        }));
    }
    let caller = JobCaller {
        user: record.by.principal.clone(),
        user_id: record.by.user_number(),
        credentials: record.credentials.clone(),
    };
    let action = JobAction::Import {
        branch: &record.branch,
        sources: &record.sources,
        commits: record.commit.is_some(),
        inventory: record.inventory.as_deref(),
    };
    confirm_caller(context, Some(&caller), &repository.name, action).await.map(|()| true)
}

async fn list(builder: &Builder<'_>, claim: &ImportClaim, scope: &str) -> Result<Option<Fragment>> {
    let progress = Progress::new(builder, &claim.lease, IdentityHasher::new().string(scope));
    Pass { builder, input: Input::default(), progress }.run().await
}
