//! What goes with checks: runs, approvals, comments and statuses, what checks read of trees, and the hooks after changes.

mod comments;
mod due_hooks;
pub(crate) mod reviews;
pub(crate) mod runs;
pub(crate) mod trees;
