//! Cancelling a job of any kind. Where a kind has no request for that, a changed fence ends its run.

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, CheckedRepository, Context, DeletionState, GcRun, LeaseRecord, Row, retry,
};
use braid_catalog::{BackupRecord, RequestContext, cancel_commit_job};
use braid_feature_erasure::cancel_erasure;
use braid_feature_exchange::mark_import_cancelled;
use braid_feature_feed::WebhookRecord;
use braid_feature_gc::set_gc_paused;
use braid_kv::Mode;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use super::{JobId, JobOverview, locate};
use crate::jobs::describe::describe_job;
use crate::jobs::load_job;

/// The beginning of the error that a cancellation leaves in a row.
pub(super) const CANCELLED_BY: &str = "cancelled by ";

const BEGINS_AGAIN: &str = "its current run ends, but the work stays due and begins again";

/// Cancels a job. Returns what becomes of its work, in words.
///
/// # Errors
/// [`Code::PreconditionFailed`] if it has nothing to cancel.
#[boxed]
pub(crate) async fn cancel_stored_job(context: &Context, id: &JobId, by: &RequestContext) -> Result<String> {
    match id {
        JobId::Gc(repository) => {
            require_work(&load_job(context, id).await?)?;
            set_gc_paused(context, repository, by).await?;
            Ok(format!(
                "it pauses after its current step, and `braid gc run {repository}` goes on from there"
            ))
        }
        JobId::Erase(repository, erasure) => {
            cancel_erasure(context, repository, *erasure, &format!("{CANCELLED_BY}{}", by.principal)).await
        }
        JobId::Import(repository, import) => {
            require_work(&load_job(context, id).await?)?;
            mark_import_cancelled(context, repository, *import).await?;
            Ok("the branch stays as it is".to_owned())
        }
        JobId::Fold(repository, branch) => {
            if !cancel_commit_job(context, repository, branch, None).await? {
                return Err(nothing_to_cancel(&load_job(context, id).await?));
            }
            Ok("the commit fails, and its changes stay uncommitted".to_owned())
        }
        _ => retry(context, || try_stop(context, id, &by.principal)).await,
    }
}

async fn try_stop(context: &Context, id: &JobId, user: &str) -> Result<Attempt<String>> {
    let mut txn = context.begin_write(Mode::Optimistic).await?;
    let (key, _) = locate(&txn, id).await?;
    let row = txn.get(&key).await?.ok_or_else(|| id.not_found())?;
    require_work(&describe_job(context, &txn, id.clone(), &key, &row).await?.ok_or_else(|| id.not_found())?)?;
    let (row, outcome) = build_stopped_row(context, id, &row, format!("{CANCELLED_BY}{user}"))?;
    txn.put(key, row);
    Ok(txn.finish(&id.to_string()).await?.map(|()| outcome))
}

/// Returns the row of a job once it is stopped for a `reason`, and what becomes of its work.
fn build_stopped_row(context: &Context, id: &JobId, row: &[u8], reason: String) -> Result<(Bytes, String)> {
    Ok(match id {
        // It keeps its lease, because its deletions may be in flight.
        JobId::Delete(repository) => {
            let mut run = GcRun::from_row(row)?;
            run.set_deletion_state(DeletionState::Stopped);
            run.holder = run.holder.wrapping_add(1);
            run.note = Some(reason);
            let outcome = format!(
                "the repository stays marked and unusable until `braid repo delete {repository} --data` deletes it again"
            );
            (run.to_row(), outcome)
        }
        // Its lease never ends, so no process resumes it.
        JobId::Webhook(..) => {
            let mut webhook = WebhookRecord::from_row(row)?;
            let outcome = format!("to go on, delete the webhook and create it with --from {}", webhook.from);
            webhook.holder = webhook.holder.wrapping_add(1);
            webhook.leased_until = i64::MAX;
            webhook.error = Some(format!("{reason}: {outcome}"));
            (webhook.to_row(), outcome)
        }
        JobId::Backup(name) => {
            let backup = BackupRecord { failure: Some(reason), ..BackupRecord::from_row(row)? };
            (
                backup.to_row(),
                format!("it cannot be restored, and `braid backup delete {name}` deletes what it wrote"),
            )
        }
        JobId::Hooks(_) => {
            let mut hooks = CheckedRepository::from_row(row)?;
            hooks.holder = hooks.holder.wrapping_add(1);
            hooks.leased_until = context.now().seconds;
            (hooks.to_row(), BEGINS_AGAIN.to_owned())
        }
        JobId::Upkeep(..) => {
            let lease = LeaseRecord::decode(row)?;
            (
                LeaseRecord { fence: lease.fence + 1, expires: context.now(), ..lease }.encode(),
                BEGINS_AGAIN.to_owned(),
            )
        }
        JobId::Gc(_) | JobId::Erase(..) | JobId::Import(..) | JobId::Fold(..) => {
            unreachable!("these kinds have requests of their own")
        }
    })
}

fn require_work(job: &JobOverview) -> Result<()> {
    if job.can_cancel { Ok(()) } else { Err(nothing_to_cancel(job)) }
}

fn nothing_to_cancel(job: &JobOverview) -> Error {
    let message = format!("job '{}' has no run to cancel: its state is '{}'", job.id, job.state.name());
    Error::new(Code::PreconditionFailed, job.id.to_string(), message)
}
