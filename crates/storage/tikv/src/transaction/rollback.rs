//! Removal of locks that a transaction no longer needs.

use bytes::Bytes;

use crate::core::Core;
use crate::failure::Failure;
use crate::proto::kvrpcpb::{BatchRollbackRequest, PessimisticRollbackRequest};
use crate::send_by_region::{Batch, BatchLimits, send_by_region};
use crate::store::Extras;
use crate::{Error, Timestamp};

/// Maximum number of keys per request.
const KEYS: usize = 512;

pub(super) fn batch_limits(core: &Core) -> BatchLimits {
    BatchLimits::of_items(KEYS, core.settings.concurrency)
}

/// Releases pessimistic locks without leaving a mark.
pub(super) async fn release(core: &Core, start: Timestamp, for_update: Timestamp, keys: Vec<Bytes>) {
    let mut budget = core.cleanup_budget("release");
    let part = budget.part();
    let sent = |batch: Batch<Bytes>| {
        let part = part.part();
        async move {
            let request = PessimisticRollbackRequest {
                start_version: start.into(),
                for_update_ts: for_update.into(),
                keys: batch.items,
                ..PessimisticRollbackRequest::default()
            };
            let reply = core.sender.send(&batch.region, request, &part, Extras::default()).await?;
            done("KVPessimisticRollback", reply.errors.first())
        }
    };
    let released =
        send_by_region(core.sender.directory(), keys, batch_limits(core), &mut budget, |()| false, sent)
            .await;
    if let Err(error) = released {
        tracing::debug!(%start, %error, "leaving held keys to expire");
    }
}

/// Rolls keys back and leaves rollback marks, so that a late write of the same transaction is refused.
pub(super) async fn roll_back(core: &Core, start: Timestamp, keys: Vec<Bytes>) {
    let mut budget = core.cleanup_budget("rollback");
    let part = budget.part();
    let sent = |batch: Batch<Bytes>| {
        let part = part.part();
        async move {
            let request = BatchRollbackRequest {
                start_version: start.into(),
                keys: batch.items,
                ..BatchRollbackRequest::default()
            };
            let reply = core.sender.send(&batch.region, request, &part, Extras::default()).await?;
            done("KvBatchRollback", reply.error.as_ref())
        }
    };
    let rolled_back =
        send_by_region(core.sender.directory(), keys, batch_limits(core), &mut budget, |()| false, sent)
            .await;
    if let Err(error) = rolled_back {
        tracing::debug!(%start, %error, "leaving locks to expire");
    }
}

fn done(call: &'static str, error: Option<&crate::proto::kvrpcpb::KeyError>) -> Result<(), Failure> {
    match error {
        None => Ok(()),
        Some(error) => Err(Error::refused(call, error).into()),
    }
}
