//! The search for diff items in one interval of the trees.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;

use super::parts::{DiffParts, ask};
use crate::diff::{compare, content_differs};
use crate::intervals::Interval;
use crate::run::{Bounds, Recorder, Run};
use crate::scan::{Look, LookAtChanges};
use crate::three_way::{BASE, DEST, Outcome, SOURCE, Sides, keeps_dest, takes_source, three_way};
use crate::{Changed, Difference, DifferenceKind, DirectoryQuery, PrefixChanges, RangeDescriptor, TreeError};

/// Finds items. A common prefix may be found in several parts.
#[derive(Clone)]
pub(super) struct LookForItems {
    query: Arc<DirectoryQuery>,
    parts: Option<Arc<dyn DiffParts>>,
}

impl LookForItems {
    pub(super) fn of(query: &DirectoryQuery) -> Self {
        Self { query: Arc::new(query.clone()), parts: None }
    }

    /// Lets other processes find items too.
    pub(super) fn ask(&mut self, parts: &Arc<dyn DiffParts>) {
        self.parts = Some(Arc::clone(parts));
    }

    /// Returns the common prefix that contains all paths of a range, if there is one.
    fn only_prefix(&self, first: &Bytes, last: &Bytes) -> Option<Bytes> {
        self.query.common_prefix(first).filter(|prefix| last.starts_with(prefix))
    }

    /// Counts paths from the descriptor if only one side has any, and they form one range under one common
    /// prefix.
    fn count_range(
        &self,
        bounds: &Bounds,
        left: &[RangeDescriptor],
        right: &[RangeDescriptor],
    ) -> Option<Vec<Changed>> {
        let (range, kind) = match (left, right) {
            ([range], []) => (range, DifferenceKind::Removed),
            ([], [range]) => (range, DifferenceKind::Added),
            _ => return None,
        };
        let prefix = self.only_prefix(&range.min_key, &range.max_key)?;
        if !bounds.hold(range) {
            return None;
        }
        Some(vec![Changed::CommonPrefix(PrefixChanges::of(prefix, kind, range.count))])
    }
}

impl Look<2> for LookForItems {
    type Found = Changed;

    fn elsewhere(&self, interval: &Interval<2>) -> Option<BoxFuture<'static, Option<Vec<Changed>>>> {
        ask(&**self.parts.as_ref()?, interval)
    }

    fn unread(&self, interval: &Interval<2>) -> Option<Vec<Changed>> {
        self.count_range(&interval.bounds, &interval.ranges[0], &interval.ranges[1])
    }

    fn look(&self, [left, right]: [Run; 2]) -> Result<Vec<Changed>, TreeError> {
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        compare(left, right, content_differs, |kind, left, right| {
            let key = if kind == DifferenceKind::Added { right } else { left }.key();
            let key = key.expect("the run stands at the difference");
            match found.last_mut() {
                Some(Changed::CommonPrefix(last)) if key.starts_with(&last.prefix) => {
                    last.count_path(kind, false);
                }
                _ => found.push(self.query.item(recorder.difference(kind, left, right)?)),
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl LookAtChanges for LookForItems {
    fn look_at(&self, change: Difference) -> Option<Changed> {
        (!change.is_relocation()).then(|| self.query.item(change))
    }
}

impl Look<3> for LookForItems {
    type Found = Changed;

    fn elsewhere(&self, interval: &Interval<3>) -> Option<BoxFuture<'static, Option<Vec<Changed>>>> {
        ask(&**self.parts.as_ref()?, interval)
    }

    fn unread(&self, interval: &Interval<3>) -> Option<Vec<Changed>> {
        if keeps_dest(interval) {
            return Some(Vec::new());
        }
        let (dest, source) = (&interval.ranges[DEST], &interval.ranges[SOURCE]);
        takes_source(interval).then(|| self.count_range(&interval.bounds, dest, source)).flatten()
    }

    fn look(&self, runs: [Run; 3]) -> Result<Vec<Changed>, TreeError> {
        if runs[DEST].begins_as(&runs[BASE]) {
            let [dest, _, source] = runs;
            return Look::<2>::look(self, [dest, source]);
        }
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        three_way(runs, |outcome, sides| {
            let key = sides.any().key().expect("the run stands at the path");
            match found.last_mut() {
                _ if outcome == Outcome::Relocate => {}
                Some(Changed::CommonPrefix(last)) if key.starts_with(&last.prefix) => {
                    last.count_path(sides.kind(), outcome == Outcome::Conflict);
                }
                _ => found.push(self.query.item(recorder.merge_difference(outcome, sides)?)),
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl Recorder {
    /// Returns a merge's change at the current path of its three sides, as a difference from the destination
    /// to the source.
    fn merge_difference(&mut self, outcome: Outcome, sides: &Sides<'_>) -> Result<Difference, TreeError> {
        let key = self.key(sides.any());
        let mut record = |side| sides.get(side).map(|run| self.record(&key, run)).transpose();
        let (left, right) = (record(DEST)?, record(SOURCE)?);
        Ok(Difference { key, kind: sides.kind(), conflict: outcome == Outcome::Conflict, left, right })
    }
}
