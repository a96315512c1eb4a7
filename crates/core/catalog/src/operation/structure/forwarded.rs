//! Moves and deletions of directories as they are [forwarded](crate::operation::forwarding) to the owner of a busy branch.
//!
//! Which permissions a change of files needs depends on what it finds. So the origin asks its caller's guard about every name of the
//! change, and sends what is allowed. The owner decides by the same rules, and declines the change at a check that is not among those.

use std::sync::Arc;

use braid_policy::Action;
use braid_tree::Value;
use braid_types::{BranchName, FilePath, PathPrefix, RenameMode, RepositoryId, Result};

use super::change::StructuralChange;
use super::erase::Erase;
use super::files::ChangeFiles;
use super::move_objects::MoveDirectory;
use crate::model::file_rules::{FileChange, FileGuard, FileOperation};
use crate::operation::forwarding::build_declined_error;
use crate::operation::forwarding::message::{Allowed, Check, Files, ForwardedChange, Move, Rename};

/// A message has the index of a mode.
const MODES: [RenameMode; 3] = [RenameMode::NoReplace, RenameMode::Replace, RenameMode::IntoDirectory];

impl FileGuard for Allowed {
    fn check(&self, action: Action, path: &str, is_prefix: bool) -> Result<()> {
        if self.checks.contains(&check_of(action, path, is_prefix)) {
            Ok(())
        } else {
            Err(build_declined_error())
        }
    }
}

fn check_of(action: Action, path: &str, is_prefix: bool) -> Check {
    Check { action: action.name().to_owned(), path: path.to_owned(), is_prefix }
}

fn allowed(guard: &dyn FileGuard, operation: &FileOperation) -> Allowed {
    let mut checks = Vec::new();
    for name in operation.names() {
        for (path, is_prefix) in [(name.to_string(), false), (name.prefix(), true)] {
            let actions = [Action::ReadObject, Action::WriteObject, Action::DeleteObject].into_iter();
            let passed = actions.filter(|action| guard.check(*action, &path, is_prefix).is_ok());
            checks.extend(passed.map(|action| check_of(action, &path, is_prefix)));
        }
    }
    Allowed { checks }
}

pub(super) fn write_move(what: &MoveDirectory) -> ForwardedChange {
    let MoveDirectory { branch: _, source, destination, overwrite } = what;
    ForwardedChange::Move(Move {
        source: source.to_string(),
        destination: destination.to_string(),
        overwrite: *overwrite,
    })
}

pub(super) fn write_files(repository: RepositoryId, change: &FileChange) -> Option<ForwardedChange> {
    let FileChange { operation, marker, guard } = change;
    let (path, rename, recursive) = match operation {
        FileOperation::Rename { source, destination, mode, implied_parents } => {
            let rename = Rename {
                destination: destination.to_string(),
                mode: u32::try_from(MODES.iter().position(|known| known == mode)?).ok()?,
                implied_parents: *implied_parents,
            };
            (source, Some(rename), false)
        }
        FileOperation::Delete { path, recursive } => (path, None, *recursive),
        FileOperation::Create { .. } | FileOperation::MakeDirectory { .. } | FileOperation::Edit { .. } => {
            return None;
        }
    };
    Some(ForwardedChange::Files(Files {
        repository_id: repository.as_bytes().to_vec(),
        path: path.to_string(),
        rename,
        recursive,
        marker: Value::of(marker).as_bytes().clone(),
        allowed: guard.as_deref().map(|guard| allowed(guard, operation)),
    }))
}

pub(super) fn read(change: ForwardedChange, branch: &BranchName) -> Result<Arc<dyn StructuralChange>> {
    Ok(match change {
        ForwardedChange::Move(Move { source, destination, overwrite }) => Arc::new(MoveDirectory {
            branch: branch.clone(),
            source: PathPrefix::new(source)?,
            destination: PathPrefix::new(destination)?,
            overwrite,
        }),
        ForwardedChange::Erase(prefix) => Arc::new(Erase(PathPrefix::new(prefix)?)),
        ForwardedChange::Files(files) => Arc::new(read_files(files, branch)?),
    })
}

fn read_files(files: Files, branch: &BranchName) -> Result<ChangeFiles> {
    let Files { repository_id, path, rename, recursive, marker, allowed } = files;
    let path = FilePath::new(path)?;
    let operation = match rename {
        Some(Rename { destination, mode, implied_parents }) => FileOperation::Rename {
            source: path,
            destination: FilePath::new(destination)?,
            mode: *MODES.get(mode as usize).ok_or_else(build_declined_error)?,
            implied_parents,
        },
        None => FileOperation::Delete { path, recursive },
    };
    let change = FileChange {
        operation,
        marker: Value::from_bytes(marker)
            .and_then(|marker| marker.entry())
            .map_err(|_| build_declined_error())?,
        guard: allowed.map(|allowed| Arc::new(allowed) as Arc<dyn FileGuard>),
    };
    let repository = RepositoryId::from_slice(&repository_id).ok_or_else(build_declined_error)?;
    Ok(ChangeFiles::new(repository, branch.clone(), change))
}

#[cfg(test)]
mod tests {
    use braid_types::{Code, Error};

    use super::*;

    /// Allows only the deletion of directories.
    #[derive(Debug)]
    struct Deleter;

    impl FileGuard for Deleter {
        fn check(&self, action: Action, path: &str, is_prefix: bool) -> Result<()> {
            let is_allowed = action == Action::DeleteObject && is_prefix;
            if is_allowed { Ok(()) } else { Err(Error::new(Code::PermissionDenied, path, "not allowed")) }
        }
    }

    #[test]
    fn an_owner_passes_only_the_checks_that_the_origin_has_passed() {
        let operation = FileOperation::Delete { path: FilePath::new("a").unwrap(), recursive: true };
        let allowed = allowed(&Deleter, &operation);
        assert_eq!(allowed.check(Action::DeleteObject, "a/", true), Ok(()));
        for (action, path, is_prefix) in [
            (Action::DeleteObject, "a", false),
            (Action::WriteObject, "a/", true),
            (Action::DeleteObject, "b/", true),
        ] {
            assert_eq!(allowed.check(action, path, is_prefix), Err(build_declined_error()));
        }
    }
}
