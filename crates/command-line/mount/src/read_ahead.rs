//! What to fetch before it is asked for. Reads in random order fetch nothing more.

use std::ops::Range;

use parking_lot::Mutex;

use crate::blocks::BLOCK_BYTES;

/// The most blocks of a file, and the most files of a directory.
const BLOCKS: u64 = 8;
const FILES: usize = 32;
/// Number of sequential readers that are told apart in one file.
const RUNS: usize = 32;
/// A read continues a run if it is within this many of its own lengths: threads overtake each other, and the kernel has some pages.
const SLACK: u64 = 4;

/// The latest runs of consecutive reads in a file, the oldest first. The kernel does not say which program a read is for.
#[derive(Debug, Default)]
pub(crate) struct Runs(Vec<Run>);

#[derive(Debug)]
struct Run {
    is_from_start: bool,
    end: u64,
    /// The sum of its reads.
    bytes: u64,
}

impl Runs {
    /// Notes a read, and returns the blocks to fetch: once it passes the middle of its block, the more the longer its run is.
    pub(crate) fn after(&mut self, read: &Range<u64>, size: u64) -> Range<u64> {
        if size <= BLOCK_BYTES {
            return 0..0;
        }
        let (block, ahead) = (read.start / BLOCK_BYTES, self.extend(read).blocks_ahead());
        if !read.contains(&(block * BLOCK_BYTES + BLOCK_BYTES / 2)) {
            return 0..0;
        }
        block + 1..size.div_ceil(BLOCK_BYTES).min(block + 1 + ahead)
    }

    fn extend(&mut self, read: &Range<u64>) -> &Run {
        let length = read.end - read.start;
        let run = match self.0.iter().rposition(|run| run.end.abs_diff(read.start) <= SLACK * length) {
            Some(index) => self.0.remove(index),
            None => Run { is_from_start: read.start == 0, end: read.start, bytes: 0 },
        };
        if self.0.len() == RUNS {
            self.0.remove(0);
        }
        self.0.push(Run { end: run.end.max(read.end), bytes: run.bytes + length, ..run });
        &self.0[self.0.len() - 1]
    }
}

impl Run {
    /// A run from the start of a file will probably go on to its end. Any other may be one large record, so it gets no more than it has read.
    fn blocks_ahead(&self) -> u64 {
        let blocks = self.bytes / BLOCK_BYTES;
        BLOCKS.min(if self.is_from_start { 2 * (blocks + 1) } else { blocks })
    }
}

/// How long a program has been reading the files of a page in their order.
#[derive(Debug)]
pub(crate) struct Streak {
    /// The largest step with which a streak begins. Among few files, random steps are small too.
    first_step: usize,
    progress: Mutex<Progress>,
}

#[derive(Debug, Default)]
struct Progress {
    last: usize,
    length: usize,
    /// The end of what was fetched ahead.
    fetched: usize,
}

impl Streak {
    pub(crate) fn new(files: usize) -> Self {
        Self { first_step: (files / FILES).clamp(2, FILES), progress: Mutex::default() }
    }

    /// Notes the first read of a file, and returns the positions of those to fetch. Threads read only roughly in order, so a
    /// small step back does not end a streak.
    pub(crate) fn after(&self, index: usize) -> Range<usize> {
        let mut progress = self.progress.lock();
        let step = if progress.length < 2 { self.first_step } else { FILES };
        if index.abs_diff(progress.last) > step {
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

    /// The length of the kernel's reads in a sequence.
    const READ: u64 = 128 << 10;

    fn fetched(offsets: impl Iterator<Item = u64>, length: u64) -> Vec<u64> {
        let mut runs = Runs::default();
        offsets.flat_map(|offset| runs.after(&(offset..offset + length), 100 * BLOCK_BYTES)).collect()
    }

    fn through(blocks: Range<u64>) -> impl Iterator<Item = u64> {
        (blocks.start * BLOCK_BYTES..blocks.end * BLOCK_BYTES).step_by(READ as usize)
    }

    #[test]
    fn random_reads_fetch_nothing_ahead() {
        let middles = (0..500).map(|turn| turn * 37 % 100 * BLOCK_BYTES + BLOCK_BYTES / 2);
        assert!(fetched(middles, 4096).is_empty());
        assert!(
            fetched([50, 7, 30].into_iter().flat_map(|block| through(block..block + 1)), READ).is_empty()
        );
    }

    #[test]
    fn sequential_reads_fetch_ever_more_ahead_within_the_file() {
        assert_eq!(fetched(through(0..2), READ), [1, 2, 2, 3, 4, 5]);
        assert_eq!(fetched(through(50..53), READ), [52, 53, 54]);
        assert_eq!(fetched(through(0..20), READ).last(), Some(&27));
        assert_eq!(fetched(through(90..100), READ).last(), Some(&99));
    }

    #[test]
    fn sequential_reads_are_recognized_between_others_and_slightly_out_of_order() {
        let both = through(20..22).zip(through(50..52)).flat_map(|(one, other)| [one, other ^ READ]);
        assert_eq!(fetched(both, READ), [22, 52]);
    }

    #[test]
    fn few_files_in_random_order_are_not_fetched_ahead() {
        let streak = Streak::new(20);
        assert!([3, 9, 17, 4, 12, 19].into_iter().all(|index| streak.after(index).is_empty()));
    }

    #[test]
    fn files_in_order_are_fetched_once_and_files_in_random_order_are_not() {
        let fetched = |step: usize| {
            let streak = Streak::new(1000);
            (0..200).flat_map(|turn| streak.after(turn * step % 1000)).collect::<Vec<_>>()
        };
        assert_eq!(fetched(1), (3..232).collect::<Vec<_>>());
        assert!(fetched(377).is_empty());
    }
}
