//! What every operation is built from: loading records, resolving refs, writing, and retrying after a lost race.

pub mod attempt;
pub(crate) mod branch_lanes;
pub(crate) mod branch_state;
pub(crate) mod clock;
pub(crate) mod commits;
pub(crate) mod group_queue;
pub(crate) mod lazy_snapshot;
pub mod load;
mod new_ref;
pub(crate) mod page;
pub(crate) mod path_log;
pub(crate) mod reflog;
pub(crate) mod resolve;
mod rows;
pub(crate) mod stagers;
pub(crate) mod stream_snapshot;
pub(crate) mod whole_fence;
pub(crate) mod write;
