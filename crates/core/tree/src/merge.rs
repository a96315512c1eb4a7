//! Three-way merge of trees.
//!
//! The trees are divided into the key [intervals](crate::intervals) in which they differ. Where only the destination
//! differs from the base, its ranges stay. Where only the source differs, its ranges are taken without being
//! read. The remaining intervals are processed concurrently: the three sides are compared path by path, and
//! the source's changes are folded into the destination's ranges.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use braid_boxed::boxed;
use bytes::Bytes;
use futures::future::{self, FutureExt};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, ready};

use crate::checkpoints::Checkpoints;
use crate::fetch_ahead::Backlog;
use crate::fold::{Assembly, PartJob, Piece, Reused, Segment, Unit, fold_unit};
use crate::intervals::{ChangedIntervals, Gaps, Interval};
use crate::limits::Limits;
use crate::opener::Opener;
use crate::run::{Bounds, Opened, Recorder, Run};
use crate::three_way::{BASE, DEST, Outcome, SOURCE, Sides, in_order, keeps_dest, takes_source, three_way};
use crate::{
    Change, Folded, Metarange, Pool, RangeStore, Record, Summary, TreeError, TreeFormat, TreeId, open_tree,
};

/// A merge stops at this number of conflicts, which bounds its memory.
pub const LISTED_CONFLICTS: usize = 2048;

/// One of the two sides of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Side {
    /// The side that is merged.
    Source,
    /// The side that is merged into.
    Dest,
}

impl Side {
    /// Returns the other side.
    #[must_use]
    pub fn other(self) -> Self {
        if self == Self::Source { Self::Dest } else { Self::Source }
    }
}

/// The strategy for resolving conflicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Strategy {
    /// Conflicts are listed, and nothing is merged.
    #[default]
    Refuse,
    /// The source's content is taken.
    SourceWins,
    /// The destination's content stays.
    DestWins,
}

/// Resolves conflicts path by path.
#[derive(Clone)]
pub struct Choices(Arc<SideOfKey>);

type SideOfKey = dyn Fn(&[u8]) -> Option<Side> + Send + Sync;

impl Choices {
    /// Creates choices from `side`, which returns the winning side for a path, or `None` to leave it to the
    /// strategy. It is called only for conflicting paths.
    pub fn new(side: impl Fn(&[u8]) -> Option<Side> + Send + Sync + 'static) -> Self {
        Self(Arc::new(side))
    }

    fn side(&self, key: &[u8]) -> Option<Side> {
        (self.0)(key)
    }
}

impl Default for Choices {
    fn default() -> Self {
        Self::new(|_| None)
    }
}

impl fmt::Debug for Choices {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Choices")
    }
}

/// The inputs and options of a merge.
#[derive(Debug, Clone, Default)]
pub struct Merge {
    /// The common ancestor.
    pub base: TreeId,
    /// The tree to merge into.
    pub dest: TreeId,
    /// The tree to merge.
    pub source: TreeId,
    /// The strategy for conflicts that no choice resolves.
    pub strategy: Strategy,
    /// Resolutions for individual paths.
    pub choices: Choices,
}

/// A path that the two sides changed differently since the base.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conflict {
    /// The path's raw bytes.
    pub key: Bytes,
    /// Its record in the base.
    pub base: Option<Record>,
    /// Its record in the destination.
    pub dest: Option<Record>,
    /// Its record in the source.
    pub source: Option<Record>,
}

impl Conflict {
    /// Returns its approximate size in memory.
    pub fn memory_bytes(&self) -> usize {
        let records = [&self.base, &self.dest, &self.source].into_iter().flatten();
        size_of::<Self>()
            + self.key.len()
            + records.map(|record| record.value.as_bytes().len()).sum::<usize>()
    }
}

/// The result of a merge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MergeResult {
    /// The merged tree. The summary counts changes relative to the destination, except within source ranges
    /// that were taken without being read.
    Merged(Folded),
    /// The unresolved conflicts in key order, up to [`LISTED_CONFLICTS`]. There is no merged tree.
    Conflicts(Vec<Conflict>),
}

impl From<Result<Folded, Vec<Conflict>>> for MergeResult {
    fn from(result: Result<Folded, Vec<Conflict>>) -> Self {
        result.map_or_else(Self::Conflicts, Self::Merged)
    }
}

/// Merges the changes from `base` to `source` into `dest`. If one side is unchanged, returns the id of the
/// other side's tree with an empty summary, and reads nothing. Where both sides have the same data, the
/// address of the side that changed it is kept.
///
/// The first conflicts are listed; [`Conflicts`](crate::Conflicts) returns all as a stream. Memory use is bounded
/// as in [`fold()`](crate::fold()) for each of the three trees.
///
/// # Errors
/// As [`fold()`](crate::fold()). Ranges written before an error or before the first conflict stay in the
/// store. Nothing is written after the first conflict.
#[boxed]
pub async fn merge(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
) -> Result<MergeResult, TreeError> {
    merge_within(Limits::of_fold(pool), store, pool, format, merge).await
}

/// As [`merge()`], with other limits.
pub(crate) async fn merge_within(
    limits: Limits,
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    merge: &Merge,
) -> Result<MergeResult, TreeError> {
    if let Some(tree) = merge.known_result() {
        return Ok(MergeResult::Merged(Folded { tree, summary: Summary::default() }));
    }
    let trees = merge.open(&**store).await?;
    let mut assembly = Assembly::new(store, pool, format, (merge.dest, Arc::clone(&trees[DEST])), limits);
    let mut jobs = MergeJobs::new(store, pool, format, (trees, Bounds::default()), limits, merge);
    assembly.add_all(&mut jobs).await?;
    assembly.finish(jobs.opened()).await.map(MergeResult::from)
}

impl Merge {
    /// Opens the metaranges of the three trees, in the order of [`in_order`].
    pub(crate) async fn open(&self, store: &dyn RangeStore) -> Result<[Arc<Metarange>; 3], TreeError> {
        let open = |tree| open_tree(store, tree);
        let (base, dest, source) =
            future::try_join3(open(self.base), open(self.dest), open(self.source)).await?;
        Ok(in_order(base, dest, source))
    }

    /// Returns the merged tree if the ids alone determine it.
    pub(crate) fn known_result(&self) -> Option<TreeId> {
        if self.source == self.base || self.source == self.dest {
            return Some(self.dest);
        }
        (self.dest == self.base).then_some(self.source)
    }
}

// The jobs of a merge, one per interval.

/// Yields the jobs of a merge in key order.
pub(crate) struct MergeJobs {
    intervals: BoxStream<'static, Result<Interval<3>, TreeError>>,
    /// Jobs not yet returned.
    backlog: Backlog<PartJob>,
    store: Arc<dyn RangeStore>,
    opener: Opener,
    pool: Pool,
    task: Arc<Task>,
    has_begun: bool,
}

/// Shared state of a merge's jobs.
struct Task {
    format: TreeFormat,
    checkpoints: Arc<Checkpoints>,
    merge: Merge,
    /// Whether a conflict was found. After that, jobs only look for more conflicts.
    has_conflicts: AtomicBool,
}

impl MergeJobs {
    /// Creates the jobs that merge the keys within `bounds`.
    pub(crate) fn new(
        store: &Arc<dyn RangeStore>,
        pool: &Pool,
        format: &TreeFormat,
        (trees, bounds): ([Arc<Metarange>; 3], Bounds),
        limits: Limits,
        merge: &Merge,
    ) -> Self {
        let task = Task {
            format: *format,
            checkpoints: Arc::clone(pool.checkpoints()),
            merge: merge.clone(),
            has_conflicts: AtomicBool::new(false),
        };
        let start =
            (ChangedIntervals::new(trees, bounds, limits.ramp(), Gaps::OfContested), Arc::clone(store));
        let intervals = stream::try_unfold(start, |(mut intervals, store)| async move {
            Ok(intervals.next(&*store).await?.map(|interval| (interval, (intervals, store))))
        });
        Self {
            intervals: intervals.fuse().boxed(),
            backlog: Backlog::new(),
            store: Arc::clone(store),
            opener: Opener::new(Arc::clone(store)),
            pool: pool.clone(),
            task: Arc::new(task),
            has_begun: false,
        }
    }

    /// Returns the number of ranges requested from the store.
    pub(crate) fn opened(&self) -> u64 {
        self.opener.opened()
    }

    fn job(&mut self, interval: Interval<3>) -> PartJob {
        let fetches = self.backlog.fetch(&*self.store, interval.ranges.iter().flatten());
        let opening = self.opener.open(interval.ranges.each_ref().map(Vec::as_slice));
        let (pool, task) = (self.pool.clone(), Arc::clone(&self.task));
        let is_first = !std::mem::replace(&mut self.has_begun, true);
        async move {
            let opened = opening.await?;
            drop(fetches);
            let bytes = opened[DEST].iter().map(|opened| opened.range.size).sum();
            let segment = pool.run_over(bytes, is_first, move || task.merge(opened, &interval)).await?;
            Ok(segment.into())
        }
        .boxed()
    }
}

/// Returns a segment that has the ranges of one side, unread. Parts of a range that the bounds cut are joined again when they are
/// stitched.
fn reused(interval: &Interval<3>, side: usize) -> Segment {
    let ranges = &interval.ranges[side];
    let pieces = ranges.iter().enumerate().map(|(index, range)| {
        Piece::Reused(Reused {
            range: range.clone(),
            is_last: interval.has_last[side] && index + 1 == ranges.len(),
            is_taken: side == SOURCE,
            part: interval.bounds.within(range),
        })
    });
    Segment { base: interval.indices[DEST].clone(), pieces: pieces.collect(), ..Segment::default() }
}

/// Returns whether the destination has changed its one range only outside the bounds, as on one side of a gap.
fn is_dest_changed_elsewhere(opened: &[Vec<Opened>; 3], bounds: &Bounds) -> Result<bool, TreeError> {
    if *bounds == Bounds::default() || opened[DEST].len() != 1 || opened[BASE].len() != 1 {
        return Ok(false);
    }
    let [mut dest, mut base] = [DEST, BASE].map(|side| Run::new(opened[side].clone(), bounds.clone()));
    loop {
        match (dest.advance()?, base.advance()?) {
            (true, true) if dest.key() == base.key() && dest.stored() == base.stored() => {}
            has_more => return Ok(has_more == (false, false)),
        }
    }
}

impl Stream for MergeJobs {
    type Item = Result<PartJob, TreeError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        while self.backlog.wants_more()
            && let Some(interval) = ready!(self.intervals.poll_next_unpin(context)).transpose()?
        {
            let job = match keeps_dest(&interval) {
                true if interval.is_whole() => continue,
                true => future::ok(reused(&interval, DEST).into()).boxed(),
                false if takes_source(&interval) => future::ok(reused(&interval, SOURCE).into()).boxed(),
                false => self.job(interval),
            };
            self.backlog.push(job, 0);
        }
        Poll::Ready(self.backlog.pop().map(Ok))
    }
}

impl Task {
    /// Compares the sides, and folds the source's changes into the destination's ranges.
    fn merge(&self, opened: [Vec<Opened>; 3], interval: &Interval<3>) -> Result<Segment, TreeError> {
        if is_dest_changed_elsewhere(&opened, &interval.bounds)? {
            return Ok(reused(interval, SOURCE));
        }
        let (bounds, has_last) = (interval.bounds.clone(), interval.has_last[DEST]);
        let ranges = opened[DEST].clone();
        let (changes, conflicts) = self.resolve(opened.map(|opened| Run::new(opened, bounds.clone())))?;
        if !conflicts.is_empty() {
            self.has_conflicts.store(true, Ordering::Relaxed);
        }
        if self.has_conflicts.load(Ordering::Relaxed) {
            return Ok(Segment { conflicts, ..Segment::default() });
        }
        let output =
            fold_unit(self.format, &self.checkpoints, Unit { bounds, ranges, has_last, changes, log: None })?;
        let base = interval.indices[DEST].clone();
        Ok(Segment { base, pieces: output.pieces, effect: output.effect, conflicts })
    }

    /// Returns the changes to apply to the destination, and the unresolved conflicts.
    fn resolve(&self, runs: [Run; 3]) -> Result<(Vec<Change>, Vec<Conflict>), TreeError> {
        let (mut recorder, mut changes, mut conflicts) = (Recorder::default(), Vec::new(), Vec::new());
        three_way(runs, |outcome, sides| {
            let Some(winner) = self.winner(outcome, sides) else {
                if conflicts.len() < LISTED_CONFLICTS {
                    conflicts.push(recorder.conflict(sides)?);
                }
                return Ok(());
            };
            let mut change = recorder.change(sides, winner)?;
            if outcome == Outcome::Combine {
                change.value = sides.merged();
            }
            if !sides.is_dest_untouched() {
                change.value = change.value.map(|value| sides.addressed(value));
            }
            if change.value.as_ref().map(|value| &value.as_bytes()[..])
                != sides.get(DEST).and_then(Run::stored)
            {
                changes.push(change);
            }
            Ok(())
        })?;
        Ok((changes, conflicts))
    }

    /// Returns the side whose content the path gets; `None` if the conflict is unresolved.
    fn winner(&self, outcome: Outcome, sides: &Sides<'_>) -> Option<Side> {
        match outcome {
            Outcome::TakeSource => return Some(Side::Source),
            Outcome::Relocate if sides.is_dest_untouched() => return Some(Side::Source),
            Outcome::Relocate | Outcome::Combine => return Some(Side::Dest),
            Outcome::Conflict => {}
        }
        let choice = sides.any().key().and_then(|key| self.merge.choices.side(key));
        choice.or(match self.merge.strategy {
            Strategy::Refuse => None,
            Strategy::SourceWins => Some(Side::Source),
            Strategy::DestWins => Some(Side::Dest),
        })
    }
}

impl Recorder {
    /// Returns the change that sets a path to its state on one side.
    fn change(&mut self, sides: &Sides<'_>, side: Side) -> Result<Change, TreeError> {
        let key = self.key(sides.any());
        let side = if side == Side::Source { SOURCE } else { DEST };
        let record = sides.get(side).map(|run| self.record(&key, run)).transpose()?;
        Ok(Change { key, value: record.map(|record| record.value) })
    }
}
