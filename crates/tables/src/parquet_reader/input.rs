//! Numbers and byte strings, read from the front of a buffer.

use std::rc::Rc;

use braid_encoding::{DecodeError, thrift, varint};
use braid_types::Result;
use bytes::{Buf, Bytes};

use super::malformed;

type Decoded<T> = std::result::Result<T, DecodeError>;

/// The bytes that have not been read yet.
#[derive(Clone, Default)]
pub(crate) struct Input(pub(crate) Bytes);

impl Input {
    pub(crate) fn take(&mut self, length: usize) -> Result<Bytes> {
        if length > self.0.len() {
            return Err(malformed("ends too early"));
        }
        Ok(self.0.split_to(length))
    }

    pub(crate) fn byte(&mut self) -> Result<u8> {
        self.0.try_get_u8().map_err(|_| malformed("ends too early"))
    }

    /// Reads a little-endian number of up to eight bytes.
    pub(crate) fn fixed(&mut self, length: usize) -> Result<u64> {
        self.0.try_get_uint_le(length).map_err(|_| malformed("ends too early"))
    }

    /// Reads a length of four bytes, and then that many bytes.
    pub(crate) fn length_prefixed(&mut self) -> Result<Bytes> {
        let length = self.fixed(4)?;
        self.take(count(length)?)
    }

    pub(crate) fn varint(&mut self) -> Result<u64> {
        self.decode(varint::take)
    }

    pub(crate) fn zigzag(&mut self) -> Result<i64> {
        self.decode(varint::take_signed)
    }

    /// Reads a part of a Thrift value.
    pub(crate) fn thrift<T>(
        &mut self,
        read: impl FnOnce(&mut thrift::Reader<'_>) -> Decoded<T>,
    ) -> Result<T> {
        self.decode(|rest| {
            let mut reader = thrift::Reader::new(rest);
            let value = read(&mut reader)?;
            *rest = reader.rest();
            Ok(value)
        })
    }

    fn decode<T>(&mut self, take: impl FnOnce(&mut &[u8]) -> Decoded<T>) -> Result<T> {
        let mut rest = &self.0[..];
        let value = take(&mut rest).map_err(|error| malformed(error.clause()))?;
        self.0.advance(self.0.len() - rest.len());
        Ok(value)
    }
}

/// The part of a file that is not in memory yet.
pub(crate) struct Unread {
    pub(crate) offset: u64,
    /// Returns some bytes from an offset on; none at the end of the file.
    pub(crate) read_from: Rc<dyn Fn(u64) -> Result<Bytes>>,
}

impl Unread {
    pub(crate) fn at(&self, offset: u64) -> Self {
        Self { offset, read_from: Rc::clone(&self.read_from) }
    }

    /// Moves bytes to `input` until that has `length` or more, or the file ends.
    pub(crate) fn fill(&mut self, input: &mut Input, length: usize) -> Result<()> {
        if input.0.len() >= length {
            return Ok(());
        }
        let mut filled = input.0.to_vec();
        while filled.len() < length {
            let more = (self.read_from)(self.offset)?;
            if more.is_empty() {
                break;
            }
            self.offset += more.len() as u64;
            filled.extend_from_slice(&more);
        }
        *input = Input(filled.into());
        Ok(())
    }
}

/// Converts a count, a size or an offset. It fits in 32 bits, so small multiples of it do not overflow.
pub(crate) fn count(number: impl TryInto<u32>) -> Result<usize> {
    number.try_into().map(|count| count as usize).map_err(|_| malformed("has a size that is out of range"))
}
