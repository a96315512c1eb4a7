//! Holding back the cluster's safe point while a snapshot is read.

use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::shared::Shared;
use braid_kv::KvError;

/// Interval for renewing the hold. PD keeps it for an hour.
const RENEWAL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Hold {
    renewed: Mutex<Option<Instant>>,
}

impl Hold {
    /// Checks that the state at `timestamp` is still whole, and keeps it so.
    pub(super) async fn check(
        &self,
        shared: &Shared,
        timestamp: braid_tikv::Timestamp,
    ) -> Result<(), KvError> {
        let mut renewed = self.renewed.lock().await;
        if renewed.is_none_or(|at| at.elapsed() > RENEWAL) {
            let begun = Instant::now();
            if !shared.client.hold(timestamp).await.map_err(|error| shared.failed(error))? {
                return Err(KvError::SnapshotExpired { timestamp: u64::from(timestamp).into() });
            }
            *renewed = Some(begun);
        }
        Ok(())
    }
}
