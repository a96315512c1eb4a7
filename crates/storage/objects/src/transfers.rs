//! The second half of the port: streamed content and multipart uploads.

use std::time::Duration;

use braid_boxed::boxed;

use crate::{Abilities, ByteRange, ObjectError, Page, Presigned, PutOptions, PutResult, Reading, Source};

/// The highest part number, as in S3.
pub const MAX_PART_NUMBER: u16 = 10_000;

/// Transfers of large objects. The rules of [`ObjectStore`](crate::ObjectStore) apply, and also these:
///
/// 1. Memory use does not grow with the content.
/// 2. A failed source or a cancelled call leaves nothing visible to a reader or in a listing of objects.
/// 3. A part replaces any part with the same number. Parts may arrive in any order and concurrently.
/// 4. Completion sets the object's content atomically, deletes unlisted parts and ends the upload.
#[boxed]
pub trait Transfers: Send + Sync {
    /// Returns how content travels from the store to this process.
    fn transport(&self) -> Transport {
        Transport::Plain
    }

    /// Returns what this store can do.
    fn abilities(&self) -> Abilities {
        Abilities::OF_S3
    }

    /// Streams the object, or its `range`.
    ///
    /// # Errors
    /// The same as [`get`](crate::ObjectStore::get).
    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let _ = range;
        Err(unsupported(key, "stream"))
    }

    /// Writes the object from a source.
    ///
    /// # Errors
    /// [`ObjectError::BrokenOff`] if the source fails; [`ObjectError::AlreadyExists`] if `if_absent` is set, and the key is
    /// taken when the source ends.
    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        let _ = (source, options);
        Err(unsupported(key, "stream"))
    }

    /// Copies the object at `from` to `key`, server-side if the store supports that. The copy gets only the bytes: a
    /// lifecycle rule could expire it by its source's tags.
    ///
    /// # Errors
    /// [`ObjectError::NotFound`] names the source. So does [`ObjectError::Changed`], if its ETag is not `if_etag`.
    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let _ = (from, if_etag);
        Err(unsupported(key, "copy"))
    }

    /// Starts a multipart upload and returns its id.
    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        let _ = content_type;
        Err(unsupported(key, "upload in parts"))
    }

    /// Writes a part. The source's length must be known.
    ///
    /// # Errors
    /// [`ObjectError::NoSuchUpload`]; [`ObjectError::BrokenOff`] if the source fails; [`ObjectError::InvalidRequest`] if
    /// the number is not 1 to [`MAX_PART_NUMBER`].
    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        let _ = source;
        Err(unsupported(part.key, "upload in parts"))
    }

    /// Copies the object at `from`, or a range of it, into a part.
    ///
    /// # Errors
    /// Those of [`put_part`](Self::put_part) and [`copy`](Self::copy), and [`ObjectError::InvalidRange`].
    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        let _ = (from, range, if_etag);
        Err(unsupported(part.key, "upload in parts"))
    }

    /// Creates the object from parts, given as ascending numbers with entity tags.
    ///
    /// # Errors
    /// [`ObjectError::NoSuchUpload`], also if it was already completed; [`ObjectError::InvalidPart`] if a
    /// part is missing, has another tag or is out of order, or if S3 finds a part other than the last smaller
    /// than 5 MiB.
    async fn complete_upload(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
    ) -> Result<PutResult, ObjectError> {
        self.complete_upload_with(key, upload, parts, false).await
    }

    /// Completes an upload like [`complete_upload`](Self::complete_upload), with `if_absent` only if the key does not exist.
    ///
    /// # Errors
    /// Also [`ObjectError::AlreadyExists`].
    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let _ = (upload, parts, if_absent);
        Err(unsupported(key, "upload in parts"))
    }

    /// Aborts an upload and deletes its parts. Succeeds if the upload does not exist.
    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        let _ = upload;
        Err(unsupported(key, "upload in parts"))
    }

    /// Lists the parts of an upload with numbers above `after`, in order, at most `limit` (and at most
    /// [`MAX_PAGE`](crate::MAX_PAGE)) of them.
    ///
    /// # Errors
    /// [`ObjectError::NoSuchUpload`].
    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let _ = (upload, after, limit);
        Err(unsupported(key, "upload in parts"))
    }

    /// Lists the first [`MAX_PAGE`](crate::MAX_PAGE) uploads in progress whose keys start with `prefix` and
    /// are greater than `after`, in key order.
    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        let _ = after;
        Err(unsupported(prefix, "list uploads of"))
    }

    /// Returns a URL with which anyone may write the part for `ttl`, counted in whole seconds. With `length`,
    /// the part must have that size.
    ///
    /// # Errors
    /// [`ObjectError::InvalidRequest`] if `ttl` is under a second or over
    /// [`MAX_PRESIGN_TTL`](crate::MAX_PRESIGN_TTL), or the part number is invalid. The upload need not exist.
    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        let _ = (ttl, length);
        Err(unsupported(part.key, "upload in parts"))
    }
}

/// How content travels from a store to this process, which decides whether it can change unnoticed on the way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// Nothing protects it.
    Plain,
    /// TLS protects it.
    Tls,
    /// The store is in this process, and checks each block that it reads from its disk.
    Local,
}

/// The destination of a part of an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PartPlace<'a> {
    /// The key of the upload.
    pub key: &'a str,
    /// The upload's id.
    pub upload: &'a str,
    /// The part's number, 1 to [`MAX_PART_NUMBER`].
    pub number: u16,
}

impl<'a> PartPlace<'a> {
    /// Returns the same part with another object key.
    pub(crate) fn at(self, key: &'a str) -> Self {
        Self { key, ..self }
    }

    /// Rejects an invalid part number.
    pub(crate) fn check(&self) -> Result<(), ObjectError> {
        crate::check_key(self.key)?;
        if (1..=MAX_PART_NUMBER).contains(&self.number) {
            return Ok(());
        }
        let rule = format!("the part number must be 1 to {MAX_PART_NUMBER}, not {}", self.number);
        Err(ObjectError::InvalidRequest { key: self.key.to_owned(), rule })
    }
}

/// A part that was uploaded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartMeta {
    /// Its number.
    pub number: u16,
    /// Its length in bytes.
    pub size: u64,
    /// Its entity tag, without quotes.
    pub etag: String,
    /// Upload time, in seconds since 1970.
    pub last_modified: i64,
}

/// A page of an upload's parts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartPage {
    /// The parts, by number.
    pub parts: Vec<PartMeta>,
    /// Whether there are more after them.
    pub more: bool,
}

/// An upload that is neither completed nor aborted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadMeta {
    /// The key of the upload.
    pub key: String,
    /// The upload's id.
    pub upload: String,
    /// Start time, in seconds since 1970.
    pub started: i64,
}

/// Refuses the source of a copy if it does not have the expected ETag.
pub(crate) fn check_source(from: &str, etag: &str, if_etag: Option<&str>) -> Result<(), ObjectError> {
    if if_etag.is_none_or(|expected| expected == etag) {
        return Ok(());
    }
    Err(ObjectError::Changed { key: from.to_owned(), found: Some(etag.to_owned()) })
}

fn unsupported(key: &str, what: &str) -> ObjectError {
    ObjectError::Unsupported { key: key.to_owned(), what: what.to_owned() }
}
