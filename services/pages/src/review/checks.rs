//! Runs of checks with their logs, and the verdicts on a commit.

use askama::Template;
use braid_metadata::{ListPullsOfRuns, ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{PullId, RefExpression, Result, TimeTaken};
use braid_wire::{CheckResult, CheckRun, CommitStatus, GetCheckRun, ListCheckRuns, ListStatuses, TryChecks};

use super::merge::Proposal;
use crate::format::{When, short};
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, when_allowed};

/// Number of runs beside a commit.
const RUNS: u32 = 5;

/// What checks and other systems have said of a commit.
#[derive(Template)]
#[template(path = "verdicts.html")]
pub(super) struct Verdicts {
    runs: Vec<Run>,
    statuses: Vec<CommitStatus>,
}

struct Run {
    run: CheckRun,
    link: Link,
    when: When,
    /// The name and the page of the pull request that was to be merged.
    pull: Option<(String, Link)>,
}

#[derive(Template)]
#[template(path = "checks.html")]
struct List {
    runs: Vec<Run>,
    settings: Option<Link>,
    pager: Pager,
}

#[derive(Template)]
#[template(path = "check.html")]
struct Page {
    run: Run,
    /// Where a trial was started.
    back: Option<Link>,
    /// The commit whose merge was tried.
    tried: String,
}

impl Run {
    fn new(visit: &Visit, run: CheckRun) -> Self {
        Self {
            link: visit.link("check").with("id", &run.id),
            when: visit.when(run.started_at),
            pull: None,
            run,
        }
    }

    fn of_pull(self, visit: &Visit, pull: Option<PullId>) -> Self {
        let named = |id: PullId| {
            let number = id.number().map(|number| format!(" #{number}")).unwrap_or_default();
            (format!("pull request{number}"), visit.link("pull").with("id", id))
        };
        Self { pull: pull.map(named), ..self }
    }

    fn verdict(&self) -> &'static str {
        if self.run.passed { "passed" } else { "failed" }
    }

    fn show_duration(&self) -> TimeTaken {
        TimeTaken(self.run.duration())
    }

    fn names(&self) -> String {
        self.run.results.iter().map(|result| result.name.as_str()).collect::<Vec<_>>().join(", ")
    }
}

fn show_check_duration(result: &CheckResult) -> Option<TimeTaken> {
    result.duration().map(TimeTaken)
}

impl Verdicts {
    pub(super) async fn of(visit: &Visit, reference: &RefExpression) -> Result<Self> {
        let mut asked = ListCheckRuns::new(visit.repository().clone());
        (asked.reference, asked.page_size) = (Some(reference.clone()), Some(RUNS));
        let runs = when_allowed(visit.may_in_repository(Action::ReadAction), || {
            visit.call(Service::list_check_runs, asked)
        })
        .await?;
        let runs = runs.into_iter().flat_map(|page| page.items).map(|run| Run::new(visit, run)).collect();
        let statuses = visit
            .call(Service::list_statuses, ListStatuses::new(visit.repository().clone(), reference.clone()))
            .await?;
        Ok(Self { runs, statuses: statuses.statuses })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.runs.is_empty() && self.statuses.is_empty()
    }
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let mut asked = ListCheckRuns::new(visit.repository().clone());
    (asked.page_size, asked.page_token) = (Some(ROWS as u32), visit.query.optional_text("after"));
    let page = visit.call(Service::list_check_runs, asked).await?;
    let settings = visit.may_in_repository(Action::SetBranchProtectionRules).then(|| visit.link("settings"));
    let pager = visit.pager(page.next_page_token.as_deref());
    let same = ListPullsOfRuns {
        repository: visit.repository().clone(),
        page_size: ROWS as u32,
        after: visit.query.optional_text("after"),
    };
    let pulls = visit.call(Service::list_pulls_of_runs, same).await?;
    let runs = page.items.into_iter().map(|run| {
        let pull = pulls.get(&run.id).copied();
        Run::new(visit, run).of_pull(visit, pull)
    });
    visit.page("Checks", &List { runs: runs.collect(), settings, pager })
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let asked = GetCheckRun::new(visit.repository().clone(), visit.query.text("id"));
    let run = visit.call(Service::get_check_run, asked.clone()).await?;
    let pull = visit.call(Service::get_pull_of_run, asked).await?;
    visit.page(
        "Run of checks",
        &Page { run: Run::new(visit, run).of_pull(visit, pull), back: None, tried: String::new() },
    )
}

/// Runs the checks of a merge without making it.
pub(crate) async fn trial(visit: &Visit) -> Answer {
    let proposal = Proposal::shown(visit)?;
    let mut asked = TryChecks::new(visit.repository().clone(), proposal.destination.clone());
    (asked.pull_request_id, asked.message) = (proposal.pull, visit.form.text("message"));
    asked.metadata = visit.form.metadata()?;
    asked.source = proposal.pull.is_none().then(|| proposal.source.clone());
    // A trial reads its source by name, which checks and hooks are told.
    check_unmoved(visit, &proposal).await?;
    let run = visit.call(Service::try_checks, asked).await?;
    check_unmoved(visit, &proposal).await?;
    let (back, tried) = (Some(proposal.review(visit).with("head", proposal.head)), short(&proposal.head));
    visit.page("Dry run of checks", &Page { run: Run::new(visit, run), back, tried })
}

async fn check_unmoved(visit: &Visit, Proposal { source, .. }: &Proposal) -> Result<()> {
    visit.check_state(&visit.head(source).await?.to_hex(), &format!("'{source}'"))
}
