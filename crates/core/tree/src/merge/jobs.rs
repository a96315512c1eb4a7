//! The jobs of a merge, one per interval.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use futures::future::{self, FutureExt};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, ready};

use super::{LISTED_CONFLICTS, Merge, Side, Strategy};
use crate::checkpoints::Checkpoints;
use crate::fetch_ahead::Backlog;
use crate::fold::{PartJob, Piece, Reused, Segment, Unit, fold_unit};
use crate::intervals::{ChangedIntervals, Gaps, Interval};
use crate::limits::Limits;
use crate::opener::Opener;
use crate::run::{Bounds, Opened, Recorder, Run};
use crate::three_way::{BASE, DEST, Outcome, SOURCE, Sides, keeps_dest, takes_source, three_way};
use crate::{Change, Conflict, Metarange, Pool, RangeStore, TreeError, TreeFormat};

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
