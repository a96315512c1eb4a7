//! Data that passes through this process. A protocol reaches an object store only by these requests.

use std::sync::Arc;

use braid_catalog::{Listing, RequestContext};
use braid_types::{Code, Error, limits};
use braid_wire as wire;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::file_data::discarding;
use super::objects::list_request;
use crate::call::detached::detached;
use crate::call::{Reply, call};
use crate::convert;
use crate::convert::list_options::ListOptions;
use crate::data::downloads::READ_AHEAD;
use crate::data::{BucketLocation, ObjectData, OpenMultipartUpload, PendingUpload, Staging, TreeFile};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{
    BeginUpload, CopyData, ListDownloads, ReadTreeFile, UploadedPart, UploadedParts, WithChecksums,
};

/// An item of a listing with presigned URLs.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "most items are objects")]
pub enum ListedDownload {
    /// An object and its URL, which is empty if its data was erased or replaced.
    Object(wire::Download),
    /// A prefix that several paths share.
    CommonPrefix(String),
}

impl Service {
    /// Returns an object with access to its data. Nothing is read from the object store yet.
    pub fn read_object<'a>(&'a self, caller: &'a Caller, request: wire::StatObject) -> Reply<'a, ObjectData> {
        let call = call!(STAT_OBJECT, request.repository);
        self.read(caller, call, request, move |request| {
            self.object_data_as(request, convert::object_for(caller))
        })
    }

    /// Opens an object for a caller who has the permission for it.
    pub(crate) async fn object_data(&self, request: wire::StatObject) -> Result<ObjectData, Error> {
        self.object_data_as(request, convert::object).await
    }

    async fn object_data_as(
        &self,
        wire::StatObject { repository, reference, path }: wire::StatObject,
        convert: convert::Conversion,
    ) -> Result<ObjectData, Error> {
        let (found, checksums) = self.catalog.stat_with_checksums(&repository, &reference, &path).await?;
        let namespace = Arc::clone(&found.namespace);
        let history = self.storage_history(&repository).await?;
        let object = convert(found, &self.namespaces.erased());
        let mut data = ObjectData::new(Arc::clone(&self.stores), namespace, history, object, checksums);
        data.cached_urls = self.cached_urls(history);
        Ok(data)
    }

    /// Lists a page of objects, each with a presigned URL.
    pub fn list_downloads<'a>(
        &'a self,
        caller: &'a Caller,
        request: ListDownloads,
    ) -> Reply<'a, wire::Page<ListedDownload>> {
        let call = call!(LIST_OBJECTS, request.0.repository).scan();
        let arrival = Some(self.catalog.note_arrival());
        let handle = move |ListDownloads(request)| async move {
            let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
            let downloads = &self.downloads(caller, &request.repository, false).await?.checking(
                caller,
                &request.repository,
                &request.reference,
                &sight,
            );
            let list = list_request(request.prefix, request.delimiter, request.after, arrival);
            let page = ListOptions::of(caller).page_request(request.page_size, request.page_token);
            let page = self
                .catalog
                .showing(sight.visible)
                .list_objects(&request.repository, &request.reference, &list, &page)
                .await?;
            let presign = |item| async move {
                match item {
                    Listing::Object(object) => downloads.listed(object).await.map(ListedDownload::Object),
                    Listing::CommonPrefix(prefix) => Ok(ListedDownload::CommonPrefix(prefix.to_string())),
                }
            };
            let items = stream::iter(page.items).map(presign).buffered(READ_AHEAD).try_collect().await?;
            convert::page(braid_catalog::Page { items, next_token: page.next_token }, Ok)
        };
        self.read(caller, call, request, handle)
    }

    /// Returns a file of a committed tree. Only ids are accepted, so that no other object of the storage
    /// namespace is exposed.
    pub fn read_tree_file<'a>(&'a self, caller: &'a Caller, request: ReadTreeFile) -> Reply<'a, TreeFile> {
        let call = call!("grpc.repository.read_tree_file", request.repository);
        let handle = move |ReadTreeFile { repository, id }| async move {
            let repository = self.catalog.repository(&repository).await?;
            if id.len() != 64 || !id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')) {
                return Err(Error::new(Code::DataNotFound, &id, format!("'{id}' is not the id of a file")));
            }
            self.catalog.write_flat_copy(&repository, id.parse()?).await?;
            let key = format!("_lakefs/{id}");
            let address = format!("{}/{key}", repository.storage_namespace.trim_end_matches('/'));
            let location = BucketLocation::at(&*self.stores, &address)?;
            Ok(TreeFile { id, key, location, url_lifetime: self.settings.presign_ttl })
        };
        self.read(caller, call, request, handle)
    }

    /// Returns a new address for an object's data. Write the data, then call [`Self::finish_upload`].
    pub fn begin_upload<'a>(&'a self, caller: &'a Caller, request: BeginUpload) -> Reply<'a, PendingUpload> {
        let call = call!(CREATE_UPLOAD, request.repository);
        let handle = move |mut request: BeginUpload| async move {
            // The limit of presigned uploads does not apply here.
            request.target.size.take_if(|size| *size > limits::INLINE_BYTES as u64);
            let stored = match self.new_ticket(&request.repository, &request.branch, &request.target).await? {
                Some(ticket) => {
                    Some((ticket.intent, BucketLocation::at(&*self.stores, &ticket.physical_address)?))
                }
                None => None,
            };
            Ok(PendingUpload::new(request, stored))
        };
        self.read(caller, call, request, handle)
    }

    /// Stages an upload whose data is written, and returns the object with generation 0. This goes on if the reply is dropped, so
    /// the data is either staged or removed.
    pub fn finish_upload(
        self: &Arc<Self>,
        caller: &Caller,
        upload: PendingUpload,
        staging: Staging,
    ) -> Reply<'static, wire::Object> {
        let (service, caller) = (Arc::clone(self), caller.clone());
        detached(async move {
            let (written, location) = upload.into_link(staging);
            let call = call!(LINK_UPLOAD, written.request.repository);
            let service = &*service;
            let handle =
                move |written, by: RequestContext| async move { service.link_written(written, &by).await };
            discarding(service.write(&caller, call, written, handle).await, location).await
        })
    }

    /// Stages an object that shares the data of another.
    pub fn copy_data<'a>(&'a self, caller: &'a Caller, request: CopyData) -> Reply<'a, wire::Object> {
        let call = call!(COPY_OBJECT, request.copy.repository);
        self.write_self_confirming(caller, call, request, move |request, by| async move {
            self.share_data(request, &by).await
        })
    }

    /// Starts a multipart upload, and keeps which checksums it is to have.
    pub fn create_multipart_upload_with_checksums<'a>(
        &'a self,
        caller: &'a Caller,
        request: WithChecksums<wire::CreateMultipartUpload>,
    ) -> Reply<'a, wire::MultipartUpload> {
        let call = call!(CREATE_MULTIPART_UPLOAD, request.0.repository);
        self.read(caller, call, request, move |WithChecksums(request, checksums)| {
            self.create_multipart(request, checksums)
        })
    }

    /// Returns a multipart upload in progress, to write parts of it.
    pub fn open_multipart_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UploadAddress,
    ) -> Reply<'a, OpenMultipartUpload> {
        let call = call!(GET_MULTIPART_UPLOAD, request.repository);
        let handle = move |address: wire::UploadAddress| async move {
            let repository = address.repository.clone();
            let (upload, checksums) = self.open_multipart(address).await?;
            let location = BucketLocation::at(&*self.stores, &upload.physical_address)?;
            Ok(OpenMultipartUpload { id: upload.upload_id, checksums, repository, location })
        };
        self.read(caller, call, request, handle)
    }

    /// Keeps the checksums of a part.
    pub fn put_part_checksums<'a>(
        &'a self,
        caller: &'a Caller,
        request: WithChecksums<UploadedPart>,
    ) -> Reply<'a, ()> {
        let call = call!("grpc.multipart.put_part_checksums", request.0.upload.repository);
        let handle =
            move |WithChecksums(part, checksums)| async move { self.note_part(part, &checksums).await };
        self.read(caller, call, request, handle)
    }

    /// Returns which checksums an upload is to have, and those of these parts. The upload may be completed.
    pub fn get_part_checksums<'a>(
        &'a self,
        caller: &'a Caller,
        request: UploadedParts,
    ) -> Reply<'a, (Bytes, Vec<Bytes>)> {
        let call = call!("grpc.multipart.part_checksums", request.upload.repository);
        let handle =
            move |UploadedParts { upload, parts }| async move { self.noted_parts(upload, &parts).await };
        self.read(caller, call, request, handle)
    }

    /// Completes a multipart upload, and stages the object with these checksums.
    pub fn complete_multipart_upload_with_checksums<'a>(
        &'a self,
        caller: &'a Caller,
        request: WithChecksums<wire::CompleteMultipartUpload>,
    ) -> Reply<'a, wire::Object> {
        let call = call!(COMPLETE_MULTIPART_UPLOAD, request.0.upload.repository);
        let handle = move |WithChecksums(request, checksums), by: RequestContext| async move {
            self.complete_multipart(request, checksums, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }
}
