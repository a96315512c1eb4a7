//! `gc`: garbage collection.

use std::num::NonZeroU32;
use std::time::Duration;

use braid_client::{BranchRetention, GetGcStatus, PauseGc, PlanGc, Retention, StartGc, UndoGc};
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
    /// Show or set how long commits are kept
    #[command(after_help = "Examples:
  braid gc rules lake
  braid gc rules lake --days 7 --branch main=90

Without rules, all commits are kept. Heads of branches, tags and their merge bases are always kept.")]
    Rules(Rules),
    /// Show what would be deleted, by commit and by prefix
    #[command(after_help = "Example:
  braid gc plan lake")]
    Plan {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// List the whole storage namespace, too
        #[arg(long)]
        full: bool,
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
    /// Replace the rules: keep commits for this many days
    #[arg(long, value_parser = days::<u32>)]
    days: Option<u32>,
    /// Another number of days for one branch; may be repeated
    #[arg(long, value_name = "NAME=DAYS", requires = "days", value_parser = branch_rule)]
    branch: Vec<BranchRetention>,
    /// Remove the rules
    #[arg(long, conflicts_with = "days")]
    clear: bool,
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

fn seconds(text: &str) -> Result<u64, &'static str> {
    parse_duration(text).map(|duration| duration.as_secs()).ok_or("expected a time such as 30m, 12h or 7d")
}

impl Gc {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Rules(rules) => rules.run(session).await?,
            Action::Plan { repository, full } => {
                plan(PlanGc { repository: repository.0, full }, session).await?;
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
        session.console.show(&RulesView::from(rules)).await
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

async fn plan(request: PlanGc, session: Session<'_>) -> Result<(), Failure> {
    let (mut reports, spinner, mut plan) =
        (session.client.plan_gc(request), Spinner::start(session.console), GcPlan::default());
    while let Some(report) = reports.try_next().await? {
        spinner.set_message(&format!("{} read", Count(report.files_read, "file")));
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
