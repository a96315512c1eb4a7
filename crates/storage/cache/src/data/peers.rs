//! A worker's view of the other workers that cache data.

use std::sync::Arc;

use super::object::ObjectId;
use super::worker::DataWorker;
use crate::health::Health;
use crate::ring::Ring;

/// Another worker.
#[derive(Debug)]
pub(super) struct Peer {
    pub(super) name: String,
    pub(super) worker: Arc<dyn DataWorker>,
    pub(super) health: Health,
}

/// The workers that cache data, as a node last named them.
#[derive(Debug)]
pub(super) struct Peers {
    ring: Ring,
    /// In the order of the ring. `None` is this worker, or one without a valid address.
    list: Vec<Option<Arc<Peer>>>,
}

impl Peers {
    pub(super) fn none() -> Self {
        Self { ring: Ring::new([]), list: Vec::new() }
    }

    /// Returns the workers with these names. Those that remain keep their connections and their health.
    pub(super) fn changed(
        &self,
        own_name: &str,
        names: &[String],
        connect: impl Fn(&str) -> Option<Arc<dyn DataWorker>>,
    ) -> Self {
        let peer = |name: &String| match self.list.iter().flatten().find(|known| known.name == *name) {
            _ if name == own_name => None,
            Some(known) => Some(Arc::clone(known)),
            None => {
                Some(Arc::new(Peer { name: name.clone(), worker: connect(name)?, health: Health::default() }))
            }
        };
        Self { ring: Ring::new(names.iter().map(String::as_str)), list: names.iter().map(peer).collect() }
    }

    pub(super) fn count(&self) -> usize {
        self.list.iter().flatten().count()
    }

    /// Returns the first owner of an extent, if that is another worker.
    pub(super) fn owner(&self, object: ObjectId, extent: u64) -> Option<Arc<Peer>> {
        self.list[self.ring.owners_of(&object.extent(extent)).next()?].clone()
    }
}
