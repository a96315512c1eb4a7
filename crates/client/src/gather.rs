//! Batching of a program's concurrent calls into one request, in which each succeeds or fails independently.
//!
//! A call is sent at once while few requests are in flight. Otherwise it waits briefly for one of them to
//! finish, and is then sent with all other waiting calls. So a program that makes one call at a time has no
//! added latency, and one that makes many sends few requests. No call joins a request that was already sent, so each sees
//! what was acknowledged before it began.

mod links;
mod lookups;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, VecDeque};
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use braid_wire::proto;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tracing::{Instrument, Span};

use crate::client::Client;

/// Maximum number of requests of one queue in flight, unless one of them is slow.
const LANES: usize = 2;
/// Maximum time that a call waits for a request in flight to finish.
const MAX_WAIT: Duration = Duration::from_millis(5);
/// Maximum size in bytes of a request with several calls.
const REQUEST_BYTES: usize = 1 << 20;

/// A kind of call that can be batched.
trait Batched: Debug + Send + Sized + 'static {
    /// Calls with equal keys can share a request.
    type Key: Clone + Debug + Eq + Hash + Send + Sync;
    type Answer: Debug + Send;

    /// Maximum number of calls in one request.
    const MAX_CALLS: usize;

    fn queues(gather: &Gather) -> &Queues<Self>;

    /// Returns its size in a request.
    fn bytes(&self) -> usize;

    /// Sends calls in one attempt, and returns their answers in the same order.
    fn send<'a>(client: &'a Client, key: &'a Self::Key, calls: Vec<Self>)
    -> BoxFuture<'a, Vec<Self::Answer>>;
}

/// The calls that the clones of a client have queued.
#[derive(Debug, Default)]
pub(crate) struct Gather {
    links: Queues<proto::LinkUploadRequest>,
    lookups: Queues<proto::Lookup>,
}

/// The queues that are in use.
type Queues<C> = Mutex<HashMap<<C as Batched>::Key, Queue<C>>>;

#[derive(Debug)]
struct Queue<C: Batched> {
    under_way: usize,
    waiting: VecDeque<Waiting<C>>,
    /// Total number of calls that have left the queue.
    gone: u64,
}

/// A queued call and the channel for its answer.
#[derive(Debug)]
struct Waiting<C: Batched> {
    call: C,
    answer: oneshot::Sender<C::Answer>,
    /// The caller's span.
    span: Span,
}

/// A permit for one request in flight. It must not be dropped while the queues are locked.
struct Lane<C: Batched> {
    client: Client,
    key: C::Key,
    /// A runtime that is shutting down drops new tasks at once, so an unused lane starts no other.
    is_used: bool,
}

impl Client {
    /// Makes one attempt of a call, possibly batched with others. Returns `None` if the task that sent it has stopped.
    async fn together<C: Batched>(&self, key: &C::Key, call: C) -> Option<C::Answer> {
        let (answer, mut answered) = oneshot::channel();
        let mut number = 0;
        self.start_lane_if(key, |queue| {
            number = queue.gone + queue.waiting.len() as u64;
            queue.waiting.push_back(Waiting { call, answer, span: Span::current() });
            queue.under_way < LANES
        });
        if let Ok(ended) = tokio::time::timeout(MAX_WAIT, &mut answered).await {
            return ended.ok();
        }
        self.start_lane_if::<C>(key, |queue| number >= queue.gone);
        answered.await.ok()
    }

    /// Returns a lane for a call that its caller sends itself, if no other is in flight.
    fn idle_lane<C: Batched>(&self, key: &C::Key) -> Option<Lane<C>> {
        let mut lane = self.lane_if::<C>(key, |queue| queue.under_way == 0)?;
        lane.is_used = true;
        Some(lane)
    }

    fn start_lane_if<C: Batched>(&self, key: &C::Key, is_needed: impl FnOnce(&mut Queue<C>) -> bool) {
        // Without a runtime, no caller is waiting for a response any more.
        if let Some(lane) = self.lane_if(key, is_needed)
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(lane.run());
        }
    }

    fn lane_if<C: Batched>(
        &self,
        key: &C::Key,
        is_needed: impl FnOnce(&mut Queue<C>) -> bool,
    ) -> Option<Lane<C>> {
        let is_taken = self.with_queue(key, |queue| {
            let is_taken = is_needed(queue);
            queue.under_way += usize::from(is_taken);
            is_taken
        });
        is_taken.then(|| Lane { client: self.clone(), key: key.clone(), is_used: false })
    }

    /// Changes a queue, which exists only while it is in use.
    fn with_queue<C: Batched, T>(&self, key: &C::Key, change: impl FnOnce(&mut Queue<C>) -> T) -> T {
        let mut queues = C::queues(self.gather()).lock();
        let queue =
            queues.entry(key.clone()).or_insert(Queue { under_way: 0, waiting: VecDeque::new(), gone: 0 });
        let result = change(queue);
        if queue.under_way == 0 && queue.waiting.is_empty() {
            queues.remove(key);
        }
        result
    }
}

impl<C: Batched> Queue<C> {
    /// Takes the next batch, or `None` if the queue is empty. Calls whose callers are gone are dropped.
    fn batch(&mut self) -> Option<Vec<Waiting<C>>> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while let Some(next) = self.waiting.front() {
            bytes += next.call.bytes();
            if !batch.is_empty() && (batch.len() == C::MAX_CALLS || bytes > REQUEST_BYTES) {
                break;
            }
            self.gone += 1;
            batch.extend(self.waiting.pop_front().filter(|waiting| !waiting.answer.is_closed()));
        }
        (!batch.is_empty()).then_some(batch)
    }
}

impl<C: Batched> Drop for Lane<C> {
    fn drop(&mut self) {
        self.client.start_lane_if::<C>(&self.key, |queue| {
            queue.under_way -= 1;
            self.is_used && !queue.waiting.is_empty() && queue.under_way < LANES
        });
    }
}

impl<C: Batched> Lane<C> {
    /// Sends batches until the queue is empty. A lane beyond the limit ends after its request.
    async fn run(mut self) {
        self.is_used = true;
        loop {
            // Callers of one batch wake together: yield so that all of them can enqueue before the next request.
            tokio::task::yield_now().await;
            let Some(batch) = self.client.with_queue(&self.key, Queue::<C>::batch) else { return };
            self.send(batch).await;
            if self.client.with_queue::<C, _>(&self.key, |queue| queue.under_way > LANES) {
                return;
            }
        }
    }

    /// Sends one request, and passes each caller its answer. The request is cancelled if all callers are gone.
    async fn send(&self, batch: Vec<Waiting<C>>) {
        let span = batch[0].span.clone();
        let (calls, mut callers): (Vec<_>, Vec<_>) =
            batch.into_iter().map(|waiting| (waiting.call, waiting.answer)).unzip();
        let all_gone = async {
            for caller in &mut callers {
                caller.closed().await;
            }
        };
        let ended = tokio::select! {
            biased;
            ended = C::send(&self.client, &self.key, calls).instrument(span) => ended,
            () = all_gone => return,
        };
        for (caller, ended) in callers.into_iter().zip(ended) {
            // The caller may be gone.
            let _ = caller.send(ended);
        }
    }
}
