//! Telling a committer of the changes that its commit leaves behind, because it may not make them.

use braid_boxed::boxed;
use braid_catalog::{UnwritableChanges, find_unwritable_changes};
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, Result};

use crate::service::Service;
use crate::service::caller::Caller;

/// Maximum number of users that are named.
const USERS: usize = 3;

/// Passes on the result of a commit. Such changes are named in a warning, or in the error if there was nothing else to commit.
#[boxed]
pub(super) async fn explain_unwritable(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    made: Result<CommitId>,
) -> Result<CommitId> {
    match made {
        Ok(_) => warn_of_unwritable(service, caller, repository, branch).await,
        Err(ref error) if error.code() == Code::NothingToCommit => {
            if let Some(text) = describe_unwritable(service, caller, repository, branch).await {
                return Err(Error::new(error.code(), error.subject(), format!("{error}: {text}")));
            }
        }
        Err(_) => {}
    }
    made
}

/// Warns of the changes that a commit by this caller leaves, or would leave.
#[boxed]
pub async fn warn_of_unwritable(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
) {
    if let Some(text) = describe_unwritable(service, caller, repository, branch).await {
        caller.warnings.add(&text);
    }
}

async fn describe_unwritable(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Option<String> {
    if caller.principal.rights.is_full() {
        return None;
    }
    let found =
        find_unwritable_changes(&service.catalog, caller, repository, branch, &caller.principal.user).await;
    let text = match found.transpose()? {
        Ok(changes) => describe(&changes),
        Err(error) => {
            format!("changes that you may not make would stay uncommitted, and cannot be listed now: {error}")
        }
    };
    Some(format!(
        "{text}; whoever created the branch can discard all that is uncommitted with `braid branch reset braid://{repository}/{branch}`"
    ))
}

fn describe(UnwritableChanges { paths, has_more, users }: &UnwritableChanges) -> String {
    let quoted =
        |names: &[String]| names.iter().map(|name| format!("'{name}'")).collect::<Vec<_>>().join(", ");
    let by = match users.len() {
        0 => String::new(),
        1..=USERS => format!(" by {}", quoted(users)),
        _ => format!(" by {} and others", quoted(&users[..USERS])),
    };
    let at = match (paths.is_empty(), has_more) {
        (true, _) => "paths that you may not list".to_owned(),
        (false, true) => format!("{} and other paths", quoted(paths)),
        (false, false) => quoted(paths),
    };
    format!("changes{by} at {at} stay uncommitted, because you may not make them")
}
