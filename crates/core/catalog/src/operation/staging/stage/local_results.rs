//! Write batches without a client's id, whose results are not stored.
//!
//! Only this process retries such a batch. Before a commit, it notes the result and the first row that the transaction adds to the change
//! log. If the outcome stays unknown, the retry reads that row. If the row is missing, it marks the lane's stripe, so that the
//! transaction can no longer commit, and only then runs the batch again.

use braid_boxed::boxed;
use braid_types::{Code, Error, Result};

use super::run::WriteBatchResult;
use super::write_batch::WriteBatch;
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::local_result::{Claim, LocalResult, LogEvidence, SentAttempt};
use crate::operation::staging::stage::run::run_attempts;
use crate::record::branch::build_widest_fence;
use crate::record::path_change::{self, LogRow};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};

/// Runs batches on these branches, except those that an earlier attempt of this process has completed.
pub(super) async fn run_batches(
    context: &Context,
    branches: &[BranchAddress],
    batches: &[&WriteBatch],
) -> Vec<WriteBatchResult> {
    let (mut claims, mut recalled, mut open) =
        (Vec::new(), Vec::with_capacity(batches.len()), Vec::with_capacity(batches.len()));
    for batch in batches {
        let result = match batch.by().local_result() {
            Some(local) => recall_local_result(context, batch, local, &mut claims).await,
            None => None,
        };
        open.extend(result.is_none().then_some(*batch));
        recalled.push(result);
    }
    let mut ended =
        if open.is_empty() { Vec::new() } else { run_attempts(context, branches, &open).await }.into_iter();
    recalled.into_iter().filter_map(|result| result.or_else(|| ended.next())).collect()
}

/// Claims a batch. Returns `None` if no earlier attempt has committed or ever will.
async fn recall_local_result(
    context: &Context,
    batch: &WriteBatch,
    local: &LocalResult,
    claims: &mut Vec<Claim>,
) -> Option<WriteBatchResult> {
    let Some(claim) = local.claim() else {
        return Some(Err(in_doubt(batch, "an earlier attempt is still running")));
    };
    claims.push(claim);
    let attempt = local.last_attempt()?;
    settle_local_result(context, batch, local, attempt).await.transpose()
}

#[boxed]
async fn settle_local_result(
    context: &Context,
    batch: &WriteBatch,
    local: &LocalResult,
    attempt: SentAttempt,
) -> Result<Option<Vec<super::Applied>>> {
    if let Some(evidence) = attempt.evidence
        && !has_committed(context, batch, evidence).await.map_err(Error::that_may_have_happened)?
    {
        local.set(None);
        return Ok(None);
    }
    context.confirm_outcome().await?;
    batch
        .request()
        .replayed(context, Some(&attempt.result))?
        .map(|answer| batch.replayed(&answer))
        .transpose()
}

/// Returns whether a transaction has committed, and otherwise makes sure that it never does.
async fn has_committed(context: &Context, batch: &WriteBatch, evidence: LogEvidence) -> Result<bool> {
    let LogEvidence { token, lane, number, nonce, began } = evidence;
    retry(context, || async {
        let mut txn = context.begin().await?;
        if let Some(row) = txn.get(&path_change::key(&token, lane, number)).await? {
            return Ok(Attempt::Done(LogRow::decode(&row)?.nonce == nonce));
        }
        if context.now().since(began) > context.settings.destroy_delay / 2 {
            return Err(in_doubt(batch, "its change log may be gone by now"));
        }
        txn.lock(build_widest_fence(token).key(lane));
        Ok(repeat_if_unknown(finish(txn, batch.branches[0].branch.as_str()).await)?.map(|()| false))
    })
    .await
}

fn in_doubt(batch: &WriteBatch, reason: &str) -> Error {
    let branch = batch.branches[0].branch.as_str();
    Error::new(Code::OutcomeUnknown, branch, format!("outcome unknown for '{branch}': {reason}"))
}
