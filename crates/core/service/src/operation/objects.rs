//! Objects: reading, uploading, downloading, deleting.

use std::sync::Arc;

use braid_catalog::{
    Applied, Arrival, Condition, ListRequest, MoveDirectory, Page, PageRequest, RequestContext,
    StagedOperation, list_stored_objects, open_object_cursor, stat_many, warm_ranges,
};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Error, ObjectPath, PathPrefix, RepositoryName, limits};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt, stream};

use crate::call::stream::{MESSAGE_BYTES, MESSAGE_ITEMS, Messages, read_size_limited_page, stream_items};
use crate::call::{Reply, call};
use crate::convert::{self, ListOptions};
use crate::data::downloads::{sign_download, stream_download_urls};
use crate::permissions::PathVisibility;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::uploads::apply::apply_all;
use crate::uploads::copies::{set_metadata, stage_copy};
use crate::uploads::{check_count, write_condition};

pub(crate) const LINK_UPLOAD: &str = "object.link_upload";

impl Service {
    /// Removes from a request the paths that the caller may not delete, and returns them with their refusals. It is
    /// for protocols in which each path of a batch fails alone.
    pub fn take_refused_deletes(
        &self,
        caller: &Caller,
        request: &mut wire::DeleteObjects,
    ) -> Vec<(ObjectPath, Error)> {
        let (repository, branch, mut refused) =
            (request.repository.as_str(), request.branch.as_str(), Vec::new());
        request.paths.retain(|path| {
            let needed = Action::DeleteObject.on(Resource::Object(repository, branch, path.as_str()));
            let allowed = self.require(&caller.principal, "object.delete_objects", &[needed]);
            allowed.map_err(|error| refused.push((path.clone(), error))).is_ok()
        });
        refused
    }
}

/// Returns the object at a path.
pub(crate) async fn stat_object(
    service: &Service,
    caller: &Caller,
    request: wire::StatObject,
) -> Result<wire::Object, Error> {
    let found = braid_catalog::stat_object(
        &service.catalog,
        caller,
        &request.repository,
        &request.reference,
        &request.path,
    )
    .await?;
    Ok(convert::object_for(caller)(found, &service.namespaces.erased()))
}

/// Returns the size and checksum of several objects, from one snapshot.
pub(crate) async fn stat_objects(
    service: &Service,
    caller: &Caller,
    request: wire::StatObjects,
) -> Result<Vec<wire::ObjectSummary>, Error> {
    check_count("paths", request.paths.len(), limits::PAGE_ITEMS)?;
    let found =
        stat_many(&service.catalog, caller, &request.repository, &request.reference, &request.paths).await?;
    let erased = service.namespaces.erased();
    Ok(found.into_iter().map(|found| convert::object_summary(found, &erased)).collect::<Vec<_>>())
}

/// Lists a page of objects, shorter than requested if it would be too large.
pub(crate) fn list_objects<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ListObjects,
) -> Reply<'a, wire::Page<wire::EncodedListItem>> {
    let call = call!(LIST_OBJECTS, request.repository).scan();
    let arrival = Some(service.catalog.note_arrival());
    let options = ListOptions::of(caller);
    service.read(caller, call, request, move |request: wire::ListObjects| {
        let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
        read_object_page(service, caller, request, options, visibility, arrival)
    })
}

/// Lists a whole page of objects, for a caller that reads each item once and continues with `after`.
pub(crate) fn list_objects_in_place<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ListObjects,
) -> Reply<'a, wire::ListPage> {
    let call = call!(LIST_OBJECTS, request.repository).scan();
    let arrival = Some(service.catalog.note_arrival());
    let options = ListOptions::of(caller);
    let handle = move |request: wire::ListObjects| async move {
        let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
        let list = build_list_request(request.prefix, request.delimiter, request.after, arrival);
        let page =
            PageRequest { unpinned: true, ..convert::page_request(request.page_size, request.page_token) };
        let (stored, next_token) = list_stored_objects(
            &service.catalog,
            caller,
            &visibility.visible,
            &request.repository,
            &request.reference,
            &list,
            &page,
        )
        .await?;
        Ok(wire::ListPage {
            items: Box::new(options.list_items(stored, visibility.readable, service.namespaces.erased())),
            has_more: !next_token.is_empty(),
        })
    };
    service.read(caller, call, request, handle)
}

/// Streams all objects under a prefix, from one snapshot.
pub(crate) fn stream_objects<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::StreamObjects,
) -> Reply<'a, Messages<wire::ListBatch>> {
    let call = call!(STREAM_OBJECTS, request.repository).scan();
    let arrival = Some(service.catalog.note_arrival());
    let options = ListOptions::of(caller);
    let open = move |request: wire::StreamObjects| async move {
        let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
        let list = build_list_request(request.prefix, request.delimiter, request.after, arrival);
        let cursor = open_object_cursor(
            &service.catalog,
            caller,
            &visibility.visible,
            &request.repository,
            &request.reference,
            &list,
        )
        .await?;
        let start = (cursor, visibility.readable, Arc::clone(&service.namespaces));
        let pages = stream_items(start, move |(mut cursor, readable, namespaces)| async move {
            let stored = cursor.next_stored(MESSAGE_ITEMS).await?;
            let items = options.list_items(stored, readable.clone(), namespaces.erased());
            let batches = wire::ListBatch::encode_all(&items, MESSAGE_BYTES)?;
            Ok((!batches.is_empty()).then_some((batches, (cursor, readable, namespaces))))
        });
        Ok(pages.map_ok(|batches| stream::iter(batches).map(Ok)).try_flatten())
    };
    service.stream_messages(caller, call, request, open)
}

/// Loads the committed entries under a prefix into the cache.
pub(crate) async fn warm(
    service: &Service,
    caller: &Caller,
    request: wire::Warm,
) -> Result<wire::Warmed, Error> {
    let ranges =
        warm_ranges(&service.catalog, caller, &request.repository, &request.reference, &request.prefix)
            .await?;
    Ok(wire::Warmed { ranges })
}

/// Returns a presigned URL for downloading an object.
pub(crate) async fn get_download_url(
    service: &Service,
    caller: &Caller,
    request: wire::GetDownloadUrl,
) -> Result<wire::Download, Error> {
    sign_download(service, request, caller).await
}

/// Streams presigned URLs for all objects under a prefix.
pub(crate) async fn stream_downloads(
    service: &Service,
    caller: &Caller,
    request: wire::StreamDownloads,
) -> Result<impl Stream<Item = Result<wire::Download, Error>> + Send + use<>, Error> {
    stream_download_urls(service, request, caller).await
}

/// Deletes an object. Returns whether it existed.
pub(crate) async fn delete_object(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteObject,
    by: RequestContext,
) -> Result<bool, Error> {
    let condition = write_condition(&request.path, false, request.if_etag.as_deref(), request.if_generation)?;
    let delete = vec![StagedOperation::Delete { path: request.path, condition }];
    let existed = delete_paths(service, caller, &request.repository, &request.branch, delete, &by).await?;
    Ok(take_only_result(existed))
}

/// Copies an object without copying its data.
pub(crate) async fn copy_object(
    service: &Service,
    caller: &Caller,
    request: wire::CopyObject,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    let (repository, branch) = (request.repository.clone(), request.branch.clone());
    stage_copy(service, caller, request, &by)
        .await
        .inspect(|_| service.suggest_ids(caller, &repository, &branch))
}

/// Replaces the user metadata of an object.
pub(crate) async fn set_object_metadata(
    service: &Service,
    caller: &Caller,
    request: wire::SetObjectMetadata,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    let (repository, branch) = (request.repository.clone(), request.branch.clone());
    let object = set_metadata(service, caller, request, &by).await?;
    service.suggest_ids(caller, &repository, &branch);
    Ok(caller.shown(&repository, &branch, object))
}

/// Deletes objects in one transaction. Returns for each whether it existed.
pub(crate) async fn delete_objects(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteObjects,
    by: RequestContext,
) -> Result<Vec<bool>, Error> {
    let delete = |path| StagedOperation::Delete { path, condition: Condition::Always };
    let deletes = request.paths.into_iter().map(delete).collect();
    delete_paths(service, caller, &request.repository, &request.branch, deletes, &by).await
}

/// Deletes everything under a prefix. Returns whether there was anything.
pub(crate) async fn delete_prefix(
    service: &Service,
    _: &Caller,
    request: wire::DeletePrefix,
    by: RequestContext,
) -> Result<bool, Error> {
    service.catalog.delete_prefix(&request.repository, &request.branch, &request.prefix, &by).await
}

/// Moves one object.
pub(crate) async fn move_object(
    service: &Service,
    caller: &Caller,
    request: wire::MoveObject,
    by: RequestContext,
) -> Result<(), Error> {
    let paths = [request.source, request.destination];
    service
        .catalog
        .move_object(caller, &request.repository, &request.branch, paths, request.overwrite, &by)
        .await?;
    service.suggest_ids(caller, &request.repository, &request.branch);
    Ok(())
}

/// Moves a directory in one step.
pub(crate) async fn move_directory(
    service: &Service,
    caller: &Caller,
    request: wire::MoveDirectory,
    by: RequestContext,
) -> Result<(), Error> {
    let wire::MoveDirectory { repository, branch, source, destination, overwrite } = request;
    let what = MoveDirectory { branch, source, destination, overwrite };
    service.catalog.move_directory(caller, &repository, &what, &by).await?;
    Ok(())
}

/// Stages operations on several branches in one transaction, if all preconditions hold.
pub(crate) async fn apply(
    service: &Service,
    caller: &Caller,
    request: wire::Apply,
    by: RequestContext,
) -> Result<Vec<wire::ApplyResult>, Error> {
    apply_all(service, caller, request.into(), &by).await
}

/// Returns a page of a listing, shorter than requested if it would be too large.
async fn read_object_page(
    service: &Service,
    caller: &Caller,
    asked: wire::ListObjects,
    options: ListOptions,
    visibility: PathVisibility,
    arrival: Option<Arrival>,
) -> Result<wire::Page<wire::EncodedListItem>, Error> {
    let list = build_list_request(asked.prefix, asked.delimiter, asked.after, arrival);
    let request = options.page_request(asked.page_size, asked.page_token);
    let (catalog, PathVisibility { visible, readable }) = (&service.catalog, &visibility);
    let (repository, reference, list) = (&asked.repository, &asked.reference, &list);
    let read = |request| async move {
        let (stored, next_token) =
            list_stored_objects(catalog, caller, visible, repository, reference, list, &request).await?;
        convert::page(
            Page {
                items: options.list_items(stored, readable.clone(), service.namespaces.erased()).encode()?,
                next_token,
            },
            Ok,
        )
    };
    read_size_limited_page(options.message_size, request, read).await
}

/// Deletes in one transaction. Returns for each path whether it existed.
async fn delete_paths(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    deletes: Vec<StagedOperation>,
    by: &RequestContext,
) -> Result<Vec<bool>, Error> {
    let applied = service.catalog.stage(caller, repository, branch, &deletes, by).await?;
    service.suggest_ids(caller, repository, branch);
    Ok(applied.into_iter().map(|applied| applied != Applied::Missing).collect())
}

/// Builds the catalog's request for a listing. Without a delimiter it is recursive, and without `after` it begins at the prefix.
pub fn build_list_request(
    prefix: PathPrefix,
    delimiter: Option<String>,
    after: Option<PathPrefix>,
    arrival: Option<Arrival>,
) -> ListRequest {
    ListRequest {
        prefix,
        delimiter: delimiter.unwrap_or_default(),
        after: after.map(|after| after.to_string()).unwrap_or_default(),
        arrival,
    }
}

/// Returns the only result of a batch of one.
pub(crate) fn take_only_result<T>(answers: Vec<T>) -> T {
    answers.into_iter().next().expect("one question has one answer")
}
