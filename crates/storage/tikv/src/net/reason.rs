//! Descriptions of transport failures.

use std::error::Error;

use tonic::Status;

/// Returns the innermost error's message; the outer ones only say "transport error".
pub(crate) fn root_cause(error: &dyn Error) -> String {
    let mut inner = error;
    while let Some(source) = inner.source() {
        inner = source;
    }
    inner.to_string()
}

/// Returns the reason for a failed call: the server's message or the transport failure.
pub(crate) fn reason(status: &Status) -> String {
    match status.source() {
        Some(cause) => root_cause(cause),
        None => status.message().to_owned(),
    }
}
