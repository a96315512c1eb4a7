//! Garbage collection: deletion of the data and trees that no ref and no retained commit needs.

use braid_types::{Garbage, GcOptions, GcPlan, GcShare, GcState, GcStatus, RepositoryName};

use crate::field::{enumeration, message};
use crate::page::batch;

/// Computes what a collection would delete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanGc {
    /// The repository.
    pub repository: RepositoryName,
    /// List the whole storage namespace, too.
    pub full: bool,
}

/// Starts a collection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartGc {
    /// The repository.
    pub repository: RepositoryName,
    /// The options of the collection.
    pub options: GcOptions,
}

/// Returns the state of a collection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetGcStatus {
    /// The repository.
    pub repository: RepositoryName,
}

/// Pauses a collection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PauseGc {
    /// The repository.
    pub repository: RepositoryName,
}

/// Restores the commits in quarantine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UndoGc {
    /// The repository.
    pub repository: RepositoryName,
}

/// The result of an undo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RestoredCommits {
    /// The commits that can be used again.
    pub commits: u64,
}

/// Exports a list of roots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExportGcRoots {
    /// The repository.
    pub repository: RepositoryName,
    /// List uncommitted objects instead of retained commits.
    pub uncommitted: bool,
}

/// A list of roots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GcExport {
    /// The id of the list.
    pub run_id: String,
    /// Its address.
    pub location: String,
    /// A presigned URL of it.
    pub url: String,
}

batch!(GcPlan = PlanGcResponse.items);
message!(PlanGc = PlanGcRequest { repository, full });
message!(StartGc = StartGcRequest { repository, options: required } mutation);
message!(GcOptions = GcOptions { quarantine_seconds, deletes_per_second, full });
message!(GetGcStatus = GetGcStatusRequest { repository });
message!(PauseGc = PauseGcRequest { repository } mutation);
message!(UndoGc = UndoGcRequest { repository });
message!(RestoredCommits = RestoredCommits { commits });
message!(ExportGcRoots = ExportGcRootsRequest { repository, uncommitted });
message!(GcExport = GcExport { run_id, location, url });
enumeration!(GcState = GcState {
    NeverRun => NeverRun,
    Marking => Marking,
    Deleting => Deleting,
    Paused => Paused,
    Finished => Finished,
    Failed => Failed,
});
message!(Garbage = Garbage { commits, objects, files, bytes });
message!(
    GcStatus =
        GcStatus { state, note, started_at: optional, files_read, deleted: required, quarantined: required }
);
message!(GcShare = GcShare { name, objects, bytes });
message!(GcPlan = GcPlan { files_read, total: required, uncommitted: required, by_commit, by_prefix });
