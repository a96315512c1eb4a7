//! `contains`: the commits that hold an object's data.

use braid_client::ListCommitsContaining;
use clap::Args;
use futures::TryStreamExt;

use crate::address::ObjectAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::CommitView;

/// Arguments of `contains`.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  braid contains braid://lake/main~5/customers/4711.json

Lists every commit of the repository that has an object of the same size and checksum, at any path, also on deleted branches.
Uncommitted objects are not searched. In a long history, run `braid pack` first.")]
pub struct Contains {
    /// braid://repository/ref/path
    object: ObjectAddress,
}

impl Contains {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let ObjectAddress { repository, reference, path } = self.object;
        let entry = session.client.stat_object(&repository, &reference, &path).await?.entry;
        let request = ListCommitsContaining { repository, size: entry.size, checksum: entry.checksum };
        let mut commits = session.client.list_commits_containing(request);
        while let Some(commit) = commits.try_next().await? {
            session.console.show(&CommitView::from(commit)).await?;
        }
        Ok(Exit::Done)
    }
}
