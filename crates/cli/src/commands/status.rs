//! `status`: the changes in a working copy.

use std::path::PathBuf;

use clap::Args;

use crate::commands::working::note_unfit;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{FileChangeView, StatusView};
use crate::working_copy::{Prefer, WorkingCopy};

/// Arguments of `status`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid status
  braid status data --remote

`+` was added, `-` removed, `~` modified. With --remote, changes of the branch are shown as well, and `!` marks paths that both
changed. Files are compared by size and time, and read only where these do not tell.")]
pub struct Status {
    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Also show what changed on the branch since the last pull
    #[arg(long, short)]
    remote: bool,
}

impl Status {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let Session { client, console, clock, cache, .. } = session;
        let mut copy = WorkingCopy::open(&self.folder, cache.as_deref(), &client).await?;
        let now = clock.now();
        let scan = copy.scan(now).await?;
        note_unfit(&scan, console);
        let changes = if self.remote {
            let commit = copy.link.source.newest(&client).await?;
            let source = copy.link.source.clone();
            let outlook =
                copy.look_ahead(&source, &commit, Prefer::Neither, &scan.changes, &client, now).await?;
            FileChangeView::of_plan(&scan.changes, &copy.index.rows, &outlook.plan)
        } else {
            FileChangeView::of_changes(&scan.changes)
        };
        for change in &changes {
            console.show(change).await?;
        }
        console.report(&StatusView::new(&copy.link, &changes)).await?;
        Ok(Exit::Done)
    }
}
