//! The stored form of entries: lakeFS's protobuf `Entry`.
//!
//! The field numbers are lakeFS's. Maps are written in key order, so that equal entries have equal bytes; unknown
//! fields are ignored. Two fields are Braid's own: the source of the checksum, and the checksums of S3's protocol, which are opaque here.
//! [`EntryView`](crate::EntryView) reads what is written here.

use braid_types::protobuf::{Fields, LENGTH_DELIMITED};
use braid_types::{AddressType, ChecksumSource, Entry, Time};
use prost::Message;
use prost::encoding::{WireType, btree_map, encode_key, encode_varint, int32, int64, message, string};

pub(crate) const ADDRESS: u32 = 1;
pub(crate) const LAST_MODIFIED: u32 = 2;
pub(crate) const SIZE: u32 = 3;
pub(crate) const E_TAG: u32 = 4;
pub(crate) const METADATA: u32 = 5;
pub(crate) const ADDRESS_TYPE: u32 = 6;
pub(crate) const CONTENT_TYPE: u32 = 7;
/// Braid's numbers are far from lakeFS's, which may grow. This field has the store's ETag, or is empty if that is the checksum.
pub(crate) const STORE_ETAG: u32 = 999;
const CHECKSUMS: u32 = 1000;

/// `google.protobuf.Timestamp`.
#[derive(Clone, Copy, PartialEq, Message)]
struct Timestamp {
    #[prost(int64, tag = "1")]
    seconds: i64,
    #[prost(int32, tag = "2")]
    nanos: i32,
}

/// Appends an entry. Sizes that exceed the format's signed 64 bits are clamped, as in the identity. Fields that are empty or 0 are left
/// out, except for the time.
pub(crate) fn encode(entry: &Entry, out: &mut Vec<u8>) {
    let put_text = |field, text: &String, out: &mut Vec<u8>| {
        if !text.is_empty() {
            string::encode(field, text, out);
        }
    };
    put_text(ADDRESS, &entry.address, out);
    message::encode(LAST_MODIFIED, &stored_time(entry.mtime), out);
    if entry.size != 0 {
        int64::encode(SIZE, &i64::try_from(entry.size).unwrap_or(i64::MAX), out);
    }
    put_text(E_TAG, &entry.checksum, out);
    let (put, length) = (string::encode, string::encoded_len);
    btree_map::encode(put, length, put, length, METADATA, &entry.metadata, out);
    let address_type = stored_address_type(entry.address_type);
    if address_type != 0 {
        int32::encode(ADDRESS_TYPE, &address_type, out);
    }
    put_text(CONTENT_TYPE, &entry.content_type, out);
    match &entry.checksum_source {
        ChecksumSource::Unknown => {}
        ChecksumSource::Store => string::encode(STORE_ETAG, &String::new(), out),
        ChecksumSource::Caller { store_etag } => string::encode(STORE_ETAG, store_etag, out),
    }
}

/// Appends an entry's checksums, if it has any.
pub(crate) fn encode_checksums(checksums: &[u8], out: &mut Vec<u8>) {
    if !checksums.is_empty() {
        encode_key(CHECKSUMS, WireType::LengthDelimited, out);
        encode_varint(checksums.len() as u64, out);
        out.extend_from_slice(checksums);
    }
}

/// Returns the checksums of a stored entry; `None` if it has none or the fields cannot be parsed.
pub(crate) fn checksums(data: &[u8]) -> Option<&[u8]> {
    let mut fields = Fields::new(data);
    while let Some((number, wire_type)) = fields.next_field().ok()? {
        if (number, wire_type) == (CHECKSUMS, LENGTH_DELIMITED) {
            return Some(fields.message(wire_type).ok()?.rest());
        }
        fields.skip(number, wire_type).ok()?;
    }
    None
}

/// Returns the size in bytes that a stored entry states, without decoding the rest; `None` if
/// the fields cannot be parsed. A valid entry always has a size.
#[inline]
pub(crate) fn size(data: &[u8]) -> Option<u64> {
    let (mut rest, mut size) = (data, 0);
    loop {
        // Most fields have a key and a length of one byte each.
        while let [key @ 8..0x80, length @ 0..0x80, content @ ..] = rest
            && key & 7 == LENGTH_DELIMITED
            && u32::from(key >> 3) != SIZE
        {
            rest = content.get(usize::from(*length)..)?;
        }
        let mut fields = Fields::new(rest);
        let Some((number, wire_type)) = fields.next_field().ok()? else { break };
        match number {
            SIZE => size = fields.number(wire_type).ok()?.cast_signed(),
            METADATA => {
                fields.message(wire_type).ok()?;
            }
            _ => fields.skip(number, wire_type).ok()?,
        }
        rest = fields.rest();
    }
    Some(size_of_stored(size))
}

/// lakeFS stores whatever size a client has linked, such as -1 for an unknown one. That must not make the range unreadable. It counts
/// as 1, which readers find wrong; with 0 they would return an empty object without looking.
#[inline]
pub(crate) fn size_of_stored(size: i64) -> u64 {
    u64::try_from(size).unwrap_or(1)
}

fn stored_address_type(address_type: AddressType) -> i32 {
    match address_type {
        AddressType::ByPrefix => 0,
        AddressType::Relative => 1,
        AddressType::Full => 2,
    }
}

fn stored_time(time: Time) -> Timestamp {
    let nanos = i32::try_from(time.nanos).expect("nanoseconds are below one second");
    Timestamp { seconds: time.seconds, nanos }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::{EntryView, Record, RecordEncoder, Value};

    #[derive(Clone, PartialEq, Message)]
    struct StoredEntry {
        #[prost(string, tag = "1")]
        address: String,
        #[prost(message, optional, tag = "2")]
        last_modified: Option<Timestamp>,
        #[prost(int64, tag = "3")]
        size: i64,
        #[prost(string, tag = "4")]
        e_tag: String,
        #[prost(btree_map = "string, string", tag = "5")]
        metadata: BTreeMap<String, String>,
        #[prost(int32, tag = "6")]
        address_type: i32,
        #[prost(string, tag = "7")]
        content_type: String,
    }

    fn encode(entry: &Entry) -> Vec<u8> {
        let mut data = Vec::new();
        super::encode(entry, &mut data);
        data
    }

    fn entries() -> impl Strategy<Value = Entry> {
        let text = ".{0,20}";
        let time = (any::<i64>(), 0_u32..1_000_000_000).prop_map(|(seconds, nanos)| Time { seconds, nanos });
        let kind =
            prop::sample::select(vec![AddressType::ByPrefix, AddressType::Relative, AddressType::Full]);
        let metadata = prop::collection::btree_map(text, text, 0..5);
        let size = prop_oneof![Just(0), 0..=i64::MAX as u64];
        (text, kind, size, text, text, metadata, time).prop_map(
            |(address, address_type, size, checksum, content_type, metadata, mtime)| Entry {
                address,
                address_type,
                size,
                checksum,
                checksum_source: ChecksumSource::Unknown,
                content_type,
                metadata,
                mtime,
            },
        )
    }

    fn decode(data: &[u8]) -> Option<Entry> {
        EntryView::parse(data).ok().map(|view| view.to_entry())
    }

    /// Decodes the bytes with `prost`.
    fn decode_by_prost(data: &[u8]) -> Option<Entry> {
        let stored = StoredEntry::decode(data).ok()?;
        let time = stored.last_modified.unwrap_or_default();
        let nanos = u32::try_from(time.nanos).ok().filter(|&nanos| nanos < 1_000_000_000)?;
        let kinds = [AddressType::ByPrefix, AddressType::Relative, AddressType::Full];
        Some(Entry {
            address: stored.address,
            address_type: *kinds.get(usize::try_from(stored.address_type).ok()?)?,
            size: size_of_stored(stored.size),
            checksum: stored.e_tag,
            checksum_source: ChecksumSource::Unknown,
            content_type: stored.content_type,
            metadata: stored.metadata,
            mtime: Time { seconds: time.seconds, nanos },
        })
    }

    /// Generates bytes that often parse as fields: keys of all numbers and wire types, short lengths, and
    /// other bytes.
    fn field_bytes() -> impl Strategy<Value = Vec<u8>> {
        let key = (0_u8..9, 0_u8..8).prop_map(|(number, wire_type)| number << 3 | wire_type);
        vec(prop_oneof![2 => key, 2 => 0_u8..6, 1 => any::<u8>()], 0..24)
    }

    fn assert_read_alike(data: &[u8]) {
        let expected = decode_by_prost(data);
        assert_eq!(decode(data), expected, "{data:?}");
        if let Some(entry) = expected {
            assert_eq!(size(data), Some(entry.size), "{data:?}");
        }
    }

    proptest! {
        #[test]
        fn entries_round_trip(entry in entries()) {
            let data = encode(&entry);
            prop_assert_eq!(size(&data), Some(entry.size));
            prop_assert_eq!(decode(&data).unwrap(), entry);
        }

        #[test]
        fn checksums_are_outside_the_identity_and_skipped_by_other_readers(entry in entries(), checksums: Vec<u8>) {
            let (plain, value) = (Value::of(&entry), Value::with_checksums(&entry, &checksums));
            prop_assert_eq!(value.checksums(), &checksums[..]);
            prop_assert!(plain.checksums().is_empty());
            prop_assert_eq!(value.identity(), plain.identity());
            prop_assert_eq!(value == plain, checksums.is_empty());
            prop_assert_eq!(decode_by_prost(value.data()), Some(entry));
            assert_read_alike(value.data());
        }

        #[test]
        fn entries_are_written_as_by_prost(entry in entries()) {
            let data = encode(&entry);
            let stored = StoredEntry {
                address: entry.address,
                last_modified: Some(stored_time(entry.mtime)),
                size: entry.size.cast_signed(),
                e_tag: entry.checksum,
                metadata: entry.metadata,
                address_type: stored_address_type(entry.address_type),
                content_type: entry.content_type,
            };
            prop_assert_eq!(data, stored.encode_to_vec());
        }

        #[test]
        fn records_in_shared_memory_equal_single_ones(entries in vec((any::<Vec<u8>>(), entries()), 0..4)) {
            let mut encoder = RecordEncoder::default();
            let shared: Vec<_> = entries.iter().map(|(path, entry)| encoder.encode(path, entry)).collect();
            let single: Vec<_> = entries.into_iter().map(|(path, entry)| Record::new(path, &entry)).collect();
            prop_assert_eq!(shared, single);
        }

        #[test]
        fn damaged_entries_are_read_and_refused_as_by_prost(
            entry in entries(),
            damage in vec((any::<prop::sample::Index>(), any::<u8>()), 0..4),
            cut in any::<prop::sample::Index>(),
        ) {
            let mut data = encode(&entry);
            for (at, byte) in damage {
                let at = at.index(data.len());
                data[at] = byte;
            }
            assert_read_alike(&data);
            assert_read_alike(&data[..cut.index(data.len() + 1)]);
        }

        #[test]
        fn any_bytes_are_read_and_refused_as_by_prost(data in field_bytes()) {
            assert_read_alike(&data);
        }
    }

    #[test]
    fn metadata_of_a_wire_type_that_there_is_not_is_refused() {
        for wire_type in 0..8 {
            assert_read_alike(&[5 << 3 | wire_type, 0]);
        }
        assert_eq!(decode(&[5 << 3 | 6, 0]), None);
    }

    #[test]
    fn field_numbers_are_those_of_lakefs() {
        let entry = Entry {
            address: "a".into(),
            address_type: AddressType::Full,
            size: 3,
            checksum: "e".into(),
            checksum_source: ChecksumSource::Unknown,
            content_type: "c".into(),
            metadata: BTreeMap::from([("y".into(), "2".into()), ("x".into(), "1".into())]),
            mtime: Time { seconds: 5, nanos: 6 },
        };
        let expected = b"\x0a\x01a\x12\x04\x08\x05\x10\x06\x18\x03\x22\x01e\
            \x2a\x06\x0a\x01x\x12\x011\x2a\x06\x0a\x01y\x12\x012\x30\x02\x3a\x01c";
        assert_eq!(encode(&entry), expected);
        assert_eq!(Value::with_checksums(&entry, b"s").data(), [&expected[..], b"\xc2\x3e\x01s"].concat());
    }

    #[test]
    fn the_source_of_a_checksum_is_outside_the_identity_and_skipped_by_other_readers() {
        let plain = decode(b"\x0a\x01a\x22\x01e").unwrap();
        let caller = ChecksumSource::Caller { store_etag: "t".into() };
        for (checksum_source, field) in
            [(ChecksumSource::Store, &b"\xba\x3e\x00"[..]), (caller, b"\xba\x3e\x01t")]
        {
            let entry = Entry { checksum_source, ..plain.clone() };
            assert_eq!(encode(&entry), [&encode(&plain)[..], field].concat());
            let value = Value::with_checksums(&entry, b"s");
            assert_eq!((value.identity(), value.checksums()), (&plain.identity()[..], &b"s"[..]));
            assert_eq!(decode_by_prost(value.data()), Some(plain.clone()));
            assert_eq!(value.entry(), Ok(entry));
        }
    }

    #[test]
    fn unknown_fields_are_ignored_and_impossible_values_refused() {
        assert_eq!(decode(b"\x0a\x01a\x98\x06\x07").unwrap().address, "a");
        for wrong in [&b"\x30\x03"[..], b"\x0a\x05a"] {
            assert_read_alike(wrong);
            assert_eq!(decode(wrong), None, "{wrong:?}");
        }
        assert_eq!(size(b"data"), None);
    }

    #[test]
    fn a_negative_size_is_read_as_one() {
        let linked = b"\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01";
        assert_eq!((size(linked), decode(linked).map(|entry| entry.size)), (Some(1), Some(1)));
    }

    #[test]
    fn groups_and_numbers_are_read_to_the_same_limits_as_by_prost() {
        for depth in [1, 2, 99, 100, 101, 300] {
            let mut groups = vec![0x43; depth];
            groups.extend(vec![0x44; depth]);
            assert_read_alike(&groups);
            let with_field = [&groups[..depth], b"\x40\x01", &groups[depth..]].concat();
            assert_read_alike(&with_field);
            let mut in_time = vec![0x12, 2 * depth.min(63) as u8];
            in_time.extend(vec![0x43; depth.min(63)]);
            in_time.extend(vec![0x44; depth.min(63)]);
            assert_read_alike(&in_time);
        }
        for last in [0, 1, 2, 0x7f, 0x80] {
            let number = [&[0x18][..], &[0x80; 9], &[last]].concat();
            assert_read_alike(&number);
            assert_read_alike(&[&number[..], &[0x80; 3]].concat());
        }
    }
}
