//! The cache of objects' data on workers: how callers ask for its URLs, what they look like, and warming it.

use braid_types::{PathPrefix, RefExpression, RepositoryName};

use crate::field::record;
use crate::page::batch;

/// The header of a caller that prefers download URLs of workers that cache data.
pub const PREFER_CACHE_HEADER: &str = "braid-prefer-cache";

/// The header with the zone that a caller runs in.
pub const ZONE_HEADER: &str = "braid-zone";

/// What is between a worker's port and the grant in a download URL.
pub const CACHED_DOWNLOAD: &str = "/_braid/data?grant=";

/// The same in a URL for the second step of WebHDFS's `OPEN`.
pub const CACHED_OPEN: &str = "/webhdfs/v1/_braid/data?op=OPEN&grant=";

record! {
    /// Loads the data of all objects under a prefix into the workers' data cache.
    WarmData = WarmDataRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
    } with new
}

record! {
    /// The totals of a [`WarmData`] so far.
    #[derive(Default)]
    WarmDataProgress = WarmDataProgress {
        /// Objects whose data is loaded.
        objects: u64,
        /// Bytes that are loaded.
        bytes: u64,
        /// Those of them that were not in the cache before.
        fetched_bytes: u64,
        /// Objects that are never cached: empty and inline ones, and linked ones without an entity tag.
        skipped_objects: u64,
        /// Bytes that workers read and did not keep.
        unkept_bytes: u64,
        /// The sum of the workers' size limits.
        limit_bytes: u64,
    }
}

batch!(WarmDataProgress = WarmDataResponse.progress);
