//! Data transfer: uploads, links and downloads by presigned URL.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, RepositoryName, Time};

use crate::field::message;
use crate::object::Object;
use crate::page::batch;

/// An object to upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadTarget {
    /// The destination path, at most 1,024 bytes.
    pub path: ObjectPath,
    /// MIME type to store the data with; may be empty.
    pub content_type: String,
    /// Size in bytes, if known. The URL then accepts no other size.
    pub size: Option<u64>,
}

/// A presigned URL for uploading one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Upload {
    /// The destination path.
    pub path: ObjectPath,
    /// The full URI at which the data will be stored.
    pub physical_address: String,
    /// The URL to PUT the data to.
    pub url: String,
    /// Headers that the PUT must include.
    pub headers: BTreeMap<String, String>,
    /// The time at which the URL expires.
    pub expires_at: Time,
    /// A signed token to pass back when linking the upload.
    pub intent: String,
}

/// Returns a presigned URL for uploading one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateUpload {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The object to upload.
    pub target: UploadTarget,
    /// Return a URL that requires no headers. Until it expires, it can be used to replace linked data.
    pub without_headers: bool,
}

/// Returns presigned URLs for uploading several objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateUploads {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The objects to upload.
    pub targets: Vec<UploadTarget>,
}

/// A finished upload to link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The path to stage it at, of at most 1,024 bytes.
    pub path: ObjectPath,
    /// The token from the [`Upload`].
    pub intent: String,
    /// The entity tag that the object store returned, without quotes.
    pub checksum: String,
    /// Size in bytes.
    pub size: u64,
    /// MIME type; may be empty.
    pub content_type: String,
    /// User metadata.
    pub metadata: BTreeMap<String, String>,
    /// Fail if an object exists at the path.
    pub if_absent: bool,
    /// Fail unless the object at the path has this checksum.
    pub if_etag: Option<String>,
    /// Fail unless the object at the path has this generation. 0 requires that no object exists.
    pub if_generation: Option<u64>,
}

/// Stages one uploaded object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkUpload {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The upload to link.
    pub link: Link,
}

/// Stages several uploaded objects in one transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkUploads {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The uploads to link.
    pub links: Vec<Link>,
}

/// Stages an object that is in a bucket already.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkObject {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The path to stage it at, of at most 1,024 bytes.
    pub path: ObjectPath,
    /// The full URI of the data.
    pub physical_address: String,
    /// A checksum that clients may compare the data with: its entity tag or MD5.
    pub checksum: String,
    /// Size in bytes.
    pub size: u64,
    /// MIME type; may be empty.
    pub content_type: String,
    /// User metadata.
    pub metadata: BTreeMap<String, String>,
    /// The modification time, if it differs from the object store's.
    pub mtime: Option<Time>,
    /// Fail if an object exists at the path.
    pub if_absent: bool,
    /// Fail unless the object at the path has this checksum.
    pub if_etag: Option<String>,
}

/// Returns a download URL for one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetDownloadUrl {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Its path.
    pub path: ObjectPath,
}

/// A presigned URL for downloading one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Download {
    /// The object.
    pub object: Object,
    /// The URL to GET the data from.
    pub url: String,
    /// The time at which the URL expires.
    pub expires_at: Time,
}

/// What decides whether an object's data may have another ETag than its checksum. [`Download`] is released, so only its message has this.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataOrigin {
    /// Whether the data is in its repository's storage namespace, and not imported.
    pub is_own: bool,
    /// Data that was written up to this time may be a copy with another ETag.
    pub copied_until: Option<Time>,
}

/// Streams download URLs for all objects under a prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamDownloads {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
    /// Only paths after this one.
    pub after: Option<PathPrefix>,
}

message!(UploadTarget = UploadTarget { path: new_path, content_type, size });
message!(Upload = Upload { path, physical_address, url, headers, expires_at: required, intent });
message!(CreateUpload = CreateUploadRequest { repository, branch, target: required, without_headers });
message!(CreateUploads = CreateUploadsRequest { repository, branch, targets });
message!(
    Link = Link {
        path: new_path,
        intent,
        checksum,
        size,
        content_type,
        metadata,
        if_absent,
        if_etag,
        if_generation,
    }
);
message!(LinkUpload = LinkUploadRequest { repository, branch, link: required } mutation);
message!(LinkUploads = LinkUploadsRequest { repository, branch, links } mutation);
message!(LinkObject = LinkObjectRequest {
    repository,
    branch,
    path: new_path,
    physical_address,
    checksum,
    size,
    content_type,
    metadata,
    mtime: optional,
    if_absent,
    if_etag,
} mutation);
message!(GetDownloadUrl = GetDownloadUrlRequest { repository, reference, path; with_origin });
message!(Download = Download { object: required, url, expires_at: required; origin });
message!(DataOrigin = DataOrigin { is_own, copied_until: optional });
message!(StreamDownloads = StreamDownloadsRequest { repository, reference, prefix, after });
batch!(Upload = CreateUploadsResponse.uploads);
batch!(Object = LinkUploadsResponse.objects);
batch!(Download = StreamDownloadsResponse.downloads);

/// A request extension without effect, for programs that name it.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct DirectUpload;
