//! `reflog`: where branches and tags have been.

use braid_client::ListReflog;
use clap::Args;
use futures::{StreamExt, TryStreamExt};

use crate::address::RepositoryOrName;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::ReflogLine;

/// Arguments of `reflog`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid reflog lake --limit 20
  braid reflog braid://lake/main

Each line has the time, the ref's commit before and after, the ref, what was done, and the user.
To go back to a commit, use `braid branch rollback`, `braid branch reset --hard` or `braid branch restore`.")]
pub struct Reflog {
    /// A repository, or braid://repository/name for one branch or tag, which may be deleted
    address: RepositoryOrName,
    /// Include hidden branches, such as those of transactions
    #[arg(long)]
    hidden: bool,
    /// Show at most this many entries
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
}

impl Reflog {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut request = ListReflog::new(self.address.repository);
        request.name = self.address.name;
        request.include_hidden = self.hidden;
        request.page_size = self.limit;
        let limit = self.limit.map_or(usize::MAX, |limit| limit as usize);
        let mut entries = session.client.reflog(request).take(limit);
        while let Some(entry) = entries.try_next().await? {
            session.console.show_row(&ReflogLine::from(entry)).await?;
        }
        Ok(Exit::Done)
    }
}
