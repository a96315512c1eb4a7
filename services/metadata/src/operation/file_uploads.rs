//! A ref as a file system, for clients that upload by presigned URLs: extending, reading and staging their uploads.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{Condition, Object, RequestContext, StagedOperation};
use braid_types::{BranchName, Code, Error, FilePath};
use braid_wire as wire;
use bytes::Bytes;

use crate::call::detached::detached;
use crate::call::{Reply, call};
use crate::convert;
use crate::data::{CopySources, ObjectData, Staging};
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::file_requests::FileAddress;

impl Service {
    /// Applies all changes or none, under the rule that a name is a file or a directory.
    pub fn apply_files<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ApplyFiles,
    ) -> Reply<'a, Vec<wire::ApplyResult>> {
        let call = call!(APPLY_FILES, request.repository());
        let handle = move |request, by: RequestContext| async move {
            self.apply_all_files(caller, request, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Makes a new upload from a file and an upload that follows it. Its link requires the file's present generation.
    pub fn prepare_append<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::PrepareAppend,
    ) -> Reply<'a, wire::Link> {
        Box::pin(async move {
            let call = call!(PREPARE_APPEND, request.repository);
            let both =
                self.read(caller, call, request.clone(), move |request| self.file_and_tail(request)).await?;
            let wire::PrepareAppend { repository, branch, link, .. } = request;
            let at = FileAddress { repository, branch, path: FilePath::new(link.path.as_str())? };
            let sources = CopySources::new(&both)?;
            let mut upload = self.begin_file(caller, &at, link.content_type, None).await?;
            upload.begin_copy(self, &sources).await?;
            let (if_generation, metadata) = (Some(both[0].object.generation), link.metadata);
            let sizes = both.each_ref().map(|data| data.object.entry.size);
            let pieces = both.into_iter().zip(sizes).collect();
            let random = Arc::clone(&self.random);
            let composed = detached(async move {
                upload
                    .compose(pieces, Bytes::new().into(), random)
                    .await
                    .map_err(|error| error.about(at.path.as_str()))?;
                Ok(upload)
            });
            let upload = composed.await?;
            upload.end_copy(self, &sources).await?;
            let (written, _) = upload.into_link(Staging { metadata, ..Staging::default() });
            Ok(wire::Link { if_generation, ..self.signed_link(written) })
        })
    }

    async fn file_and_tail(
        &self,
        wire::PrepareAppend { repository, branch, link, .. }: wire::PrepareAppend,
    ) -> Result<[ObjectData; 2], Error> {
        let file = self.catalog.stat(&repository, &branch.as_str().parse()?, &link.path).await?;
        let history = self.storage_history(&repository).await?;
        let (tail, condition) = self.unstaged(wire::LinkUpload { repository, branch, link }).await?;
        if !condition.holds(Some(&file.entry)) {
            let message = format!("the object at '{}' does not match the precondition", file.path);
            return Err(Error::new(Code::PreconditionFailed, file.path.as_str(), message));
        }
        Ok([file, tail].map(|object| {
            let (stores, namespace) = (Arc::clone(&self.stores), Arc::clone(&object.namespace));
            ObjectData::new(
                stores,
                namespace,
                history,
                convert::object(object, &self.namespaces.erased()),
                Bytes::new(),
            )
        }))
    }

    /// Returns a URL of the object store for a file, or for an upload that is not staged yet.
    pub fn presign_file<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::PresignFile,
    ) -> Reply<'a, wire::Download> {
        let call = call!(PRESIGN_FILE, request.repository);
        let handle = move |request: wire::PresignFile| async move {
            let wire::PresignFile { repository, reference, path, lifetime_seconds, upload, .. } = request;
            let lifetime = self.url_lifetime(lifetime_seconds)?;
            let downloads = self.downloads(caller, &repository, false).await?.lasting(lifetime);
            let object = match upload {
                // The permission was checked for `path`, so the intent must be for that.
                Some(link) => {
                    let (branch, link) = (BranchName::new(reference.base())?, wire::Link { path, ..link });
                    self.unstaged(wire::LinkUpload { repository, branch, link }).await?.0
                }
                None => self.catalog.stat(&repository, &reference, &path).await?,
            };
            downloads.download(object).await
        };
        self.read(caller, call, request, handle)
    }

    /// A URL cannot be revoked, so a caller may only shorten its life.
    fn url_lifetime(&self, seconds: Option<u32>) -> Result<Duration, Error> {
        let most = self.settings.presign_ttl.as_secs();
        let seconds = seconds.map_or(most, u64::from);
        if seconds > most {
            let message = format!(
                "a URL lasts at most {most} seconds, not {seconds}: sign it again when it has expired"
            );
            return Err(Error::new(Code::LimitExceeded, "lifetime_seconds", message));
        }
        Ok(Duration::from_secs(seconds))
    }

    /// Verifies an upload, and returns the object that it would be, with the condition of its link.
    async fn unstaged(&self, upload: wire::LinkUpload) -> Result<(Object, Condition), Error> {
        let (record, operation) = Box::pin(self.link_operation(upload, None)).await?;
        let StagedOperation::Link { path, entry, condition, .. } = operation else {
            unreachable!("an upload is linked")
        };
        Ok((Object { path, entry, namespace: Arc::clone(&record.storage_namespace) }, condition))
    }
}
