//! `commit`: committing the changes of a branch or a working copy.

pub(super) mod expected;
mod folder;
pub(super) mod job;

use std::path::PathBuf;
use std::str::FromStr;

use braid_client::{
    Client, CommitBranch, CommitInfo, CommitPaths, CommitTree, DiffBranch, DiffItem, GetChangesDigest,
    HeadChange, Publish,
};
use braid_types::{Code, Error, MetarangeId, PathPrefix, Time};
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use futures::TryStreamExt;

use self::expected::{CommitName, Digest, Expectation};
use super::pull_options::PullOptions;
use super::uncommitted::warn_of_split_moves;
use crate::address::{AddressError, BranchAddress};
use crate::arguments::{Pair, map, pair, time};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::OutputFormat;
use crate::session::Session;
use crate::transfer::Parallel;
use crate::view::{ChangeView, CommitLine};

/// Arguments of `commit`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid commit braid://lake/main -m 'January'
  braid commit braid://lake/main -m 'January' --meta job=42 --date 2026-01-31T12:00:00Z
  braid commit -m 'January'                     in a working copy: what `braid status` shows
  braid commit -m 'January' -- a.csv images/    only the changes at these paths
  braid commit -m 'January' --key 'a.csv=id'    combine your rows with those of the branch
  braid commit braid://lake/main -m 'January' --dry-run -- 2026/01/
  braid commit braid://lake/main -m 'January' --expect-head 3f2a91c0

Each path after `--` stands for a file or a directory; changes elsewhere stay uncommitted. On a branch, paths start at the top of the
repository. In a working copy they start at FOLDER, or at the current folder.

A commit of a branch takes what anyone has staged there, except changes that you may not make. With --expect-changes it fails unless that
is what you have seen: --dry-run prints the digest with the changes, and `braid diff BRANCH --digest` prints it alone.

A long commit of a branch shows its progress. Ctrl-C cancels it, and the changes stay uncommitted.

With --tree the commit contains the given metarange, which must be in the repository's storage. The branch must then have no
uncommitted changes.

In a working copy, changed files are uploaded, and all changes become visible in one step, with the commit. Changes of the branch at
other paths are pulled; if the same paths were changed there, nothing is committed, unless --key, --take or another option of
`braid pull` decides about them: `ours` is your file, `theirs` is the branch's. After an interrupt, run the command again to
continue. `.braidignore` leaves new files out, and `.gitignore` does not: its matches are named first, and on a terminal you are asked,
unless the folder has a `.braidignore`.")]
pub struct Commit {
    /// braid://repository/branch, or a working copy [default: the one that you are in]
    #[arg(value_name = "BRANCH|FOLDER")]
    place: Option<CommitTarget>,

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

    /// Fail unless the branch is at this commit
    #[arg(long, value_name = "COMMIT", conflicts_with_all = ["tree", "dry_run"])]
    expect_head: Option<CommitName>,

    /// Fail unless the changes to commit have this digest
    #[arg(long, value_name = "DIGEST", conflicts_with_all = ["tree", "dry_run"])]
    expect_changes: Option<Digest>,

    /// Show what would be committed, and change nothing
    #[arg(long, conflicts_with = "tree")]
    dry_run: bool,

    #[command(flatten)]
    pull: PullOptions,

    #[command(flatten)]
    parallel: Parallel,
}

/// Location of the changes to commit.
#[derive(Debug, Clone)]
enum CommitTarget {
    Branch(BranchAddress),
    Folder(PathBuf),
}

impl FromStr for CommitTarget {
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
        if let (Some(CommitTarget::Branch(_)), Some(option)) = (&self.place, self.pull.find_given()) {
            return Err(Failure::Usage(format!(
                "{option} is for a working copy, which pulls before it commits: a commit of a branch merges nothing"
            )));
        }
        match self.place.take() {
            Some(CommitTarget::Branch(branch)) if self.dry_run => self.show_branch(branch, session).await,
            Some(CommitTarget::Branch(branch)) => self.commit_branch(branch, session).await,
            Some(CommitTarget::Folder(folder)) => Box::pin(self.commit_folder(Some(&folder), session)).await,
            None => Box::pin(self.commit_folder(None, session)).await,
        }
    }

    async fn commit_branch(self, address: BranchAddress, mut session: Session<'_>) -> Result<Exit, Failure> {
        let paths = self.prefixes()?;
        if !paths.is_empty() {
            let is_taken = |path: &str| paths.iter().any(|named| names(named.as_str(), path));
            Box::pin(warn_of_split_moves(&mut session, (&address.repository, &address.reference), is_taken))
                .await;
        }
        let Self { message, allow_empty, date, tree, expect_head, expect_changes, .. } = self;
        let expectation = Expectation { head: expect_head, source: None, changes: expect_changes };
        let (repository, branch, metadata) =
            (address.repository.clone(), address.reference.clone(), map(self.metadata));
        let commit = match tree {
            Some(metarange_id) => {
                let request = CommitTree { repository, branch, metarange_id, message, metadata, date };
                session.client.commit_tree(request).await?
            }
            None => {
                let commit = CommitBranch { repository, branch, message, metadata, allow_empty, date };
                let commit = Box::pin(commit_changes(commit, paths, &expectation, &session.client));
                job::with_progress(
                    commit,
                    &address,
                    (&session.client, &session.on_interrupt),
                    session.console,
                )
                .await?
            }
        };
        session.console.report(&CommitLine::from(commit).on(&address.repository, &address.reference)).await?;
        Ok(Exit::Done)
    }

    fn prefixes(&self) -> Result<Vec<PathPrefix>, Error> {
        self.paths.iter().map(PathPrefix::new).collect()
    }

    /// Returns the digest for the note of a dry run; `None` if notes are omitted.
    async fn digest(&self, address: &BranchAddress, session: &Session<'_>) -> Result<Option<String>, Error> {
        if session.console.quiet || session.console.format != OutputFormat::Text {
            return Ok(None);
        }
        let mut request = GetChangesDigest::new(address.repository.clone(), address.reference.clone());
        request.paths = self.prefixes()?;
        Ok(session.client.get_changes_digest(request).await?.digest)
    }

    /// Shows the uncommitted changes that a commit of the branch would take.
    async fn show_branch(self, address: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
        // Asked first: if the changes become others before the listing, a commit that expects it is refused.
        let digest = Box::pin(self.digest(&address, &session)).await?;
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
        if let Some(digest) = digest {
            session.console.note(format_args!(
                "to commit exactly this, replace --dry-run with --expect-changes {digest}"
            ));
        }
        Ok(Exit::Done)
    }
}

/// Commits the uncommitted changes at `paths`, or all if there are no paths.
async fn commit_changes(
    commit: CommitBranch,
    paths: Vec<PathPrefix>,
    expectation: &Expectation,
    client: &Client,
) -> Result<CommitInfo, Error> {
    if expectation.is_empty() {
        return match paths.is_empty() {
            true => client.commit(commit).await,
            false => client.commit_paths(CommitPaths::new(commit, paths)).await,
        };
    }
    let expected = expectation.resolve(client, &commit.repository).await?;
    let change = match paths.is_empty() {
        true => HeadChange::Commit(commit),
        false => HeadChange::CommitPaths(CommitPaths::new(commit, paths)),
    };
    client.publish(Publish::new(change, expected)).await
}

/// Returns whether `named` is the object at `path`, or a directory above it.
fn names(named: &str, path: &str) -> bool {
    path.strip_prefix(named)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/') || named.ends_with('/'))
}
