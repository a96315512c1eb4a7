//! Erasing the data of objects from all history.
//!
//! A *plan* lists the objects, and the *remnants* that will stay. The job writes a *record* into each affected storage namespace, which
//! restores *adopt*. Then it publishes tombstones, deletes the files, and signs a *receipt*. Its *verdict* follows from what each
//! of the [places](crate::places::ContentLocation) has answered.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};

use braid_resources::shares::{Capacity, Slot, Slots, Tenant};
use braid_service::Service;
use braid_service::extend::build_shutdown_error;
use braid_types::{ErasureId, Result, Time};
use parking_lot::Mutex;

/// What the key that signs receipts is for.
pub(crate) const SIGNING_PURPOSE: &str = "receipts of erasures";

/// The erasures of one process.
pub struct Erasures {
    service: Weak<Service>,
    /// A plan is in memory as a whole, so only few requests and few jobs work on one at a time.
    requests: Slots,
    pub(crate) jobs: Slots,
    /// Those that wait or run here.
    pub(crate) spawned: Mutex<HashSet<ErasureId>>,
    /// Describes each record that this process has adopted.
    pub(crate) adopted: Mutex<HashSet<String>>,
    /// The workers with a cache, and when this process last stored that.
    pub(crate) workers: Mutex<HashMap<String, Option<Time>>>,
}

impl Erasures {
    /// Creates the runner of a process, with no erasure running yet.
    pub fn new(service: Weak<Service>) -> Self {
        let slots = || Slots::new(Capacity::of_tasks(2));
        Self {
            service,
            requests: slots(),
            jobs: slots(),
            spawned: Mutex::default(),
            adopted: Mutex::default(),
            workers: Mutex::default(),
        }
    }

    /// Returns the service, for work that outlives the request that started it.
    pub fn service(&self) -> Result<Arc<Service>> {
        self.service.upgrade().ok_or_else(build_shutdown_error)
    }

    pub(crate) async fn turn_of(&self, user: &str) -> Slot {
        self.requests.take(Tenant::new(user, None), 1).await
    }
}

/// Returns the runner of this process's erasures.
pub fn get_erasure_runner(service: &Service) -> &Arc<Erasures> {
    service.features.get()
}
