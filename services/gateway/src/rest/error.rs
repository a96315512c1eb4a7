//! Errors in the form that lakeFS's clients expect: a status and `{"message": …}`.

use axum::Json;
use axum::response::{IntoResponse, Response};
use braid_types::Reason;
use braid_types::{Code, Error};
use http::StatusCode;
use serde::Serialize;
use utoipa::ToSchema;

/// Body of an error response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Error)]
pub(crate) struct Message {
    pub(crate) message: String,
}

/// An error response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ApiError {
    status: StatusCode,
    message: String,
}

impl ApiError {
    /// Creates an error with this status and text.
    pub(crate) fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, message: message.into() }
    }

    /// Creates the error for a malformed request.
    pub(crate) fn bad_request(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, message)
    }

    /// Creates the error for an unimplemented feature.
    pub(crate) fn not_implemented() -> Self {
        Self::new(StatusCode::NOT_IMPLEMENTED, "Not Implemented")
    }

    /// Creates the error of a write, in lakeFS's words if it failed because the path had to be absent.
    pub(crate) fn of_write(error: Error, if_absent: bool) -> Self {
        if if_absent && error.code() == Code::PreconditionFailed && error.reason().is_none() {
            return Self::new(status(error.code()), format!("path already exists: {}", error.message()));
        }
        error.into()
    }

    /// Returns the response status.
    pub(crate) fn status(&self) -> StatusCode {
        self.status
    }

    /// Returns the response text.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        (self.status, Json(Message { message: self.message })).into_response()
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> Self {
        let (status, prefix) = match (error.reason(), error.code()) {
            (Some(Reason::MissingPermission), _) => (StatusCode::UNAUTHORIZED, "insufficient permissions"),
            (Some(Reason::CheckFailed | Reason::LegalHold), code) => {
                return Self::new(status(code), error.message());
            }
            (Some(Reason::UnexpectedState), _) => (StatusCode::PRECONDITION_FAILED, "precondition failed"),
            (Some(Reason::LastAdministrator), _) => (StatusCode::CONFLICT, "last administrator"),
            (Some(Reason::RateLimited), _) => (StatusCode::TOO_MANY_REQUESTS, "too many requests"),
            (Some(Reason::TooManyAttempts), _) => {
                (StatusCode::TOO_MANY_REQUESTS, "error authenticating request")
            }
            (Some(_), Code::Unauthenticated) => (StatusCode::UNAUTHORIZED, "error authenticating request"),
            (_, code) => return Self::new(status(code), text(&error)),
        };
        Self::new(status, format!("{prefix}: {error}"))
    }
}

/// Returns the HTTP status for a code, using lakeFS's where it differs from ours.
fn status(code: Code) -> StatusCode {
    match code {
        Code::DefaultBranch => StatusCode::FORBIDDEN,
        Code::ParentRequired | Code::Conflict => StatusCode::CONFLICT,
        _ => StatusCode::from_u16(code.http()).expect("every code has a status of HTTP's"),
    }
}

/// Returns the text that clients and their tests match on, followed by our message if it adds detail.
fn text(error: &Error) -> String {
    let known = match error.code() {
        Code::NothingToCommit | Code::NothingToMerge => "no changes",
        Code::DirtyBranch => "uncommitted changes (dirty branch)",
        Code::MergeConflict => "conflict found",
        Code::TagExists => "tag already exists: not unique",
        Code::BranchExists | Code::RefNameTaken => "branch already exists: not unique",
        Code::RepositoryExists => "error creating repository: not unique",
        Code::ReadOnly => "read-only repository",
        Code::DefaultBranch => "cannot delete repository default branch",
        Code::RepositoryNotFound => "repository not found",
        Code::BranchNotFound => "branch not found",
        Code::TagNotFound => "tag not found",
        Code::CommitNotFound => "commit not found",
        Code::UserNotFound => "user not found",
        Code::RefNotFound | Code::ObjectNotFound | Code::KeyNotFound | Code::SettingNotFound => "not found",
        Code::DataNotFound => "No data",
        Code::ParentRequired => "must specify 1-based parent number",
        Code::MetarangeNotFound => "metarange not found",
        Code::PullRequestNotFound => "pull request not found",
        Code::PullRequestNotOpen => "bad pull request status",
        Code::NamespaceInUse => "storage namespace already in use",
        Code::Unauthenticated => return "error authenticating request".to_owned(),
        Code::Unimplemented => return "Not Implemented".to_owned(),
        _ => return error.message().to_owned(),
    };
    format!("{known}: {}", error.message())
}
