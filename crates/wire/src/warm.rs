//! Cache warming for trees.

use braid_types::{PathPrefix, RefExpression, RepositoryName};

use crate::field::message;

/// Loads the committed entries under a prefix into the cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Warm {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
}

/// The result of warming the cache.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Warmed {
    /// Number of ranges with paths under the prefix.
    pub ranges: u64,
}

message!(Warm = WarmRequest { repository, reference, prefix });
message!(Warmed = WarmResponse { ranges });
