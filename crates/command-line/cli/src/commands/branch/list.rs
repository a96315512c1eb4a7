//! `branch list`: the branches that exist, or those that were deleted.

use braid_client::ListReflog;
use clap::Args;
use futures::TryStreamExt;

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::moment::Moment;
use crate::session::Session;
use crate::view::{BranchLine, ReflogLine};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid branch list lake --prefix team-
  braid branch list lake --idle 90d
  braid branch list lake --deleted

The last activity is the time at which the branch was created or its head last moved. Uncommitted changes do not count.")]
pub(super) struct List {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// Only names that begin with this
    #[arg(long, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
    prefix: String,
    /// Only branches without activity since this date or time, or for so long, such as 90d
    #[arg(long, value_name = "TIME")]
    idle: Option<Moment>,
    /// List the deleted branches instead, newest first, as `braid reflog` shows them
    #[arg(long, conflicts_with = "idle")]
    deleted: bool,
}

impl List {
    pub(super) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        if self.deleted { self.show_deleted(session).await } else { self.show_existing(session).await }
    }

    async fn show_existing(self, session: Session<'_>) -> Result<Exit, Failure> {
        let idle_since = self.idle.map(|moment| moment.before(session.clock.now()));
        let mut branches = session.client.branches(&self.repository.0, &self.prefix);
        while let Some(branch) = branches.try_next().await? {
            if idle_since.is_none_or(|since| branch.last_activity.is_some_and(|time| time < since)) {
                session.console.show_row(&BranchLine::from(branch)).await?;
            }
        }
        Ok(Exit::Done)
    }

    async fn show_deleted(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut request = ListReflog::new(self.repository.0);
        request.deleted_branches = true;
        let mut deletions = session.client.reflog(request);
        while let Some(deletion) = deletions.try_next().await? {
            if deletion.name.starts_with(&self.prefix) {
                session.console.show_row(&ReflogLine::from(deletion)).await?;
            }
        }
        Ok(Exit::Done)
    }
}
