//! Options of a repository.

/// Options of a repository; `None` for one that is not set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RepositoryOptions {
    /// Maximum size in bytes of objects stored in their entries; 0, the default, disables inline objects.
    pub inline_limit: Option<u64>,
    /// Number of days that events are retained; 0 means forever.
    pub event_retention_days: Option<u64>,
}

impl RepositoryOptions {
    /// Returns whether an object of this size can be inline.
    pub fn is_inline(self, size: u64) -> bool {
        self.inline_limit.is_some_and(|limit| limit >= size.max(1))
    }

    /// Returns the effective event retention, in days.
    pub fn event_days(self) -> u64 {
        self.event_retention_days.unwrap_or(90)
    }
}
