//! Record values: an identity and data, each prefixed with its length.
//!
//! The framing is lakeFS's: `varint(len) identity varint(len) data`, with zigzag varints. Bytes after the
//! data are ignored. In a range the data is an entry; in a metarange it is a range's descriptor.

use braid_types::Entry;
use braid_types::encoding::varint;
use bytes::Bytes;

use crate::{EntryView, stored_entry};

/// Maximum size of an identity or of data, in bytes.
pub const MAX_PART_BYTES: usize = 41_943_040;

/// The stored bytes of a [tombstone](Value::tombstone): an empty identity and empty data.
pub(crate) const TOMBSTONE: &[u8] = &[0, 0];

/// Size of a usual entry in bytes, for the first allocation.
const USUAL_ENTRY_BYTES: usize = 256;

/// The error for bytes that are not a valid value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ValueError {
    /// The bytes end inside the framing, the identity or the data.
    #[error("{len} bytes end before the {part}")]
    Truncated {
        /// Number of bytes available.
        len: usize,
        /// The incomplete part.
        part: &'static str,
    },
    /// A length is negative, above [`MAX_PART_BYTES`], or not a varint.
    #[error("length of the {part} is not a length up to {MAX_PART_BYTES}")]
    Length {
        /// The part whose length is invalid.
        part: &'static str,
    },
    /// The data is not an entry.
    #[error("data is not an entry: {what}")]
    NotAnEntry {
        /// A description of the defect.
        what: String,
    },
}

/// A value in its stored form. Always well framed; clones share the bytes.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Value(Bytes);

impl Value {
    /// Encodes an entry as a value.
    pub fn of(entry: &Entry) -> Self {
        Self::with_checksums(entry, &[])
    }

    /// Encodes an entry and the [checksums](Self::checksums) of its data.
    pub fn with_checksums(entry: &Entry, checksums: &[u8]) -> Self {
        let mut data = Vec::with_capacity(USUAL_ENTRY_BYTES);
        stored_entry::encode(entry, &mut data);
        stored_entry::encode_checksums(checksums, &mut data);
        Self::framed(&entry.identity(), &data)
    }

    /// Frames an identity and data. Both must be at most [`MAX_PART_BYTES`] long.
    pub fn framed(identity: &[u8], data: &[u8]) -> Self {
        let mut bytes = Vec::with_capacity(identity.len() + data.len() + 10);
        frame(identity, data, &mut bytes);
        Self(bytes.into())
    }

    /// Returns the value that marks a deleted path in a tree of changes. No entry has it, since entries have an identity.
    pub fn tombstone() -> Self {
        Self(Bytes::from_static(TOMBSTONE))
    }

    /// Returns the value, unless it is a [tombstone](Self::tombstone).
    pub fn unless_tombstone(self) -> Option<Self> {
        (self.0 != TOMBSTONE).then_some(self)
    }

    /// Creates a value from stored bytes.
    pub fn from_bytes(bytes: Bytes) -> Result<Self, ValueError> {
        split(&bytes)?;
        Ok(Self(bytes))
    }

    /// Returns the stored bytes.
    pub fn as_bytes(&self) -> &Bytes {
        &self.0
    }

    /// Returns the identity by which contents are compared: an entry's identity hash.
    pub fn identity(&self) -> &[u8] {
        self.parts().0
    }

    /// Returns the data.
    pub fn data(&self) -> &[u8] {
        self.parts().1
    }

    /// Decodes the data as an entry.
    pub fn entry(&self) -> Result<Entry, ValueError> {
        self.entry_view().map(|view| view.to_entry())
    }

    /// Reads the data as an entry in place.
    pub fn entry_view(&self) -> Result<EntryView<'_>, ValueError> {
        EntryView::parse(self.data())
    }

    /// Returns what the S3 API keeps of the entry's data: its checksums and the sizes of its parts. Empty if
    /// there is nothing. It is not part of the identity, or equal content would differ by the way it was sent.
    pub fn checksums(&self) -> &[u8] {
        stored_entry::checksums(self.data()).unwrap_or_default()
    }

    fn parts(&self) -> (&[u8], &[u8]) {
        split(&self.0).expect("the framing was checked when the value was made")
    }
}

/// Returns the identity in a value's stored bytes.
pub(crate) fn identity(value: &[u8]) -> Result<&[u8], ValueError> {
    Ok(take_part(value, "identity")?.0)
}

/// Returns the data in a value's stored bytes.
#[inline]
pub(crate) fn data(value: &[u8]) -> Result<&[u8], ValueError> {
    Ok(split(value)?.1)
}

/// Returns the object size in bytes from a value's stored bytes; `None` if they do not hold an entry.
pub(crate) fn entry_size(value: &[u8]) -> Option<u64> {
    stored_entry::size(data(value).ok()?)
}

#[inline]
fn split(value: &[u8]) -> Result<(&[u8], &[u8]), ValueError> {
    let (identity, rest) = take_part(value, "identity")?;
    let (data, _ignored) = take_part(rest, "data")?;
    Ok((identity, data))
}

#[inline]
fn take_part<'a>(bytes: &'a [u8], part: &'static str) -> Result<(&'a [u8], &'a [u8]), ValueError> {
    let (length, rest) = take_length(bytes, part)?;
    rest.split_at_checked(length).ok_or(ValueError::Truncated { len: bytes.len(), part })
}

#[inline]
fn take_length<'a>(bytes: &'a [u8], part: &'static str) -> Result<(usize, &'a [u8]), ValueError> {
    /// Any valid length fits in this many bytes.
    const LENGTH_BYTES: usize = 5;
    let mut rest = bytes;
    match varint::take_signed(&mut rest).map(usize::try_from) {
        Ok(Ok(length @ ..=MAX_PART_BYTES)) if bytes.len() - rest.len() <= LENGTH_BYTES => Ok((length, rest)),
        Err(_) if bytes.len() < LENGTH_BYTES => Err(ValueError::Truncated { len: bytes.len(), part }),
        _ => Err(ValueError::Length { part }),
    }
}

/// Appends the value of an identity and data, as [`Value::framed`] makes it.
pub(crate) fn frame(identity: &[u8], data: &[u8], out: &mut Vec<u8>) {
    assert!(identity.len().max(data.len()) <= MAX_PART_BYTES, "callers keep to the limits of entries");
    put_part(out, identity);
    put_part(out, data);
}

fn put_part(out: &mut Vec<u8>, part: &[u8]) {
    let mut zigzag = (part.len() as u64) << 1;
    while zigzag >= 0x80 {
        out.push(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.push(zigzag as u8);
    out.extend_from_slice(part);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_identity_of_32_bytes_begins_with_0x40() {
        assert_eq!(Value::framed(&[9; 32], b"data").as_bytes()[0], 0x40);
    }

    #[test]
    fn what_follows_the_data_is_ignored() {
        let value = Value::from_bytes(Bytes::from_static(b"\x02i\x04dd-more")).unwrap();
        assert_eq!((value.identity(), value.data()), (&b"i"[..], &b"dd"[..]));
    }

    #[test]
    fn lengths_that_are_negative_too_large_or_endless_are_refused() {
        let negative = Value::from_bytes(Bytes::from_static(b"\x01i\x00")).unwrap_err();
        assert_eq!(negative, ValueError::Length { part: "identity" });
        let large = Value::from_bytes(Bytes::from_static(b"\x00\xfe\xff\xff\xff\x0f")).unwrap_err();
        assert_eq!(large, ValueError::Length { part: "data" });
        let endless = Value::from_bytes(Bytes::from_static(&[0x80; 12])).unwrap_err();
        assert_eq!(endless, ValueError::Length { part: "identity" });
    }

    proptest! {
        #[test]
        fn framing_round_trips_and_no_prefix_of_it_is_a_value(
            identity in prop::collection::vec(any::<u8>(), 0..200),
            data in prop::collection::vec(any::<u8>(), 0..200),
        ) {
            let value = Value::framed(&identity, &data);
            prop_assert_eq!(value.identity(), &identity[..]);
            prop_assert_eq!(value.data(), &data[..]);
            for len in 0..value.as_bytes().len() {
                prop_assert!(Value::from_bytes(value.as_bytes().slice(..len)).is_err());
            }
        }
    }
}
