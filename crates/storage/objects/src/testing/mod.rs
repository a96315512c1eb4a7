//! Test support. The conformance suites are for this crate only.

#[cfg(test)]
mod conformance;
#[cfg(test)]
mod conformance_erasure;
#[cfg(test)]
mod conformance_transfers;
pub mod in_memory;
mod lossy;
mod served;
#[cfg(test)]
mod tracked;

use std::sync::Arc;

use braid_types::{Clock, ManualClock, SystemClock, Time};

#[cfg(test)]
pub(crate) use conformance::{Fixture, OneBucket, conformance, open_as_server, suite};
#[cfg(test)]
pub(crate) use conformance_transfers::{conformance_transfers, transfers_suite};
pub use lossy::{Lossy, Synced};
pub use served::{BUCKET, Served, credentials, http, internal_key, sdk_client, serve_router};
#[cfg(test)]
pub(crate) use served::{serve, serve_behind};
#[cfg(test)]
pub(crate) use tracked::Tracked;

/// Returns a clock stopped in 2026.
pub fn clock() -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)))
}

/// Returns the endpoint of the real store that this run tests, with the bucket `lake` and the key of the `AWS_` variables.
#[cfg(test)]
pub(crate) fn real_store() -> Option<String> {
    std::env::var("BRAID_TEST_S3").ok()
}

/// Returns the URL of the account `braid` in the Azurite that this run tests.
#[cfg(test)]
pub(crate) fn azurite() -> Option<String> {
    std::env::var("BRAID_TEST_AZURITE").ok()
}

/// Checks the time that a store has given to a write. A real store has its own clock.
#[cfg(test)]
#[track_caller]
pub(crate) fn assert_written_now(seconds: i64) {
    match real_store().or_else(azurite) {
        Some(_) => assert!(seconds.abs_diff(SystemClock.now().seconds) < 600, "{seconds}"),
        None => assert_eq!(seconds, clock().now().seconds),
    }
}

/// Returns a clock stopped `hours` from now. Endpoints check signatures against the system clock.
pub fn clock_off_by(hours: i64) -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::from_seconds(SystemClock.now().seconds + hours * 3600)))
}
