//! `merge`: merging a ref into a branch.

pub(super) mod landing;
pub(super) mod options;

use braid_client::{HeadChange, ListConflicts, Merge as MergeRequest, Promote};
use braid_types::ObjectPath;
use clap::Args;

use self::options::{MergeFields, MergeOptions};
use super::conflicts::conflict_help;
use crate::address::{NamedBranch, RefAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;

/// Arguments of `merge`.
#[derive(Debug, Args)]
#[command(after_help = concat!(
    "Examples:
  braid merge braid://lake/experiment main
  braid merge braid://lake/experiment braid://lake/main
  braid merge braid://lake/experiment main --strategy source-wins -m 'Take all of it'
  braid merge braid://lake/experiment main --take theirs:models/ --take 'ours:**/*.csv'
  braid merge braid://lake/experiment main --strategy source-wins --dry-run
  braid merge braid://lake/experiment main --expect-source 3f2a91c0
  braid merge braid://lake/experiment main --only models/
  braid merge experiment                        in a working copy: into its branch

--dry-run lists what the merge would add, change and remove, and prints the options that make it fail if either ref moves meanwhile.

",
    conflict_help!()
))]
pub struct Merge {
    /// Ref to merge: braid://repository/ref
    source: RefAddress,

    /// Branch of the same repository to merge into
    branch: NamedBranch,

    #[command(flatten)]
    options: MergeOptions,

    /// Create a commit without the source as a parent
    #[arg(long)]
    squash: bool,

    /// Take only this directory or object, exactly as the source has it; the branch's own files there are replaced or deleted
    #[arg(long, value_name = "PATH", value_parser = path, allow_hyphen_values = true, conflicts_with_all = ["strategy", "take", "tables", "squash"])]
    only: Option<ObjectPath>,

    /// Merge even if the source has no changes
    #[arg(long)]
    allow_empty: bool,
}

fn path(text: &str) -> Result<ObjectPath, braid_types::Error> {
    ObjectPath::new(text)
}

impl Merge {
    pub(crate) fn is_promotion(&self) -> bool {
        self.only.is_some()
    }

    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let destination = self.branch.within(&self.source.repository)?;
        let (MergeFields { strategy, choices, message, metadata }, landing) = self.options.split();
        if let Some(path) = self.only {
            let RefAddress { repository, reference, .. } = self.source;
            let mut request = Promote::new(repository.clone(), reference.clone(), destination, path);
            (request.message, request.metadata, request.allow_empty) = (message, metadata, self.allow_empty);
            return Box::pin(landing.publish(HeadChange::Promote(request), repository, &reference, session))
                .await;
        }
        let request = MergeRequest {
            repository: self.source.repository,
            source: self.source.reference,
            destination,
            strategy,
            choices,
            message,
            metadata,
            squash: self.squash,
            allow_empty: self.allow_empty,
        };
        Box::pin(landing.run(ListConflicts::Merge(request), session)).await
    }
}
