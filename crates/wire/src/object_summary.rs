//! Size and checksum of many objects in one call.

use braid_types::erasure::Tombstone;
use braid_types::{ObjectPath, RefExpression, RepositoryName};

use crate::Object;
use crate::field::{message, record};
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

// With `lookups`, the message is a batch of other requests.
message!(StatObjects = StatObjectsRequest { repository, reference, paths; lookups });

record! {
    /// The fields needed to detect whether an object has changed.
    #[derive(Default)]
    ObjectSummary = ObjectSummary {
        /// The object's generation; 0 if there is no object at the path.
        generation: u64,
        /// Size in bytes.
        size: u64,
        /// Checksum, as in [`Entry::checksum`](braid_types::Entry::checksum).
        checksum: String,
        /// If the data was erased, the [address](Tombstone::address) that is shown in its place.
        erased_address: Option<String>,
    }
}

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
