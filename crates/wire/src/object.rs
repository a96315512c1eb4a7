//! Objects, and the requests that read, list and delete them.

use std::collections::BTreeMap;

use braid_types::{
    AddressType, BranchName, ChecksumSource, Entry, Error, ObjectPath, PathPrefix, RefExpression,
    RepositoryName,
};

use crate::field::{Field, conversions, in_field, message, record, required};
use crate::page::batch;
use crate::proto;
use crate::response::single;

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

record! {
    /// Returns one object's entry.
    StatObject = StatObjectRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Its path.
        path: ObjectPath,
    };
}

/// Returns a page of objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListObjects {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
    /// The delimiter at which paths are rolled up into common prefixes.
    pub delimiter: Option<String>,
    /// Only paths after this one.
    pub after: Option<PathPrefix>,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
}

record! {
    /// Streams all objects from one snapshot.
    StreamObjects = StreamObjectsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// The delimiter at which paths are rolled up into common prefixes.
        delimiter: Option<String>,
        /// Only paths after this one.
        after: Option<PathPrefix>,
    };
}

/// Copies an object without copying its data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CopyObject {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to read the source from.
    pub reference: RefExpression,
    /// The source's path.
    pub source: ObjectPath,
    /// The destination branch.
    pub branch: BranchName,
    /// The destination path, at most 1,024 bytes.
    pub path: ObjectPath,
    /// User metadata that replaces the source's in the copy.
    pub metadata: Option<ObjectMetadata>,
    /// Fail if an object exists at the path.
    pub if_absent: bool,
    /// Fail unless the object at the path has this checksum.
    pub if_etag: Option<String>,
    /// Fail unless the object at the path has this generation. 0 requires that no object exists.
    pub if_generation: Option<u64>,
}

record! {
    /// The user metadata of an object.
    #[derive(Default)]
    ObjectMetadata = ObjectMetadata {
        /// The values by their keys.
        entries: BTreeMap<String, String>,
    };

    /// Replaces the user metadata of an object.
    SetObjectMetadata = SetObjectMetadataRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its path.
        path: ObjectPath,
        /// The new metadata.
        metadata: BTreeMap<String, String>,
    } mutation;

    /// Deletes one object.
    DeleteObject = DeleteObjectRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its path.
        path: ObjectPath,
        /// Fail unless the object has this checksum.
        if_etag: Option<String>,
        /// Fail unless the object has this generation. 0 requires that no object exists.
        if_generation: Option<u64>,
    } mutation;

    /// Deletes several objects in one transaction.
    DeleteObjects = DeleteObjectsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Their paths.
        paths: Vec<ObjectPath>,
    } mutation;
}

message!(
    ListObjects =
        ListObjectsRequest { repository, reference, prefix, delimiter, after, page_size, page_token }
);
message!(
    CopyObject =
        CopyObjectRequest {
            repository,
            reference,
            source,
            branch,
            path: new_path,
            metadata: optional,
            if_absent,
            if_etag,
            if_generation,
        } mutation
);
batch!(bool = DeleteObjectsResponse.existed);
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

single!(bool = DeleteObjectResponse.existed);
