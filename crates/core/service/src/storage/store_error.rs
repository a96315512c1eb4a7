//! Conversion of object store errors for callers.

use braid_objects::ObjectError;
use braid_types::Error;

/// Converts the error of a request about `subject`: the path, address or namespace that the caller knows.
pub fn store_error(error: &ObjectError, subject: &str) -> Error {
    error.about(subject)
}
