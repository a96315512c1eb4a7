//! Test support. The in-memory disk is shared with other crates; the rest is for this crate only.

#[cfg(test)]
mod conformance;
#[cfg(test)]
mod conformance_transfers;
mod lossy;
#[cfg(test)]
mod server;
#[cfg(test)]
mod tracked;

#[cfg(test)]
use std::sync::Arc;

#[cfg(test)]
use braid_types::{Clock, ManualClock, SystemClock, Time};

#[cfg(test)]
pub(crate) use conformance::{Fixture, conformance, suite};
#[cfg(test)]
pub(crate) use conformance_transfers::{conformance_transfers, transfers_suite};
pub use lossy::{Lossy, Synced};
#[cfg(test)]
pub(crate) use server::{
    BUCKET, Served, Server, credentials, http, internal_key, serve, serve_behind, serve_router,
};
#[cfg(test)]
pub(crate) use tracked::Tracked;

/// Returns a clock stopped in 2026.
#[cfg(test)]
pub(crate) fn clock() -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)))
}

/// Returns a clock stopped `hours` from now. Endpoints check signatures against the system clock.
#[cfg(test)]
pub(crate) fn clock_off_by(hours: i64) -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::from_seconds(SystemClock.now().seconds + hours * 3600)))
}
