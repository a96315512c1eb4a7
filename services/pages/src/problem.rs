//! Errors in words.

use askama::Template;
use axum::response::Response;
use braid_types::{Code, Error, Reason, RepositoryName};
use http::StatusCode;

use crate::frame::Frame;
use crate::link::Link;

#[derive(Template)]
#[template(path = "problem.html")]
struct Problem {
    title: &'static str,
    message: String,
    /// Where to go from here.
    way: Option<(&'static str, Link)>,
}

/// Returns the message of an error as a sentence.
pub(crate) fn sentence(error: &Error) -> String {
    let mut characters = error.message().chars();
    let mut text: String =
        characters.next().into_iter().flat_map(char::to_uppercase).chain(characters).collect();
    if !text.ends_with('.') {
        text.push('.');
    }
    if error.may_have_happened() {
        text.push_str(" The change may have been made: look before you try again.");
    }
    text
}

/// Turns the lasting failure of a part of a page into words, so that the rest is shown.
pub(crate) fn in_words<T>(part: Result<T, Error>) -> Result<Result<T, String>, Error> {
    match part {
        Err(error) if error.is_retryable() => Err(error),
        other => Ok(other.map_err(|error| sentence(&error))),
    }
}

pub(crate) fn page(frame: Frame, error: &Error, repository: Option<&RepositoryName>) -> Response {
    let status = StatusCode::from_u16(error.code().http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let title = match status.as_u16() {
        401 => "You are not signed in",
        403 => "This is not allowed",
        404 => "Not found",
        429 | 503 => "Braid is busy",
        500.. => "Something went wrong",
        _ => "This cannot be done",
    };
    let way = match (error.code(), error.reason(), repository) {
        (Code::Unauthenticated, ..) => Some(("Sign in", Link::top("sign-in"))),
        (_, Some(Reason::CheckFailed), Some(name)) => {
            Some(("See the checks and their logs", Link::of(name, "check").with("id", error.subject())))
        }
        (Code::DirtyBranch, _, Some(name)) => {
            Some(("See the uncommitted changes", Link::of(name, "changes").with("ref", error.subject())))
        }
        (Code::RefNotFound | Code::BranchNotFound, _, Some(name)) => {
            Some(("See the branches", Link::of(name, "branches")))
        }
        _ => None,
    };
    frame.around(status, title, &Problem { title, message: sentence(error), way })
}
