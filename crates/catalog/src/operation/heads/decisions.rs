//! What is decided about a merge before its trees are compared path by path: its base, its tables, and the paths that moves, erasures,
//! cherry-picks and squashes dispute. Merges, reverts, cherry-picks, the lists of their conflicts and the merges of bases all begin here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Fetches, RangeStore, Side, Strategy, TreeId};
use braid_types::{Code, CommitId, Error, Result};
use bytes::Bytes;

use super::changed_ranges::ChangedRanges;
use super::erased_data::{ErasedRecords, Reuploads};
use super::merge::{Rules, Sides};
use super::moves::{Move, MoveSearch, Moves};
use super::tables::{MergeSite, Searches, TableDecisions, UnitSearch};
use super::taken_back::{Carrier, TakenBack};
use crate::graph::Fork;
use crate::model::choices::Choices;
use crate::model::commit_text::EXPIRED_KEY;
use crate::operation::history::merge_base::{BaseBuilder, BaseRules, MergeBase, Settlement};
use crate::ports::table_merge::UnwrittenFiles;

/// Maximum number of disputed paths that an error explains.
const EXPLAINED: usize = 3;

/// Prepares one merge.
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
pub(crate) struct Decisions {
    pub(crate) tables: TableDecisions,
    pub(crate) moves: Moves,
    pub(super) reuploads: Reuploads,
    /// The paths that one side changed back after a cherry-pick or a squash, with that commit.
    taken_back: BTreeMap<Bytes, Carrier>,
    /// Keeps the ranges that the searches have read in memory for the merge.
    fetches: Fetches,
    /// The size of the records that the merge may read.
    pub(super) read_bytes: u64,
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

    /// Returns the base of a merge, in which the tables of several bases are combined.
    pub(crate) async fn base(&self, fork: Fork) -> Result<MergeBase> {
        self.bases.base(fork, Some(self)).await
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

#[boxed]
impl Merger<'_> {
    /// Returns the decisions, and the sides to compare, whose base has all disputes.
    pub(crate) async fn prepare(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules: Rules<'_>,
    ) -> Result<(Decisions, Sides)> {
        self.decide(sides, base, rules, false).await
    }

    async fn decide(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules: Rules<'_>,
        is_base: bool,
    ) -> Result<(Decisions, Sides)> {
        let ranges = &self.bases.scratch.reader();
        let site = self.site(ranges, base, is_base);
        let trees = [sides.base, sides.destination, sides.source];
        let mut decisions = Decisions::default();
        let mut units = None;
        let brings_changes = sides.source != sides.base && sides.source != sides.destination;
        let erased = ErasedRecords::of(site.context, site.repository);
        let has_searches = site.context.parts.tables.is_some() || !erased.is_empty();
        if brings_changes && (has_searches || sides.destination != sides.base) {
            let changed = Arc::new(ChangedRanges::new(&**ranges, trees, site.memory).await?);
            decisions.read_bytes = changed.read_bytes();
            decisions.reuploads = Reuploads::find(site, trees, &changed, erased.clone()).await?;
            let moves = MoveSearch::new(
                ranges,
                &site.context.merge_pool,
                trees,
                &changed,
                &self.bases.memory,
                erased,
            );
            let mut searches =
                Searches { moves, units: UnitSearch::new(&changed), fetches: Fetches::default() };
            decisions.tables =
                TableDecisions::new(site, sides, rules, &base.disputed, &changed, &mut searches).await?;
            // A table keeps the files that it needs, and VACUUM deletes the others.
            decisions
                .reuploads
                .disputed
                .retain(|path| !decisions.tables.covers(&String::from_utf8_lossy(path)));
            decisions.moves = searches.moves.finish().await?;
            decisions.fetches = searches.fetches;
            units = Some(searches.units);
        }
        let TakenBack { paths, unknown } = TakenBack::find(site, base, trees, &decisions.tables).await?;
        if let Some(commit) = unknown.filter(|_| self.is_strict) {
            return Err(unknown_changes(commit));
        }
        decisions.taken_back = paths;
        let sides = self.add_disputes(&decisions, sides, &mut units).await?;
        if let Some(units) = units {
            let ranges = &self.bases.scratch.reader();
            decisions.tables.decide_units(self.site(ranges, base, is_base), sides, rules, &units).await?;
        }
        Ok((decisions, sides))
    }

    /// Returns the sides with the disputed paths in their base, and gives those paths to the search for units.
    async fn add_disputes(
        &self,
        decisions: &Decisions,
        sides: Sides,
        units: &mut Option<UnitSearch>,
    ) -> Result<Sides> {
        let disputed: Vec<_> = decisions.disputed().cloned().collect();
        if disputed.is_empty() {
            return Ok(sides);
        }
        let units = match units {
            Some(units) => units,
            None => {
                let trees = [sides.base, sides.destination, sides.source];
                units.insert(UnitSearch::new(
                    &ChangedRanges::new(&*self.bases.scratch.reader(), trees, &self.bases.memory).await?,
                ))
            }
        };
        for path in &disputed {
            units.add_disputed(path);
        }
        Ok(Sides { base: self.bases.dispute(sides.base, &disputed).await?, ..sides })
    }
}

#[boxed]
impl BaseRules for Merger<'_> {
    async fn settle(
        &self,
        base: &MergeBase,
        trees: [TreeId; 2],
        commits: [CommitId; 2],
    ) -> Result<Settlement> {
        let [destination, source] = trees;
        let commits = [base.commit, Some(commits[0]), Some(commits[1])];
        let sides = Sides { base: base.tree, destination, source, commits, pick: None };
        let no_choices = Choices::default();
        let rules = Rules { strategy: Strategy::Refuse, choices: &no_choices, combines: Some(true) };
        let (decisions, _) = self.decide(sides, base, rules, true).await?;
        let choices = decisions.tables.outcomes.choices(&no_choices)?;
        let changes = decisions.tables.outcomes.changes();
        let mut disputed: Vec<_> = decisions.disputed().cloned().collect();
        disputed.extend(decisions.tables.into_refused_paths().into_iter().map(|conflict| conflict.key));
        Ok(Settlement { choices, addresses: decisions.reuploads.readable, changes, disputed })
    }
}

fn unknown_changes(commit: CommitId) -> Error {
    let short = commit.short();
    let message = format!(
        "the history around commit '{short}' has expired, so the merge cannot tell whether one side took back what a cherry-pick or a \
         squash brought: check the diff for files or rows that were deleted on one side, and merge with the metadata {EXPIRED_KEY}=ignore"
    );
    Error::new(Code::DataNotFound, commit.to_hex(), message)
}

impl Decisions {
    fn disputed(&self) -> impl Iterator<Item = &Bytes> {
        self.moves.disputed.keys().chain(self.taken_back.keys()).chain(&self.reuploads.disputed)
    }

    /// Adds to a conflict why some of its paths are disputed. The bases disagree about those of `in_base`.
    pub(crate) fn explain(
        &self,
        error: &Error,
        paths: &[String],
        in_base: &BTreeSet<Bytes>,
        visible: &PathFilter,
    ) -> Error {
        let reasons = paths.iter().filter_map(|path| self.reason(path, in_base, visible)).take(EXPLAINED);
        let message = reasons.fold(error.to_string(), |message, reason| format!("{message}; {reason}"));
        Error::new(error.code(), error.subject(), message)
    }

    fn reason(&self, path: &str, in_base: &BTreeSet<Bytes>, visible: &PathFilter) -> Option<String> {
        if let Some(Move { from, mover, is_removed }) = self.moves.disputed.get(path.as_bytes()) {
            let from = String::from_utf8_lossy(from);
            let from = if visible.contains(&from) { format!("'{from}'") } else { "a file".to_owned() };
            let [mover, other] = match mover {
                Side::Source => ["source", "destination"],
                Side::Dest => ["destination", "source"],
            };
            let change = if *is_removed { "deleted or moved" } else { "changed" };
            return Some(format!("the {mover} moved {from} to '{path}', and the {other} {change} it"));
        }
        if let Some(carrier) = self.taken_back.get(path.as_bytes()) {
            let (kind, commit) = match carrier {
                Carrier::Pick(commit) => ("cherry-pick", commit),
                Carrier::Squash(commit) => ("squash", commit),
            };
            return Some(format!("one side changed '{path}' back after the {kind} {}", commit.short()));
        }
        if self.reuploads.disputed.contains(path.as_bytes()) {
            return Some(format!("one side stored '{path}' again after it was erased"));
        }
        in_base.contains(path.as_bytes()).then(|| format!("the merge bases disagree about '{path}'"))
    }
}
