//! Three-way merges of trees. Merges, reverts, cherry-picks, rollbacks, their previews and the merges of bases all take the steps
//! in this file. Their requests are in [`heads`](crate::operation::heads), which publishes the tree.
//!
//! | step | module |
//! |---|---|
//! | name the sides | [`sides`] |
//! | find the base | [`base`] |
//! | scan the changes, and list the doubts | [`scan`], [`doubts`] |
//! | decide about tables | [`tables`] |
//! | dispute the paths that must conflict although the trees do not show it | [`disputes`] |
//! | decide about units | [`units`] |
//! | follow moves, if asked | [`followed_moves`] |
//! | merge the rows of files, if asked | [`rows`] |
//! | merge by path, and put the tables on top | [`apply`] |
//! | report | [`conflicts`], [`warnings`], [`preview`] |

mod apply;
mod base;
pub(crate) mod conflicts;
pub(crate) mod disputes;
mod doubts;
pub(crate) mod followed_moves;
mod preview;
pub(crate) mod rows;
pub(crate) mod scan;
pub(crate) mod sides;
mod tables;
pub(crate) mod take_paths;
mod units;
pub(crate) mod warnings;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Conflicts, MergeResult, RangeStore, Strategy, TreeId};
use braid_types::Result;
use bytes::Bytes;
use tokio::sync::OnceCell;

use self::conflicts::ConflictSummary;
use self::disputes::erased_data::ErasedRecords;
use self::disputes::taken_back::Carrier;
use self::doubts::Doubts;
use self::followed_moves::FollowedMoves;
use self::rows::RowRequest;
use self::scan::Findings;
use self::sides::{Landing, MergeRules, MergeSite, Sides};
use self::tables::TableDecisions;
use crate::model::commit_text::{CommitText, EXPIRED_KEY};
use crate::operation::history::merge_base::{BaseBuilder, MergeBase};
use crate::ports::table_merge::{Trees, UnwrittenFiles};
use crate::transaction::load::load_metadata;

/// Carries out one merge.
pub(crate) struct Merger<'a> {
    pub(crate) bases: BaseBuilder<'a>,
    /// Whether only the outcome is asked for.
    is_trial: bool,
    /// Whether it goes on if it cannot tell what a side has taken back. `None` if there is no request to say so.
    ignores_expired: Option<bool>,
    erased: ErasedRecords,
    unwritten: UnwrittenFiles,
    /// Without it, no rows are merged.
    rows: Option<RowRequest>,
    /// That of the repository, once a step has needed it.
    metadata: OnceCell<BTreeMap<String, String>>,
}

/// The result of a merge.
pub(crate) struct FinishedMerge {
    pub(crate) tree: TreeId,
    /// The files whose rows were merged by another key than the repository's, or with conflicts that the request decided.
    pub(crate) decided_files: Vec<String>,
}

/// The decisions about one merge.
#[derive(Default)]
struct Decisions {
    /// Its doubts are those that conflict.
    found: Findings,
    /// The other doubts. Their paths get the plain three-way result.
    overruled: Doubts,
    tables: TableDecisions,
    /// The paths that one side changed back after a cherry-pick or a squash, with that commit.
    taken_back: BTreeMap<Bytes, Carrier>,
    followed: FollowedMoves,
    /// Whether the request has asked for that.
    follows_moves: bool,
}

#[boxed]
impl Merger<'_> {
    /// Returns the merged tree, or fails with the conflicting paths. Combined tables and warnings are noted in `text`.
    pub(crate) async fn merge(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules: MergeRules<'_>,
        landing: Landing<'_>,
        text: &mut CommitText,
    ) -> Result<FinishedMerge> {
        let (mut decisions, trees) = self.decide(sides, base, rules, false).await?;
        decisions.tables.check(landing.branch, &landing.visible())?;
        let rows = self.merge_rows(&mut decisions, trees, base, rules, Some(landing)).await?;
        if rules.strategy != Strategy::Refuse && !rows.blocking.is_empty() {
            return Err(ConflictSummary::of_blocking_files(&rows, landing).error(&decisions, base, landing));
        }
        let choices = decisions.tables.outcomes.choices(rules.choices)?;
        let tree = match self.merge_by_path(trees, rules.strategy, &choices).await? {
            MergeResult::Merged(folded) => folded.tree,
            MergeResult::Conflicts(listed) => {
                let summary = self.summarize(listed, trees, &choices, &rows, landing).await?;
                return Err(summary.error(&decisions, base, landing));
            }
        };
        assert!(!rows.fails_anyway, "a conflict without a side ends the merge by path");
        decisions.followed.check_rights(landing)?;
        if rules.chooses() {
            self.check_choices(&decisions, trees, landing).await?;
        }
        let tree = self.apply(&decisions, trees, tree).await?;
        decisions.tables.outcomes.note(text);
        decisions.note_warnings(sides, base, text);
        Ok(FinishedMerge { tree, decided_files: rows.decided_files })
    }

    /// Returns all that is decided before the trees are compared path by path, and the trees to compare, whose base has all
    /// disputes. `is_base` tells that two merge bases are merged.
    async fn decide(
        &self,
        mut sides: Sides,
        base: &MergeBase,
        rules: MergeRules<'_>,
        is_base: bool,
    ) -> Result<(Decisions, Trees)> {
        let Trees { base: base_tree, destination, source } = sides.trees;
        if source == destination || source == base_tree && !base.shares_changes() {
            return Ok((Decisions::default(), sides.trees));
        }
        let ranges = &self.ranges();
        let site = self.site(ranges, base, is_base);
        let (mut found, reading, mut units) = scan::scan(site, sides, rules).await?;
        let tables = TableDecisions::new(site, sides, rules, &base.disputed, &reading, &found.tables).await?;
        // A table keeps the files that it needs, and VACUUM deletes the others.
        found.reuploads.disputed.retain(|path| !tables.covers(&String::from_utf8_lossy(path)));
        let taken_back = self.find_taken_back(site, sides.trees, base, &tables).await?;
        let moves = match rules.follows_moves {
            true => FollowedMoves::find(site, sides.trees, &found.doubts).await?,
            false => FollowedMoves::default(),
        };
        let overruled = found
            .doubts
            .extract_if(.., |path, _| rules.overrules_doubt(path) && !moves.lead_to(path))
            .collect();
        let mut decisions = Decisions {
            found,
            overruled,
            tables,
            taken_back,
            followed: FollowedMoves::default(),
            follows_moves: rules.follows_moves,
        };
        decisions.disputed().for_each(|path| units.add_disputed(path));
        sides.trees.base = self.bases.fold(base_tree, self.bases.disputes(decisions.disputed())).await?;
        let ranges = &self.ranges();
        decisions.tables.decide_units(self.site(ranges, base, is_base), sides, rules, &units).await?;
        // A move is in doubt until here, so that a unit around it conflicts.
        if !moves.is_empty() {
            decisions.follow(moves);
            let mut changes = decisions.followed.settle_old_paths();
            changes.extend(self.bases.disputes(decisions.disputed()));
            sides.trees.base = self.bases.fold(base_tree, changes).await?;
        }
        Ok((decisions, sides.trees))
    }
}

impl<'a> Merger<'a> {
    pub(crate) fn new(bases: BaseBuilder<'a>, is_trial: bool) -> Self {
        let erased = ErasedRecords::of(bases.context, bases.repository);
        Self {
            bases,
            is_trial,
            ignores_expired: None,
            erased,
            unwritten: UnwrittenFiles::default(),
            rows: None,
            metadata: OnceCell::new(),
        }
    }

    /// Lets it merge the rows of the files for which the request or the repository asks.
    pub(crate) fn with_rows(self, request: RowRequest) -> Self {
        Self { rows: Some(request), ..self }
    }

    async fn load_repository_metadata(&self) -> Result<&BTreeMap<String, String>> {
        self.metadata.get_or_try_init(|| load_metadata(self.bases.reads, self.bases.repository)).await
    }

    /// Makes it refuse a merge that needs the unknown changes of an expired commit, unless the merge's metadata says to ignore those.
    pub(crate) fn with_metadata(self, metadata: &BTreeMap<String, String>) -> Self {
        Self {
            ignores_expired: Some(metadata.get(EXPIRED_KEY).is_some_and(|value| value == "ignore")),
            ..self
        }
    }

    /// Returns the store of all trees that exist now, the temporary ones included.
    fn ranges(&self) -> Arc<dyn RangeStore> {
        self.bases.scratch.reader()
    }

    fn conflicts_of(&self, Trees { base, destination, source }: Trees) -> Conflicts {
        Conflicts::new(self.ranges(), &self.bases.context.merge_pool, base, destination, source)
    }

    fn site<'s>(&'s self, ranges: &'s Arc<dyn RangeStore>, base: &MergeBase, is_base: bool) -> MergeSite<'s> {
        let BaseBuilder { context, reads, repository, ref memory, .. } = self.bases;
        let shares_changes =
            Some(base.shares_changes()).filter(|shares| !shares || self.ignores_expired != Some(true));
        MergeSite {
            context,
            reads,
            repository,
            ranges,
            memory,
            merger: self,
            is_base,
            has_virtual_base: base.is_virtual,
            shares_changes,
        }
    }
}
