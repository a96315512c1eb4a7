//! The jobs of a fold, one per unit.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::FutureExt;
use futures::{Stream, StreamExt, ready};

use super::cut::{Cut, Cutter};
use super::part::{Part, PartJob, Segment};
use super::unit::{Unit, fold_unit};
use crate::changes::check_order;
use crate::limits::Limits;
use crate::opener::Opener;
use crate::run::Bounds;
use crate::{Change, Metarange, Pool, RangeStore, TreeError, TreeFormat};

/// Splits a stream of changes into jobs.
pub(crate) struct FoldJobs<S> {
    changes: S,
    last_key: Option<Bytes>,
    /// `None` once all changes are split.
    cutter: Option<Cutter>,
    /// Units not yet returned, in reverse order.
    cut: Vec<Cut>,
    opener: Opener,
    base: Arc<Metarange>,
    pool: Pool,
    format: TreeFormat,
    has_begun: bool,
}

impl<S> FoldJobs<S> {
    /// Creates the jobs that fold changes within `bounds` into the tree whose metarange is `base`.
    pub(crate) fn new(
        store: &Arc<dyn RangeStore>,
        pool: &Pool,
        format: &TreeFormat,
        (base, bounds): (&Arc<Metarange>, Bounds),
        limits: Limits,
        changes: S,
    ) -> Self {
        Self {
            changes,
            last_key: None,
            cutter: Some(Cutter::new(Arc::clone(base), *format, limits.ramp(), bounds)),
            cut: Vec::new(),
            opener: Opener::new(Arc::clone(store)),
            base: Arc::clone(base),
            pool: pool.clone(),
            format: *format,
            has_begun: false,
        }
    }

    /// Returns the number of ranges requested from the store.
    pub(crate) fn opened(&self) -> u64 {
        self.opener.opened()
    }

    fn job(&mut self, cut: Cut) -> PartJob {
        let Cut { bounds, ranges, changes } = cut;
        let opening = self.opener.open([&self.base.ranges()[ranges.clone()]]);
        let has_last = ranges.end == self.base.ranges().len();
        // A job that runs inline holds up the cutting of later ones.
        let is_only = !std::mem::replace(&mut self.has_begun, true) && self.cutter.is_none();
        let (pool, format, checkpoints) =
            (self.pool.clone(), self.format, Arc::clone(self.pool.checkpoints()));
        async move {
            let [opened] = opening.await?;
            let bytes = opened.iter().map(|opened| opened.range.size).sum();
            let unit = Unit { bounds, ranges: opened, has_last, changes };
            let output = pool.run_over(bytes, is_only, move || fold_unit(format, &checkpoints, unit)).await?;
            let (pieces, effect) = (output.pieces, output.effect);
            Ok(Part::from(Segment { base: ranges, pieces, effect, conflicts: Vec::new() }))
        }
        .boxed()
    }
}

impl<S> Stream for FoldJobs<S>
where
    S: Stream<Item = Result<Change, TreeError>> + Unpin,
{
    type Item = Result<PartJob, TreeError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let jobs = &mut *self;
        loop {
            if let Some(cut) = jobs.cut.pop() {
                return Poll::Ready(Some(Ok(jobs.job(cut))));
            }
            let Some(cutter) = &mut jobs.cutter else {
                return Poll::Ready(None);
            };
            match ready!(jobs.changes.poll_next_unpin(context)).transpose()? {
                Some(change) => {
                    let last_key = jobs.last_key.replace(change.key.clone());
                    last_key.map_or(Ok(()), |last| check_order(&last, &change.key))?;
                    jobs.cut.extend(cutter.push(change));
                }
                None => {
                    let rest = jobs.cutter.take().map(Cutter::finish).unwrap_or_default();
                    jobs.cut.extend(rest.into_iter().rev());
                }
            }
        }
    }
}
