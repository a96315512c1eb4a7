//! Group commit: writes that arrive for a branch while a transaction is in flight are batched into the next
//! one.
//!
//! Within a process, a branch's transactions run sequentially in their own task, so a cancelled caller does
//! not affect the others. A group closes before its transaction begins, so each job sees everything
//! acknowledged before it arrived. Jobs are decided on top of each other in arrival order, and each gets its
//! own result. An unknown outcome applies to the whole group.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use braid_memory_cache::{Cache, CacheBuilder};
use braid_types::{BranchName, Code, Error, limits};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tracing::{Instrument, Span};

use super::StagedOperation;
use super::job::Job;
use super::run::JobResult;
use crate::branch_address::BranchAddress;
use crate::context::Context;

/// Number of operations at which a group is full. A larger job runs alone.
const GROUP_OPERATIONS: usize = 512;
/// Size of paths and entries, in bytes, at which a group is full.
const GROUP_BYTES: usize = 4 << 20;
/// Estimated size of a moved or copied entry, which is unknown until it is read.
const MOVED_ENTRY_BYTES: usize = 200;
/// Maximum number of operations queued for one branch; further callers wait for room.
const WAITING_OPERATIONS: usize = 2 * limits::TRANSACTION_OPERATIONS;

/// Maximum number of yields to the runtime before a group closes.
const SETTLING: usize = 16;

/// The job queue of one branch.
#[derive(Debug)]
struct GroupCommit {
    /// A permit for each operation that may wait. First come, first served.
    room: Arc<Semaphore>,
    waiting: Mutex<Waiting>,
}

#[derive(Debug, Default)]
struct Waiting {
    queue: VecDeque<Queued>,
    /// Whether a task is draining the queue.
    running: bool,
    /// Number of jobs in the last group.
    last: usize,
}

#[derive(Debug)]
struct Queued {
    job: Job,
    answer: oneshot::Sender<JobResult>,
    /// The caller's tracing span.
    span: Span,
    _room: OwnedSemaphorePermit,
}

impl Waiting {
    fn is_settled(&self) -> bool {
        self.queue.len() >= self.last
    }
}

impl Default for GroupCommit {
    fn default() -> Self {
        Self { room: Arc::new(Semaphore::new(WAITING_OPERATIONS)), waiting: Mutex::default() }
    }
}

/// The job queues of all branches. Cheap to clone.
#[derive(Clone)]
pub(crate) struct GroupCommits {
    context: Context,
    groups: Cache<BranchAddress, Arc<GroupCommit>>,
}

impl GroupCommits {
    pub(crate) fn new(context: Context) -> Self {
        let idle = Duration::from_secs(600);
        Self { context, groups: CacheBuilder::new(10_000).time_to_idle(idle).build() }
    }

    fn group(&self, branch: &BranchAddress) -> Arc<GroupCommit> {
        self.groups.get_with(branch, Arc::default)
    }

    /// Runs a job: in a group if it is on a single branch, alone if it is on several.
    pub(crate) async fn run_job(&self, mut job: Job) -> JobResult {
        self.context.place_sources(&mut job).await?;
        if job.branches.len() > 1 {
            return self.context.run_jobs(&job.branches, &[&job]).await.remove(0);
        }
        let group = self.group(&job.branches[0]);
        let subject = job.branches[0].branch.clone();
        let answer = group.enter(&self.context, vec![job]).await.remove(0);
        answer.await.unwrap_or_else(|_| Err(broke_off(&subject)))
    }

    /// Runs single-branch jobs independently, and returns the results in order. Jobs of the same branch are
    /// queued together, so that they can share a transaction.
    pub(crate) async fn run_together(&self, jobs: Vec<Job>) -> Vec<JobResult> {
        let mut ended: Vec<Option<JobResult>> = std::iter::repeat_with(|| None).take(jobs.len()).collect();
        let mut of_branch: BTreeMap<BranchAddress, Vec<(usize, Job)>> = BTreeMap::new();
        for (index, mut job) in jobs.into_iter().enumerate() {
            match self.context.place_sources(&mut job).await {
                Ok(()) => of_branch.entry(job.branches[0].clone()).or_default().push((index, job)),
                Err(error) => ended[index] = Some(Err(error)),
            }
        }
        let mut answers = Vec::new();
        for (at, jobs) in of_branch {
            let (indexes, jobs): (Vec<_>, Vec<_>) = jobs.into_iter().unzip();
            let lined_up = self.group(&at).enter(&self.context, jobs).await;
            answers.extend(
                indexes.into_iter().zip(lined_up).map(|(index, answer)| (index, at.branch.clone(), answer)),
            );
        }
        for (index, subject, answer) in answers {
            ended[index] = Some(answer.await.unwrap_or_else(|_| Err(broke_off(&subject))));
        }
        ended.into_iter().map(|ended| ended.expect("every job has ended")).collect()
    }
}

fn broke_off(subject: &BranchName) -> Error {
    let message = format!("outcome unknown for '{subject}': its task stopped unexpectedly");
    Error::new(Code::OutcomeUnknown, subject.as_str(), message)
}

impl GroupCommit {
    /// Queues jobs together, and starts a task if none is running. Their operations must fit within the
    /// queue's limit.
    async fn enter(self: &Arc<Self>, context: &Context, jobs: Vec<Job>) -> Vec<oneshot::Receiver<JobResult>> {
        let permits: usize = jobs.iter().map(Job::size).sum();
        let permits = u32::try_from(permits).expect("operations are limited");
        let room = Arc::clone(&self.room).acquire_many_owned(permits).await;
        let mut room = room.expect("the semaphore is never closed");
        let mut answers = Vec::with_capacity(jobs.len());
        let mut waiting = self.waiting.lock();
        for job in jobs {
            let (answer, answered) = oneshot::channel();
            let of_job = room.split(job.size()).expect("there is room for every job");
            waiting.queue.push_back(Queued { job, answer, span: Span::current(), _room: of_job });
            answers.push(answered);
        }
        if !std::mem::replace(&mut waiting.running, true) {
            tokio::spawn(run(context.clone(), Arc::clone(self)));
        }
        answers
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

    /// Takes the next group. If the queue is empty, marks the task as ended and returns `None`.
    fn next(&self) -> Option<Vec<Queued>> {
        let mut waiting = self.waiting.lock();
        let mut group = Vec::new();
        let (mut operations, mut bytes) = (0, 0);
        while let Some(next) = waiting.queue.front() {
            operations += next.job.size();
            bytes += weight(&next.job);
            if !group.is_empty() && (operations > GROUP_OPERATIONS || bytes > GROUP_BYTES) {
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
async fn run(context: Context, group: Arc<GroupCommit>) {
    let ending = TaskGuard(group);
    loop {
        ending.0.settle().await;
        let Some(queued) = ending.0.next() else { return };
        let jobs: Vec<&Job> = queued.iter().map(|queued| &queued.job).collect();
        let ended = context.run_jobs(&jobs[0].branches, &jobs).instrument(queued[0].span.clone()).await;
        for (queued, ended) in queued.into_iter().zip(ended) {
            // Sending fails if the caller is gone.
            let _ = queued.answer.send(ended);
        }
    }
}

/// Lets the next job start a new task if this one stops unexpectedly. Waiting callers notice through their
/// channels.
struct TaskGuard(Arc<GroupCommit>);

impl Drop for TaskGuard {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0.waiting.lock() = Waiting::default();
        }
    }
}

/// Estimates the bytes that a job writes for its paths and entries.
fn weight(job: &Job) -> usize {
    let pairs = |metadata: &BTreeMap<String, String>| -> usize {
        metadata.iter().map(|(key, value)| key.len() + value.len()).sum()
    };
    let one = |operation: &StagedOperation| match operation {
        StagedOperation::Put { path, entry, .. } => {
            path.as_str().len() + entry.address.len() + pairs(&entry.metadata)
        }
        StagedOperation::Link { path, entry, checksums, .. } => {
            path.as_str().len() + entry.address.len() + pairs(&entry.metadata) + checksums.len()
        }
        StagedOperation::CopyData { path, metadata, checksums, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + pairs(metadata) + checksums.len()
        }
        StagedOperation::Delete { path, .. } => path.as_str().len(),
        StagedOperation::Edit { path, edit, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + edit.set.values().map(String::len).sum::<usize>()
        }
        StagedOperation::Move { source, destination, .. } => {
            source.as_str().len() + destination.as_str().len() + MOVED_ENTRY_BYTES
        }
        StagedOperation::Copy { path, metadata, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + metadata.as_ref().map_or(0, pairs)
        }
    };
    job.operations.iter().map(|placed| one(&placed.what)).sum()
}
