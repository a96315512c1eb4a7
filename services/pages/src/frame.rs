//! What is around every page: the header, the tabs, the notice of what was just done, and the server's warnings.

use askama::Template;
use axum::response::{Html, IntoResponse, Response};
use braid_types::{Code, Error};
use http::header::LOCATION;
use http::{HeaderMap, StatusCode};

use crate::assets::{self, Asset};
use crate::format::with_short_ids;
use crate::link::Link;
use crate::tabs::Tabs;
use crate::visit::Visit;

/// An address names a notice by its key, so that no link can put other words on a page.
pub(crate) const NOTICES: [(&str, &str); 17] = [
    ("created", "Created."),
    ("saved", "Saved."),
    ("removed", "Deleted."),
    ("repository-deleted", "The repository is deleted. Its data is still in the bucket."),
    ("uploaded", "Uploaded. The change is not committed yet."),
    ("moved", "Moved. The change is not committed yet."),
    ("deleted", "Deleted. The change is not committed yet."),
    ("committed", "Committed."),
    ("discarded", "The changes were discarded."),
    ("reverted", "Reverted by this new commit."),
    ("rolled-back", "Rolled back by this new commit."),
    ("restored", "The branch is back at its last commit."),
    ("merged", "Merged."),
    ("conflicts", "Nothing was merged yet, because the changes of the two sides conflict."),
    ("cancelled", "Cancelled. The node that runs the job may take a moment to stop."),
    ("revoked", "Revoked."),
    ("signed-out", "You are signed out."),
];

#[derive(Default)]
pub(crate) struct Frame {
    user: Option<(String, Link)>,
    repository: Option<(String, Link)>,
    tabs: Tabs,
    notice: Option<&'static str>,
    warnings: Vec<Warning>,
}

struct Warning {
    text: String,
    /// The page with the uncommitted changes that it is about.
    changes: Option<Link>,
}

impl Warning {
    /// A warning about uncommitted changes ends with advice for the command line, which a link replaces.
    fn new(visit: &Visit, text: &str) -> Self {
        let uncommitted = || {
            let (branch, _) = text.strip_prefix("branch '")?.split_once("' has uncommitted changes")?;
            let (fact, _) = text.rsplit_once(" leaves out: ")?;
            let changes = Link::of(visit.repository.as_ref()?, "changes").with("ref", branch);
            Some(Self { text: format!("{fact} leaves out."), changes: Some(changes) })
        };
        uncommitted().unwrap_or_else(|| Self { text: with_short_ids(text), changes: None })
    }
}

#[derive(Template)]
#[template(path = "frame.html")]
struct Framed<'a> {
    frame: Frame,
    title: &'a str,
    content: String,
    style: &'a Asset,
    script: &'a Asset,
    icon: &'a Asset,
}

#[derive(Template)]
#[template(path = "warned.html")]
struct Warned {
    next: Link,
}

/// Puts a page in the place of a redirect if the request has caused warnings, because the next page would not know them.
pub(crate) fn with_warnings(visit: &Visit, response: Response) -> Response {
    let next = response.headers().get(LOCATION).and_then(|next| Link::given(next.to_str().ok()?));
    let Some(next) = next else { return response };
    let frame = Frame::of(visit);
    if frame.warnings.is_empty() { response } else { frame.around(StatusCode::OK, "Done", &Warned { next }) }
}

fn take_warnings(visit: &Visit) -> Vec<Warning> {
    let mut headers = HeaderMap::new();
    visit.service.caller.warnings.pass_on(&mut headers);
    headers
        .values()
        .map(|warning| Warning::new(visit, &braid_wire::warning_text(warning.as_bytes())))
        .collect()
}

impl Frame {
    /// Returns the frame for someone who has not signed in.
    pub(crate) fn bare() -> Self {
        Self::default()
    }

    pub(crate) fn of(visit: &Visit) -> Self {
        let notice =
            NOTICES.iter().find(|(key, _)| *key == visit.query.get("done")).map(|(_, notice)| *notice);
        if visit.user().is_empty() {
            return Self { notice, ..Self::bare() };
        }
        Self {
            user: Some((visit.user().to_owned(), Link::top("user").with("name", visit.user()))),
            repository: visit.repository.as_ref().map(|name| (name.to_string(), Link::of(name, ""))),
            tabs: if visit.repository.is_some() {
                Tabs::of_repository(visit)
            } else {
                Tabs::of_installation(visit)
            },
            notice,
            warnings: take_warnings(visit),
        }
    }

    pub(crate) fn for_error(visit: &Visit, error: &Error) -> Self {
        let frame = Self { notice: None, ..Self::of(visit) };
        if error.code() == Code::RepositoryNotFound {
            Self { repository: None, tabs: Tabs::of_installation(visit), ..frame }
        } else {
            frame
        }
    }

    pub(crate) fn around(self, status: StatusCode, title: &str, content: &impl Template) -> Response {
        let (style, script, icon) = (&*assets::STYLE, &*assets::SCRIPT, &*assets::ICON);
        let page = Framed { frame: self, title, content: content.to_string(), style, script, icon };
        (status, Html(page.to_string())).into_response()
    }
}
