//! The uncommitted changes that a user has selected. A move is one change, so either of its paths brings the other.

use std::collections::{BTreeSet, HashSet};

use braid_policy::{Action, Resource};
use braid_types::{BranchName, PathPrefix, Result};
use braid_wire::{ChangesDigest, DiffEntry, find_moves};

use super::uncommitted::{DIGESTED, changes_of, read_digest, read_state, sides};
use crate::review::changes::fingerprint;
use crate::shown_state::outdated;
use crate::visit::{ROWS, Visit};

pub(super) struct ChosenChanges {
    /// The selected objects and folders, and then those that moves have added.
    pub(super) paths: Vec<String>,
    pub(super) digest: ChangesDigest,
    pub(super) has_moves: bool,
    /// Whether a move has added a path that the page has not labelled as moved.
    pub(super) has_unseen_moves: bool,
    /// Whether the user sees no other change on the branch.
    pub(super) is_all: bool,
}

impl ChosenChanges {
    /// Reads the form's selection. It is refused unless its changes are those that the page has listed.
    pub(super) async fn read(visit: &Visit, branch: &BranchName) -> Result<Self> {
        let selection = visit.form.selection()?;
        let first = sides(branch)?.paths(visit, &PathPrefix::default(), None, DIGESTED as usize + 1).await?;
        let is_complete = first.len() <= DIGESTED as usize;
        let may_change = |path: &str| may_change(visit, branch, path);
        let mut others = find_other_paths(&first, &selection);
        others.retain(|path| may_change(path));
        let labelled: Vec<&str> = visit.form.all("moved").collect();
        let has_unseen_moves = first.iter().any(|entry| {
            others.contains(entry.path.as_str()) && !labelled.contains(&fingerprint(entry).as_str())
        });
        let is_taken = |path: &str| others.contains(path) || is_selected(&selection, path);
        let left: Vec<&str> =
            first.iter().map(|entry| entry.path.as_str()).filter(|path| !is_taken(path)).collect();
        let added = match is_complete && others.len() > ROWS {
            true => group_by_folders(&others, &left, may_change),
            false => others.clone(),
        };
        let paths: Vec<String> =
            selection.iter().cloned().chain(added.into_iter().map(str::to_owned)).collect();
        let (has_moves, is_all) = (!others.is_empty(), is_complete && left.is_empty());
        // The service takes only what this digest stands for, so the check below judges just that.
        let digest = read_digest(visit, branch, &paths).await?;
        check_listed(visit, branch, &selection).await?;
        Ok(Self { paths, digest, has_moves, has_unseen_moves, is_all })
    }
}

fn is_selected(selection: &[String], path: &str) -> bool {
    selection.iter().any(|item| item == path || (item.ends_with('/') && path.starts_with(item.as_str())))
}

fn may_change(visit: &Visit, branch: &BranchName, path: &str) -> bool {
    let on = if path.ends_with('/') { Resource::Prefix } else { Resource::Object };
    [Action::ListObjects, Action::WriteObject, Action::DeleteObject]
        .into_iter()
        .all(|action| visit.may(action, on(visit.repository().as_str(), branch.as_str(), path)))
}

/// Returns the paths of moves whose other path is selected.
fn find_other_paths<'a>(changes: &'a [DiffEntry], selection: &[String]) -> BTreeSet<&'a str> {
    let moves = find_moves(changes).into_iter();
    moves.filter_map(|moved| moved.path_left_out(|path| is_selected(selection, path))).collect()
}

/// Replaces each path by its topmost folder that is `allowed` and has none of the paths that are `left`.
fn group_by_folders<'a>(
    paths: &BTreeSet<&'a str>,
    left: &[&str],
    allowed: impl Fn(&str) -> bool,
) -> BTreeSet<&'a str> {
    let mixed: HashSet<&str> = left.iter().copied().flat_map(list_folders).collect();
    let topmost =
        |path: &'a str| list_folders(path).find(|folder| !mixed.contains(folder) && allowed(folder));
    paths.iter().map(|&path| topmost(path).unwrap_or(path)).collect()
}

/// Returns the folders on the way to a path, from the top.
fn list_folders(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').map(move |(slash, _)| &path[..=slash])
}

/// Refuses a selection unless the branch's changes are as on the page, or the page had a row for each selected one.
async fn check_listed(visit: &Visit, branch: &BranchName, selection: &[String]) -> Result<()> {
    let now = read_state(visit, branch).await?;
    let is_same = now == visit.shown_state()?;
    if is_same && !now.is_empty() {
        return Ok(());
    }
    let listed: Vec<&str> = visit.form.all("listed").collect();
    // With too many changes for a digest, the page has shown nothing of a folder but its name.
    for item in selection.iter().filter(|item| !(is_same && item.ends_with('/'))).collect::<Vec<_>>() {
        let changes = changes_of(visit, branch, std::slice::from_ref(item), ROWS).await?.unwrap_or_default();
        if changes.is_empty() || changes.iter().any(|entry| !listed.contains(&fingerprint(entry).as_str())) {
            return Err(outdated("what is uncommitted"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_stands_for_its_paths_only_if_it_has_no_other_change() {
        let paths = BTreeSet::from(["a/b/1", "a/b/c/2", "a/3", "d/e/4", "5"]);
        let grouped = group_by_folders(&paths, &["a/other"], |folder| folder != "d/");
        assert_eq!(grouped, BTreeSet::from(["a/b/", "a/3", "d/e/", "5"]));
    }
}
