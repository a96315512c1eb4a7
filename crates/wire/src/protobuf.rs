//! Protobuf's wire format, for the messages that are read and written in place. Field numbers are below 16, so a key takes one byte.

use braid_types::protobuf::{Fields, LENGTH_DELIMITED, VARINT};
use prost::encoding::encoded_len_varint;

/// The value of a field.
#[derive(Clone, Copy)]
pub(crate) enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
    Other,
}

impl<'a> Value<'a> {
    pub(crate) fn number(self) -> Option<u64> {
        if let Self::Number(number) = self { Some(number) } else { None }
    }

    pub(crate) fn bytes(self) -> Option<&'a [u8]> {
        if let Self::Bytes(bytes) = self { Some(bytes) } else { None }
    }

    #[inline]
    pub(crate) fn text(self) -> Option<&'a str> {
        str::from_utf8(self.bytes()?).ok()
    }
}

/// Passes each field of a message to `take`. Returns `None` if the message is malformed, or if `take` does.
#[inline]
pub(crate) fn read_fields<'a>(
    message: &'a [u8],
    mut take: impl FnMut(u32, Value<'a>) -> Option<()>,
) -> Option<()> {
    let mut fields = Fields::new(message);
    while let Some((number, wire_type)) = fields.next_field().ok()? {
        let value = match wire_type {
            VARINT => Value::Number(fields.number(wire_type).ok()?),
            LENGTH_DELIMITED => Value::Bytes(fields.bytes(wire_type).ok()?),
            _ => fields.skip(number, wire_type).ok().map(|()| Value::Other)?,
        };
        take(number, value)?;
    }
    Some(())
}

/// Writes a number, unless it is 0.
#[inline]
pub(crate) fn put_number(out: &mut Vec<u8>, field: u32, number: u64) {
    if number != 0 {
        put_key(out, field, VARINT);
        put_varint(out, number);
    }
}

/// Returns the number of bytes that [`put_number`] writes.
pub(crate) fn number_len(number: u64) -> usize {
    if number == 0 { 0 } else { 1 + encoded_len_varint(number) }
}

/// Writes a string, unless it is empty.
#[inline]
pub(crate) fn put_text(out: &mut Vec<u8>, field: u32, text: &str) {
    if !text.is_empty() {
        put_bytes(out, field, text.as_bytes());
    }
}

/// Returns the number of bytes that [`put_text`] writes.
pub(crate) fn text_len(text: &str) -> usize {
    if text.is_empty() { 0 } else { field_len(text.len()) }
}

#[inline]
pub(crate) fn put_bytes(out: &mut Vec<u8>, field: u32, bytes: &[u8]) {
    put_header(out, field, bytes.len());
    out.extend_from_slice(bytes);
}

/// Begins a field whose content has `length` bytes.
#[inline]
pub(crate) fn put_header(out: &mut Vec<u8>, field: u32, length: usize) {
    put_key(out, field, LENGTH_DELIMITED);
    put_varint(out, length as u64);
}

/// Returns the size of a field whose content has `length` bytes.
pub(crate) fn field_len(length: usize) -> usize {
    1 + encoded_len_varint(length as u64) + length
}

#[inline]
fn put_key(out: &mut Vec<u8>, field: u32, wire_type: u8) {
    out.push((field << 3) as u8 | wire_type);
}

#[inline]
fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}
