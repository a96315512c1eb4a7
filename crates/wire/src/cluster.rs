//! The processes of a cluster.

use crate::field::{enumeration, record};

record! {
    /// All workers of a cluster.
    #[derive(Default)]
    ClusterWorkers = ListWorkersResponse {
        /// The workers, sorted by address.
        workers: Vec<ClusterWorker>,
        /// The reason why the list may be incomplete.
        doubt: Option<String>,
    };

    /// A worker as administrators see it.
    ClusterWorker = ClusterWorker {
        /// The `host:port` by which nodes identify it.
        address: String,
        /// The zone that it runs in, if reported.
        zone: Option<String>,
        /// Its state.
        state: WorkerState,
        /// Its statistics, if it responded.
        figures: Option<WorkerFigures> as optional,
        /// The reason why the worker did not respond.
        failure: Option<String>,
    };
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

record! {
    /// Statistics that a worker reports.
    #[derive(Copy, Default)]
    WorkerFigures = WorkerFigures {
        /// Whether it computes parts of large commits and merges, and does background tasks.
        computes: bool,
        /// Size of its memory cache in bytes.
        memory_bytes: u64,
        /// Capacity of its memory cache in bytes.
        memory_limit_bytes: u64,
        /// Size of its disk cache in bytes.
        disk_bytes: u64,
        /// Capacity of its disk cache in bytes.
        disk_limit_bytes: u64,
        /// Requested files that were in memory.
        files_from_memory: u64,
        /// Requested files that were on disk.
        files_from_disk: u64,
        /// Files that had to be read from the object store.
        files_from_store: u64,
    };
}

impl WorkerFigures {
    /// Returns the cache hit rate; `None` if no file has been requested yet.
    pub fn hit_rate(&self) -> Option<f64> {
        let hits = self.files_from_memory + self.files_from_disk;
        let all = hits + self.files_from_store;
        (all > 0).then(|| hits as f64 / all as f64)
    }
}

record! {
    /// Removes a worker from the ring, or returns it to the ring.
    SetWorkerDraining = SetWorkerDrainingRequest {
        /// The worker's address.
        address: String,
        /// Whether to stop assigning files to it.
        is_draining: bool,
    };
}

enumeration!(WorkerState = WorkerState { Active => Active, Drained => Drained, Stopped => Stopped });

record! {
    /// The coordinators of a cluster.
    #[derive(Default)]
    ClusterCoordinators = ListCoordinatorsResponse {
        /// The coordinators, sorted by address.
        coordinators: Vec<ClusterCoordinator>,
    };

    /// A coordinator as administrators see it.
    ClusterCoordinator = ClusterCoordinator {
        /// 16 hexadecimal digits.
        id: String,
        /// `host:port`.
        address: String,
        /// Its role in the group.
        role: CoordinatorRole,
        /// The last entry of the log that it is known to have; 0 if none is known.
        last_log_index: u64,
    };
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

record! {
    /// Adds a coordinator to the group.
    AddCoordinator = AddCoordinatorRequest {
        /// The coordinator's address.
        address: String,
    };

    /// Removes a coordinator from the group.
    RemoveCoordinator = RemoveCoordinatorRequest {
        /// The coordinator's address.
        address: String,
    };

    /// Transfers leadership to another coordinator.
    TransferLeadership = TransferLeadershipRequest {
        /// The coordinator's address.
        address: String,
    };
}

enumeration!(
    CoordinatorRole = CoordinatorRole { Leader => Leader, Follower => Follower, Learner => Learner }
);
