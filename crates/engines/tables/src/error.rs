//! The errors of this crate.

use std::fmt::Display;

use braid_types::{Code, Error, Reason};

/// The subject of an error about the memory budget.
const MEMORY: &str = "memory budget";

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

/// Returns the error for a table that exceeds a limit.
pub(crate) fn too_large(message: impl Display) -> Error {
    Error::new(Code::LimitExceeded, "table", message.to_string())
}

/// Returns the error for a table that needs more memory than this server has. That is no conflict, which a strategy would resolve.
pub fn out_of_memory(message: impl Display) -> Error {
    Error::new(Code::LimitExceeded, MEMORY, message.to_string())
}

/// Returns whether a table needs more memory than this server has.
pub fn is_out_of_memory(error: &Error) -> bool {
    error.code() == Code::LimitExceeded && error.subject() == MEMORY
}

/// Puts a subject before an error's message.
pub(crate) fn about(subject: impl Display, error: &Error) -> Error {
    if error.code() == Code::Busy || error.reason() == Some(Reason::Erased) || is_out_of_memory(error) {
        return error.clone();
    }
    Error::new(error.code(), error.subject(), format!("{subject} {error}"))
}

/// Returns whether an error is about a table's files, so that a retry would meet it again.
pub fn is_in_files(error: &Error) -> bool {
    use Code::*;
    matches!(error.code(), MergeConflict | InvalidArgument | LimitExceeded | DataNotFound | UnsupportedFormat)
        && !is_out_of_memory(error)
}
