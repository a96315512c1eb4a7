//! Group commit: jobs that arrive for a branch while a transaction is in flight are batched into the next one.
//!
//! Within a process, a branch's groups run sequentially in their own task, so a cancelled caller does not affect the
//! others. A group closes before its transaction begins, so each job sees everything acknowledged before it arrived.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_stopwatch::{Activity, Part, Stopwatch};
use braid_types::{BranchName, Code, Error, Result, limits};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::{Instant, timeout_at};
use tracing::{Instrument, Span};

use crate::context::Context;
use crate::model::branch_address::BranchAddress;

/// Size of paths and entries, in bytes, at which a group is full.
const GROUP_BYTES: usize = 4 << 20;
/// Maximum number of operations queued for one branch; further callers wait for room.
const WAITING_OPERATIONS: usize = 2 * limits::TRANSACTION_OPERATIONS;

/// Maximum number of yields to the runtime before a group closes.
const SETTLING: usize = 16;

/// A kind of job that runs in groups.
pub(crate) trait Grouped: Sized + Send + Sync + 'static {
    type Answer: Send + 'static;

    /// Number of operations at which a group is full. A larger job runs alone.
    const GROUP_OPERATIONS: usize;

    /// Maximum time for which the next group waits for the callers of the last one. It also waits no longer than a quarter
    /// of the time that the last one took.
    const LINGER: Duration = Duration::ZERO;

    /// Returns the job's number of operations.
    fn operations(&self) -> usize {
        1
    }

    /// Estimates the bytes that the job writes, as far as they are known before it runs.
    fn bytes(&self) -> usize {
        0
    }

    /// Runs a group, and returns the result of each job in order.
    fn run<'a>(
        context: &'a Context,
        at: &'a BranchAddress,
        jobs: &'a [&'a Self],
    ) -> BoxFuture<'a, Vec<Result<Self::Answer>>>;
}

/// The queues of all branches for one kind of job. Cheap to clone.
pub(crate) struct GroupQueues<J: Grouped>(Cache<BranchAddress, Arc<GroupQueue<J>>>);

/// The queue of one branch.
struct GroupQueue<J: Grouped> {
    /// A permit for each operation that may wait. First come, first served.
    room: Arc<Semaphore>,
    waiting: Mutex<Waiting<J>>,
    arrived: Notify,
}

struct Waiting<J: Grouped> {
    queue: VecDeque<Queued<J>>,
    /// Whether a task is draining the queue.
    running: bool,
    /// Number of jobs in the last group.
    last: usize,
}

struct Queued<J: Grouped> {
    job: J,
    answer: oneshot::Sender<Result<J::Answer>>,
    /// The caller's tracing span.
    span: Span,
    stopwatch: Stopwatch,
    _room: OwnedSemaphorePermit,
}

/// A queued job. Dropping it withdraws the job, unless its group has closed.
pub(crate) struct Pending<T> {
    answer: oneshot::Receiver<Result<T>>,
    _queued: Activity,
}

impl<T> Pending<T> {
    /// Waits for the result of a job on this branch.
    pub(crate) async fn result(self, branch: &BranchName) -> Result<T> {
        self.answer.await.unwrap_or_else(|_| {
            let message = format!("outcome unknown for '{branch}': its task stopped unexpectedly");
            Err(Error::new(Code::OutcomeUnknown, branch.as_str(), message))
        })
    }
}

impl<J: Grouped> Waiting<J> {
    fn new() -> Self {
        Self { queue: VecDeque::new(), running: false, last: 0 }
    }

    fn is_settled(&self) -> bool {
        self.queue.len() >= self.last
    }
}

impl<J: Grouped> Clone for GroupQueues<J> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<J: Grouped> GroupQueues<J> {
    pub(crate) fn new() -> Self {
        Self(CacheBuilder::new(10_000).time_to_idle(Duration::from_secs(600)).build())
    }

    /// Runs a job in the next group of its branch.
    pub(crate) async fn run(&self, context: &Context, at: &BranchAddress, job: J) -> Result<J::Answer> {
        self.enter(context, at, vec![job]).await.remove(0).result(&at.branch).await
    }

    /// Queues jobs together, and starts a task if none is running. Their operations must fit within the
    /// queue's limit.
    pub(crate) async fn enter(
        &self,
        context: &Context,
        at: &BranchAddress,
        jobs: Vec<J>,
    ) -> Vec<Pending<J::Answer>> {
        let group = self.0.get_with(at, || Arc::new(GroupQueue::new()));
        let permits: usize = jobs.iter().map(J::operations).sum();
        let permits = u32::try_from(permits).expect("operations are limited");
        Stopwatch::current().note_branch(at.repository.as_str(), at.branch.as_str());
        let _activity = Part::Queue.begin();
        let room = Arc::clone(&group.room).acquire_many_owned(permits).await;
        let mut room = room.expect("the semaphore is never closed");
        let mut answers = Vec::with_capacity(jobs.len());
        let mut waiting = group.waiting.lock();
        for job in jobs {
            let (answer, answered) = oneshot::channel();
            let of_job = room.split(job.operations()).expect("there is room for every job");
            let (span, stopwatch) = (Span::current(), Stopwatch::current());
            waiting.queue.push_back(Queued { job, answer, span, stopwatch, _room: of_job });
            answers.push(Pending { answer: answered, _queued: Part::Queue.begin() });
        }
        if !std::mem::replace(&mut waiting.running, true) {
            tokio::spawn(drain(context.clone(), at.clone(), Arc::clone(&group)));
        }
        group.arrived.notify_one();
        answers
    }
}

impl<J: Grouped> GroupQueue<J> {
    fn new() -> Self {
        Self {
            room: Arc::new(Semaphore::new(WAITING_OPERATIONS)),
            waiting: Mutex::new(Waiting::new()),
            arrived: Notify::new(),
        }
    }

    /// Waits briefly for the callers of the last group to return before the next group closes. A single
    /// request is not delayed.
    async fn settle(&self) {
        for _ in 0..SETTLING {
            if self.waiting.lock().is_settled() {
                return;
            }
            tokio::task::yield_now().await;
        }
    }

    /// Waits for this many jobs. Busy callers would otherwise stay split into two groups that take turns.
    async fn linger(&self, jobs: usize, longest: Duration) {
        let (end, is_complete) = (Instant::now() + longest, || self.waiting.lock().queue.len() >= jobs);
        while !is_complete() && timeout_at(end, self.arrived.notified()).await.is_ok() {}
    }

    /// Takes the next group. If the queue is empty, marks the task as ended and returns `None`.
    fn next(&self) -> Option<Vec<Queued<J>>> {
        let mut waiting = self.waiting.lock();
        let mut group = Vec::new();
        let (mut operations, mut bytes) = (0, 0);
        while let Some(next) = waiting.queue.front() {
            operations += next.job.operations();
            bytes += next.job.bytes();
            if !group.is_empty() && (operations > J::GROUP_OPERATIONS || bytes > GROUP_BYTES) {
                break;
            }
            group.extend(waiting.queue.pop_front().filter(|queued| !queued.answer.is_closed()));
        }
        waiting.running = !group.is_empty();
        if waiting.running {
            waiting.last = group.len();
        }
        waiting.running.then_some(group)
    }
}

/// Runs groups until the queue is empty.
async fn drain<J: Grouped>(context: Context, at: BranchAddress, group: Arc<GroupQueue<J>>) {
    let ending = TaskGuard(group);
    loop {
        ending.0.settle().await;
        let Some(queued) = ending.0.next() else { return };
        let jobs: Vec<&J> = queued.iter().map(|queued| &queued.job).collect();
        let began = Instant::now();
        let stopwatch: Stopwatch = queued.iter().map(|queued| &queued.stopwatch).collect();
        let ended = stopwatch.scope(J::run(&context, &at, &jobs)).instrument(queued[0].span.clone()).await;
        let callers = queued.len() + ending.0.waiting.lock().queue.len();
        for (queued, ended) in queued.into_iter().zip(ended) {
            // Sending fails if the caller is gone.
            let _ = queued.answer.send(ended);
        }
        let longest = J::LINGER.min(began.elapsed() / 4);
        // Timers are no finer than this.
        if callers > 1 && longest >= Duration::from_millis(1) {
            ending.0.linger(callers.min(J::GROUP_OPERATIONS), longest).await;
        }
    }
}

/// Lets the next job start a new task if this one stops unexpectedly. Waiting callers notice through their
/// channels.
struct TaskGuard<J: Grouped>(Arc<GroupQueue<J>>);

impl<J: Grouped> Drop for TaskGuard<J> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0.waiting.lock() = Waiting::new();
        }
    }
}
