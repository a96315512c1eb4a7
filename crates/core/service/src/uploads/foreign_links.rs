//! Links to external objects: a path refers in place to an object that is already in a bucket.
//!
//! This is an import of one object, with a checksum supplied by the caller: the store's checksum of a
//! multipart object is a hash of hashes, and callers may have a better one. Readers judge the data by the store's.

use braid_catalog::{
    ImportSource, ImportStore, RequestContext, StagedOperation, announce_link, get_repository_for_request,
};
use braid_types::erasure::DataRef;
use braid_types::{AddressType, ChecksumSource, Code, Entry, Error, blob_url};
use braid_wire::{LinkObject, Object};

use crate::service::Service;
use crate::service::caller::Caller;
use crate::uploads::erased::refuse_erased_address;
use crate::uploads::{build_mismatch_error, check_new_path, describe_staged_object, write_condition};

/// Stages an object from another bucket, or from elsewhere in the repository's bucket.
pub(crate) async fn link_foreign(
    service: &Service,
    caller: &Caller,
    asked: LinkObject,
    by: &RequestContext,
) -> Result<Object, Error> {
    check_new_path(&asked.path)?;
    let record = get_repository_for_request(&service.catalog, &asked.repository, by).await?;
    let (path, uri) = (asked.path, asked.physical_address);
    let condition = write_condition(&path, asked.if_absent, asked.if_etag.as_deref(), None)?;
    let address = blob_url::in_entry(uri.clone());
    let claimed = DataRef {
        namespace: &record.storage_namespace,
        ..DataRef::at(&address, asked.size, &asked.checksum)
    };
    refuse_erased_address(service, &path, claimed)?;
    let source = ImportSource::Object { uri: uri.clone(), destination: path.clone() };
    ImportStore::check(&*service.namespaces, &record.storage_namespace, &source)?;
    announce_link(&service.catalog, &record, &uri).await?;
    let (found, etag) = match service.namespaces.find_for(&uri, &asked.checksum).await {
        Ok(found) => found,
        Err(error) if error.code() == Code::DataNotFound => {
            return Err(build_mismatch_error(path.as_str(), &format!("there is no object '{uri}'")));
        }
        Err(error) => return Err(error),
    };
    refuse_erased_address(service, &path, DataRef { checksum: &found.etag, ..claimed })?;
    if found.size != asked.size {
        let reason = format!("'{uri}' has {} bytes, the link says {}", found.size, asked.size);
        return Err(build_mismatch_error(path.as_str(), &reason));
    }
    let entry = Entry {
        address,
        address_type: AddressType::Full,
        size: found.size,
        checksum_source: ChecksumSource::of(&asked.checksum, etag),
        checksum: asked.checksum,
        content_type: asked.content_type,
        metadata: asked.metadata,
        mtime: asked.mtime.unwrap_or(found.mtime),
    };
    entry.check(path.as_str())?;
    let operation = StagedOperation::Put { path, entry, condition };
    service.catalog.stage_in(caller, &record, &asked.branch, std::slice::from_ref(&operation), by).await?;
    Ok(describe_staged_object(service, operation, &record.storage_namespace).expect("a put stages an object"))
}
