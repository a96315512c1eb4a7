//! Assembly of a tree from units that are computed concurrently.

use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::{BoxFuture, FutureExt, poll_fn};
use futures::stream::{FuturesUnordered, Stream, StreamExt};

use super::part::{Part, PartJob, Segment};
use super::piece::{Piece, Reused, Written};
use super::stitch::Stitcher;
use crate::descriptor::Child;
use crate::limits::Limits;
use crate::pages::{PageWriter, Walk};
use crate::window::Window;
use crate::{
    Conflict, Folded, LISTED_CONFLICTS, Metarange, Pool, RangeStore, Summary, TreeError, TreeFormat, TreeId,
};

/// Maximum number of concurrent uploads of finished ranges.
const UPLOADS: usize = 8;

/// A new tree, built from a base and from parts in key order.
pub(crate) struct Assembly {
    store: Arc<dyn RangeStore>,
    tree: TreeId,
    /// The position after the base's ranges that were reused or replaced so far.
    base: Walk,
    pages: PageWriter,
    jobs: Window<Result<Part, TreeError>>,
    stitcher: Stitcher,
    finished: VecDeque<Written>,
    uploads: FuturesUnordered<BoxFuture<'static, Result<(), TreeError>>>,
    summary: Summary,
    conflicts: Vec<Conflict>,
}

enum Event {
    Uploaded(Result<(), TreeError>),
    Computed(Result<Part, TreeError>),
    Next(Option<Result<PartJob, TreeError>>),
}

impl Assembly {
    /// Starts a tree that replaces the one whose metarange is `base`.
    pub(crate) fn new(
        store: &Arc<dyn RangeStore>,
        pool: &Pool,
        format: &TreeFormat,
        (tree, base): (TreeId, Arc<Metarange>),
        limits: Limits,
    ) -> Self {
        Self {
            store: Arc::clone(store),
            tree,
            base: Walk::new(base),
            pages: PageWriter::new(store, pool, format, tree),
            jobs: Window::new(limits.units),
            stitcher: Stitcher::new(Arc::clone(store), pool.clone(), *format),
            finished: VecDeque::new(),
            uploads: FuturesUnordered::new(),
            summary: Summary::default(),
            conflicts: Vec::new(),
        }
    }

    /// Computes all parts and adds them. Nothing more is written after the first conflict.
    pub(crate) async fn add_all(
        &mut self,
        mut jobs: impl Stream<Item = Result<PartJob, TreeError>> + Unpin,
    ) -> Result<(), TreeError> {
        let mut are_more = true;
        while (are_more || !self.jobs.is_empty()) && self.conflicts.len() < LISTED_CONFLICTS {
            match poll_fn(|context| self.poll_event(are_more, &mut jobs, context)).await {
                Event::Uploaded(uploaded) => uploaded?,
                Event::Computed(part) => self.place_all(part?).await?,
                Event::Next(Some(job)) => self.jobs.begin(job?),
                Event::Next(None) => are_more = false,
            }
        }
        Ok(())
    }

    /// Writes the remaining ranges, then the metarange. `read` is the number of ranges that the jobs read.
    pub(crate) async fn finish(mut self, read: u64) -> Result<Result<Folded, Vec<Conflict>>, TreeError> {
        if !self.conflicts.is_empty() {
            return Ok(Err(self.conflicts));
        }
        self.reuse_up_to(None).await?;
        self.stitcher.end().await?;
        self.finished.extend(self.stitcher.take_finished());
        while let Some(uploaded) = poll_fn(|context| self.poll_uploads(context)).await {
            uploaded?;
        }
        let (ranges, stitched) = self.stitcher.into_ranges();
        let mut summary = self.summary;
        summary.ranges_read += read + stitched.read;
        (summary.ranges_reused, summary.ranges_taken) = (stitched.reused, stitched.taken);
        let base = self.base.top();
        let count: usize = ranges.iter().map(|child| child.totals().ranges).sum();
        let is_all_reused = count == base.range_count() && count as u64 == stitched.reused;
        if is_all_reused || ranges.iter().map(Child::file).eq(base.children().iter().map(Child::file)) {
            return Ok(Ok(Folded { tree: self.tree, summary }));
        }
        let tree = self.pages.write(ranges).await?;
        summary.bytes_written += self.pages.bytes_written;
        Ok(Ok(Folded { tree, summary }))
    }

    fn poll_event(
        &mut self,
        are_more: bool,
        jobs: &mut (impl Stream<Item = Result<PartJob, TreeError>> + Unpin),
        context: &mut Context<'_>,
    ) -> Poll<Event> {
        if let Poll::Ready(Some(uploaded)) = self.poll_uploads(context) {
            return Poll::Ready(Event::Uploaded(uploaded));
        }
        // Parts wait in the window while uploads are backed up.
        if !self.finished.is_empty() {
            self.jobs.advance(context);
            return Poll::Pending;
        }
        if let Poll::Ready(Some(part)) = self.jobs.poll_next(context) {
            return Poll::Ready(Event::Computed(part));
        }
        match are_more && self.jobs.has_room() {
            true => jobs.poll_next_unpin(context).map(Event::Next),
            false => Poll::Pending,
        }
    }

    /// Polls for the next finished upload; `None` if there is none.
    fn poll_uploads(&mut self, context: &mut Context<'_>) -> Poll<Option<Result<(), TreeError>>> {
        while self.uploads.len() < UPLOADS
            && let Some(Written { range, file }) = self.finished.pop_front()
        {
            self.summary.ranges_written += 1;
            self.summary.bytes_written += file.len() as u64;
            let store = Arc::clone(&self.store);
            self.uploads.push(async move { store.put_range(&range.id, file).await }.boxed());
        }
        self.uploads.poll_next_unpin(context)
    }

    async fn place_all(&mut self, part: Part) -> Result<(), TreeError> {
        self.summary.ranges_read += part.cost.ranges_read;
        self.summary.ranges_written += part.cost.ranges_written;
        self.summary.bytes_written += part.cost.bytes_written;
        for segment in part.segments {
            self.place(segment).await?;
        }
        Ok(())
    }

    async fn place(&mut self, segment: Segment) -> Result<(), TreeError> {
        self.conflicts.extend(segment.conflicts);
        self.conflicts.truncate(LISTED_CONFLICTS);
        if !self.conflicts.is_empty() {
            self.finished.clear();
            self.uploads.clear();
            return Ok(());
        }
        self.reuse_up_to(Some(segment.base.start)).await?;
        self.drop_up_to(segment.base.end).await?;
        for piece in segment.pieces {
            self.jobs.alongside(self.stitcher.push(piece)).await?;
        }
        self.summary.added += segment.effect.added;
        self.summary.changed += segment.effect.changed;
        self.summary.removed += segment.effect.removed;
        self.finished.extend(self.stitcher.take_finished());
        Ok(())
    }

    /// Reuses the base's ranges up to index `end`, or with `None` as the end of the new tree.
    async fn reuse_up_to(&mut self, end: Option<usize>) -> Result<(), TreeError> {
        while end.is_none_or(|end| self.base.passed() < end)
            && let Some(head) = self.base.head()
        {
            let after = self.base.passed() + head.totals().ranges;
            let is_last = after == self.base.top().range_count();
            match head {
                Child::Range(range) => {
                    if let Some(passed) = self.stitcher.try_reuse(Reused::whole(range.clone(), is_last)) {
                        self.jobs.alongside(self.stitcher.push(Piece::Reused(passed))).await?;
                    }
                }
                Child::Page(page) => {
                    // What follows the base's last page may belong in it.
                    let is_unchanged = end.is_none_or(|end| after <= end && !is_last);
                    if !(is_unchanged && self.stitcher.try_reuse_page(page)) {
                        self.base.enter(self.jobs.alongside(self.pages.open(page)).await?);
                        continue;
                    }
                }
            }
            self.base.pass(1);
        }
        Ok(())
    }

    /// Leaves out the base's ranges up to index `end`.
    async fn drop_up_to(&mut self, end: usize) -> Result<(), TreeError> {
        while self.base.passed() < end
            && let Some(head) = self.base.head()
        {
            match head.page().filter(|page| self.base.passed() + page.totals.ranges > end) {
                Some(page) => self.base.enter(self.jobs.alongside(self.pages.open(page)).await?),
                None => self.base.pass(1),
            }
        }
        Ok(())
    }
}
