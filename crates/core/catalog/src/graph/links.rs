//! Which [links](Link) still count. Merges and GC both ask here.
//!
//! An *undo* takes a branch from one commit back to another: a revert from a commit to its first parent, and a rollback from the head
//! to its target. It ends the links that a hard reset would have dropped, so all three give one result.

use std::collections::{BinaryHeap, HashSet};

use braid_packs::{Link, LinkKind};
use braid_types::CommitId;

/// Returns the commits whose links have ended. `links` has each commit before its parents. `node` returns the generation and the
/// parents of a commit, or `None` where the history is of no interest.
pub fn find_undone_commits<'g>(
    links: &[(CommitId, Link)],
    node: impl Fn(&CommitId) -> Option<(u32, &'g [CommitId])>,
) -> HashSet<CommitId> {
    let first_parent = |id| node(&id)?.1.first().copied();
    let entry = |id: CommitId, is_kept: bool| Some((node(&id)?.0, id, is_kept));
    let mut undone = HashSet::new();
    for &(commit, Link { kind, target }) in links {
        // An undo comes before what it undoes, so one that was undone itself has no effect.
        let (from, to) = match kind {
            LinkKind::Revert if !undone.contains(&commit) => (Some(target), first_parent(target)),
            LinkKind::Rollback if !undone.contains(&commit) => (first_parent(commit), Some(target)),
            _ => continue,
        };
        // Of two entries for one commit, the one that is kept leaves the heap first.
        let ends = [(from, false), (to, true)];
        let mut waiting: BinaryHeap<_> =
            ends.into_iter().filter_map(|(id, is_kept)| entry(id?, is_kept)).collect();
        let mut last = None;
        while waiting.iter().any(|(_, _, is_kept)| !is_kept)
            && let Some((_, id, is_kept)) = waiting.pop()
        {
            if last.replace(id) != Some(id) {
                undone.extend((!is_kept).then_some(id));
                let parents = node(&id).map_or(&[][..], |(_, parents)| parents);
                waiting.extend(parents.iter().filter_map(|parent| entry(*parent, is_kept)));
            }
        }
    }
    undone
}
