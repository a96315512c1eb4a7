//! Upload URLs that need no headers, and still cannot replace data that is linked.
//!
//! A presigned PUT is write-once only with the header `If-None-Match`, which lakeFS's clients do not send. So their URL can be that of
//! the only part of a multipart upload. The link completes that upload, and the URL stops working. This costs two more requests to
//! the store, so a repository can turn it off, unless readers could not detect a replacement by its ETag.

use braid_catalog::{RepositoryRecord, UploadPlace, UploadRecord, get_repository_metadata, remove_upload};
use braid_objects::{ObjectError, PartPlace, Presigned};
use braid_types::{BranchName, Error, RepositoryName, upload_urls};
use braid_wire::{Link, UploadTarget};
use bytes::Bytes;
use md5::{Digest, Md5};

use crate::service::Service;
use crate::storage::deletion::abort_upload;
use crate::storage::namespaces::{DataLocation, Namespace};
use crate::uploads::build_mismatch_error;
use crate::uploads::multipart::start_multipart;

const PROBE: &[u8] = b"probe";

/// Returns whether a repository's setting asks for write-once URLs.
pub(crate) async fn wants_write_once(service: &Service, repository: &RepositoryName) -> Result<bool, Error> {
    upload_urls::are_write_once(&get_repository_metadata(&service.catalog, repository).await?)
}

/// Returns whether an upload to a repository gets its MD5 as its ETag.
pub(crate) async fn etags_are_md5(
    service: &Service,
    repository: &RepositoryRecord,
    namespace: &Namespace,
) -> Result<bool, Error> {
    let name = repository.storage_namespace.to_string();
    let load = async {
        let address = namespace.upload_address(service.addresses.fresh(service.clock.now()));
        let location = service.namespaces.locate_upload(namespace, &address)?;
        probe(&location).await.map_err(|error| error.about(&name))
    };
    service.etag_probes.0.try_get_with(&name, Box::pin(load)).await
}

/// Starts a multipart upload to `address`. Returns the URL of its only part, and its id.
pub(crate) async fn presign_write_once(
    service: &Service,
    repository: &RepositoryRecord,
    branch: &BranchName,
    address: &str,
    target: &UploadTarget,
) -> Result<(Presigned, String), Error> {
    let record = UploadRecord {
        namespace: repository.storage_namespace.to_string(),
        address: address.to_owned(),
        content_type: target.content_type.clone(),
        metadata: std::collections::BTreeMap::new(),
        started: service.clock.now(),
        checksums: Bytes::new(),
        completed: None,
    };
    let (location, UploadPlace { upload, .. }) =
        start_multipart(service, repository, branch.clone(), target.path.clone(), &record).await?;
    let part = PartPlace { key: &location.key, upload: &upload, number: 1 };
    let signed = location.store.presign_part(part, service.settings.presign_ttl, target.size).await;
    Ok((signed.map_err(|error| error.about(target.path.as_str()))?, upload))
}

/// Completes the upload behind a write-once URL, unless an earlier attempt at the link has.
pub(crate) async fn complete_write_once(
    service: &Service,
    location: &DataLocation,
    place: &UploadPlace,
    link: &Link,
) -> Result<(), Error> {
    let path = link.path.as_str();
    match complete_only_part(location, &place.upload, &link.checksum).await {
        Ok(()) | Err(ObjectError::NoSuchUpload { .. }) => remove_upload(&service.catalog, place).await,
        Err(ObjectError::InvalidPart { .. }) if link.checksum.is_empty() => {
            Err(build_mismatch_error(path, "nothing was uploaded for it"))
        }
        Err(ObjectError::InvalidPart { .. }) => Err(build_mismatch_error(
            path,
            &format!("nothing with ETag '{}' was uploaded for it", link.checksum),
        )),
        Err(error) => Err(error.about(path)),
    }
}

/// Completes an upload with its first part, which must have `etag` unless that is empty.
async fn complete_only_part(
    DataLocation { store, key }: &DataLocation,
    upload: &str,
    etag: &str,
) -> Result<(), ObjectError> {
    let etag = match etag {
        "" => {
            let part = store.list_parts(key, upload, 0, 1).await?.parts.pop();
            part.ok_or_else(|| ObjectError::InvalidPart {
                key: key.clone(),
                rule: "there is none".to_owned(),
            })?
            .etag
        }
        given => given.to_owned(),
    };
    store.complete_upload(key, upload, &[(1, etag)]).await.map(drop)
}

/// Writes a part and aborts its upload, which leaves no object. Returns whether the part's ETag was its MD5.
async fn probe(DataLocation { store, key }: &DataLocation) -> Result<bool, ObjectError> {
    let upload = store.start_upload(key, None).await?;
    let put =
        store.put_part(PartPlace { key, upload: &upload, number: 1 }, Bytes::from_static(PROBE).into()).await;
    if let Err(error) = abort_upload(&**store, key, &upload).await {
        tracing::warn!(%key, %error, "a multipart upload is left in the object store");
    }
    Ok(put?.etag == hex::encode(Md5::digest(PROBE)))
}
