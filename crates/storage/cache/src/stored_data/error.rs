//! Errors for data that is missing, replaced or damaged.

use braid_objects::ObjectError;
use braid_types::integrity::{ObservedObject, Recorded};
use braid_types::{Code, Error, Reason};

use super::StoredData;

/// An error in accessing data.
#[derive(Debug)]
pub enum DataError {
    /// The object store failed.
    Store(ObjectError),
    /// The data is missing or differs from what was recorded, or that cannot be determined.
    Refused(Error),
}

impl From<ObjectError> for DataError {
    fn from(error: ObjectError) -> Self {
        Self::Store(error)
    }
}

impl DataError {
    /// Converts to the error for a caller that requested the object at `path`.
    pub fn about(&self, path: &str) -> Error {
        match self {
            Self::Store(error) => error.about(path),
            Self::Refused(error) => error.clone(),
        }
    }

    /// Converts to the error that ends a stream.
    pub(super) fn in_stream(self, key: &str) -> ObjectError {
        match self {
            Self::Store(error) => error,
            Self::Refused(error) => {
                ObjectError::Damaged { key: key.to_owned(), reason: error.to_string(), offset: None }
            }
        }
    }
}

impl StoredData {
    /// Reports the loss of a file that has no entry, and returns the error for its reader. `owner` is what needs it.
    pub fn lost_file(address: &str, owner: &str) -> Error {
        report("missing", address);
        let message = format!("a file of '{owner}' is missing from the object store: restore '{address}'");
        Error::new(Code::DataNotFound, address, message).with_reason(Reason::DataLost)
    }

    /// Converts the error of a request for data that should be there.
    pub(super) fn failed(&self, error: ObjectError) -> DataError {
        match error {
            ObjectError::NotFound { .. } => self.missing(),
            ObjectError::InvalidRange { .. } => self.changed(None),
            other => DataError::Store(other),
        }
    }

    fn missing(&self) -> DataError {
        self.report("missing");
        let message = format!(
            "the data of '{}' is missing from the object store: restore '{}', or write the object again",
            self.name, self.recorded.address
        );
        DataError::Refused(Error::new(Code::DataNotFound, &self.name, message).with_reason(Reason::DataLost))
    }

    /// Returns the error for an address that holds other data. `found` is `None` if it is too short for a range.
    pub(super) fn changed(&self, found: Option<&ObservedObject>) -> DataError {
        let advice = found.map_or("", |found| self.recorded.advice(found));
        let found = found.map_or_else(
            || "fewer bytes".to_owned(),
            |found| format!("{} bytes and ETag '{}'", found.size, found.etag),
        );
        self.report("changed");
        let Recorded { address, size, checksum, is_own, .. } = &self.recorded;
        let etag = self.recorded.store_etag().unwrap_or(checksum);
        let (code, done, redo) = if *is_own {
            (Code::Corrupt, "uploaded", "upload")
        } else {
            (Code::PreconditionFailed, "imported", "import")
        };
        let message = format!(
            "the data of '{}' changed after it was {done}: '{address}' has {found} now, and had {size} bytes and \
             '{etag}'; put the old data back, or {redo} it again{advice}",
            self.name
        );
        DataError::Refused(Error::new(code, &self.name, message))
    }

    pub(super) fn always_damaged(&self) -> DataError {
        let message = format!(
            "the object store sends other bytes of '{}' than were stored: check '{}' and the network to the store",
            self.name, self.recorded.address
        );
        DataError::Refused(Error::new(Code::Corrupt, &self.name, message))
    }

    pub(super) fn report(&self, kind: &'static str) {
        report(kind, &self.recorded.address);
    }
}

/// Tells the operator, because a client may see no more than a connection that closes.
fn report(kind: &'static str, address: &str) {
    metrics::counter!("braid_data_faults_total", "kind" => kind).increment(1);
    tracing::warn!(kind, address, "the object store did not send an object's data");
}
