//! `merge`: merging a ref into a branch.

use braid_client::{ListConflicts, Merge as MergeRequest, MergeWithChoices};
use braid_types::BranchName;
use clap::Args;

use super::combining::note_combined;
use super::conflicts::{ConflictOptions, conflict_help, failed};
use super::unmatched::note_unused_choices;
use crate::address::RefAddress;
use crate::arguments::{Pair, pair};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::CommitLine;

/// Arguments of `merge`.
#[derive(Debug, Args)]
#[command(after_help = concat!(
    "Examples:
  braid merge braid://lake/experiment main
  braid merge braid://lake/experiment main --strategy source-wins -m 'Take all of it'
  braid merge braid://lake/experiment main --take theirs:models/ --take 'ours:**/*.csv'

`braid diff braid://lake/main experiment` shows what the merge would change.

",
    conflict_help!()
))]
pub struct Merge {
    /// Ref to merge: braid://repository/ref
    source: RefAddress,

    /// Branch of the same repository to merge into
    branch: BranchName,

    #[command(flatten)]
    conflicts: ConflictOptions,

    /// Commit message [default: written by the server]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Create a commit without the source as a parent
    #[arg(long)]
    squash: bool,

    /// Merge even if the source has no changes
    #[arg(long)]
    allow_empty: bool,
}

impl Merge {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let metadata = self.conflicts.metadata(self.metadata);
        let (strategy, choices) = self.conflicts.into_parts();
        let merge = MergeRequest {
            repository: self.source.repository,
            source: self.source.reference,
            destination: self.branch,
            strategy,
            message: self.message,
            metadata,
            squash: self.squash,
            allow_empty: self.allow_empty,
        };
        let request = MergeWithChoices { merge, choices };
        note_unused_choices(ListConflicts::Merge(request.clone()), &mut session).await;
        match session.client.merge_with_choices(request.clone()).await {
            Ok(commit) => {
                note_combined(&commit, &mut session);
                session.console.report(&CommitLine::from(commit)).await?;
                Ok(Exit::Done)
            }
            Err(error) => Err(failed(error, ListConflicts::Merge(request), session).await),
        }
    }
}
