//! `status`: the changes in a working copy.

use std::path::PathBuf;

use clap::Args;

use crate::commands::working::note_unfit;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{FileChangeView, StatusView};
use crate::working_copy::{Access, Goal, Prefer, WorkingCopy};

/// Arguments of `status`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid status
  braid status data --remote

`+` was added, `-` removed, `~` modified. With --remote, changes of the branch are shown as well, and `!` marks paths that both
changed. A file is read only if it has its old size and was touched since the last look.")]
pub struct Status {
    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Also show what changed on the branch since the last pull
    #[arg(long, short)]
    remote: bool,
}

impl Status {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let mut copy = WorkingCopy::open(&self.folder, Access::Read, &mut session).await?;
        let console = session.console;
        let changes = if self.remote {
            let (source, commit) = (copy.link.source.clone(), copy.newest().await?);
            let goal = Goal { source, commit, prefer: Prefer::Neither, operation: "pull" };
            let preview = Box::pin(copy.look_ahead(&goal, console)).await?;
            note_unfit(&preview.scan, console);
            FileChangeView::of_plan(&preview.scan.changes, &copy.index.rows, &preview.plan)
        } else {
            let scan = copy.scan(console).await?;
            note_unfit(&scan, console);
            FileChangeView::of_changes(&scan.changes)
        };
        for change in &changes {
            console.show(change).await?;
        }
        console.report(&StatusView::new(&copy, &changes)).await?;
        Ok(Exit::Done)
    }
}
