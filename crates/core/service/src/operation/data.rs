//! Data that passes through this process. A protocol reaches an object store only by these requests.

use std::sync::Arc;

use braid_catalog::{
    Listing, Page, RequestContext, get_repository, list_objects, stat_with_checksums, write_flat_copy,
};
use braid_stopwatch::RequestNames;
use braid_types::{Code, Error};
use braid_wire as wire;
use futures::{StreamExt, TryStreamExt, stream};

use super::objects::build_list_request;
use crate::call::{Reply, call};
use crate::convert::{self, ListOptions};
use crate::data::cached_urls::open_cached_urls;
use crate::data::downloads::{READ_AHEAD, prepare_downloads};
use crate::data::{BucketLocation, ObjectData, TreeFile};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{CopyData, ListDownloads, ReadTreeFile};
use crate::uploads::copies::share_data;

/// An item of a listing with presigned URLs.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "most items are objects")]
pub enum ListedDownload {
    /// An object and its URL, which is empty if its data was erased or replaced.
    Object(wire::Download),
    /// A prefix that several paths share.
    CommonPrefix(String),
}

/// Returns an object with access to its data. Nothing is read from the object store yet.
pub(crate) async fn read_object(
    service: &Service,
    caller: &Caller,
    request: wire::StatObject,
) -> Result<ObjectData, Error> {
    let names = RequestNames {
        request: "data.read",
        id: "",
        user: &caller.principal.user,
        repository: request.repository.as_str(),
        reference: request.reference.text(),
    };
    let timing = service.prepare_transfer_timing(names).await;
    let mut data = open_object_data_as(service, caller, request, convert::object_for(caller)).await?;
    data.timing = timing;
    Ok(data)
}

/// Opens an object for a caller who has the permission for it.
pub async fn open_object_data(
    service: &Service,
    caller: &Caller,
    request: wire::StatObject,
) -> Result<ObjectData, Error> {
    open_object_data_as(service, caller, request, convert::object).await
}

async fn open_object_data_as(
    service: &Service,
    caller: &Caller,
    wire::StatObject { repository, reference, path }: wire::StatObject,
    convert: convert::Conversion,
) -> Result<ObjectData, Error> {
    let (found, checksums) =
        stat_with_checksums(&service.catalog, caller, &repository, &reference, &path).await?;
    let namespace = Arc::clone(&found.namespace);
    let history = service.storage_history(&repository).await?;
    let object = convert(found, &service.namespaces.erased());
    let mut data = ObjectData::new(Arc::clone(&service.stores), namespace, history, object, checksums);
    data.cached_urls = open_cached_urls(service, history);
    Ok(data)
}

/// Lists a page of objects, each with a presigned URL.
pub(crate) fn list_downloads<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: ListDownloads,
) -> Reply<'a, wire::Page<ListedDownload>> {
    let call = call!(LIST_OBJECTS, request.0.repository).scan();
    let arrival = Some(service.catalog.note_arrival());
    let handle = move |ListDownloads(request)| async move {
        let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
        let downloads = &prepare_downloads(service, caller, &request.repository, false).await?.checking(
            caller,
            &request.repository,
            &request.reference,
            &visibility,
        );
        let list = build_list_request(request.prefix, request.delimiter, request.after, arrival);
        let page = ListOptions::of(caller).page_request(request.page_size, request.page_token);
        let page = list_objects(
            &service.catalog,
            caller,
            &visibility.visible,
            &request.repository,
            &request.reference,
            &list,
            &page,
        )
        .await?;
        let presign = |item| async move {
            match item {
                Listing::Object(object) => downloads.listed(object).await.map(ListedDownload::Object),
                Listing::CommonPrefix(prefix) => Ok(ListedDownload::CommonPrefix(prefix.to_string())),
            }
        };
        let items = stream::iter(page.items).map(presign).buffered(READ_AHEAD).try_collect().await?;
        convert::page(Page { items, next_token: page.next_token }, Ok)
    };
    service.read(caller, call, request, handle)
}

/// Returns a file of a committed tree. Only ids are accepted, so that no other object of the storage
/// namespace is exposed.
pub(crate) async fn read_tree_file(
    service: &Service,
    _: &Caller,
    ReadTreeFile { repository, id }: ReadTreeFile,
) -> Result<TreeFile, Error> {
    let repository = get_repository(&service.catalog, &repository).await?;
    if id.len() != 64 || !id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')) {
        return Err(Error::new(Code::DataNotFound, &id, format!("'{id}' is not the id of a file")));
    }
    write_flat_copy(&service.catalog, &repository, id.parse()?).await?;
    let key = format!("_lakefs/{id}");
    let address = format!("{}/{key}", repository.storage_namespace.trim_end_matches('/'));
    let location = BucketLocation::at(&*service.stores, &address)?;
    Ok(TreeFile { id, key, location, url_lifetime: service.settings.presign_ttl })
}

/// Stages an object that shares the data of another.
pub(crate) async fn copy_data(
    service: &Service,
    caller: &Caller,
    request: CopyData,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    share_data(service, caller, request, &by).await
}
