//! Jobs: work that outlives a request, and that one process at a time runs under a lease.

pub(crate) mod callers;
pub(crate) mod deleting;
pub(crate) mod deletion_notice;
pub(crate) mod failures;
pub(crate) mod lease;
pub(crate) mod retries;
pub(crate) mod shared_tasks;
pub(crate) mod standing_clock;
pub(crate) mod tasks;
pub(crate) mod visits;
