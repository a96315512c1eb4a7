//! The position of a block in its file.

use crate::{TRAILER_LEN, varint};

/// The position of a block in its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockHandle {
    /// The block's offset in the file, in bytes.
    pub offset: u64,
    /// The length of its payload as stored, in bytes: without the trailer of [`TRAILER_LEN`] bytes that follows it.
    pub size: u64,
}

impl BlockHandle {
    /// Returns the end offset of the block and its trailer, or `None` if that exceeds 64 bits.
    pub fn end(&self) -> Option<u64> {
        self.offset.checked_add(self.size)?.checked_add(TRAILER_LEN as u64)
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        varint::put(&mut bytes, self.offset);
        varint::put(&mut bytes, self.size);
        bytes
    }

    /// Reads a handle at the start of `bytes`. Also returns its encoded length.
    pub(crate) fn take(bytes: &[u8]) -> Option<(Self, usize)> {
        let (offset, offset_len) = varint::take(bytes)?;
        let (size, size_len) = varint::take(&bytes[offset_len..])?;
        Some((Self { offset, size }, offset_len + size_len))
    }
}
