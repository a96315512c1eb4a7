//! Errors of transfers.

use std::io;

use braid_types::Error;

/// The error of a transfer.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    /// The server or the object store refused the transfer, was unreachable, or holds different data than it
    /// reports.
    #[error(transparent)]
    Service(#[from] Error),
    /// The data to upload could not be read.
    #[error("cannot read the data to upload to '{path}': {source}")]
    Source {
        /// The object's path.
        path: String,
        /// The cause.
        source: io::Error,
    },
    /// The downloaded data could not be written.
    #[error("cannot write the data downloaded from '{path}': {source}")]
    Sink {
        /// The object's path.
        path: String,
        /// The cause.
        source: io::Error,
    },
}
