//! Copies: staged entries that refer to existing data.

use braid_catalog::{
    Applied, ApplyOperation, ApplyRequest, BranchAddress, Condition, CopySource, RepositoryRecord,
    RequestContext, StagedOperation, get_repository_for_request,
};
use braid_types::{BranchName, Code, Error, RepositoryName};
use braid_wire::{Copy, CopyObject, Object, SetObjectMetadata};

use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::CopyData;
use crate::uploads::erased::refuse_erased_copies;
use crate::uploads::{check_new_path, describe_staged_object, write_condition};

/// Stages a copy of an object at another path. Both share the data and its modification time.
pub(crate) async fn stage_copy(
    service: &Service,
    caller: &Caller,
    asked: CopyObject,
    by: &RequestContext,
) -> Result<Object, Error> {
    let CopyObject { repository, reference, source, branch, path, metadata, .. } = asked;
    let copy = Copy {
        reference: Some(reference),
        source,
        path,
        metadata,
        if_absent: asked.if_absent,
        if_etag: asked.if_etag,
        if_generation: asked.if_generation,
    };
    restage(service, caller, repository, branch, build_copy_operation(copy)?, by).await
}

/// Stages a new object that has the data of another.
pub(crate) async fn share_data(
    service: &Service,
    caller: &Caller,
    request: CopyData,
    by: &RequestContext,
) -> Result<Object, Error> {
    let CopyData { copy: asked, generation, content_type, checksums } = request;
    check_new_path(&asked.path)?;
    let copy = StagedOperation::CopyData {
        condition: write_condition(
            &asked.path,
            asked.if_absent,
            asked.if_etag.as_deref(),
            asked.if_generation,
        )?,
        source: CopySource { reference: Some(asked.reference), path: asked.source },
        generation,
        path: asked.path,
        content_type,
        metadata: asked.metadata.unwrap_or_default().entries,
        checksums,
        mtime: service.clock.now().whole_seconds(),
    };
    restage(service, caller, asked.repository, asked.branch, copy, by).await
}

/// Replaces an object's metadata by copying the object onto itself.
pub(crate) async fn set_metadata(
    service: &Service,
    caller: &Caller,
    asked: SetObjectMetadata,
    by: &RequestContext,
) -> Result<Object, Error> {
    let copy = StagedOperation::Copy {
        source: CopySource { reference: None, path: asked.path.clone() },
        path: asked.path,
        metadata: Some(asked.metadata),
        condition: Condition::Always,
    };
    restage(service, caller, asked.repository, asked.branch, copy, by).await
}

async fn restage(
    service: &Service,
    caller: &Caller,
    repository: RepositoryName,
    branch: BranchName,
    copy: StagedOperation,
    by: &RequestContext,
) -> Result<Object, Error> {
    if let Some(known) = service.catalog.known_repository(&repository) {
        match restage_in(service, caller, &known, branch.clone(), copy.clone(), by).await {
            // Another repository may have taken its name.
            Err(gone) if gone.code() == Code::RepositoryNotFound => {}
            copied => return copied,
        }
    }
    let record = get_repository_for_request(&service.catalog, &repository, by).await?;
    restage_in(service, caller, &record, branch, copy, by).await
}

async fn restage_in(
    service: &Service,
    caller: &Caller,
    record: &RepositoryRecord,
    branch: BranchName,
    copy: StagedOperation,
    by: &RequestContext,
) -> Result<Object, Error> {
    // The entry's address may be relative to this repository, so another one with the same name must not
    // match.
    let (repository, repository_id) = (record.name.clone(), Some(record.id));
    let operation =
        ApplyOperation { at: BranchAddress { repository, branch }, repository_id, operation: copy };
    let request = ApplyRequest { preconditions: Vec::new(), operations: vec![operation.clone()] };
    refuse_erased_copies(service, caller, &request.operations).await?;
    let applied = service.catalog.apply(caller, &request, by).await?.remove(0);
    let object = describe_applied_object(service, operation.operation, &applied, &record.storage_namespace);
    Ok(object.expect("what was copied is an object"))
}

/// Returns the object that an operation put, in a repository with this storage namespace.
pub(crate) fn describe_applied_object(
    service: &Service,
    operation: StagedOperation,
    applied: &Applied,
    namespace: &str,
) -> Option<Object> {
    match (operation, applied) {
        (
            StagedOperation::Copy { path, .. }
            | StagedOperation::CopyData { path, .. }
            | StagedOperation::Edit { path, .. },
            Applied::Copied(entry),
        ) => Some(convert::entry(path, entry.clone(), namespace, &service.namespaces.erased())),
        (operation, _) => describe_staged_object(service, operation, namespace),
    }
}

/// Builds the operation for a copy.
pub(crate) fn build_copy_operation(asked: Copy) -> Result<StagedOperation, Error> {
    let Copy { reference, source, path, metadata, if_absent, if_etag, if_generation } = asked;
    check_new_path(&path)?;
    let condition = write_condition(&path, if_absent, if_etag.as_deref(), if_generation)?;
    let source = CopySource { reference, path: source };
    let metadata = metadata.map(|metadata| metadata.entries);
    Ok(StagedOperation::Copy { source, path, metadata, condition })
}
