//! `gc`: garbage collection.

mod rule_sets;
mod rules;

use std::num::NonZeroU32;
use std::time::Duration;

use braid_client::{Client, GcPlan, GetGcStatus, PauseGc, PlanGc, StartGc, UndoGc};
use braid_types::{Code, Error, GcOptions, GcState, GcStatus, Reason, RepositoryName, parse_duration};
use clap::{Args, Subcommand};
use futures::TryStreamExt;

use self::rules::Rules;
use crate::address::RepositoryAddress;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::{GcPlanView, GcStatusView, UndoView};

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
struct Run {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Time that garbage stays before it is deleted, such as 12h or 7d; 0 deletes at once. An upload becomes garbage 25 hours after it
    /// was made at the earliest [default: 1d]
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

fn seconds(text: &str) -> Result<u64, &'static str> {
    parse_duration(text).map(|duration| duration.as_secs()).ok_or("expected a time such as 30m, 12h or 7d")
}

impl Gc {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Rules(rules) => Box::pin(rules.run(session)).await?,
            Action::Plan { repository, full, no_refs } => {
                plan(PlanGc { repository: repository.0, full, by_ref: !no_refs }, session).await?;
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

impl Run {
    async fn run(self, mut session: Session<'_>) -> Result<(), Failure> {
        let repository = self.repository.0;
        if self.quarantine == Some(0) && !self.yes {
            refuse_held(&repository, &session.client).await?;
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

/// Spares the user a question whose answer would be refused. One who may not read the status learns of a hold from the start.
async fn refuse_held(repository: &RepositoryName, client: &Client) -> Result<(), Error> {
    let status = client.get_gc_status(GetGcStatus { repository: repository.clone() }).await;
    if !status.is_ok_and(|status| status.is_held) {
        return Ok(());
    }
    let message = format!(
        "repository '{repository}' has a legal hold, so GC cannot run: see `braid erase hold list {repository}`"
    );
    Err(Error::new(Code::PreconditionFailed, repository.as_str(), message).with_reason(Reason::LegalHold))
}

async fn plan(request: PlanGc, session: Session<'_>) -> Result<(), Failure> {
    let mut reports = session.client.plan_gc(request);
    let spinner = Spinner::start(session.console);
    let mut plan = GcPlan::default();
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
