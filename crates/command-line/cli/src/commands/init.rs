//! `init`: making an existing folder a working copy.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use braid_client::{CreateRepository, StreamObjects};
use braid_types::{BranchName, Code, Error, PathPrefix, RefExpression, RepositoryName, check_downloadable};
use clap::Args;
use futures::TryStreamExt;

use super::clone::{Remote, has_uncommitted, source_at};
use super::working::{bring, few, look_ahead, note_git_ignored, note_unfit};
use crate::address::{AddressError, TreeAddress};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Count;
use crate::transfer::{LINK_FILE, Parallel, refuse_own};
use crate::working_copy::{
    Access, CLONE, Change, FileSelection, Goal, Link, Prefer, Preview, Source, WorkingCopy,
};

/// Arguments of `init`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid init                                    in a new repository that is named after the folder
  braid init photos
  braid init braid://lake
  braid init braid://lake/main/data/ here

A repository that does not exist is created. Nothing is uploaded, and no file of the folder is changed or deleted: files that the
branch lacks or has with other data become changes for `braid commit`, and files that only the branch has are downloaded. After an
interrupt, the same command goes on.")]
pub struct Init {
    /// braid://repository, which may go on with /branch/directory/; or only the folder [default: the repository with the folder's name]
    #[arg(value_name = "ADDRESS")]
    place: Option<InitTarget>,

    /// Existing folder [default: the current one]
    folder: Option<PathBuf>,

    #[command(flatten)]
    parallel: Parallel,
}

/// The first argument.
#[derive(Debug, Clone)]
enum InitTarget {
    Remote(Remote),
    Folder(PathBuf),
}

impl FromStr for InitTarget {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if !text.contains("://") {
            return Ok(Self::Folder(text.into()));
        }
        text.parse().map(Self::Remote)
    }
}

impl Init {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let (remote, typed) = match (self.place, self.folder) {
            (Some(InitTarget::Folder(_)), Some(_)) => {
                let message = "the address comes first: braid init braid://repository FOLDER";
                return Err(Failure::Usage(message.to_owned()));
            }
            (Some(InitTarget::Folder(folder)), None) => (None, folder),
            (Some(InitTarget::Remote(remote)), folder) => {
                (Some(remote), folder.unwrap_or_else(|| ".".into()))
            }
            (None, _) => (None, ".".into()),
        };
        if let Some(Remote::Directory(address)) = &remote {
            check_downloadable(address.path.as_str())?;
        }
        let folder = existing_folder(&typed)?;
        refuse_own(&folder, "keep a working copy in")?;
        let is_new = !is_unfinished(&folder, remote.as_ref())?;
        let mut copy = match is_new {
            true => Box::pin(link(folder, remote, &mut session)).await?,
            false => WorkingCopy::open(&folder, Access::Write, &mut session).await?,
        };
        let (source, commit) = (copy.link.source.clone(), copy.newest().await?);
        let goal = Goal { source, commit, prefer: Prefer::Folder, decisions: None, operation: CLONE };
        let preview = Box::pin(plan(&mut copy, &goal, session.console)).await.inspect_err(|_| {
            if is_new {
                // If it stays, the folder is an unfinished clone, which loses nothing either.
                let _ = fs::remove_file(copy.folder.join(LINK_FILE));
            }
        })?;
        let exit = bring(&mut copy, &goal, &preview, self.parallel, session.console).await?;
        if exit == Exit::Done {
            Box::pin(note_next_steps(&mut copy, &mut session)).await?;
        }
        Ok(exit)
    }
}

/// Returns the canonical path of a folder.
fn existing_folder(folder: &Path) -> Result<PathBuf, Failure> {
    let shown = folder.display();
    if !folder.is_dir() {
        return Err(Failure::Unfit(format!(
            "there is no folder '{shown}': a repository is written as braid://NAME, and `braid clone` creates a folder"
        )));
    }
    fs::canonicalize(folder).map_err(Failure::local(format!("open '{shown}'")))
}

/// Returns whether an earlier run with `remote` was interrupted. Fails if the folder belongs to any other working copy.
fn is_unfinished(folder: &Path, remote: Option<&Remote>) -> Result<bool, Failure> {
    let Some((found, Link { source, unfinished, .. })) = Link::around(folder)? else { return Ok(false) };
    let is_same = match remote {
        None => true,
        Some(Remote::Repository(name)) => *name == source.repository && source.prefix.is_empty(),
        Some(Remote::Directory(address)) => {
            address.to_string().trim_end_matches('/') == source.to_string().trim_end_matches('/')
        }
    };
    let (shown, outer) = (folder.display(), found.display());
    match found == folder {
        true if is_same && unfinished == CLONE => Ok(true),
        true => Err(Failure::Unfit(format!(
            "'{shown}' is already a working copy of {source}: `braid status` shows its changes"
        ))),
        false => Err(Failure::Unfit(format!("'{shown}' is already part of the working copy '{outer}'"))),
    }
}

/// Makes the folder an unfinished clone, all of whose files are its own.
async fn link(
    folder: PathBuf,
    remote: Option<Remote>,
    session: &mut Session<'_>,
) -> Result<WorkingCopy, Failure> {
    let source = match remote {
        Some(Remote::Directory(address)) => {
            let TreeAddress { repository, reference, .. } = &address;
            let found = session.client.resolve_ref(repository, reference).await;
            match (found, BranchName::new(reference.text())) {
                (Err(error), Ok(branch)) if error.code() == Code::RepositoryNotFound => {
                    create(repository, Some(branch), session).await?;
                }
                (found, _) => {
                    found?;
                }
            }
            source_at(&address, &session.client).await?
        }
        Some(Remote::Repository(name)) => default_branch(name, session).await?,
        None => {
            let source = default_branch(name_of(&folder)?, session).await?;
            refuse_used(&source, session).await?;
            source
        }
    };
    let commit = source.newest(&session.client).await?;
    WorkingCopy::create(folder, Link { source, commit, unfinished: CLONE.to_owned() }, session).await
}

/// Returns the name of a folder as that of a repository: `My Photos` becomes `my-photos`.
fn name_of(folder: &Path) -> Result<RepositoryName, Failure> {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let words: Vec<&str> = name.split([' ', '_', '.']).filter(|word| !word.is_empty()).collect();
    RepositoryName::new(words.join("-").to_ascii_lowercase()).map_err(|_| {
        Failure::Usage(format!(
            "a repository cannot be named '{name}': choose a name with `braid init braid://NAME`"
        ))
    })
}

/// Returns the default branch of a repository, which is created if there is none.
async fn default_branch(repository: RepositoryName, session: &mut Session<'_>) -> Result<Source, Failure> {
    let branch = match session.client.get_repository(&repository).await {
        Err(error) if error.code() == Code::RepositoryNotFound => create(&repository, None, session).await?,
        found => found?.default_branch,
    };
    Ok(Source {
        repository,
        reference: RefExpression::parse(branch.as_str())?,
        prefix: PathPrefix::default(),
        selection: FileSelection::default(),
    })
}

/// Creates a repository, and returns its default branch.
async fn create(
    name: &RepositoryName,
    default_branch: Option<BranchName>,
    session: &mut Session<'_>,
) -> Result<BranchName, Error> {
    let request = CreateRepository { name: name.clone(), storage_namespace: None, default_branch };
    let created = session.client.create_repository(request).await?;
    session.console.note(format_args!("created the repository '{name}'"));
    Ok(created.default_branch)
}

/// Refuses a repository that has objects. That it has the folder's name may be chance.
async fn refuse_used(source: &Source, session: &Session<'_>) -> Result<(), Failure> {
    let Source { repository, reference, prefix, .. } = source.clone();
    let request = StreamObjects { repository, reference, prefix, delimiter: None, after: None };
    match session.client.stream_objects(request).try_next().await? {
        None => Ok(()),
        Some(_) => Err(Failure::Unfit(format!(
            "the repository '{0}' already has files: `braid init braid://{0}` follows it, and another name there starts a new one",
            source.repository
        ))),
    }
}

/// Works out what to download. Refuses a folder in which objects of the branch would count as deleted.
async fn plan(copy: &mut WorkingCopy, goal: &Goal, console: &mut Console) -> Result<Preview, Failure> {
    let preview = look_ahead(copy, goal, console).await?;
    let blocked = preview.plan.kept.iter().filter(|path| !preview.scan.changes.contains_key(*path));
    match few(&blocked.cloned().collect()) {
        None => Ok(preview),
        Some(paths) => Err(Failure::Unfit(format!(
            "nothing was changed, because a file, a folder or a symlink is in the way of {paths} of {}: move it away, and run \
             the command again",
            goal.source
        ))),
    }
}

async fn note_next_steps(copy: &mut WorkingCopy, session: &mut Session<'_>) -> Result<(), Failure> {
    let console = &mut *session.console;
    console.flush().await?;
    let (scan, source) = (copy.scan(console).await?, &copy.link.source);
    note_unfit(&scan, console);
    note_git_ignored(copy, &scan.changes, console);
    let modified = scan.changes.iter().filter(|(_, change)| matches!(change, Change::Modified(_)));
    let modified: BTreeSet<String> = modified.map(|(path, _)| path.clone()).collect();
    if let Some(paths) = few(&modified) {
        console.warn(&format!(
            "the next commit replaces {} that '{}' has with other data: {paths}. `braid diff` compares them, and \
             `braid reset PATH` takes the committed version",
            Count(modified.len() as u64, "file"),
            source.reference
        ));
    }
    if has_uncommitted(source, &session.client).await {
        console.note(format_args!(
            "the branch has uncommitted changes, which were not downloaded: `braid diff braid://{}/{}` shows them",
            source.repository, source.reference
        ));
    }
    if !scan.changes.is_empty() {
        console.note("`braid commit -m MESSAGE` commits the folder's changes");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repository_is_named_after_its_folder_if_that_is_possible() {
        let name = |folder: &str| name_of(Path::new(folder)).map(|name| name.to_string()).ok();
        assert_eq!(name("/home/My Photos_2.0").as_deref(), Some("my-photos-2-0"));
        assert_eq!(["/", "/ab", "/données"].map(name), [None, None, None]);
    }
}
