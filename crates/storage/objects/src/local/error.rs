//! Errors of the disk and the index.

use std::io;

use super::blocks::DamagedBlock;
use crate::ObjectError;

/// Error from opening a local store.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The disk failed.
    #[error("cannot open local storage: {0}")]
    Io(#[from] io::Error),
    /// The index cannot be opened; [`redb::DatabaseError::DatabaseAlreadyOpen`] if another process has it
    /// open.
    #[error("cannot open the index of local storage: {0}")]
    Index(#[from] redb::DatabaseError),
    /// The index cannot be written.
    #[error("cannot write the index of local storage: {0}")]
    Write(Box<redb::Error>),
}

/// Error from a request to the local store: an error of the port, or one specific to multipart uploads.
#[derive(Debug, thiserror::Error)]
pub enum LocalError {
    /// An error of the port.
    #[error(transparent)]
    Object(#[from] ObjectError),
    /// The upload is unknown.
    #[error("no upload \"{upload}\" of \"{key}\"")]
    NoSuchUpload {
        /// The object's key.
        key: String,
        /// The upload's id.
        upload: String,
    },
    /// A listed part is unknown.
    #[error("part {number} of \"{key}\" was not uploaded, or has another etag")]
    InvalidPart {
        /// The object's key.
        key: String,
        /// The part's number.
        number: u16,
    },
    /// The listed parts are out of order.
    #[error("the parts of \"{key}\" are not in ascending order")]
    PartOrder {
        /// The object's key.
        key: String,
    },
}

/// Converts a disk error that left the object at `key` unchanged.
pub(super) fn disk_error(key: &str, error: &io::Error) -> ObjectError {
    let key = key.to_owned();
    let reason = error.to_string();
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ObjectError::NoSpace { key },
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof | io::ErrorKind::NotFound => {
            let block = error.get_ref().and_then(|inner| inner.downcast_ref::<DamagedBlock>());
            ObjectError::Damaged { key, reason, offset: block.map(DamagedBlock::offset) }
        }
        _ => ObjectError::Io { key, reason },
    }
}
