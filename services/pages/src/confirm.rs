//! The question before a change that is hard to undo.

use askama::Template;

use crate::link::Link;
use crate::visit::{Answer, Visit};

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
}

#[derive(Template)]
#[template(path = "confirm.html")]
struct Page<'a> {
    question: &'a Question,
    action: Link,
    fields: &'a [(String, String)],
    confirmed: &'static str,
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
        }
    }

    pub(crate) fn about(self, paths: &[String]) -> Self {
        Self { paths: paths.iter().map(|path| braid_preview::one_line(path)).collect(), ..self }
    }

    /// Returns a page that sends the same form again.
    pub(crate) fn ask(&self, visit: &Visit) -> Answer {
        self.ask_for(visit, visit.here_without(&[]))
    }

    /// Returns a page that sends the same form to `action`.
    pub(crate) fn ask_for(&self, visit: &Visit, action: Link) -> Answer {
        visit.page(&self.title, &Page { question: self, action, fields: &visit.form.0, confirmed: CONFIRMED })
    }
}

pub(crate) fn is_confirmed(visit: &Visit) -> bool {
    visit.form.has(CONFIRMED)
}
