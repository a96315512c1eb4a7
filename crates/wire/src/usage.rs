//! Storage usage under a prefix.

use braid_types::{PathPrefix, RefExpression, RepositoryName};

use crate::field::message;
use crate::page::batch;

/// Returns the usage under a prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetUsage {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
}

/// Streams the usage of each directory, and the total.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamUsage {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
    /// The delimiter at which paths are grouped.
    pub delimiter: Option<String>,
}

/// The number and total size of objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// Number of objects.
    pub objects: u64,
    /// Sum of their sizes.
    pub bytes: u64,
}

/// The usage under one prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixUsage {
    /// A common prefix, or the requested prefix.
    pub prefix: PathPrefix,
    /// The usage.
    pub usage: Usage,
}

message!(GetUsage = GetUsageRequest { repository, reference, prefix });
message!(StreamUsage = StreamUsageRequest { repository, reference, prefix, delimiter });
message!(Usage = Usage { objects, bytes });
message!(PrefixUsage = PrefixUsage { prefix, usage: required });
batch!(PrefixUsage = StreamUsageResponse.prefixes);
