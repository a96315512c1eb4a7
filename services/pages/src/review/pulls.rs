//! The list of pull requests, and opening one.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_wire::{CreatePullRequest, ListPullRequests, PullRequest, PullRequestFilter, PullRequestStatus};

use crate::format::When;
use crate::link::Link;
use crate::tabs::Tab;
use crate::visit::{Answer, Pager, ROWS, Visit, done};

#[derive(Template)]
#[template(path = "pulls.html")]
struct Page {
    filters: [Tab; 2],
    rows: Vec<(PullRequest, &'static str, Link, When)>,
    new: Option<Link>,
    pager: Pager,
}

pub(super) fn status(pull: &PullRequest) -> &'static str {
    match pull.status {
        PullRequestStatus::Open => "open",
        PullRequestStatus::Closed => "closed",
        PullRequestStatus::Merged => "merged",
    }
}

/// Returns the page of a pull request: by its number, or by its id if it has none yet.
pub(super) fn link(visit: &Visit, pull: &PullRequest) -> Link {
    let name = pull.number.map_or_else(|| pull.id.to_string(), |number| number.to_string());
    visit.link("pull").with("id", name)
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let is_closed = visit.query.has("closed");
    let asked = ListPullRequests {
        repository: visit.repository().clone(),
        filter: if is_closed { PullRequestFilter::Closed } else { PullRequestFilter::Open },
        prefix: String::new(),
        after: visit.query.optional_text("after"),
        page_size: Some(ROWS as u32 + 1),
        page_token: None,
    };
    let mut pulls = visit.call(Service::list_pull_requests, asked).await?.items;
    let pager = visit.cut(&mut pulls, |pull| pull.id.to_string());
    let row = |pull: PullRequest| {
        let status = status(&pull);
        let link = link(visit, &pull);
        let opened = visit.when(pull.created_at);
        (pull, status, link, opened)
    };
    let filters = [
        Tab { label: "Open", link: visit.link("pulls"), is_current: !is_closed },
        Tab { label: "Closed", link: visit.link("pulls").with("closed", 1), is_current: is_closed },
    ];
    let new = visit.may_in_repository(Action::WritePullRequest).then(|| visit.link("compare"));
    visit.page("Pull requests", &Page { filters, rows: pulls.into_iter().map(row).collect(), new, pager })
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    let asked = CreatePullRequest {
        repository: visit.repository().clone(),
        title: visit.form.text("title"),
        description: visit.form.text("description"),
        source: visit.query.parsed("ref")?,
        destination: visit.query.parsed("base")?,
    };
    let created = visit.call(Service::create_pull_request, asked).await?;
    done(&link(visit, &created).with("head", visit.query.get("head")), "created")
}
