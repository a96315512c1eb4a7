//! Garbage collection. In a cluster without TiDB, no server does it.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt};

use crate::core::Core;
use crate::failure::Failure;
use crate::locks::{EncounteredLock, ResolverRole};
use crate::proto::kvrpcpb::{ScanLockRequest, ScanLockResponse, ScanRequest};
use crate::range::{KeyRange, after, lesser_end};
use crate::retry::RetryBudget;
use crate::store::Extras;
use crate::{Error, Timestamp};

/// Maximum number of locks returned by one request.
const LOCKS: u32 = 1024;

/// Ends every transaction that began at or before `before` and still has a lock in a range of cluster keys.
/// Uncommitted ones are rolled back. Returns the number of locks found.
pub(crate) async fn resolve_locks(core: &Core, range: KeyRange, before: Timestamp) -> Result<u64, Error> {
    let mut left = range;
    let mut found = 0;
    while !left.is_empty() {
        // Each step has its own budget: the cluster may have any number of regions.
        let mut budget = core.cleanup_budget("resolve_locks");
        let RegionLocks { part, locks } = find(core, &left, before, &mut budget).await?;
        found += locks.len() as u64;
        let last = locks.last().map(|lock| lock.key.clone());
        let full = locks.len() >= LOCKS as usize;
        resolve(core, locks, &budget).await?;
        left.start = match last {
            Some(last) if full => after(&last),
            _ if part.end.is_empty() => break,
            _ => part.end,
        };
    }
    Ok(found)
}

/// The first locks in the part of the range within one region.
struct RegionLocks {
    part: KeyRange,
    locks: Vec<EncounteredLock>,
}

async fn find(
    core: &Core,
    left: &KeyRange,
    before: Timestamp,
    budget: &mut RetryBudget,
) -> Result<RegionLocks, Error> {
    loop {
        let region = core.sender.directory().region(&left.start, budget).await?;
        let part = KeyRange { start: left.start.clone(), end: lesser_end(&left.end, &region.end) };
        let request = ScanLockRequest {
            max_version: before.into(),
            start_key: part.start.clone(),
            end_key: part.end.clone(),
            limit: LOCKS,
            ..ScanLockRequest::default()
        };
        match core.sender.send(&region, request, budget, Extras::default()).await {
            Ok(reply) => match read(reply) {
                Ok(locks) => return Ok(RegionLocks { part, locks }),
                Err(failure) => budget.after(failure).await?,
            },
            Err(failure) => budget.after(failure).await?,
        }
    }
}

fn read(reply: ScanLockResponse) -> Result<Vec<EncounteredLock>, Failure> {
    match reply.error {
        None => Ok(EncounteredLock::all(reply.locks)?),
        // The lock is only in the store's memory until its transaction is replicated.
        Some(error) if error.locked.is_some() => Err(Failure::transient("a commit is being replicated")),
        Some(error) => Err(Error::refused("KvScanLock", &error).into()),
    }
}

async fn resolve(core: &Core, locks: Vec<EncounteredLock>, budget: &RetryBudget) -> Result<(), Error> {
    if locks.is_empty() {
        return Ok(());
    }
    let resolution = core.resolver.resolve(locks, ResolverRole::Sweeper, budget).await?;
    match resolution.held {
        None => Ok(()),
        Some(held) => {
            let (key, holder) = (core.keyspace.leave(&held.key), held.holder);
            Err(Error::Locked { key, holder, waited: Duration::ZERO })
        }
    }
}

/// Drops a range on every store.
pub(crate) async fn destroy(core: &Arc<Core>, range: KeyRange) -> Result<(), Error> {
    if range.is_empty() {
        return Ok(());
    }
    if range.start.is_empty() || range.end.is_empty() {
        // Stores crash on such a range.
        let reason = "the range has no start or no end".to_owned();
        return Err(Error::Refused { call: "UnsafeDestroyRange", reason });
    }
    let mut budget = core.cleanup_budget("destroy_range");
    let stores = core.pd.stores(&mut budget).await?;
    let part = budget.part();
    let destroyed = stores.into_iter().map(|store| {
        let (mut budget, range) = (part.part(), &range);
        async move {
            loop {
                match core.sender.destroy(&store, range).await {
                    Ok(()) => return Ok(()),
                    Err(failure) => budget.after(failure).await?,
                }
            }
        }
    });
    let destroyed = futures::stream::iter(destroyed).buffer_unordered(core.settings.concurrency);
    destroyed.try_for_each(|()| std::future::ready(Ok(()))).await
}

// Advancing the cluster's safe point, before which stores discard old versions.
//
// The safe point applies to the whole cluster, unless the keyspace has its own. If TiDB uses the cluster,
// its collector decides how long history is kept, and this client only registers what it still needs.

/// Every TiDB that has started once has a key in this range: `m` and the first eight bytes of `BootstrapKey`.
const TIDB: (&[u8], &[u8]) = (b"mBootstra", b"mBootstrb");

/// Lets stores discard versions that no state within the [`retention`](crate::Settings::retention) needs, if
/// this client is the collector. Returns the safe point: nothing older may be read.
pub(crate) async fn collect(core: &Core) -> Result<Timestamp, Error> {
    let mut budget = core.cleanup_budget("collect_garbage");
    let now = core.timestamp().await?;
    let scope = core.own_safe_points;
    let needed = now.before(core.settings.snapshot_age);
    if scope.is_some() {
        // Stores without support for keyspace safe points use the cluster's.
        core.pd.protect(None, needed, &mut budget).await?;
    }
    let reached = core.pd.protect(scope, needed, &mut budget).await?;
    let target = target(core, now, &mut budget).await?;
    // A collector with a shorter retention may have advanced further.
    let Some(target) = target.filter(|target| *target > reached) else {
        return core.pd.safe_point(scope, &mut budget).await;
    };
    let agreed = core.pd.agreed_safe_point(scope, target, &mut budget).await?;
    let keys = match scope {
        Some(_) => core.keyspace.enter_range(&KeyRange::all()),
        None => core.keyspace.everybodys(),
    };
    resolve_locks(core, keys, agreed).await?;
    core.pd.move_safe_point(scope, agreed, &mut core.cleanup_budget("collect_garbage")).await
}

/// Returns the target safe point; `None` if another service decides.
async fn target(core: &Core, now: Timestamp, budget: &mut RetryBudget) -> Result<Option<Timestamp>, Error> {
    let Some(retention) = core.settings.retention else {
        return Ok(None);
    };
    if core.own_safe_points.is_none() && has_tidb(core, now, budget).await? {
        tracing::info!("TiDB uses the cluster: leaving garbage collection to it");
        return Ok(None);
    }
    Ok(Some(now.before(retention)))
}

/// Returns whether TiDB has data in the cluster.
async fn has_tidb(core: &Core, now: Timestamp, budget: &mut RetryBudget) -> Result<bool, Error> {
    let mut left = KeyRange::new(TIDB.0, TIDB.1);
    while !left.is_empty() {
        let region = core.sender.directory().region(&left.start, budget).await?;
        // A store refuses a scan that ends beyond the region.
        let end = lesser_end(&left.end, &region.end);
        let request = ScanRequest {
            start_key: left.start.clone(),
            end_key: end.clone(),
            limit: 1,
            version: now.into(),
            key_only: true,
            ..ScanRequest::default()
        };
        // A locked key counts as present.
        match core.sender.send(&region, request, budget, Extras { tidb: true, ..Extras::default() }).await {
            Ok(reply) if reply.error.as_ref().is_some_and(|error| error.locked.is_none()) => {
                return Err(Error::refused("KvScan", &reply.error.unwrap_or_default()));
            }
            Ok(reply) if reply.pairs.is_empty() => left.start = end,
            Ok(_) => return Ok(true),
            Err(failure) => budget.after(failure).await?,
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::kvrpcpb::KeyError;

    #[test]
    fn an_error_is_no_empty_list_of_locks() {
        let reply = ScanLockResponse { error: Some(KeyError::default()), ..Default::default() };
        assert!(matches!(read(reply), Err(Failure::Permanent(Error::Refused { .. }))));
        assert_eq!(read(ScanLockResponse::default()), Ok(Vec::new()));
    }
}
