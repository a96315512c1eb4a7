//! The store: opening, reading, writing.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;

use braid_boxed::boxed;
use braid_types::Clock;
use bytes::Bytes;
use parking_lot::Mutex;

use super::change::{self as put, Answer, BucketAndKey, Change, Condition};
use super::content::Content;
use super::disk::DiskFiles;
use super::error::{LocalError, OpenError};
use super::files::Files;
use super::in_memory::InMemory;
use super::index::{Index, Snapshot};
use super::listing::{self, Listed, ListingQuery};
use super::pins::Pins;
use super::record::{Attributes, FileId, StoredObject};
use super::remover::Remover;
use super::small;
use super::sweep;
use super::upload::{Upload, Written};
use super::writer::Writer;
use crate::{MAX_PAGE, ObjectError, Page, check_key};

/// Objects on a local disk. Acknowledged writes survive a crash of the process or the machine.
#[derive(Debug)]
pub struct LocalStore {
    files: Arc<dyn Files>,
    pub(super) index: Arc<Index>,
    pub(super) pins: Arc<Pins>,
    clock: Arc<dyn Clock>,
    small: usize,
    boot: u64,
    next_number: AtomicU64,
    /// Present until the store is dropped.
    writer: Option<Writer>,
    stop: Arc<AtomicBool>,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

impl LocalStore {
    /// Opens or creates the store in the folder `root`. Only one process can have it open at a time. Blocks
    /// until it is open; leftovers of an earlier process are removed in the background.
    ///
    /// # Errors
    /// [`OpenError`] if the disk fails, or another process has the store open.
    pub fn open(root: &Path, clock: Arc<dyn Clock>) -> Result<Arc<Self>, OpenError> {
        Self::open_in(Arc::new(DiskFiles::open(root)?), clock, small::MAX_BYTES)
    }

    /// Like [`Self::open`], but gives small objects files too. They take longer to write, and deleting one leaves none of its
    /// bytes in the index.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn open_with_files_only(root: &Path, clock: Arc<dyn Clock>) -> Result<Arc<Self>, OpenError> {
        Self::open_in(Arc::new(DiskFiles::open(root)?), clock, 0)
    }

    /// Creates a store in memory.
    ///
    /// # Errors
    /// [`OpenError`] if no thread can be started.
    pub fn in_memory(clock: Arc<dyn Clock>) -> Result<Arc<Self>, OpenError> {
        Self::open_in(Arc::new(InMemory::default()), clock, small::MAX_BYTES)
    }

    /// Opens the store on `files`. The content of objects of at most `small` bytes is stored in the index.
    pub(crate) fn open_in(
        files: Arc<dyn Files>,
        clock: Arc<dyn Clock>,
        small: usize,
    ) -> Result<Arc<Self>, OpenError> {
        for dir in ["tmp".to_owned(), "content".to_owned()].into_iter().chain(sweep::shards()) {
            files.create_dir(&dir)?;
        }
        files.sync_dir("content")?;
        let (index, boot) = Index::open(Arc::clone(&files))?;
        files.sync_dir("")?;
        let index = Arc::new(index);
        let stop = Arc::new(AtomicBool::new(false));
        let remover = Remover::new(Arc::clone(&files), Arc::clone(&index), boot, Arc::clone(&stop));
        let (pins, remover) = Pins::start(remover)?;
        let (writer, index_thread) = Writer::start(Arc::clone(&index), Arc::clone(&pins))?;
        Ok(Arc::new(Self {
            files,
            index,
            pins,
            clock,
            small,
            boot,
            next_number: AtomicU64::new(0),
            writer: Some(writer),
            stop,
            threads: Mutex::new(vec![index_thread, remover]),
        }))
    }

    /// Waits until all unreferenced files without readers are removed: leftovers of earlier processes, and
    /// content replaced or deleted so far.
    #[boxed]
    pub async fn settled(&self) {
        self.pins.settled().await;
    }

    /// Starts writing content for an object at `key`.
    pub fn upload(&self, key: &str) -> Result<Upload, ObjectError> {
        self.begin_upload(key, self.small)
    }

    /// Starts writing content for a part of an object at `key`.
    pub fn upload_part(&self, key: &str) -> Result<Upload, ObjectError> {
        self.begin_upload(key, 0).map(Upload::with_crc64)
    }

    fn begin_upload(&self, key: &str, small: usize) -> Result<Upload, ObjectError> {
        check_key(key)?;
        let file = FileId { boot: self.boot, number: self.number() };
        Ok(Upload::begin(key, Arc::clone(&self.files), file, self.pins.guard(file), small))
    }

    /// Stores content as an object if `condition` holds. Returns its entity tag.
    #[boxed]
    pub async fn put(
        &self,
        bucket: &str,
        key: &str,
        written: Written,
        attributes: Attributes,
        condition: Condition,
    ) -> Result<String, LocalError> {
        let (size, etag) = (written.size(), written.etag());
        let content = match (written.small, written.guard) {
            (Some(small), _) => put::Content::Small(small),
            (None, Some(file)) => put::Content::File(file),
            (None, None) => put::Content::Empty,
        };
        let object = StoredObject {
            size,
            etag,
            modified: self.now(),
            attributes,
            is_small: matches!(content, put::Content::Small(_)),
            content: written.segment.into_iter().collect(),
        };
        let etag = object.etag.clone();
        let place = place(bucket, key);
        self.change(Change::Put { place, object, condition, content }).await?;
        Ok(etag)
    }

    /// Returns an object's metadata. This is one index lookup, usually in memory, and so cheaper than handing
    /// off to another thread.
    pub fn object(&self, bucket: &str, key: &str) -> Result<StoredObject, ObjectError> {
        check_key(key)?;
        let found = self.index.read(|snapshot| snapshot.object(bucket, key));
        let found = found.map_err(|error| unreadable(key, error.to_string()))?;
        found.ok_or_else(|| ObjectError::NotFound { key: key.to_owned() })
    }

    /// Opens an object for reading, with one index lookup.
    pub fn content(&self, bucket: &str, key: &str) -> Result<Content, ObjectError> {
        check_key(key)?;
        let at = place(bucket, key);
        let pinned = self.pins.pin(|| self.index.read(|snapshot| with_content(snapshot, &at)));
        let (found, pinned) = pinned.map_err(|error| unreadable(key, error.to_string()))?;
        let (object, small) = found.ok_or_else(|| ObjectError::NotFound { key: key.to_owned() })?;
        Ok(Content::new(key, object, small, Arc::clone(&self.files), pinned))
    }

    /// Deletes an object if `condition` holds.
    #[boxed]
    pub async fn delete(&self, bucket: &str, key: &str, condition: Condition) -> Result<(), LocalError> {
        check_key(key)?;
        self.change(Change::Delete { place: place(bucket, key), condition }).await?;
        Ok(())
    }

    /// Lists a bucket.
    #[boxed]
    pub async fn list(&self, bucket: &str, mut query: ListingQuery) -> Result<Page<Listed>, ObjectError> {
        query.limit = query.limit.clamp(1, MAX_PAGE);
        let (limit, prefix, bucket) = (query.limit, query.prefix.clone(), bucket.to_owned());
        let lines = self.look(&prefix, move |snapshot| listing::list(snapshot, &bucket, &query)).await?;
        Ok(Page::of(lines.into_iter(), limit, Listed::name))
    }

    /// Returns the names of all non-empty buckets.
    #[boxed]
    pub async fn buckets(&self) -> Result<Vec<String>, ObjectError> {
        self.look("", listing::buckets).await
    }

    /// Returns whether a bucket has objects, with one index lookup for each bucket.
    pub(super) fn has_bucket(&self, bucket: &str) -> Result<bool, ObjectError> {
        let names =
            self.index.read(listing::buckets).map_err(|error| unreadable(bucket, error.to_string()))?;
        Ok(names.iter().any(|name| name == bucket))
    }

    /// Returns the current time, in seconds since 1970.
    pub fn now(&self) -> i64 {
        self.clock.now().seconds
    }

    pub(crate) fn clock(&self) -> &Arc<dyn Clock> {
        &self.clock
    }

    /// Sweeps once more, on this thread.
    #[cfg(test)]
    pub(super) fn sweep_now(&self) {
        sweep::sweep(&*self.files, &self.index, self.boot, &AtomicBool::new(false));
    }

    /// Returns an upload id that is unique over the life of this store.
    pub(super) fn upload_id(&self) -> String {
        FileId { boot: self.boot, number: self.number() }.to_string()
    }

    pub(super) async fn change(&self, change: Change) -> Answer {
        let writer = self.writer.as_ref().expect("the writer is there until the store is dropped");
        writer.change(change).await
    }

    /// Reads a snapshot of the index for a request about `key`.
    pub(super) async fn look<T: Send + 'static>(
        &self,
        key: &str,
        look: impl FnOnce(&Snapshot) -> Result<T, redb::Error> + Send + 'static,
    ) -> Result<T, ObjectError> {
        let index = Arc::clone(&self.index);
        blocking(key, move || index.read(look)).await
    }

    fn number(&self) -> u64 {
        self.next_number.fetch_add(1, Ordering::Relaxed)
    }
}

impl Drop for LocalStore {
    /// Joins the threads, so that the store can be reopened immediately.
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        self.writer = None;
        self.pins.close();
        for thread in self.threads.lock().drain(..) {
            // A panic in the thread has already been reported.
            let _ = thread.join();
        }
    }
}

pub(super) fn place(bucket: &str, key: &str) -> BucketAndKey {
    BucketAndKey { bucket: bucket.to_owned(), key: key.to_owned() }
}

type StoredObjectLookup = Option<(StoredObject, Option<Bytes>)>;

/// Looks up an object, with its content if it is small, or else its content files.
fn with_content(
    snapshot: &Snapshot,
    at: &BucketAndKey,
) -> Result<(StoredObjectLookup, Vec<FileId>), redb::Error> {
    let Some(object) = snapshot.object(&at.bucket, &at.key)? else {
        return Ok((None, Vec::new()));
    };
    let small = object.is_small.then(|| snapshot.small(&at.bucket, &at.key)).transpose()?;
    let files = object.content.iter().map(|segment| segment.file).collect();
    Ok((Some((object, small)), files))
}

async fn blocking<T: Send + 'static>(
    key: &str,
    look: impl FnOnce() -> Result<T, redb::Error> + Send + 'static,
) -> Result<T, ObjectError> {
    let done = tokio::task::spawn_blocking(look).await;
    let done = done.map_err(|error| unreadable(key, error.to_string()))?;
    done.map_err(|error| unreadable(key, error.to_string()))
}

fn unreadable(key: &str, reason: String) -> ObjectError {
    ObjectError::Io { key: key.to_owned(), reason }
}
