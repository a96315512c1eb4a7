//! An entry at its path.

use braid_types::{AddressType, ChecksumSource, Entry, Error, ObjectPath};

use crate::field::{Field, conversions, in_field, required};
use crate::proto;

/// An entry at its path. On the wire its address is always a full URI.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// The path in the repository.
    pub path: ObjectPath,
    /// The entry. Its address type is [`AddressType::Full`].
    pub entry: Entry,
    /// The object's version: the [`Entry::generation`] of the stored entry, whose address may be relative.
    pub generation: u64,
}

impl Object {
    /// Creates the object for an `entry` from a repository's tree or staging area. A relative address is
    /// resolved against the repository's storage `namespace`.
    pub fn resolved(path: ObjectPath, entry: Entry, namespace: &str) -> Self {
        Self { generation: entry.generation(), ..Self::without_generation(path, entry, namespace) }
    }

    /// As [`resolved`](Self::resolved), with generation 0.
    pub fn without_generation(path: ObjectPath, entry: Entry, namespace: &str) -> Self {
        let address = entry.address_type.resolve(namespace, &entry.address).concat();
        Self { path, entry: Entry { address, address_type: AddressType::Full, ..entry }, generation: 0 }
    }
}

conversions!(Object = Object);

impl Field for Object {
    type Wire = proto::Object;

    fn read(wire: proto::Object) -> Result<Self, Error> {
        let path = in_field("path", Field::read(wire.path))?;
        let entry = Entry {
            address: wire.physical_address,
            address_type: AddressType::Full,
            size: wire.size,
            checksum: wire.checksum,
            checksum_source: ChecksumSource::Unknown,
            content_type: wire.content_type,
            metadata: wire.metadata,
            mtime: in_field("mtime", required(wire.mtime))?,
        };
        Ok(Self { path, entry, generation: wire.generation })
    }

    fn write(self) -> proto::Object {
        proto::Object {
            path: self.path.write(),
            physical_address: self.entry.address,
            size: self.entry.size,
            checksum: self.entry.checksum,
            content_type: self.entry.content_type,
            metadata: self.entry.metadata,
            mtime: Some(self.entry.mtime.write()),
            generation: self.generation,
        }
    }
}
