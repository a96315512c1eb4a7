//! The list of pull requests, and opening one.

use askama::Template;
use braid_metadata::{ListOpenPulls, ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{BranchName, PullId, Result};
use braid_wire::{
    CreatePullRequest, ListPullRequests, PullRequest, PullRequestFilter, PullRequestObstacle,
    PullRequestStatus,
};

use crate::confirm::Question;
use crate::format::When;
use crate::link::Link;
use crate::tabs::Tab;
use crate::visit::{Answer, Pager, ROWS, Visit, done, when_allowed};

#[derive(Template)]
#[template(path = "pulls.html")]
struct Page {
    filters: [Tab; 2],
    rows: Vec<Row>,
    new: Option<Link>,
    pager: Pager,
}

struct Row {
    pull: PullRequest,
    title: String,
    status: &'static str,
    obstacle: Option<&'static str>,
    link: Link,
    opened: When,
}

/// A pull request, as another page names it.
pub(super) struct OpenPull {
    pub(super) id: PullId,
    pub(super) name: String,
    pub(super) link: Link,
}

/// Returns the open pull requests of one branch for another, newest first, if the user may list them.
pub(super) async fn find_open(
    visit: &Visit,
    source: &BranchName,
    destination: &BranchName,
) -> Result<Vec<OpenPull>> {
    let asked = ListOpenPulls { repository: visit.repository().clone(), branch: source.clone() };
    let may_list = visit.may_in_repository(Action::ListPullRequests);
    let found = when_allowed(may_list, || visit.call(Service::list_open_pulls, asked)).await?;
    let same =
        found.iter().flatten().filter(|pull| pull.source == *source && pull.destination == *destination);
    Ok(same.map(|pull| OpenPull { id: pull.id, name: name(pull), link: link(visit, pull) }).collect())
}

/// A pull request of lakeFS or of an earlier release can have a blank title.
pub(super) fn title(pull: &PullRequest) -> &str {
    if pull.title.trim().is_empty() { "(no title)" } else { &pull.title }
}

/// Returns the number and the title.
pub(super) fn name(pull: &PullRequest) -> String {
    pull.number.map(|number| format!("#{number} ")).unwrap_or_default() + title(pull)
}

pub(super) fn obstacle(pull: &PullRequest) -> Option<&'static str> {
    pull.obstacle.map(|obstacle| match obstacle {
        PullRequestObstacle::NothingToMerge => "nothing to merge",
        PullRequestObstacle::SourceDeleted | PullRequestObstacle::DestinationDeleted => "branch deleted",
    })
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
    let row = |pull: PullRequest| Row {
        title: title(&pull).to_owned(),
        status: status(&pull),
        obstacle: obstacle(&pull),
        link: link(visit, &pull),
        opened: visit.when(pull.created_at),
        pull,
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
        title: visit.form.required("title", "a title")?,
        description: visit.form.text("description"),
        source: visit.query.parsed("ref")?,
        destination: visit.query.parsed("base")?,
    };
    let open = find_open(visit, &asked.source, &asked.destination).await?;
    if let Some(first) = open.first() {
        let text = format!("Pull request {} is already open for these branches.", first.name);
        let question =
            Question::new("Open another pull request?".to_owned(), text, "Open another", &first.link);
        if let Some(page) = (Question { is_dangerous: false, ..question }).ask_unless_confirmed(visit) {
            return Ok(page);
        }
    }
    let created = visit.call(Service::create_pull_request, asked).await?;
    done(&link(visit, &created).with("head", visit.query.get("head")), "created")
}
