//! An in-memory object store, for tests and for processes that persist nothing.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Clock, Deletions};
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};
use parking_lot::RwLock;

use crate::port::{check_ttl, delete_singly, list_pages};
use crate::transfers::check_source;
use crate::{
    Behaviour, BucketRetention, ByteRange, Leftover, MAX_PAGE, ObjectError, ObjectMeta, ObjectStore, Page,
    PartMeta, PartPage, PartPlace, PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult,
    Reading, Source, Transfers, UploadMeta, check_key,
};

/// Objects in a map. Its presigned URLs are well formed, but are not served.
#[derive(Debug)]
pub struct MemoryStore {
    clock: Arc<dyn Clock>,
    objects: RwLock<BTreeMap<String, Object>>,
    uploads: RwLock<Uploads>,
}

#[derive(Debug)]
struct Object {
    meta: ObjectMeta,
    body: Bytes,
}

impl MemoryStore {
    /// Creates an empty store that timestamps objects with `clock`.
    #[must_use]
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self { clock, objects: RwLock::default(), uploads: RwLock::default() }
    }

    fn object(&self, key: &str, body: Bytes, options: PutOptions) -> Object {
        let meta = ObjectMeta {
            key: key.to_owned(),
            size: body.len() as u64,
            etag: hex::encode(Md5::digest(&body)),
            write_tag: None,
            last_modified: self.clock.now().seconds,
            content_type: options.content_type,
        };
        Object { meta, body }
    }

    /// Returns an object's metadata and the `range` of its content.
    fn part_of(&self, key: &str, range: Option<ByteRange>) -> Result<(ObjectMeta, Bytes), ObjectError> {
        check_key(key)?;
        let objects = self.objects.read();
        let object = objects.get(key).ok_or_else(|| ObjectError::NotFound { key: key.to_owned() })?;
        let Some(range) = range else { return Ok((object.meta.clone(), object.body.clone())) };
        let range = range
            .within(object.meta.size)
            .ok_or_else(|| ObjectError::InvalidRange { key: key.to_owned() })?;
        let offset = |at: u64| usize::try_from(at).expect("the object is in memory");
        Ok((object.meta.clone(), object.body.slice(offset(range.start)..offset(range.end))))
    }

    fn presigned(
        &self,
        method: &str,
        key: &str,
        ttl: Duration,
        headers: Vec<(String, String)>,
    ) -> Result<Presigned, ObjectError> {
        check_key(key)?;
        let expires_at = self.clock.now().seconds + i64::from(check_ttl(key, ttl)?);
        let url = format!("memory:///{}?method={method}&expires={expires_at}", hex::encode(key));
        Ok(Presigned { url, method: method.to_owned(), headers, expires_at })
    }
}

#[boxed]
impl ObjectStore for MemoryStore {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        check_key(key)?;
        let if_absent = options.if_absent;
        let object = self.object(key, body, options);
        let etag = object.meta.etag.clone();
        match self.objects.write().entry(key.to_owned()) {
            Entry::Occupied(_) if if_absent => {
                return Err(ObjectError::AlreadyExists { key: key.to_owned() });
            }
            Entry::Occupied(mut taken) => drop(taken.insert(object)),
            Entry::Vacant(free) => drop(free.insert(object)),
        }
        Ok(PutResult { etag })
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        self.part_of(key, range).map(|(_, body)| body)
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        check_key(key)?;
        let objects = self.objects.read();
        let object = objects.get(key).ok_or_else(|| ObjectError::NotFound { key: key.to_owned() })?;
        Ok(object.meta.clone())
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        check_key(key)?;
        self.objects.write().remove(key);
        Ok(())
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        delete_singly(self, keys).await
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        keys.iter().map(String::as_str).try_for_each(check_key)?;
        for key in keys {
            self.uploads.write().abort_all(key);
            self.objects.write().remove(key);
        }
        self.leftovers(keys).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        keys.iter().map(String::as_str).try_for_each(check_key)?;
        let leftover = |key: &String| {
            let has_object = self.objects.read().contains_key(key);
            Leftover::found(key, has_object, self.uploads.read().has_any(key))
        };
        Ok(BTreeSet::from_iter(keys).into_iter().filter_map(leftover).collect())
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        Ok(self.list_all(prefix).await?.into_iter().map(|object| object.key).collect())
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        Ok(BucketRetention::NONE)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let start = match after {
            Some(after) if after >= prefix => Bound::Excluded(after),
            _ => Bound::Included(prefix),
        };
        let objects = self.objects.read();
        let found = objects
            .range::<str, _>((start, Bound::Unbounded))
            .map(|(_, object)| object.meta.clone())
            .take_while(|meta| meta.key.starts_with(prefix));
        Ok(Page::of(found, limit.min(MAX_PAGE), |meta| &meta.key))
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        list_pages(self, prefix).await
    }

    async fn reach(&self) -> Result<(), ObjectError> {
        Ok(())
    }

    async fn probe(&self, _: &str) -> Result<Behaviour, ObjectError> {
        Ok(Behaviour::default())
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        _options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigned("GET", key, ttl, Vec::new())
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        let conditional = options.if_absent.then(|| ("if-none-match".to_owned(), "*".to_owned()));
        let typed = options.content_type.map(|value| ("content-type".to_owned(), value));
        self.presigned("PUT", key, ttl, typed.into_iter().chain(conditional).collect())
    }
}

// Streaming and multipart transfers for the in-memory store.

/// Uploads in progress, by key and id.
#[derive(Debug, Default)]
struct Uploads {
    open: BTreeMap<(String, String), Upload>,
    begun: u64,
}

#[derive(Debug)]
struct Upload {
    content_type: Option<String>,
    started: i64,
    parts: BTreeMap<u16, (PartMeta, Bytes)>,
}

impl Uploads {
    fn has_any(&self, key: &str) -> bool {
        self.open.keys().any(|(its_key, _)| its_key == key)
    }

    fn abort_all(&mut self, key: &str) {
        self.open.retain(|(its_key, _), _| its_key != key);
    }

    fn of(&mut self, key: &str, upload: &str) -> Result<&mut Upload, ObjectError> {
        let place = (key.to_owned(), upload.to_owned());
        self.open.get_mut(&place).ok_or_else(|| ObjectError::NoSuchUpload { key: key.to_owned() })
    }
}

impl Upload {
    /// Concatenates the `asked` parts. Returns the content and the entity tag that S3 would assign.
    fn assemble(&self, key: &str, asked: &[(u16, String)]) -> Result<(Bytes, String), ObjectError> {
        let refuse = |rule: String| ObjectError::InvalidPart { key: key.to_owned(), rule };
        if !asked.is_sorted_by(|(one, _), (next, _)| one < next) {
            return Err(refuse("they are not in ascending order".to_owned()));
        }
        let (mut content, mut tags) = (Vec::new(), Md5::new());
        for (number, etag) in asked {
            let part = self.parts.get(number).filter(|(meta, _)| meta.etag == *etag);
            let (_, bytes) =
                part.ok_or_else(|| refuse(format!("part {number} was not uploaded, or has another etag")))?;
            content.extend_from_slice(bytes);
            tags.update(Md5::digest(bytes));
        }
        Ok((content.into(), format!("{}-{}", hex::encode(tags.finalize()), asked.len())))
    }
}

impl MemoryStore {
    fn keep_part(&self, part: PartPlace<'_>, bytes: Bytes) -> Result<PutResult, ObjectError> {
        let etag = hex::encode(Md5::digest(&bytes));
        let meta = PartMeta {
            number: part.number,
            size: bytes.len() as u64,
            etag: etag.clone(),
            last_modified: self.clock.now().seconds,
        };
        self.uploads.write().of(part.key, part.upload)?.parts.insert(part.number, (meta, bytes));
        Ok(PutResult { etag })
    }
}

async fn collect(key: &str, source: Source) -> Result<Bytes, ObjectError> {
    Ok(source.into_chunks_for(key).try_collect::<Vec<_>>().await?.concat().into())
}

#[boxed]
impl Transfers for MemoryStore {
    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let (meta, body) = self.part_of(key, range)?;
        Ok(Reading { meta, body: body.into(), has_opaque_etag: false, crc: None })
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        let bytes = collect(key, source).await?;
        self.put(key, bytes, options).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let (meta, body) = self.part_of(from, None)?;
        check_source(from, &meta.etag, if_etag)?;
        self.put(key, body, PutOptions { content_type: meta.content_type, ..PutOptions::default() }).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        check_key(key)?;
        let mut uploads = self.uploads.write();
        uploads.begun += 1;
        let id = format!("{:x}", uploads.begun);
        let upload = Upload { content_type, started: self.clock.now().seconds, parts: BTreeMap::new() };
        uploads.open.insert((key.to_owned(), id.clone()), upload);
        Ok(id)
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        part.check()?;
        let bytes = collect(part.key, source).await?;
        self.keep_part(part, bytes)
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        part.check()?;
        let (meta, bytes) = self.part_of(from, range)?;
        check_source(from, &meta.etag, if_etag)?;
        self.keep_part(part, bytes)
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let mut uploads = self.uploads.write();
        let found = uploads.of(key, upload)?;
        let (content, etag) = found.assemble(key, parts)?;
        let options = PutOptions { content_type: found.content_type.clone(), ..PutOptions::default() };
        let mut object = self.object(key, content, options);
        object.meta.etag.clone_from(&etag);
        let mut objects = self.objects.write();
        if if_absent && objects.contains_key(key) {
            return Err(ObjectError::AlreadyExists { key: key.to_owned() });
        }
        objects.insert(key.to_owned(), object);
        uploads.open.remove(&(key.to_owned(), upload.to_owned()));
        Ok(PutResult { etag })
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.uploads.write().open.remove(&(key.to_owned(), upload.to_owned()));
        Ok(())
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let limit = limit.clamp(1, MAX_PAGE);
        let mut uploads = self.uploads.write();
        let parts = uploads.of(key, upload)?.parts.range(after.saturating_add(1)..);
        let mut parts: Vec<PartMeta> = parts.map(|(_, (meta, _))| meta.clone()).take(limit + 1).collect();
        let more = parts.len() > limit;
        parts.truncate(limit);
        Ok(PartPage { parts, more })
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        let uploads = self.uploads.read();
        let wanted = |key: &str| key.starts_with(prefix) && after.is_none_or(|after| key > after);
        let found = uploads.open.iter().filter(|((key, _), _)| wanted(key));
        let meta = found.map(|((key, id), upload)| UploadMeta {
            key: key.clone(),
            upload: id.clone(),
            started: upload.started,
        });
        Ok(Page::of(meta, MAX_PAGE, |upload| &upload.key))
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        _length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        part.check()?;
        let mut signed = self.presigned("PUT", part.key, ttl, Vec::new())?;
        signed.url.push_str(&format!("&partNumber={}&uploadId={}", part.number, part.upload));
        Ok(signed)
    }
}

#[cfg(test)]
mod tests {
    use super::{Arc, MemoryStore};
    use crate::testing::{Fixture, clock, conformance, conformance_transfers};

    async fn in_memory() -> Fixture {
        Fixture { store: Arc::new(MemoryStore::new(clock())), _keep: Box::new(()) }
    }

    conformance!(in_memory);
    conformance_transfers!(in_memory);
    conformance!(in_memory; the_longest_key_is_a_key);
}
