//! Boundaries of data blocks. No id depends on them, and readers accept any.

use xxhash_rust::xxh3::xxh3_64;

use crate::block_builder::BlockBuilder;

/// Maximum target block size, in bytes. Even with the longest record, blocks stay far below the format's 4
/// GiB limit.
const MAX_BLOCK_BYTES: usize = 64 * 1024 * 1024;
/// Percentage of the block size above which a block is ended rather than overfilled by the next record.
const FLUSH_PERCENT: usize = 90;

/// The rule for ending data blocks. Lengths are uncompressed bytes, capped at 64 MiB.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlockEnds {
    /// End a block that is 90 % full before the record that would make it longer than this. Matches lakeFS's
    /// boundaries exactly.
    Size(usize),
    /// Content-defined boundaries. A change moves only nearby boundaries, so most blocks of two versions of a
    /// table are byte-identical.
    Content {
        /// A block may end once it is this long.
        min: usize,
        /// A block ends once it is this long.
        max: usize,
        /// A block that may end does so after a record whose key hash (XXH3, 64 bits) is divisible by this.
        /// Zero is treated as 1.
        one_in: u64,
    },
}

impl BlockEnds {
    /// Clamps the numbers to their valid ranges.
    pub(crate) fn clamped(self) -> Self {
        match self {
            Self::Size(size) => Self::Size(size.clamp(1, MAX_BLOCK_BYTES)),
            Self::Content { min, max, one_in } => {
                Self::Content { min, max: max.min(MAX_BLOCK_BYTES), one_in: one_in.max(1) }
            }
        }
    }

    /// Returns whether the block ends before a record of these lengths. `last` is the previous user key.
    pub(crate) fn end_before(
        &self,
        block: &BlockBuilder,
        last: &[u8],
        key_len: usize,
        value_len: usize,
    ) -> bool {
        match *self {
            _ if block.count() == 0 => false,
            Self::Size(size) => is_full(block, size, key_len, value_len),
            Self::Content { .. } => self.end_after(block.len(), last),
        }
    }

    /// Returns whether [`end_after`](Self::end_after) can hold for a block of this length.
    pub(crate) fn may_end_at(&self, len: usize) -> bool {
        matches!(*self, Self::Content { min, max, .. } if len >= min.min(max))
    }

    /// Returns whether a block of this length ends after a record with this user key, regardless of the next
    /// record.
    pub(crate) fn end_after(&self, len: usize, last: &[u8]) -> bool {
        match *self {
            Self::Size(_) => false,
            Self::Content { min, max, one_in } => {
                len >= max || (len >= min && xxh3_64(last).is_multiple_of(one_in))
            }
        }
    }
}

/// Uses exactly lakeFS's size estimate, so that block boundaries match.
fn is_full(block: &BlockBuilder, size: usize, key_len: usize, value_len: usize) -> bool {
    let len = block.len();
    if len >= size {
        return true;
    }
    if len <= (size * FLUSH_PERCENT).div_ceil(100) {
        return false;
    }
    let restart = if block.at_restart() { 4 } else { 0 };
    let lengths = 4 + varint_len(key_len) + varint_len(value_len);
    len + key_len + value_len + restart + lengths > size
}

fn varint_len(value: usize) -> usize {
    let bits = (usize::BITS - value.leading_zeros()).max(1);
    bits.div_ceil(7) as usize
}
