//! `gc`: garbage collection.

use std::num::NonZeroU32;
use std::time::Duration;

use braid_client::{
    BranchExpiryRule, BranchRetention, Client, GcPlanReport, GetBranchExpiry, GetGcStatus, PauseGc, PlanGc,
    PlanGcWithOptions, Retention, SetBranchExpiry, StartGc, UndoGc,
};
use braid_types::{
    BranchName, Code, Error, GcOptions, GcPlan, GcState, GcStatus, RepositoryName, parse_duration,
};
use clap::{Args, Subcommand};
use futures::TryStreamExt;

use super::unmatched::note_missing_branches;
use crate::address::RepositoryAddress;
use crate::arguments::days;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::{GcPlanView, GcStatusView, RulesView, UndoView};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Arguments of `gc`.
#[derive(Debug, Args)]
pub struct Gc {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Show or set how long commits and idle branches are kept
    #[command(after_help = "Examples:
  braid gc rules lake
  braid gc rules lake --days 7 --branch main=90
  braid gc rules lake --expire-idle 'job-*=14'

Without rules, all commits are kept. Heads of branches, tags and their merge bases are always kept.

A GC run deletes the branches that match --expire-idle once their heads have not moved for that many days. It never deletes the
default branch, a protected one, or one with uncommitted changes or an open pull request. `braid gc plan` lists what would be
deleted, and `braid branch restore` brings a branch back for at least 7 days. The rules for commits and those for idle branches
are set and removed independently.")]
    Rules(Rules),
    /// Show what would be deleted, and which refs hold the most data
    #[command(after_help = "Example:
  braid gc plan lake")]
    Plan {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// List the whole storage namespace, too
        #[arg(long)]
        full: bool,
        /// Do not look for the refs that hold the most data, which may read the trees of all refs
        #[arg(long)]
        no_refs: bool,
    },
    /// Put new garbage into quarantine, and delete the garbage whose quarantine is over
    #[command(after_help = "Examples:
  braid gc run lake
  braid gc run lake --quarantine 7d --rate 500

Run it regularly, such as once a day. GC runs on the server, and goes on if this command is interrupted.")]
    Run(Run),
    /// Show the current GC run, or the last one
    #[command(after_help = "Example:
  braid gc status lake")]
    Status {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
    /// Stop the current GC run; the next one resumes from there
    #[command(after_help = "Example:
  braid gc pause lake")]
    Pause {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
    /// Restore the expired commits that are still in quarantine
    #[command(after_help = "Example:
  braid gc undo lake

Then tag the commits or change the rules: otherwise the next GC run expires them again.")]
    Undo {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
}

#[derive(Debug, Args)]
struct Rules {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Replace the rules for commits: keep commits for this many days
    #[arg(long, value_parser = days::<u32>)]
    days: Option<u32>,
    /// Another number of days for one branch; may be repeated
    #[arg(long, value_name = "NAME=DAYS", requires = "days", value_parser = branch_rule)]
    branch: Vec<BranchRetention>,
    /// Remove the rules for commits
    #[arg(long, conflicts_with = "days")]
    clear: bool,
    /// Replace the rules for idle branches: delete those that match after this many days; may be repeated
    #[arg(long, value_name = "PATTERN=DAYS", value_parser = expiry_rule)]
    expire_idle: Vec<BranchExpiryRule>,
    /// Remove the rules for idle branches
    #[arg(long, conflicts_with = "expire_idle")]
    keep_idle: bool,
}

#[derive(Debug, Args)]
struct Run {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Time that garbage stays before it is deleted, such as 12h or 7d; 0 deletes at once [default: 1d]
    #[arg(long, value_name = "TIME", value_parser = seconds)]
    quarantine: Option<u64>,
    /// Maximum number of deletions per second
    #[arg(long, value_name = "N")]
    rate: Option<NonZeroU32>,
    /// List the whole storage namespace, to find trees that were never committed
    #[arg(long)]
    full: bool,
    /// Return without waiting for the GC run
    #[arg(long)]
    no_wait: bool,
    /// Skip the confirmation prompt of --quarantine 0
    #[arg(long, short)]
    yes: bool,
}

fn branch_rule(text: &str) -> Result<BranchRetention, String> {
    let rule = text.rsplit_once('=').and_then(|(name, time)| Some((name, days(time).ok()?)));
    let (name, days) = rule.ok_or("expected a branch and a number of days, such as main=90")?;
    Ok(BranchRetention { branch: BranchName::new(name).map_err(|error| error.to_string())?, days })
}

fn expiry_rule(text: &str) -> Result<BranchExpiryRule, &'static str> {
    let rule = text
        .rsplit_once('=')
        .and_then(|(pattern, time)| Some(BranchExpiryRule::new(pattern, days::<u32>(time).ok()?)));
    rule.ok_or("expected a pattern of branches and a number of days, such as 'job-*=14'")
}

fn seconds(text: &str) -> Result<u64, &'static str> {
    parse_duration(text).map(|duration| duration.as_secs()).ok_or("expected a time such as 30m, 12h or 7d")
}

impl Gc {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Rules(rules) => rules.run(session).await?,
            Action::Plan { repository, full, no_refs } => {
                let mut request = PlanGcWithOptions::from(PlanGc { repository: repository.0, full });
                request.by_ref = !no_refs;
                plan(request, session).await?;
            }
            Action::Run(run) => run.run(session).await?,
            Action::Status { repository } => {
                let status = session.client.get_gc_status(GetGcStatus { repository: repository.0 }).await?;
                session.console.show(&GcStatusView::from(status)).await?;
            }
            Action::Pause { repository } => {
                let status = session.client.pause_gc(PauseGc { repository: repository.0.clone() }).await?;
                follow(repository.0, status, session).await?;
            }
            Action::Undo { repository } => {
                let restored = session.client.undo_gc(UndoGc { repository: repository.0 }).await?;
                session.console.report(&UndoView { commits: restored.commits }).await?;
            }
        }
        Ok(Exit::Done)
    }
}

impl Rules {
    async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
        let (client, repository) = (&session.client, &self.repository.0);
        let idle_branches = self.idle_branch_rules(client).await?;
        let rules = match self.days {
            Some(default_days) => Some(
                client.set_retention(repository, Retention { default_days, branches: self.branch }).await?,
            ),
            None if self.clear => client.delete_retention(repository).await.map(|()| None)?,
            None => match client.get_retention(repository).await {
                Err(error) if error.code() == Code::SettingNotFound => None,
                rules => Some(rules?),
            },
        };
        // The server warns of rules that are being set.
        let stored = rules.iter().filter(|_| self.days.is_none());
        let branches = stored.flat_map(|rules| &rules.branches).map(|rule| rule.branch.as_str());
        note_missing_branches(repository, &branches.collect::<Vec<_>>(), &mut session).await;
        session.console.show(&RulesView::new(rules, idle_branches)).await
    }

    /// Sets or reads the rules for idle branches.
    async fn idle_branch_rules(&self, client: &Client) -> Result<Vec<BranchExpiryRule>, Error> {
        let repository = self.repository.0.clone();
        if self.keep_idle || !self.expire_idle.is_empty() {
            return Ok(client
                .set_branch_expiry(SetBranchExpiry::new(repository, self.expire_idle.clone()))
                .await?
                .rules);
        }
        let sets_retention = self.days.is_some() || self.clear;
        match client.get_branch_expiry(GetBranchExpiry::new(repository)).await {
            // An older server has none, and setting rules needs no permission to read them.
            Err(error) if error.code() == Code::Unimplemented => Ok(Vec::new()),
            Err(error) if error.code() == Code::PermissionDenied && sets_retention => Ok(Vec::new()),
            expiry => Ok(expiry?.rules),
        }
    }
}

impl Run {
    async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
        let repository = self.repository.0;
        if self.quarantine == Some(0) {
            confirm(
                &mut session,
                self.yes,
                format!("delete the garbage of repository '{repository}' at once"),
            )
            .await?;
        }
        let options = GcOptions {
            quarantine_seconds: self.quarantine,
            deletes_per_second: self.rate.map(NonZeroU32::get),
            full: self.full,
        };
        let status = session.client.start_gc(StartGc { repository: repository.clone(), options }).await?;
        if self.no_wait {
            return session.console.report(&GcStatusView::from(status)).await;
        }
        follow(repository, status, session).await
    }
}

async fn plan(request: PlanGcWithOptions, session: Session<'_>) -> Result<(), Failure> {
    let mut reports = session.client.plan_gc_with_options(request);
    let spinner = Spinner::start(session.console);
    let mut plan = GcPlanReport::new(GcPlan::default());
    while let Some(report) = reports.try_next().await? {
        spinner.set_message(&format!("{} read", Count(report.plan.files_read, "file")));
        plan = report;
    }
    session.console.bar.finish_and_clear();
    session.console.show(&GcPlanView::from(plan)).await
}

/// Shows the progress of a collection until it ends.
async fn follow(
    repository: RepositoryName,
    mut status: GcStatus,
    session: Session<'_>,
) -> Result<(), Failure> {
    let spinner = Spinner::start(session.console);
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        spinner.set_message(&GcStatusView::from(status).progress());
        tokio::time::sleep(POLL_INTERVAL).await;
        status = session.client.get_gc_status(GetGcStatus { repository: repository.clone() }).await?;
    }
    session.console.bar.finish_and_clear();
    if status.state == GcState::Failed {
        let message = format!("the garbage collection failed: {}", status.note.unwrap_or_default());
        return Err(Error::new(Code::Internal, repository.as_str(), message).into());
    }
    session.console.report(&GcStatusView::from(status)).await
}
