//! What goes with checks: their settings and runs, what they read of trees, and the hooks after changes.

pub(crate) mod due_hooks;
pub(crate) mod runs;
pub(crate) mod settings;
pub(crate) mod trees;
