//! Ranges that have only their first and their last entry, and a bucket that generates them when they are read.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::{Buckets, ByteRange, ObjectError, ObjectStore, Transfers, forward_store};
use braid_sstable::{Compression, RecordHasher, Writer, WriterOptions};
use braid_tree::{RangeDescriptor, Value};
use braid_types::{AddressType, Entry, RangeId};
use bytes::Bytes;

use super::layout::Layout;
use crate::data::{Addresses, Uploads};

/// The property that makes a file a range.
const TYPE: (&str, &str) = ("type", "ranges");

/// The thin ranges of one tree.
#[derive(Debug)]
pub(super) struct ThinRanges {
    layout: Layout,
    /// The entry at all their paths: an imported object, unless each has an upload.
    entry: Entry,
    value: Value,
    pub(super) has_uploads: bool,
    /// The indexes of the paths that each range stands for.
    spans: HashMap<RangeId, Range<usize>>,
}

impl ThinRanges {
    pub(super) fn new(layout: Layout) -> Self {
        let upload = Uploads::new(1, Addresses::Batched).next_entry();
        let address = format!("{:x<1$}", "s3://source/", upload.address.len());
        let entry = Entry { address, address_type: AddressType::Full, ..upload };
        Self { layout, value: Value::of(&entry), entry, has_uploads: false, spans: HashMap::new() }
    }

    /// Adds a range. Its descriptor has the sizes of a real one, but not the count, which readers compare with the file.
    pub(super) fn add(&mut self, span: Range<usize>) -> RangeDescriptor {
        let (keys, value, mut hasher) = (self.keys(&span), self.value.as_bytes(), RecordHasher::new());
        keys.iter()
            .zip(self.values(&span))
            .for_each(|(key, value)| hasher.add(key.as_bytes(), value.as_bytes()));
        let id = RangeId::from_bytes(hasher.finish(&BTreeMap::from([(TYPE.0.into(), TYPE.1.into())])));
        let [min_key, max_key] = keys.map(Bytes::from);
        let size = (span.len() * (min_key.len() + value.len())) as u64;
        let data_bytes = Some(span.len() as u64 * self.entry.size);
        self.spans.insert(id, span);
        RangeDescriptor { min_key, max_key, id, size, count: 2, data_bytes }
    }

    /// Generates the file of a range, if it is one of these.
    pub(super) fn file(&self, id: &RangeId) -> Option<Bytes> {
        let span = self.spans.get(id)?;
        let keys = self.keys(span);
        let mut writer =
            Writer::new(WriterOptions { compression: Compression::None, ..WriterOptions::default() });
        for (key, value) in keys.iter().zip(self.values(span)) {
            writer.add(key.as_bytes(), value.as_bytes()).expect("paths ascend");
        }
        let properties = [TYPE, ("min_key", &keys[0]), ("max_key", &keys[1])];
        let properties = properties.map(|(name, value)| (name.to_owned(), value.as_bytes().to_vec()));
        Some(writer.finish(&properties.into()).expect("the properties are short").into())
    }

    fn values(&self, span: &Range<usize>) -> [Value; 2] {
        let mut uploads = Uploads::new(span.start as u64, Addresses::Batched);
        [(); 2].map(|()| if self.has_uploads { Value::of(&uploads.next_entry()) } else { self.value.clone() })
    }

    fn keys(&self, span: &Range<usize>) -> [String; 2] {
        [span.start, span.end - 1].map(|index| self.layout.path(index))
    }
}

/// A bucket in which the thin ranges can be read whole, although they are not stored.
#[derive(Debug, Clone)]
pub(super) struct GeneratingBucket {
    pub(super) stored: Arc<dyn ObjectStore>,
    pub(super) thin: Arc<ThinRanges>,
}

impl Buckets for GeneratingBucket {
    fn bucket(&self, _: &str) -> Arc<dyn ObjectStore> {
        Arc::new(self.clone())
    }
}

impl Transfers for GeneratingBucket {}

#[boxed]
impl ObjectStore for GeneratingBucket {
    forward_store!(stored: put, head, delete, erase, leftovers, keys_with_versions, retention, list);
    forward_store!(stored: delete_many, list_all, reach, probe, presign_get, presign_put);

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let name = key.split_once("/_lakefs/").filter(|_| range.is_none());
        match name.and_then(|(_, name)| self.thin.file(&name.parse().ok()?)) {
            Some(file) => Ok(file),
            None => self.stored.get(key, range).await,
        }
    }
}
