//! `clone`: creating a working copy of a directory.

use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::{fs, io};

use braid_client::{Client, DiffBranch};
use braid_types::{BranchName, Code, ObjectPath, PathPrefix, RefExpression, RepositoryName, View};
use clap::Args;
use futures::StreamExt;

use crate::address::{AddressError, RepositoryAddress, TreeAddress, directory};
use crate::commands::filters::{Filters, warn_of_unmatched};
use crate::commands::working::update_or_pull;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{Parallel, refuse_own};
use crate::working_copy::{
    Access, CLONE, FileSelection, Goal, Link, Prefer, SelectionRule, Source, WorkingCopy,
};

/// Arguments of `clone`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid clone braid://lake                      the default branch
  braid clone braid://lake/main/data/
  braid clone braid://lake/main/data/ here
  braid clone braid://lake/v1.0 release
  braid clone braid://lake --exclude '*' --include labels/

The folder becomes a working copy: `braid status` shows what was changed in it, `braid commit` commits that, `braid pull` brings
it up to the branch. It gets the committed state. `lakectl local` works on the same folder. After an interrupt, the same command
goes on. `braid init` is for a folder that has files already.

With --exclude and --include, which work as for `braid get`, the folder gets only some files. Its commits never delete the others, and
`braid select` changes the selection. `lakectl local` refuses such a folder.")]
pub struct Clone {
    /// braid://repository, which may go on with /ref and /directory/
    source: Remote,

    /// Folder to create; an existing one must be empty [default: the directory's name, or the repository's]
    folder: Option<PathBuf>,

    #[command(flatten)]
    filters: Filters,

    #[command(flatten)]
    parallel: Parallel,
}

/// What a folder is to follow.
#[derive(Debug, Clone)]
pub(super) enum Remote {
    /// The whole default branch.
    Repository(RepositoryName),
    Directory(TreeAddress),
}

impl FromStr for Remote {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        match text.parse() {
            Ok(RepositoryAddress(name)) if text.contains("://") => Ok(Self::Repository(name)),
            Ok(_) | Err(AddressError::MoreThanRepository { .. }) => text.parse().map(Self::Directory),
            Err(error) => Err(error),
        }
    }
}

impl Clone {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let mut source = match &self.source {
            Remote::Directory(address) => source_at(address, &session.client).await?,
            Remote::Repository(name) => {
                let branch = session.client.get_repository(name).await?.default_branch;
                let reference = RefExpression::parse(branch.as_str())?;
                Source {
                    repository: name.clone(),
                    reference,
                    prefix: PathPrefix::default(),
                    selection: FileSelection::default(),
                }
            }
        };
        if !self.filters.is_empty() {
            source.selection =
                FileSelection::new(SelectionRule::list(self.filters.filter())).map_err(Failure::Usage)?;
        }
        let folder = self.folder.clone().unwrap_or_else(|| default_folder(&source));
        refuse_own(&folder, "keep a working copy in")?;
        let mut copy = match is_unfinished(&folder, &source)? {
            true => WorkingCopy::open(&folder, Access::Write, &mut session).await?,
            false => {
                let commit = source.newest(&session.client).await?;
                let link = Link { source: source.clone(), commit, unfinished: CLONE.to_owned() };
                WorkingCopy::create(make_folder(&folder)?, link, &mut session).await?
            }
        };
        note_uncommitted(&source, &session.client, session.console).await;
        let commit = copy.index.toward.unwrap_or(copy.link.commit);
        let goal = Goal {
            source: source.clone(),
            commit,
            prefer: Prefer::Neither,
            decisions: None,
            operation: CLONE,
        };
        let exit = Box::pin(update_or_pull(&mut copy, goal, self.parallel, false, session.console)).await?;
        warn_of_unmatched(source.selection.list_unmatched(), session.console);
        if exit == Exit::Done && copy.index.rows.is_empty() {
            let files = if source.selection.is_partial() { "selected files" } else { "files" };
            session
                .console
                .note(format_args!("the folder is empty: no {files} are committed under {source}"));
        }
        Ok(exit)
    }
}

/// Returns the source that a folder will follow. Fails if the path names an object.
pub(super) async fn source_at(source: &TreeAddress, client: &Client) -> Result<Source, Failure> {
    let TreeAddress { repository, reference, path } = source.clone();
    if reference.view() == View::Staged {
        return Err(Failure::Usage(format!(
            "'{reference}' names uncommitted changes, and a working copy follows commits: give '{}'",
            reference.base()
        )));
    }
    let prefix = directory(&path)?;
    if prefix != path {
        let object = ObjectPath::existing(path.as_str())?;
        match client.stat_object(&repository, &reference, &object).await {
            // Permissions that begin at a directory do not cover an object of its name.
            Err(error) if matches!(error.code(), Code::ObjectNotFound | Code::PermissionDenied) => {}
            Err(error) => return Err(error.into()),
            Ok(_) => {
                return Err(Failure::Unfit(format!("'{source}' is an object: `braid get` downloads it")));
            }
        }
    }
    Ok(Source { repository, reference, prefix, selection: FileSelection::default() })
}

/// Returns the name of the directory, or of the repository when cloning its root.
fn default_folder(source: &Source) -> PathBuf {
    let name = source.prefix.as_str().trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    match name {
        "" | "." | ".." => PathBuf::from(source.repository.as_str()),
        name => PathBuf::from(name),
    }
}

/// Returns whether `folder` is an unfinished clone of `source`. Fails if it holds anything else.
fn is_unfinished(folder: &Path, source: &Source) -> Result<bool, Failure> {
    let shown = folder.display();
    let is_empty = match fs::read_dir(folder) {
        Ok(mut entries) => entries.next().is_none(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => true,
        Err(error) => return Err(Failure::local(format!("clone to '{shown}'"))(error)),
    };
    if is_empty {
        return Ok(false);
    }
    match Link::read(folder)? {
        Some(link) if link.unfinished == CLONE && link.source == *source => Ok(true),
        Some(Link { source: old, .. }) if old.selection != source.selection => Err(Failure::Unfit(format!(
            "'{shown}' is already a working copy of {old}, with {}: `braid select {shown}` changes that",
            old.selection
        ))),
        Some(link) => Err(Failure::Unfit(format!(
            "'{shown}' is already a working copy of {}: `braid pull {shown}` updates it",
            link.source
        ))),
        None => Err(Failure::Unfit(format!(
            "folder '{shown}' is not empty: choose another one, or keep its files with `braid init`"
        ))),
    }
}

/// Creates the folder and returns its canonical path. It must not be inside another working copy, which would
/// lose the files that it has at that path.
fn make_folder(folder: &Path) -> Result<PathBuf, Failure> {
    let shown = folder.display();
    let absolute = std::path::absolute(folder).map_err(Failure::local(format!("create folder '{shown}'")))?;
    let there = absolute.ancestors().find(|above| above.exists()).unwrap_or(Path::new("/"));
    if let Ok((outer, _)) = Link::find(there) {
        return Err(Failure::Unfit(format!(
            "'{shown}' is inside the working copy '{}': choose a folder outside it",
            outer.display()
        )));
    }
    fs::create_dir_all(folder)
        .and_then(|()| fs::canonicalize(folder))
        .map_err(Failure::local(format!("create folder '{shown}'")))
}

/// Says so if the source is a branch with uncommitted changes in its directory.
pub(super) async fn note_uncommitted(source: &Source, client: &Client, console: &mut Console) {
    if console.shows_notes() && has_uncommitted(source, client).await {
        console.note("the branch has uncommitted changes there, which are left out");
    }
}

/// Returns whether the source is a branch with uncommitted changes in its directory.
pub(super) async fn has_uncommitted(source: &Source, client: &Client) -> bool {
    let Ok(branch) = BranchName::new(source.reference.text()) else { return false };
    let (repository, prefix) = (source.repository.clone(), source.prefix.clone());
    let request = DiffBranch { repository, branch, prefix, delimiter: None, after: None };
    // Tags and commits have no uncommitted changes; the call fails for them.
    matches!(client.diff_branch(request).next().await, Some(Ok(_)))
}
