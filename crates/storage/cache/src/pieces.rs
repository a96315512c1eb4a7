//! Division of ranges into pieces. A worker caches pieces, so that hot blocks take no space for their cold
//! neighbours.

use std::ops::Range;

use braid_tree::{FileId, TableIndex, TreeError, open_range_index};
use braid_types::RangeId;
use bytes::{Bytes, BytesMut};

use crate::source::{TAIL_BYTES, read_block};

/// A piece consists of the blocks that start within one window of this many bytes.
const PIECE_BYTES: u64 = 16 << 10;

/// Number of the tail piece, which holds the file's index. Small files and metaranges have only this piece.
const END: u32 = u32::MAX;

/// The name of a piece.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct PieceName {
    file: [u8; 32],
    number: u32,
}

/// A piece of a range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Piece {
    pub(crate) name: PieceName,
    /// Byte range in the file.
    pub(crate) span: Range<u64>,
    /// The blocks in the piece; empty for the tail piece.
    pub(crate) blocks: Range<usize>,
}

impl PieceName {
    /// Encoded length of a name, in bytes.
    pub(crate) const LEN: usize = 36;

    /// Returns the name of a file's tail piece.
    pub(crate) fn end(file: FileId) -> Self {
        Self { file: *file.as_bytes(), number: END }
    }
}

impl foyer::Code for PieceName {
    fn encode(&self, writer: &mut impl std::io::Write) -> foyer::Result<()> {
        writer.write_all(&self.file).map_err(foyer::Error::io_error)?;
        writer.write_all(&self.number.to_le_bytes()).map_err(foyer::Error::io_error)
    }

    fn decode(reader: &mut impl std::io::Read) -> foyer::Result<Self> {
        let (mut file, mut number) = ([0; 32], [0; 4]);
        reader.read_exact(&mut file).map_err(foyer::Error::io_error)?;
        reader.read_exact(&mut number).map_err(foyer::Error::io_error)?;
        Ok(Self { file, number: u32::from_le_bytes(number) })
    }

    fn estimated_size(&self) -> usize {
        Self::LEN
    }
}

/// Returns the tail piece of a range: everything after the data blocks, and at least as many bytes as are
/// read for an index.
pub(crate) fn end_of(file: FileId, index: &TableIndex) -> Piece {
    let blocks_end = index.span(0..index.blocks()).end;
    let start = index.file_len().saturating_sub(TAIL_BYTES).min(blocks_end);
    Piece { name: PieceName::end(file), span: start..index.file_len(), blocks: 0..0 }
}

/// Returns the pieces that cover `span`, in order. Each starts where the previous one ends, except that the
/// last may overlap it.
pub(crate) fn pieces(file: FileId, index: &TableIndex, span: &Range<u64>) -> Vec<Piece> {
    let end = end_of(file, index);
    let mut pieces = Vec::new();
    let mut at = span.start;
    while at < span.end.min(end.span.start) {
        let piece = piece_at(file, index, at);
        at = piece.span.end;
        pieces.push(piece);
    }
    if at < span.end {
        pieces.push(end);
    }
    pieces
}

/// Returns the piece that contains the offset `at`, which lies within the data blocks.
fn piece_at(file: FileId, index: &TableIndex, at: u64) -> Piece {
    let block = blocks_before(index, at + 1).saturating_sub(1);
    let number = index.handle(block).offset / PIECE_BYTES;
    let blocks = blocks_before(index, number * PIECE_BYTES)..blocks_before(index, (number + 1) * PIECE_BYTES);
    let start = if blocks.start == 0 { 0 } else { index.handle(blocks.start).offset };
    let end = if blocks.end == index.blocks() {
        index.span(blocks.clone()).end
    } else {
        index.handle(blocks.end).offset
    };
    let number = u32::try_from(number).expect("a range has less than 64 TiB");
    Piece { name: PieceName { file: *file.as_bytes(), number }, span: start..end, blocks }
}

/// Returns the number of blocks that start before `offset`.
fn blocks_before(index: &TableIndex, offset: u64) -> usize {
    let (mut low, mut high) = (0, index.blocks());
    while low < high {
        let middle = low.midpoint(high);
        if index.handle(middle).offset < offset {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    low
}

/// Assembles the bytes `span` from the pieces that cover them. Does not copy if one piece covers them all.
pub(crate) fn join(pieces: &[Piece], contents: impl IntoIterator<Item = Bytes>, span: &Range<u64>) -> Bytes {
    let mut parts = pieces.iter().zip(contents).scan(span.start, |at, (piece, content)| {
        let (from, to) = (*at, span.end.min(piece.span.end));
        *at = to;
        Some(content.slice((from - piece.span.start) as usize..(to - piece.span.start) as usize))
    });
    if pieces.len() == 1 {
        return parts.next().unwrap_or_default();
    }
    let mut joined = BytesMut::with_capacity((span.end - span.start) as usize);
    parts.for_each(|part| joined.extend_from_slice(&part));
    joined.freeze()
}

/// Verifies the blocks of a piece or, for the tail piece, the index.
pub(crate) fn check_piece(
    id: &RangeId,
    index: &TableIndex,
    piece: &Piece,
    content: &Bytes,
) -> Result<(), TreeError> {
    if piece.name.number == END {
        return open_range_index(id, content.clone(), Some(index.file_len())).map(drop);
    }
    let mut blocks = piece.blocks.clone();
    blocks.try_for_each(|block| read_block(id, index, block, content, piece.span.start).map(drop))
}
