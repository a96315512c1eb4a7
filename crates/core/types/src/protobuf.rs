//! A zero-copy reader of protobuf's wire format. Source: <https://protobuf.dev/programming-guides/encoding/>.
//!
//! It accepts and rejects the same bytes as the `prost` crate, which writes the data read here. The tests of
//! `braid-tree` compare the two.

/// The reason why the bytes are invalid.
pub type DecodeError = &'static str;

/// The wire type of numbers.
pub const VARINT: u8 = 0;
/// The wire type of strings, bytes and messages.
pub const LENGTH_DELIMITED: u8 = 2;
const SIXTY_FOUR_BITS: u8 = 1;
const START_GROUP: u8 = 3;
const END_GROUP: u8 = 4;
const THIRTY_TWO_BITS: u8 = 5;

/// Maximum nesting depth of messages and groups.
const MAX_DEPTH: u32 = 100;

/// A sequential reader of a message's fields.
#[derive(Debug, Clone)]
pub struct Fields<'a> {
    rest: &'a [u8],
    /// The nesting depth of this message.
    depth: u32,
}

impl<'a> Fields<'a> {
    /// Starts at the first field of a message.
    #[inline]
    pub fn new(message: &'a [u8]) -> Self {
        Self { rest: message, depth: 0 }
    }

    /// Returns the unread bytes.
    #[inline]
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Returns the number and wire type of the next field; `None` at the end. The field's content must be
    /// read next.
    #[inline]
    pub fn next_field(&mut self) -> Result<Option<(u32, u8)>, DecodeError> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        let key = u32::try_from(self.take_varint()?).map_err(|_| "a field's number is too large")?;
        match (key >> 3, key as u8 & 7) {
            (0, _) => Err("a field has the number 0"),
            (_, wire_type) if wire_type > THIRTY_TWO_BITS => Err("a field has an unknown wire type"),
            (number, wire_type) => Ok(Some((number, wire_type))),
        }
    }

    /// Reads a numeric field.
    #[inline]
    pub fn number(&mut self, wire_type: u8) -> Result<u64, DecodeError> {
        expect_type(VARINT, wire_type)?;
        self.take_varint()
    }

    /// Reads a field of bytes.
    #[inline]
    pub fn bytes(&mut self, wire_type: u8) -> Result<&'a [u8], DecodeError> {
        expect_type(LENGTH_DELIMITED, wire_type)?;
        self.take_bytes()
    }

    /// Reads a string field.
    #[inline]
    pub fn text(&mut self, wire_type: u8) -> Result<&'a str, DecodeError> {
        text(self.bytes(wire_type)?)
    }

    /// Reads a message field.
    #[inline]
    pub fn message(&mut self, wire_type: u8) -> Result<Self, DecodeError> {
        expect_type(LENGTH_DELIMITED, wire_type)?;
        Ok(Self { rest: self.take_bytes()?, depth: self.depth + 1 })
    }

    /// Skips a field of any type.
    #[inline]
    pub fn skip(&mut self, number: u32, wire_type: u8) -> Result<(), DecodeError> {
        match wire_type {
            VARINT => self.take_varint().map(|_| ()),
            LENGTH_DELIMITED => self.take_bytes().map(|_| ()),
            SIXTY_FOUR_BITS => self.take(8).map(|_| ()),
            THIRTY_TWO_BITS => self.take(4).map(|_| ()),
            START_GROUP => self.skip_group(number),
            END_GROUP => Err("a group ends without a start"),
            _ => Err("a field has an unknown wire type"),
        }
    }

    /// Skips a group and its nested groups, without recursion.
    #[cold]
    fn skip_group(&mut self, number: u32) -> Result<(), DecodeError> {
        let mut open = vec![number];
        while let Some(&innermost) = open.last() {
            let (number, wire_type) = self.next_field()?.ok_or("a group does not end")?;
            match wire_type {
                END_GROUP if number == innermost => {
                    open.pop();
                }
                END_GROUP => return Err("a group ends without a start"),
                _ if self.depth as usize + open.len() >= MAX_DEPTH as usize => {
                    return Err("groups are nested too deeply");
                }
                START_GROUP => open.push(number),
                _ => self.skip(number, wire_type)?,
            }
        }
        Ok(())
    }

    #[inline]
    fn take_bytes(&mut self) -> Result<&'a [u8], DecodeError> {
        let len = self.take_varint()?;
        self.take(usize::try_from(len).unwrap_or(usize::MAX))
    }

    #[inline]
    fn take(&mut self, len: usize) -> Result<&'a [u8], DecodeError> {
        let (taken, rest) = self.rest.split_at_checked(len).ok_or("a field is cut short")?;
        self.rest = rest;
        Ok(taken)
    }

    #[inline]
    fn take_varint(&mut self) -> Result<u64, DecodeError> {
        match self.rest {
            [byte @ 0..0x80, rest @ ..] => {
                self.rest = rest;
                Ok(u64::from(*byte))
            }
            _ => self.take_long_varint(),
        }
    }

    fn take_long_varint(&mut self) -> Result<u64, DecodeError> {
        crate::encoding::varint::take(&mut self.rest).map_err(|_| "a number is cut short or too large")
    }
}

/// Validates the content of a string field.
#[inline]
pub fn text(bytes: &[u8]) -> Result<&str, DecodeError> {
    std::str::from_utf8(bytes).map_err(|_| "a string is not UTF-8")
}

#[inline]
fn expect_type(expected: u8, found: u8) -> Result<(), DecodeError> {
    if expected == found { Ok(()) } else { Err("a field has the wrong type") }
}
