//! `select`: choosing the files that a working copy has.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;

use crate::commands::filters::{Filters, parse_pattern, warn_of_unmatched};
use crate::commands::working::{few, update_or_pull};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::Parallel;
use crate::view::SelectionView;
use crate::working_copy::{
    Access, Changes, FileSelection, Goal, Link, Prefer, SelectionRule, Source, WorkingCopy,
};

/// Arguments of `select`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid select                                  show the selection
  braid select --exclude '*' --include labels/
  braid select --add images/cats/
  braid select --all

Files that enter the selection are downloaded. Those that leave it are deleted from the folder, and stay on the branch. If one of them
has changes, nothing is done. Patterns work as for `braid get`, and start at the top of the working copy. --exclude and --include
replace the whole selection.")]
pub struct Select {
    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    #[command(flatten)]
    filters: Filters,

    /// Select the files that match a pattern too (repeatable)
    #[arg(
        long, value_name = "PATTERN", value_parser = parse_pattern, allow_hyphen_values = true,
        conflicts_with_all = ["exclude", "include"]
    )]
    add: Vec<String>,

    /// Select all files
    #[arg(long, conflicts_with_all = ["exclude", "include", "add"])]
    all: bool,

    /// Replace or delete your changed files that enter or leave the selection
    #[arg(long, short)]
    force: bool,

    /// Keep those files instead, as your changes
    #[arg(long, conflicts_with = "force")]
    keep: bool,

    /// Show what would be downloaded and deleted, and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    parallel: Parallel,
}

impl Select {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        if self.filters.is_empty() && self.add.is_empty() && !self.all {
            if self.force || self.keep || self.dry_run {
                let message =
                    "--force, --keep and --dry-run need a new selection: give --exclude, --add or --all";
                return Err(Failure::Usage(message.to_owned()));
            }
            let (_, link) = Link::find(&self.folder)?;
            session.console.show(&SelectionView::new(&link.source.selection)).await?;
            return Ok(Exit::Done);
        }
        let mut copy =
            WorkingCopy::open(&self.folder, Access::unless_dry(self.dry_run), &mut session).await?;
        let selection = self.build_selection(&copy.link.source.selection)?;
        let is_new = selection != copy.link.source.selection;
        let prefer = match (self.force, self.keep) {
            (true, _) => Prefer::Target,
            (false, true) => Prefer::Folder,
            (false, false) => Prefer::Neither,
        };
        let source = Source { selection: selection.clone(), ..copy.link.source.clone() };
        let commit = copy.index.toward.unwrap_or(copy.link.commit);
        let goal = Goal { source, commit, prefer, decisions: None, operation: "select" };
        let exit =
            Box::pin(update_or_pull(&mut copy, goal, self.parallel, self.dry_run, session.console)).await?;
        if is_new {
            warn_of_unmatched(selection.list_unmatched(), session.console);
        }
        Ok(exit)
    }

    fn build_selection(&self, old: &FileSelection) -> Result<FileSelection, Failure> {
        let mut rules = SelectionRule::list(self.filters.filter());
        if !self.add.is_empty() {
            rules = old.rules().unwrap_or_default().to_vec();
            if rules.is_empty() {
                let message =
                    "all files are selected already: `--exclude '*' --include PATTERN` selects only some";
                return Err(Failure::Unfit(message.to_owned()));
            }
            rules.extend(self.add.iter().cloned().map(SelectionRule::Include));
        }
        FileSelection::new(rules).map_err(Failure::Usage)
    }
}

/// Returns a clause about the changes outside the selection, if there are any. No commit may have them: the folder does not know
/// which objects they would replace or delete.
pub(super) fn describe_unselected(copy: &WorkingCopy, changes: &Changes) -> Option<String> {
    let selection = &copy.link.source.selection;
    let outside: BTreeSet<String> =
        changes.keys().filter(|path| !selection.contains(path)).cloned().collect();
    Some(format!(
        "files outside the selection cannot be committed: {}. `braid select --add PATH` selects one, and .braidignore leaves it out",
        few(&outside)?
    ))
}
