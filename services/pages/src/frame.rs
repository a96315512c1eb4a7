//! What is around every page: the header, the tabs, the notice of what was just done, and the server's warnings.

use askama::Template;
use axum::response::{Html, IntoResponse, Response};
use braid_types::{Code, Error};
use http::header::LOCATION;
use http::{HeaderMap, StatusCode};

use crate::advice::{WayOut, replace_command};
use crate::assets::{self, Asset};
use crate::fields::Fields;
use crate::format::with_short_ids;
use crate::link::Link;
use crate::notice;
use crate::review::warnings;
use crate::tabs::Tabs;
use crate::visit::Visit;

/// What a page says after a form, by the key that its [notice] has.
pub(crate) const NOTICES: &[(&str, &str)] = &[
    ("expired", "That page was the answer to a form, and is no longer kept. Nothing was sent again."),
    ("created", "Created."),
    ("saved", "Saved."),
    ("removed", "Deleted."),
    ("repository-deleted", "The repository is deleted. Its data is still in the bucket."),
    ("uploaded", "Uploaded. The change is not committed yet."),
    ("moved", "Moved. The change is not committed yet."),
    ("deleted", "Deleted. The change is not committed yet."),
    ("committed", "Committed."),
    ("discarded", "The changes were discarded."),
    ("other-branch", "Nothing was done yet. This is what would change on that branch."),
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
    way: Option<WayOut>,
}

impl Warning {
    /// A warning about uncommitted changes ends with advice for the command line, which a link replaces.
    fn new(visit: &Visit, text: &str) -> Self {
        let uncommitted = || {
            let (branch, _) = text.strip_prefix("branch '")?.split_once("' has uncommitted changes")?;
            let fact = text.rsplit_once(" leaves out: ").map(|(fact, _)| format!("{fact} leaves out."));
            let changes = Link::of(visit.repository.as_ref()?, "changes").with("ref", branch);
            Some(Self {
                text: fact.unwrap_or_else(|| format!("{text}.")),
                way: Some(("Review them", changes)),
            })
        };
        let of_merge = || warnings::reword(visit, text).map(|(text, way)| Self { text, way });
        uncommitted().or_else(of_merge).unwrap_or_else(|| {
            let (fact, way) = replace_command(text, visit.repository.as_ref());
            let end = if way.is_some() { "." } else { "" };
            Self { text: with_short_ids(fact) + end, way }
        })
    }
}

#[derive(Template)]
#[template(path = "frame.html")]
struct Framed<'a> {
    frame: Frame,
    title: &'a str,
    content: String,
    style: &'a Asset,
    scripts: [&'a Asset; 2],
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
    let frame = Frame { notice: words_of(&notice::attached(&response)), ..Frame::of(visit) };
    if frame.warnings.is_empty() { response } else { frame.around(StatusCode::OK, "Done", &Warned { next }) }
}

fn words_of(notice: &Fields) -> Option<&'static str> {
    NOTICES.iter().find(|(key, _)| *key == notice.get("done")).map(|(_, words)| *words)
}

fn take_warnings(visit: &Visit) -> Vec<Warning> {
    let mut headers = HeaderMap::new();
    visit.service.caller.warnings.pass_on(&mut headers);
    headers
        .values()
        .map(|warning| braid_wire::warning_text(warning.as_bytes()))
        .filter(|text| !warnings::is_about_empty_diff(text))
        .map(|text| Warning::new(visit, &text))
        .collect()
}

impl Frame {
    /// Returns the frame for someone who has not signed in.
    pub(crate) fn bare() -> Self {
        Self::default()
    }

    pub(crate) fn of(visit: &Visit) -> Self {
        let notice = words_of(&visit.notice);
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
        let frame = Self::of(visit);
        if error.code() == Code::RepositoryNotFound {
            Self { repository: None, tabs: Tabs::of_installation(visit), ..frame }
        } else {
            frame
        }
    }

    pub(crate) fn around(self, status: StatusCode, title: &str, content: &impl Template) -> Response {
        let (style, scripts, icon) = (&*assets::STYLE, [&*assets::DRAFTS, &*assets::SCRIPT], &*assets::ICON);
        let page = Framed { frame: self, title, content: content.to_string(), style, scripts, icon };
        (status, Html(page.to_string())).into_response()
    }
}
