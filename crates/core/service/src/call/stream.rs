//! Response streams: items batched into messages, until the deadline passes or the service stops.
//!
//! The connection pulls the stream: nothing is produced until there is room to send it. When the client
//! disconnects, the stream and its reads are dropped.

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::PageRequest;
use braid_resources::memory_budget::{Reservation, budget};
use braid_resources::shares::Tenant;
use braid_stopwatch::TimedRequest;
use braid_types::Error;
use braid_wire::{Call, Page};
use futures::future::{BoxFuture, Either, OptionFuture, select};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryFutureExt};
use parking_lot::Mutex;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::{Instrument, Span};

use crate::call::audit::PendingAuditRecord;
use crate::call::timing::name_outcome;
use crate::call::weight::Weigh;
use crate::service::admission::Admission;
use crate::service::caller::MessageSize;
use crate::service::deadline::Deadline;
use crate::service::outcome::{build_deadline_error, build_shutdown_error, interrupted, report};

/// Maximum number of items in one message.
pub(crate) const MESSAGE_ITEMS: usize = 500;

/// Size in bytes at which a message takes no more items.
pub(crate) const MESSAGE_BYTES: usize = 1 << 20;

/// Memory of an open scan: the blocks that it has read ahead, and the messages that its client has not taken yet.
const SCAN_BYTES: u64 = 4 << 20;

/// Time that a message waits for more items once it has one.
const LINGER: Duration = Duration::from_millis(50);

/// A streamed response. It ends after its first error.
pub type Messages<M> = BoxStream<'static, Result<M, Error>>;

/// A streamed response whose items come in batches, none of them empty.
pub type Batches<I> = Messages<Vec<I>>;

/// Returns how many of the first items fit into a page of this size; at least one, if there are any.
pub fn count_fitting_items<I: Weigh>(items: &[I], size: MessageSize) -> usize {
    let mut weight = 0;
    let first_beyond = items.iter().position(|item| {
        weight += item.weight();
        weight > size.page_bytes()
    });
    first_beyond.map_or(items.len(), |count| count.max(1))
}

/// Returns a page from `read`, shorter than requested if it would be too large.
pub async fn read_size_limited_page<I, F>(
    size: MessageSize,
    mut request: PageRequest,
    read: impl Fn(PageRequest) -> F,
) -> Result<Page<I>, Error>
where
    I: Weigh,
    F: Future<Output = Result<Page<I>, Error>>,
{
    loop {
        let page = read(request.clone()).await?;
        request.size = count_fitting_items(&page.items, size);
        if request.size == page.items.len() {
            return Ok(page);
        }
        // The rest of the page that was asked for must come from the same state.
        request.unpinned = false;
    }
}

/// Streams the items from `next` until it returns none.
pub fn stream_items<S, I, F>(
    source: S,
    next: impl Fn(S) -> F + Send + 'static,
) -> impl Stream<Item = Result<I, Error>> + Send
where
    S: Send + 'static,
    I: Send + 'static,
    F: Future<Output = Result<Option<(I, S)>, Error>> + Send + 'static,
{
    stream::try_unfold(source, next)
}

/// Tells whether the caller may still have what a stream shows.
pub(crate) type Recheck = Box<dyn Fn() -> BoxFuture<'static, Result<(), Error>> + Send>;

/// What ends a stream early, and where its result is recorded.
pub(crate) struct StreamLimits {
    pub(crate) effect: Call,
    pub(crate) deadline: Deadline,
    pub(crate) draining: CancellationToken,
    pub(crate) span: Span,
    pub(crate) entry: Arc<Mutex<Option<PendingAuditRecord>>>,
    /// Is asked before each message.
    pub(crate) recheck: Option<Recheck>,
    /// It is paused while the stream waits for its reader.
    pub(crate) timed: TimedRequest,
    pub(crate) is_following: bool,

    /// Set if each message needs a slot for scans.
    pub(crate) scan: Option<(Arc<Admission>, Tenant)>,
    /// The memory of a scan, which is held until its stream ends.
    pub(crate) memory: Option<Reservation>,
}

impl StreamLimits {
    /// Waits for the memory of a scan. The caller must not hold a slot, which open streams need to finish.
    async fn reserve_memory(&mut self) -> Result<(), Error> {
        if let Some((_, tenant)) = &self.scan {
            let reserved = tenant.scope(budget().streams.reserve(SCAN_BYTES)).await.map_err(Error::from);
            self.memory = Some(reserved.inspect_err(|error| report(&self.span, error))?);
        }
        Ok(())
    }
}

/// Opens a stream by the request that `open` makes, which is timed as its first step.
pub(crate) async fn open_stream<'a, I: Send + 'static>(
    mut limits: StreamLimits,
    open: impl FnOnce() -> BoxFuture<'a, Result<Messages<I>, Error>>,
) -> Result<Messages<I>, Error> {
    let stopwatch = limits.timed.stopwatch().clone();
    let opened = stopwatch.scope(limits.reserve_memory().and_then(|()| open())).await;
    if opened.is_err() || limits.is_following {
        std::mem::take(&mut limits.timed).end(name_outcome(opened.as_ref().err()));
    }
    limits.timed.pause();
    Ok(limit_stream(opened?, limits))
}

/// Ends a stream at its limits, and records its result.
fn limit_stream<I: Send + 'static>(mut batches: Messages<I>, limits: StreamLimits) -> Messages<I> {
    let StreamLimits { effect, deadline, draining, span, entry, recheck, timed, scan, memory, .. } = limits;
    let entry = entry.lock().take();
    Box::pin(async_stream::stream! {
        let failure = loop {
            timed.resume();
            let next = timed.stopwatch().scope(async {
                let _slot = OptionFuture::from(scan.as_ref().map(|(admission, tenant)| admission.continue_scan(*tenant))).await;
                batches.next().await
            });
            let batch = match next_batch(next, effect, deadline, &draining).instrument(span.clone()).await {
                Some(Ok(batch)) => batch,
                end => break end.and_then(Result::err),
            };
            let rechecked = OptionFuture::from(recheck.as_ref().map(|recheck| recheck()));
            if let Some(Err(error)) = timed.stopwatch().scope(rechecked).await {
                break Some(error);
            }
            timed.pause();
            yield Ok(batch);
        };
        drop((batches, memory));
        timed.end(name_outcome(failure.as_ref()));
        if let Some(entry) = entry {
            entry.end(failure.as_ref());
        }
        match failure {
            None => drop(span.record("code", "ok")),
            Some(error) => {
                report(&span, &error);
                yield Err(error);
            }
        }
    })
}

async fn next_batch<I>(
    next: impl Future<Output = Option<Result<I, Error>>>,
    kind: Call,
    deadline: Deadline,
    draining: &CancellationToken,
) -> Option<Result<I, Error>> {
    tokio::select! {
        biased;
        () = draining.cancelled() => Some(Err(interrupted(kind, build_shutdown_error()))),
        () = deadline.passed() => Some(Err(interrupted(kind, build_deadline_error()))),
        next = next => next,
    }
}

/// Groups items into non-empty batches. Items that precede an error are still delivered.
pub(crate) fn batches<I: Weigh + Send>(
    items: impl Stream<Item = Result<I, Error>> + Send,
) -> impl Stream<Item = Result<Vec<I>, Error>> + Send {
    async_stream::stream! {
        let mut items = pin!(items.fuse());
        while let Some(first) = items.next().await {
            let (batch, failure) = match first {
                Ok(first) => gather(first, &mut items).await,
                Err(error) => (Vec::new(), Some(error)),
            };
            if !batch.is_empty() {
                yield Ok(batch);
            }
            if let Some(error) = failure {
                yield Err(error);
                return;
            }
        }
    }
}

async fn gather<I: Weigh>(
    first: I,
    items: &mut (impl Stream<Item = Result<I, Error>> + Unpin),
) -> (Vec<I>, Option<Error>) {
    let mut flush = pin!(OptionFuture::from(I::LINGERS.then(|| sleep(LINGER))));
    let mut weight = first.weight();
    let mut batch = vec![first];
    while batch.len() < MESSAGE_ITEMS && weight < MESSAGE_BYTES {
        match select(items.next(), &mut flush).await {
            Either::Left((Some(Ok(item)), _)) => {
                weight += item.weight();
                batch.push(item);
            }
            Either::Left((Some(Err(error)), _)) => return (batch, Some(error)),
            Either::Left((None, _)) | Either::Right(_) => break,
        }
    }
    (batch, None)
}

#[cfg(test)]
mod tests {
    use braid_types::Code;
    use futures::channel::mpsc;

    use super::*;

    #[derive(Debug, PartialEq)]
    struct Item(usize);

    impl Weigh for Item {
        fn weight(&self) -> usize {
            self.0
        }
    }

    async fn sizes(items: Vec<Result<Item, Error>>) -> Vec<Result<usize, Code>> {
        let batches = batches(stream::iter(items));
        batches.map(|batch| batch.map(|batch| batch.len()).map_err(|error| error.code())).collect().await
    }

    #[tokio::test]
    async fn batches_are_bounded_in_items_and_in_bytes() {
        let light = (0..1001).map(|_| Ok(Item(1))).collect();
        assert_eq!(sizes(light).await, [Ok(500), Ok(500), Ok(1)]);
        let heavy = (0..5).map(|_| Ok(Item(MESSAGE_BYTES / 2))).collect();
        assert_eq!(sizes(heavy).await, [Ok(2), Ok(2), Ok(1)]);
        assert_eq!(sizes(Vec::new()).await, []);
    }

    #[tokio::test]
    async fn what_came_before_a_failure_is_given() {
        let failure = || Err(Error::new(Code::Corrupt, "s", "m"));
        assert_eq!(sizes(vec![Ok(Item(1)), failure(), Ok(Item(1))]).await, [Ok(1), Err(Code::Corrupt)]);
        assert_eq!(sizes(vec![failure()]).await, [Err(Code::Corrupt)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_source_does_not_hold_back_what_is_there() {
        let (sender, receiver) = mpsc::unbounded();
        let mut batches = pin!(batches(receiver));
        sender.unbounded_send(Ok(Item(1))).unwrap();
        assert_eq!(batches.next().await.unwrap().unwrap(), [Item(1)]);
    }

    impl From<Vec<Item>> for Item {
        fn from(items: Vec<Item>) -> Self {
            Item(items.len())
        }
    }

    fn limits(deadline: Deadline, draining: CancellationToken) -> StreamLimits {
        StreamLimits {
            effect: Call::Read,
            deadline,
            draining,
            span: Span::none(),
            entry: Arc::default(),
            recheck: None,
            timed: TimedRequest::default(),
            is_following: false,

            scan: None,
            memory: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_ends_when_the_service_does() {
        let draining = CancellationToken::new();
        let items = stream::iter([Ok(Item(1))]).chain(stream::pending());
        let mut answers = limit_stream(batches(items).boxed(), limits(Deadline::NONE, draining.clone()));
        assert_eq!(answers.next().await.unwrap().unwrap(), [Item(1)]);
        draining.cancel();
        assert_eq!(answers.next().await.unwrap().unwrap_err().code(), Code::Unavailable);
        assert!(answers.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_ends_at_its_deadline() {
        let (items, deadline) =
            (stream::pending::<Result<Item, Error>>(), Deadline::after(Duration::from_secs(3)));
        let mut answers = limit_stream(items.boxed(), limits(deadline, CancellationToken::new()));
        assert_eq!(answers.next().await.unwrap().unwrap_err().code(), Code::DeadlineExceeded);
    }
}
