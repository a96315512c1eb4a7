//! Metric for the number of queued and in-flight branch updates.

use metrics::Gauge;

/// Counts an update, or a set of them, until it is dropped.
pub(super) struct InFlight(Gauge);

impl InFlight {
    pub(super) fn begin() -> Self {
        let updates = metrics::gauge!("braid_branch_updates_under_way");
        updates.increment(1.0);
        Self(updates)
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}
