//! Heartbeats, which extend the primary's lock so that a slow transaction is not rolled back.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};

use crate::Timestamp;
use crate::core::Core;
use crate::proto::kvrpcpb::TxnHeartBeatRequest;

/// Heartbeats within the time to live of a lock.
const BEATS: u32 = 4;

/// A background task that extends the primary's lock until this is dropped.
#[derive(Debug)]
pub(super) struct LockHeartbeat(AbortHandle);

impl LockHeartbeat {
    pub(super) fn start(core: Arc<Core>, primary: Bytes, start: Timestamp, begun: Instant) -> Self {
        let runtime = core.runtime.clone();
        Self(runtime.spawn(async move { beat(&core, &primary, start, begun).await }).abort_handle())
    }
}

impl Drop for LockHeartbeat {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Returns the time to live of locks taken now, in milliseconds since the transaction's start, which was at
/// `begun` or later.
pub(super) fn time_to_live(core: &Core, begun: Instant) -> u64 {
    millis(begun.elapsed() + core.settings.lock_ttl)
}

/// The same for an async commit. Readers cannot pass its locks, so they last only a little beyond the first heartbeat.
pub(super) fn async_time_to_live(core: &Core, begun: Instant) -> u64 {
    millis(begun.elapsed() + core.settings.lock_ttl / BEATS * 3 / 2)
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Extends the lock of a primary for as long as the transaction is young enough to be committed.
pub(super) async fn beat(core: &Core, primary: &Bytes, start: Timestamp, begun: Instant) {
    while begun.elapsed() < core.settings.transaction_age {
        sleep(core.settings.lock_ttl / BEATS).await;
        let request = TxnHeartBeatRequest {
            primary_lock: primary.clone(),
            start_version: start.into(),
            advise_lock_ttl: time_to_live(core, begun),
            ..TxnHeartBeatRequest::default()
        };
        let mut budget = core.backoff.budget("heartbeat", core.settings.lock_ttl / BEATS);
        match core.sender.call(primary, request, &mut budget).await {
            // The primary may just not have been written yet.
            Ok(reply) if reply.error.is_some() => tracing::debug!(%start, "no lock to extend"),
            Ok(_) => {}
            Err(error) => tracing::debug!(%start, %error, "a heartbeat was lost"),
        }
    }
}
