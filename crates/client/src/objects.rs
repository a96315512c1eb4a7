//! Calls about objects. Their data is transferred in `transfer`.

use std::collections::BTreeMap;

use braid_types::{BranchName, Error, ObjectPath, RefExpression, RepositoryName};
use braid_wire::proto::lookup_result::Result as Found;
use braid_wire::{
    Apply, ApplyFiles, ApplyResult, CreateUpload, CreateUploads, DeleteObject, DeleteObjects, Download,
    EncodedListItem, Link, LinkUpload, LinkUploads, ListObjects, ListPage, Object, Page, SetObjectMetadata,
    StreamObjects, Upload, UploadTarget, gather_pages, page_items, proto, rpc,
};

use crate::call::{Entries, answer, as_many, malformed};
use crate::client::Client;
use crate::new_names::check_target;

impl Client {
    /// Returns the object at a path. Concurrent lookups at one ref may be batched into one call; each succeeds or fails
    /// independently.
    ///
    /// # Errors
    /// `object_not_found`.
    pub async fn stat_object(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
    ) -> Result<Object, Error> {
        match self.look_up(repository, reference, path, false).await? {
            Found::Object(object) => answer(object),
            _ => Err(malformed("the result of a lookup is not an object")),
        }
    }

    /// As [`list_objects`](Self::list_objects), for a caller that needs no copies of the items.
    pub async fn list_encoded_objects(&self, request: ListObjects) -> Result<Page<EncodedListItem>, Error> {
        self.call(rpc::LIST_OBJECTS, request).await
    }

    /// Lists a whole page, for a caller that reads each item once and continues with `after`.
    pub async fn list_objects_in_place(&self, mut request: ListObjects) -> Result<ListPage, Error> {
        let client = self.paging_by_name();
        let amount = u32::try_from(page_items(request.page_size)).unwrap_or(u32::MAX);
        let mut first_token = request.page_token.take();
        let page = |size, token: Option<String>| {
            let page_token = token.or_else(|| first_token.take());
            client.list_encoded_objects(ListObjects { page_size: Some(size), page_token, ..request.clone() })
        };
        let (items, has_more) = gather_pages(amount, page).await?;
        Ok(ListPage { items: Box::new(items), has_more })
    }

    /// As [`stream_objects`](Self::stream_objects), for a caller that needs no copies of the items.
    pub fn stream_encoded_objects(&self, request: StreamObjects) -> Entries<EncodedListItem> {
        self.stream(rpc::STREAM_OBJECTS, request)
    }

    /// Creates an upload address for one object. [`Client::upload`] performs the whole upload.
    pub async fn create_upload(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        target: UploadTarget,
    ) -> Result<Upload, Error> {
        self.create_upload_of(repository, branch, target, false).await
    }

    /// Creates an upload address whose URL requires no headers, for clients that cannot send any. Until it
    /// expires, any holder of the URL can overwrite the linked data.
    pub async fn create_upload_without_headers(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        target: UploadTarget,
    ) -> Result<Upload, Error> {
        self.create_upload_of(repository, branch, target, true).await
    }

    async fn create_upload_of(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        target: UploadTarget,
        without_headers: bool,
    ) -> Result<Upload, Error> {
        check_target(&target)?;
        let (repository, branch) = (repository.clone(), branch.clone());
        let request = CreateUpload { repository, branch, target, without_headers };
        self.call(rpc::CREATE_UPLOAD, request).await
    }

    /// Creates upload addresses for up to 1,000 objects, in the order of `targets`.
    pub async fn create_uploads(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        targets: Vec<UploadTarget>,
    ) -> Result<Vec<Upload>, Error> {
        targets.iter().try_for_each(check_target)?;
        let asked = targets.len();
        let request = CreateUploads { repository: repository.clone(), branch: branch.clone(), targets };
        let uploads = self.call(rpc::CREATE_UPLOADS, request).await?;
        as_many(asked, uploads)
    }

    /// Stages an uploaded object at its path. Concurrent links may be batched into one call; each succeeds or
    /// fails independently.
    ///
    /// # Errors
    /// `invalid_intent`, `upload_mismatch`, `precondition_failed`.
    pub async fn link_upload(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        link: Link,
    ) -> Result<Object, Error> {
        let request = LinkUpload { repository: repository.clone(), branch: branch.clone(), link };
        let message = self.named(proto::LinkUploadRequest::from(request));
        let attempt = || async {
            match self.is_on_behalf_of_user() {
                true => self.link_alone(&message).await,
                false => self.link_together(&message).await,
            }
        };
        self.retries().run(attempt).await
    }

    /// Stages up to 10,000 uploaded objects atomically. Returns them in the order of `links`.
    ///
    /// # Errors
    /// `invalid_intent`, `upload_mismatch`, `precondition_failed`, `limit_exceeded`.
    pub async fn link_uploads(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        links: Vec<Link>,
    ) -> Result<Vec<Object>, Error> {
        let asked = links.len();
        let request = LinkUploads { repository: repository.clone(), branch: branch.clone(), links };
        let objects = self.call(rpc::LINK_UPLOADS, request).await?;
        as_many(asked, objects).map_err(Error::that_may_have_happened)
    }

    /// Returns the download URL of an object. [`Client::download`] performs the whole download. Concurrent calls are
    /// batched like those of [`stat_object`](Self::stat_object).
    ///
    /// # Errors
    /// `object_not_found`.
    pub async fn get_download_url(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
    ) -> Result<Download, Error> {
        match self.look_up(repository, reference, path, true).await? {
            Found::Download(download) => answer(download),
            _ => Err(malformed("the result of a lookup is not a download")),
        }
    }

    /// Replaces the user metadata of an object.
    ///
    /// # Errors
    /// `object_not_found`, `limit_exceeded`.
    pub async fn set_object_metadata(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: &ObjectPath,
        metadata: BTreeMap<String, String>,
    ) -> Result<Object, Error> {
        let (repository, branch, path) = (repository.clone(), branch.clone(), path.clone());
        let request = SetObjectMetadata { repository, branch, path, metadata };
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::SET_OBJECT_METADATA, request)
            .await
    }

    /// Deletes an object. Returns whether it existed.
    pub async fn delete_object(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: &ObjectPath,
    ) -> Result<bool, Error> {
        let (repository, branch) = (repository.clone(), branch.clone());
        let request =
            DeleteObject { repository, branch, path: path.clone(), if_etag: None, if_generation: None };
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::DELETE_OBJECT, request).await
    }

    /// Deletes an object if it has this checksum.
    ///
    /// # Errors
    /// `precondition_failed` if it has another checksum or does not exist.
    pub async fn delete_object_if_etag(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: &ObjectPath,
        etag: &str,
    ) -> Result<(), Error> {
        let (repository, branch) = (repository.clone(), branch.clone());
        let (path, if_etag) = (path.clone(), Some(etag.to_owned()));
        let request = DeleteObject { repository, branch, path, if_etag, if_generation: None };
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::DELETE_OBJECT, request)
            .await
            .map(drop::<bool>)
    }

    /// Deletes exactly this version of an object.
    ///
    /// # Errors
    /// `precondition_failed` if the object has another generation or does not exist; for generation 0, if it
    /// exists.
    pub async fn delete_object_if_generation(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        path: &ObjectPath,
        generation: u64,
    ) -> Result<(), Error> {
        let (repository, branch, path) = (repository.clone(), branch.clone(), path.clone());
        let if_generation = Some(generation);
        let request = DeleteObject { repository, branch, path, if_etag: None, if_generation };
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::DELETE_OBJECT, request)
            .await
            .map(drop::<bool>)
    }

    /// Atomically stages uploads, deletes and copies on several branches, if all preconditions hold. Returns
    /// the results in the order of the operations.
    ///
    /// # Errors
    /// `precondition_failed`, `invalid_intent`, `upload_mismatch`, `object_not_found`, `limit_exceeded`.
    pub async fn apply(&self, request: Apply) -> Result<Vec<ApplyResult>, Error> {
        let asked = request.operations.len();
        let results = match request.operations.first() {
            Some(first) => {
                self.call_on((first.repository.clone(), first.branch.clone()), rpc::APPLY, request).await?
            }
            None => self.call(rpc::APPLY, request).await?,
        };
        as_many(asked, results).map_err(Error::that_may_have_happened)
    }

    /// Atomically deletes up to 10,000 objects. Returns for each whether it existed.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn delete_objects(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        paths: Vec<ObjectPath>,
    ) -> Result<Vec<bool>, Error> {
        let asked = paths.len();
        let request = DeleteObjects { repository: repository.clone(), branch: branch.clone(), paths };
        let existed = self
            .call_on((request.repository.clone(), request.branch.clone()), rpc::DELETE_OBJECTS, request)
            .await?;
        as_many(asked, existed).map_err(Error::that_may_have_happened)
    }

    /// Like [`apply`](Self::apply), unless a written path would hide a directory or be below a file.
    ///
    /// # Errors
    /// Also `destination_exists` and `invalid_path`.
    pub async fn apply_files(&self, request: ApplyFiles) -> Result<Vec<ApplyResult>, Error> {
        let asked = request.operations.len();
        let results = self.call(rpc::APPLY_FILES, request).await?;
        as_many(asked, results).map_err(Error::that_may_have_happened)
    }
}
