//! The slots of requests, whose number follows the load.

use std::ops::RangeInclusive;

use braid_resources::shares::{Capacity, QueueFull, Slot, Slots, Tenant, Turn};

use super::Shed;

pub(super) struct Pool {
    bounds: RangeInclusive<usize>,
    most_waiting: usize,
    pub(super) slots: Slots,
}

/// Requests are short, and many users may send some at once, so the reserve is as large as the limit.
fn capacity(limit: usize) -> Capacity {
    Capacity { reserve: limit, ..Capacity::of_tasks(limit) }
}

impl Pool {
    /// Creates a pool whose limit [adapts](Self::adapt) within `bounds`.
    pub(super) fn new(bounds: RangeInclusive<usize>, most_waiting: usize) -> Self {
        let limit = (bounds.start() * 4).min(*bounds.end());
        Self { bounds, most_waiting, slots: Slots::new(capacity(limit)) }
    }

    /// Returns a slot, or what waits for one.
    pub(super) fn enter(&self, tenant: Tenant) -> Result<Result<Slot, Turn>, Shed> {
        self.slots.enter(tenant, self.most_waiting).map_err(|QueueFull| Shed::QueueFull)
    }

    /// Lowers the limit if other work lags, and raises it if it is the bottleneck.
    pub(super) fn adapt(&self, is_lagging: bool) {
        let is_queueing = self.slots.is_queueing();
        self.slots.resize(|Capacity { limit, .. }| {
            let wanted =
                if is_lagging { limit * 3 / 4 } else { limit + usize::from(is_queueing) * (1 + limit / 8) };
            capacity(wanted.clamp(*self.bounds.start(), *self.bounds.end()))
        });
    }

    /// Returns whether the limit matters: requests wait, or more run than the lowest limit allows.
    pub(super) fn is_busy(&self) -> bool {
        self.slots.is_queueing() || self.slots.used() > *self.bounds.start()
    }
}
