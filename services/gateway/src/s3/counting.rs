//! Requests by operation. Which one a request is for is known when its signature has been checked.

use std::sync::{Arc, OnceLock};

use braid_meters::Operations;

/// The operations that the gateway does, by their names in the protocol.
const NAMES: [&str; 23] = [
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

/// The operations, each found by its name.
pub(super) fn operations() -> Operations {
    Operations::new("s3", NAMES.map(|name| (name.to_owned(), name.to_owned())))
}

/// Which operation a request turned out to be for: among its extensions, so that whoever finds out can say so.
#[derive(Debug, Clone, Default)]
pub(super) struct Found(Arc<OnceLock<String>>);

impl Found {
    pub(super) fn note(&self, name: String) {
        self.0.get_or_init(|| name);
    }

    /// The name; empty for a request that was refused before.
    pub(super) fn name(&self) -> &str {
        self.0.get().map_or("", String::as_str)
    }
}
