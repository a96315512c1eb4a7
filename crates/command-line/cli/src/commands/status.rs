//! `status`: the changes in a working copy.

use std::path::PathBuf;

use clap::Args;

use crate::address::{BranchAddress, SCHEME};
use crate::commands::pull_options::PullOptions;
use crate::commands::select::describe_unselected;
use crate::commands::working::{note_git_ignored, note_unfit};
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
  braid status --remote --key 'labels.csv=id'

`+` was added, `-` removed, `~` modified. With --remote, changes of the branch are shown as well, and `!` marks paths that both
changed. A file is read only if it has its old size and was touched since the last look. `braid diff` shows the changed rows too.

--remote takes the options of `braid pull`, and shows the files whose rows such a pull would combine.")]
pub struct Status {
    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Also show what changed on the branch since the last pull
    #[arg(long, short)]
    remote: bool,

    #[command(flatten)]
    options: PullOptions,
}

impl Status {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        if let Some(address) = self.folder.to_str().filter(|text| text.starts_with(SCHEME)) {
            let branch = address.splitn(5, '/').take(4).collect::<Vec<_>>().join("/");
            let branch =
                if branch.parse::<BranchAddress>().is_ok() { &branch } else { "braid://repository/branch" };
            return Err(Failure::Unfit(format!(
                "'{address}' is an address, and `status` is for the folder of a working copy: `braid diff {branch}` shows a \
                 branch's changes"
            )));
        }
        if let Some(option) = self.options.find_given().filter(|_| !self.remote) {
            return Err(Failure::Usage(format!("{option} is about the changes of the branch: add --remote")));
        }
        let mut copy = WorkingCopy::open(&self.folder, Access::Read, &mut session).await?;
        let console = session.console;
        let (changes, scan) = if self.remote {
            let decisions = Some(self.options.to_decisions(&copy, &self.folder)?);
            let (source, commit) = (copy.link.source.clone(), copy.newest().await?);
            let goal = Goal { source, commit, prefer: Prefer::Neither, decisions, operation: "pull" };
            let preview = Box::pin(copy.look_ahead(&goal, console)).await?;
            (FileChangeView::of_plan(&preview.scan.changes, &copy.index.rows, &preview.plan), preview.scan)
        } else {
            let scan = copy.scan(console).await?;
            (FileChangeView::of_changes(&scan.changes), scan)
        };
        note_unfit(&scan, console);
        for change in &changes {
            console.show(change).await?;
        }
        console.report(&StatusView::new(&copy, &changes)).await?;
        console.flush().await?;
        if let Some(unselected) = describe_unselected(&copy, &scan.changes) {
            console.warn(&unselected);
        }
        note_git_ignored(&copy, &scan.changes, console);
        Ok(Exit::Done)
    }
}
