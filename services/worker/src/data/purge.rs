//! Sending tombstones to workers, whether or not this process follows them.

use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::TombstonePages;
use braid_tls::peers::InstallationKey;
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use super::client::RemoteCache;

const PAUSE: Duration = Duration::from_millis(250);

/// Has the workers at `addresses` delete the erased data, and returns those that have not confirmed it. One that cannot be
/// reached is tried again for `patience`.
#[boxed]
pub async fn purge_data_caches(
    addresses: &[String],
    erased: &TombstonePages,
    key: &InstallationKey,
    patience: Duration,
) -> Vec<String> {
    let deadline = Instant::now() + patience;
    let purges: Vec<_> = addresses.iter().map(|address| confirms(address, erased, key, deadline)).collect();
    let confirmed = join_all(purges).await;
    addresses
        .iter()
        .zip(confirmed)
        .filter(|(_, is_confirmed)| !is_confirmed)
        .map(|(address, _)| address.clone())
        .collect()
}

async fn confirms(address: &str, erased: &TombstonePages, key: &InstallationKey, deadline: Instant) -> bool {
    let Ok(worker) = RemoteCache::new(address, key) else { return false };
    while let Err(error) = worker.sync_tombstones(erased).await {
        if !error.is_retryable() || Instant::now() >= deadline {
            tracing::debug!(worker = address, %error, "a worker has not confirmed the tombstones");
            return false;
        }
        sleep(PAUSE).await;
    }
    true
}
