//! Notes on names, prefixes and patterns that match nothing. They may be mistyped, or meant for later.
//!
//! A lookup that fails gives no note: the command reports its own errors.

use braid_client::{Client, ConflictChoice, ListConflicts, ListItem, MergeStrategy};
use braid_types::{BranchName, Code, PathPattern, PathPrefix, RefExpression, RepositoryName, Result};
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt};

use crate::address::TreeAddress;
use crate::session::Session;

/// Number of objects and directories that a lookup lists at once.
const LISTED: u32 = 1000;

/// Maximum number of directories that are listed in the search for a pattern's match, and how many at once.
const SEARCHED_DIRECTORIES: usize = 256;
const SEARCHED_AT_ONCE: usize = 16;

/// What a command has shown of the paths with its prefix.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shown {
    /// Nothing, so there may be none.
    Nothing,
    /// Their names, down to the next slash.
    Names,
    /// Something about all of them.
    Contents,
}

impl Shown {
    /// Returns what a command has shown that counts this many things.
    pub(super) fn contents_of(count: u64) -> Self {
        if count == 0 { Self::Nothing } else { Self::Contents }
    }
}

/// Notes a prefix that no path has, or that is the name of a directory and does not mean just its contents.
pub(super) async fn note_prefix(tree: &TreeAddress, shown: Shown, session: &mut Session<'_>) {
    let is_plain = tree.is_written_as_directory() && shown != Shown::Nothing;
    if tree.path.is_empty() || is_plain || !session.console.shows_notes() {
        return;
    }
    let Ok(page) = session.client.list_objects(tree.listing(tree.path.clone(), LISTED)).await else { return };
    let (prefix, directory) = (&tree.path, format!("{}/", tree.path));
    let names: Vec<&str> = page.items.iter().map(name_of).collect();
    let is_directory = !tree.is_written_as_directory() && names.contains(&directory.as_str());
    let note = match names.iter().find(|name| **name != directory) {
        None if names.is_empty() => format!("no path at '{}' begins with '{prefix}'", tree.reference),
        Some(other) if is_directory => {
            format!(
                "'{prefix}' is a prefix here, which also matches '{other}': write '{directory}' for that directory's contents"
            )
        }
        None if is_directory && shown == Shown::Names => {
            format!("write '{directory}' for that directory's contents")
        }
        _ => return,
    };
    // The note belongs below the results. A write that fails is reported when the command ends.
    if session.console.flush().await.is_ok() {
        session.console.note(note);
    }
}

/// Warns if the name that was typed for a directory is that of an object.
pub(super) async fn warn_of_hiding_object(directory: &TreeAddress, session: &mut Session<'_>) {
    if !directory.is_written_as_directory() && directory.has_object(&session.client).await == Ok(true) {
        let path = &directory.path;
        session.console.warn(&format!("the object '{path}' hides the directory '{path}/' from downloads and file systems: move or delete one of them"));
    }
}

fn name_of(item: &ListItem) -> &str {
    match item {
        ListItem::Object(object) => object.path.as_str(),
        ListItem::CommonPrefix(prefix) => prefix.as_str(),
    }
}

/// Warns of each pattern of units that matches no directory of the default branch.
pub(super) async fn warn_of_unmatched_units(
    repository: &RepositoryName,
    patterns: &[String],
    session: &mut Session<'_>,
) {
    let names =
        patterns.iter().map(|text| text.strip_suffix('/').unwrap_or(text)).filter(|name| !name.is_empty());
    let mut unmatched: Vec<_> = names.filter_map(|name| PathPattern::new(name).ok()).collect();
    let Ok(search) = search_directories(&session.client, repository, &mut unmatched).await else { return };
    let DirectorySearch { branch, found, is_whole } = search;
    let place = if is_whole { "of" } else { "near the top of" };
    for pattern in unmatched {
        let deeper = PathPattern::new(format!("**/{}", pattern.as_str())).ok();
        let advice = deeper.and_then(|deeper| {
            let example = found.iter().find(|name| deeper.matches(name))?;
            Some(format!(": a pattern begins at the top, and '{}' would match '{example}/'", deeper.as_str()))
        });
        let advice = advice.unwrap_or_default();
        session
            .console
            .warn(&format!("no directory {place} '{branch}' matches '{}' now{advice}", pattern.as_str()));
    }
}

struct DirectorySearch {
    branch: BranchName,
    /// The directories that were seen, without their final slashes.
    found: Vec<String>,
    /// Whether there are no others.
    is_whole: bool,
}

/// Lists the directories of the default branch from the top, and removes the patterns that match one, until none is left.
async fn search_directories(
    client: &Client,
    repository: &RepositoryName,
    unmatched: &mut Vec<PathPattern>,
) -> Result<DirectorySearch> {
    let branch = client.get_repository(repository).await?.default_branch;
    let top = TreeAddress {
        repository: repository.clone(),
        reference: RefExpression::parse(branch.as_str())?,
        path: PathPrefix::default(),
    };
    let (mut prefixes, mut listed, mut is_whole) = (vec![top.path.clone()], 0, true);
    while !unmatched.is_empty() && listed < prefixes.len().min(SEARCHED_DIRECTORIES) {
        let next = prefixes[listed..].iter().take(SEARCHED_AT_ONCE);
        let pages =
            try_join_all(next.map(|prefix| client.list_objects(top.listing(prefix.clone(), LISTED)))).await?;
        listed += pages.len();
        is_whole &= pages.iter().all(|page| page.next_page_token.is_none());
        for item in pages.into_iter().flat_map(|page| page.items) {
            let ListItem::CommonPrefix(prefix) = item else { continue };
            unmatched.retain(|pattern| !pattern.matches(prefix.as_str().trim_end_matches('/')));
            prefixes.push(prefix);
        }
    }
    let found =
        prefixes.iter().skip(1).map(|prefix| prefix.as_str().trim_end_matches('/').to_owned()).collect();
    Ok(DirectorySearch { branch, found, is_whole: is_whole && listed == prefixes.len() })
}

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
    choices.iter().filter(|choice| choice.row.is_none()).count()
        + usize::from(strategy != MergeStrategy::default())
        > 1
}

/// Notes each `--take` that matches none of a request's conflicts, if it has any.
pub(super) async fn note_unused_choices(mut request: ListConflicts, session: &mut Session<'_>) {
    let (strategy, choices) = match &mut request {
        ListConflicts::Merge(asked) => (&mut asked.strategy, &mut asked.choices),
        ListConflicts::CherryPick(asked) => (&mut asked.strategy, &mut asked.choices),
        ListConflicts::Revert(asked) => (&mut asked.strategy, &mut asked.choices),
    };
    let mut unused = std::mem::take(choices);
    // The server refuses a choice of rows that matches nothing.
    unused.retain(|choice| choice.row.is_none());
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
