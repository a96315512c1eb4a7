//! Invariants for arbitrary input, used by fuzzing and by the tests that replay its findings. Each function
//! takes any bytes and panics if an invariant is violated.

use std::collections::BTreeMap;

use braid_sstable::{RecordHasher, Writer, WriterOptions};
use braid_types::MetarangeId;
use bytes::Bytes;

use crate::metarange::Encoder;
use crate::range_file::own_properties;
use crate::{Metarange, MetarangeKind, Value};

/// Parses bytes as a record's value. Either the value or its entry is rejected, or the entry can be stored.
pub fn any_value(bytes: &[u8]) {
    let Ok(value) = Value::from_bytes(Bytes::copy_from_slice(bytes)) else { return };
    assert!(value.identity().len() + value.data().len() < bytes.len(), "both parts are within the value");
    let (Ok(entry), Ok(view)) = (value.entry(), value.entry_view()) else { return };
    assert_eq!(view.to_entry(), entry, "an entry read in place is the entry");
    let stored = Value::of(&entry);
    assert_eq!(stored.entry().as_ref(), Ok(&entry), "an entry that was read can be stored and read again");
}

/// Parses bytes as the records of a flat metarange, of pages and of a root, each with a valid file and id. Either it is
/// rejected, or its descriptors are in order and can be written again. Each record is two lengths, a key and data; an odd data length
/// leaves the value unframed.
pub fn any_metarange(bytes: &[u8]) {
    for kind in [MetarangeKind::Flat, MetarangeKind::Page(0), MetarangeKind::Page(1), MetarangeKind::Root(2)]
    {
        let below = kind.level().checked_sub(1).map_or(MetarangeKind::Flat, MetarangeKind::Page);
        let (id, file) = file(kind, &records(bytes, &below.id([10; 32]).to_hex()));
        let Ok(read) = Metarange::decode(&id, file) else { continue };
        let children = read.children();
        assert!(children.windows(2).all(|pair| pair[0].max_key() < pair[1].min_key()), "they do not overlap");
        for child in children {
            assert!(child.min_key() <= child.max_key() && child.level() == kind.level());
            assert_eq!(read.covering(child.min_key()), Some(child));
        }
        assert!(children.len() <= read.range_count() && read.range_count() as u64 <= read.count());
        let (id, file) = Encoder::new(WriterOptions::default()).with(children).finish(kind, &BTreeMap::new());
        assert_eq!(Metarange::decode(&id, file).as_ref(), Ok(&read), "what was read can be written");
    }
}

fn records(mut bytes: &[u8], id: &str) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let mut records = BTreeMap::new();
    while let Some((&[key_len, data_len], rest)) = bytes.split_first_chunk() {
        let (key, rest) = rest.split_at(rest.len().min(usize::from(key_len)));
        let (data, rest) = rest.split_at(rest.len().min(usize::from(data_len)));
        let value = match data_len % 2 {
            0 => Value::framed(id.as_bytes(), data).as_bytes().to_vec(),
            _ => data.to_vec(),
        };
        records.insert(key.to_vec(), value);
        bytes = rest;
    }
    records
}

fn file(kind: MetarangeKind, records: &BTreeMap<Vec<u8>, Vec<u8>>) -> (MetarangeId, Bytes) {
    let mut writer = Writer::new(WriterOptions::default());
    let mut hasher = RecordHasher::new();
    for (key, value) in records {
        writer.add(key, value).expect("keys ascend and are short");
        hasher.add(key, value);
    }
    let properties = BTreeMap::from([("type".to_owned(), kind.file_type().into_bytes())]);
    let file = writer.finish(&properties).expect("the property is short");
    (kind.id(hasher.finish(&own_properties(&kind.file_type(), &BTreeMap::new()))), file.into())
}

#[cfg(test)]
mod tests {
    use braid_test_inputs::replay;

    use super::*;

    #[test]
    fn any_value_is_read_or_refused() {
        replay("value", any_value);
    }

    #[test]
    fn any_metarange_is_read_or_refused() {
        replay("metarange", any_metarange);
    }
}
