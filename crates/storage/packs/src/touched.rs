//! The paths that the commits of some legs changed, in order.

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::Arc;

use braid_types::Result;
use bytes::Bytes;
use parquet::file::statistics::Statistics;

use crate::packs::GroupRef;
use crate::path_row::POSITION_COLUMN;
use crate::prefix_row::rows_in;
use crate::{Leg, Packs, PathSpan, Position, PrefixRow, Touch};

/// A cursor that only moves forwards. It holds one row group of each run.
pub(crate) struct Touched<'a> {
    packs: &'a Packs,
    legs: &'a [Leg],
    /// A directory that was added or removed counts as changed at every path.
    directories: VecDeque<PathSpan>,
    runs: Vec<RunCursor>,
}

struct RunCursor {
    groups: VecDeque<GroupRef>,
    touches: Arc<[Touch]>,
    next: usize,
}

/// Returns the first path after this one.
pub(crate) fn path_after(path: &[u8]) -> Bytes {
    [path, b"\0"].concat().into()
}

fn positions_in((footer, number): &GroupRef) -> Option<RangeInclusive<Position>> {
    let Statistics::Int64(bounds) =
        footer.metadata.row_group(*number).column(POSITION_COLUMN).statistics()?
    else {
        return None;
    };
    Some(*bounds.min_opt()? as Position..=*bounds.max_opt()? as Position)
}

impl<'a> Touched<'a> {
    /// It is complete only within `span`.
    pub(crate) async fn open(packs: &'a Packs, legs: &'a [Leg], span: &PathSpan) -> Result<Self> {
        let mut touched = Self { packs, legs, directories: VecDeque::new(), runs: Vec::new() };
        if legs.iter().all(|leg| leg.from == leg.to) {
            return Ok(touched);
        }
        let mut rows = rows_in(packs.prefixes(), span);
        rows.retain(|row| legs.iter().any(|leg| leg.has(packs.graph(), row.position)));
        touched.directories = rows.into_iter().map(PrefixRow::span).collect();
        for run in packs.manifest.paths.chunks(1) {
            let mut groups = packs.cache.path_groups(&*packs.store, run, span).await?;
            groups.retain(|group| {
                positions_in(group).is_none_or(|found| legs.iter().any(|leg| leg.may_have(&found)))
            });
            touched.runs.push(RunCursor { groups: groups.into(), touches: Arc::default(), next: 0 });
        }
        Ok(touched)
    }

    /// Returns the changed path or directory that has `path`, or else the first after it.
    pub(crate) async fn first_from(&mut self, path: &[u8]) -> Result<Option<PathSpan>> {
        while self.directories.pop_front_if(|directory| !directory.reaches(path)).is_some() {}
        let mut first = self.directories.front().cloned();
        for run in &mut self.runs {
            run.seek(self.packs, self.legs, path).await?;
            if let Some(next) = run.touches.get(run.next).map(Touch::path)
                && first.as_ref().is_none_or(|first| *next < *first.start)
            {
                let end = path_after(next);
                first = Some(PathSpan { start: end.slice(..next.len()), end: Some(end) });
            }
        }
        Ok(first)
    }
}

impl RunCursor {
    /// Moves to the first change by these legs that is not before `path`, or to the end.
    async fn seek(&mut self, packs: &Packs, legs: &[Leg], path: &[u8]) -> Result<()> {
        loop {
            self.next += self.touches[self.next..].partition_point(|touch| touch.path() < path);
            while let Some(touch) = self.touches.get(self.next) {
                if legs.iter().any(|leg| leg.has(packs.graph(), touch.position)) {
                    return Ok(());
                }
                self.next += 1;
            }
            let Some((footer, number)) = self.groups.pop_front() else { return Ok(()) };
            if footer.bounds(number).is_none_or(|(_, last)| last >= path) {
                self.touches = packs.cache.touches_in(&*packs.store, (footer, number)).await?;
                self.next = 0;
            }
        }
    }
}
