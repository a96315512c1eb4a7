//! Stamps: file metadata that reveals a change without reading the file.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use braid_types::Time;
use serde::{Deserialize, Serialize};

/// Coarsest timestamp resolution of a file system. A file changed less than a step before a scan may change
/// again without a new timestamp.
const COARSE_STEP: Duration = Duration::from_secs(2);

/// The step of file systems whose timestamps have fractions of a second: more than a tick of the kernel.
pub(crate) const FINE_STEP: Duration = Duration::from_millis(20);

/// File system metadata of a file. Times are nanoseconds since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "(u64, i64, i64, u64)", into = "(u64, i64, i64, u64)")]
pub(crate) struct Stamp {
    /// Size in bytes.
    pub(crate) size: u64,
    /// Modification time of the data.
    pub(crate) modified: i64,
    /// Change time of the data or the metadata (ctime). Programs cannot set it.
    pub(crate) touched: i64,
    /// The inode number, which differs if the file was replaced.
    pub(crate) inode: u64,
}

impl Stamp {
    /// Returns the stamp of a file with this metadata.
    pub(crate) fn of(metadata: &Metadata) -> Self {
        Self {
            size: metadata.len(),
            modified: nanoseconds(metadata.mtime(), metadata.mtime_nsec()),
            touched: nanoseconds(metadata.ctime(), metadata.ctime_nsec()),
            inode: metadata.ino(),
        }
    }

    /// Returns whether any later change yields a different stamp, given that this one was taken no earlier
    /// than `now`.
    pub(crate) fn is_settled(&self, now: Time) -> bool {
        let step = i64::try_from(self.step().as_nanos()).unwrap_or(i64::MAX);
        let now = nanoseconds(now.seconds, i64::from(now.nanos));
        // Some file systems have no ctime of their own.
        self.touched.saturating_add(step) < now && self.modified.abs_diff(now) > step.unsigned_abs()
    }

    /// Returns the resolution of the file system's times.
    pub(crate) fn step(&self) -> Duration {
        if self.touched % 1_000_000_000 == 0 { COARSE_STEP } else { FINE_STEP }
    }

    /// Returns the modification time in whole seconds.
    pub(crate) fn modified_seconds(&self) -> i64 {
        self.modified.div_euclid(1_000_000_000)
    }

    /// Returns whether the modification time is a whole second, as downloads set it.
    pub(crate) fn is_whole_second(&self) -> bool {
        self.modified.rem_euclid(1_000_000_000) == 0
    }
}

fn nanoseconds(seconds: i64, nanos: i64) -> i64 {
    seconds.saturating_mul(1_000_000_000).saturating_add(nanos)
}

impl From<(u64, i64, i64, u64)> for Stamp {
    fn from((size, modified, touched, inode): (u64, i64, i64, u64)) -> Self {
        Self { size, modified, touched, inode }
    }
}

impl From<Stamp> for (u64, i64, i64, u64) {
    fn from(stamp: Stamp) -> Self {
        (stamp.size, stamp.modified, stamp.touched, stamp.inode)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_has_just_been_changed_may_change_unseen() {
        let stamp = Stamp { size: 1, modified: 10_500_000_000, touched: 0, inode: 1 };
        assert!(!stamp.is_settled(Time::from_seconds(10)), "it is from the future");
        assert!(!stamp.is_settled(Time::from_seconds(12)));
        assert!(stamp.is_settled(Time::from_seconds(13)));
    }

    #[test]
    fn an_old_modification_time_does_not_settle_a_file() {
        let stamp = |touched| Stamp { size: 1, modified: 0, touched, inode: 1 };
        let now = Time::from_seconds(11);
        assert!(!stamp(10_990_000_000).is_settled(now) && stamp(10_970_000_000).is_settled(now));
        assert!(!stamp(10_000_000_000).is_settled(now), "its file system counts whole seconds");
    }

    #[test]
    fn seconds_are_whole_before_the_epoch_too() {
        let stamp = |modified| Stamp { size: 0, modified, touched: 0, inode: 0 };
        assert_eq!(stamp(-1).modified_seconds(), -1);
        assert!(stamp(-2_000_000_000).is_whole_second() && !stamp(-1).is_whole_second());
    }
}
