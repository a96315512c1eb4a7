//! Entries read in place from their stored form, without a copy.

use braid_types::protobuf::{DecodeError, Fields, text};
use braid_types::{AddressType, ChecksumSource, Entry, Time};

use crate::ValueError;
use crate::stored_entry::{
    ADDRESS, ADDRESS_TYPE, CONTENT_TYPE, E_TAG, LAST_MODIFIED, METADATA, SIZE, STORE_ETAG, size_of_stored,
};

/// An entry that borrows its strings from its stored form.
#[derive(Debug, Clone, Copy)]
pub struct EntryView<'a> {
    /// As [`Entry::address`].
    pub address: &'a str,
    /// As [`Entry::address_type`].
    pub address_type: AddressType,
    /// Size of the object in bytes.
    pub size: u64,
    /// As [`Entry::checksum`].
    pub checksum: &'a str,
    /// The stored form of [`Entry::checksum_source`].
    store_etag: Option<&'a str>,
    /// As [`Entry::content_type`].
    pub content_type: &'a str,
    /// As [`Entry::mtime`].
    pub mtime: Time,
    /// As [`Entry::metadata`].
    pub metadata: MetadataView<'a>,
}

/// The user metadata of an [`EntryView`].
#[derive(Debug, Clone, Copy, Default)]
pub struct MetadataView<'a> {
    /// The message from its first metadata field to its last. These fields were parsed once already, so they
    /// are valid.
    fields: &'a [u8],
}

impl<'a> EntryView<'a> {
    /// Reads stored data ([`Value::data`](crate::Value::data)) in one pass. Nothing is allocated.
    ///
    /// # Errors
    /// [`ValueError::NotAnEntry`].
    pub fn parse(data: &'a [u8]) -> Result<Self, ValueError> {
        parse(data).map_err(|what| ValueError::NotAnEntry { what })
    }

    /// As [`parse`](Self::parse), and also returns the path as text. The strings are copied into `buffer` and validated together,
    /// which is several times as fast as validating each. Returns `None` for anything invalid.
    #[inline]
    pub(crate) fn parse_with_path(
        path: &[u8],
        data: &'a [u8],
        buffer: &'a mut Vec<u8>,
    ) -> Option<(&'a str, Self)> {
        let mut parts = Parts::default();
        parts.read(data).ok()?;
        buffer.clear();
        for text in [path, parts.address, parts.e_tag, parts.content_type] {
            buffer.extend_from_slice(text);
        }
        // Whole blocks of 16 bytes are validated at once, and a rest byte by byte.
        let padded = buffer.len().next_multiple_of(16);
        buffer.extend_from_slice(&[0; 16]);
        let rest = str::from_utf8(&buffer[..padded]).ok()?;
        // These fail within a character, so each piece is valid by itself.
        let (path, rest) = rest.split_at_checked(path.len())?;
        let (address, rest) = rest.split_at_checked(parts.address.len())?;
        let (checksum, rest) = rest.split_at_checked(parts.e_tag.len())?;
        let content_type = rest.get(..parts.content_type.len())?;
        Some((path, parts.view(Texts { address, checksum, content_type }).ok()?))
    }

    /// Returns [`Entry::checksum_source`].
    pub fn checksum_source(&self) -> ChecksumSource {
        match self.store_etag {
            None => ChecksumSource::Unknown,
            Some("") => ChecksumSource::Store,
            Some(etag) => ChecksumSource::Caller { store_etag: etag.to_owned() },
        }
    }

    /// Returns an owned copy of the entry.
    pub fn to_entry(&self) -> Entry {
        Entry {
            address: self.address.to_owned(),
            address_type: self.address_type,
            size: self.size,
            checksum: self.checksum.to_owned(),
            checksum_source: self.checksum_source(),
            content_type: self.content_type.to_owned(),
            metadata: self.metadata.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            mtime: self.mtime,
        }
    }

    /// Overwrites an owned entry, and reuses the memory of its strings.
    pub fn copy_to(&self, entry: &mut Entry) {
        let Entry { address, address_type, size, checksum, checksum_source, content_type, metadata, mtime } =
            entry;
        self.address.clone_into(address);
        self.checksum.clone_into(checksum);
        *checksum_source = self.checksum_source();
        self.content_type.clone_into(content_type);
        (*address_type, *size, *mtime) = (self.address_type, self.size, self.mtime);
        if !(metadata.is_empty() && self.metadata.is_empty()) {
            *metadata = self.metadata.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        }
    }
}

impl<'a> MetadataView<'a> {
    /// Returns whether there is no metadata.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Returns keys and values in stored order: sorted by key if written by Braid, in any order if written by
    /// lakeFS. For duplicate keys, the last one wins.
    pub fn iter(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let mut fields = Fields::new(self.fields);
        std::iter::from_fn(move || {
            next_pair(&mut fields).expect("the fields were read when the view was made")
        })
    }
}

fn parse(data: &[u8]) -> Result<EntryView<'_>, String> {
    let mut parts = Parts::default();
    parts.read(data).map_err(str::to_owned)?;
    let texts = Texts {
        address: text(parts.address)?,
        checksum: text(parts.e_tag)?,
        content_type: text(parts.content_type)?,
    };
    parts.view(texts)
}

/// The strings of [`Parts`], once they are validated.
struct Texts<'a> {
    address: &'a str,
    checksum: &'a str,
    content_type: &'a str,
}

/// The stored fields. Absent fields are empty or zero. If a field is stored twice, the last value wins.
#[derive(Default)]
struct Parts<'a> {
    address: &'a [u8],
    seconds: i64,
    nanos: i32,
    size: i64,
    e_tag: &'a [u8],
    store_etag: Option<&'a str>,
    metadata: MetadataView<'a>,
    address_type: i32,
    content_type: &'a [u8],
}

impl<'a> Parts<'a> {
    #[inline]
    fn view(&self, Texts { address, checksum, content_type }: Texts<'a>) -> Result<EntryView<'a>, String> {
        Ok(EntryView {
            address,
            address_type: address_type(self.address_type)?,
            size: size_of_stored(self.size),
            checksum,
            store_etag: self.store_etag,
            content_type,
            mtime: time(self.seconds, self.nanos)?,
            metadata: self.metadata,
        })
    }

    fn read(&mut self, data: &'a [u8]) -> Result<(), DecodeError> {
        let mut fields = Fields::new(data);
        let mut metadata = None;
        loop {
            let before = fields.rest();
            let Some((number, wire_type)) = fields.next_field()? else {
                return Ok(());
            };
            match number {
                ADDRESS => replace(&mut self.address, fields.bytes(wire_type)?)?,
                LAST_MODIFIED => self.read_time(fields.message(wire_type)?)?,
                SIZE => self.size = fields.number(wire_type)?.cast_signed(),
                E_TAG => replace(&mut self.e_tag, fields.bytes(wire_type)?)?,
                METADATA => {
                    pair(fields.message(wire_type)?)?;
                    let start: &[u8] = metadata.get_or_insert(before);
                    self.metadata = MetadataView { fields: &start[..start.len() - fields.rest().len()] };
                }
                ADDRESS_TYPE => self.address_type = fields.number(wire_type)? as i32,
                CONTENT_TYPE => replace(&mut self.content_type, fields.bytes(wire_type)?)?,
                STORE_ETAG => self.store_etag = Some(fields.text(wire_type)?),
                _ => fields.skip(number, wire_type)?,
            }
        }
    }

    /// Reads a `google.protobuf.Timestamp`.
    fn read_time(&mut self, mut fields: Fields<'_>) -> Result<(), DecodeError> {
        while let Some((number, wire_type)) = fields.next_field()? {
            match number {
                1 => self.seconds = fields.number(wire_type)?.cast_signed(),
                2 => self.nanos = fields.number(wire_type)? as i32,
                _ => fields.skip(number, wire_type)?,
            }
        }
        Ok(())
    }
}

/// Sets a string field. A value that it replaces must be valid too.
#[inline]
fn replace<'a>(field: &mut &'a [u8], value: &'a [u8]) -> Result<(), DecodeError> {
    match std::mem::replace(field, value) {
        [] => Ok(()),
        earlier => text(earlier).map(drop),
    }
}

/// Returns the next metadata pair among the fields of an entry.
fn next_pair<'a>(fields: &mut Fields<'a>) -> Result<Option<(&'a str, &'a str)>, DecodeError> {
    while let Some((number, wire_type)) = fields.next_field()? {
        if number == METADATA {
            return pair(fields.message(wire_type)?).map(Some);
        }
        fields.skip(number, wire_type)?;
    }
    Ok(None)
}

/// Reads an entry of a string-to-string map.
fn pair(mut fields: Fields<'_>) -> Result<(&str, &str), DecodeError> {
    let mut pair = ("", "");
    while let Some((number, wire_type)) = fields.next_field()? {
        match number {
            1 => pair.0 = fields.text(wire_type)?,
            2 => pair.1 = fields.text(wire_type)?,
            _ => fields.skip(number, wire_type)?,
        }
    }
    Ok(pair)
}

#[inline]
fn address_type(stored: i32) -> Result<AddressType, String> {
    match stored {
        0 => Ok(AddressType::ByPrefix),
        1 => Ok(AddressType::Relative),
        2 => Ok(AddressType::Full),
        _ => Err(format!("address type {stored} is not 0, 1 or 2")),
    }
}

#[inline]
fn time(seconds: i64, nanos: i32) -> Result<Time, String> {
    match u32::try_from(nanos) {
        Ok(nanos) if nanos < 1_000_000_000 => Ok(Time { seconds, nanos }),
        _ => Err(format!("{nanos} nanoseconds is out of range")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_less_than_a_second_of_nanoseconds() {
        assert_eq!(time(3, 999_999_999), Ok(Time { seconds: 3, nanos: 999_999_999 }));
        assert!(time(0, 1_000_000_000).is_err());
        assert!(time(0, -1).is_err());
    }

    #[test]
    fn a_copy_leaves_nothing_of_the_entry_that_it_overwrites() {
        let full = b"\x0a\x01a\x12\x02\x08\x05\x18\x07\x22\x01c\x2a\x06\x0a\x01x\x12\x011\x30\x01\x3a\x01t";
        let [full, empty] = [&full[..], b""].map(|data| EntryView::parse(data).unwrap());
        let mut entry = empty.to_entry();
        for view in [full, empty] {
            view.copy_to(&mut entry);
            assert_eq!(entry, view.to_entry());
        }
    }

    #[test]
    fn strings_that_are_validated_together_are_each_valid() {
        let pieces: [&[u8]; 6] = [b"", b"plain text of 16", "é".as_bytes(), b"\xc3", b"\xa9", b"\xff"];
        let field = |tag: u8, text: &[u8]| [&[tag, text.len() as u8], text].concat();
        for choice in 0..pieces.len().pow(4) {
            let piece = |place| pieces[choice / pieces.len().pow(place) % pieces.len()];
            let data = [field(0x0a, piece(1)), field(0x22, piece(2)), field(0x3a, piece(3))].concat();
            let apart = str::from_utf8(piece(0)).ok().zip(EntryView::parse(&data).ok());
            let mut buffer = b"left over".to_vec();
            let together = EntryView::parse_with_path(piece(0), &data, &mut buffer);
            assert_eq!(format!("{together:?}"), format!("{apart:?}"));
        }
    }

    #[test]
    fn a_string_that_a_later_one_replaces_must_be_valid() {
        assert_eq!(EntryView::parse(b"\x0a\x01a\x0a\x01b").unwrap().address, "b");
        assert!(EntryView::parse(b"\x0a\x01\xff\x0a\x01b").is_err());
    }

    #[test]
    fn metadata_is_found_between_other_fields_and_the_last_of_equal_keys_counts() {
        let data = b"\x2a\x06\x0a\x01x\x12\x011\x18\x07\x2a\x06\x0a\x01x\x12\x012\x0a\x01a";
        let view = EntryView::parse(data).unwrap();
        assert_eq!(view.metadata.iter().collect::<Vec<_>>(), [("x", "1"), ("x", "2")]);
        let entry = view.to_entry();
        assert_eq!((entry.metadata["x"].as_str(), entry.size, entry.address.as_str()), ("2", 7, "a"));
        assert!(EntryView::parse(b"\x18\x07").unwrap().metadata.is_empty());
    }
}
