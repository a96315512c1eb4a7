//! Options of a repository.

/// Options of a repository; `None` for one that is not set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RepositoryOptions {
    /// Objects of up to so many bytes are kept in their entries; none with 0, the default.
    pub inline_limit: Option<u64>,
    /// Days for which events are kept; for ever with 0.
    pub event_retention_days: Option<u64>,
}

impl RepositoryOptions {
    /// Returns whether an object of this size can be inline.
    pub fn is_inline(self, size: u64) -> bool {
        self.inline_limit.is_some_and(|limit| limit >= size.max(1))
    }

    /// The retention of events in force.
    pub fn event_days(self) -> u64 {
        self.event_retention_days.unwrap_or(90)
    }
}
