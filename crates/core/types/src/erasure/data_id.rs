//! The identity of data, which all entries that share it have in common.

use std::fmt;
use std::str::FromStr;

use crate::{AddressType, Code, Entry, ErasureId, Error, IdentityHasher, inline};

/// The length of each of the two parts that follow `data/` in the address of an upload.
const PART_BYTES: usize = 20;
const TABLES_FOLDER: &str = "_braid/tables/";

/// Data as an entry of some repository names it.
#[derive(Debug, Clone, Copy)]
pub struct DataRef<'a> {
    /// The storage namespace of the repository. It matters only for a relative or an inline address.
    pub namespace: &'a str,
    /// How to read the address.
    pub address_type: AddressType,
    /// The physical address.
    pub address: &'a str,
    /// The size in bytes.
    pub size: u64,
    /// The entry's checksum.
    pub checksum: &'a str,
}

/// A hash that identifies data, and is stored in place of its address.
///
/// * An upload or a file of an Iceberg table is written once, so its full address identifies it. The files of a table that was
///   registered from elsewhere are those without a checksum.
/// * Inline data is identified by its size and checksum within one repository. So its id can be computed without its bytes.
/// * Any other file may be replaced by its owner, so its size and checksum count too.
///
/// The first 4 bytes are cheap to compute, and rule out most data. The others are cryptographic, because users choose addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DataId(pub [u8; 16]);

impl<'a> DataRef<'a> {
    /// Returns the data of an entry.
    pub fn of(namespace: &'a str, entry: &'a Entry) -> Self {
        let Entry { address, address_type, size, checksum, .. } = entry;
        Self { namespace, address_type: *address_type, address, size: *size, checksum }
    }

    /// Returns the data at a full URI.
    pub fn at(address: &'a str, size: u64, checksum: &'a str) -> Self {
        Self { namespace: "", address_type: AddressType::Full, address, size, checksum }
    }

    /// Returns its identity.
    pub fn id(&self) -> DataId {
        let hasher = match self.is_inline() {
            true => IdentityHasher::new().string("inline").string(self.namespace.trim_end_matches('/')),
            false => IdentityHasher::new().string(&self.full_address()),
        };
        let hasher = match self.is_written_once() {
            true => hasher,
            false => hasher.int64(self.size.cast_signed()).string(self.checksum),
        };
        DataId::new(self.hint(), hasher)
    }

    /// Returns the data that stands for the address, whichever file it holds; `None` for inline data. It is erased together with each
    /// file at that address. For an upload, it has the id of the upload itself.
    pub fn address_marker(&self) -> Option<Self> {
        (!self.is_inline()).then_some(Self { size: 0, checksum: "erased address", ..*self })
    }

    /// Returns whether the address holds the data itself.
    pub fn is_inline(&self) -> bool {
        self.address.starts_with(inline::PREFIX)
    }

    /// Returns the address as a full URI.
    pub fn full_address(&self) -> String {
        self.address_type.resolve(self.namespace, self.address).concat()
    }

    fn is_written_once(&self) -> bool {
        let address = self.address.as_bytes();
        let is_upload = address
            .len()
            .checked_sub(2 * PART_BYTES + 1)
            .is_some_and(|start| address[..start].ends_with(b"data/") && address[start + PART_BYTES] == b'/');
        !self.is_inline() && (is_upload || self.checksum.is_empty() || self.address.contains(TABLES_FOLDER))
    }

    /// Returns the first bytes of the id: an FNV-1a hash of the end of the file's name, or of the checksum of inline data.
    pub(super) fn hint(&self) -> u32 {
        let size = if self.is_written_once() { 0 } else { self.size };
        let name = if self.is_inline() { self.checksum } else { self.address };
        let name = name.bytes().rev().take(PART_BYTES).take_while(|byte| *byte != b'/');
        name.fold(0x811c_9dc5 ^ size as u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
    }
}

impl DataId {
    fn new(hint: u32, hasher: IdentityHasher) -> Self {
        let mut id: [u8; 16] = *hasher.finish().first_chunk().expect("a hash has 32 bytes");
        id[..4].copy_from_slice(&hint.to_be_bytes());
        Self(id)
    }

    /// Returns the id that is erased together with any data that the repository in a storage namespace has.
    pub fn of_namespace(namespace: &str) -> Self {
        Self::new(0, IdentityHasher::new().string("namespace").string(namespace.trim_end_matches('/')))
    }

    /// Returns the id by which an erasure says that only [such namespaces](Self::of_namespace) can have its data.
    pub fn of_confined(erasure: ErasureId) -> Self {
        Self::new(0, IdentityHasher::new().string("confined").bytes(erasure.as_bytes()))
    }

    /// Returns the id by which this data is erased only for the repository in one storage namespace.
    #[must_use]
    pub fn within(self, namespace: &str) -> Self {
        Self::new(self.hint(), IdentityHasher::new().bytes(&self.0).string(namespace.trim_end_matches('/')))
    }

    pub(super) fn hint(self) -> u32 {
        u32::from_be_bytes(*self.0.first_chunk().expect("an id has 16 bytes"))
    }
}

impl fmt::Display for DataId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl FromStr for DataId {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let mut id = [0; 16];
        let invalid =
            |_| Error::new(Code::InvalidArgument, text, format!("'{text}' is not the id of any data"));
        hex::decode_to_slice(text, &mut id).map(|()| Self(id)).map_err(invalid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UPLOAD: &str = "data/9m4e2mr0ui3e8a215n4g/9m4e2mr0ui3e8a215n50";

    fn id_in(namespace: &str, address_type: AddressType, address: &str) -> DataId {
        DataRef { namespace, address_type, address, size: 1, checksum: "c" }.id()
    }

    #[test]
    fn a_link_to_an_upload_shares_its_id_whatever_checksum_it_claims() {
        for key in [UPLOAD, "_braid/tables/1/data/a.parquet"] {
            let own = id_in("s3://lake/a", AddressType::Relative, key);
            assert_eq!(own, DataRef::at(&format!("s3://lake/a/{key}"), 7, "other").id());
            assert_ne!(own, id_in("s3://lake/b", AddressType::Relative, key));
        }
    }

    #[test]
    fn a_replaced_original_is_other_data() {
        let imported = DataRef::at("s3://lake/a", 1, "c").id();
        assert_eq!(imported, id_in("s3://lake/", AddressType::Relative, "a"));
        assert_ne!(imported, DataRef::at("s3://lake/a", 1, "d").id());
    }

    #[test]
    fn equal_inline_bytes_in_another_repository_are_other_data() {
        let id = |namespace| id_in(namespace, AddressType::Full, &inline::address(b"x"));
        assert_ne!(id("s3://lake/a"), id("s3://lake/b"));
        assert_eq!(id("s3://lake/a"), id_in("s3://lake/a", AddressType::Full, inline::PREFIX));
    }
}
