//! Cache warming for trees.

use braid_types::{PathPrefix, RefExpression, RepositoryName};

use crate::field::record;

record! {
    /// Loads the committed entries under a prefix into the cache.
    Warm = WarmRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
    };

    /// The result of warming the cache.
    #[derive(Copy, Default)]
    Warmed = WarmResponse {
        /// Number of ranges with paths under the prefix.
        ranges: u64,
    };
}
