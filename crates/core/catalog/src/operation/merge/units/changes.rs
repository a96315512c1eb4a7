//! Comparing what the two sides of a merge did to a unit.

use std::cmp::Ordering;

use braid_boxed::boxed;
use braid_tree::{Conflict, Diff, Difference, Side};
use braid_types::Result;

use super::search::Unit;
use crate::operation::merge::sides::{MergeSite, Rules};
use crate::operation::merge::tables::disputes::{NAMED_PATHS, differ};
use crate::ports::table_merge::Trees;

/// The paths by which a choice of sides names a unit.
#[derive(Default)]
pub(crate) struct Dispute {
    /// The first of them.
    pub(crate) paths: Vec<Conflict>,
    /// The side that the choices and the strategy name for all of them.
    pub(crate) side: Option<Side>,
}

/// The changes of both sides to the files of a unit.
#[derive(Default)]
struct UnitChanges {
    conflicts: Dispute,
    /// The files that only one side changed, in the logs and elsewhere.
    in_logs: Dispute,
    elsewhere: Dispute,
    /// Whether the destination has a change of its own, and whether the source has.
    has_own: [bool; 2],
    share_a_write: bool,
    share_a_deletion: bool,
}

impl Dispute {
    fn add(&mut self, path: Conflict, rules: Rules<'_>) {
        if self.paths.is_empty() {
            self.side = rules.side_of(&path.key);
        } else {
            self.side = self.side.filter(|side| rules.side_of(&path.key) == Some(*side));
        }
        if self.paths.len() < NAMED_PATHS {
            self.paths.push(path);
        }
    }

    /// Returns `None` if a merge by path gives the unit as one side has it, and loses no change of the other.
    #[boxed]
    pub(crate) async fn about(
        site: MergeSite<'_>,
        trees: Trees,
        unit: &Unit,
        rules: Rules<'_>,
    ) -> Result<Option<Self>> {
        let mut diffs = [trees.destination, trees.source]
            .map(|side| site.changes(trees.base, side).under(unit.directory.as_bytes()));
        let mut ours = next_file(site, &mut diffs[0]).await?;
        if ours.is_none() {
            return Ok(None);
        }
        let mut theirs = next_file(site, &mut diffs[1]).await?;
        if theirs.is_none() {
            return Ok(None);
        }
        let mut changes = UnitChanges::default();
        loop {
            let order = match (&ours, &theirs) {
                (None, None) => return Ok(changes.into_dispute()),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(ours), Some(theirs)) => ours.key.cmp(&theirs.key),
            };
            changes.add([ours.take_if(|_| order.is_le()), theirs.take_if(|_| order.is_ge())], unit, rules);
            if order.is_le() {
                ours = next_file(site, &mut diffs[0]).await?;
            }
            if order.is_ge() {
                theirs = next_file(site, &mut diffs[1]).await?;
            }
        }
    }
}

/// Skips the markers of directories, which are no part of a table.
async fn next_file(site: MergeSite<'_>, diff: &mut Diff) -> Result<Option<Difference>> {
    loop {
        match site.erased().next_change(diff).await? {
            Some(change) if change.key.ends_with(b"/") => {}
            next => return Ok(next),
        }
    }
}

impl UnitChanges {
    /// Takes what the destination and the source did to one path.
    fn add(&mut self, changes: [Option<Difference>; 2], unit: &Unit, rules: Rules<'_>) {
        let path = match changes {
            [None, None] => return,
            [Some(ours), Some(theirs)] => return self.add_shared(ours, theirs, rules),
            [Some(Difference { key, left, right, .. }), None] => {
                self.has_own[0] = true;
                Conflict { key, base: left.clone(), dest: right, source: left }
            }
            [None, Some(Difference { key, left, right, .. })] => {
                self.has_own[1] = true;
                Conflict { key, base: left.clone(), dest: left, source: right }
            }
        };
        // An upload over erased data counts as a change, but no choice can tell its two versions apart.
        if !differ(path.dest.as_ref(), path.source.as_ref()) {
            return;
        }
        let inside = String::from_utf8_lossy(&path.key[unit.directory.len()..]);
        match unit.format.is_some_and(|format| format.has_in_log(&inside)) {
            true => self.in_logs.add(path, rules),
            false => self.elsewhere.add(path, rules),
        }
    }

    fn add_shared(&mut self, ours: Difference, theirs: Difference, rules: Rules<'_>) {
        if differ(ours.right.as_ref(), theirs.right.as_ref()) {
            let conflict =
                Conflict { key: ours.key, base: ours.left, dest: ours.right, source: theirs.right };
            self.conflicts.add(conflict, rules);
        } else if ours.right.is_some() {
            self.share_a_write = true;
        } else {
            self.share_a_deletion = true;
        }
    }

    fn into_dispute(self) -> Option<Dispute> {
        let has_one_state = match self.has_own {
            [false, false] => true,
            [true, true] => false,
            // One side has gone on from the other's state, as after a cherry-pick. Equal deletions alone do not show that: one side may
            // have dropped the table or reverted a version, while the other compacted the same files and kept their rows.
            _ => self.share_a_write || !self.share_a_deletion,
        };
        if has_one_state && self.conflicts.paths.is_empty() {
            return None;
        }
        [self.conflicts, self.in_logs, self.elsewhere].into_iter().find(|dispute| !dispute.paths.is_empty())
    }
}
