//! The queue of one branch, and the task that drains it.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use braid_types::{Code, Error, Reason, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;
use tracing::Instrument;

use super::BranchQueues;
use super::checking::Inbox;
use super::request::HeadRequest;
use crate::graph::KnownAncestors;
use crate::model::branch_address::BranchAddress;

/// Maximum number of requests and slots waiting for one branch; further ones are rejected.
pub(super) const WAITING: usize = 1024;
/// Maximum number of requests in a batch.
const BATCH_REQUESTS: usize = 64;
/// Maximum total size of the commit texts in a batch of several requests, in bytes.
const BATCH_BYTES: usize = 1 << 20;

/// Limits of the wait for the callers of the last batch, which is half as long as that took. One batch is cheaper than two.
const SHORTEST_LINGER: Duration = Duration::from_millis(2);
const LONGEST_LINGER: Duration = Duration::from_millis(50);

/// Maximum number of cached ancestors of a head; a larger set is discarded.
const REMEMBERED: usize = 200_000;

/// The queue of one branch.
#[derive(Debug, Default)]
pub(crate) struct BranchQueue {
    waiting: Mutex<Waiting>,
    /// Notified whenever an entry is queued.
    came: Notify,
    /// The known ancestors of the last batch's head.
    reached: Mutex<Option<KnownAncestors>>,
    pub(super) unchecked: Inbox,
}

#[derive(Debug, Default)]
struct Waiting {
    queue: VecDeque<QueueEntry>,
    /// Whether a task is draining the queue.
    running: bool,
}

#[derive(Debug)]
enum QueueEntry {
    Request(Box<HeadRequest>),
    Slot(oneshot::Sender<QueueSlot>),
}

/// A slot in the queue, held until it is dropped.
#[derive(Debug)]
pub(crate) struct QueueSlot {
    _ended: oneshot::Sender<()>,
}

/// The next unit of work.
#[derive(Debug)]
enum Next {
    Batch(Vec<HeadRequest>),
    Slot(oneshot::Sender<QueueSlot>),
}

impl BranchQueue {
    /// Queues a request, and starts a task if none runs.
    pub(super) fn enter(
        self: &Arc<Self>,
        queues: &BranchQueues,
        at: &BranchAddress,
        request: HeadRequest,
    ) -> Result<()> {
        self.push(queues, at, QueueEntry::Request(Box::new(request)))
    }

    /// Waits for a slot.
    pub(super) async fn reserve(
        self: &Arc<Self>,
        queues: &BranchQueues,
        at: &BranchAddress,
    ) -> Result<QueueSlot> {
        let (begin, begun) = oneshot::channel();
        self.push(queues, at, QueueEntry::Slot(begin))?;
        let broke_off = |_| {
            let message = format!("the queue of branch '{}' stopped unexpectedly", at.branch);
            Error::new(Code::Unavailable, at.branch.as_str(), message)
        };
        begun.await.map_err(broke_off)
    }

    fn push(self: &Arc<Self>, queues: &BranchQueues, at: &BranchAddress, entry: QueueEntry) -> Result<()> {
        let mut waiting = self.waiting.lock();
        if waiting.queue.len() >= WAITING {
            // Cancelled entries do not count towards the limit.
            waiting.queue.retain(QueueEntry::is_wanted);
        }
        if waiting.queue.len() >= WAITING {
            return Err(too_many(at));
        }
        waiting.queue.push_back(entry);
        self.came.notify_one();
        if !std::mem::replace(&mut waiting.running, true) {
            tokio::spawn(run(queues.clone(), Arc::clone(self)));
        }
        Ok(())
    }

    /// Caches the known ancestors of the branch's head.
    pub(super) fn remember(&self, reached: Option<KnownAncestors>) {
        *self.reached.lock() = reached.filter(|reached| reached.len() <= REMEMBERED);
    }

    /// Takes the cached ancestors. They may belong to an outdated head.
    pub(super) fn take_remembered(&self) -> Option<KnownAncestors> {
        self.reached.lock().take()
    }

    /// Waits briefly for the callers of a batch to come back, on top of those that are queued. Busy callers would otherwise stay split
    /// into two batches that take turns. A caller who is alone is not delayed.
    async fn linger(&self, answered: usize, took: Duration) {
        let callers = (answered + self.waiting.lock().queue.len()).min(BATCH_REQUESTS);
        let come_back = async {
            while self.waiting.lock().queue.len() < callers {
                self.came.notified().await;
            }
        };
        if callers > 1 {
            // On timeout, continue with fewer.
            let _ = tokio::time::timeout((took / 2).clamp(SHORTEST_LINGER, LONGEST_LINGER), come_back).await;
        }
    }

    /// Takes the next unit of work. If the queue is empty, marks the task as ended and returns `None`.
    fn next(&self) -> Option<Next> {
        let mut waiting = self.waiting.lock();
        let next = waiting.next();
        waiting.running = next.is_some();
        next
    }
}

impl Waiting {
    fn next(&mut self) -> Option<Next> {
        let mut batch = Chosen::default();
        while let Some(entry) = self.queue.pop_front() {
            match entry {
                entry if !entry.is_wanted() => {}
                QueueEntry::Slot(begin) if batch.requests.is_empty() => return Some(Next::Slot(begin)),
                QueueEntry::Request(request) if batch.takes(&request) => batch.add(*request),
                later => {
                    self.queue.push_front(later);
                    break;
                }
            }
        }
        (!batch.requests.is_empty()).then_some(Next::Batch(batch.requests))
    }
}

/// The requests of the next batch.
#[derive(Default)]
struct Chosen {
    requests: Vec<HeadRequest>,
    keys: HashSet<Bytes>,
    text_size: usize,
    commits_layers: bool,
}

impl Chosen {
    /// Returns whether a request may join the batch. A duplicate waits for the result of the first.
    fn takes(&self, request: &HeadRequest) -> bool {
        self.requests.is_empty()
            || (!self.commits_layers
                && !request.commits_layers()
                && self.requests.len() < BATCH_REQUESTS
                && self.text_size + request.text_size() <= BATCH_BYTES
                && !self.keys.contains(&request.key()))
    }

    fn add(&mut self, request: HeadRequest) {
        self.commits_layers = request.commits_layers();
        self.text_size += request.text_size();
        self.keys.insert(request.key());
        self.requests.push(request);
    }
}

impl QueueEntry {
    /// Returns whether the caller is still waiting.
    fn is_wanted(&self) -> bool {
        match self {
            Self::Request(request) => request.is_wanted(),
            Self::Slot(begin) => !begin.is_closed(),
        }
    }
}

/// Processes the queue until it is empty.
async fn run(queues: BranchQueues, queue: Arc<BranchQueue>) {
    let ending = TaskGuard(queue);
    while let Some(next) = ending.0.next() {
        match next {
            Next::Batch(requests) => {
                let (count, is_alone, begun) = (requests.len(), requests[0].commits_layers(), Instant::now());
                let span = requests[0].span.clone();
                queues.run_batch(Some(&ending.0), requests).instrument(span).await;
                if !is_alone {
                    ending.0.linger(count, begun.elapsed()).await;
                }
            }
            Next::Slot(begin) => {
                let (ended, end) = oneshot::channel();
                // Nothing is ever sent: the slot ends when it is dropped, which is at once if the caller is
                // gone.
                drop(begin.send(QueueSlot { _ended: ended }));
                let _ = end.await;
            }
        }
    }
}

/// Lets the next request start a new task if this one stops unexpectedly. Waiting callers notice through
/// their channels.
struct TaskGuard(Arc<BranchQueue>);

impl Drop for TaskGuard {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0.waiting.lock() = Waiting::default();
        }
    }
}

pub(super) fn too_many(at: &BranchAddress) -> Error {
    let message = format!(
        "{WAITING} requests are already waiting for branch '{}' of repository '{}': try again",
        at.branch, at.repository
    );
    Error::new(Code::Busy, at.branch.as_str(), message).with_reason(Reason::QueueFull)
}
