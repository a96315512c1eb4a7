//! Reading and copying the data of an object.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{Recorded, is_own};
use braid_objects::{ByteRange, ByteStream, ObjectError, ObjectMeta, PartPlace, PutResult, Source, Stores};
use braid_types::{Code, Error, inline};
use braid_wire::Object;
use bytes::Bytes;
use futures::TryStreamExt;

use super::{BucketLocation, CachedUrls};

/// An object, with access to its data.
pub struct ObjectData {
    /// The object.
    pub object: Object,
    /// The checksums that it was staged with; empty if there are none.
    pub checksums: Bytes,
    stores: Arc<dyn Stores>,
    /// The storage namespace of its repository.
    pub(super) namespace: Arc<str>,
    /// `None` on a server without workers.
    pub(crate) cached_urls: Option<CachedUrls>,
}

enum Data {
    At(BucketLocation),
    Inline(Bytes),
}

/// An error in accessing data.
#[derive(Debug)]
pub enum DataError {
    /// The object store failed.
    Store(ObjectError),
    /// The data differs from what was recorded, or that cannot be determined.
    Refused(Error),
}

impl From<ObjectError> for DataError {
    fn from(error: ObjectError) -> Self {
        Self::Store(error)
    }
}

impl DataError {
    /// Converts to the error for a caller that requested the object at `path`.
    pub fn about(&self, path: &str) -> Error {
        match self {
            Self::Store(error) => error.about(path),
            Self::Refused(error) => error.clone(),
        }
    }
}

impl ObjectData {
    pub(crate) fn new(
        stores: Arc<dyn Stores>,
        namespace: Arc<str>,
        object: Object,
        checksums: Bytes,
    ) -> Self {
        Self { object, checksums, stores, namespace, cached_urls: None }
    }

    fn data(&self) -> Result<Data, DataError> {
        let address = &self.object.entry.address;
        match inline::data(address).filter(|data| data.len() as u64 == self.size()) {
            Some(data) => Ok(Data::Inline(data.into())),
            None => BucketLocation::at(&*self.stores, address).map(Data::At).map_err(DataError::Refused),
        }
    }

    pub(crate) fn namespace(&self) -> &str {
        &self.namespace
    }

    fn size(&self) -> u64 {
        self.object.entry.size
    }

    /// Streams the data, or a range of it.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if the object was imported, and its source has other data now; [`ObjectError::Damaged`] if the
    /// object store holds more or less than was uploaded.
    #[boxed]
    pub async fn read(&self, range: Option<Range<u64>>) -> Result<ByteStream<ObjectError>, DataError> {
        // The store has no empty range, and may not have an empty object, so no request is made.
        if self.size() == 0 || range.as_ref().is_some_and(Range::is_empty) {
            return Ok(ByteStream::from(Bytes::new()));
        }
        let place = match (self.data()?, &range) {
            (Data::At(place), _) => place,
            (Data::Inline(data), None) => return Ok(data.into()),
            (Data::Inline(data), Some(range)) => {
                return Ok(data.slice(range.start as usize..range.end as usize).into());
            }
        };
        let reading = place.store.read(&place.key, range.map(ByteRange::from)).await?;
        self.check(&reading.meta)?;
        Ok(reading.body)
    }

    /// Rejects data that differs from what was recorded. Uses the read's response, so no extra request is
    /// needed.
    fn check(&self, found: &ObjectMeta) -> Result<(), DataError> {
        if !Recorded::of(&self.object.entry).has_changed(found) {
            return Ok(());
        }
        if !self.is_own() {
            return Err(DataError::Refused(self.changed(found)));
        }
        // Compare only the size: moving a lake to another bucket changes its entity tags.
        if found.size == self.size() {
            return Ok(());
        }
        let reason = format!("it holds {} bytes, and {} were stored", found.size, self.size());
        Err(ObjectError::Damaged { key: found.key.clone(), offset: None, reason }.into())
    }

    /// Returns whether the data was uploaded to the repository's own storage, where nothing is replaced.
    fn is_own(&self) -> bool {
        is_own(&self.object.entry.address, &self.namespace)
    }

    fn changed(&self, found: &ObjectMeta) -> Error {
        let Object { path, entry, .. } = &self.object;
        let message = format!(
            "the data of '{path}' changed after it was imported: '{}' has {} bytes and entity tag '{}' now, and had {} bytes and \
             '{}'; put the old data back, or import it again",
            entry.address, found.size, found.etag, entry.size, entry.checksum
        );
        Error::new(Code::PreconditionFailed, path.as_str(), message)
    }

    /// Copies the data to `to`, server-side if both locations are in the same store.
    pub(crate) async fn copy(
        &self,
        to: &BucketLocation,
        content_type: Option<String>,
    ) -> Result<PutResult, DataError> {
        if let Data::At(place) = self.data()?
            && place.is_beside(to)
        {
            self.check_source().await?;
            return Ok(to.store.copy(&place.key, &to.key, None).await?);
        }
        Ok(to.store.write(&to.key, self.source(None).await?, content_type).await?)
    }

    /// Copies the data, or a range of it, into a part of an upload to `to`, server-side if both locations are
    /// in the same store.
    pub(crate) async fn copy_to_part(
        &self,
        range: Option<Range<u64>>,
        to: &BucketLocation,
        part: PartPlace<'_>,
    ) -> Result<PutResult, DataError> {
        if let Data::At(place) = self.data()?
            && place.is_beside(to)
            && self.size() > 0
        {
            self.check_source().await?;
            return Ok(to.store.copy_part(part, &place.key, range.map(ByteRange::from), None).await?);
        }
        Ok(to.store.put_part(part, self.source(range).await?).await?)
    }

    /// Checks the source of a copy that does not read it, unless it cannot have been replaced.
    #[boxed]
    pub async fn check_source(&self) -> Result<(), DataError> {
        let Data::At(place) = self.data()? else { return Ok(()) };
        if self.is_own() {
            return Ok(());
        }
        self.check(&place.store.head(&place.key).await?)
    }

    pub(crate) async fn source(&self, range: Option<Range<u64>>) -> Result<Source, DataError> {
        let length = range.as_ref().map_or(self.size(), |range| range.end - range.start);
        let body = self.read(range).await?;
        Ok(Source::new(body.map_err(|error| io::Error::other(error.to_string())), Some(length)))
    }
}

#[cfg(test)]
mod tests {
    use braid_objects::{MemoryStore, PutOptions, SingleStore};
    use braid_types::{AddressType, Entry, ManualClock, ObjectPath, Time};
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
            content_type: String::new(),
            metadata: std::collections::BTreeMap::new(),
            mtime: Time::from_seconds(SECOND),
        };
        let object = Object { path: ObjectPath::new("a").unwrap(), entry, generation: 1 };
        (ObjectData::new(Arc::new(stores), namespace.into(), object, Bytes::new()), other)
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
        let (stored, _) = stored("0123456789", "s3://one").await;
        replace(&stored, "012345678").await;
        let read = stored.read(None).await;
        assert!(matches!(read, Err(DataError::Store(ObjectError::Damaged { .. }))));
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
        assert!(stored.read(None).await.is_ok());
    }

    #[tokio::test]
    async fn nothing_is_asked_for_the_data_of_an_empty_object() {
        let (mut stored, _) = stored("", "s3://one").await;
        stored.object.entry.address = "s3://one/none".to_owned();
        assert_eq!(stored.read(None).await.unwrap().next().await.unwrap().unwrap(), "");
    }
}
