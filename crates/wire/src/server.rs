//! Information about a server and its caller.

use braid_types::limits;

use crate::field::record;

record! {
    /// A server.
    ServerInfo = ServerInfo {
        /// Its version.
        version: String,
        /// The kind of object store: `s3`, `local` or `memory`.
        storage_kind: String,
        /// The limits that it enforces.
        limits: Limits as required,
    };

    /// Limits that a server enforces.
    Limits = Limits {
        /// Longest path that may be written, in bytes.
        path_bytes: u64,
        /// User metadata of one object, in bytes.
        entry_metadata_bytes: u64,
        /// Metadata of one commit, in bytes.
        commit_metadata_bytes: u64,
        /// Longest commit message, in bytes.
        commit_message_bytes: u64,
        /// Maximum number of operations in one transaction.
        transaction_operations: u64,
        /// Maximum number of items on one page, and of uploads created in one call.
        page_items: u64,
        /// Largest object that one presigned PUT accepts, in bytes.
        upload_bytes: u64,
    };
}

impl Limits {
    /// Returns the limits of this version, for a store that accepts `upload_bytes` in one PUT.
    pub fn current(upload_bytes: u64) -> Self {
        Self {
            path_bytes: limits::PATH_BYTES as u64,
            entry_metadata_bytes: limits::ENTRY_METADATA_BYTES as u64,
            commit_metadata_bytes: limits::COMMIT_METADATA_BYTES as u64,
            commit_message_bytes: limits::COMMIT_MESSAGE_BYTES as u64,
            transaction_operations: limits::TRANSACTION_OPERATIONS as u64,
            page_items: limits::PAGE_ITEMS as u64,
            upload_bytes,
        }
    }
}

record! {
    /// The authenticated identity of a caller.
    Identity = Identity {
        /// The user's name.
        user: String,
        /// The access key the call was made with.
        access_key_id: String,
    };
}
