//! How far ahead of a reader blocks are fetched.

use std::ops::Range;

use super::object::{EXTENT_BLOCKS, PIECE_BLOCKS};

/// No piece begins while more blocks than this wait for the reader.
const MAX_AHEAD: u64 = 3 * PIECE_BLOCKS;

/// The progress of one read. Pieces grow with what the reader has taken, so one that hangs up wastes little.
#[derive(Debug)]
pub(super) struct ReadAhead {
    /// The blocks that were not begun.
    rest: Range<u64>,
    begun: u64,
    taken: u64,
    /// Blocks that count as taken from the start.
    credit: u64,
}

impl ReadAhead {
    /// Plans a read of `blocks`. It begins with one block if the reader may hang up at any time.
    pub(super) fn new(blocks: Range<u64>, may_hang_up: bool) -> Self {
        Self { rest: blocks, begun: 0, taken: 0, credit: if may_hang_up { 0 } else { PIECE_BLOCKS } }
    }

    /// Returns the piece to begin now, if any. It is within one extent.
    pub(super) fn piece(&self) -> Option<Range<u64>> {
        if self.rest.is_empty() || self.begun - self.taken > (self.taken + self.credit).min(MAX_AHEAD) {
            return None;
        }
        let first = self.rest.start;
        let blocks = (self.begun + self.credit).clamp(1, PIECE_BLOCKS);
        Some(first..(first + blocks).min(self.rest.end).min((first + 1).next_multiple_of(EXTENT_BLOCKS)))
    }

    /// Records that the next `blocks` blocks were begun.
    pub(super) fn begin(&mut self, blocks: u64) {
        self.rest.start += blocks;
        self.begun += blocks;
    }

    /// Records that the reader took a block.
    pub(super) fn take(&mut self) {
        self.taken += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the first block and the length of each piece that is begun while a reader takes `taken` blocks.
    fn pieces(blocks: Range<u64>, may_hang_up: bool, taken: u64) -> Vec<(u64, u64)> {
        let (mut plan, mut pieces) = (ReadAhead::new(blocks, may_hang_up), Vec::new());
        for _ in 0..taken {
            while let Some(piece) = plan.piece() {
                plan.begin(piece.end - piece.start);
                pieces.push((piece.start, piece.end - piece.start));
            }
            assert!((1..=MAX_AHEAD + PIECE_BLOCKS).contains(&(plan.begun - plan.taken)));
            plan.take();
        }
        pieces
    }

    #[test]
    fn pieces_grow_with_what_was_taken() {
        assert_eq!(pieces(0..1000, true, 1), [(0, 1)]);
        assert_eq!(pieces(0..1000, true, 5), [(0, 1), (1, 1), (2, 2), (4, 4), (8, 8)]);
        assert_eq!(pieces(0..1024, true, 1024).len(), 4 + 127);
    }

    #[test]
    fn a_piece_ends_with_the_read_and_with_its_extent() {
        assert_eq!(pieces(125..140, false, 15), [(125, 3), (128, 8), (136, 4)]);
    }
}
