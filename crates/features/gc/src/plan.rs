//! Plans: marking without expiring or deleting anything.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::extend::{Context, has_legal_hold, load_writable, run_with_ticks};
use braid_catalog::{RepositoryRecord, RetentionRules};
use braid_gc::{ErasedUploads, Progress};
use braid_types::{GcPlan, RepositoryName, Result};
use futures::Stream;

use crate::GcStore;
use crate::dry_run::DryRun;
use crate::idle_branches::{IdleBranch, list_idle_branches};
use crate::ref_shares::{RefShare, measure_ref_shares};
use crate::roots::load_retention;
use crate::table_files::list_table_garbage;

/// The optional parts of a plan.
#[derive(Debug, Clone, Default)]
pub(crate) struct GcPlanOptions {
    /// List the whole storage namespace.
    pub full: bool,
    /// Find the refs that hold the most data.
    pub by_ref: bool,
    /// Rules that apply in place of the repository's.
    pub tried_retention: Option<RetentionRules>,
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
    /// Whether there were no retention rules.
    pub keeps_all_commits: bool,
}

/// Counts the files that are read.
#[derive(Default)]
pub(super) struct FilesRead(AtomicU64);

impl FilesRead {
    pub(super) fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

#[boxed]
impl Progress for FilesRead {
    async fn step(&self, files_read: u64) -> Result<()> {
        self.0.fetch_add(files_read, Ordering::Relaxed);
        Ok(())
    }
}

/// Computes what collections would delete. Reports progress; the last report is the result.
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
            report.plan.files_read = read.count();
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
    let retention = match options.tried_retention {
        None => load_retention(&context.snapshot().await?, &repository.id).await?,
        tried => tried,
    };
    let mut run = DryRun::open(context, &repository, store, read).await?;
    let mut plan = find_garbage(&mut run, retention.clone(), options.full, read).await;
    if run.reset_if_damaged(&plan) {
        plan = find_garbage(&mut run, retention.clone(), options.full, read).await;
    }
    let mut by_ref = Ok(Vec::new());
    if options.by_ref && plan.is_ok() {
        by_ref =
            measure_ref_shares(context, &repository, &run.ledger, Arc::clone(&run.marker.places), read).await;
    }
    run.close().await?;
    Ok(GcPlanReport {
        plan: plan?,
        by_ref: by_ref?,
        idle_branches: list_idle_branches(context, &repository).await?,
        is_held: false,
        keeps_all_commits: retention.is_none(),
    })
}

pub(super) fn find_erased_uploads(
    context: &Context,
    repository: &RepositoryRecord,
    places: &Arc<[String]>,
) -> ErasedUploads {
    ErasedUploads::new(context.parts.storage.erased_data(), &repository.storage_namespace, places)
}

async fn find_garbage(
    run: &mut DryRun<'_>,
    retention: Option<RetentionRules>,
    full: bool,
    read: &FilesRead,
) -> Result<GcPlan> {
    let mut roots = run.mark(retention, full).await?;
    let erased = find_erased_uploads(run.context, run.repository, &run.marker.places);
    let mut plan = run.ledger.report(&erased, run.marker.now).await?;
    plan.total.commits = roots.quarantined(i64::MAX).len() as u64;
    for file in
        Box::pin(list_table_garbage(run.context, run.repository, (&run.marker, &mut roots), read)).await?
    {
        if file.is_young {
            plan.recent.get_or_insert_default().add_object(file.size, file.grace_end);
        } else {
            plan.total.objects += 1;
            plan.total.bytes += file.size;
        }
    }
    Ok(plan)
}
