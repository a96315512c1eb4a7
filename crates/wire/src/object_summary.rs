//! Size and checksum of many objects in one call.

use braid_types::{ObjectPath, RefExpression, RepositoryName};

use crate::field::message;
use crate::page::batch;

/// Returns the size and checksum of up to 1,000 objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatObjects {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Their paths.
    pub paths: Vec<ObjectPath>,
}

/// The fields needed to detect whether an object has changed.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ObjectSummary {
    /// The object's generation; 0 if there is no object at the path.
    pub generation: u64,
    /// Size in bytes.
    pub size: u64,
    /// Checksum, as in [`Entry::checksum`](braid_types::Entry::checksum).
    pub checksum: String,
}

message!(StatObjects = StatObjectsRequest { repository, reference, paths; lookups });
message!(ObjectSummary = ObjectSummary { generation, size, checksum });
batch!(ObjectSummary = StatObjectsResponse.objects; results);
