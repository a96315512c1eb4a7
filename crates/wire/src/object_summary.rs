//! Size and checksum of many objects in one call.

use braid_types::erasure::Tombstone;
use braid_types::{ObjectPath, RefExpression, RepositoryName};

use crate::Object;
use crate::extension::extension;
use crate::field::record;
use crate::page::batch;

record! { released:
    /// Returns the size and checksum of up to 1,000 objects.
    StatObjects = StatObjectsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Their paths.
        paths: Vec<ObjectPath>,
    }, without lookups;

    /// The fields needed to detect whether an object has changed.
    #[derive(Default)]
    ObjectSummary = ObjectSummary {
        /// The object's generation; 0 if there is no object at the path.
        generation: u64,
        /// Size in bytes.
        size: u64,
        /// Checksum, as in [`Entry::checksum`](braid_types::Entry::checksum).
        checksum: String,
    }, without erased_address;
}

extension! {
    /// The summary of an object, and whether its data was erased.
    ObjectSummaryDetails = ObjectSummary {
        /// The summary.
        summary: ObjectSummary;
        /// If the data was erased, the [address](Tombstone::address) that is shown in its place.
        erased_address: Option<String>,
    }
}

impl ObjectSummaryDetails {
    /// Returns when and by which erasure the data was erased.
    pub fn tombstone(&self) -> Option<Tombstone> {
        Tombstone::of_address(self.erased_address.as_deref()?)
    }
}

impl From<Object> for ObjectSummaryDetails {
    fn from(Object { entry, generation, .. }: Object) -> Self {
        let summary = ObjectSummary { generation, size: entry.size, checksum: entry.checksum };
        let erased_address = Tombstone::of_address(&entry.address).map(|_| entry.address);
        Self { summary, erased_address }
    }
}

batch!(ObjectSummaryDetails = StatObjectsResponse.objects; results);
