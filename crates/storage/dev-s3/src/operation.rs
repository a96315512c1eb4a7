//! Classification of requests into S3 operations, by method, parameters and headers.

use http::Method;
use http::request::Parts;
use serde::Serialize;

use crate::target::{RequestedResource, Target};

/// An S3 operation, named as in the S3 API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(missing_docs, reason = "the names are those of S3's documentation")]
pub enum Operation {
    AbortMultipartUpload,
    CompleteMultipartUpload,
    CopyObject,
    CreateBucket,
    CreateMultipartUpload,
    CreateSession,
    DeleteBucket,
    DeleteObject,
    DeleteObjects,
    GetObject,
    HeadBucket,
    HeadObject,
    ListBuckets,
    ListMultipartUploads,
    ListObjectVersions,
    ListObjects,
    ListObjectsV2,
    ListParts,
    PutObject,
    RenameObject,
    UploadPart,
    UploadPartCopy,
    /// An unsupported operation.
    Other,
}

impl Operation {
    /// Returns the operation of a request.
    pub(crate) fn of(request: &Parts, target: &Target) -> Self {
        match &target.place {
            RequestedResource::Root if request.method == Method::GET => Self::ListBuckets,
            RequestedResource::Root => Self::Other,
            RequestedResource::Bucket(_) => Self::of_bucket(&request.method, target),
            RequestedResource::Object(..) => {
                Self::of_object(&request.method, target, request.headers.contains_key("x-amz-copy-source"))
            }
        }
    }

    fn of_bucket(method: &Method, target: &Target) -> Self {
        let other = [
            "location",
            "versioning",
            "versions",
            "policy",
            "encryption",
            "lifecycle",
            "cors",
            "replication",
        ];
        match method.as_str() {
            "GET" if target.asks("session") => Self::CreateSession,
            "GET" if target.asks("uploads") => Self::ListMultipartUploads,
            "GET" if target.asks("versions") => Self::ListObjectVersions,
            "GET" if target.asks("list-type") => Self::ListObjectsV2,
            "GET" if !other.iter().any(|name| target.asks(name)) => Self::ListObjects,
            "HEAD" => Self::HeadBucket,
            "PUT" if !other.iter().any(|name| target.asks(name)) => Self::CreateBucket,
            "DELETE" if !other.iter().any(|name| target.asks(name)) => Self::DeleteBucket,
            "POST" if target.asks("delete") => Self::DeleteObjects,
            _ => Self::Other,
        }
    }

    fn of_object(method: &Method, target: &Target, copies: bool) -> Self {
        let (of_part, of_upload) = (target.asks("partNumber"), target.asks("uploadId"));
        match method.as_str() {
            "GET" if of_upload => Self::ListParts,
            "GET" if !target.asks("tagging") && !target.asks("attributes") => Self::GetObject,
            "HEAD" => Self::HeadObject,
            "PUT" if target.asks("renameObject") => Self::RenameObject,
            "PUT" if of_part && copies => Self::UploadPartCopy,
            "PUT" if of_part => Self::UploadPart,
            "PUT" if copies => Self::CopyObject,
            "PUT" if !target.asks("tagging") && !target.asks("acl") => Self::PutObject,
            "DELETE" if of_upload => Self::AbortMultipartUpload,
            "DELETE" if !target.asks("tagging") => Self::DeleteObject,
            "POST" if target.asks("uploads") => Self::CreateMultipartUpload,
            "POST" if of_upload => Self::CompleteMultipartUpload,
            _ => Self::Other,
        }
    }

    /// Returns whether the operation may modify data.
    pub(crate) fn writes(self) -> bool {
        !matches!(
            self,
            Self::CreateSession
                | Self::GetObject
                | Self::HeadBucket
                | Self::HeadObject
                | Self::ListBuckets
                | Self::ListMultipartUploads
                | Self::ListObjectVersions
                | Self::ListObjects
                | Self::ListObjectsV2
                | Self::ListParts
        )
    }

    /// Returns whether the operation reads from another object, which a session does not allow.
    pub(crate) fn copies(self) -> bool {
        matches!(self, Self::CopyObject | Self::UploadPartCopy)
    }
}
