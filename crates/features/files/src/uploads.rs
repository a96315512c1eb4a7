//! A ref as a file system, for clients that upload by presigned URLs: extending, copying, reading and staging their uploads.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{Condition, Object, RequestContext, StagedOperation, stat_object};
use braid_service::extend::{
    CopySources, apply_all_files, link_operation, open_object_data, prepare_downloads, run_detached,
    sign_link,
};
use braid_service::{BeginUpload, Caller, FileAddress, ObjectData, Reply, Service, Staging, call};
use braid_types::{BranchName, Code, Error, FilePath};
use braid_wire as wire;
use bytes::Bytes;

use crate::content::begin_file;

/// Applies all changes or none, under the rule that a name is a file or a directory.
pub(crate) async fn apply_files(
    service: &Service,
    caller: &Caller,
    request: wire::ApplyFiles,
    by: RequestContext,
) -> Result<Vec<wire::ApplyResult>, Error> {
    apply_all_files(service, caller, request, &by).await
}

/// Makes a new upload from a file and an upload that follows it. Its link requires the file's present generation.
pub(crate) fn prepare_append<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::PrepareAppend,
) -> Reply<'a, wire::Link> {
    Box::pin(async move {
        let call = call!(PREPARE_APPEND, request.repository);
        let both = service
            .read(caller, call, request.clone(), move |request| open_file_and_tail(service, caller, request))
            .await?;
        let wire::PrepareAppend { repository, branch, link, .. } = request;
        let at = FileAddress { repository, branch, path: FilePath::new(link.path.as_str())? };
        let sources = CopySources::new(&both)?;
        let mut upload = begin_file(service, caller, &at, link.content_type, None).await?;
        upload.begin_copy(service, &sources).await?;
        let (if_generation, metadata) = (Some(both[0].object.generation), link.metadata);
        let sizes = both.each_ref().map(|data| data.object.entry.size);
        let pieces = both.into_iter().zip(sizes).collect();
        let random = Arc::clone(&service.random);
        let composed = run_detached(async move {
            upload
                .compose(pieces, Bytes::new().into(), random)
                .await
                .map_err(|error| error.about(at.path.as_str()))?;
            Ok(upload)
        });
        let upload = composed.await?;
        upload.end_copy(service, &sources).await?;
        let (written, _) = upload.into_link(Staging { metadata, ..Staging::default() });
        Ok(wire::Link { if_generation, ..sign_link(service, written) })
    })
}

async fn open_file_and_tail(
    service: &Service,
    caller: &Caller,
    wire::PrepareAppend { repository, branch, link, .. }: wire::PrepareAppend,
) -> Result<[ObjectData; 2], Error> {
    let file =
        stat_object(&service.catalog, caller, &repository, &branch.as_str().parse()?, &link.path).await?;
    let history = service.storage_history(&repository).await?;
    let (tail, condition) =
        verify_without_staging(service, wire::LinkUpload { repository, branch, link }).await?;
    if !condition.holds(Some(&file.entry)) {
        let message = format!("the object at '{}' does not match the precondition", file.path);
        return Err(Error::new(Code::PreconditionFailed, file.path.as_str(), message));
    }
    Ok([file, tail].map(|object| {
        let (stores, namespace) = (Arc::clone(&service.stores), Arc::clone(&object.namespace));
        ObjectData::new(
            stores,
            namespace,
            history,
            braid_service::extend::object(object, &service.namespaces.erased()),
            Bytes::new(),
        )
    }))
}

/// Makes a new upload with the data of a file.
pub(crate) fn prepare_copy<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::PrepareCopy,
) -> Reply<'a, wire::Link> {
    Box::pin(async move {
        let call = call!(PREPARE_COPY, request.repository);
        let open = move |wire::PrepareCopy { repository, reference, source, .. }: wire::PrepareCopy| {
            open_object_data(service, caller, wire::StatObject { repository, reference, path: source })
        };
        let original = service.read(caller, call, request.clone(), open).await?;
        let wire::PrepareCopy { repository, source, branch, path, content_type, .. } = request;
        let target = wire::UploadTarget { path, content_type, size: Some(original.object.entry.size) };
        let mut upload = service.begin_upload(caller, BeginUpload { repository, branch, target }).await?;
        upload.copy(service, &original).await.map_err(|error| error.about(source.as_str()))?;
        let (written, _) = upload.into_link(Staging::default());
        Ok(sign_link(service, written))
    })
}

/// Returns a URL of the object store for a file, or for an upload that is not staged yet.
pub(crate) async fn presign_file(
    service: &Service,
    caller: &Caller,
    request: wire::PresignFile,
) -> Result<wire::Download, Error> {
    let wire::PresignFile { repository, reference, path, lifetime_seconds, upload, .. } = request;
    let lifetime = choose_url_lifetime(service, lifetime_seconds)?;
    let downloads = prepare_downloads(service, caller, &repository, false).await?.lasting(lifetime);
    let object = match upload {
        // The permission was checked for `path`, so the intent must be for that.
        Some(link) => {
            let (branch, link) = (BranchName::new(reference.base())?, wire::Link { path, ..link });
            verify_without_staging(service, wire::LinkUpload { repository, branch, link }).await?.0
        }
        None => stat_object(&service.catalog, caller, &repository, &reference, &path).await?,
    };
    downloads.download(object).await
}

/// A URL cannot be revoked, so a caller may only shorten its life.
fn choose_url_lifetime(service: &Service, seconds: Option<u32>) -> Result<Duration, Error> {
    let most = service.settings.presign_ttl.as_secs();
    let seconds = seconds.map_or(most, u64::from);
    if seconds > most {
        let message =
            format!("a URL lasts at most {most} seconds, not {seconds}: sign it again when it has expired");
        return Err(Error::new(Code::LimitExceeded, "lifetime_seconds", message));
    }
    Ok(Duration::from_secs(seconds))
}

/// Verifies an upload, and returns the object that it would be, with the condition of its link.
async fn verify_without_staging(
    service: &Service,
    upload: wire::LinkUpload,
) -> Result<(Object, Condition), Error> {
    let (record, operation) = Box::pin(link_operation(service, upload, None)).await?;
    let StagedOperation::Link { path, entry, condition, .. } = operation else {
        unreachable!("an upload is linked")
    };
    Ok((Object { path, entry, namespace: Arc::clone(&record.storage_namespace) }, condition))
}
