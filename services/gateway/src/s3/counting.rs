//! Request metrics by operation. The operation is known once the signature has been verified.

use std::sync::{Arc, OnceLock};

use braid_meters::Operations;

/// The supported operations, by their protocol names.
pub const OPERATIONS: [&str; 24] = [
    "AbortMultipartUpload",
    "CompleteMultipartUpload",
    "CopyObject",
    "CreateBucket",
    "CreateMultipartUpload",
    "DeleteObject",
    "DeleteObjectTagging",
    "DeleteObjects",
    "GetBucketLocation",
    "GetBucketVersioning",
    "GetObject",
    "GetObjectAttributes",
    "GetObjectTagging",
    "HeadBucket",
    "HeadObject",
    "ListBuckets",
    "ListMultipartUploads",
    "ListObjects",
    "ListObjectsV2",
    "ListParts",
    "PutObject",
    "PutObjectTagging",
    "UploadPart",
    "UploadPartCopy",
];

/// Returns the operations, keyed by name.
pub(super) fn operations() -> Operations {
    Operations::new("s3", OPERATIONS.map(|name| (name.to_owned(), name.to_owned())))
}

/// A request extension in which the operation is recorded once it is known.
#[derive(Debug, Clone, Default)]
pub(super) struct OperationSlot(Arc<OnceLock<String>>);

impl OperationSlot {
    pub(super) fn note(&self, name: String) {
        self.0.get_or_init(|| name);
    }

    /// Returns the name; empty if the request was rejected before it was known.
    pub(super) fn name(&self) -> &str {
        self.0.get().map_or("", String::as_str)
    }
}
