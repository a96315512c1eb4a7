//! Removal of old entries of the reflog.
//!
//! It needs no lease: entries never change, and the start of a reflog only advances.

use std::time::Duration;

use braid_catalog::extend::{
    Context, ReflogRecord, ReflogShard, ReflogStart, Setting, finish, is_gone, load_row, record, reflog,
    setting, start_row, take_next_repositories,
};
use braid_catalog::{RepositoryRecord, RetentionRules};
use braid_kv::ScanOptions;
use braid_types::{RepositoryId, Result, Time, limits};

use super::{BATCH, SUBJECT};

const DAY: Duration = Duration::from_secs(24 * 3600);

pub(super) async fn expire_reflogs(context: &Context) -> Result<()> {
    let mut result = Ok(());
    for repository in take_next_repositories(context, "reflog").await? {
        if repository.created.plus(lifetime(None)) < context.now() {
            result = result.and(Box::pin(expire_reflog(context, &repository)).await);
        }
    }
    result
}

async fn expire_reflog(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let id = &repository.id;
    let now = context.now();
    let mut txn = context.begin().await?;
    let rules = txn.get(&setting::key(id, Setting::Retention)).await?;
    let rules = rules.map(|row| RetentionRules::decode(&row)).transpose()?;
    let cutoff = now.minus(lifetime(rules.as_ref()));
    let start = load_row::<ReflogStart>(&txn, &reflog::start_key(id)).await?;
    // One pass a day is enough.
    if cutoff < start.map_or(repository.created, |start| start.since()).plus(DAY) {
        return Ok(());
    }
    context.check_time(now).await?;
    // A deleted repository must get no new row.
    if is_gone(&txn, repository).await? {
        return Ok(());
    }
    txn.lock(record::repository::key(&repository.name));
    // The start advances first, so that no reader takes the remaining entries for all.
    let (key, row) = start_row(id, cutoff);
    txn.put(key, row);
    if finish(txn, SUBJECT).await?.is_done() {
        for shard in ReflogShard::all(id) {
            remove_entries(context, id, &shard, cutoff).await?;
        }
    }
    Ok(())
}

async fn remove_entries(
    context: &Context,
    repository: &RepositoryId,
    shard: &ReflogShard,
    cutoff: Time,
) -> Result<()> {
    let mut rest = shard.until(cutoff);
    loop {
        let mut txn = context.begin().await?;
        let rows = txn.scan(&rest, ScanOptions::first(BATCH)).await?;
        let Some((last, _)) = rows.last() else { return Ok(()) };
        rest = rest.after(last);
        for (key, row) in rows {
            txn.delete(ReflogRecord::decode(&row)?.key_by_ref(repository, &key)?);
            txn.delete(key);
        }
        // After a lost race, the next pass does the work.
        let _ = finish(txn, SUBJECT).await?;
    }
}

/// Returns how long entries are kept. It exceeds every rule, also for a collection that began a while ago.
fn lifetime(rules: Option<&RetentionRules>) -> Duration {
    let of_rules = rules.map_or(0, |rules| rules.longest_days().saturating_add(30));
    DAY * of_rules.max(limits::REFLOG_DAYS)
}
