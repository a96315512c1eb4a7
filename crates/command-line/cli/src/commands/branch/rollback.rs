//! `branch rollback`: returning a branch to another ref by a new commit.

use braid_client::{Client, CommitInfo, HeadChange, Publish, Rollback as RollbackRequest};
use braid_types::Error;
use clap::Args;

use crate::address::{BranchAddress, NamedRef};
use crate::arguments::{Pair, map, pair};
use crate::commands::conflicts::Strategy;
use crate::commands::merge::{Landing, show_result};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::CommitLine;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid branch rollback braid://lake/main v1.2 --dry-run
  braid branch rollback braid://lake/main v1.2 -m 'Withdraw the March loads'
  braid branch rollback braid://lake/main 'main@{2027-01-31T12:00:00Z}'

One new commit gives the branch the content of the ref, and the history stays. It has the permissions, checks and hooks of a revert,
so it also works on a protected branch. The branch must have no uncommitted changes. A Delta or Iceberg table gets its former rows
in a new version.")]
pub(super) struct Rollback {
    /// Branch to commit to: braid://repository/branch
    branch: BranchAddress,

    /// Tag, commit or other ref whose content the branch gets
    #[arg(value_name = "REF")]
    reference: NamedRef,

    /// With dest-wins, a table that cannot get its former rows stays as it is; nothing else can conflict
    #[arg(long, value_enum)]
    strategy: Option<Strategy>,

    #[command(flatten)]
    landing: Landing,

    /// Commit message [default: written by the server]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,
}

impl Rollback {
    pub(super) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let repository = self.branch.repository;
        let reference = self.reference.within(&repository)?;
        let mut request = RollbackRequest::new(repository.clone(), self.branch.reference, reference.clone());
        request.message = self.message;
        request.metadata = map(self.metadata);
        request.strategy = self.strategy.map(Into::into).unwrap_or_default();
        if self.landing.dry_run {
            let change = HeadChange::Rollback(request);
            let (result, source) =
                self.landing.prepare(change, &repository, &reference, &session.client).await?;
            return Box::pin(show_result(repository, &result, source, session)).await;
        }
        let commit = land(request, &self.landing, &session.client).await?;
        session.console.report(&CommitLine::from(commit)).await?;
        Ok(Exit::Done)
    }
}

async fn land(request: RollbackRequest, landing: &Landing, client: &Client) -> Result<CommitInfo, Error> {
    let expectation = landing.expectation();
    if expectation.is_empty() {
        return client.rollback(request).await;
    }
    let expected = expectation.resolve(client, &request.repository).await?;
    client.publish(Publish::new(HeadChange::Rollback(request), expected)).await
}
