//! The version of a path in a commit.

use braid_types::erasure::Tombstone;
use braid_types::{Entry, IdentityHasher, MODIFIED_KEY};

use crate::transfer::is_symlink;

/// The version of a path in a commit, limited to the properties that a file can have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Version {
    /// Size in bytes.
    pub(crate) size: u64,
    /// The object's entity tag.
    pub(crate) checksum: String,
    /// Modification time of the file, in Unix seconds; the upload time if the uploader recorded none.
    pub(crate) modified: i64,
    /// Set if the server has just shown the data as erased. The index does not store it.
    pub(crate) erased: Option<Box<Tombstone>>,
    /// Whether the object stands for a symlink. Such a version gets no row.
    pub(crate) is_symlink: bool,
}

/// A hash of an object's size and checksum. Equal keys do not prove equal data, because a checksum may be any text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct ContentKey(pub(crate) u128);

impl ContentKey {
    pub(crate) fn new(size: u64, checksum: &str) -> Self {
        let hash = IdentityHasher::new().int64(size.cast_signed()).string(checksum).finish();
        Self(u128::from_be_bytes(*hash.first_chunk().expect("a hash has 32 bytes")))
    }
}

impl Version {
    /// Returns the version of an object's entry.
    pub(crate) fn of(entry: &Entry) -> Self {
        let noted = entry.metadata.get(MODIFIED_KEY).and_then(|seconds| seconds.parse().ok());
        Self {
            size: entry.size,
            checksum: entry.checksum.clone(),
            modified: noted.unwrap_or(entry.mtime.seconds),
            erased: Tombstone::of_address(&entry.address).map(Box::new),
            is_symlink: is_symlink(entry),
        }
    }

    /// Returns whether the checksum has the form of an MD5, unlike that of a multipart upload.
    pub(crate) fn has_md5(&self) -> bool {
        self.checksum.len() == 32 && self.checksum.bytes().all(|byte| byte.is_ascii_hexdigit())
    }

    pub(crate) fn compute_key(&self) -> ContentKey {
        ContentKey::new(self.size, &self.checksum)
    }

    /// Returns whether both have the same data.
    pub(crate) fn is_same_data(&self, other: &Self) -> bool {
        self.size == other.size && self.checksum == other.checksum
    }
}
