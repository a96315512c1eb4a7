//! The question before a change that is hard to undo.
//!
//! The answer carries a digest of the question. A handler builds the question again for the answer, from what is true by then, and
//! goes on only if that is the same question.

use std::fmt::Debug;

use askama::Template;
use axum::response::Response;
use http::StatusCode;

use crate::frame::Frame;
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::Visit;

/// The field that the form has the second time.
const CONFIRMED: &str = "confirmed";

pub(crate) struct Question {
    pub(crate) title: String,
    /// What will happen.
    pub(crate) text: String,
    /// The paths that it will happen to.
    pub(crate) paths: Vec<String>,
    /// The label of the field `answer`, and its first value.
    pub(crate) field: Option<(&'static str, String)>,
    /// Whether it asks for the metadata of a commit.
    pub(crate) takes_metadata: bool,
    pub(crate) button: &'static str,
    pub(crate) is_dangerous: bool,
    pub(crate) back: Link,
    /// A digest of what the words stand for.
    pub(crate) facts: String,
}

#[derive(Template)]
#[template(path = "confirm.html")]
struct Page<'a> {
    question: &'a Question,
    action: Link,
    fields: Vec<&'a (String, String)>,
    /// The first value of the field `answer`.
    answer: &'a str,
    metadata: &'a str,
    digest: String,
    /// Whether the user has answered a question that is no longer true.
    is_repeated: bool,
}

impl Question {
    /// Creates a question about something that cannot be undone.
    pub(crate) fn new(title: String, text: impl Into<String>, button: &'static str, back: &Link) -> Self {
        Self {
            title,
            text: text.into(),
            paths: Vec::new(),
            field: None,
            takes_metadata: false,
            button,
            is_dangerous: true,
            back: back.clone(),
            facts: String::new(),
        }
    }

    pub(crate) fn about(self, paths: &[String]) -> Self {
        Self { paths: paths.iter().map(|path| braid_preview::one_line(path)).collect(), ..self }
    }

    /// Names what the words only count or sum up, such as the digest of the changes that go.
    pub(crate) fn standing_for(self, facts: &impl Debug) -> Self {
        Self { facts: digest_of(facts), ..self }
    }

    /// Returns the page with the question, unless the form is the answer to this very question.
    pub(crate) fn ask_unless_confirmed(&self, visit: &Visit) -> Option<Response> {
        (visit.form.get(CONFIRMED) != self.digest()).then(|| self.render(visit))
    }

    fn digest(&self) -> String {
        digest_of(&(&self.title, &self.text, &self.paths, &self.facts))
    }

    fn render(&self, visit: &Visit) -> Response {
        let (form, is_repeated) = (&visit.form, visit.form.has(CONFIRMED));
        let is_own =
            |key: &str| key == CONFIRMED || key == "answer" || (self.takes_metadata && key == "metadata");
        let suggested = self.field.as_ref().map_or("", |(_, value)| value);
        let page = Page {
            question: self,
            action: visit.here_without(&[]),
            fields: form.0.iter().filter(|(key, _)| !is_own(key)).collect(),
            answer: if is_repeated { form.get("answer") } else { suggested },
            metadata: form.get("metadata"),
            digest: self.digest(),
            is_repeated,
        };
        let status = if is_repeated { StatusCode::PRECONDITION_FAILED } else { StatusCode::OK };
        Frame::of(visit).around(status, &self.title, &page)
    }
}
