//! Notes on names and patterns that match nothing. They may be mistyped, or meant for later.
//!
//! A lookup that fails gives no note: the command reports its own errors.

use braid_client::{Client, ConflictChoice, ListConflicts, MergeStrategy};
use braid_types::{BranchName, Code, PathPattern, RepositoryName};
use futures::{StreamExt, TryStreamExt};

use crate::session::Session;

/// Notes each name or pattern of branches that no branch has.
pub(super) async fn note_missing_branches(
    repository: &RepositoryName,
    patterns: &[&str],
    session: &mut Session<'_>,
) {
    for pattern in patterns {
        if is_missing(&session.client, repository, pattern).await {
            session.console.note(format_args!("no branch of '{repository}' matches '{pattern}' now"));
        }
    }
}

async fn is_missing(client: &Client, repository: &RepositoryName, pattern: &str) -> bool {
    if let Ok(name) = BranchName::new(pattern) {
        let found = client.get_branch(repository, &name).await;
        return found.is_err_and(|error| error.code() == Code::BranchNotFound);
    }
    let Ok(glob) = PathPattern::new(pattern) else { return false };
    let branches = client.branches(repository, pattern.split(['*', '?']).next().unwrap_or_default());
    let found = branches.try_any(|branch| std::future::ready(glob.matches(branch.name.as_str()))).await;
    found == Ok(false)
}

/// Returns whether a conflict that its `--take` misses would be resolved in another way, instead of being
/// listed.
pub(super) fn can_miss_unnoticed(strategy: MergeStrategy, choices: &[ConflictChoice]) -> bool {
    choices.len() + usize::from(strategy != MergeStrategy::default()) > 1
}

/// Notes each `--take` that matches none of a request's conflicts, if it has any.
pub(super) async fn note_unused_choices(mut request: ListConflicts, session: &mut Session<'_>) {
    let (strategy, choices) = match &mut request {
        ListConflicts::Merge(asked) => (&mut asked.merge.strategy, &mut asked.choices),
        ListConflicts::CherryPick(asked) => (&mut asked.options.strategy, &mut asked.options.choices),
        ListConflicts::Revert(asked) => (&mut asked.options.strategy, &mut asked.options.choices),
    };
    let mut unused = std::mem::take(choices);
    if !can_miss_unnoticed(std::mem::take(strategy), &unused) {
        return;
    }
    let (mut conflicts, mut has_conflicts) = (session.client.list_conflicts(request), false);
    while !unused.is_empty() {
        match conflicts.next().await {
            Some(Ok(conflict)) => unused.retain(|choice| !choice.pattern.matches(conflict.path.as_str())),
            None if has_conflicts => break,
            _ => return,
        }
        has_conflicts = true;
    }
    for ConflictChoice { pattern, .. } in unused {
        session.console.note(format_args!("no conflict matches '{pattern}' of --take"));
    }
}
