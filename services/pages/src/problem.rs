//! Errors in words.

use askama::Template;
use axum::response::Response;
use braid_types::{Code, Error, Reason};
use http::StatusCode;

use crate::advice::{WayOut, replace_command};
use crate::answers::page_of_form;
use crate::format::with_short_ids;
use crate::frame::Frame;
use crate::link::Link;
use crate::visit::Visit;

/// The fields that can hold more than a name. None holds a secret.
const TYPED_FIELDS: &[&str] =
    &["title", "description", "message", "metadata", "text", "document", "patterns", "branches", "answer"];

#[derive(Template)]
#[template(path = "problem.html")]
struct Problem<'a> {
    title: &'static str,
    message: String,
    /// Where to go from here.
    way: Option<WayOut>,
    /// The page of the form that was refused.
    form: Option<Link>,
    /// Its texts, because only the script keeps them in their fields.
    typed: Vec<&'a str>,
}

/// Returns the message of an error as a sentence.
pub(crate) fn sentence(error: &Error) -> String {
    sentence_of(error, &in_page_terms(error.message()))
}

pub(crate) fn sentence_of(error: &Error, message: &str) -> String {
    let mut text = capitalized(message);
    // No prefix finds a commit that is missing or damaged.
    if status(error) != StatusCode::NOT_FOUND && !status(error).is_server_error() {
        text = with_short_ids(&text);
    }
    if !text.ends_with(['.', '?']) {
        text.push('.');
    }
    if error.may_have_happened() {
        text.push_str(" The change may have been made: look before you try again.");
    }
    text
}

pub(crate) fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    characters.next().into_iter().flat_map(char::to_uppercase).chain(characters).collect()
}

/// Rewords a refusal by checks, which ends with a command. That by a hook begins as lakeFS's clients expect. Other messages stay as they are.
pub(crate) fn in_page_terms(message: &str) -> String {
    let parts = || {
        let (event, rest) = message.rsplit_once("; `braid check show ")?.0.split_once(' ')?;
        let of_hook = || Some(rest.strip_prefix("hook aborted, run id '")?.split_once("': ")?.1);
        Some((event.trim_start_matches("pre-"), rest.strip_prefix("refused: ").or_else(of_hook)?))
    };
    let Some((event, failures)) = parts() else { return message.to_owned() };
    let result = match event {
        "merge" => "merged",
        "commit" | "prepare-commit" => "committed",
        _ => "changed",
    };
    format!("Nothing was {result}; {failures}")
        .replace("; check '", ".\nThe check '")
        .replace("; hook '", ".\nThe hook '")
        .replace("`braid pr create` opens one", "open one from the Pull requests tab")
}

/// Turns the lasting failure of a part of a page into words, so that the rest is shown.
pub(crate) fn in_words<T>(part: Result<T, Error>) -> Result<Result<T, String>, Error> {
    match part {
        Err(error) if error.is_retryable() => Err(error),
        other => Ok(other.map_err(|error| sentence(&error))),
    }
}

pub(crate) fn status(error: &Error) -> StatusCode {
    StatusCode::from_u16(error.code().http()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

pub(crate) fn page(frame: Frame, error: &Error, visit: Option<&Visit>) -> Response {
    let repository = visit.and_then(|visit| visit.repository.as_ref());
    let sent = visit.filter(|visit| visit.route.method == "POST");
    let form = sent.and_then(|visit| page_of_form(&visit.headers));
    let message = in_page_terms(error.message());
    let (message, control) = replace_command(&message, repository);
    let status = status(error);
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
        (Code::ReadOnly, None, Some(name)) => Some(("Open the settings", Link::of(name, "settings"))),
        (Code::DirtyBranch, _, Some(name)) if control.is_none() => {
            Some(("See the uncommitted changes", Link::of(name, "changes").with("ref", error.subject())))
        }
        (Code::RefNotFound | Code::BranchNotFound, _, Some(name)) => {
            Some(("See the branches", Link::of(name, "branches")))
        }
        (_, Some(Reason::UnexpectedState | Reason::RevisionChanged), _) => {
            form.as_ref().map(|form| ("Load the page again", form.without(&["head", "state"])))
        }
        _ => None,
    };
    let typed =
        TYPED_FIELDS.iter().filter_map(|key| Some(sent?.form.get(key))).filter(|text| !text.is_empty());
    let (message, way) = (sentence_of(error, message), way.or(control));
    frame.around(status, title, &Problem { title, message, way, form, typed: typed.collect() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_by_checks_names_no_run_and_no_command() {
        let message = "pre-merge hook aborted, run id 'r': check 'a' failed: 'x': no; hook 'b' of action 'c' failed: 500; \
                       `braid check show braid://lake/r` prints the log";
        assert_eq!(
            sentence(&Error::new(Code::PreconditionFailed, "r", message)),
            "Nothing was merged.\nThe check 'a' failed: 'x': no.\nThe hook 'b' of action 'c' failed: 500."
        );
        let message =
            "commit refused: check 'a' failed: no; `braid check show braid://lake/r` prints the log";
        assert_eq!(in_page_terms(message), "Nothing was committed.\nThe check 'a' failed: no");
    }
}
