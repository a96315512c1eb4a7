//! `commit`: committing the changes of a branch or a working copy.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::str::FromStr;

use braid_client::{CommitBranch, CommitTree};
use braid_types::{MetarangeId, Time};
use clap::Args;

use crate::address::{AddressError, BranchAddress};
use crate::arguments::{Pair, map, pair, time};
use crate::commands::working::{bring, note_unfit};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::Tally;
use crate::view::CommitLine;
use crate::working_copy::{Goal, Prefer, Text, UpdateContext, WorkingCopy};

/// Arguments of `commit`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid commit braid://lake/main -m 'January'
  braid commit braid://lake/main -m 'January' --meta job=42 --date 2026-01-31T12:00:00Z
  braid commit -m 'January'                     in a working copy: what `braid status` shows

With --tree the commit contains the given metarange, which must be in the repository's storage. The branch must then have no
uncommitted changes.

In a working copy, changed files are uploaded, and all changes become visible in one step, with the commit. Changes of the branch at
other paths are pulled; if the same paths were changed there, nothing is committed. After an interrupt, run the command again to
continue.")]
pub struct Commit {
    /// braid://repository/branch, or a working copy [default: the one that you are in]
    #[arg(value_name = "BRANCH|FOLDER", default_value = ".", hide_default_value = true)]
    place: Place,

    /// Commit message
    #[arg(long, short, allow_hyphen_values = true)]
    message: String,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Commit even if nothing changed
    #[arg(long)]
    allow_empty: bool,

    /// Commit this metarange instead of the uncommitted changes
    #[arg(long, value_name = "METARANGE_ID", conflicts_with = "allow_empty")]
    tree: Option<MetarangeId>,

    /// Commit time, such as 2026-01-31T12:00:00Z [default: now]
    #[arg(long, value_name = "TIME", value_parser = time)]
    date: Option<Time>,

    /// Number of parallel uploads from a working copy
    #[arg(long, value_name = "N", default_value = "16")]
    parallel: NonZeroUsize,
}

/// Location of the changes to commit.
#[derive(Debug, Clone)]
enum Place {
    Branch(BranchAddress),
    Folder(PathBuf),
}

impl FromStr for Place {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        match text.contains("://") {
            true => text.parse().map(Self::Branch),
            false => Ok(Self::Folder(text.into())),
        }
    }
}

impl Commit {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.place.clone() {
            Place::Branch(branch) => self.commit_branch(branch, session).await,
            Place::Folder(folder) => Box::pin(self.commit_folder(folder, session)).await,
        }
    }

    async fn commit_branch(self, branch: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
        let Self { message, allow_empty, date, tree, .. } = self;
        let (repository, branch, metadata) = (branch.repository, branch.reference, map(self.metadata));
        let commit = match tree {
            Some(metarange_id) => {
                let request = CommitTree { repository, branch, metarange_id, message, metadata, date };
                session.client.commit_tree(request).await?
            }
            None => {
                let request = CommitBranch { repository, branch, message, metadata, allow_empty, date };
                session.client.commit(request).await?
            }
        };
        session.console.report(&CommitLine::from(commit)).await?;
        Ok(Exit::Done)
    }

    async fn commit_folder(self, folder: PathBuf, mut session: Session<'_>) -> Result<Exit, Failure> {
        let about_branch = [
            ("--tree", self.tree.is_some()),
            ("--date", self.date.is_some()),
            ("--allow-empty", self.allow_empty),
        ];
        if let Some((option, _)) = about_branch.into_iter().find(|(_, given)| *given) {
            return Err(Failure::Usage(format!(
                "{option} needs the address of a branch: braid://repository/branch"
            )));
        }
        let mut copy = WorkingCopy::open(&folder, session.cache.as_deref(), &session.client).await?;
        let branch = copy.branch(&session.client).await?;
        let source = copy.link.source.clone();
        let newest = source.newest(&session.client).await?;
        if newest != copy.link.commit {
            let goal =
                Goal { source: source.clone(), commit: newest, prefer: Prefer::Neither, operation: "pull" };
            if bring(&mut copy, &goal, self.parallel, &mut session).await? != Exit::Done {
                return Ok(Exit::Partial);
            }
        }
        let scan = copy.scan(session.clock.now()).await?;
        note_unfit(&scan, session.console);
        if scan.changes.is_empty() {
            copy.drop_upload(&session.client).await;
            let message = format!("nothing to commit: '{}' matches {source}", copy.folder.display());
            return Err(Failure::Unfit(message));
        }
        let text = Text { message: self.message, metadata: map(self.metadata) };
        let Session { client, console, clock, random, .. } = &mut session;
        let means =
            UpdateContext { client, clock: &**clock, random: &**random, parallel: self.parallel.get() };
        let mut uploaded = Tally::new("uploaded");
        let commit = copy.publish(&branch, &scan.changes, text, &means, (&mut uploaded, console)).await?;
        if !uploaded.is_empty() {
            uploaded.finish(console).await?;
        }
        let goal = Goal { source, commit: commit.id, prefer: Prefer::Neither, operation: "pull" };
        let mut downloaded = Tally::new("downloaded");
        let brought = Box::pin(copy.bring(&goal, &means, &mut downloaded, console)).await;
        if !brought.is_ok_and(|brought| brought.conflicts.is_empty()) || downloaded.failed() > 0 {
            console.note("the commit succeeded, but the folder was not updated to it: run `braid pull`");
        }
        console.report(&CommitLine::from(commit)).await?;
        Ok(Exit::Done)
    }
}
