//! Errors as the protocol names them. After a commit, 409 tells a client that nothing happened, and 500 that it cannot know.

use axum::Json;
use axum::response::{IntoResponse, Response};
use braid_tables::Kind;
use braid_types::{Code, Error, Reason};
use http::StatusCode;
use serde_json::json;

use super::route::Operation::{self, *};

#[expect(clippy::needless_pass_by_value, reason = "every protocol has this signature")]
pub(crate) fn render_error(error: Error) -> Response {
    render(&error, None)
}

pub(super) fn render(error: &Error, operation: Option<Operation>) -> Response {
    let (code, class) = class(error, operation);
    let suffix = if error.may_have_happened() { "; the change may have been made" } else { "" };
    let body = json!({"error": {"message": format!("{error}{suffix}"), "type": class, "code": code}});
    (StatusCode::from_u16(code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), Json(body)).into_response()
}

fn class(error: &Error, operation: Option<Operation>) -> (u16, &'static str) {
    let is_commit = matches!(operation, Some(Commit(_) | Transaction));
    let is_view = matches!(
        operation,
        Some(
            Load(Kind::View)
                | Exists(Kind::View)
                | Commit(Kind::View)
                | Drop(Kind::View)
                | Rename(Kind::View)
        )
    );
    match error.code() {
        _ if error.may_have_happened() => (500, "CommitStateUnknownException"),
        Code::ObjectNotFound if error.subject().ends_with('/') => (404, "NoSuchNamespaceException"),
        Code::ObjectNotFound if is_view => (404, "NoSuchViewException"),
        Code::ObjectNotFound => (404, "NoSuchTableException"),
        Code::RepositoryNotFound | Code::BranchNotFound | Code::RefNotFound | Code::CommitNotFound => {
            (404, "NoSuchWarehouseException")
        }
        Code::DestinationExists => (409, "AlreadyExistsException"),
        _ if error.reason() == Some(Reason::DirectoryNotEmpty) => (409, "NamespaceNotEmptyException"),
        Code::PreconditionFailed | Code::Conflict if is_commit => (409, "CommitFailedException"),
        _ if error.reason() == Some(Reason::DataLost) => (500, "ServiceFailureException"),
        Code::Unauthenticated => (401, "NotAuthorizedException"),
        Code::Unimplemented => (406, "UnsupportedOperationException"),
        _ if error.is_retryable() => (503, "ServiceUnavailableException"),
        code => match code.http() {
            403 => (403, "ForbiddenException"),
            500.. => (500, "ServiceFailureException"),
            _ if error.subject() == "removals" => (422, "UnprocessableEntityException"),
            // Java's client throws the same for a view that it finds invalid itself.
            _ if is_view || operation == Some(Create(Kind::View)) => (400, "IllegalArgumentException"),
            _ => (400, "BadRequestException"),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_may_have_happened_is_never_a_conflict() {
        for &code in Code::ALL {
            let error = Error::new(code, "", "").that_may_have_happened();
            assert_eq!(class(&error, Some(Commit(Kind::Table))).0, 500, "{code}");
        }
    }
}
