//! The boundaries of ranges and pages.
//!
//! A range ends after a record if it has at least the minimum size and the hash of the record's key selects a
//! boundary, or if it has reached the maximum size. Nothing else matters, so equal sets of records have equal
//! ranges regardless of their history. The parameters are fixed by the repository's format version.

use braid_sstable::{BlockEnds, Compression, WriterOptions};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::RangeDescriptor;

/// The layout of trees in one format version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TreeFormat {
    /// The format version that defines these parameters.
    pub version: u32,
    /// Size at which a range may end, in bytes of uncompressed keys and values.
    pub min_bytes: u64,
    /// Size at which a range must end, in bytes.
    pub max_bytes: u64,
    /// One in this many keys ends a range that has the minimum size. At least 1.
    pub break_one_in: u64,
    /// Options for writing the files. No id depends on them.
    pub table: WriterOptions,
    /// The layout of large metaranges. With `None`, all are flat.
    pub pages: Option<PageFormat>,
}

/// The layout of a metarange in levels. All sizes are numbers of descriptors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageFormat {
    /// A level that is larger than this is cut into pages. At least 1.
    pub max_in_top: usize,
    /// Size at which a page may end. At least 2.
    pub min: usize,
    /// Size at which a page must end. At least `min`.
    pub max: usize,
    /// One in this many descriptors ends a page that has the minimum size. At least 1.
    pub break_one_in: u64,
}

impl PageFormat {
    /// A layout for tests, in which a handful of ranges have three levels above them.
    pub const TINY: Self = Self { max_in_top: 2, min: 2, max: 3, break_one_in: 2 };

    /// Returns whether a page of this size ends after a descriptor with this last key. Each level has its own seed, since the
    /// hash of the level below has selected the key.
    pub(crate) fn ends_after(&self, level: u8, size: usize, key: &[u8]) -> bool {
        size >= self.max
            || (size >= self.min
                && xxh3_64_with_seed(key, u64::from(level) + 1).is_multiple_of(self.break_one_in))
    }
}

impl TreeFormat {
    /// The version that new repositories get.
    pub const LATEST: u32 = 2;

    /// Returns the format of a version, if that version exists.
    pub fn version(version: u32) -> Option<Self> {
        match version {
            1 | 2 => Some(Self {
                version,
                min_bytes: 1 << 20,
                max_bytes: 3 << 20,
                break_one_in: 2048,
                // Measured: docs/internals/formats/range.md.
                table: WriterOptions {
                    blocks: BlockEnds::Content { min: 8 << 10, max: 32 << 10, one_in: 32 },
                    restart_interval: 16,
                    compression: Compression::Zstd { level: 1 },
                },
                pages: (version == 2).then_some(PageFormat {
                    max_in_top: 2048,
                    min: 128,
                    max: 2048,
                    break_one_in: 384,
                }),
            }),
            _ => None,
        }
    }

    /// Returns whether a range of `size` bytes ends after a record with this key.
    #[inline]
    pub(crate) fn ends_after(&self, size: u64, key: &[u8]) -> bool {
        size >= self.max_bytes || (size >= self.min_bytes && xxh3_64(key).is_multiple_of(self.break_one_in))
    }

    /// Returns whether a range ends at a boundary of the format, and not merely because the tree ends.
    pub(crate) fn is_closed(&self, range: &RangeDescriptor) -> bool {
        self.ends_after(range.size, &range.max_key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_numbers_of_version_1_are_fixed() {
        let format = TreeFormat::version(1).unwrap();
        assert_eq!((format.min_bytes, format.max_bytes, format.break_one_in), (1_048_576, 3_145_728, 2048));
        assert_eq!(TreeFormat::version(TreeFormat::LATEST + 1), None);
    }

    #[test]
    fn a_range_ends_at_a_chosen_key_from_the_minimum_on_and_at_any_key_from_the_maximum_on() {
        let format = TreeFormat::version(1).unwrap();
        let keys = (0..100_000).map(|number| format!("key/{number}"));
        let (chosen, other): (Vec<_>, Vec<_>) =
            keys.partition(|key| format.ends_after(format.min_bytes, key.as_bytes()));
        assert!((20..90).contains(&chosen.len()), "about one key of 2048 ends a range, not {}", chosen.len());
        assert!(!format.ends_after(format.min_bytes - 1, chosen[0].as_bytes()));
        assert!(!format.ends_after(format.max_bytes - 1, other[0].as_bytes()));
        assert!(format.ends_after(format.max_bytes, other[0].as_bytes()));
    }
}
