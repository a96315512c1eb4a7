//! What a command says about the uncommitted changes that it discards or commits.

use braid_client::{DiffBranch, DiffEntry, DiffItem, GetChangesDigest, find_moves};
use braid_types::{BranchName, Code, Error, PathPrefix, RepositoryName};
use futures::{StreamExt, TryStreamExt};

use crate::session::Session;
use crate::text::Count;

/// Number of changes among which moves are looked for.
const EXAMINED: usize = 1000;

/// The changes that a prompt has counted.
pub(super) struct Counted {
    pub(super) count: u64,
    pub(super) digest: String,
}

/// Counts the changes at a path for a prompt. Returns `None` if there will be no prompt, or if the user may not list changes.
pub(super) async fn count_for_prompt(
    session: &Session<'_>,
    yes: bool,
    (repository, branch): (&RepositoryName, &BranchName),
    path: &PathPrefix,
) -> Result<Option<Counted>, Error> {
    if yes || !session.may_ask {
        return Ok(None);
    }
    let mut request = GetChangesDigest::new(repository.clone(), branch.clone());
    request.paths.extend((!path.is_empty()).then(|| path.clone()));
    match session.client.get_changes_digest(request).await {
        Ok(found) => Ok(found.digest.map(|digest| Counted { count: found.count, digest })),
        Err(error) if error.code() == Code::PermissionDenied => Ok(None),
        Err(error) => Err(error),
    }
}

/// Warns if a command takes only one of the two paths of a move. A lookup that fails gives no warning.
pub(super) async fn warn_of_split_moves(
    session: &mut Session<'_>,
    (repository, branch): (&RepositoryName, &BranchName),
    is_taken: impl Fn(&str) -> bool,
) {
    let (repository, branch, prefix) = (repository.clone(), branch.clone(), PathPrefix::default());
    let request = DiffBranch { repository, branch, prefix, delimiter: None, after: None };
    let items: Result<Vec<DiffItem>, Error> =
        session.client.diff_branch(request).take(EXAMINED).try_collect().await;
    let entries: Vec<DiffEntry> = items
        .unwrap_or_default()
        .into_iter()
        .filter_map(|item| if let DiffItem::Entry(entry) = item { Some(entry) } else { None })
        .collect();
    let mut split =
        find_moves(&entries).into_iter().filter_map(|moved| Some((moved, moved.path_left_out(&is_taken)?)));
    let Some((moved, left_out)) = split.next() else { return };
    let others = match split.count() {
        0 => String::new(),
        count => format!(", and so does a half of {}", Count(count as u64, "other move")),
    };
    session.console.warn(&format!(
        "'{}' was moved to '{}', and the change of '{left_out}' stays uncommitted{others}",
        moved.from, moved.to
    ));
}
