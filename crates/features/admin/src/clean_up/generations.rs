//! Advancing the generations of request records, and destroying old ones.
//!
//! Any process may take a step. It compares and swaps one row, and destroys only ranges that are never used again.

use std::time::Duration;

use braid_catalog::extend::{Context, Generation, Row, finish, generation, load_row};
use braid_kv::Timestamp;
use braid_types::{CLOCK_SKEW, Result, Time};

use super::SUBJECT;
use crate::clean_up::has_running_backup;

/// The clocks that begin and end a step may be off in opposite directions.
const SKEW: Duration = Duration::from_secs(2 * CLOCK_SKEW.unsigned_abs());

/// Takes the next step if it is due. Returns the number of generations destroyed.
pub(super) async fn advance_generation(context: &Context) -> Result<usize> {
    let row: Option<Generation> = load_row(&context.snapshot().await?, &generation::key()).await?;
    let found = row.unwrap_or_default();
    let (now, since) = (context.now(), Time::from_seconds(found.since));
    if row.is_none() || since > now.plus(SKEW) {
        // The step's age is unknown, so it begins again.
        return swap_generation(context, found, found).await.map(|()| 0);
    }
    let lifetime = if found.is_closing { Duration::ZERO } else { context.settings.request_lifetime };
    if now < since.plus(lifetime + context.settings.destroy_delay + SKEW)
        || !is_used_by_all(context, found).await?
    {
        return Ok(0);
    }
    context.check_time(now).await?;
    let destroys = found.is_closing && found.number > 0;
    if destroys {
        if has_running_backup(context, now).await? {
            return Ok(0);
        }
        for range in generation::ranges_before(found.number) {
            context.parts.kv.destroy(range).await?;
        }
    }
    swap_generation(context, found, found.next()).await.map(|()| usize::from(destroys))
}

/// Returns whether no transaction that follows an earlier step can still commit, by the store's own time. Three
/// intervals pass: until the step is committed, until all processes know it, and until their transactions have ended.
async fn is_used_by_all(context: &Context, step: Generation) -> Result<bool> {
    let kv = &context.parts.kv;
    let settled = kv.settled(context.snapshot().await?.timestamp());
    Ok(settled == Timestamp::default() || kv.settled(kv.settled(settled)) > Timestamp::from(step.stamp))
}

async fn swap_generation(context: &Context, found: Generation, next: Generation) -> Result<()> {
    let mut txn = context.begin().await?;
    if load_row::<Generation>(&txn, &generation::key()).await?.unwrap_or_default() == found {
        let (since, stamp) = (context.checked_now().await?.seconds, txn.timestamp().into());
        txn.put(generation::key(), Generation { since, stamp, ..next }.to_row());
    }
    // After a lost race, another process has taken the step.
    finish(txn, SUBJECT).await.map(drop)
}
