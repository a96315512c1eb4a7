//! The errors of interrupted calls, and the record of a call's error.

use braid_types::{Code, Error};
use braid_wire::Call;
use tracing::Span;

/// Records a call's error in its span and in the log.
pub(crate) fn report(span: &Span, error: &Error) {
    span.record("code", error.code().name());
    log(span, error);
}

pub(crate) fn log(span: &Span, error: &Error) {
    match error.code() {
        Code::Internal | Code::Corrupt | Code::OutcomeUnknown | Code::UnsupportedFormat => {
            tracing::error!(parent: span, subject = error.subject(), "{error}");
        }
        _ => tracing::debug!(parent: span, "{error}"),
    }
}

/// Returns the error for a call that exceeds its deadline.
pub(crate) fn build_deadline_error() -> Error {
    Error::new(Code::DeadlineExceeded, "grpc-timeout", "the call took longer than the caller allowed")
}

/// Returns the error for a call that is interrupted by shutdown.
pub fn build_shutdown_error() -> Error {
    Error::new(Code::Unavailable, "server", "the server is shutting down")
}

/// Returns the error to report for an interrupted call of this kind.
pub(crate) fn interrupted(call: Call, error: Error) -> Error {
    match call {
        Call::Read => error,
        Call::Write => error.that_may_have_happened(),
    }
}
