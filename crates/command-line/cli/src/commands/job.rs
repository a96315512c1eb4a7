//! `job`: the background jobs of all kinds.

use braid_client::{CancelJob, GetJob, ListJobs};
use clap::{Args, Subcommand};
use futures::{StreamExt, TryStreamExt};

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{CancelledJobView, JobLine, JobView};

/// Arguments of `job`.
#[derive(Debug, Args)]
pub struct Job {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the jobs that you may see
    #[command(after_help = "Examples:
  braid job list
  braid job list lake --kind import --all

Each line has the state, the start, the id, the user, the progress and the last error.")]
    List(List),
    /// Show one job
    #[command(after_help = "Example:
  braid job show gc:lake")]
    Show {
        /// gc:REPO, delete:REPO, erase:REPO:ID, import:REPO:ID, fold:REPO:BRANCH, hooks:REPO, webhook:REPO:NAME, backup:NAME,
        /// upkeep:TASK or upkeep:TASK:REPO
        id: String,
    },
    /// Cancel a job, and print what becomes of its work
    #[command(after_help = "Example:
  braid job cancel fold:lake:main

An erasure can be cancelled while it awaits approval, or retries before it has erased anything.
Hooks and upkeep begin again. A webhook stays stopped until it is deleted and created again.")]
    Cancel {
        /// The id that `braid job list` prints
        id: String,
    },
}

#[derive(Debug, Args)]
struct List {
    /// Only the jobs of this repository
    repository: Option<RepositoryAddress>,
    /// The same as the argument
    #[arg(long, value_name = "NAME", conflicts_with = "repository")]
    repo: Option<RepositoryAddress>,
    /// Only this kind: gc, delete, erase, import, fold, hooks, webhook, backup or upkeep
    #[arg(long, allow_hyphen_values = true)]
    kind: Option<String>,
    /// Include the jobs that have finished, failed or were cancelled
    #[arg(long, short)]
    all: bool,
    /// Show at most this many jobs
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
}

impl Job {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::List(list) => list.run(session).await?,
            Action::Show { id } => {
                let job = session.client.get_job(GetJob::new(id)).await?;
                session.console.show(&JobView::from(job)).await?;
            }
            Action::Cancel { id } => {
                let outcome = session.client.cancel_job(CancelJob::new(&id)).await?.outcome;
                session.console.report(&CancelledJobView { cancelled: id, outcome }).await?;
            }
        }
        Ok(Exit::Done)
    }
}

impl List {
    async fn run(self, session: Session<'_>) -> Result<(), Failure> {
        let request = ListJobs {
            repository: self.repository.or(self.repo).map(|address| address.0),
            kind: self.kind,
            include_ended: self.all,
            page_size: self.limit,
            ..ListJobs::default()
        };
        let mut jobs =
            session.client.jobs(request).take(self.limit.map_or(usize::MAX, |limit| limit as usize));
        while let Some(job) = jobs.try_next().await? {
            session.console.show_row(&JobLine(job.into())).await?;
        }
        Ok(())
    }
}
