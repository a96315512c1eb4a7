//! The error of a read that feeds a write. The store reports only that its source broke off, as if the caller were at fault.

use std::io;
use std::sync::Arc;

use braid_cache::DataError;
use parking_lot::Mutex;

#[derive(Clone, Default)]
pub(crate) struct SourceFailure(Arc<Mutex<Option<DataError>>>);

impl SourceFailure {
    /// Remembers the error of the read, and returns one that ends the write.
    pub(super) fn keep(&self, error: DataError) -> io::Error {
        *self.0.lock() = Some(error);
        io::Error::other("the source cannot be read")
    }

    /// Returns the error of the read if there was one, and else that of the write.
    pub(crate) fn or(&self, error: DataError) -> DataError {
        self.0.lock().take().unwrap_or(error)
    }
}
