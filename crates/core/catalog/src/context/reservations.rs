//! Keeps the overlapping runs of a background task within one process apart.

use std::collections::HashSet;
use std::sync::Arc;

use braid_types::RepositoryId;
use parking_lot::Mutex;

/// What only one run of a task in a process may use at a time.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Resource {
    Repository(RepositoryId),
    Slot(u64),
}

/// What the runs in this process are using. Leases do not tell that, because all these runs have one holder.
#[derive(Clone, Default)]
pub(crate) struct Reservations(Arc<Mutex<HashSet<(&'static str, Resource)>>>);

/// Frees its resource when it is dropped.
pub(crate) struct Reservation<'a>(&'a Reservations, (&'static str, Resource));

impl Reservations {
    pub(crate) fn reserve(&self, task: &'static str, resource: Resource) -> Option<Reservation<'_>> {
        let is_free = self.0.lock().insert((task, resource));
        is_free.then(|| Reservation(self, (task, resource)))
    }

    pub(crate) fn is_reserved(&self, task: &'static str, resource: Resource) -> bool {
        self.0.lock().contains(&(task, resource))
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.0.0.lock().remove(&self.1);
    }
}
