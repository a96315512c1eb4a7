//! The errors of this crate.

use std::fmt::Display;

use braid_types::{Code, Error};

/// Returns the error for input that breaks a rule.
pub(crate) fn invalid(message: impl Display) -> Error {
    Error::new(Code::InvalidArgument, "table", message.to_string())
}

/// Returns the error for a commit that was made for another state of its table.
pub(crate) fn outdated(message: impl Display) -> Error {
    Error::new(Code::PreconditionFailed, "table", format!("Requirement failed: {message}"))
}

/// Returns the error for a table whose versions cannot be combined safely.
pub(crate) fn conflict(reason: impl Display) -> Error {
    Error::new(Code::MergeConflict, "table", reason.to_string())
}
