//! Writing objects: the data is written to a new address in the object store, then staged.

use std::collections::BTreeMap;

use braid_metadata::{BeginUpload, FileAddress, FilesRequests, PendingUpload, Service, Staging};
use braid_s3_server::protocol::{etag, put_output};
use braid_types::{BranchName, Code, FilePath};
use braid_wire::{GetBranch, UploadTarget};
use s3s::dto::{PutObjectInput, PutObjectOutput};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::address::{WriteAddress, repository, write_address};
use super::checksums::Kept;
use super::conditions::Conditions;
use super::error::{data_error, write_error};
use super::incoming::Incoming;
use super::{LakeS3, metadata};
use crate::bound_service::BoundService;

/// The MD5 of empty content.
const EMPTY_MD5: &str = "d41d8cd98f00b204e9800998ecf8427e";

/// An object's properties other than its data.
pub(super) struct Described {
    pub(super) content_type: String,
    pub(super) metadata: BTreeMap<String, String>,
    pub(super) conditions: Conditions,
}

impl LakeS3 {
    pub(super) async fn put(
        &self,
        request: S3Request<PutObjectInput>,
    ) -> S3Result<S3Response<PutObjectOutput>> {
        let service = self.service(&request);
        let S3Request { input, headers, trailing_headers: trailers, .. } = request;
        if let Some(branch) = root_of(&input.key)
            && input.content_length == Some(0)
        {
            return put_root(&service, &input.bucket, branch).await;
        }
        let at = write_address(&input.bucket, &input.key)?;
        let described = Described {
            content_type: input.content_type.unwrap_or_default(),
            metadata: metadata::kept(input.metadata, &headers)?,
            conditions: Conditions::of_write(&headers)?,
        };
        if input.content_length == Some(0) && Box::pin(is_needless_marker(&service, &at, &described)).await? {
            return Ok(empty_object());
        }
        described.conditions.check(&service, &at).await?;

        let incoming = Incoming::new(input.body, input.content_length, headers, trailers);
        let (source, outcome) = incoming.into_source(None)?;
        let mut upload = begin(&service, &at, &described.content_type, source.length()).await?;
        upload.write(source).await.map_err(|error| outcome.or(data_error(&error, &input.key)))?;
        let checksum = outcome.received()?.checksum;
        let kept = Kept::default().with_checksum(&checksum);
        let written = stage(&service, &at, upload, described, &kept).await?;
        let checksum_type = kept.checksum().checksum_type;
        Ok(S3Response::new(PutObjectOutput { checksum_type, ..put_output(&written, checksum) }))
    }
}

/// Allocates an address for the data of an object to be staged at `at`.
pub(super) async fn begin(
    service: &BoundService,
    at: &WriteAddress,
    content_type: &str,
    size: Option<u64>,
) -> S3Result<PendingUpload> {
    let target = UploadTarget { path: at.path.clone(), content_type: content_type.to_owned(), size };
    let request = BeginUpload { repository: at.repository.clone(), branch: at.branch.clone(), target };
    service.call(Service::begin_upload, request).await.map_err(|error| write_error(&error))
}

/// Returns the branch whose root a key names.
fn root_of(key: &str) -> Option<&str> {
    let branch = key.strip_suffix('/')?;
    (!branch.contains('/')).then_some(branch)
}

/// Handles a directory marker for the root of a branch, which already exists. Some clients create an empty
/// object for each part of a key.
async fn put_root(
    service: &BoundService,
    bucket: &str,
    branch: &str,
) -> S3Result<S3Response<PutObjectOutput>> {
    let no_branch = || refuse!(NoSuchBucket, "\"{branch}\" is not a branch of \"{bucket}\"");
    let name = BranchName::new(branch).map_err(|_| no_branch())?;
    let root = FileAddress { repository: repository(bucket)?, branch: name, path: FilePath::default() };
    let asked = GetBranch { repository: root.repository.clone(), branch: root.branch.clone() };
    let found = match service.call(Service::get_branch, asked).await {
        // A policy can allow writes to a branch whose head may not be read.
        Err(error) if error.code() == Code::PermissionDenied => {
            service.call(Service::check_file_access, root).await
        }
        found => found.map(drop),
    };
    found.map(|()| empty_object()).map_err(|error| write_error(&error))
}

/// Returns whether an empty object is the marker of a directory on the way to the caller's paths, which is not stored. One
/// with metadata or a condition asks for more than the directory.
async fn is_needless_marker(
    service: &BoundService,
    at: &WriteAddress,
    described: &Described,
) -> S3Result<bool> {
    let is_plain = described.metadata.is_empty() && described.conditions.is_empty();
    let directory =
        FilePath::new(at.path.as_str()).ok().filter(|path| is_plain && path.prefix() == at.path.as_str());
    let Some(path) = directory else { return Ok(false) };
    let directory = FileAddress { repository: at.repository.clone(), branch: at.branch.clone(), path };
    service.leads_to_own_paths(&directory).await.map_err(|error| write_error(&error))
}

fn empty_object() -> S3Response<PutObjectOutput> {
    S3Response::new(PutObjectOutput { e_tag: Some(etag(EMPTY_MD5)), ..PutObjectOutput::default() })
}

/// Stages an upload whose data is written, and returns its entity tag.
pub(super) async fn stage(
    service: &BoundService,
    at: &WriteAddress,
    upload: PendingUpload,
    described: Described,
    kept: &Kept,
) -> S3Result<String> {
    let (if_absent, if_etag) =
        described.conditions.for_staging(service, at).await.map_err(|error| write_error(&error))?;
    let staging = Staging { metadata: described.metadata, if_absent, if_etag, checksums: kept.encode() };
    let staged = service.finish_upload(upload, staging).await;
    Ok(staged.map_err(|error| write_error(&error))?.entry.checksum)
}
