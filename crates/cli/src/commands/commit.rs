//! `commit`: committing the changes of a branch or a working copy.

mod folder;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::str::FromStr;

use braid_client::{CommitBranch, CommitPaths, CommitTree, DiffBranch, DiffItem};
use braid_types::{Code, Error, MetarangeId, PathPrefix, Time};
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use futures::TryStreamExt;

use crate::address::{AddressError, BranchAddress};
use crate::arguments::{Pair, map, pair, time};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{ChangeView, CommitLine};

/// Arguments of `commit`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid commit braid://lake/main -m 'January'
  braid commit braid://lake/main -m 'January' --meta job=42 --date 2026-01-31T12:00:00Z
  braid commit -m 'January'                     in a working copy: what `braid status` shows
  braid commit -m 'January' -- a.csv images/    only the changes at these paths
  braid commit braid://lake/main -m 'January' --dry-run -- 2026/01/

Each path after `--` stands for a file or a directory; changes elsewhere stay uncommitted. On a branch, paths start at the top of the
repository. In a working copy they start at FOLDER, or at the current folder.

With --tree the commit contains the given metarange, which must be in the repository's storage. The branch must then have no
uncommitted changes.

In a working copy, changed files are uploaded, and all changes become visible in one step, with the commit. Changes of the branch at
other paths are pulled; if the same paths were changed there, nothing is committed. After an interrupt, run the command again to
continue.")]
pub struct Commit {
    /// braid://repository/branch, or a working copy [default: the one that you are in]
    #[arg(value_name = "BRANCH|FOLDER")]
    place: Option<Place>,

    /// Commit only the changes at or below these paths
    #[arg(last = true, value_name = "PATH", conflicts_with = "tree", value_parser = NonEmptyStringValueParser::new())]
    paths: Vec<String>,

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

    /// Show what would be committed, and change nothing
    #[arg(long, conflicts_with = "tree")]
    dry_run: bool,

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
    pub(crate) async fn run(mut self, session: Session<'_>) -> Result<Exit, Failure> {
        // `--` may also just end the options.
        if let (None, [only]) = (&self.place, self.paths.as_slice())
            && only.contains("://")
        {
            self.place = Some(only.parse().map_err(|error: AddressError| Failure::Usage(error.to_string()))?);
            self.paths.clear();
        }
        match self.place.take() {
            Some(Place::Branch(branch)) if self.dry_run => self.show_branch(branch, session).await,
            Some(Place::Branch(branch)) => self.commit_branch(branch, session).await,
            Some(Place::Folder(folder)) => Box::pin(self.commit_folder(Some(&folder), session)).await,
            None => Box::pin(self.commit_folder(None, session)).await,
        }
    }

    async fn commit_branch(self, branch: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
        let paths = self.paths.iter().map(PathPrefix::new).collect::<Result<Vec<_>, _>>()?;
        let Self { message, allow_empty, date, tree, .. } = self;
        let (repository, branch, metadata) = (branch.repository, branch.reference, map(self.metadata));
        let commit = match tree {
            Some(metarange_id) => {
                let request = CommitTree { repository, branch, metarange_id, message, metadata, date };
                session.client.commit_tree(request).await?
            }
            None => {
                let commit = CommitBranch { repository, branch, message, metadata, allow_empty, date };
                match paths.is_empty() {
                    true => session.client.commit(commit).await?,
                    false => session.client.commit_paths(CommitPaths::new(commit, paths)).await?,
                }
            }
        };
        session.console.report(&CommitLine::from(commit)).await?;
        Ok(Exit::Done)
    }

    /// Shows the uncommitted changes that a commit of the branch would take.
    async fn show_branch(self, address: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
        let (repository, branch) = (address.repository, address.reference);
        let prefix = PathPrefix::default();
        let request = DiffBranch { repository, branch: branch.clone(), prefix, delimiter: None, after: None };
        let (mut changes, mut is_empty) = (session.client.diff_branch(request), true);
        while let Some(change) = changes.try_next().await? {
            let DiffItem::Entry(entry) = &change else { continue };
            if self.paths.is_empty() || self.paths.iter().any(|named| names(named, entry.path.as_str())) {
                session.console.show(&ChangeView::from(change)).await?;
                is_empty = false;
            }
        }
        if is_empty && !self.allow_empty {
            let message = format!("nothing to commit on branch '{branch}'");
            return Err(Error::new(Code::NothingToCommit, branch.as_str(), message).into());
        }
        Ok(Exit::Done)
    }
}

/// Returns whether `named` is the object at `path`, or a directory above it.
fn names(named: &str, path: &str) -> bool {
    path.strip_prefix(named)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/') || named.ends_with('/'))
}
