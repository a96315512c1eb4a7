//! Multipart uploads.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, PathPrefix, RepositoryName, Time};

use crate::field::{message, record};
use crate::page::batch;

record! {
    /// A multipart upload in progress.
    MultipartUpload = MultipartUpload {
        /// The branch on which it will be staged.
        branch: BranchName,
        /// The destination path.
        path: ObjectPath,
        /// The object store's id of the upload.
        upload_id: String,
        /// The full URI at which the data will be stored.
        physical_address: String,
        /// MIME type; may be empty.
        content_type: String,
        /// User metadata.
        metadata: BTreeMap<String, String>,
        /// The start time.
        started_at: Time as required,
    };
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

record! {
    /// The identifier of a multipart upload.
    UploadAddress = UploadAddress {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The destination path.
        path: ObjectPath,
        /// Its id.
        upload_id: String,
    };

    /// Returns an upload.
    GetMultipartUpload = GetMultipartUploadRequest {
        /// The upload.
        upload: UploadAddress as required,
    };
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

record! {
    /// A page of uploads.
    MultipartUploads = ListMultipartUploadsResponse {
        /// The uploads, by path and then by id.
        uploads: Vec<MultipartUpload>,
        /// Whether more items follow.
        more: bool,
    };

    /// A part to be uploaded.
    PartTarget = PartTarget {
        /// Its number, 1 to 10,000.
        number: u32,
        /// Size in bytes, if known. The URL then accepts no other size.
        size: Option<u64>,
    };

    /// Returns presigned URLs for uploading parts.
    PresignParts = PresignPartsRequest {
        /// The upload.
        upload: UploadAddress as required,
        /// The parts.
        parts: Vec<PartTarget>,
    };

    /// A presigned URL for uploading one part.
    PartUpload = PartUpload {
        /// The part's number.
        number: u32,
        /// The URL to PUT the data to.
        url: String,
        /// Headers that the PUT must include.
        headers: BTreeMap<String, String>,
        /// The time at which the URL expires.
        expires_at: Time as required,
    };

    /// Returns the uploaded parts.
    ListParts = ListPartsRequest {
        /// The upload.
        upload: UploadAddress as required,
        /// Only parts with greater numbers.
        after: u32,
        /// Maximum number of parts in the response.
        page_size: Option<u32>,
    };

    /// A part that was uploaded.
    Part = Part {
        /// Its number.
        number: u32,
        /// Size in bytes.
        size: u64,
        /// Entity tag, without quotes.
        etag: String,
        /// The upload time.
        uploaded_at: Time as required,
    };

    /// A page of parts.
    Parts = ListPartsResponse {
        /// The parts, by number.
        parts: Vec<Part>,
        /// Whether more items follow.
        more: bool,
    };

    /// A part to include in the object.
    CompletedPart = CompletedPart {
        /// Its number.
        number: u32,
        /// The entity tag that the PUT returned, with or without quotes.
        etag: String as etag,
    };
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

record! {
    /// Aborts an upload.
    AbortMultipartUpload = AbortMultipartUploadRequest {
        /// The upload.
        upload: UploadAddress as required,
    };
}

message!(
    CreateMultipartUpload =
        CreateMultipartUploadRequest { repository, branch, path: new_path, content_type, metadata }
);
message!(
    ListMultipartUploads =
        ListMultipartUploadsRequest { repository, branch, prefix, after, after_upload_id, page_size }
);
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
batch!(PartUpload = PresignPartsResponse.parts);
