//! The checks that the merge of a pull request must pass, each with its state.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{CommitId, Result};
use braid_wire::{ListPullRequestChecks, PullRequest, PullRequestCheck};

use crate::format::with_short_ids;
use crate::link::Link;
use crate::problem::{capitalized, in_words};
use crate::visit::{Visit, when_allowed};

#[derive(Template)]
#[template(path = "pull_checks.html")]
pub(super) struct RequiredChecks {
    /// An error says why there are none.
    rows: Result<Vec<Row>, String>,
}

struct Row {
    name: String,
    state: String,
    detail: String,
    run: Option<Link>,
}

impl RequiredChecks {
    /// Returns the states for the commit that the page shows.
    pub(super) async fn of(visit: &Visit, pull: &PullRequest, shown: CommitId) -> Result<Self> {
        let asked = ListPullRequestChecks::new(visit.repository().clone(), pull.id);
        let may_read = visit.may_in_repository(Action::GetBranchProtectionRules);
        let found = when_allowed(may_read, || visit.call(Service::list_pull_request_checks, asked)).await;
        let rows = in_words(found)?.and_then(|found| match found {
            None => Err("You may not read which checks are required.".to_owned()),
            Some(found) if found.checks.is_empty() => {
                Err(format!("No check is required for {}.", pull.destination))
            }
            Some(found) if found.source_commit_id != shown => {
                Err("Required checks are shown with the newest commit.".to_owned())
            }
            Some(found) => Ok(found.checks.into_iter().map(|check| Row::new(visit, check)).collect()),
        });
        Ok(Self { rows })
    }

    /// Returns whether a check is waiting or has failed.
    pub(super) fn hold_merge(&self) -> bool {
        self.rows.iter().flatten().any(|row| matches!(row.state.as_str(), "waiting" | "failed"))
    }
}

impl Row {
    fn new(visit: &Visit, PullRequestCheck { name, state, detail, run_id, .. }: PullRequestCheck) -> Self {
        Self {
            name,
            state: if state == "at_merge" { "runs at merge".to_owned() } else { state },
            detail: capitalized(&with_short_ids(&detail)),
            run: run_id.map(|id| visit.link("check").with("id", id)),
        }
    }
}
