//! The list of a pull request's commits.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{CommitId, Result};
use braid_wire::{ListPullRequestCommits, PullRequest, PullRequestCommits};

use crate::fields::invalid;
use crate::format::counted;
use crate::link::Link;
use crate::place::CommitLine;
use crate::visit::Visit;

/// Maximum number of commits in a list that is not folded.
const UNFOLDED: usize = 5;

#[derive(Template)]
#[template(path = "pull_commits.html")]
pub(super) struct CommitList {
    count: String,
    /// Each with whether the user has approved it.
    lines: Vec<(CommitLine, bool)>,
    is_folded: bool,
    /// The history of the source, if commits are left out.
    more: Option<Link>,
}

/// Returns the commits up to `head`, or all.
pub(super) async fn load(
    visit: &Visit,
    pull: &PullRequest,
    head: Option<CommitId>,
) -> Result<PullRequestCommits> {
    for branch in [&pull.source, &pull.destination] {
        if !visit.may_on_ref(Action::ReadBranch, branch.as_str()) {
            return Err(invalid(format!("you may not read the history of '{branch}'")));
        }
    }
    let mut asked = ListPullRequestCommits::new(visit.repository().clone(), pull.id);
    asked.commit_id = head;
    visit.call(Service::list_pull_request_commits, asked).await
}

impl CommitList {
    pub(super) fn new(visit: &Visit, found: &PullRequestCommits, approved: Option<CommitId>) -> Self {
        let count = counted(found.commits.len() as u64, "commit");
        let lines =
            found.commits.iter().map(|commit| (visit.commit_line(commit), Some(commit.id) == approved));
        Self {
            count: if found.has_more { format!("More than {count}") } else { count },
            lines: lines.collect(),
            is_folded: !(1..=UNFOLDED).contains(&found.commits.len()),
            more: found.has_more.then(|| visit.link("commits").with("ref", found.source_commit_id)),
        }
    }
}
