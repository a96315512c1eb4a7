//! Jobs of all kinds.

use braid_types::{RepositoryName, Time};

use crate::field::record;
use crate::page::page;

record! {
    /// Work that outlives a request.
    Job = Job {
        /// Its id, such as `gc:lake` or `fold:lake:main`.
        id: String,
        /// `gc`, `delete`, `erase`, `import`, `fold`, `hooks`, `webhook`, `backup` or `upkeep`. Expect more to be added.
        kind: String,
        /// `running`, `waiting`, `retrying`, `finished`, `failed` or `cancelled`.
        state: String,
    } with new and {
        /// Its repository; `None` for a job of the installation.
        repository: Option<RepositoryName>,
        /// Who started it, if its kind records that.
        user: Option<String>,
        /// When it was started, if its kind records that.
        started_at: Option<Time> as optional,
        /// How far it is, in a few words for people.
        progress: String,
        /// The number of runs that have begun, if its kind counts them.
        runs: Option<u64>,
        /// The last error.
        error: Option<String>,
        /// Whether it has something to cancel, and the caller may do that.
        can_cancel: bool,
    }
}

record! {
    /// Returns a page of the jobs that the caller may see, ordered by id.
    #[derive(Default)]
    ListJobs = ListJobsRequest {
        /// Only the jobs of this repository.
        repository: Option<RepositoryName>,
        /// Only the jobs of this kind.
        kind: Option<String>,
        /// Whether jobs that have finished, failed or were cancelled are included.
        include_ended: bool,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
    }
}

record! {
    /// Returns one job.
    GetJob = GetJobRequest {
        /// Its id.
        id: String,
    } with new
}

record! {
    /// Cancels a job.
    CancelJob = CancelJobRequest {
        /// Its id.
        id: String,
    } with new
}

record! {
    /// The result of cancelling a job.
    JobCancellation = CancelJobResponse {
        /// What becomes of the work, and how to go on with it, in words for people.
        outcome: String,
    } with new
}

page!(Job = ListJobsResponse.jobs);
