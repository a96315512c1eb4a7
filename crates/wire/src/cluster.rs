//! The processes of a cluster.

use crate::field::{enumeration, message};

/// All workers of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterWorkers {
    /// The workers, sorted by address.
    pub workers: Vec<ClusterWorker>,
    /// The reason why the list may be incomplete.
    pub doubt: Option<String>,
}

/// A worker as administrators see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterWorker {
    /// The `host:port` by which nodes identify it.
    pub address: String,
    /// The zone that it runs in, if reported.
    pub zone: Option<String>,
    /// Its state.
    pub state: WorkerState,
    /// Its statistics, if it responded.
    pub figures: Option<WorkerFigures>,
    /// The reason why the worker did not respond.
    pub failure: Option<String>,
}

/// The state of a worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkerState {
    /// The worker caches files for nodes.
    Active,
    /// The worker is running, but is no longer assigned files.
    Drained,
    /// The worker is not running, and will be drained when it starts.
    Stopped,
}

/// Statistics that a worker reports.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WorkerFigures {
    /// Whether it computes parts of large commits and merges, and does background tasks.
    pub computes: bool,
    /// Size of its memory cache in bytes.
    pub memory_bytes: u64,
    /// Capacity of its memory cache in bytes.
    pub memory_limit_bytes: u64,
    /// Size of its disk cache in bytes.
    pub disk_bytes: u64,
    /// Capacity of its disk cache in bytes.
    pub disk_limit_bytes: u64,
    /// Requested files that were in memory.
    pub files_from_memory: u64,
    /// Requested files that were on disk.
    pub files_from_disk: u64,
    /// Files that had to be read from the object store.
    pub files_from_store: u64,
}

impl WorkerFigures {
    /// Returns the cache hit rate; `None` if no file has been requested yet.
    pub fn hit_rate(&self) -> Option<f64> {
        let hits = self.files_from_memory + self.files_from_disk;
        let all = hits + self.files_from_store;
        (all > 0).then(|| hits as f64 / all as f64)
    }
}

/// Removes a worker from the ring, or returns it to the ring.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetWorkerDraining {
    /// The worker's address.
    pub address: String,
    /// Whether to stop assigning files to it.
    pub is_draining: bool,
}

enumeration!(WorkerState = WorkerState { Active => Active, Drained => Drained, Stopped => Stopped });
message!(ClusterWorkers = ListWorkersResponse { workers, doubt });
message!(ClusterWorker = ClusterWorker { address, zone, state, figures: optional, failure });
message!(
    WorkerFigures = WorkerFigures {
        computes,
        memory_bytes,
        memory_limit_bytes,
        disk_bytes,
        disk_limit_bytes,
        files_from_memory,
        files_from_disk,
        files_from_store,
    }
);
message!(SetWorkerDraining = SetWorkerDrainingRequest { address, is_draining });

/// The coordinators of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterCoordinators {
    /// The coordinators, sorted by address.
    pub coordinators: Vec<ClusterCoordinator>,
}

/// A coordinator as administrators see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterCoordinator {
    /// 16 hexadecimal digits.
    pub id: String,
    /// `host:port`.
    pub address: String,
    /// Its role in the group.
    pub role: CoordinatorRole,
    /// The last entry of the log that it is known to have; 0 if none is known.
    pub last_log_index: u64,
}

/// The role of a coordinator in its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CoordinatorRole {
    /// It accepts changes.
    Leader,
    /// It votes.
    Follower,
    /// It replicates the log, but does not vote.
    Learner,
}

/// Adds a coordinator to the group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddCoordinator {
    /// The coordinator's address.
    pub address: String,
}

/// Removes a coordinator from the group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveCoordinator {
    /// The coordinator's address.
    pub address: String,
}

/// Transfers leadership to another coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransferLeadership {
    /// The coordinator's address.
    pub address: String,
}

enumeration!(
    CoordinatorRole = CoordinatorRole { Leader => Leader, Follower => Follower, Learner => Learner }
);
message!(ClusterCoordinators = ListCoordinatorsResponse { coordinators });
message!(ClusterCoordinator = ClusterCoordinator { id, address, role, last_log_index });
message!(AddCoordinator = AddCoordinatorRequest { address });
message!(RemoveCoordinator = RemoveCoordinatorRequest { address });
message!(TransferLeadership = TransferLeadershipRequest { address });
