//! The jobs of a fold, one per unit.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::Fuse;
use futures::{Stream, StreamExt, ready};

use super::cut::{Cut, Cutter, memory_bytes};
use super::part::{Part, PartJob, Segment};
use super::unit::{Unit, fold_unit};
use crate::changes::check_order;
use crate::fetch_ahead::Backlog;
use crate::kept_changes::ChangeLog;
use crate::limits::Limits;
use crate::opener::Opener;
use crate::pages::{Leaf, Leaves};
use crate::run::Bounds;
use crate::{Change, Metarange, Pool, RangeStore, TreeError, TreeFormat};

/// Maximum number of changes that are taken early, so that their pages can be read concurrently.
const CHANGES_AHEAD: usize = 2048;

/// Splits a stream of changes into jobs.
pub(crate) struct FoldJobs<S> {
    changes: Fuse<S>,
    /// Changes that were taken from the stream, and are not split yet.
    waiting: VecDeque<Change>,
    /// The read of the leaves that the first of them need.
    opening: Option<BoxFuture<'static, Result<Vec<Leaf>, TreeError>>>,
    last_key: Option<Bytes>,
    cutter: Cutter,
    is_all_cut: bool,
    /// Jobs not yet returned.
    backlog: Backlog<PartJob>,
    /// Where the jobs note their changes.
    pub(crate) log: Option<Arc<ChangeLog>>,
    opener: Opener,
    store: Arc<dyn RangeStore>,
    pool: Pool,
    format: TreeFormat,
    has_begun: bool,
}

impl<S: Stream<Item = Result<Change, TreeError>> + Unpin> FoldJobs<S> {
    /// Creates the jobs that fold changes within `bounds` into the tree whose metarange is `base`.
    pub(crate) async fn new(
        store: &Arc<dyn RangeStore>,
        pool: &Pool,
        format: &TreeFormat,
        (base, bounds): (&Arc<Metarange>, Bounds),
        limits: Limits,
        changes: S,
    ) -> Result<Self, TreeError> {
        let ends: Vec<_> = bounds.from.iter().chain(&bounds.until).cloned().collect();
        let leaves = Leaves::open(&**store, base, &ends).await?;
        Ok(Self {
            changes: changes.fuse(),
            waiting: VecDeque::new(),
            opening: None,
            last_key: None,
            cutter: Cutter::new(leaves, *format, limits.ramp(), bounds),
            is_all_cut: false,
            backlog: Backlog::new(),
            log: None,
            opener: Opener::new(Arc::clone(store)),
            store: Arc::clone(store),
            pool: pool.clone(),
            format: *format,
            has_begun: false,
        })
    }

    /// Returns the number of ranges requested from the store.
    pub(crate) fn opened(&self) -> u64 {
        self.opener.opened()
    }

    /// Polls the stream, and checks the order of its changes.
    fn poll_change(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Change>, TreeError>> {
        let change = ready!(self.changes.poll_next_unpin(context)).transpose()?;
        if let Some(change) = &change
            && let Some(last) = self.last_key.replace(change.key.clone())
        {
            check_order(&last, &change.key)?;
        }
        Poll::Ready(Ok(change))
    }

    /// Starts to read the leaves of a change, and of those after it that are ready.
    fn open_leaves(&mut self, change: Change, context: &mut Context<'_>) -> Result<(), TreeError> {
        self.waiting.push_front(change);
        while self.waiting.len() < CHANGES_AHEAD
            && let Poll::Ready(Some(change)) = self.poll_change(context)?
        {
            self.waiting.push_back(change);
        }
        let keys: Vec<_> = self.waiting.iter().map(|change| change.key.clone()).collect();
        let (store, top) = (Arc::clone(&self.store), Arc::clone(&self.cutter.base.top));
        self.opening = Some(async move { Leaf::open(&*store, top, &keys).await }.boxed());
        Ok(())
    }

    fn add_job(&mut self, cut: Cut) {
        let Cut { bounds, ranges, changes } = cut;
        let described: Vec<_> = ranges.clone().map(|index| self.cutter.base[index].clone()).collect();
        let fetches = self.backlog.fetch(&*self.store, &described);
        let opening = self.opener.open([&described]);
        let change_bytes = changes.iter().map(memory_bytes).sum();
        let log = self.log.clone();
        let has_last = ranges.end == self.cutter.base.len();
        // A job that runs inline holds up the cutting of later ones.
        let is_only = !std::mem::replace(&mut self.has_begun, true) && self.is_all_cut;
        let (pool, format, checkpoints) =
            (self.pool.clone(), self.format, Arc::clone(self.pool.checkpoints()));
        let job = async move {
            let [opened] = opening.await?;
            drop(fetches);
            let bytes = opened.iter().map(|opened| opened.range.size).sum();
            let unit = Unit { bounds, ranges: opened, has_last, changes, log };
            let output = pool.run_over(bytes, is_only, move || fold_unit(format, &checkpoints, unit)).await?;
            let (pieces, effect) = (output.pieces, output.effect);
            Ok(Part::from(Segment { base: ranges, pieces, effect, conflicts: Vec::new() }))
        };
        self.backlog.push(job.boxed(), change_bytes);
    }
}

impl<S> Stream for FoldJobs<S>
where
    S: Stream<Item = Result<Change, TreeError>> + Unpin,
{
    type Item = Result<PartJob, TreeError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let jobs = &mut *self;
        while !jobs.is_all_cut && jobs.backlog.wants_more() {
            if let Some(opening) = &mut jobs.opening {
                let leaves = ready!(opening.poll_unpin(context));
                jobs.opening = None;
                jobs.cutter.base.add(leaves?);
            }
            let change = match jobs.waiting.pop_front() {
                None => ready!(jobs.poll_change(context))?,
                waiting => waiting,
            };
            match change {
                Some(change) if jobs.cutter.base.has(&change.key) => {
                    jobs.cutter.push(change).into_iter().for_each(|cut| jobs.add_job(cut));
                }
                Some(change) => jobs.open_leaves(change, context)?,
                None => {
                    jobs.is_all_cut = true;
                    jobs.cutter.finish().into_iter().for_each(|cut| jobs.add_job(cut));
                }
            }
        }
        Poll::Ready(jobs.backlog.pop().map(Ok))
    }
}
