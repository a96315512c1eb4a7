//! What to fetch before it is asked for. Reads in random order fetch nothing more.

use std::ops::Range;

use parking_lot::Mutex;

use crate::blocks::BLOCK_BYTES;

/// The most blocks of a file, and the most files of a directory.
const BLOCKS: u64 = 8;
const FILES: usize = 32;

/// Returns the blocks to fetch after a read: once it passes the middle of its block, the more the further it is in the file.
pub(crate) fn blocks(read: &Range<u64>, size: u64) -> Range<u64> {
    let block = read.start / BLOCK_BYTES;
    if !read.contains(&(block * BLOCK_BYTES + BLOCK_BYTES / 2)) {
        return 0..0;
    }
    block + 1..size.div_ceil(BLOCK_BYTES).min(block + 1 + BLOCKS.min(2 * (block + 1)))
}

/// How long a program has been reading the files of a page in their order.
#[derive(Debug, Default)]
pub(crate) struct Streak(Mutex<Progress>);

#[derive(Debug, Default)]
struct Progress {
    last: usize,
    length: usize,
    /// The end of what was fetched ahead.
    fetched: usize,
}

impl Streak {
    /// Notes the first read of a file, and returns the positions of those to fetch. Threads read only roughly in order, so a
    /// small step back does not end a streak.
    pub(crate) fn after(&self, index: usize) -> Range<usize> {
        let mut progress = self.0.lock();
        if index.abs_diff(progress.last) > FILES {
            *progress = Progress { last: index, ..Progress::default() };
        } else if index > progress.last {
            (progress.last, progress.length) = (index, progress.length + 1);
        }
        let ahead = FILES.min(4 * progress.length.saturating_sub(1));
        let files = progress.fetched.max(index + 1)..index + 1 + ahead;
        progress.fetched = progress.fetched.max(files.end);
        files
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_ahead_only_from_the_middle_of_a_block() {
        let at = |offset, size| blocks(&(offset..offset + 4096), size).collect::<Vec<_>>();
        assert!(at(0, 1 << 40).is_empty());
        assert_eq!(at(BLOCK_BYTES / 2, 1 << 40), [1, 2]);
        assert_eq!(at(BLOCK_BYTES / 2, BLOCK_BYTES + 1), [1]);
        assert_eq!(at(BLOCK_BYTES * 99 + BLOCK_BYTES / 2, 1 << 40).len(), 8);
    }

    #[test]
    fn files_in_order_are_fetched_once_and_files_in_random_order_are_not() {
        let fetched = |step: usize| {
            let streak = Streak::default();
            (0..200).flat_map(|turn| streak.after(turn * step % 1000)).collect::<Vec<_>>()
        };
        assert_eq!(fetched(1), (3..232).collect::<Vec<_>>());
        assert!(fetched(377).is_empty());
    }
}
