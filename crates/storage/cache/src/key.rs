//! Keys of the in-memory caches.

use std::hash::{Hash, Hasher};

/// A file in a storage namespace. The same id in two namespaces means the same content, but their reads fail
/// independently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FileKey {
    /// The namespace's number in this process.
    pub(crate) namespace: u32,
    pub(crate) id: [u8; 32],
}

/// A data block of a range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct BlockKey {
    pub(crate) file: FileKey,
    pub(crate) block: u32,
}

impl FileKey {
    /// Returns the key of a block. Block numbers have 32 bits: an index with more blocks would be too large
    /// to be read.
    pub(crate) fn block(self, block: usize) -> BlockKey {
        BlockKey { file: self, block: u32::try_from(block).expect("an index has fewer than 2^32 blocks") }
    }
}

impl Hash for FileKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // The id is already a hash, so a prefix is enough to distinguish files.
        let (start, _) = self.id.split_first_chunk().expect("an id has 32 bytes");
        state.write_u64(u64::from_ne_bytes(*start) ^ u64::from(self.namespace));
    }
}
