//! Size and checksum of many objects in one call.

use braid_types::erasure::Tombstone;
use braid_types::{ObjectPath, RefExpression, RepositoryName};

use crate::field::message;
use crate::page::batch;
use crate::{Object, ObjectSummary};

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

// With `lookups`, the message is a batch of other requests.
message!(StatObjects = StatObjectsRequest { repository, reference, paths; lookups });

impl ObjectSummary {
    /// Returns when and by which erasure the data was erased.
    pub fn tombstone(&self) -> Option<Tombstone> {
        Tombstone::of_address(self.erased_address.as_deref()?)
    }
}

impl From<Object> for ObjectSummary {
    fn from(Object { entry, generation, .. }: Object) -> Self {
        let erased_address = Tombstone::of_address(&entry.address).map(|_| entry.address);
        Self { generation, size: entry.size, checksum: entry.checksum, erased_address }
    }
}

batch!(ObjectSummary = StatObjectsResponse.objects; results);
