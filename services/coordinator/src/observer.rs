//! Status of a coordinator, for monitoring.

use std::sync::{Arc, Weak};

use crate::coordinator::Core;
use crate::server::Coordinator;

/// A handle for observing a running coordinator.
#[derive(Clone)]
pub struct Observer(Weak<Core>);

/// Status of a coordinator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CoordinatorState {
    /// Whether it leads the group.
    pub leads: bool,
    /// Whether it belongs to a majority with a leader.
    pub is_in_touch: bool,
    /// Number of registered workers known to it.
    pub workers: usize,
}

impl Coordinator {
    /// Returns an observer of this coordinator.
    pub fn observer(&self) -> Observer {
        Observer(Arc::downgrade(&self.core))
    }
}

impl Observer {
    /// Returns the coordinator's status, or `None` once it has stopped.
    pub fn state(&self) -> Option<CoordinatorState> {
        let core = self.0.upgrade()?;
        let workers = core.members.borrow().workers.len();
        Some(CoordinatorState { leads: core.check_leads().is_ok(), is_in_touch: core.is_in_touch(), workers })
    }
}
