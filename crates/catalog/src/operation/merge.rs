//! Three-way merges of trees. Merges, reverts, cherry-picks, rollbacks, the lists of their conflicts and the merges of bases all
//! take the steps in this file. Their requests are in [`heads`](super::heads), which publishes the tree.
//!
//! | step | module |
//! |---|---|
//! | name the sides | [`sides`] |
//! | find the base | [`base`] |
//! | scan the changes, and decide about tables on the way | [`scan`], [`tables`] |
//! | dispute the paths whose base is in doubt | [`disputes`] |
//! | decide about units | [`units`] |
//! | merge by path, and put the tables on top | [`apply`] |
//! | report | [`conflicts`], [`warnings`] |

mod apply;
mod base;
pub(crate) mod conflicts;
pub(crate) mod disputes;
pub(crate) mod scan;
pub(crate) mod sides;
mod tables;
pub(crate) mod take_paths;
mod units;
pub(crate) mod warnings;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Fetches, MergeResult, RangeStore, TreeId};
use braid_types::Result;
use bytes::Bytes;

use self::disputes::erased_data::Reuploads;
use self::disputes::moves::Moves;
use self::disputes::taken_back::Carrier;
use self::sides::{Landing, MergeSite, Rules, Sides};
use self::tables::TableDecisions;
use self::warnings::hidden_directories::note_hidden_directories;
use self::warnings::left_behind::note_left_behind;
use crate::model::commit_text::{CommitText, EXPIRED_KEY};
use crate::operation::history::merge_base::{BaseBuilder, MergeBase};
use crate::ports::table_merge::UnwrittenFiles;

/// Carries out one merge.
pub(crate) struct Merger<'a> {
    pub(crate) bases: BaseBuilder<'a>,
    /// Whether only the outcome is asked for.
    is_trial: bool,
    /// Whether it fails if it cannot tell what a side has taken back.
    is_strict: bool,
    /// Whether it was told not to.
    ignores_expired: bool,
    unwritten: UnwrittenFiles,
}

/// The decisions about one merge.
#[derive(Debug, Default)]
struct Decisions {
    tables: TableDecisions,
    moves: Moves,
    reuploads: Reuploads,
    /// The paths that one side changed back after a cherry-pick or a squash, with that commit.
    taken_back: BTreeMap<Bytes, Carrier>,
    /// Keeps the ranges that the searches have read in memory for the merge.
    _fetches: Fetches,
    /// The size of the records that the merge may read.
    read_bytes: u64,
}

#[boxed]
impl Merger<'_> {
    /// Returns the merged tree, or fails with the conflicting paths. Combined tables and warnings are noted in `text`.
    pub(crate) async fn merge(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules: Rules<'_>,
        landing: Landing<'_>,
        text: &mut CommitText,
    ) -> Result<TreeId> {
        let (decisions, sides) = self.decide(sides, base, rules, false).await?;
        self.refuse_undecided_tables(&decisions, landing)?;
        let choices = decisions.tables.outcomes.choices(rules.choices)?;
        let tree = match self.merge_by_path(sides, rules.strategy, &choices).await? {
            MergeResult::Merged(folded) => folded.tree,
            MergeResult::Conflicts(listed) => {
                let summary = self.summarize(listed, sides, &choices, landing).await?;
                return Err(self.conflict_error(&summary, &decisions, base, landing));
            }
        };
        if rules.chooses() && landing.guard.is_some() {
            self.check_choices(&decisions, sides, landing).await?;
        }
        let tree = self.apply(&decisions, sides, tree).await?;
        decisions.tables.outcomes.note(text);
        note_left_behind(sides, &decisions.moves.left_behind, text);
        let ranges = self.bases.scratch.reader();
        note_hidden_directories(&ranges, [sides.destination, tree], &decisions.tables.clashes, text).await?;
        Ok(tree)
    }

    /// Returns all that is decided before the trees are compared path by path, and the sides to compare, whose base has all
    /// disputes. `is_base` tells that two merge bases are merged.
    async fn decide(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules: Rules<'_>,
        is_base: bool,
    ) -> Result<(Decisions, Sides)> {
        let ranges = &self.bases.scratch.reader();
        let site = self.site(ranges, base, is_base);
        let (mut decisions, mut units) = scan::scan(site, sides, base, rules).await?;
        decisions.taken_back = self.find_taken_back(site, sides, base, &decisions.tables).await?;
        let sides = self.add_disputes(&decisions, sides, &mut units).await?;
        if let Some(units) = units {
            let ranges = &self.bases.scratch.reader();
            decisions.tables.decide_units(self.site(ranges, base, is_base), sides, rules, &units).await?;
        }
        Ok((decisions, sides))
    }
}

impl<'a> Merger<'a> {
    pub(crate) fn new(bases: BaseBuilder<'a>, is_trial: bool) -> Self {
        Self {
            bases,
            is_trial,
            is_strict: false,
            ignores_expired: false,
            unwritten: UnwrittenFiles::default(),
        }
    }

    /// Makes it refuse a merge that needs the unknown changes of an expired commit, unless the merge's metadata says to ignore those.
    pub(crate) fn with_metadata(self, metadata: &BTreeMap<String, String>) -> Self {
        let ignores_expired = metadata.get(EXPIRED_KEY).is_some_and(|value| value == "ignore");
        Self { is_strict: !ignores_expired, ignores_expired, ..self }
    }

    fn site<'s>(&'s self, ranges: &'s Arc<dyn RangeStore>, base: &MergeBase, is_base: bool) -> MergeSite<'s> {
        let shares_changes = !base.picks.is_empty()
            || base.squashes.iter().any(|squashes| !squashes.edits_of_other.is_empty());
        let BaseBuilder { context, reads, repository, .. } = self.bases;
        MergeSite {
            context,
            reads,
            repository,
            ranges,
            is_trial: self.is_trial,
            is_base,
            shares_changes: Some(shares_changes).filter(|shares| !(*shares && self.ignores_expired)),
            unwritten: &self.unwritten,
            memory: &self.bases.memory,
        }
    }
}
