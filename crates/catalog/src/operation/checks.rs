//! What goes with checks: runs, approvals and statuses, what checks read of trees, and the hooks after changes.

mod due_hooks;
mod reviews;
pub(crate) mod runs;
pub(crate) mod trees;
