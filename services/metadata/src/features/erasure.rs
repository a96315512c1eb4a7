//! Erasing the data of objects from all history.
//!
//! A *plan* lists the objects, and the *remnants* that will stay. The job writes a *record* into each affected storage namespace, which
//! restores *adopt*. Then it publishes tombstones, deletes the files, and signs a *receipt*. Its *verdict* follows from what each
//! of the [places](places::Place) has answered.

pub(crate) mod adoption;
mod bucket;
mod checksums;
mod documents;
mod former_paths;
mod held_paths;
mod meant_paths;
mod places;
mod planning;
mod remnants;
mod reports;
pub(crate) mod requests;
pub(crate) mod rules;
pub(crate) mod run;
mod selection;
mod survey;
mod verification;
mod workers;

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};

use braid_shares::{Capacity, Slot, Slots, Tenant};
use braid_types::{ErasureId, Result, Time};
use parking_lot::Mutex;

use crate::service::Service;
use crate::service::outcome::stopping;

/// What the key that signs receipts is for.
const SIGNING_PURPOSE: &str = "receipts of erasures";

/// The erasures of one process.
pub(crate) struct Erasures {
    service: Weak<Service>,
    /// A plan is in memory as a whole, so only few requests and few jobs work on one at a time.
    requests: Slots,
    jobs: Slots,
    /// Those that wait or run here.
    spawned: Mutex<HashSet<ErasureId>>,
    /// Describes each record that this process has adopted.
    adopted: Mutex<HashSet<String>>,
    /// The workers with a cache, and when this process last stored that.
    workers: Mutex<HashMap<String, Option<Time>>>,
}

impl Erasures {
    pub(crate) fn new(service: Weak<Service>) -> Self {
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

    /// Returns the service, for work that outlives the call of its method.
    pub(crate) fn service(&self) -> Result<Arc<Service>> {
        self.service.upgrade().ok_or_else(stopping)
    }

    async fn turn_of(&self, user: &str) -> Slot {
        self.requests.take(Tenant::new(user, None), 1).await
    }
}

pub(crate) fn get_erasure_runner(service: &Service) -> &Arc<Erasures> {
    service.features.get()
}
