//! Plans: marking without expiring or deleting anything.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::extend::{Context, has_legal_hold, load_writable, run_with_ticks};
use braid_catalog::{FileUsage, Folder, RepositoryRecord, guard_namespace};
use braid_files::is_damage;
use braid_gc::{ErasedUploads, Ledger, Manifest, Progress};
use braid_types::{GcPlan, RepositoryName, Result};
use futures::Stream;

use crate::GcStore;
use crate::idle_branches::{IdleBranch, list_idle_branches};
use crate::mark::Marker;
use crate::ref_shares::{RefShare, measure_ref_shares};
use crate::roots::Roots;
use crate::sweep::BATCH;
use crate::table_files::measure_table_garbage;

/// The optional parts of a plan.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct GcPlanOptions {
    /// List the whole storage namespace.
    pub full: bool,
    /// Find the refs that hold the most data.
    pub by_ref: bool,
}

/// What collections would do.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct GcPlanReport {
    /// The garbage.
    pub plan: GcPlan,
    /// What the refs hold, the largest share first; empty unless it was asked for.
    pub by_ref: Vec<RefShare>,
    /// The branches that would expire, ordered by name.
    pub idle_branches: Vec<IdleBranch>,
    /// Whether a legal hold keeps collections from running. Then all else is empty.
    pub is_held: bool,
}

/// Counts the files that are read.
#[derive(Default)]
struct FilesRead(AtomicU64);

#[boxed]
impl Progress for FilesRead {
    async fn step(&self, files_read: u64) -> Result<()> {
        self.0.fetch_add(files_read, Ordering::Relaxed);
        Ok(())
    }
}

/// Computes what collections would delete under the current rules. Reports progress; the last report is the result.
pub(crate) fn compute_gc_plan(
    context: &Context,
    name: RepositoryName,
    options: GcPlanOptions,
    store: Arc<dyn GcStore>,
) -> impl Stream<Item = Result<GcPlanReport>> + Send + use<> {
    let context = context.clone();
    async_stream::try_stream! {
        let read = FilesRead::default();
        for await report in run_with_ticks(compute_plan(&context, &name, options, &*store, &read)) {
            let mut report = report?.unwrap_or_default();
            report.plan.files_read = read.0.load(Ordering::Relaxed);
            yield report;
        }
    }
}

async fn compute_plan(
    context: &Context,
    name: &RepositoryName,
    options: GcPlanOptions,
    store: &dyn GcStore,
    read: &FilesRead,
) -> Result<GcPlanReport> {
    let repository = load_writable(context, &context.snapshot().await?, name).await?;
    if has_legal_hold(&context.snapshot().await?, &repository).await? {
        return Ok(GcPlanReport { is_held: true, ..GcPlanReport::default() });
    }
    let (mut marker, ledger) = Marker::open(context, &repository, store, read).await?;
    let mut ledger = ledger.for_plan(marker.now);
    let mut plan = mark_for_plan(context, &repository, &mut marker, &mut ledger, options.full, read).await;
    if plan.as_ref().is_err_and(is_damage) {
        ledger.manifest = Manifest::default();
        plan = mark_for_plan(context, &repository, &mut marker, &mut ledger, options.full, read).await;
    }
    let mut by_ref = Ok(Vec::new());
    if options.by_ref && plan.is_ok() {
        by_ref = measure_ref_shares(context, &repository, &ledger, Arc::clone(&marker.places), read).await;
    }
    let (written, guard) =
        (ledger.new_files().await?, guard_namespace(context, &repository.storage_namespace));
    for names in written.chunks(BATCH) {
        guard.permit(FileUsage::Scratch).await?.delete_files(Folder::Gc, names).await?;
    }
    Ok(GcPlanReport {
        plan: plan?,
        by_ref: by_ref?,
        idle_branches: list_idle_branches(context, &repository).await?,
        is_held: false,
    })
}

pub(super) fn find_erased_uploads(
    context: &Context,
    repository: &RepositoryRecord,
    places: &Arc<[String]>,
) -> ErasedUploads {
    ErasedUploads::new(context.parts.storage.erased_data(), &repository.storage_namespace, places)
}

async fn mark_for_plan(
    context: &Context,
    repository: &RepositoryRecord,
    marker: &mut Marker<'_>,
    ledger: &mut Ledger,
    full: bool,
    read: &FilesRead,
) -> Result<GcPlan> {
    let mut roots = Roots::read(context, repository).await?;
    roots.apply_rules(context, repository, marker.now).await?;
    marker.mark(ledger, &mut roots, full).await?;
    let erased = find_erased_uploads(context, repository, &marker.places);
    let mut plan = ledger.report(&erased).await?;
    plan.total.commits = roots.quarantined(i64::MAX).len() as u64;
    let (objects, bytes) =
        Box::pin(measure_table_garbage(context, repository, (marker, &mut roots), read)).await?;
    plan.total.objects += objects;
    plan.total.bytes += bytes;
    Ok(plan)
}
