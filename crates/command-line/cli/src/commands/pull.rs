//! `pull`: updating a working copy from its branch.

use std::path::PathBuf;

use clap::Args;

use crate::commands::pull_options::PullOptions;
use crate::commands::working::update;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::Parallel;
use crate::working_copy::{Access, Goal, Prefer, WorkingCopy};

/// Arguments of `pull`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid pull
  braid pull data --dry-run
  braid pull data --force
  braid pull --key 'labels.csv=id'
  braid pull --key 'labels.csv=id' --take-row 'ours:labels.csv#row=7#column=label'

Your own changes stay, and so do ignored files. Where the branch changed the same paths, they are listed and nothing is done. Say then
whose change counts there: with --force the branch's files replace yours, with --keep yours stay and the next commit has them.

With --key, the rows of a CSV, TSV or JSON Lines file that both changed are combined, and the result is a change for your next commit.
Its conflicts are listed by key and column, each with the --take-row that resolves it: `ours` is your file, `theirs` is the branch's.
--keep and --force resolve the others, and keep all other changes of both. With --key, only --take takes such a file whole, even
if no key matches it. The patterns of --key and --take start at FOLDER.")]
pub struct Pull {
    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Replace your changes where the branch changed the same paths
    #[arg(long, short)]
    force: bool,

    /// Keep your changes there instead: the next commit replaces those of the branch
    #[arg(long, conflicts_with = "force")]
    keep: bool,

    #[command(flatten)]
    options: PullOptions,

    /// Show what would be downloaded, deleted and merged, and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    parallel: Parallel,
}

impl Pull {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let mut copy =
            WorkingCopy::open(&self.folder, Access::unless_dry(self.dry_run), &mut session).await?;
        let prefer = match (self.force, self.keep) {
            (true, _) => Prefer::Target,
            (false, true) => Prefer::Folder,
            (false, false) => Prefer::Neither,
        };
        let decisions = Some(self.options.to_decisions(&copy, &self.folder)?);
        let commit = copy.newest().await?;
        let goal = Goal { source: copy.link.source.clone(), commit, prefer, decisions, operation: "pull" };
        update(&mut copy, &goal, self.parallel, self.dry_run, session.console).await
    }
}
