//! `revert`: undoing a commit in a new one.

use braid_client::{ListConflicts, PickOptions, Revert as RevertRequest, RevertWithOptions};
use clap::Args;

use super::conflicts::{ConflictOptions, conflict_help};
use super::merge::landing::Landing;
use crate::arguments::{Pair, Picked, pair};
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
    conflicts: ConflictOptions,

    #[command(flatten)]
    landing: Landing,

    /// Commit message [default: written by the server]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Commit even if nothing changes
    #[arg(long)]
    allow_empty: bool,
}

impl Revert {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let reference = self.picked.reference.within(&self.picked.branch.repository)?;
        let metadata = self.conflicts.metadata(self.metadata);
        let (strategy, choices) = self.conflicts.into_parts();
        let allow_empty = self.allow_empty;
        let revert = RevertRequest {
            repository: self.picked.branch.repository,
            branch: self.picked.branch.reference,
            reference,
            parent_number: self.picked.parent,
            allow_empty,
            message: self.message,
            metadata,
        };
        let request = RevertWithOptions { revert, options: PickOptions { strategy, choices, allow_empty } };
        Box::pin(self.landing.run(ListConflicts::Revert(request), session)).await
    }
}
