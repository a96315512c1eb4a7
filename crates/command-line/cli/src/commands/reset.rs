//! `reset`: putting files of a working copy back.

use std::path::PathBuf;

use clap::Args;

use crate::address::NamedRef;
use crate::commands::working::{show_conflicts, show_plan};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{Parallel, Tally};
use crate::working_copy::{Access, Paths, Source, WorkingCopy, folder_around, is_gone};

/// Arguments of `reset`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid reset a.csv
  braid reset images/ --dry-run
  braid reset a.csv --from v1.0

Modified and deleted files become as they were at the last pull or commit: your changes to them are lost. New files stay. With --from,
the files get the data that they have there, and the next commit contains it.

This changes only files on your disk. `braid branch reset` discards the changes of a branch on the server.")]
pub struct Reset {
    /// Files or folders in a working copy
    #[arg(value_name = "PATH", required = true)]
    paths: Vec<PathBuf>,

    /// Take the files from this branch, tag or commit
    #[arg(long, value_name = "REF")]
    from: Option<NamedRef>,

    /// Show what would be downloaded, and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    parallel: Parallel,
}

impl Reset {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let access = Access::unless_dry(self.dry_run);
        let mut copy = WorkingCopy::open(folder_around(&self.paths[0]), access, &mut session).await?;
        if let Some(way_out) = copy.way_out().filter(|_| copy.is_unfinished()) {
            return Err(Failure::Unfit(way_out));
        }
        let (paths, console) = (Paths::new(&copy.folder, self.paths)?, session.console);
        let commit = match self.from {
            Some(named) => {
                let reference = named.beside(&copy.link.source.repository, &copy.link.source.prefix)?;
                Source { reference, ..copy.link.source.clone() }.newest(&session.client).await?
            }
            None => copy.link.commit,
        };
        let preview = Box::pin(copy.look_back(&commit, &paths, console)).await?;
        if let Some(paths) = show_conflicts(&preview.plan, console).await? {
            return Err(Failure::Unfit(format!(
                "nothing was put back: move away what is in the way: {paths}"
            )));
        }
        if self.dry_run {
            return show_plan(&copy, &preview, console).await;
        }
        let mut tally = Tally::new("downloaded");
        match Box::pin(copy.put_back(commit, &preview, self.parallel, &mut tally, console)).await {
            Err(Failure::Service(error)) if is_gone(&error) && commit == copy.link.commit => {
                Err(Failure::Unfit(format!(
                    "{error}. `braid pull --keep` moves the folder to a commit that exists"
                )))
            }
            Err(failure) => Err(failure),
            Ok(()) => tally.finish(console).await,
        }
    }
}
