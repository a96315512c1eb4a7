//! Errors as Java exceptions. Hadoop takes any other JSON object for a success, whatever the status.

use axum::Json;
use axum::response::{IntoResponse, Response};
use braid_types::{Code, Error, Reason};
use braid_wire::remote_exception::{self, ACCESS_CONTROL, ILLEGAL_ARGUMENT, IO, NOT_FOUND};
use http::StatusCode;

pub(super) const INVALID_TOKEN: &str = "org.apache.hadoop.security.token.SecretManager$InvalidToken";

/// A failure of a request.
#[derive(Debug)]
pub(super) enum Exception {
    /// Its class follows from its code.
    Service(Error),
    /// One of this class, with the status 403.
    Forbidden(&'static str, String),
}

impl Exception {
    pub(super) fn io(message: impl Into<String>) -> Self {
        Self::Forbidden(IO, message.into())
    }
}

impl From<Error> for Exception {
    fn from(error: Error) -> Self {
        Self::Service(error)
    }
}

impl IntoResponse for Exception {
    fn into_response(self) -> Response {
        let ((status, class), message) = match self {
            Self::Service(error) if error.may_have_happened() => {
                ((500, IO), format!("{error}; the change may have been made"))
            }
            // The Python client `hdfs` goes by these words.
            Self::Service(error) if is_missing(&error) => {
                (class(&error), format!("File does not exist: {error}"))
            }
            Self::Service(error) => (class(&error), error.to_string()),
            Self::Forbidden(class, message) => ((403, class), message),
        };
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        (status, Json(remote_exception::body(class, &message))).into_response()
    }
}

pub(crate) fn render_error(error: Error) -> Response {
    Exception::from(error).into_response()
}

/// Returns whether the error says that a path does not exist, and that nothing happened.
pub(super) fn is_missing(error: &Error) -> bool {
    use Code::*;
    matches!(
        error.code(),
        ObjectNotFound | RepositoryNotFound | BranchNotFound | RefNotFound | CommitNotFound
    ) && !error.may_have_happened()
}

fn class(error: &Error) -> (u16, &'static str) {
    match (error.code(), error.reason()) {
        _ if is_missing(error) => (404, NOT_FOUND),
        (Code::DestinationExists, _) => (403, "org.apache.hadoop.fs.FileAlreadyExistsException"),
        (_, Some(Reason::ParentNotDirectory)) => (403, "org.apache.hadoop.fs.ParentNotDirectoryException"),
        (_, Some(Reason::DirectoryNotEmpty)) => {
            (403, "org.apache.hadoop.fs.PathIsNotEmptyDirectoryException")
        }
        (Code::PermissionDenied | Code::ReadOnly | Code::ProtectedBranch, _) => (403, ACCESS_CONTROL),
        (Code::Unauthenticated, _) => (401, ACCESS_CONTROL),
        (Code::InvalidPath, _) => (400, "org.apache.hadoop.fs.InvalidPathException"),
        (Code::InvalidArgument, _) => (400, ILLEGAL_ARGUMENT),
        (Code::Unimplemented, _) => (400, "java.lang.UnsupportedOperationException"),
        _ if error.is_retryable() => (503, "org.apache.hadoop.ipc.RetriableException"),
        (_, Some(Reason::DataLost | Reason::Erased)) => (410, IO),
        (code, _) if code.http() >= 500 => (500, IO),
        _ => (403, IO),
    }
}
