//! The identity of an object's data, and its division into blocks and extents.

use std::ops::Range;

use braid_objects::split_address;
use braid_types::ChecksumSource;
use braid_types::erasure::{DataId, DataRef};
use braid_types::integrity::{Recorded, looks_like_etag, looks_like_md5};
use sha2::{Digest, Sha256};

/// The unit in which data is fetched, checked and evicted.
pub const BLOCK_BYTES: u64 = 1 << 20;

/// The unit in which data is assigned to workers.
pub const EXTENT_BYTES: u64 = 128 << 20;

pub(super) const EXTENT_BLOCKS: u64 = EXTENT_BYTES / BLOCK_BYTES;

/// The most blocks in one request to the object store or a worker.
pub(super) const PIECE_BLOCKS: u64 = 8;

/// One version of the data at a physical address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataObject {
    /// The physical address, as a full URI.
    pub address: String,
    /// The size in bytes.
    pub size: u64,
    /// The checksum of its entry.
    pub checksum: String,
    /// The time before which the object may have been written with another ETag, in seconds since 1970.
    pub modified: i64,
    /// Whether it is in its repository's own storage, and not imported.
    pub is_own: bool,
}

/// A hash of all that tells one version of data from another. It is cryptographic, because users choose its input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct ObjectId(pub(super) [u8; 16]);

/// A block of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct BlockId {
    pub(super) object: ObjectId,
    /// The id by which it is erased.
    pub(super) data: DataId,
    pub(super) number: u64,
    /// Less than [`BLOCK_BYTES`] for the last one.
    pub(super) bytes: u64,
}

/// An object with its ids.
#[derive(Debug)]
pub(super) struct Identified {
    pub(super) object: DataObject,
    pub(super) id: ObjectId,
    pub(super) data: DataId,
}

impl DataObject {
    /// Returns the data of an entry. Returns `None` if it is not cached: it is inline or
    /// empty, or it could be replaced unnoticed.
    pub fn of(recorded: Recorded) -> Option<Self> {
        let has_etag = match recorded.checksum_source {
            ChecksumSource::Store => true,
            // Workers know data only by its checksum.
            ChecksumSource::Caller { .. } => return None,
            ChecksumSource::Unknown => {
                recorded.is_upload_of_braid() || (recorded.is_own && !looks_like_md5(&recorded.checksum))
            }
        };
        let Recorded { address, size, checksum, modified, is_own, copied_until, .. } = recorded;
        // A checksum that is known to be the ETag must match whatever the entry's time is, which a copy of the entry moves forward.
        let modified = if has_etag { 0 } else { modified };
        let modified = copied_until.map_or(modified, |until| modified.max(until.saturating_add(1)));
        split_address(&address)?;
        (size > 0 && (is_own || looks_like_etag(&checksum))).then_some(Self {
            address,
            size,
            checksum,
            modified,
            is_own,
        })
    }

    /// Returns the number of its blocks.
    pub fn blocks(&self) -> u64 {
        self.size.div_ceil(BLOCK_BYTES)
    }

    /// Divides its blocks into pieces for one request each. No piece is in two extents.
    pub fn pieces(&self) -> impl Iterator<Item = Range<u64>> + use<> {
        let blocks = self.blocks();
        (0..blocks).step_by(PIECE_BLOCKS as usize).map(move |first| first..blocks.min(first + PIECE_BLOCKS))
    }

    /// Returns the bytes of these blocks.
    pub fn span(&self, blocks: &Range<u64>) -> Range<u64> {
        let offset = |block: u64| block.saturating_mul(BLOCK_BYTES).min(self.size);
        offset(blocks.start)..offset(blocks.end)
    }

    /// Returns the id by which it is erased.
    pub fn data_id(&self) -> DataId {
        DataRef::at(&self.address, self.size, &self.checksum).id()
    }

    pub(super) fn id(&self) -> ObjectId {
        let mut hash = Sha256::new();
        hash.update(self.size.to_be_bytes());
        hash.update([u8::from(self.is_own)]);
        hash.update((self.address.len() as u64).to_be_bytes());
        hash.update(&self.address);
        hash.update(&self.checksum);
        ObjectId(hash.finalize()[..16].try_into().expect("a hash has 32 bytes"))
    }

    pub(super) fn recorded(&self) -> Recorded {
        let Self { address, size, checksum, modified, is_own } = self.clone();
        let (checksum_source, copied_until) = (ChecksumSource::Unknown, modified.checked_sub(1));
        Recorded { address, size, checksum, checksum_source, modified, is_own, copied_until }
    }
}

impl ObjectId {
    /// Returns the key by which an extent is placed.
    pub(super) fn extent(self, extent: u64) -> [u8; 24] {
        let mut key = [0; 24];
        key[..16].copy_from_slice(&self.0);
        key[16..].copy_from_slice(&extent.to_be_bytes());
        key
    }
}

impl Identified {
    pub(super) fn new(object: DataObject) -> Self {
        Self { id: object.id(), data: object.data_id(), object }
    }

    pub(super) fn block(&self, number: u64) -> BlockId {
        let span = self.object.span(&(number..number + 1));
        BlockId { object: self.id, data: self.data, number, bytes: span.end - span.start }
    }
}
