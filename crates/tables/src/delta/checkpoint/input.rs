//! Numbers and byte strings, read from the front of a buffer.

use braid_types::Result;
use bytes::{Buf, Bytes};

use super::malformed;

/// The bytes that have not been read yet.
#[derive(Clone, Default)]
pub(super) struct Input(pub(super) Bytes);

impl Input {
    pub(super) fn take(&mut self, length: usize) -> Result<Bytes> {
        if length > self.0.len() {
            return Err(malformed("ends too early"));
        }
        Ok(self.0.split_to(length))
    }

    pub(super) fn byte(&mut self) -> Result<u8> {
        self.0.try_get_u8().map_err(|_| malformed("ends too early"))
    }

    /// Reads a little-endian number of up to eight bytes.
    pub(super) fn fixed(&mut self, length: usize) -> Result<u64> {
        self.0.try_get_uint_le(length).map_err(|_| malformed("ends too early"))
    }

    /// Reads a length of four bytes, and then that many bytes.
    pub(super) fn length_prefixed(&mut self) -> Result<Bytes> {
        let length = self.fixed(4)?;
        self.take(count(length)?)
    }

    pub(super) fn varint(&mut self) -> Result<u64> {
        let mut number = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.byte()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err(malformed("has a number that is too long"))
    }

    pub(super) fn zigzag(&mut self) -> Result<i64> {
        let number = self.varint()?;
        Ok((number >> 1).cast_signed() ^ -(number & 1).cast_signed())
    }
}

/// Converts a count, a size or an offset. It fits in 32 bits, so small multiples of it do not overflow.
pub(super) fn count(number: impl TryInto<u32>) -> Result<usize> {
    number.try_into().map(|count| count as usize).map_err(|_| malformed("has a size that is out of range"))
}
