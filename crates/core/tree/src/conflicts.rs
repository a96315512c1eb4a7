//! The conflicts of a merge, as a stream.

use std::sync::Arc;

use crate::intervals::{Gaps, Interval};
use crate::run::{Bounds, Recorder, Run};
use crate::scan::{Look, Scan};
use crate::three_way::{BASE, DEST, Outcome, SOURCE, Sides, in_order, keeps_dest, takes_source, three_way};
use crate::{Conflict, Pool, RangeStore, TreeError, TreeId, key_after};

/// Iterates in key order over the paths that the two sides changed differently since the base.
///
/// Nothing is read where one side has the base's ranges, or both sides have the same ranges. Read-ahead is
/// bounded as in [`Diff`](crate::Diff).
pub struct Conflicts(Scan<3, LookForConflicts>);

impl Conflicts {
    /// Creates a stream of all conflicts of merging `source` into `dest`. Nothing is read yet.
    pub fn new(store: Arc<dyn RangeStore>, pool: &Pool, base: TreeId, dest: TreeId, source: TreeId) -> Self {
        Self(Scan::new(store, pool, in_order(base, dest, source), LookForConflicts))
    }

    /// Restricts the stream to paths after `key`.
    #[must_use]
    pub fn after(mut self, key: &[u8]) -> Self {
        self.0.restart(Bounds { from: Some(key_after(key)), until: None });
        self
    }

    #[cfg(test)]
    pub(crate) fn within(mut self, limits: crate::limits::Limits) -> Self {
        self.0.set_limits(limits);
        self
    }

    /// Returns the next conflict. Do not call again after an error.
    pub async fn next(&mut self) -> Result<Option<Conflict>, TreeError> {
        self.0.next().await
    }
}

#[derive(Debug, Clone, Copy)]
struct LookForConflicts;

impl Look<3> for LookForConflicts {
    type Found = Conflict;

    const GAPS: Gaps = Gaps::OfContested;

    fn unread(&self, interval: &Interval<3>) -> Option<Vec<Conflict>> {
        (keeps_dest(interval) || takes_source(interval)).then(Vec::new)
    }

    fn look(&self, runs: [Run; 3]) -> Result<Vec<Conflict>, TreeError> {
        let (mut recorder, mut found) = (Recorder::default(), Vec::new());
        three_way(runs, |outcome, sides| {
            if outcome == Outcome::Conflict {
                found.push(recorder.conflict(sides)?);
            }
            Ok(())
        })?;
        Ok(found)
    }
}

impl Recorder {
    /// Returns the conflict at the current path of the three sides.
    pub(crate) fn conflict(&mut self, sides: &Sides<'_>) -> Result<Conflict, TreeError> {
        let key = self.key(sides.any());
        let mut record = |side| sides.get(side).map(|run| self.record(&key, run)).transpose();
        let (base, dest, source) = (record(BASE)?, record(DEST)?, record(SOURCE)?);
        Ok(Conflict { key, base, dest, source })
    }
}
