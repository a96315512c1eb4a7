//! The object store port: its operations and the guarantees of every implementation.

use std::time::Duration;

use braid_boxed::boxed;
use braid_types::Deletions;
use braid_types::integrity::looks_like_etag;
use bytes::Bytes;
use futures::future::join_all;

use crate::{BucketRetention, ByteRange, Leftover, ObjectError, Transfers};

/// Maximum key length in bytes of UTF-8, as in S3.
pub const MAX_KEY_BYTES: usize = 1024;

/// Maximum number of objects in one page of a listing, as in S3.
pub const MAX_PAGE: usize = 1000;

/// Maximum number of objects that one request deletes, as in S3.
pub const MAX_DELETIONS: usize = 1000;

/// Number of concurrent requests that each delete one object.
const DELETED_AT_ONCE: usize = 32;

/// Maximum lifetime of a presigned URL, as in S3.
pub const MAX_PRESIGN_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// A key that is never written. A "not found" response for it shows that the store is reachable.
pub(crate) const ABSENT_KEY: &str = "_braid/ready";

/// One bucket of one object store, or the part of it under a key prefix.
///
/// Keys are 1 to [`MAX_KEY_BYTES`] bytes of UTF-8, passed and returned without the prefix. Any character is
/// allowed, except that Azure refuses keys that it would change, and `a` and `a/b` are unrelated objects. Every implementation guarantees the following, which the
/// conformance suite checks:
///
/// 1. `put` is atomic and returns when the object is durable. A reader sees either the whole new object or,
///    before that, the whole old one.
/// 2. Of any number of concurrent `put`s of one absent key with `if_absent`, exactly one succeeds.
/// 3. `delete` of an absent key succeeds.
/// 4. `list` returns keys in byte order, and each page ends after the one before.
/// 5. A presigned URL allows the signed request and nothing else, until it expires.
/// 6. Every error names its key and says whether the write may have happened.
/// 7. Every write returns an entity tag.
///
/// No method has a default: a wrapper that inherited one would bypass what its store does in that place.
#[boxed]
pub trait ObjectStore: Transfers + Send + Sync + std::fmt::Debug + 'static {
    /// Writes the whole object.
    ///
    /// # Errors
    /// [`ObjectError::AlreadyExists`] if the key was taken and `if_absent` is set.
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError>;

    /// Reads the object, or its `range` (clipped to the object's end).
    ///
    /// # Errors
    /// [`ObjectError::NotFound`]; [`ObjectError::InvalidRange`] if the range contains no byte of the object,
    /// which holds for every range of an empty object.
    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError>;

    /// Returns the object's metadata.
    ///
    /// # Errors
    /// [`ObjectError::NotFound`].
    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError>;

    /// Deletes the object if it exists. An earlier attempt may still arrive, which only [`delete_many`](Self::delete_many) tells.
    async fn delete(&self, key: &str) -> Result<(), ObjectError>;

    /// Deletes objects, in as few requests as the store allows. One that cannot be deleted does not stop the others.
    ///
    /// # Errors
    /// If the whole store fails. Each of the objects may or may not have been deleted, or may still be.
    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError>;

    /// Removes all that the store has of exactly these keys: objects, noncurrent versions, delete markers and unfinished
    /// uploads. It bypasses no lock; a version that must stay is hidden by a delete marker. Then it looks again, and returns
    /// the [`leftovers`](Self::leftovers).
    ///
    /// S3 can take a few requests for each key, and takes fewest for neighbouring keys. The local store may rewrite its index
    /// once in each call, so it is best given many keys at once.
    ///
    /// # Errors
    /// Any failure but a refusal. Any part of the work may be done, and another call does the rest.
    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError>;

    /// Returns one entry for each of these keys of which the store has or may have content, in byte order. Changes nothing.
    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError>;

    /// Lists the keys that start with `prefix` and have an object or a noncurrent version, in byte order and in memory. If
    /// versions may not be listed, these are the keys of objects, and [`leftovers`](Self::leftovers) reports that doubt for any key.
    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError>;

    /// Reads the bucket's settings for versions and replicas.
    async fn retention(&self) -> Result<BucketRetention, ObjectError>;

    /// Lists objects whose keys start with `prefix` and are greater than `after`, at most `limit` (and at
    /// most [`MAX_PAGE`]) of them. A page may be shorter than its limit; only `next: None` marks the last
    /// page.
    ///
    /// # Errors
    /// [`ObjectError::Damaged`] if a foreign store's page does not advance.
    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError>;

    /// Lists all objects whose keys start with `prefix`, in memory. Unlike pages of [`list`](Self::list), this is
    /// complete on a foreign store that breaks rule 4.
    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError>;

    /// Checks that the bucket exists and is accessible.
    ///
    /// # Errors
    /// [`ObjectError::InvalidRequest`] if there is no such bucket.
    async fn reach(&self) -> Result<(), ObjectError>;

    /// Finds out how the bucket treats writes now. May write and then delete an object whose key starts with `prefix`.
    async fn probe(&self, prefix: &str) -> Result<Behaviour, ObjectError>;

    /// Returns a URL with which anyone may read the object for `ttl`, counted in whole seconds.
    ///
    /// # Errors
    /// [`ObjectError::InvalidRequest`] if `ttl` is under a second or over [`MAX_PRESIGN_TTL`]. The object need
    /// not exist.
    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError>;

    /// Returns a URL with which anyone may write the object for `ttl`, counted in whole seconds, under the
    /// given conditions.
    ///
    /// # Errors
    /// [`ObjectError::InvalidRequest`] if `ttl` is under a second or over [`MAX_PRESIGN_TTL`].
    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError>;
}

/// Does the work of [`ObjectStore::list_all`] for a store that keeps rule 4.
pub(crate) async fn list_pages(
    store: &dyn ObjectStore,
    prefix: &str,
) -> Result<Vec<ObjectMeta>, ObjectError> {
    let (mut objects, mut after) = (Vec::new(), None);
    loop {
        let mut page = store.list(prefix, after.as_deref(), MAX_PAGE).await?;
        objects.append(&mut page.items);
        after = page.next;
        if after.is_none() {
            return Ok(objects);
        }
    }
}

/// Does the work of [`ObjectStore::delete_many`] for a store whose [`delete`](ObjectStore::delete) makes one attempt.
pub(crate) async fn delete_singly(
    store: &dyn ObjectStore,
    keys: &[String],
) -> Result<Deletions<ObjectError>, ObjectError> {
    delete_each(keys, |key| async move {
        let failed = store.delete(key).await.err();
        Deletions {
            is_unsettled: failed.as_ref().is_some_and(ObjectError::may_have_happened),
            failed: Vec::from_iter(failed),
        }
    })
    .await
}

/// Does the work of [`ObjectStore::delete_many`] with a request for each key. None is left in flight after a failure.
pub(crate) async fn delete_each<'k, F: Future<Output = Deletions<ObjectError>>>(
    keys: &'k [String],
    delete: impl Fn(&'k str) -> F,
) -> Result<Deletions<ObjectError>, ObjectError> {
    let mut all = Deletions::default();
    for keys in keys.chunks(DELETED_AT_ONCE) {
        let earlier = all.failed.len();
        let deletions: Vec<_> = keys.iter().map(|key| delete(key)).collect();
        join_all(deletions).await.into_iter().for_each(|one| all.add(one));
        // So many transient failures in a row are the store's, and not those of some keys.
        if all.failed[earlier..].iter().filter(|error| error.is_retryable()).count() == DELETED_AT_ONCE {
            return Err(all.failed.swap_remove(earlier));
        }
    }
    Ok(all)
}

/// What a bucket does differently from a plain one. Its owner can change that at any time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Behaviour {
    /// It breaks rule 2 of [`ObjectStore`]: a write with `if_absent` replaces an object, or is not supported.
    pub ignores_conditions: bool,
    /// It keeps deleted objects as noncurrent versions.
    pub keeps_versions: bool,
    /// It refuses content without a checksum, as a bucket with Object Lock does.
    pub needs_checksums: bool,
}

/// Options of a write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PutOptions {
    /// Write only if the key does not exist.
    pub if_absent: bool,
    /// The object's media type.
    pub content_type: Option<String>,
    /// Whether the object is a file of a tree. Without TLS, only those may be sent with a CRC in place of a signed hash.
    pub is_tree_file: bool,
}

impl PutOptions {
    /// Returns options for a write that must not overwrite an object.
    #[must_use]
    pub fn if_absent() -> Self {
        Self { if_absent: true, ..Self::default() }
    }
}

/// The result of a write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PutResult {
    /// The object's entity tag, without quotes.
    pub etag: String,
}

/// An object's metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectMeta {
    /// Its key.
    pub key: String,
    /// Its length in bytes.
    pub size: u64,
    /// Its entity tag, without quotes. Not always a checksum of the content.
    pub etag: String,
    /// The store's own ETag, if `etag` is a checksum that the store keeps beside it. It changes with every write, whereas
    /// a foreign writer may have claimed any checksum.
    pub write_tag: Option<String>,
    /// Time of the last write, in seconds since 1970.
    pub last_modified: i64,
    /// Its media type; S3 listings omit it.
    pub content_type: Option<String>,
}

impl ObjectMeta {
    /// Returns the tag that only the store can have given it. An import records this one.
    #[must_use]
    pub fn store_etag(&self) -> &str {
        self.write_tag.as_deref().unwrap_or(&self.etag)
    }

    /// Returns the tag to compare with a recorded checksum. A checksum beside a write tag always has the form of S3's ETags.
    #[must_use]
    pub fn etag_for(&self, checksum: &str) -> &str {
        if looks_like_etag(checksum) { &self.etag } else { self.store_etag() }
    }
}

/// A page of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// The items, in order.
    pub items: Vec<T>,
    /// The value of `after` for the next page; `None` on the last page.
    pub next: Option<String>,
}

impl<T> Page<T> {
    /// Builds a page from the first `limit` items of `found`, which is ordered by `key`.
    pub fn of(found: impl Iterator<Item = T>, limit: usize, key: impl Fn(&T) -> &str) -> Self {
        let limit = limit.max(1);
        let mut items: Vec<T> = found.take(limit + 1).collect();
        let more = items.len() > limit;
        items.truncate(limit);
        let next = items.last().filter(|_| more).map(|last| key(last).to_owned());
        Self { items, next }
    }
}

/// Response header overrides for a presigned GET.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PresignGetOptions {
    /// Media type to return instead of the object's own.
    pub content_type: Option<String>,
    /// Name under which a browser saves the object (`Content-Disposition: attachment`).
    pub download_name: Option<String>,
}

/// Constraints on a presigned PUT. All but the length require the request to carry headers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PresignPutOptions {
    /// The media type that must be sent.
    pub content_type: Option<String>,
    /// The length that must be sent.
    pub content_length: Option<u64>,
    /// Write only if the key does not exist.
    pub if_absent: bool,
}

/// A request that anyone may send until it expires.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Presigned {
    /// The URL.
    pub url: String,
    /// The HTTP method, `GET` or `PUT`.
    pub method: String,
    /// Headers that must be sent as they are (`host` and `content-length`, which every HTTP client sends by
    /// itself, are left out).
    pub headers: Vec<(String, String)>,
    /// Expiry time in seconds since 1970; may be earlier than requested.
    pub expires_at: i64,
}

/// Rejects a key that no store accepts.
///
/// # Errors
/// [`ObjectError::InvalidKey`].
pub fn check_key(key: &str) -> Result<(), ObjectError> {
    if key.is_empty() {
        return Err(ObjectError::InvalidKey {
            key: key.to_owned(),
            rule: "a key must not be empty".to_owned(),
        });
    }
    if key.len() > MAX_KEY_BYTES {
        let rule = format!("a key can have at most {MAX_KEY_BYTES} bytes, not {}", key.len());
        return Err(ObjectError::InvalidKey { key: key.to_owned(), rule });
    }
    Ok(())
}

/// Validates the lifetime of a presigned URL and returns it in whole seconds.
///
/// # Errors
/// [`ObjectError::InvalidRequest`] if that is zero or more than [`MAX_PRESIGN_TTL`].
pub(crate) fn check_ttl(key: &str, ttl: Duration) -> Result<u32, ObjectError> {
    let allowed = Duration::from_secs(1)..=MAX_PRESIGN_TTL;
    if !allowed.contains(&ttl) {
        let rule = format!("a presigned URL must expire in 1 to {} seconds", MAX_PRESIGN_TTL.as_secs());
        return Err(ObjectError::InvalidRequest { key: key.to_owned(), rule });
    }
    Ok(u32::try_from(ttl.as_secs()).expect("a week of seconds fits"))
}
