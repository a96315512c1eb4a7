//! Garbage collection. In a cluster without TiDB, no server does it.

mod collect;

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt};

pub(crate) use collect::collect;

use crate::core::Core;
use crate::failure::Failure;
use crate::locks::{EncounteredLock, ResolverRole};
use crate::proto::kvrpcpb::{ScanLockRequest, ScanLockResponse};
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
        let Found { part, locks } = find(core, &left, before, &mut budget).await?;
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
struct Found {
    part: KeyRange,
    locks: Vec<EncounteredLock>,
}

async fn find(
    core: &Core,
    left: &KeyRange,
    before: Timestamp,
    budget: &mut RetryBudget,
) -> Result<Found, Error> {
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
                Ok(locks) => return Ok(Found { part, locks }),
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
