//! `checkout`: switching a working copy to another ref.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;

use crate::address::NamedRef;
use crate::commands::working::update;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::working_copy::{Access, Goal, Prefer, Source, WorkingCopy};

/// Arguments of `checkout`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid checkout experiment
  braid checkout v1.0 data
  braid checkout main --force                   on main: undo all changes to files that it has

Your own changes stay, and can be committed to the other branch. Where they would be lost, they are listed and nothing is done.
A folder on a tag or a commit takes no commits; `braid checkout BRANCH` brings it back. `braid reset` puts back single files.")]
pub struct Checkout {
    /// Branch, tag or commit of the same repository
    #[arg(value_name = "REF")]
    reference: NamedRef,

    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Discard your changes to files that the ref has; new files are kept
    #[arg(long, short)]
    force: bool,

    /// Show what would be downloaded and deleted, and change nothing
    #[arg(long)]
    dry_run: bool,

    /// Number of parallel downloads
    #[arg(long, value_name = "N", default_value = "16")]
    parallel: NonZeroUsize,
}

impl Checkout {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let mut copy =
            WorkingCopy::open(&self.folder, Access::unless_dry(self.dry_run), &mut session).await?;
        let prefer = if self.force { Prefer::TargetEverywhere } else { Prefer::Neither };
        let reference = self.reference.beside(&copy.link.source.repository, &copy.link.source.prefix)?;
        let source = Source { reference, ..copy.link.source.clone() };
        let commit = source.newest(&session.client).await?;
        let goal = Goal { source, commit, prefer, operation: "checkout" };
        update(&mut copy, &goal, self.parallel, self.dry_run, session.console).await
    }
}
