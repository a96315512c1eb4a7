//! Uploads: an address for the data, proof that it was issued, and the link that stages the uploaded data.
//!
//! A client that writes to the bucket itself takes these steps, whose requests are in [`handlers`]:
//!
//! 1. [`issue_uploads`] chooses an address, presigns its URL, and signs an [`intent`] for it.
//! 2. The client writes the data, and sends a link with that intent.
//! 3. [`check_link`] checks the intent, and [`verify_uploaded_data`] compares the link with the object in the store.
//! 4. [`link_all`] gives the resulting operations to the catalog, which stages them.
//!
//! Data that passes through this process, as that of a put by S3 does, takes these:
//!
//! 1. [`handlers::begin_upload`] gets an address from [`written::issue_own_address`], and returns a [`PendingUpload`](pending::PendingUpload).
//! 2. The protocol writes the data through that.
//! 3. [`Service::finish_upload`] turns it into a [`WrittenUpload`](written::WrittenUpload), which [`written::link_written`] stages.
//!
//! Uploads in parts are in [`multipart`], those without a URL in [`direct`], and those that are staged together with other changes in
//! [`apply`]. [`copies`] and [`foreign_links`] stage data that exists already.

pub(crate) mod apply;
pub(crate) mod caches;
pub(crate) mod copies;
pub(crate) mod dated;
pub(crate) mod derived;
pub(crate) mod direct;
mod erased;
pub(crate) mod foreign_links;
pub(crate) mod handlers;
pub(crate) mod intent;
pub(crate) mod markers;
pub(crate) mod multipart;
pub(crate) mod pending;
pub(crate) mod write_once;
pub(crate) mod written;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::{
    Condition, RepositoryRecord, RequestContext, StagedChange, StagedOperation, UploadPlace,
    check_upload_to_layer, get_repository, has_result, register_upload,
};
use braid_objects::{ObjectError, ObjectMeta, PresignPutOptions, Presigned};
use braid_types::integrity::is_etag_of;
use braid_types::{
    BranchName, ChecksumSource, Code, Entry, Error, ObjectPath, RepositoryName, StagingToken, Time, inline,
    limits,
};
use braid_wire::{Link, LinkUpload, Object, Upload, UploadTarget};
use bytes::Bytes;
use futures::future::join;
use futures::{StreamExt, TryStreamExt, stream};
use md5::{Digest, Md5};

use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::{DataLocation, Namespace, resolve_upload_address, upload_address_type};
use crate::storage::store_error::store_error;
use crate::uploads::erased::refuse_erased_upload;
use crate::uploads::intent::{BranchPath, Intent};
use crate::uploads::write_once::{complete_write_once, etags_are_md5, presign_write_once, wants_write_once};

/// Maximum number of concurrent HEAD requests to the object store for one call.
pub(crate) const PARALLEL_HEADS: usize = 64;

/// The way an upload's data reaches the object store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UploadRoute {
    /// By a URL with headers that restrict the content and forbid overwriting.
    Url,
    /// By a URL that requires no headers.
    BareUrl,
    /// Without a URL.
    Direct,
}

/// A link with a verified intent.
pub(crate) struct CheckedLink {
    link: Link,
    address: String,
    data: LinkedData,
    /// The end of the intent's life. Inline data has none: to send it again is a new write.
    expires: Option<Time>,
    issued_under: Option<StagingToken>,
    checksums: Bytes,
}

enum LinkedData {
    /// In the store, with the multipart upload of a write-once URL.
    Stored(DataLocation, Option<Box<UploadPlace>>),
    /// Inline in the address, with its modification time.
    Inline(Time),
}

/// Returns upload addresses, in the order of `targets`. Stages nothing.
pub(crate) async fn issue_uploads(
    service: &Service,
    repository: &RepositoryName,
    branch: &BranchName,
    targets: Vec<UploadTarget>,
    route: UploadRoute,
    accepts_inline: bool,
) -> Result<Vec<Upload>, Error> {
    check_count("uploads", targets.len(), limits::PAGE_ITEMS)?;
    for target in &targets {
        check_target(service, target)?;
    }
    let is_bare = route == UploadRoute::BareUrl;
    let setting = async { Ok::<_, Error>(is_bare && wants_write_once(service, repository).await?) };
    let (record, setting) = join(check_upload_to_layer(&service.catalog, repository, branch), setting).await;
    let (record, token) = record?;
    let namespace = service.namespaces.open(&record.storage_namespace)?;
    let (setting, can_replace) = (setting?, is_bare && !namespace.store.abilities().urls_only_create);
    let write_once = can_replace && (setting || !etags_are_md5(service, &record, &namespace).await?);
    let mut uploads = Vec::with_capacity(targets.len());
    for target in targets {
        uploads.push(match accepts_inline && is_inline(&record, &target) {
            true => issue_inline_upload(service, target.path),
            false => {
                issue_upload(service, &record, (branch, token), &namespace, target, route, write_once).await?
            }
        });
    }
    Ok(uploads)
}

async fn issue_upload(
    service: &Service,
    repository: &RepositoryRecord,
    (branch, token): (&BranchName, StagingToken),
    namespace: &Namespace,
    target: UploadTarget,
    route: UploadRoute,
    write_once: bool,
) -> Result<Upload, Error> {
    let address = choose_address(service, repository, namespace).await?;
    let (signed, upload) = if write_once {
        let (signed, upload) =
            Box::pin(presign_write_once(service, repository, branch, &address, &target)).await?;
        (signed, Some(upload))
    } else {
        (presign_upload(service, namespace, &address, &target, route).await?, None)
    };
    let physical_address = resolve_upload_address(&repository.storage_namespace, &address);
    let intent = service.intents.sign(&Intent {
        upload,
        token: Some(token),
        ..build_intent(service, repository, branch, &target, address)
    });
    Ok(Upload {
        path: target.path,
        physical_address,
        url: signed.url,
        headers: signed.headers.into_iter().collect(),
        expires_at: Time::from_seconds(signed.expires_at),
        intent,
    })
}

fn build_intent(
    service: &Service,
    repository: &RepositoryRecord,
    branch: &BranchName,
    target: &UploadTarget,
    address: String,
) -> Intent {
    Intent {
        place: BranchPath { repository: repository.id, branch: branch.clone(), path: target.path.clone() },
        address,
        content_type: target.content_type.clone(),
        expires: service.clock.now().plus(service.settings.intent_ttl).whole_seconds(),
        upload: None,
        token: None,
    }
}

/// Returns an upload without a location. The caller links it with the address of its data as the intent.
fn issue_inline_upload(service: &Service, path: ObjectPath) -> Upload {
    Upload {
        path,
        physical_address: inline::PREFIX.to_owned(),
        url: String::new(),
        headers: BTreeMap::new(),
        expires_at: service.clock.now().plus(service.settings.intent_ttl),
        intent: String::new(),
    }
}

/// Returns the address of a new upload.
pub(crate) async fn choose_address(
    service: &Service,
    repository: &RepositoryRecord,
    namespace: &Namespace,
) -> Result<String, Error> {
    let key = service.addresses.fresh(service.clock.now());
    register_upload(&service.catalog, repository, &key).await?;
    Ok(namespace.upload_address(key))
}

async fn presign_upload(
    service: &Service,
    namespace: &Namespace,
    address: &str,
    target: &UploadTarget,
    route: UploadRoute,
) -> Result<Presigned, Error> {
    let options = match route {
        UploadRoute::Direct => return Ok(Presigned::default()),
        UploadRoute::Url => {
            namespace.require_conditions_for_uploads().await?;
            PresignPutOptions {
                content_type: Some(target.content_type.clone()).filter(|kind| !kind.is_empty()),
                content_length: target.size,
                // Linked data must not change while its URL is still valid.
                if_absent: true,
            }
        }
        UploadRoute::BareUrl => {
            // Such a URL is not that of a part, so only the bucket's conditions keep it from replacing linked data.
            if namespace.store.abilities().urls_only_create {
                namespace.require_conditions_for_uploads().await?;
            }
            PresignPutOptions { content_length: target.size, ..PresignPutOptions::default() }
        }
    };
    let location = service.namespaces.locate_upload(namespace, address)?;
    let signed = location.store.presign_put(&location.key, service.settings.presign_ttl, options).await;
    signed.map_err(|error| store_error(&error, target.path.as_str()))
}

fn check_target(service: &Service, target: &UploadTarget) -> Result<(), Error> {
    check_new_path(&target.path)?;
    let path = target.path.as_str();
    let over = |what: &str, is: u64, most: u64| {
        let message = format!("{what} of '{path}' is {is} bytes; the limit is {most}");
        Err(Error::new(Code::LimitExceeded, path, message))
    };
    let content_type = target.content_type.len();
    if content_type > limits::CONTENT_TYPE_BYTES {
        return over("content type", content_type as u64, limits::CONTENT_TYPE_BYTES as u64);
    }
    match target.size {
        Some(size) if size > service.settings.upload_bytes => {
            over("size", size, service.settings.upload_bytes)
        }
        _ => Ok(()),
    }
}

/// Stages uploads in one transaction: all or none. Results are in the order of `links`.
pub(crate) async fn link_all(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    links: Vec<Link>,
    by: &RequestContext,
) -> Result<Vec<Object>, Error> {
    check_count("links", links.len(), limits::TRANSACTION_OPERATIONS)?;
    let check = |record: &RepositoryRecord| -> Result<Vec<CheckedLink>, Error> {
        links.iter().map(|link| check_link(service, record, branch, link.clone())).collect()
    };
    let (record, checked) = check_in(service, repository, Some(by), check).await?;
    let operations = stream::iter(checked).map(move |checked| verify_uploaded_data(service, checked));
    let operations: Vec<StagedOperation> = operations.buffered(PARALLEL_HEADS).try_collect().await?;
    service.catalog.stage_in(caller, &record, branch, &operations, by).await?;
    Ok(operations
        .into_iter()
        .filter_map(|operation| describe_staged_object(service, operation, &record.storage_namespace))
        .collect())
}

/// Verifies a link, and returns its repository and the operation that stages it.
pub async fn link_operation(
    service: &Service,
    LinkUpload { repository, branch, link }: LinkUpload,
    by: Option<&RequestContext>,
) -> Result<(Arc<RepositoryRecord>, StagedOperation), Error> {
    let check = |record: &RepositoryRecord| check_link(service, record, &branch, link.clone());
    let (record, checked) = check_in(service, &repository, by, check).await?;
    Ok((record, verify_uploaded_data(service, checked).await?))
}

/// Stages uploads independently. Results are in the same order.
pub(crate) async fn link_apart(
    service: &Service,
    caller: &Caller,
    asked: Vec<Result<(LinkUpload, RequestContext), Error>>,
) -> Vec<Result<Object, Error>> {
    let ready = asked.into_iter().map(async |asked| {
        let (asked, by) = asked?;
        verify_link(service, asked, by).await
    });
    let mut ended = Vec::with_capacity(ready.len());
    let mut changes = Vec::with_capacity(ready.len());
    for ready in stream::iter(ready).buffered(PARALLEL_HEADS).collect::<Vec<_>>().await {
        ended
            .push(ready.as_ref().map(|change| describe_linked_object(service, change)).map_err(Error::clone));
        changes.extend(ready);
    }
    let mut staged = service.catalog.stage_each(caller, changes).await.into_iter();
    for ended in ended.iter_mut().filter(|ended| ended.is_ok()) {
        if let Some(Err(error)) = staged.next() {
            *ended = Err(error);
        }
    }
    ended
}

/// Verifies a link and its uploaded data, and returns the change to stage.
async fn verify_link(
    service: &Service,
    asked: LinkUpload,
    by: RequestContext,
) -> Result<StagedChange, Error> {
    let branch = asked.branch.clone();
    let (repository, operation) = link_operation(service, asked, Some(&by)).await?;
    Ok(StagedChange { repository, branch, operation, by })
}

/// Finds a repository, and checks links in it. A cached repository need not be read again: the intents
/// name it by id, and staging fails if it is gone or read-only.
async fn check_in<T>(
    service: &Service,
    repository: &RepositoryName,
    by: Option<&RequestContext>,
    check: impl Fn(&RepositoryRecord) -> Result<T, Error>,
) -> Result<(Arc<RepositoryRecord>, T), Error> {
    if let Some(known) = service.catalog.known_repository(repository)
        && let Ok(checked) = check(&known)
    {
        return Ok((known, checked));
    }
    let mut record = get_repository(&service.catalog, repository).await?;
    let checked = match (check(&record), by) {
        (Err(refusal), Some(by)) if refusal.code() == Code::LimitExceeded => {
            lift_inline_limit_for_retry(service, &mut record, by).await?;
            check(&record)
        }
        (checked, _) => checked,
    };
    Ok((Arc::new(record), checked?))
}

/// Lets the retry of a request that has succeeded get to its result, although the limit for inline objects was lowered since.
async fn lift_inline_limit_for_retry(
    service: &Service,
    repository: &mut RepositoryRecord,
    by: &RequestContext,
) -> Result<(), Error> {
    if has_result(&service.catalog, by).await? {
        repository.options.inline_limit = Some(limits::INLINE_BYTES as u64);
    }
    Ok(())
}

/// Checks everything about a link that can be checked without the object store.
pub(crate) fn check_link(
    service: &Service,
    repository: &RepositoryRecord,
    branch: &BranchName,
    link: Link,
) -> Result<CheckedLink, Error> {
    check_link_with(service, repository, branch, link, None)
}

/// Checks a link without the object store. For data that this process has written, the `unsigned` intent replaces the link's.
fn check_link_with(
    service: &Service,
    repository: &RepositoryRecord,
    branch: &BranchName,
    link: Link,
    unsigned: Option<&Intent>,
) -> Result<CheckedLink, Error> {
    check_new_path(&link.path)?;
    let (address, data, expires, issued_under) = match inline::data(&link.intent) {
        Some(data) => {
            check_inline(repository, &link, &data)?;
            (link.intent.clone(), LinkedData::Inline(service.clock.now().whole_seconds()), None, None)
        }
        None => check_intent(service, repository, branch, &link, unsigned)?,
    };
    condition(&link)?;
    let checked = CheckedLink { link, address, data, expires, issued_under, checksums: Bytes::new() };
    let mut entry = checked.entry(Time::default());
    if entry.checksum.is_empty() {
        // The store tells it later, and no check of an upload's entry depends on it.
        "none".clone_into(&mut entry.checksum);
    }
    entry.check(checked.link.path.as_str())?;
    refuse_erased_upload(service, repository, &checked.link.path, &entry)?;
    Ok(checked)
}

fn check_intent(
    service: &Service,
    repository: &RepositoryRecord,
    branch: &BranchName,
    link: &Link,
    unsigned: Option<&Intent>,
) -> Result<(String, LinkedData, Option<Time>, Option<StagingToken>), Error> {
    let place = BranchPath { repository: repository.id, branch: branch.clone(), path: link.path.clone() };
    let intent = match unsigned {
        Some(intent) => intent.check(&place, service.clock.now()).map(|()| intent.clone())?,
        None => service.intents.check(&link.intent, &place, service.clock.now())?,
    };
    if !intent.content_type.is_empty() && link.content_type != intent.content_type {
        let message = format!(
            "'{}' was to be uploaded with content type '{}', not '{}'",
            link.path, intent.content_type, link.content_type
        );
        return Err(Error::new(Code::UploadMismatch, link.path.as_str(), message));
    }
    let namespace = service.namespaces.open(&repository.storage_namespace)?;
    let location = service.namespaces.locate_upload(&namespace, &intent.address)?;
    let BranchPath { repository, branch, path } = place;
    let upload = intent.upload.map(|upload| Box::new(UploadPlace { repository, branch, path, upload }));
    Ok((intent.address, LinkedData::Stored(location, upload), Some(intent.expires), intent.token))
}

/// Returns the object that a link stages.
fn describe_linked_object(service: &Service, change: &StagedChange) -> Object {
    describe_staged_object(service, change.operation.clone(), &change.repository.storage_namespace)
        .expect("a link is a put")
}

/// Returns the object that a put or a link stages, as callers see it; `None` for any other operation.
pub fn describe_staged_object(
    service: &Service,
    operation: StagedOperation,
    namespace: &str,
) -> Option<Object> {
    match operation {
        StagedOperation::Put { path, entry, .. } | StagedOperation::Link { path, entry, .. } => {
            Some(convert::entry(path, entry, namespace, &service.namespaces.erased()))
        }
        StagedOperation::Delete { .. }
        | StagedOperation::Move { .. }
        | StagedOperation::Copy { .. }
        | StagedOperation::CopyData { .. }
        | StagedOperation::Edit { .. } => None,
    }
}

impl CheckedLink {
    fn into_put(self, mtime: Time) -> Result<StagedOperation, Error> {
        let (entry, condition) = (self.entry(mtime), condition(&self.link)?);
        let Self { link, checksums, expires, issued_under, .. } = self;
        Ok(StagedOperation::Link {
            path: link.path,
            entry,
            checksums,
            expires,
            issued_under,
            restores: true,
            condition,
        })
    }

    fn entry(&self, mtime: Time) -> Entry {
        Entry {
            address: self.address.clone(),
            address_type: upload_address_type(&self.address),
            size: self.link.size,
            checksum: self.link.checksum.clone(),
            checksum_source: ChecksumSource::Unknown,
            content_type: self.link.content_type.clone(),
            metadata: self.link.metadata.clone(),
            mtime,
        }
    }
}

/// Verifies the uploaded data and returns the operation that stages it.
pub(crate) async fn verify_uploaded_data(
    service: &Service,
    mut checked: CheckedLink,
) -> Result<StagedOperation, Error> {
    let path = checked.link.path.as_str();
    let (location, upload) = match &checked.data {
        LinkedData::Stored(location, upload) => (location, upload),
        &LinkedData::Inline(mtime) => return checked.into_put(mtime),
    };
    if let Some(upload) = upload {
        Box::pin(complete_write_once(service, location, upload, &checked.link)).await?;
    }
    let meta = match location.store.head(&location.key).await {
        Ok(meta) => meta,
        Err(ObjectError::NotFound { .. }) => {
            return Err(build_mismatch_error(path, "nothing was uploaded for it"));
        }
        Err(error) => return Err(store_error(&error, path)),
    };
    // The client knows only the ETag of its part, which the completion has checked.
    let is_of_part = upload.is_some() && !is_etag_of(&meta.etag, &checked.link.checksum);
    // A write tag identifies the upload too, but only the checksum makes equal content equal.
    let is_write_tag = meta.write_tag.as_ref() == Some(&checked.link.checksum);
    if is_of_part || is_write_tag || checked.link.checksum.is_empty() {
        checked.link.checksum.clone_from(&meta.etag);
    }
    // Protobuf cannot tell 0 from a size that was left out.
    if checked.link.size == 0 {
        checked.link.size = meta.size;
    }
    compare(&checked.link, &meta)?;
    checked.into_put(Time::from_seconds(meta.last_modified))
}

fn is_inline(repository: &RepositoryRecord, target: &UploadTarget) -> bool {
    target.size.is_some_and(|size| repository.options.is_inline(size))
}

/// Returns the condition for staging a link.
fn condition(link: &Link) -> Result<Condition, Error> {
    write_condition(&link.path, link.if_absent, link.if_etag.as_deref(), link.if_generation)
}

/// Returns the condition for staging an object at `path`.
pub(crate) fn write_condition(
    path: &ObjectPath,
    if_absent: bool,
    if_etag: Option<&str>,
    if_generation: Option<u64>,
) -> Result<Condition, Error> {
    match (if_absent, if_etag, if_generation) {
        (false, None, None) => Ok(Condition::Always),
        (true, None, None) => Ok(Condition::IfAbsent),
        (false, Some(etag), None) => Ok(Condition::IfEtag(etag.to_owned())),
        (false, None, Some(generation)) => Ok(Condition::IfGeneration(generation)),
        _ => {
            let message =
                format!("'{path}' has several conditions: give one of if absent, if etag, if generation");
            Err(Error::new(Code::InvalidArgument, path.as_str(), message))
        }
    }
}

fn compare(link: &Link, meta: &ObjectMeta) -> Result<(), Error> {
    if meta.size != link.size {
        let reason = format!("the object store holds {} bytes, the link says {}", meta.size, link.size);
        return Err(build_mismatch_error(link.path.as_str(), &reason));
    }
    if !is_etag_of(&meta.etag, &link.checksum) {
        let reason =
            format!("the object store's entity tag is '{}', the link's '{}'", meta.etag, link.checksum);
        return Err(build_mismatch_error(link.path.as_str(), &reason));
    }
    Ok(())
}

fn check_inline(repository: &RepositoryRecord, link: &Link, data: &[u8]) -> Result<(), Error> {
    let (path, size) = (link.path.as_str(), data.len() as u64);
    if !repository.options.is_inline(size) {
        return Err(Error::new(
            Code::LimitExceeded,
            path,
            format!(
                "repository '{}' does not store objects of {size} bytes inline: upload '{path}'",
                repository.name
            ),
        ));
    }
    if link.size != size || link.checksum != hex::encode(Md5::digest(data)) {
        return Err(build_mismatch_error(path, "size and MD5 do not match the inline data"));
    }
    Ok(())
}

/// Returns the error for a link that does not match its intent or its data.
pub fn build_mismatch_error(path: &str, reason: &str) -> Error {
    Error::new(Code::UploadMismatch, path, format!("'{path}' cannot be linked: {reason}"))
}

/// Refuses a path that is too long for a new object. Existing objects may have longer ones.
pub(crate) fn check_new_path(path: &ObjectPath) -> Result<(), Error> {
    ObjectPath::new(path.as_str()).map(drop)
}

/// Refuses a call that has none, or more than `most`, of the items that the plural `what` names.
pub fn check_count(what: &str, count: usize, most: usize) -> Result<(), Error> {
    if (1..=most).contains(&count) {
        return Ok(());
    }
    Err(Error::new(Code::LimitExceeded, what, format!("a call must have 1 to {most} {what}, not {count}")))
}
