//! Administration of the cluster's processes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::DataWorkers;
use braid_types::{Error, Time};
use braid_wire::{ClusterCoordinators, ClusterNodes, ClusterWorkers};

/// Access to the cluster that this node belongs to.
#[boxed]
pub trait Cluster: Send + Sync + 'static {
    /// Asks the workers and coordinators for their versions, unless they run in this process.
    async fn list_nodes(&self, now: Time) -> ClusterNodes;

    /// Returns all workers.
    async fn workers(&self) -> ClusterWorkers;

    /// Returns the workers that cache data.
    fn data_workers(&self) -> Arc<DataWorkers>;

    /// Takes a worker out of the ring, or back into it.
    async fn set_draining(&self, worker: &str, is_draining: bool) -> Result<(), Error>;

    /// Returns all coordinators.
    async fn coordinators(&self) -> Result<ClusterCoordinators, Error>;

    /// Adds a coordinator to the group.
    async fn add_coordinator(&self, address: &str) -> Result<(), Error>;

    /// Removes a coordinator from the group.
    async fn remove_coordinator(&self, address: &str) -> Result<(), Error>;

    /// Transfers leadership to another coordinator.
    async fn transfer_leadership(&self, address: &str) -> Result<(), Error>;
}
