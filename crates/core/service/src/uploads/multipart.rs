//! Multipart uploads: created in the object store, recorded in the catalog, then assembled and staged, or
//! aborted if never completed.

mod copies;
pub(crate) mod handlers;
pub(crate) mod open;

use std::collections::BTreeMap;

use braid_catalog::{
    CompletedUpload, Condition, FileUsage, FoundUpload, ListUploads, RepositoryRecord, RequestContext,
    StagedOperation, UploadName, UploadPlace, UploadRecord, check_request, check_upload, get_branch,
    get_repository, get_upload, guard_namespace, list_uploads, list_uploads_before, note_parts, put_upload,
    remove_expired_upload_notes, remove_upload, stat_object,
};
use braid_objects::{MAX_PAGE, ObjectError, PartMeta, PartPlace};
use braid_policy::PathFilter;
use braid_types::{BranchName, ChecksumSource, Code, Entry, Error, IdentityHasher, ObjectPath, Time, limits};
use braid_wire::{
    AssembleMultipartUpload, CompleteMultipartUpload, CompletedPart, CreateMultipartUpload, Link,
    ListMultipartUploads, ListParts, MultipartUpload, MultipartUploads, Object, Part, PartUpload, Parts,
    PresignParts, UploadAddress, page_items,
};
use bytes::Bytes;
use prost::Message;

use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::UploadedPart;
use crate::storage::deletion::{abort_abandoned, abort_upload};
use crate::storage::namespaces::{DataLocation, resolve_upload_address, upload_address_type};
use crate::storage::store_error::store_error;
use crate::uploads::erased::refuse_erased_upload;
use crate::uploads::intent::{BranchPath, Intent};
use crate::uploads::multipart::copies::{complete_copy, find_upload_with_source};
use crate::uploads::{check_count, check_new_path, choose_address, describe_staged_object, write_condition};

/// An upload and the location of its parts.
struct LocatedUpload {
    repository: RepositoryRecord,
    location: DataLocation,
    place: UploadPlace,
    record: UploadRecord,
    has_branch: bool,
}

/// Creates an upload in the object store, then in the catalog.
pub(crate) async fn create_multipart(
    service: &Service,
    asked: CreateMultipartUpload,
    checksums: Bytes,
) -> Result<MultipartUpload, Error> {
    check_new_path(&asked.path)?;
    let repository = check_upload(&service.catalog, &asked.repository, &asked.branch).await?;
    let namespace = service.namespaces.open(&repository.storage_namespace)?;
    let record = UploadRecord {
        namespace: repository.storage_namespace.to_string(),
        address: choose_address(service, &repository, &namespace).await?,
        content_type: asked.content_type,
        metadata: asked.metadata,
        started: service.clock.now(),
        checksums,
        completed: None,
    };
    entry(&record, &not_yet()).check(asked.path.as_str())?;
    let (_, place) = start_multipart(service, &repository, asked.branch, asked.path, &record).await?;
    Ok(shown(place, record))
}

/// Starts the upload that `record` describes. The catalog keeps the record, so that the upload is aborted if it is abandoned.
pub(crate) async fn start_multipart(
    service: &Service,
    repository: &RepositoryRecord,
    branch: BranchName,
    path: ObjectPath,
    record: &UploadRecord,
) -> Result<(DataLocation, UploadPlace), Error> {
    let typed = Some(record.content_type.clone()).filter(|content_type| !content_type.is_empty());
    let location = locate_upload(service, record)?;
    let started = location.store.start_upload(&location.key, typed).await;
    let upload = started.map_err(|error| store_error(&error, path.as_str()))?;
    let place = UploadPlace { repository: repository.id, branch, path, upload };
    if let Err(error) = put_upload(&service.catalog, &place, record).await {
        give_up(&location, &place).await;
        return Err(error);
    }
    Ok((location, place))
}

/// Returns an upload in progress.
pub(crate) async fn load_multipart_upload(
    service: &Service,
    upload: UploadAddress,
) -> Result<MultipartUpload, Error> {
    find_open_upload(service, upload).await.map(|found| shown(found.place, found.record))
}

/// Returns an upload that can take a part, and the checksums that it is to have.
pub(crate) async fn open_multipart(
    service: &Service,
    upload: UploadAddress,
) -> Result<(MultipartUpload, Bytes), Error> {
    let found = find_open_upload(service, upload).await?;
    check_destination(service, &found).await?;
    let checksums = found.record.checksums.clone();
    Ok((shown(found.place, found.record), checksums))
}

/// Keeps the checksums of a part, and its source if it is a copy.
pub(crate) async fn note_part(service: &Service, noted: UploadedPart, checksums: &[u8]) -> Result<(), Error> {
    let UploadedPart { upload, part, source } = noted;
    let source = source.map(|source| (copies::source_key(&part), source.encode_to_vec()));
    let mut notes = vec![((part.number, part.etag.as_str()), checksums)];
    notes.extend(source.iter().map(|(key, note)| ((key.number, key.etag.as_str()), &note[..])));
    note_parts(&service.catalog, name_upload(&upload)?, service.settings.multipart_ttl, &notes).await
}

/// Returns the checksums that an upload is to have, and those of these parts.
pub(crate) async fn load_part_checksums(
    service: &Service,
    upload: UploadAddress,
    parts: &[CompletedPart],
) -> Result<(Bytes, Vec<Bytes>), Error> {
    let (found, noted) = find_upload_with_notes(service, &upload, parts).await?;
    Ok((found.record.checksums, noted))
}

/// Returns the time until which an upload can be completed.
fn compute_expiry(service: &Service, record: &UploadRecord) -> Time {
    record.started.plus(service.settings.multipart_ttl)
}

async fn find_upload(service: &Service, upload: UploadAddress) -> Result<LocatedUpload, Error> {
    locate_found(service, braid_catalog::find_upload(&service.catalog, name_upload(&upload)?).await?)
}

/// Returns an upload, and the note on each of these parts.
async fn find_upload_with_notes(
    service: &Service,
    upload: &UploadAddress,
    parts: &[CompletedPart],
) -> Result<(LocatedUpload, Vec<Bytes>), Error> {
    let parts: Vec<_> = parts.iter().map(|part| (part.number, part.etag.as_str())).collect();
    let (name, lifetime) = (name_upload(upload)?, service.settings.multipart_ttl);
    let (found, notes) =
        braid_catalog::find_upload_with_notes(&service.catalog, name, lifetime, &parts).await?;
    Ok((locate_found(service, found)?, notes))
}

fn locate_found(service: &Service, found: FoundUpload) -> Result<LocatedUpload, Error> {
    let FoundUpload { repository, place, record, has_branch } = found;
    let location = locate_upload(service, &record)?;
    Ok(LocatedUpload { repository, location, place, record, has_branch })
}

fn locate_upload(service: &Service, record: &UploadRecord) -> Result<DataLocation, Error> {
    service.namespaces.locate_upload(&*service.namespaces.open(&record.namespace)?, &record.address)
}

/// Refuses an upload whose branch takes no writes now. It can still be listed and aborted.
async fn check_destination(service: &Service, found: &LocatedUpload) -> Result<(), Error> {
    braid_catalog::check_destination(
        &service.catalog,
        &found.repository,
        &found.place.branch,
        found.has_branch,
    )
    .await
}

/// Returns an upload that still accepts parts.
async fn find_open_upload(service: &Service, upload: UploadAddress) -> Result<LocatedUpload, Error> {
    let found = find_upload(service, upload).await?;
    if found.record.completed.is_none() {
        return Ok(found);
    }
    Err(found.over("was completed"))
}

pub(crate) async fn list_multiparts(
    service: &Service,
    asked: ListMultipartUploads,
    visible: PathFilter,
) -> Result<MultipartUploads, Error> {
    let repository = get_repository(&service.catalog, &asked.repository).await?;
    get_branch(&service.catalog, &asked.repository, &asked.branch).await?;
    let limit = page_items(asked.page_size);
    let list = ListUploads {
        repository: repository.id,
        branch: asked.branch,
        prefix: asked.prefix.to_string(),
        after: asked.after.map(|path| (path.to_string(), asked.after_upload_id)),
        limit: limit + 1,
    };
    let mut found = list_uploads(&service.catalog, &visible, &list).await?;
    let more = found.len() > limit;
    found.truncate(limit);
    let uploads = found.into_iter().map(|(place, record)| shown(place, record)).collect();
    Ok(MultipartUploads { uploads, more })
}

pub(crate) async fn sign_part_urls(service: &Service, asked: PresignParts) -> Result<Vec<PartUpload>, Error> {
    check_count("parts", asked.parts.len(), limits::PAGE_ITEMS)?;
    let found = find_open_upload(service, asked.upload).await?;
    check_destination(service, &found).await?;
    let mut uploads = Vec::with_capacity(asked.parts.len());
    for part in asked.parts {
        let path = found.place.path.as_str();
        let place = PartPlace {
            key: &found.location.key,
            upload: &found.place.upload,
            number: part_number(part.number)?,
        };
        let signed = found.location.store.presign_part(place, service.settings.presign_ttl, part.size);
        let signed = signed.await.map_err(|error| store_error(&error, path))?;
        uploads.push(PartUpload {
            number: part.number,
            url: signed.url,
            headers: signed.headers.into_iter().collect(),
            expires_at: Time::from_seconds(signed.expires_at),
        });
    }
    Ok(uploads)
}

pub(crate) async fn read_parts(service: &Service, asked: ListParts) -> Result<Parts, Error> {
    let found = find_open_upload(service, asked.upload).await?;
    let after = u16::try_from(asked.after).unwrap_or(u16::MAX);
    let limit = page_items(asked.page_size).min(MAX_PAGE);
    let DataLocation { store, key } = &found.location;
    let page = store.list_parts(key, &found.place.upload, after, limit).await;
    let page = page.map_err(|error| found.error(&error))?;
    Ok(Parts { parts: page.parts.into_iter().map(listed).collect(), more: page.more })
}

/// Assembles the parts and stages the object. A retry resumes after any step, because each is recorded:
/// the object in the object store, its completion in the catalog, and the link by staging.
///
/// If the parts are [copies] of a whole object, the upload shares that object's data instead.
pub(crate) async fn complete_multipart(
    service: &Service,
    caller: &Caller,
    asked: CompleteMultipartUpload,
    checksums: Bytes,
    by: &RequestContext,
) -> Result<Object, Error> {
    check_count("parts", asked.parts.len(), limits::UPLOAD_PARTS)?;
    let (mut found, source) = find_upload_with_source(service, &asked).await?;
    if let Some(source) = source
        && let Some(copy) = complete_copy(service, caller, &mut found, &asked, source, &checksums, by).await?
    {
        return Ok(copy);
    }
    check_request(&service.catalog, &found.repository, by).await?;
    let (if_etag, if_generation) = (asked.if_etag.as_deref(), asked.if_generation);
    let condition = write_condition(&found.place.path, asked.if_absent, if_etag, if_generation)?;
    let completed = assemble_parts(service, caller, &mut found, &asked, &condition).await?;
    if completed.parts.is_none() {
        return recover_completed_object(service, caller, &found, &asked.upload).await;
    }
    let entry = found.entry(asked, &completed);
    let path = found.place.path.clone();
    let operation = StagedOperation::Link {
        path,
        entry,
        checksums,
        expires: Some(compute_expiry(service, &found.record)),
        issued_under: None,
        restores: false,
        condition,
    };
    let operations = [operation.clone()];
    service.catalog.stage_in(caller, &found.repository, &found.place.branch, &operations, by).await?;
    Ok(describe_staged_object(service, operation, &found.repository.storage_namespace)
        .expect("what was put is an object"))
}

/// Assembles the parts and returns their link. It expires with the upload, whose record keeps the data from GC until then.
pub(crate) async fn assemble_multipart(
    service: &Service,
    caller: &Caller,
    AssembleMultipartUpload { upload, parts, .. }: AssembleMultipartUpload,
) -> Result<Link, Error> {
    check_count("parts", parts.len(), limits::UPLOAD_PARTS)?;
    check_upload(&service.catalog, &upload.repository, &upload.branch).await?;
    let mut found = find_upload(service, upload.clone()).await?;
    let (if_absent, if_generation, metadata) = (false, None, BTreeMap::new());
    let asked = CompleteMultipartUpload {
        upload,
        parts,
        content_type: None,
        metadata,
        if_absent,
        if_etag: None,
        if_generation,
    };
    let CompletedUpload { etag: checksum, size, parts: Some(_), .. } =
        assemble_parts(service, caller, &mut found, &asked, &Condition::Always).await?
    else {
        return Err(found.over("was completed"));
    };
    let expires = compute_expiry(service, &found.record).whole_seconds();
    let UploadPlace { repository, branch, path, .. } = found.place;
    let UploadRecord { address, content_type, metadata, .. } = found.record;
    let place = BranchPath { repository, branch, path: path.clone() };
    let intent = service.intents.sign(&Intent {
        place,
        address,
        content_type: String::new(),
        expires,
        upload: None,
        token: None,
    });
    Ok(Link { path, intent, checksum, size, content_type, metadata, if_absent, if_etag: None, if_generation })
}

/// Returns the object that the parts make, and assembles them unless an earlier call has.
async fn assemble_parts(
    service: &Service,
    caller: &Caller,
    found: &mut LocatedUpload,
    asked: &CompleteMultipartUpload,
    condition: &Condition,
) -> Result<CompletedUpload, Error> {
    refuse_erased_upload(service, &found.repository, &found.place.path, &entry(&found.record, &not_yet()))?;
    let expires = compute_expiry(service, &found.record);
    if expires < service.clock.now() {
        return Err(found.over(&format!("expired at {expires}")));
    }
    let completed = match found.record.completed.clone() {
        Some(completed) => completed,
        None => put_together(service, caller, found, asked, condition).await?,
    };
    if completed.parts.is_some_and(|parts| parts != hash(&asked.parts)) {
        return Err(found.over("was completed with other parts"));
    }
    Ok(completed)
}

/// Answers for an upload of which it is not known whether it was staged. Nothing is written.
async fn recover_completed_object(
    service: &Service,
    caller: &Caller,
    found: &LocatedUpload,
    upload: &UploadAddress,
) -> Result<Object, Error> {
    // A copy has the address of its source.
    let is_copy = |entry: &Entry| {
        let completed = found.record.completed.as_ref();
        completed.is_some_and(|made| {
            (&made.etag, made.size, made.mtime) == (&entry.checksum, entry.size, entry.mtime)
        })
    };
    let there = read_current_entry(service, caller, upload)
        .await?
        .filter(|entry| entry.address == found.record.address || is_copy(entry));
    let entry = there.ok_or_else(|| found.over("was completed"))?;
    Ok(convert::entry(
        upload.path.clone(),
        entry,
        &found.repository.storage_namespace,
        &service.namespaces.erased(),
    ))
}

/// Returns the entry at an upload's path.
async fn read_current_entry(
    service: &Service,
    caller: &Caller,
    upload: &UploadAddress,
) -> Result<Option<Entry>, Error> {
    let at = braid_types::RefExpression::parse(upload.branch.as_str())?;
    match stat_object(&service.catalog, caller, &upload.repository, &at, &upload.path).await {
        Ok(object) => Ok(Some(object.entry)),
        Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Assembles the parts and records the completion. All validation happens first.
async fn put_together(
    service: &Service,
    caller: &Caller,
    found: &mut LocatedUpload,
    asked: &CompleteMultipartUpload,
    condition: &Condition,
) -> Result<CompletedUpload, Error> {
    found.entry(asked.clone(), &not_yet()).check(found.place.path.as_str())?;
    check_condition(service, caller, found, asked, condition).await?;
    let parts = asked.parts.iter().map(|part| Ok((part_number(part.number)?, part.etag.clone())));
    let parts = parts.collect::<Result<Vec<_>, Error>>()?;
    let DataLocation { store, key } = &found.location;
    match store.complete_upload(key, &found.place.upload, &parts).await {
        Ok(_) => {}
        // An earlier caller has completed or aborted the upload.
        Err(ObjectError::NoSuchUpload { .. }) => {
            if let Some(completed) = get_upload(&service.catalog, &found.place).await?.completed {
                return Ok(completed);
            }
        }
        Err(error) => return Err(found.error(&error)),
    }
    let meta = match store.head(key).await {
        Ok(meta) => meta,
        Err(ObjectError::NotFound { key }) => return Err(found.error(&ObjectError::NoSuchUpload { key })),
        Err(error) => return Err(found.error(&error)),
    };
    let mtime = Time::from_seconds(meta.last_modified);
    let completed =
        CompletedUpload { etag: meta.etag, size: meta.size, mtime, parts: Some(hash(&asked.parts)) };
    found.record.completed = Some(completed.clone());
    put_upload(&service.catalog, &found.place, &found.record).await?;
    Ok(completed)
}

/// Rejects an upload that could not be staged, while it can still be completed differently. Staging
/// checks again.
async fn check_condition(
    service: &Service,
    caller: &Caller,
    found: &LocatedUpload,
    asked: &CompleteMultipartUpload,
    condition: &Condition,
) -> Result<(), Error> {
    check_destination(service, found).await?;
    if *condition == Condition::Always {
        return Ok(());
    }
    let (path, there) = (&asked.upload.path, read_current_entry(service, caller, &asked.upload).await?);
    if condition.holds(there.as_ref()) {
        return Ok(());
    }
    let found = match there {
        Some(entry) => format!("it has etag '{}' and generation {}", entry.checksum, entry.generation()),
        None => "there is none".to_owned(),
    };
    let message = format!("the object at '{path}' does not match the precondition: {found}");
    Err(Error::new(Code::PreconditionFailed, path.as_str(), message))
}

/// Aborts an upload.
pub(crate) async fn abort_multipart(service: &Service, upload: UploadAddress) -> Result<(), Error> {
    let LocatedUpload { location, place, .. } = find_open_upload(service, upload).await?;
    let aborted = abort_upload(&*location.store, &location.key, &place.upload).await;
    aborted.map_err(|error| store_error(&error, place.path.as_str()))?;
    remove_upload(&service.catalog, &place).await
}

async fn end_old_multipart(
    service: &Service,
    place: &UploadPlace,
    record: &UploadRecord,
) -> Result<(), Error> {
    if record.completed.is_none() {
        let DataLocation { store, key } = locate_upload(service, record)?;
        let permit = guard_namespace(&service.catalog, &record.namespace).permit(FileUsage::Expired).await?;
        let aborted = abort_abandoned(&permit, &*store, &key, &place.upload).await;
        aborted.map_err(|error| store_error(&error, place.path.as_str()))?;
    }
    remove_upload(&service.catalog, place).await
}

/// Aborts uploads older than the configured limit, and deletes the records of completed ones. Returns
/// their number. Also removes the notes on expired uploads of any kind.
pub async fn end_old_multiparts(service: &Service) -> Result<usize, Error> {
    let age = i64::try_from(service.settings.multipart_ttl.as_secs()).unwrap_or(i64::MAX);
    let now = service.clock.now();
    let before = Time::from_seconds(now.seconds.saturating_sub(age));
    let mut ended = 0;
    for (place, record) in list_uploads_before(&service.catalog, before).await? {
        service.catalog.check_time(now).await?;
        match end_old_multipart(service, &place, &record).await {
            Ok(()) => ended += 1,
            Err(error) => tracing::warn!(path = %place.path, %error, "cannot abort an old upload"),
        }
    }
    remove_expired_upload_notes(&service.catalog).await?;
    Ok(ended)
}

/// Removes the parts of an upload that no caller will learn of. On failure they are left to the object
/// store's lifecycle rules.
async fn give_up(location: &DataLocation, place: &UploadPlace) {
    if let Err(error) = abort_upload(&*location.store, &location.key, &place.upload).await {
        tracing::warn!(path = %place.path, %error, "a multipart upload is left in the object store");
    }
}

impl LocatedUpload {
    /// Builds the entry to stage.
    fn entry(&self, asked: CompleteMultipartUpload, completed: &CompletedUpload) -> Entry {
        let mut entry = entry(&self.record, completed);
        entry.metadata.extend(asked.metadata);
        if let Some(content_type) = asked.content_type {
            entry.content_type = content_type;
        }
        entry
    }

    /// Returns the error for an upload that has ended in this way.
    fn over(&self, how: &str) -> Error {
        let UploadPlace { path, upload, .. } = &self.place;
        Error::new(Code::UploadNotFound, upload.as_str(), format!("the upload '{upload}' to '{path}' {how}"))
    }

    fn error(&self, error: &ObjectError) -> Error {
        let path = &self.place.path;
        match error {
            ObjectError::NoSuchUpload { .. } => self.over("was completed or aborted"),
            ObjectError::InvalidPart { rule, .. } => {
                let message = format!("the upload to '{path}' cannot be completed with these parts: {rule}");
                Error::new(Code::InvalidParts, path.as_str(), message)
            }
            other => store_error(other, path.as_str()),
        }
    }
}

fn entry(record: &UploadRecord, completed: &CompletedUpload) -> Entry {
    Entry {
        address: record.address.clone(),
        address_type: upload_address_type(&record.address),
        size: completed.size,
        checksum: completed.etag.clone(),
        checksum_source: ChecksumSource::Unknown,
        content_type: record.content_type.clone(),
        metadata: record.metadata.clone(),
        mtime: completed.mtime,
    }
}

fn hash(parts: &[CompletedPart]) -> [u8; 32] {
    parts
        .iter()
        .fold(IdentityHasher::new(), |hasher, part| hasher.int64(part.number.into()).string(&part.etag))
        .finish()
}

/// Returns a placeholder for an upload that is not completed yet.
fn not_yet() -> CompletedUpload {
    CompletedUpload { etag: "none".to_owned(), size: 0, mtime: Time::default(), parts: None }
}

fn shown(place: UploadPlace, record: UploadRecord) -> MultipartUpload {
    MultipartUpload {
        branch: place.branch,
        path: place.path,
        upload_id: place.upload,
        physical_address: resolve_upload_address(&record.namespace, &record.address),
        content_type: record.content_type,
        metadata: record.metadata,
        started_at: record.started,
    }
}

fn listed(part: PartMeta) -> Part {
    Part {
        number: part.number.into(),
        size: part.size,
        etag: part.etag,
        uploaded_at: Time::from_seconds(part.last_modified),
    }
}

fn part_number(number: u32) -> Result<u16, Error> {
    let valid = u16::try_from(number)
        .ok()
        .filter(|number| (1..=limits::UPLOAD_PARTS).contains(&usize::from(*number)));
    valid.ok_or_else(|| {
        let message = format!("the part number must be 1 to {}, not {number}", limits::UPLOAD_PARTS);
        Error::new(Code::InvalidArgument, number.to_string(), message)
    })
}

/// Rejects a malformed upload id.
fn name_upload(upload: &UploadAddress) -> Result<UploadName<'_>, Error> {
    let UploadAddress { repository, branch, path, upload_id: id } = upload;
    if !id.is_empty() && id.len() <= limits::UPLOAD_ID_BYTES && !id.contains('\0') {
        return Ok(UploadName { repository, branch, path, id });
    }
    let message = format!("there is no upload '{}'", id.escape_debug());
    Err(Error::new(Code::UploadNotFound, id, message))
}
