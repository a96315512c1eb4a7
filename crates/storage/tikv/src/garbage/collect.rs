//! Advancing the cluster's safe point, before which stores discard old versions.
//!
//! The safe point applies to the whole cluster, unless the keyspace has its own. If TiDB uses the cluster,
//! its collector decides how long history is kept, and this client only registers what it still needs.

use super::resolve_locks;
use crate::core::Core;
use crate::proto::kvrpcpb::ScanRequest;
use crate::range::{KeyRange, lesser_end};
use crate::retry::RetryBudget;
use crate::store::Extras;
use crate::{Error, Timestamp};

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
