//! `cherry-pick`: applying the changes of a commit to a branch.

use braid_client::{CherryPick as CherryPickRequest, ListConflicts};
use clap::Args;

use super::conflicts::conflict_help;
use super::merge::{MergeFields, MergeOptions};
use crate::arguments::Picked;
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
#[command(
    mut_arg("message", |arg| arg.help("Commit message [default: that of the picked commit]")),
    mut_arg("metadata", |arg| arg.help("Metadata as key=value (repeatable), in addition to the picked commit's"))
)]
pub struct CherryPick {
    #[command(flatten)]
    picked: Picked,

    #[command(flatten)]
    options: MergeOptions,

    /// Commit even if nothing changes
    #[arg(long)]
    allow_empty: bool,
}

impl CherryPick {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let reference = self.picked.reference.within(&self.picked.branch.repository)?;
        let (MergeFields { strategy, choices, message, metadata }, landing) = self.options.split()?;
        let request = CherryPickRequest {
            repository: self.picked.branch.repository,
            branch: self.picked.branch.reference,
            reference,
            parent_number: self.picked.parent,
            message,
            metadata,
            allow_empty: self.allow_empty,
            strategy,
            choices,
        };
        Box::pin(landing.run(ListConflicts::CherryPick(request), session)).await
    }
}
