//! Objects: reading, uploading, downloading, deleting.

use std::sync::Arc;

use braid_catalog::{
    Applied, Arrival, Condition, ListRequest, MoveDirectory, Page, PageRequest, RequestContext,
    StagedOperation,
};
use braid_policy::{Action, Resource};
use braid_types::ObjectPath;
use braid_types::{BranchName, Error, PathPrefix, RepositoryName, limits};
use braid_wire as wire;
use futures::{StreamExt, TryStreamExt, stream};
use tracing::Span;

use crate::call::{Reply, call};
use crate::service::outcome::log;
use crate::service::requests::LinkEach;

use crate::call::stream::{Batches, Messages};
use crate::call::stream::{MESSAGE_BYTES, MESSAGE_ITEMS, items_of, size_limited_page};
use crate::convert;
use crate::convert::list_options::ListOptions;
use crate::permissions::{Permissions, Sight};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::uploads::{Route, check_count, write_condition};

const LINK_UPLOAD: &str = "object.link_upload";

impl Service {
    /// Returns the object at a path.
    pub fn stat_object<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StatObject,
    ) -> Reply<'a, wire::Object> {
        let call = call!(STAT_OBJECT, request.repository);
        let handle = move |request: wire::StatObject| async move {
            let found = self.catalog.stat(&request.repository, &request.reference, &request.path).await?;
            Ok(convert::object_for(caller)(found, &self.namespaces.erased()))
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the size and checksum of several objects, from one snapshot.
    pub fn stat_objects<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StatObjects,
    ) -> Reply<'a, Vec<wire::ObjectSummary>> {
        let call = call!(STAT_OBJECTS, request.repository).scan();
        let handle = move |request: wire::StatObjects| async move {
            check_count("paths", request.paths.len(), limits::PAGE_ITEMS)?;
            let found =
                self.catalog.stat_many(&request.repository, &request.reference, &request.paths).await?;
            let erased = self.namespaces.erased();
            Ok(found.into_iter().map(|found| convert::object_summary(found, &erased)).collect::<Vec<_>>())
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of objects, shorter than requested if it would be too large.
    pub fn list_objects<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListObjects,
    ) -> Reply<'a, wire::Page<wire::EncodedListItem>> {
        let call = call!(LIST_OBJECTS, request.repository).scan();
        let arrival = Some(self.catalog.note_arrival());
        let options = ListOptions::of(caller);
        self.read(caller, call, request, move |request: wire::ListObjects| {
            let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
            self.page_of_objects(request, options, sight, arrival)
        })
    }

    /// Lists a whole page of objects, for a caller that reads each item once and continues with `after`.
    pub fn list_objects_in_place<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListObjects,
    ) -> Reply<'a, wire::ListPage> {
        let call = call!(LIST_OBJECTS, request.repository).scan();
        let arrival = Some(self.catalog.note_arrival());
        let options = ListOptions::of(caller);
        let handle = move |request: wire::ListObjects| async move {
            let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
            let list = list_request(request.prefix, request.delimiter, request.after, arrival);
            let page = PageRequest {
                unpinned: true,
                ..convert::page_request(request.page_size, request.page_token)
            };
            let (stored, next_token) = self
                .catalog
                .showing(sight.visible)
                .list_stored_objects(&request.repository, &request.reference, &list, &page)
                .await?;
            Ok(wire::ListPage {
                items: Box::new(options.list_items(stored, sight.readable, self.namespaces.erased())),
                has_more: !next_token.is_empty(),
            })
        };
        self.read(caller, call, request, handle)
    }

    /// Streams all objects under a prefix, from one snapshot.
    pub fn stream_objects<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StreamObjects,
    ) -> Reply<'a, Messages<wire::ListBatch>> {
        let call = call!(STREAM_OBJECTS, request.repository).scan();
        let arrival = Some(self.catalog.note_arrival());
        let options = ListOptions::of(caller);
        let open = move |request: wire::StreamObjects| async move {
            let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
            let list = list_request(request.prefix, request.delimiter, request.after, arrival);
            let cursor = self
                .catalog
                .showing(sight.visible)
                .object_cursor(&request.repository, &request.reference, &list)
                .await?;
            let start = (cursor, sight.readable, Arc::clone(&self.namespaces));
            let pages = items_of(start, move |(mut cursor, readable, namespaces)| async move {
                let stored = cursor.next_stored(MESSAGE_ITEMS).await?;
                let items = options.list_items(stored, readable.clone(), namespaces.erased());
                let batches = wire::ListBatch::encode_all(&items, MESSAGE_BYTES)?;
                Ok((!batches.is_empty()).then_some((batches, (cursor, readable, namespaces))))
            });
            Ok(pages.map_ok(|batches| stream::iter(batches).map(Ok)).try_flatten())
        };
        self.stream_messages(caller, call, request, open)
    }

    /// Loads the committed entries under a prefix into the cache.
    pub fn warm<'a>(&'a self, caller: &'a Caller, request: wire::Warm) -> Reply<'a, wire::Warmed> {
        let call = call!(WARM, request.repository);
        let handle = move |request: wire::Warm| async move {
            let ranges = self.catalog.warm(&request.repository, &request.reference, &request.prefix).await?;
            Ok(wire::Warmed { ranges })
        };
        self.read(caller, call, request, handle)
    }

    /// Returns a presigned URL for uploading one object. Stages nothing.
    pub fn create_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateUpload,
    ) -> Reply<'a, wire::Upload> {
        let call = call!(CREATE_UPLOAD, request.repository);
        let handle = move |request: wire::CreateUpload| async move {
            let route = if request.without_headers { Route::BareUrl } else { Route::Url };
            let targets = vec![request.target];
            let uploads = self
                .new_uploads(&request.repository, &request.branch, targets, route, caller.accepts_inline)
                .await?;
            Ok(only(uploads))
        };
        self.read(caller, call, request, handle)
    }

    /// Returns presigned URLs for uploading several objects.
    pub fn create_uploads<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateUploads,
    ) -> Reply<'a, Vec<wire::Upload>> {
        let call = call!(CREATE_UPLOADS, request.repository);
        let handle = move |request: wire::CreateUploads| async move {
            self.new_uploads(
                &request.repository,
                &request.branch,
                request.targets,
                Route::Url,
                caller.accepts_inline,
            )
            .await
        };
        self.read(caller, call, request, handle)
    }

    /// Stages an uploaded object.
    pub fn link_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::LinkUpload,
    ) -> Reply<'a, wire::Object> {
        let call = call!(LINK_UPLOAD, request.repository);
        let handle = move |request: wire::LinkUpload, by: RequestContext| async move {
            Ok(only(self.link_all(&request.repository, &request.branch, vec![request.link], &by).await?))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Stages uploaded objects: all or none.
    pub fn link_uploads<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::LinkUploads,
    ) -> Reply<'a, Vec<wire::Object>> {
        let call = call!(LINK_UPLOADS, request.repository);
        let handle = move |request: wire::LinkUploads, by: RequestContext| async move {
            self.link_all(&request.repository, &request.branch, request.links, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Stages uploaded objects independently, each under its own request id. Results are in the same order.
    pub(crate) fn link_each<'a>(
        &'a self,
        caller: &'a Caller,
        request: LinkEach,
    ) -> Reply<'a, Vec<wire::LinkAnswer>> {
        let handle = move |LinkEach(links)| async move {
            check_count("calls", links.len(), limits::LINK_EACH_CALLS)?;
            let (principal, mut entries) = (&caller.principal, Vec::new());
            let mut admit = |link: Result<(wire::LinkUpload, _), Error>| {
                entries.push(None);
                let (link, id) = link?;
                let (by, needed) = (self.request_context(caller, id), link.permissions());
                self.require(principal, LINK_UPLOAD, &needed)?;
                let details = |record: &mut braid_audit::Record| record.request_id = by.request.to_string();
                *entries.last_mut().expect("it was added") =
                    self.audit_entry(principal, (LINK_UPLOAD, wire::Call::Write), &needed, details);
                Ok((link, by))
            };
            let links = links.into_iter().map(&mut admit).collect();
            if entries.iter().flatten().filter(|entry| entry.start()).count() > 0 {
                self.audit.flush().await?;
            }
            let results = self.link_apart(links).await;
            for (entry, result) in entries.into_iter().zip(&results) {
                entry.into_iter().for_each(|entry| entry.end(result.as_ref().err()));
            }
            results
                .iter()
                .filter_map(|result| result.as_ref().err())
                .for_each(|error| log(&Span::current(), error));
            Ok(results.into_iter().map(wire::LinkAnswer).collect())
        };
        self.change(caller, call!(LINK_EACH), request, handle)
    }

    /// Stages an object that is already in a bucket.
    pub fn link_object<'a>(
        &'a self,
        caller: &'a Caller,
        mut request: wire::LinkObject,
    ) -> Reply<'a, wire::Object> {
        self.respell_address(&mut request.physical_address);
        let call = call!(LINK_OBJECT, request.repository);
        let handle = move |request: wire::LinkObject, by: RequestContext| async move {
            self.link_foreign(request, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Returns a presigned URL for downloading an object.
    pub fn get_download_url<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetDownloadUrl,
    ) -> Reply<'a, wire::Download> {
        let call = call!(GET_DOWNLOAD_URL, request.repository);
        self.read(caller, call, request, move |request: wire::GetDownloadUrl| {
            self.download_url(request, caller)
        })
    }

    /// Streams presigned URLs for all objects under a prefix.
    pub fn stream_downloads<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StreamDownloads,
    ) -> Reply<'a, Batches<wire::Download>> {
        let call = call!(STREAM_DOWNLOADS, request.repository).scan();
        self.stream(caller, call, request, move |request: wire::StreamDownloads| {
            self.stream_of_downloads(request, caller)
        })
    }

    /// Deletes an object. Returns whether it existed.
    pub fn delete_object<'a>(&'a self, caller: &'a Caller, request: wire::DeleteObject) -> Reply<'a, bool> {
        let call = call!(DELETE_OBJECT, request.repository);
        let handle = move |request: wire::DeleteObject, by: RequestContext| async move {
            let condition =
                write_condition(&request.path, false, request.if_etag.as_deref(), request.if_generation)?;
            let delete = vec![StagedOperation::Delete { path: request.path, condition }];
            let existed = self.delete(caller, &request.repository, &request.branch, delete, &by).await?;
            Ok(only(existed))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Copies an object without copying its data.
    pub fn copy_object<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CopyObject,
    ) -> Reply<'a, wire::Object> {
        let call = call!(COPY_OBJECT, request.repository);
        let handle = move |request: wire::CopyObject, by: RequestContext| async move {
            let (repository, branch) = (request.repository.clone(), request.branch.clone());
            self.copy(request, &by).await.inspect(|_| self.suggest_ids(caller, &repository, &branch))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Replaces the user metadata of an object.
    pub fn set_object_metadata<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetObjectMetadata,
    ) -> Reply<'a, wire::Object> {
        let call = call!(SET_OBJECT_METADATA, request.repository);
        let handle = move |request: wire::SetObjectMetadata, by: RequestContext| async move {
            let (repository, branch) = (request.repository.clone(), request.branch.clone());
            let object = self.set_metadata(request, &by).await?;
            self.suggest_ids(caller, &repository, &branch);
            Ok(caller.shown(&repository, &branch, object))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Deletes objects in one transaction. Returns for each whether it existed.
    pub fn delete_objects<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteObjects,
    ) -> Reply<'a, Vec<bool>> {
        let call = call!(DELETE_OBJECTS, request.repository);
        let handle = move |request: wire::DeleteObjects, by: RequestContext| async move {
            let delete = |path| StagedOperation::Delete { path, condition: Condition::Always };
            let deletes = request.paths.into_iter().map(delete).collect();
            self.delete(caller, &request.repository, &request.branch, deletes, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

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

    /// Deletes everything under a prefix. Returns whether there was anything.
    pub fn delete_prefix<'a>(&'a self, caller: &'a Caller, request: wire::DeletePrefix) -> Reply<'a, bool> {
        let call = call!(DELETE_PREFIX, request.repository);
        let handle = move |request: wire::DeletePrefix, by: RequestContext| async move {
            self.catalog.delete_prefix(&request.repository, &request.branch, &request.prefix, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Moves one object.
    pub fn move_object<'a>(&'a self, caller: &'a Caller, request: wire::MoveObject) -> Reply<'a, ()> {
        let call = call!(MOVE_OBJECT, request.repository);
        let handle = move |request: wire::MoveObject, by: RequestContext| async move {
            let paths = [request.source, request.destination];
            self.catalog
                .move_object(&request.repository, &request.branch, paths, request.overwrite, &by)
                .await?;
            self.suggest_ids(caller, &request.repository, &request.branch);
            Ok(())
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Moves a directory in one step.
    pub fn move_directory<'a>(&'a self, caller: &'a Caller, request: wire::MoveDirectory) -> Reply<'a, ()> {
        let call = call!(MOVE_DIRECTORY, request.repository);
        let handle = move |request: wire::MoveDirectory, by: RequestContext| async move {
            let wire::MoveDirectory { repository, branch, source, destination, overwrite } = request;
            let what = MoveDirectory { branch, source, destination, overwrite };
            self.catalog.move_directory(&repository, &what, &by).await?;
            Ok(())
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Stages operations on several branches in one transaction, if all preconditions hold.
    pub fn apply<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::Apply,
    ) -> Reply<'a, Vec<wire::ApplyResult>> {
        let call = call!(APPLY, request.repository());
        let handle = move |request: wire::Apply, by: RequestContext| async move {
            self.apply_all(caller, request.into(), &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }
}

impl Service {
    /// Returns a page of a listing, shorter than requested if it would be too large.
    async fn page_of_objects(
        &self,
        asked: wire::ListObjects,
        options: ListOptions,
        sight: Sight,
        arrival: Option<Arrival>,
    ) -> Result<wire::Page<wire::EncodedListItem>, Error> {
        let list = list_request(asked.prefix, asked.delimiter, asked.after, arrival);
        let request = options.page_request(asked.page_size, asked.page_token);
        let (catalog, readable) = (&self.catalog.showing(sight.visible), &sight.readable);
        let (repository, reference, list) = (&asked.repository, &asked.reference, &list);
        let read = |request| async move {
            let (stored, next_token) =
                catalog.list_stored_objects(repository, reference, list, &request).await?;
            convert::page(
                Page {
                    items: options.list_items(stored, readable.clone(), self.namespaces.erased()).encode()?,
                    next_token,
                },
                Ok,
            )
        };
        size_limited_page(options.message_size, request, read).await
    }

    /// Deletes in one transaction. Returns for each path whether it existed.
    async fn delete(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        branch: &BranchName,
        deletes: Vec<StagedOperation>,
        by: &RequestContext,
    ) -> Result<Vec<bool>, Error> {
        let applied = self.catalog.stage(repository, branch, &deletes, by).await?;
        self.suggest_ids(caller, repository, branch);
        Ok(applied.into_iter().map(|applied| applied != Applied::Missing).collect())
    }
}

pub(crate) fn list_request(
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
fn only<T>(answers: Vec<T>) -> T {
    answers.into_iter().next().expect("one question has one answer")
}
