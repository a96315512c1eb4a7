//! Multipart uploads.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, PathPrefix, RepositoryName, Time};

use crate::field::message;
use crate::page::batch;

/// A multipart upload in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MultipartUpload {
    /// The branch on which it will be staged.
    pub branch: BranchName,
    /// The destination path.
    pub path: ObjectPath,
    /// The object store's id of the upload.
    pub upload_id: String,
    /// The full URI at which the data will be stored.
    pub physical_address: String,
    /// MIME type; may be empty.
    pub content_type: String,
    /// User metadata.
    pub metadata: BTreeMap<String, String>,
    /// The start time.
    pub started_at: Time,
}

/// Starts a multipart upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateMultipartUpload {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The destination path, at most 1,024 bytes.
    pub path: ObjectPath,
    /// MIME type; may be empty.
    pub content_type: String,
    /// User metadata.
    pub metadata: BTreeMap<String, String>,
}

/// The identifier of a multipart upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadAddress {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The destination path.
    pub path: ObjectPath,
    /// Its id.
    pub upload_id: String,
}

/// Returns an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetMultipartUpload {
    /// The upload.
    pub upload: UploadAddress,
}

/// Returns the uploads in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListMultipartUploads {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// Only uploads to paths with this prefix.
    pub prefix: PathPrefix,
    /// Only uploads to paths after this one.
    pub after: Option<PathPrefix>,
    /// Also include uploads to the path `after` itself whose ids come after this one.
    pub after_upload_id: Option<String>,
    /// Maximum number of uploads in the response.
    pub page_size: Option<u32>,
}

/// A page of uploads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MultipartUploads {
    /// The uploads, by path and then by id.
    pub uploads: Vec<MultipartUpload>,
    /// Whether more items follow.
    pub more: bool,
}

/// A part to be uploaded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartTarget {
    /// Its number, 1 to 10,000.
    pub number: u32,
    /// Size in bytes, if known. The URL then accepts no other size.
    pub size: Option<u64>,
}

/// Returns presigned URLs for uploading parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PresignParts {
    /// The upload.
    pub upload: UploadAddress,
    /// The parts.
    pub parts: Vec<PartTarget>,
}

/// A presigned URL for uploading one part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartUpload {
    /// The part's number.
    pub number: u32,
    /// The URL to PUT the data to.
    pub url: String,
    /// Headers that the PUT must include.
    pub headers: BTreeMap<String, String>,
    /// The time at which the URL expires.
    pub expires_at: Time,
}

/// Returns the uploaded parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListParts {
    /// The upload.
    pub upload: UploadAddress,
    /// Only parts with greater numbers.
    pub after: u32,
    /// Maximum number of parts in the response.
    pub page_size: Option<u32>,
}

/// A part that was uploaded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part {
    /// Its number.
    pub number: u32,
    /// Size in bytes.
    pub size: u64,
    /// Entity tag, without quotes.
    pub etag: String,
    /// The upload time.
    pub uploaded_at: Time,
}

/// A page of parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parts {
    /// The parts, by number.
    pub parts: Vec<Part>,
    /// Whether more items follow.
    pub more: bool,
}

/// A part to include in the object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompletedPart {
    /// Its number.
    pub number: u32,
    /// The entity tag that the object store returned, without quotes.
    pub etag: String,
}

/// Assembles an object from parts and stages it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompleteMultipartUpload {
    /// The upload.
    pub upload: UploadAddress,
    /// The parts, by ascending number.
    pub parts: Vec<CompletedPart>,
    /// MIME type instead of the upload's.
    pub content_type: Option<String>,
    /// User metadata in addition to the upload's.
    pub metadata: BTreeMap<String, String>,
    /// Fail if an object exists at the path.
    pub if_absent: bool,
    /// Fail unless the object at the path has this checksum.
    pub if_etag: Option<String>,
    /// Fail unless the object at the path has this generation. 0 requires that no object exists.
    pub if_generation: Option<u64>,
}

/// Aborts an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AbortMultipartUpload {
    /// The upload.
    pub upload: UploadAddress,
}

message!(
    MultipartUpload = MultipartUpload {
        branch,
        path,
        upload_id,
        physical_address,
        content_type,
        metadata,
        started_at: required
    }
);
message!(
    CreateMultipartUpload =
        CreateMultipartUploadRequest { repository, branch, path: new_path, content_type, metadata }
);
message!(UploadAddress = UploadAddress { repository, branch, path, upload_id });
message!(GetMultipartUpload = GetMultipartUploadRequest { upload: required });
message!(
    ListMultipartUploads =
        ListMultipartUploadsRequest { repository, branch, prefix, after, after_upload_id, page_size }
);
message!(MultipartUploads = ListMultipartUploadsResponse { uploads, more });
message!(PartTarget = PartTarget { number, size });
message!(PresignParts = PresignPartsRequest { upload: required, parts });
message!(PartUpload = PartUpload { number, url, headers, expires_at: required });
message!(ListParts = ListPartsRequest { upload: required, after, page_size });
message!(Part = Part { number, size, etag, uploaded_at: required });
message!(Parts = ListPartsResponse { parts, more });
message!(CompletedPart = CompletedPart { number, etag });
message!(
    CompleteMultipartUpload =
        CompleteMultipartUploadRequest {
            upload: required,
            parts,
            content_type,
            metadata,
            if_absent,
            if_etag,
            if_generation,
        } mutation
);
message!(AbortMultipartUpload = AbortMultipartUploadRequest { upload: required });
batch!(PartUpload = PresignPartsResponse.parts);
