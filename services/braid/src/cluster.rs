//! Administration of the cluster that this process belongs to.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{DataWorkers, Workers};
use braid_client::{ClusterCoordinators, ClusterWorker, ClusterWorkers, WorkerState};
use braid_coordinator::{Coordinators, GroupChange, Registered};
use braid_metadata::Cluster;
use braid_types::{Code, Error};
use braid_worker::WorkerConnector;
use futures::future::join_all;

/// The workers known to this process, and the coordinators, which may know of others.
pub(crate) struct KnownCluster {
    pub(crate) workers: Arc<Workers>,
    pub(crate) data_workers: Arc<DataWorkers>,
    pub(crate) connector: WorkerConnector,
    pub(crate) coordinators: Option<Coordinators>,
}

#[boxed]
impl Cluster for KnownCluster {
    async fn workers(&self) -> ClusterWorkers {
        let (workers, doubt) = match &self.coordinators {
            None => (self.known(), None),
            Some(coordinators) => match coordinators.registered().await {
                // The configured list applies until a worker registers.
                Ok(registered) if registered == Registered::default() => (self.known(), None),
                Ok(registered) => (listed(registered), None),
                Err(error) => (self.known(), Some(error.to_string())),
            },
        };
        let workers = join_all(workers.into_iter().map(|worker| self.with_figures(worker))).await;
        ClusterWorkers { workers, doubt }
    }

    fn data_workers(&self) -> Arc<DataWorkers> {
        Arc::clone(&self.data_workers)
    }

    async fn set_draining(&self, worker: &str, is_draining: bool) -> Result<(), Error> {
        match &self.coordinators {
            Some(coordinators) => Ok(coordinators.set_draining(worker, is_draining).await?),
            None => {
                let message = "only coordinators can drain workers, and this server has a fixed list of them: change --workers of all \
                               nodes instead, or run `braid coordinator` and give nodes and workers --coordinators";
                Err(Error::new(Code::PreconditionFailed, worker, message))
            }
        }
    }

    async fn coordinators(&self) -> Result<ClusterCoordinators, Error> {
        self.with_coordinators()?.coordinators().await
    }

    async fn add_coordinator(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Add { address: address.to_owned() }).await
    }

    async fn remove_coordinator(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Remove { address: address.to_owned() }).await
    }

    async fn transfer_leadership(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Lead { address: address.to_owned() }).await
    }
}

impl KnownCluster {
    fn with_coordinators(&self) -> Result<&Coordinators, Error> {
        let message = "this server knows of no coordinators: start it with --coordinators";
        self.coordinators
            .as_ref()
            .ok_or_else(|| Error::new(Code::PreconditionFailed, "coordinators", message))
    }

    fn known(&self) -> Vec<ClusterWorker> {
        let mut places = self.workers.places();
        places.sort_by(|one, other| one.name.cmp(&other.name));
        places.into_iter().map(|place| shown(place.name, place.zone, WorkerState::Active)).collect()
    }

    async fn with_figures(&self, worker: ClusterWorker) -> ClusterWorker {
        if worker.state == WorkerState::Stopped {
            return worker;
        }
        match self.connector.figures(&worker.address).await {
            Ok(figures) => ClusterWorker { figures: Some(figures), ..worker },
            Err(error) => ClusterWorker { failure: Some(error.to_string()), ..worker },
        }
    }
}

fn shown(address: String, zone: Option<String>, state: WorkerState) -> ClusterWorker {
    ClusterWorker { address, zone, state, figures: None, failure: None }
}

fn listed(Registered { workers, stopped }: Registered) -> Vec<ClusterWorker> {
    let running = workers.into_iter().map(|worker| {
        let state = if worker.is_draining { WorkerState::Drained } else { WorkerState::Active };
        shown(worker.address, worker.zone, state)
    });
    let stopped = stopped.into_iter().map(|address| shown(address, None, WorkerState::Stopped));
    let mut all: Vec<ClusterWorker> = running.chain(stopped).collect();
    all.sort_by(|one, other| one.address.cmp(&other.address));
    all
}
