//! Thrift's compact protocol, which encodes Parquet's footers and page headers.
//!
//! Every field and every item of a list takes at least one byte, so the size of the input bounds the time.

use crate::encoding::{DecodeError, varint};

/// The type of a field that is true. It has no further bytes.
pub const TRUE: u8 = 1;
/// The type of a field that is false. It has no further bytes.
pub const FALSE: u8 = 2;
const BYTE: u8 = 3;
const I16: u8 = 4;
/// The type of an integer of 32 bits.
pub const I32: u8 = 5;
/// The type of an integer of 64 bits.
pub const I64: u8 = 6;
const DOUBLE: u8 = 7;
/// The type of a string or of bytes.
pub const BINARY: u8 = 8;
/// The type of a list.
pub const LIST: u8 = 9;
const SET: u8 = 10;
/// The type of a struct.
pub const STRUCT: u8 = 12;

/// Maximum number of levels of a value that is skipped.
const MAX_DEPTH: usize = 16;

/// The start of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListHeader {
    /// The number of items that the list claims. The input may have fewer.
    pub length: usize,
    /// The type of the items.
    pub kind: u8,
}

/// Reads values from the front of a buffer.
#[derive(Debug, Clone)]
pub struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    /// Creates a reader at the start of `input`.
    pub fn new(input: &'a [u8]) -> Self {
        Self { rest: input }
    }

    /// Returns the bytes that have not been read yet.
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Reads an integer of 16, 32 or 64 bits.
    pub fn integer(&mut self) -> Result<i64, DecodeError> {
        varint::take_signed(&mut self.rest)
    }

    /// Reads a string or bytes.
    pub fn binary(&mut self) -> Result<&'a [u8], DecodeError> {
        let length = self.length()?;
        self.take(length)
    }

    /// Moves `id`, which starts at 0, to the next field of a struct. Returns the field's type, or `None` at the struct's end.
    pub fn field(&mut self, id: &mut i16) -> Result<Option<u8>, DecodeError> {
        let header = self.take(1)?[0];
        if header == 0 {
            return Ok(None);
        }
        let next = match header >> 4 {
            0 => self.integer()?,
            step => i64::from(*id) + i64::from(step),
        };
        *id = next.try_into().map_err(|_| DecodeError::OutOfRange)?;
        Ok(Some(header & 0xf))
    }

    /// Reads the header of a list. Its items follow.
    pub fn list(&mut self) -> Result<ListHeader, DecodeError> {
        let header = self.take(1)?[0];
        let length = match header >> 4 {
            0xf => self.length()?,
            short => short.into(),
        };
        Ok(ListHeader { length, kind: header & 0xf })
    }

    /// Skips the value of a field of this type.
    pub fn skip(&mut self, kind: u8) -> Result<(), DecodeError> {
        self.skip_nested(kind, 0)
    }

    fn skip_nested(&mut self, kind: u8, depth: usize) -> Result<(), DecodeError> {
        match kind {
            _ if depth == MAX_DEPTH => Err(DecodeError::TooDeep),
            TRUE | FALSE => Ok(()),
            BYTE => self.take(1).map(drop),
            I16 | I32 | I64 => self.integer().map(drop),
            DOUBLE => self.take(8).map(drop),
            BINARY => self.binary().map(drop),
            LIST | SET => match self.list()? {
                // In a list, a boolean takes a byte.
                ListHeader { length, kind: TRUE | FALSE } => self.take(length).map(drop),
                ListHeader { length, kind } => {
                    (0..length).try_for_each(|_| self.skip_nested(kind, depth + 1))
                }
            },
            STRUCT => {
                let mut id = 0;
                while let Some(kind) = self.field(&mut id)? {
                    self.skip_nested(kind, depth + 1)?;
                }
                Ok(())
            }
            _ => Err(DecodeError::UnknownType),
        }
    }

    fn length(&mut self) -> Result<usize, DecodeError> {
        let length = u32::try_from(varint::take(&mut self.rest)?).map_err(|_| DecodeError::OutOfRange)?;
        Ok(length as usize)
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], DecodeError> {
        self.rest.split_off(..length).ok_or(DecodeError::Truncated)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns what follows a value.
    fn skip(kind: u8, input: &[u8]) -> Result<&[u8], DecodeError> {
        let mut reader = Reader::new(input);
        reader.skip(kind).map(|()| reader.rest())
    }

    #[test]
    fn each_type_is_skipped_exactly_and_refused_if_it_is_cut_short() {
        for (kind, value) in [
            (TRUE, &b""[..]),
            (BYTE, b"\xff"),
            (I64, b"\x80\x01"),
            (DOUBLE, b"12345678"),
            (BINARY, b"\x02ab"),
            (LIST, b"\x00"),
            (LIST, b"\x21\x01\x02"),
            (SET, b"\xf5\x02\x04\x06"),
            (STRUCT, b"\x11\x15\x02\x00"),
        ] {
            assert_eq!(skip(kind, &[value, b"rest"].concat()), Ok(&b"rest"[..]), "{value:?}");
            for length in 0..value.len() {
                assert_eq!(skip(kind, &value[..length]), Err(DecodeError::Truncated), "{value:?}");
            }
        }
    }

    #[test]
    fn a_field_id_is_a_step_or_a_signed_number_of_16_bits() {
        let mut reader = Reader::new(b"\x31\x21\x01\x01\x01\xfe\xff\x03\x11");
        let mut id = 0;
        for expected in [3, 5, -1, i16::MAX] {
            assert_eq!(reader.field(&mut id), Ok(Some(TRUE)));
            assert_eq!(id, expected);
        }
        assert_eq!(reader.field(&mut id), Err(DecodeError::OutOfRange));
    }

    #[test]
    fn nesting_is_bounded() {
        let structs = |levels: usize| [vec![0x1c; levels - 1], vec![0; levels]].concat();
        assert!(skip(STRUCT, &structs(MAX_DEPTH)).is_ok());
        assert_eq!(skip(STRUCT, &structs(MAX_DEPTH + 1)), Err(DecodeError::TooDeep));
        assert_eq!(skip(LIST, &[0x19; 100]), Err(DecodeError::TooDeep));
    }

    #[test]
    fn a_short_list_cannot_claim_billions_of_items() {
        assert_eq!(skip(LIST, b"\xf1\xff\xff\xff\xff\x0f"), Err(DecodeError::Truncated));
        assert_eq!(skip(LIST, b"\xf0\xff\xff\xff\xff\x0f"), Err(DecodeError::UnknownType));
        assert_eq!(skip(LIST, b"\xf1\x80\x80\x80\x80\x10"), Err(DecodeError::OutOfRange));
    }
}
