//! Limits on the work that an operation has in progress.

use crate::Pool;
use crate::intervals::Ramp;

/// Limits on an operation's units in progress.
///
/// They bound the operation's memory regardless of the size of trees and changes: a fixed number of units,
/// each with a bounded size of records (or one range of each tree, if that is more), plus their output.
/// The ranges of later units are [fetched ahead](crate::fetch_ahead) within the store's memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Limits {
    /// Maximum number of units being read, being computed, or finished but not yet consumed.
    pub(crate) units: usize,
    /// Size of the first unit: bytes of its records before compression.
    pub(crate) first_bytes: u64,
    /// Size of the largest unit.
    pub(crate) most_bytes: u64,
}

impl Limits {
    /// Returns the limits for scans of differences. They keep all threads busy while the ranges of other
    /// units are fetched.
    pub(crate) fn of_scan(pool: &Pool) -> Self {
        Self { units: 2 * pool.threads() + 2, first_bytes: 512 << 10, most_bytes: 4 << 20 }
    }

    /// Returns the limits for writing a tree. Larger units leave less to stitch.
    pub(crate) fn of_fold(pool: &Pool) -> Self {
        Self { units: pool.threads() + 2, first_bytes: 1 << 20, most_bytes: 8 << 20 }
    }

    pub(crate) fn ramp(&self) -> Ramp {
        Ramp::new(self.first_bytes, self.most_bytes)
    }
}
