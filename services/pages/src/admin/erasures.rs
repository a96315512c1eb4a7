//! Erasing data from all history. This page lists a repository's erasures and its rules for them.

pub(crate) mod detail;
mod draft;
mod report;
pub(crate) mod rules;
pub(crate) mod start;

use askama::Template;
use braid_metadata::{ErasureRequests, Service};
use braid_policy::{Action, EVERY_REF, Resource};
use braid_types::Result;
use braid_wire::{Erasure, ListErasures};

use self::rules::Rules;
use crate::fields::invalid;
use crate::format::{When, number, summary};
use crate::link::Link;
use crate::place::RepositoryRef;
use crate::visit::{Answer, Pager, ROWS, Visit, when_allowed};

/// What cancelling an erasure does.
pub(super) const CANCELLATION: &str =
    "The erasure ends without a receipt. If it has begun, what it has erased stays erased.";

#[derive(Template)]
#[template(path = "erasures.html")]
struct Page {
    /// `None` for a user who only manages the rules.
    rows: Option<Vec<Row>>,
    form: Link,
    pager: Pager,
    rules: Rules,
}

struct Row {
    link: Link,
    reason: String,
    state: String,
    files: String,
    requested: Option<When>,
    erasure: Erasure,
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let rules = Rules::of(visit).await?;
    let mut asked = ListErasures::new(visit.repository().clone());
    asked.page_size = Some(ROWS as u32);
    asked.page_token = visit.query.optional_text("after");
    let found = when_allowed(may_erase(visit), || visit.call(Service::list_erasures, asked)).await?;
    let row = |erasure: Erasure| Row {
        link: link(&erasure),
        reason: summary(&erasure.reason),
        state: describe_state(&erasure),
        files: number(erasure.files),
        requested: erasure.requested_at.map(|time| visit.when(time)),
        erasure,
    };
    let page = Page {
        pager: visit.pager(found.as_ref().and_then(|found| found.next_page_token.as_deref())),
        rows: found.map(|found| found.items.into_iter().map(row).collect()),
        form: visit.link("erase"),
        rules,
    };
    visit.page("Erasures", &page)
}

/// Returns the form that erases the object at `path`, if the user may use it.
pub(crate) fn form_link(place: &RepositoryRef<'_>, path: &str) -> Option<Link> {
    let is_offered = may_erase(place.visit) && !place.repository.read_only;
    is_offered.then(|| place.visit.link("erase").with("path", path))
}

/// A plan can show any path, so the user must be allowed to list them all.
fn may_erase(visit: &Visit) -> bool {
    let all = Resource::Prefix(visit.repository().as_str(), EVERY_REF, "");
    visit.may_in_repository(Action::EraseData) && visit.may(Action::ListObjects, all)
}

fn link(erasure: &Erasure) -> Link {
    Link::of(&erasure.repository, "erasure").with("id", erasure.id)
}

/// Returns the state in words. One that has left content behind is not called finished, which reads as success.
fn describe_state(erasure: &Erasure) -> String {
    match (erasure.state.as_str(), erasure.verdict.as_str()) {
        ("finished", "unknown") => "content may remain".to_owned(),
        ("finished", _) if erasure.content_remains => "content remains".to_owned(),
        (state, _) => label(state),
    }
}

/// Returns a state or a kind of the API in words.
fn label(name: &str) -> String {
    name.replace('_', " ")
}

/// Refuses a form into which the user has not typed the repository's name.
fn check_confirmation(visit: &Visit) -> Result<()> {
    let name = visit.repository();
    if visit.form.text("name") != name.as_str() {
        return Err(invalid(format!("nothing was erased: type the name '{name}' to confirm")));
    }
    Ok(())
}
