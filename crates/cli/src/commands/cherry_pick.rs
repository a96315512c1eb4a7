//! `cherry-pick`: applying the changes of a commit to a branch.

use braid_client::{CherryPick as CherryPickRequest, CherryPickWithOptions, ListConflicts, PickOptions};
use clap::Args;

use super::conflicts::{ConflictOptions, conflict_help};
use super::merge::landing::Landing;
use crate::arguments::{Pair, Picked, pair};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;

/// Arguments of `cherry-pick`.
#[derive(Debug, Args)]
#[command(after_help = concat!(
    "Examples:
  braid cherry-pick braid://lake/release experiment~1
  braid cherry-pick braid://lake/release 3f2a91c0 --parent 1
  braid cherry-pick braid://lake/release experiment --take theirs:models/

Unlike in `braid merge`, the branch that changes comes first. The incoming version of a path is the commit's.

",
    conflict_help!()
))]
pub struct CherryPick {
    #[command(flatten)]
    picked: Picked,

    #[command(flatten)]
    conflicts: ConflictOptions,

    #[command(flatten)]
    landing: Landing,

    /// Commit message [default: that of the picked commit]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable), in addition to the picked commit's
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Commit even if nothing changes
    #[arg(long)]
    allow_empty: bool,
}

impl CherryPick {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let reference = self.picked.reference.within(&self.picked.branch.repository)?;
        let metadata = self.conflicts.metadata(self.metadata);
        let (strategy, choices) = self.conflicts.into_parts();
        let pick = CherryPickRequest {
            repository: self.picked.branch.repository,
            branch: self.picked.branch.reference,
            reference,
            parent_number: self.picked.parent,
            message: self.message,
            metadata,
        };
        let options = PickOptions { strategy, choices, allow_empty: self.allow_empty };
        let request = CherryPickWithOptions { pick, options };
        Box::pin(self.landing.run(ListConflicts::CherryPick(request), session)).await
    }
}
