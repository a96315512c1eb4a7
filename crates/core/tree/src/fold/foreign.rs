//! Foreign ranges: ranges that end where this format would not end them.
//!
//! Trees written by lakeFS, or in another format, have other range boundaries. A fold that continued until a
//! new boundary matched an old one would rewrite the rest of the tree, so it keeps the existing boundaries.

use crate::TreeFormat;

/// Checks, from the records of a whole range, whether it ends exactly where the format would end it.
#[derive(Debug, Clone, Copy)]
pub(super) struct EndCheck {
    format: TreeFormat,
    size: u64,
    ends_here: bool,
    ended_before: bool,
}

impl EndCheck {
    pub(super) fn new(format: TreeFormat) -> Self {
        Self { format, size: 0, ends_here: false, ended_before: false }
    }

    /// Resumes inside a range that this format has not ended after `size` bytes of records.
    pub(super) fn within(format: TreeFormat, size: u64) -> Self {
        Self { size, ..Self::new(format) }
    }

    #[inline]
    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.ended_before |= self.ends_here;
        self.size += (key.len() + value.len()) as u64;
        self.ends_here = self.format.ends_after(self.size, key);
    }

    /// Returns whether the range's end differs from the format's.
    pub(super) fn is_foreign(&self) -> bool {
        self.ended_before || !self.ends_here
    }
}
