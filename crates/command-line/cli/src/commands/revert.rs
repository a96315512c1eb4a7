//! `revert`: undoing a commit in a new one.

use braid_client::{ListConflicts, Revert as RevertRequest};
use clap::Args;

use super::conflicts::conflict_help;
use super::merge::{MergeFields, MergeOptions};
use crate::arguments::Picked;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;

/// Arguments of `revert`.
#[derive(Debug, Args)]
#[command(after_help = concat!(
    "Examples:
  braid revert braid://lake/main main~2
  braid revert braid://lake/main 3f2a91c0 --parent 1 -m 'Undo the merge'
  braid revert braid://lake/main main~2 --take ours:models/

Unlike in `braid merge`, the branch that changes comes first. The incoming version of a path is the one before the commit.
`braid branch rollback` undoes all commits since a ref.

",
    conflict_help!()
))]
pub struct Revert {
    #[command(flatten)]
    picked: Picked,

    #[command(flatten)]
    options: MergeOptions,

    /// Commit even if nothing changes
    #[arg(long)]
    allow_empty: bool,
}

impl Revert {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let reference = self.picked.reference.within(&self.picked.branch.repository)?;
        let (MergeFields { strategy, choices, message, metadata }, landing) = self.options.split()?;
        let request = RevertRequest {
            repository: self.picked.branch.repository,
            branch: self.picked.branch.reference,
            reference,
            parent_number: self.picked.parent,
            allow_empty: self.allow_empty,
            message,
            metadata,
            strategy,
            choices,
        };
        Box::pin(landing.run(ListConflicts::Revert(request), session)).await
    }
}
