//! Putting the change of a file at the path to which the other side has moved it.
//!
//! A move is a guess, so this happens only on request. The base gets the changed file at its old path, which the mover's deletion
//! then removes without a conflict. The changed file is put at the new path on top of the merged tree.

use std::collections::{BTreeMap, HashMap};

use braid_boxed::boxed;
use braid_policy::{Action, Resource};
use braid_tree::{Change, Record, Side, TreeId, Value, lookup};
use braid_types::{Code, Error, MOVES_KEY, Reason, Result};
use bytes::Bytes;

use super::Decisions;
use super::doubts::{Doubt, Doubts};
use super::sides::{Landing, MergeSite};
use crate::context::BaseChanges;
use crate::model::restriction::ChangeCheck;
use crate::ports::table_merge::Trees;

/// The files that one side changed and the other only moved: by its new path, each with its old path and its changed value.
#[derive(Default)]
pub(super) struct FollowedMoves(BTreeMap<Bytes, (Bytes, Value)>);

/// Returns whether the metadata of a merge, a revert or a cherry-pick asks for moves to be followed.
pub(crate) fn asks_to_follow_moves(metadata: &BTreeMap<String, String>) -> Result<bool> {
    match metadata.get(MOVES_KEY).map(String::as_str) {
        None => Ok(false),
        Some("follow") => Ok(true),
        Some(other) => {
            let message = format!("'{MOVES_KEY}' must be 'follow', not '{other:.64}'");
            Err(Error::new(Code::InvalidArgument, MOVES_KEY, message))
        }
    }
}

impl FollowedMoves {
    /// Finds the moves that can be followed without losing a change of either side.
    #[boxed]
    pub(super) async fn find(site: MergeSite<'_>, trees: Trees, doubts: &Doubts) -> Result<Self> {
        let (ranges, mut moves) = (&**site.ranges, BTreeMap::new());
        for (to, doubt) in doubts {
            let Doubt::Move { from, mover, is_removed: false } = doubt else { continue };
            let (moving, changing) = (trees.of(*mover), trees.of(mover.other()));
            let is_only_moved =
                are_same(lookup(ranges, trees.base, from).await?, lookup(ranges, moving, to).await?);
            let is_target_untouched =
                are_same(lookup(ranges, trees.base, to).await?, lookup(ranges, changing, to).await?);
            if is_only_moved
                && is_target_untouched
                && let Some(changed) = lookup(ranges, changing, from).await?
            {
                site.memory.keep(1, from.len() + to.len() + changed.value.data().len())?;
                moves.insert(to.clone(), (from.clone(), changed.value));
            }
        }
        for mover in [Side::Source, Side::Dest] {
            let is_own = |doubt: &Doubt| matches!(doubt, Doubt::Move { mover: side, .. } if *side == mover);
            let own = moves.iter().filter(|(to, _)| doubts.get(*to).is_some_and(is_own));
            let pairs = own.map(|(to, (from, _))| [from.clone(), to.clone()]).collect();
            for to in find_ambiguous(site, [trees.base, trees.of(mover)], pairs).await? {
                moves.remove(&to);
            }
        }
        Ok(Self(moves))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn lead_to(&self, path: &[u8]) -> bool {
        self.0.contains_key(path)
    }

    /// Returns the changes of the base that leave no conflict at the old paths.
    pub(super) fn settle_old_paths(&self) -> BaseChanges {
        self.0.values().map(|(from, value)| (from.clone(), Some(value.clone()))).collect()
    }

    /// Returns the changes of the merged tree, in order.
    pub(super) fn fill_new_paths(&self) -> Vec<Change> {
        self.0.iter().map(|(to, (_, value))| Change { key: to.clone(), value: Some(value.clone()) }).collect()
    }

    /// Refuses a caller who could not move these files by hand, and who might else come to read one at its new path.
    pub(super) fn check_rights(&self, Landing { repository, branch, guard }: Landing<'_>) -> Result<()> {
        let Some(guard) = guard.filter(|_| !self.is_empty()) else { return Ok(()) };
        let mut changes = ChangeCheck::new(Some(guard), repository, branch);
        let mut old_paths: Vec<_> = self.0.values().map(|(from, _)| from).collect();
        old_paths.sort();
        for from in old_paths {
            let path = String::from_utf8_lossy(from);
            let file = Resource::Object(repository.as_str(), branch.as_str(), &path);
            if !guard.rights().allows(&Action::ReadObject.on(file)) {
                let message = "a move is followed only for a user who may read the file at its old path";
                let refusal = Error::new(Code::PermissionDenied, Action::ReadObject.name(), message);
                return Err(refusal.with_reason(Reason::MissingPermission));
            }
            if let Some(changes) = &mut changes {
                changes.check(from, true)?;
            }
        }
        Ok(())
    }
}

impl Decisions {
    /// Follows the moves about whose paths nothing else was decided. They are no longer in doubt.
    pub(super) fn follow(&mut self, FollowedMoves(mut moves): FollowedMoves) {
        let is_free = |path: &Bytes| {
            let text = String::from_utf8_lossy(path);
            !self.tables.covers(&text)
                && self.tables.side_around(&text).is_none()
                && !self.taken_back.contains_key(path)
                && !self.found.reuploads.disputed.contains(path)
        };
        moves.retain(|to, (from, _)| is_free(to) && is_free(from) && !self.found.doubts.contains_key(&*from));
        self.found.doubts.retain(|path, _| !moves.contains_key(path));
        self.followed = FollowedMoves(moves);
    }
}

/// Returns the new paths of those moves that could as well be others, because the mover has removed or added more files with that
/// content. Equal files that are all moved and keep their different names are told apart by those.
#[boxed]
async fn find_ambiguous(
    site: MergeSite<'_>,
    trees: [TreeId; 2],
    pairs: Vec<[Bytes; 2]>,
) -> Result<Vec<Bytes>> {
    let [base, moved] = trees;
    let keys = |record: &Record| {
        let name = record.key.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        [None, Some(name.to_vec())].map(|name| (record.identity().to_vec(), name))
    };
    // How many files were removed and added, by content, and by content and name.
    let (mut counts, mut sought) = (HashMap::new(), Vec::new());
    for [from, to] in pairs {
        let Some(file) = lookup(&**site.ranges, base, &from).await? else { continue };
        let [of_content, of_name] = keys(&file);
        counts.extend([of_content.clone(), of_name.clone()].map(|key| (key, [0_u64; 2])));
        sought.push((to, of_content, of_name));
    }
    let mut diff = site.diff(base, moved);
    while !sought.is_empty()
        && let Some(change) = diff.next().await?
    {
        for (side, record) in [&change.left, &change.right].into_iter().enumerate() {
            for key in record.iter().flat_map(keys) {
                counts.entry(key).and_modify(|count| count[side] += 1);
            }
        }
    }
    sought.retain(|(to, of_content, of_name)| {
        let [removed, added] = counts[of_content];
        let keeps_name = to.rsplit(|byte| *byte == b'/').next() == of_name.1.as_deref();
        removed != added || (added > 1 && !(keeps_name && counts[of_name] == [1, 1]))
    });
    Ok(sought.into_iter().map(|(to, ..)| to).collect())
}

fn are_same(one: Option<Record>, other: Option<Record>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => one.identity() == other.identity(),
        (one, other) => one.is_none() && other.is_none(),
    }
}
