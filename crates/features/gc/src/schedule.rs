//! Collections that start by themselves.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BackgroundTask, Context, Setting, awaits_take_over, find_visits, gc_run, has_legal_hold, is_waiting,
    setting, take_lease,
};
use braid_catalog::{RepositoryRecord, RequestContext, SystemScope};
use braid_types::{GcOptions, RequestId, Result};

use crate::control::insert_gc_run;
use crate::mark::load_gc;

/// Advances a round of all repositories. Starts a collection in each that has rules for commits or for idle branches, and had none for `interval`.
#[boxed]
pub async fn start_due_collections(context: &Context, interval: Duration) -> Result<()> {
    if awaits_take_over(context).await? || take_lease(context, BackgroundTask::Collections).await?.is_none() {
        return Ok(());
    }
    let mut result = Ok(());
    for visit in find_visits(context, BackgroundTask::Collections).await? {
        result = result.and(start_collection_if_due(context, &visit.repository, interval).await);
    }
    result
}

async fn start_collection_if_due(
    context: &Context,
    repository: &RepositoryRecord,
    interval: Duration,
) -> Result<()> {
    let (snapshot, now) = (context.snapshot().await?, context.now().seconds);
    let rules = [Setting::Retention, Setting::BranchExpiry].map(|rules| setting::key(&repository.id, rules));
    let mut rows = snapshot.get_many(&[&rules[..], &[gc_run::key(&repository.id)]].concat()).await?;
    let is_running = rows.pop().flatten().is_some();
    if is_running || rows.iter().all(Option::is_none) || has_legal_hold(&snapshot, repository).await? {
        return Ok(());
    }
    if load_gc(&snapshot, repository)
        .await?
        .last_run
        .is_none_or(|run| !is_waiting(run.started.saturating_add_unsigned(interval.as_secs()), now, interval))
    {
        let by = RequestContext {
            principal: String::new(),
            request: RequestId::new(format!("gc-{}-{now}", repository.id))?,
            user_id: None,
            id_use: None,
        };
        insert_gc_run(context, &SystemScope, &repository.name, &GcOptions::default(), &by).await?;
    }
    Ok(())
}
