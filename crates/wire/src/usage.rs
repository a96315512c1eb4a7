//! Storage usage under a prefix.

use braid_types::{PathPrefix, RefExpression, RepositoryName};

use crate::field::record;
use crate::page::batch;

record! {
    /// Returns the usage under a prefix.
    GetUsage = GetUsageRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
    };

    /// Streams the usage of each directory, and the total.
    StreamUsage = StreamUsageRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// The delimiter at which paths are grouped.
        delimiter: Option<String>,
    };

    /// The number and total size of objects.
    #[derive(Copy, Default)]
    Usage = Usage {
        /// Number of objects.
        objects: u64,
        /// Sum of their sizes.
        bytes: u64,
    };

    /// The usage under one prefix.
    PrefixUsage = PrefixUsage {
        /// A common prefix, or the requested prefix.
        prefix: PathPrefix,
        /// The usage.
        usage: Usage as required,
    };
}

batch!(PrefixUsage = StreamUsageResponse.prefixes);
