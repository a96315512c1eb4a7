//! A file of a table that was opened with its keys. Files are read, listed and created, but never replaced.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{DataError, StoredData};
use braid_catalog::RepositoryRecord;
use braid_objects::{
    ByteRange, ByteStream, MAX_PAGE, ObjectError, ObjectMeta, ObjectStore, Page, PartBuffer, PartPlace,
    PutOptions, Source,
};
use braid_service::extend::{DataLocation, abort_upload};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use crate::claims::is_table_file_claimed;
use crate::messages::FileAccess;
use crate::reach::{Reach, SearchDepth};

/// Maximum size of a file that is written in one request to the store.
const BUFFERED_BYTES: u64 = 8 << 20;
/// Maximum size of a new manifest that is kept in memory for the commit that names it.
const CACHED_BYTES: usize = 1 << 20;

/// A file of a table, or a prefix of files.
pub struct TableObject {
    store: Arc<dyn ObjectStore>,
    key: String,
    uri: String,
    access: FileAccess,
    reach: Box<Reach>,
}

impl TableObject {
    /// Opens a URI in one of the table's locations.
    pub(super) async fn open(reach: Reach, uri: String, access: FileAccess) -> Result<Self> {
        let DataLocation { store, key } = reach.files.locate(reach.namespace(), &uri)?;
        let file = Self { store, key, uri, access, reach: Box::new(reach) };
        if access == FileAccess::Read {
            file.check_readable().await?;
        }
        Ok(file)
    }

    pub(super) fn into_repository(self) -> RepositoryRecord {
        self.reach.repository
    }

    async fn check_readable(&self) -> Result<()> {
        let Self { uri, reach, .. } = self;
        let beyond = reach.beyond(vec![uri.clone()], SearchDepth::Quick).await?;
        if beyond.is_empty() {
            return Ok(());
        }
        // Writers ask for each file before they create it.
        if reach.files.tombstone(reach.namespace(), uri).is_none() && !self.exists().await? {
            return Err(Error::new(Code::ObjectNotFound, uri, format!("there is no file '{uri}'")));
        }
        if reach.beyond(beyond, SearchDepth::Full).await?.is_empty() {
            return Ok(());
        }
        let message = format!(
            "'{uri}' is not a file of '{}' at '{}': load the table again",
            reach.path, reach.reference
        );
        Err(Error::new(Code::PermissionDenied, uri, message))
    }

    /// Checks a file that the object store does not have.
    ///
    /// # Errors
    /// `data_not_found` if its table is known to name it, at the ref of the keys that opened it.
    #[boxed]
    pub async fn check_absent(&self) -> Result<()> {
        if self.reach.is_needed(&self.uri).await? { Err(self.lost()) } else { Ok(()) }
    }

    /// Refuses to write a file in place of a lost one, because every ref that has the old file would read the new.
    #[boxed]
    pub async fn check_new(&self) -> Result<()> {
        let Self { uri, key, reach, .. } = self;
        if reach.folder.is_reserved(key) {
            let message =
                format!("the name '{uri}' is reserved for the files that Braid writes: choose another");
            return Err(Error::new(Code::PermissionDenied, uri, message));
        }
        self.refuse_erased()?;
        let is_taken = is_table_file_claimed(&reach.catalog, &reach.repository.id, key).await?
            || reach.is_needed(uri).await?;
        // The write itself cannot replace a file that exists.
        if is_taken && !self.exists().await? { Err(self.lost()) } else { Ok(()) }
    }

    /// Refuses a file that was erased. Its name is never free again.
    pub fn refuse_erased(&self) -> Result<()> {
        self.reach.files.refuse_erased_file(self.reach.namespace(), &self.uri)
    }

    fn lost(&self) -> Error {
        StoredData::lost_file(&self.uri, &self.reach.path)
    }

    async fn exists(&self) -> Result<bool> {
        match self.store.head(&self.key).await {
            Ok(_) => Ok(true),
            Err(ObjectError::NotFound { .. }) => Ok(false),
            Err(error) => Err(error.about(&self.uri)),
        }
    }

    /// Returns its size, time and entity tag.
    ///
    /// The response to HEAD has no room for a message. So an erased file has the size that its table records, and a reader
    /// goes on to the request that tells it why it fails.
    #[boxed]
    pub async fn head(&self) -> Result<ObjectMeta, DataError> {
        let Self { key, uri, reach, .. } = self;
        let store = self.opened_for(FileAccess::Read)?;
        let Some(tombstone) = reach.files.tombstone(reach.namespace(), uri) else {
            return Ok(store.head(key).await?);
        };
        let erased = || DataError::Refused(tombstone.error(uri));
        let size =
            reach.files.erased_size(reach.namespace(), reach.loaded.as_ref().ok_or_else(erased)?, uri).await;
        Ok(ObjectMeta {
            key: key.clone(),
            size: size.map_err(DataError::Refused)?.ok_or_else(erased)?,
            etag: tombstone.erasure.to_string(),
            write_tag: None,
            last_modified: tombstone.time.seconds,
            content_type: None,
        })
    }

    /// Streams it, or a range of it.
    #[boxed]
    pub async fn read(
        &self,
        range: Option<ByteRange>,
    ) -> Result<(ObjectMeta, ByteStream<ObjectError>), DataError> {
        let store = Arc::clone(self.opened_for(FileAccess::Read)?);
        self.refuse_erased().map_err(DataError::Refused)?;
        let (found, body) = StoredData::stream_file(store, &self.key, range).await?;
        self.reach
            .files
            .refuse_erased_import(self.reach.namespace(), &self.uri, &found)
            .map_err(DataError::Refused)?;
        Ok((found, body))
    }

    /// Lists the files in reach that have it as their prefix. Keys and `after` are what follows the prefix.
    #[boxed]
    pub async fn list(&self, after: Option<&str>, limit: usize) -> Result<Page<ObjectMeta>, DataError> {
        let store = self.opened_for(FileAccess::List)?;
        let mut after = after.map(|after| [&self.key, after].concat());
        let asked = if self.reach.is_limited { MAX_PAGE } else { limit };
        loop {
            let page = store.list(&self.key, after.as_deref(), asked).await?;
            let mut items = self.in_reach(page.items).await.map_err(DataError::Refused)?;
            // A page ends at a file in reach, because its token shows that name.
            if items.is_empty() && page.next.is_some() {
                after = page.next;
                continue;
            }
            let has_more = page.next.is_some() || items.len() > limit;
            items.truncate(limit);
            let next = items.last().filter(|_| has_more).map(|last| last.key.clone());
            return Ok(Page { items, next });
        }
    }

    /// Returns the listed files that are in reach, without the prefix in their keys.
    async fn in_reach(&self, mut files: Vec<ObjectMeta>) -> Result<Vec<ObjectMeta>> {
        for file in &mut files {
            file.key = file.key.strip_prefix(&self.key).unwrap_or_default().to_owned();
        }
        let uri = |file: &ObjectMeta| format!("{}{}", self.uri, file.key);
        let uris = files.iter().map(uri).collect();
        let hidden: HashSet<_> = self.reach.beyond(uris, SearchDepth::Full).await?.into_iter().collect();
        files.retain(|file| !hidden.contains(&uri(file)));
        Ok(files)
    }

    /// Writes it from a source of known length. Returns its entity tag.
    ///
    /// # Errors
    /// [`ObjectError::AlreadyExists`]: every branch that has a file relies on its content.
    #[boxed]
    pub async fn write(&self, source: Source) -> Result<String, DataError> {
        if let Some(length) = source.length().filter(|length| *length <= BUFFERED_BYTES) {
            self.reach.files.require_conditions(self.reach.namespace()).await.map_err(DataError::Refused)?;
            let (mut chunks, mut buffer) =
                (source.into_chunks_for(&self.key), PartBuffer::new(&self.key, length as usize));
            while let Some(chunk) = chunks.try_next().await? {
                buffer.push(&chunk).await?;
            }
            let content = buffer.take().await?;
            let etag = self.put(content.clone()).await?;
            if self.key.contains("/metadata/") && self.key.ends_with(".avro") && content.len() <= CACHED_BYTES
            {
                // The buffer goes back to its pool.
                self.reach.files.cached.insert(self.uri.clone(), Bytes::copy_from_slice(&content));
            }
            return self.claimed(etag).await;
        }
        // Only an upload in parts lets the check come after a slow transfer.
        let upload = self.start_upload().await?;
        let written =
            async { self.complete_upload(&upload, &[(1, self.put_part(&upload, 1, source).await?)]).await };
        let written = written.await;
        if written.is_err() {
            self.abort_upload(&upload).await.ok();
        }
        written
    }

    /// The claim follows the write, which proves that the content is the writer's.
    async fn claimed(&self, etag: String) -> Result<String, DataError> {
        self.reach.claim(&self.key).await.map(|()| etag).map_err(DataError::Refused)
    }

    async fn put(&self, content: Bytes) -> Result<String, ObjectError> {
        match self.writable()?.put(&self.key, content.clone(), PutOptions::if_absent()).await {
            Err(exists @ ObjectError::AlreadyExists { .. }) => {
                // A client repeats a write whose answer it did not get.
                let found = self.store.head(&self.key).await?;
                let is_same =
                    found.size == content.len() as u64 && self.store.get(&self.key, None).await? == content;
                if is_same { Ok(found.etag) } else { Err(exists) }
            }
            written => Ok(written?.etag),
        }
    }

    /// Starts an upload in parts, and returns its id.
    #[boxed]
    pub async fn start_upload(&self) -> Result<String, ObjectError> {
        self.writable()?.start_upload(&self.key, None).await
    }

    /// Writes a part, and returns its entity tag.
    #[boxed]
    pub async fn put_part(&self, upload: &str, number: u16, source: Source) -> Result<String, ObjectError> {
        Ok(self.writable()?.put_part(PartPlace { key: &self.key, upload, number }, source).await?.etag)
    }

    /// Creates it from parts, unless it exists. Returns its entity tag.
    #[boxed]
    pub async fn complete_upload(&self, upload: &str, parts: &[(u16, String)]) -> Result<String, DataError> {
        self.refuse_erased().map_err(DataError::Refused)?;
        if self.exists().await.map_err(DataError::Refused)? {
            return Err(ObjectError::AlreadyExists { key: self.key.clone() }.into());
        }
        let store = self.writable()?;
        // Another writer may complete the same file meanwhile. Not every store takes the condition.
        let completed = match store.complete_upload_with(&self.key, upload, parts, true).await {
            Err(ObjectError::Unsupported { .. }) => store.complete_upload(&self.key, upload, parts).await,
            completed => completed,
        };
        let etag = match completed {
            // The store's client repeats a completion whose answer was lost.
            Err(gone @ ObjectError::NoSuchUpload { .. }) => {
                self.store.head(&self.key).await.map_err(|_| gone)?.etag
            }
            completed => completed?.etag,
        };
        self.claimed(etag).await
    }

    /// Ends an upload, and deletes its parts.
    #[boxed]
    pub async fn abort_upload(&self, upload: &str) -> Result<(), ObjectError> {
        abort_upload(self.writable()?, &self.key, upload).await
    }

    fn writable(&self) -> Result<&dyn ObjectStore, ObjectError> {
        Ok(&**self.opened_for(FileAccess::Write)?)
    }

    fn opened_for(&self, access: FileAccess) -> Result<&Arc<dyn ObjectStore>, ObjectError> {
        let denied = || ObjectError::Denied {
            key: self.key.clone(),
            reason: "it was opened for another use".to_owned(),
        };
        (self.access == access).then_some(&self.store).ok_or_else(denied)
    }
}
