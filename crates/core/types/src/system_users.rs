//! The names under which Braid itself acts in the reflog, the change feed and the audit log. No new user can have one.

/// Deletes idle branches.
pub const COLLECTOR: &str = "(gc)";

/// Copies repositories from lakeFS, and puts a legal hold on them.
pub const MIGRATION: &str = "(migration)";

/// With the name of a repository, it names its required checks, and the group whose permissions its scripts have elsewhere.
pub const HOOKS_PREFIX: &str = "hooks:";

/// Returns whether Braid acts under a name.
pub fn is_reserved(name: &str) -> bool {
    let is_of_hooks = |repository| crate::RepositoryName::new(repository).is_ok();
    [COLLECTOR, MIGRATION].contains(&name) || name.strip_prefix(HOOKS_PREFIX).is_some_and(is_of_hooks)
}
