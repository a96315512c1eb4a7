//! Reading and copying the data of an object.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{DataError, StoredData};
use braid_objects::{ByteStream, ObjectError, PartPlace, PutOptions, PutResult, Source, Stores};
use braid_types::erasure::Tombstone;
use braid_types::integrity::{Recorded, StorageHistory};
use braid_types::{Error, inline};
use braid_wire::Object;
use bytes::Bytes;
use futures::TryStreamExt;

use super::source_failure::SourceFailure;
use super::{BucketLocation, CachedUrls};
use crate::call::timing::TransferTiming;
use crate::service::storage_histories::read_recorded_integrity;
use crate::storage::namespaces::owns_data;

/// An object, with access to its data.
pub struct ObjectData {
    /// The object.
    pub object: Object,
    /// The checksums that it was staged with; empty if there are none.
    pub checksums: Bytes,
    stores: Arc<dyn Stores>,
    /// The storage namespace of its repository.
    pub(super) namespace: Arc<str>,
    history: StorageHistory,
    /// `None` on a server without workers.
    pub(crate) cached_urls: Option<CachedUrls>,
    /// It times a read until the bucket begins to answer. From then on, the client sets the pace.
    pub(crate) timing: TransferTiming,
}

enum Data {
    At(BucketLocation),
    Inline(Bytes),
}

impl ObjectData {
    /// `object` must come from `convert`, which marks erased data by its address.
    pub fn new(
        stores: Arc<dyn Stores>,
        namespace: Arc<str>,
        history: StorageHistory,
        object: Object,
        checksums: Bytes,
    ) -> Self {
        Self {
            object,
            checksums,
            stores,
            namespace,
            history,
            cached_urls: None,
            timing: TransferTiming::default(),
        }
    }

    /// Returns when and by which erasure the data was erased.
    pub fn tombstone(&self) -> Option<Tombstone> {
        Tombstone::of_address(&self.object.entry.address)
    }

    /// Fails if the data was erased, as every read does. It is for responses that need no read, such as "not modified".
    pub fn refuse_erased(&self) -> Result<(), Error> {
        self.tombstone().map_or(Ok(()), |tombstone| Err(tombstone.error(self.object.path.as_str())))
    }

    fn data(&self) -> Result<Data, DataError> {
        self.refuse_erased().map_err(DataError::Refused)?;
        let address = &self.object.entry.address;
        match inline::data(address).filter(|data| data.len() as u64 == self.size()) {
            Some(data) => Ok(Data::Inline(data.into())),
            None => BucketLocation::at(&*self.stores, address).map(Data::At).map_err(DataError::Refused),
        }
    }

    /// Returns the storage namespace of the repository that the object was read from.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    fn size(&self) -> u64 {
        self.object.entry.size
    }

    fn recorded(&self) -> Recorded {
        read_recorded_integrity(self.history, self.stores.storage_map(), &self.object.entry, &self.namespace)
    }

    fn stored(&self, place: BucketLocation) -> StoredData {
        StoredData::new(place.store, place.key, self.recorded(), self.object.path.as_str())
    }

    /// Returns where a range is. The store has no empty range, and may not have an empty object, so neither needs a request.
    fn data_in(&self, range: &Range<u64>) -> Result<Data, DataError> {
        if range.is_empty() && self.tombstone().is_none() {
            return Ok(Data::Inline(Bytes::new()));
        }
        Ok(match self.data()? {
            Data::Inline(data) => Data::Inline(data.slice(range.start as usize..range.end as usize)),
            stored @ Data::At(_) => stored,
        })
    }

    fn clipped(&self, range: Option<Range<u64>>) -> Range<u64> {
        range.map_or(0..self.size(), |range| range.start..range.end.min(self.size()))
    }

    /// Streams the data, or a range of it. A whole object that does not have its checksum fails before its last bytes.
    ///
    /// # Errors
    /// `corrupt` if the store has other data than was uploaded, `precondition_failed` if it has other data than was imported, and
    /// `data_not_found` if it has none or the data was erased.
    #[boxed]
    pub async fn read(&self, range: Option<Range<u64>>) -> Result<ByteStream<ObjectError>, DataError> {
        let range = self.clipped(range);
        match self.data_in(&range)? {
            Data::Inline(data) => Ok(data.into()),
            Data::At(place) => self.timing.measure(self.stored(place).stream(range)).await,
        }
    }

    /// Like [`read`](Self::read), for bytes that get a new checksum. Damage in transit is found in ranges too.
    #[boxed]
    pub async fn read_for_copy(
        &self,
        range: Option<Range<u64>>,
    ) -> Result<ByteStream<ObjectError>, DataError> {
        let range = self.clipped(range);
        match self.data_in(&range)? {
            Data::Inline(data) => Ok(data.into()),
            Data::At(place) => self.stored(place).stream_for_copy(range).await,
        }
    }

    /// Like [`read_for_copy`](Self::read_for_copy), into memory.
    pub async fn bytes(&self, range: Range<u64>) -> Result<Bytes, DataError> {
        let range = self.clipped(Some(range));
        match self.data_in(&range)? {
            Data::Inline(data) => Ok(data),
            Data::At(place) => Ok(self.stored(place).read(range).await?.bytes),
        }
    }

    /// Copies the data to `to`, server-side if both locations are in the same store.
    pub async fn copy(
        &self,
        to: &BucketLocation,
        content_type: Option<String>,
    ) -> Result<PutResult, DataError> {
        if let Data::At(place) = self.data_in(&(0..self.size()))?
            && place.is_beside(to)
        {
            return self.stored(place).copy(&to.key).await;
        }
        let failure = SourceFailure::default();
        let source = self.source(None, &failure).await?;
        let options = PutOptions { content_type, ..PutOptions::default() };
        to.store.write(&to.key, source, options).await.map_err(|error| failure.or(error.into()))
    }

    /// Copies the data, or a range of it, into a part of an upload to `to`, server-side if both locations are
    /// in the same store.
    pub(crate) async fn copy_to_part(
        &self,
        range: Option<Range<u64>>,
        to: &BucketLocation,
        part: PartPlace<'_>,
    ) -> Result<PutResult, DataError> {
        if let Data::At(place) = self.data_in(&(0..self.size()))?
            && place.is_beside(to)
        {
            return self.stored(place).copy_part(part, range).await;
        }
        let failure = SourceFailure::default();
        let source = self.source(range, &failure).await?;
        to.store.put_part(part, source).await.map_err(|error| failure.or(error.into()))
    }

    /// Returns whether the data is its repository's own. A copy must not share imported data, which others can delete.
    pub fn is_owned(&self) -> bool {
        owns_data(&*self.stores, &self.namespace, &self.object.entry)
    }

    /// Checks the data once before ranges of it become part of another object.
    pub(crate) async fn check_before_copies(&self) -> Result<(), DataError> {
        let Data::At(place) = self.data()? else { return Ok(()) };
        self.stored(place).check_before_copies().await
    }

    async fn source(&self, range: Option<Range<u64>>, failure: &SourceFailure) -> Result<Source, DataError> {
        let length = range.as_ref().map_or(self.size(), |range| range.end - range.start);
        let (body, failure) = (self.read_for_copy(range).await?, failure.clone());
        Ok(Source::new(body.map_err(move |error| failure.keep(error.into())), Some(length)))
    }
}

#[cfg(test)]
mod tests {
    use braid_objects::{MemoryStore, SingleStore};
    use braid_types::{AddressType, ChecksumSource, Code, Entry, ManualClock, ObjectPath, Time};
    use futures::StreamExt;

    use super::*;

    const SECOND: i64 = 1_790_000_000;

    fn place(stored: &ObjectData) -> BucketLocation {
        let Ok(Data::At(place)) = stored.data() else { panic!("it is inline") };
        place
    }

    /// Returns an object of a repository in `namespace`, with `data` in the bucket `one`, and a location in
    /// another bucket.
    async fn stored(data: &str, namespace: &'static str) -> (ObjectData, BucketLocation) {
        let clock = ManualClock::at(Time::from_seconds(SECOND));
        let stores = SingleStore::new(Arc::new(MemoryStore::new(Arc::new(clock))));
        let place = |address: &str| BucketLocation::at(&stores, address).unwrap();
        let (place, other) = (place("s3://one/from"), place("s3://two/to"));
        let put = place.store.put(&place.key, data.to_owned().into(), PutOptions::default()).await.unwrap();
        let entry = Entry {
            address: "s3://one/from".to_owned(),
            address_type: AddressType::Full,
            size: data.len() as u64,
            checksum: put.etag,
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: std::collections::BTreeMap::new(),
            mtime: Time::from_seconds(SECOND),
        };
        let object = Object { path: ObjectPath::new("a").unwrap(), entry, generation: 1 };
        (
            ObjectData::new(
                Arc::new(stores),
                namespace.into(),
                StorageHistory::default(),
                object,
                Bytes::new(),
            ),
            other,
        )
    }

    async fn replace(stored: &ObjectData, data: &'static str) {
        place(stored).store.put(&place(stored).key, data.into(), PutOptions::default()).await.unwrap();
    }

    #[tokio::test]
    async fn a_part_is_copied_from_another_store_through_here() {
        let (stored, to) = stored("0123456789", "s3://one").await;
        let upload = to.store.start_upload("to", None).await.unwrap();
        for (number, range) in [(1, Some(2..5)), (2, None)] {
            let part = PartPlace { key: "to", upload: &upload, number };
            stored.copy_to_part(range, &to, part).await.unwrap();
        }
        let parts = to.store.list_parts("to", &upload, 0, 10).await.unwrap().parts;
        assert_eq!(parts.iter().map(|part| part.size).collect::<Vec<_>>(), [3, 10]);
        stored.copy(&to, None).await.unwrap();
        assert_eq!(to.store.get("to", None).await.unwrap(), "0123456789");
    }

    #[tokio::test]
    async fn data_that_is_not_what_was_uploaded_is_not_given_out() {
        let (stored, to) = stored("0123456789", "s3://one").await;
        let mut beside = place(&stored);
        beside.key = "beside".to_owned();
        for other in ["012345678", "9876543210"] {
            replace(&stored, other).await;
            for refused in [
                stored.read(None).await.unwrap_err(),
                stored.read(Some(9..10)).await.unwrap_err(),
                stored.bytes(0..2).await.unwrap_err(),
                stored.copy(&to, None).await.unwrap_err(),
                stored.copy(&beside, None).await.unwrap_err(),
            ] {
                assert_eq!(refused.about("a").code(), Code::Corrupt, "{refused:?}");
            }
        }
    }

    #[tokio::test]
    async fn data_that_changed_after_its_import_is_not_given_out() {
        let (stored, to) = stored("0123456789", "s3://lake/one").await;
        assert!(stored.read(Some(0..2)).await.is_ok());
        for other in ["9876543210", "short"] {
            replace(&stored, other).await;
            for range in [None, Some(0..2)] {
                let refused = stored.read(range).await.unwrap_err().about("a");
                assert_eq!(refused.code(), Code::PreconditionFailed, "{refused}");
            }
            assert!(stored.copy(&to, None).await.is_err());
            let mut beside = place(&stored);
            beside.key = "beside".to_owned();
            assert!(stored.copy(&beside, None).await.is_err());
        }
    }

    #[tokio::test]
    async fn a_lake_that_was_moved_is_read_whatever_its_tags() {
        let (mut stored, _) = stored("0123456789", "s3://one/").await;
        stored.object.entry.checksum = format!("{}-2", "0".repeat(32));
        stored.object.entry.mtime = Time::from_seconds(SECOND - 10);
        assert!(stored.read(None).await.unwrap_err().about("a").message().contains("--storage-copied-at"));
        stored.history = StorageHistory::new(Time::from_seconds(SECOND), &std::collections::BTreeMap::new());
        assert!(stored.read(None).await.is_ok());
    }

    #[tokio::test]
    async fn nothing_is_asked_for_the_data_of_an_empty_object() {
        let (mut stored, _) = stored("", "s3://one").await;
        stored.object.entry.address = "s3://one/none".to_owned();
        assert_eq!(stored.read(None).await.unwrap().next().await.unwrap().unwrap(), "");
    }
}
