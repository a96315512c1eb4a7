//! Ranges that have only their first and their last entry, and a bucket that generates them when they are read.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{
    BucketRetention, Buckets, ByteRange, Leftover, ObjectError, ObjectMeta, ObjectStore, Page,
    PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult, Transfers,
};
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
    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let name = key.split_once("/_lakefs/").filter(|_| range.is_none());
        match name.and_then(|(_, name)| self.thin.file(&name.parse().ok()?)) {
            Some(file) => Ok(file),
            None => self.stored.get(key, range).await,
        }
    }

    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.stored.put(key, body, options).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        self.stored.head(key).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes on the deletions of a node")]
    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.stored.delete(key).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.stored.erase(keys).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.stored.leftovers(keys).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        self.stored.keys_with_versions(prefix).await
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        self.stored.retention().await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        self.stored.list(prefix, after, limit).await
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.stored.presign_get(key, ttl, options).await
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.stored.presign_put(key, ttl, options).await
    }
}
