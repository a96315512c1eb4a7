//! The writer thread: it batches waiting jobs, writes them together, syncs once and replies.

use super::{
    backlog::Backlog,
    compaction::Compactor,
    durable::Durable,
    format::failure,
    job::{CommitJob, DestroyJob, Job},
    log::Record,
    record,
    shared::Shared,
    view::View,
};
use crate::{
    Conflict, ConflictReason, KvError, Outcome, Timestamp,
    writes::{Change, Writes},
};
use bytes::Bytes;
use redb::StorageError;
use std::{
    sync::{
        Arc,
        mpsc::{self, RecvTimeoutError},
    },
    time::Duration,
};
use tokio::sync::oneshot;

/// Maximum number of jobs per sync, which bounds the wait of the first job.
const BATCH: usize = 1024;
/// Maximum number of keys destroyed per sync, so that commits are not delayed.
const DESTROYED_AT_ONCE: usize = 4096;
/// Number of keys at which the memtable is flushed. Commits wait for a flush; fewer flushes rewrite fewer pages.
const MEMTABLE_KEYS: usize = 512;
/// Time without a job after which the writer looks for space to give back.
const IDLE: Duration = Duration::from_secs(1);

pub(super) struct Writer {
    durable: Durable,
    backlog: Backlog,
    /// The state after all commits that are durable or in the backlog.
    newest: Arc<View>,
    shared: Arc<Shared>,
    queue: mpsc::Receiver<Job>,
}

/// A commit or a range deletion.
enum Work {
    Commit(CommitJob),
    Destroy(DestroyJob),
}

/// The result of one piece of work in a batch.
enum WriteResult {
    Given(Timestamp),
    Conflict(Conflict),
    Destroyed { more: bool },
}

/// Failure to write a batch.
enum Failure {
    /// Failed before the commit: nothing was or will be written.
    Certain(KvError),
    /// Failed during the commit: the batch may have been written.
    Uncertain(KvError),
    /// The batch is in the backlog: it is written if the disk gets space before the process ends.
    Waiting(KvError),
}

impl Writer {
    pub(super) fn new(
        durable: Durable,
        backlog: Backlog,
        newest: Arc<View>,
        shared: Arc<Shared>,
        queue: mpsc::Receiver<Job>,
    ) -> Self {
        Self { durable, backlog, newest, shared, queue }
    }

    /// Runs until it receives a stop job or all senders are dropped.
    pub(super) fn run(mut self) {
        let _halting = HaltOnPanic(Arc::clone(&self.shared));
        let mut stop = None;
        while stop.is_none() {
            self.compact();
            self.resume();
            let is_copying = self.durable.compactor().is_some_and(Compactor::is_copying);
            let mut batch = Vec::new();
            match self.queue.recv_timeout(if is_copying && self.is_sound() { Duration::ZERO } else { IDLE }) {
                Ok(first) => stop = self.gather(first, &mut batch),
                Err(RecvTimeoutError::Timeout) => self.tidy(),
                Err(RecvTimeoutError::Disconnected) => break,
            }
            if !batch.is_empty() {
                self.process(batch);
            }
        }
        // Snapshots may outlive the last handle.
        self.shared.close();
        if !self.is_sound() {
            drop(self.durable);
        } else if let Err(error) = self.durable.close(&self.newest.memtable, self.shared.given()) {
            tracing::warn!(%error, "the embedded store was not closed; the next start replays its write-ahead log");
        } else if let Some(error) = self.backlog.cause() {
            tracing::warn!(error, "the embedded store was not closed, because its disk is full");
        }
        if let Some(Some(stopped)) = stop {
            // The caller may have stopped waiting.
            let _ = stopped.send(());
        }
    }

    fn is_sound(&self) -> bool {
        self.shared.not_halted().is_ok()
    }

    /// Writes out the backlog, if there is one, and accepts writes again once it is gone.
    fn resume(&mut self) {
        if self.backlog.cause().is_none() || matches!(self.shared.not_halted(), Err(KvError::Halted { .. })) {
            return;
        }
        self.durable.free_space();
        if let Err(error) = self.backlog.write_out() {
            self.shared.halt(failure("write", error).to_string());
        } else if self.publish(Ok(Arc::clone(&self.newest))).is_ok() {
            tracing::info!("the disk of the embedded store has space again; writes resume");
        }
    }

    /// Releases what may keep a long file from shrinking: expired pins, and deletions in the memtable.
    fn tidy(&mut self) {
        let Some(compactor) = self.durable.compactor() else { return };
        self.shared.let_go_of_pins();
        if !self.newest.memtable.is_empty() && compactor.is_long() && self.is_sound() {
            self.flush();
        }
    }

    /// Does one step of compaction, if any is due.
    fn compact(&mut self) {
        if !self.is_sound() {
            return;
        }
        match self.durable.compact(&self.newest.memtable, self.shared.given()) {
            Ok(true) => drop(self.publish(self.durable.view(self.newest.timestamp))),
            Ok(false) => {}
            Err(error) => self.shared.halt(failure("compact the file", error).to_string()),
        }
    }

    /// Collects all waiting jobs; returns the stop request if there is one.
    fn gather(&self, first: Job, batch: &mut Vec<Work>) -> Option<Option<oneshot::Sender<()>>> {
        let mut next = Some(first);
        while let Some(job) = next {
            match job {
                Job::Commit(commit) => batch.push(Work::Commit(commit)),
                Job::Destroy(destroy) => batch.push(Work::Destroy(destroy)),
                Job::Stop(stopped) => return Some(stopped),
            }
            next = if batch.len() < BATCH { self.queue.try_recv().ok() } else { None };
        }
        None
    }

    fn process(&mut self, mut batch: Vec<Work>) {
        if let Err(halted) = self.shared.not_halted() {
            return batch.into_iter().for_each(|work| work.refuse(&halted));
        }
        batch.iter_mut().for_each(Work::take_up);
        let mut results = Vec::with_capacity(batch.len());
        match self.write(&batch, &mut results) {
            Ok(()) => {
                batch.into_iter().zip(results).for_each(|(work, result)| work.finish(result));
                if self.newest.memtable.size() >= MEMTABLE_KEYS {
                    self.flush();
                }
            }
            Err(Failure::Certain(error)) => {
                self.shared.halt(error.to_string());
                batch.into_iter().for_each(|work| work.refuse(&error));
            }
            Err(Failure::Waiting(error)) => {
                batch.into_iter().zip(results).for_each(|(work, result)| work.leave_open(result, &error));
            }
            Err(Failure::Uncertain(error)) => {
                self.shared.halt(error.to_string());
                batch.into_iter().zip(results).for_each(|(work, result)| work.leave_open(result, &error));
            }
        }
    }

    /// Durably writes and publishes the work that passes its checks. Appends to `results` one entry for each
    /// item processed.
    fn write(&mut self, batch: &[Work], results: &mut Vec<WriteResult>) -> Result<(), Failure> {
        let certain = |error: redb::Error| Failure::Certain(failure("write", error));
        let mut draft = Draft { view: View::clone(&self.newest), logged: self.durable.record() };
        for work in batch {
            results.push(self.apply(work, &mut draft).map_err(|error| certain(error.into()))?);
        }
        if results.iter().all(WriteResult::is_conflict) {
            return Ok(());
        }
        let uncertain = |error| Failure::Uncertain(failure("commit", error));
        let (Draft { mut view, logged }, last) = (draft, self.shared.given());
        if logged.fits() {
            self.durable.append(logged, last).map_err(uncertain)?;
            view.timestamp = last;
            self.publish(Ok(Arc::new(view))).map_err(Failure::Waiting)
        } else {
            let write = self.durable.begin(&view.memtable).map_err(certain)?;
            self.durable.commit(write, last).map_err(uncertain)?;
            self.publish(self.durable.view(last)).map_err(Failure::Waiting)
        }
    }

    /// Moves the memtable into the database. If that fails, its changes stay readable, and the log has them.
    fn flush(&mut self) {
        let flushed = self.durable.flush(&self.newest.memtable).map_err(|error| failure("write", error));
        match flushed.and_then(|()| self.durable.view(self.newest.timestamp)) {
            Ok(view) => drop(self.publish(Ok(view))),
            Err(error) => self.shared.halt(error.to_string()),
        }
    }

    /// Shows `view` to readers. If there is a backlog, it pauses writes and fails instead, and `resume` shows the view later.
    fn publish(&mut self, view: Result<Arc<View>, KvError>) -> Result<(), KvError> {
        if let Ok(view) = &view {
            self.newest = Arc::clone(view);
        }
        let Some(cause) = self.backlog.cause() else {
            self.shared.publish(view);
            return Ok(());
        };
        match view {
            Ok(_) => self.shared.pause(&cause),
            Err(error) => self.shared.halt(error.to_string()),
        }
        Err(KvError::DiskFull { cause })
    }

    fn apply(&self, work: &Work, draft: &mut Draft) -> Result<WriteResult, StorageError> {
        let commit = match work {
            Work::Commit(commit) => commit,
            Work::Destroy(destroy) => return draft.remove_some(destroy),
        };
        // This also finds an insert of the same key earlier in the batch: only this thread writes.
        if let Some(conflict) = draft.existing(&commit.writes)? {
            return Ok(WriteResult::Conflict(conflict));
        }
        match self.shared.admit(&commit.writes, &commit.owner) {
            Ok(timestamp) => {
                draft.put_all(&commit.writes);
                Ok(WriteResult::Given(timestamp))
            }
            Err(conflict) => Ok(WriteResult::Conflict(conflict)),
        }
    }
}

/// The state after a batch, and the batch's log record.
struct Draft {
    view: View,
    logged: Record,
}

impl Draft {
    /// Returns a conflict for the first inserted key that already exists.
    fn existing(&self, writes: &Writes) -> Result<Option<Conflict>, StorageError> {
        for (key, _) in writes.iter().filter(|(_, write)| write.insert) {
            if self.view.contains(key)? {
                return Ok(Some(Conflict { key: key.clone(), reason: ConflictReason::Exists }));
            }
        }
        Ok(None)
    }

    fn put_all(&mut self, writes: &Writes) {
        for (key, write) in writes.iter() {
            match &write.change {
                Change::Put(value) => self.change(key.clone(), Some(value.clone())),
                Change::Delete => self.change(key.clone(), None),
                Change::Lock => {}
            }
        }
    }

    fn remove_some(&mut self, destroy: &DestroyJob) -> Result<WriteResult, StorageError> {
        let keys = self.view.keys(&destroy.range, DESTROYED_AT_ONCE)?;
        let more = keys.len() == DESTROYED_AT_ONCE;
        for key in keys {
            self.change(key, None);
        }
        Ok(WriteResult::Destroyed { more })
    }

    fn change(&mut self, key: Bytes, value: Option<Bytes>) {
        if self.logged.fits() {
            self.logged.push(&key, value.as_ref().map(|value| record::seal(&key, value)).as_deref());
        }
        self.view.memtable.insert_mut(key, value);
    }
}

impl Work {
    fn take_up(&mut self) {
        if let Self::Commit(commit) = self {
            commit.reply.take_up();
        }
    }

    fn finish(self, result: WriteResult) {
        match (self, result) {
            (Self::Commit(commit), WriteResult::Given(timestamp)) => {
                commit.finish(Outcome::Committed(timestamp));
            }
            (Self::Commit(commit), WriteResult::Conflict(conflict)) => {
                commit.finish(Outcome::Conflict(conflict));
            }
            (Self::Destroy(destroy), WriteResult::Destroyed { more }) => {
                // The caller may have stopped waiting.
                let _ = destroy.reply.send(Ok(more));
            }
            _ => unreachable!("a result is of its work's kind"),
        }
    }

    /// Replies that the work was not applied.
    fn refuse(self, error: &KvError) {
        match self {
            Self::Commit(commit) => commit.finish(Outcome::Refused(error.clone())),
            Self::Destroy(destroy) => {
                let _ = destroy.reply.send(Err(error.clone()));
            }
        }
    }

    /// Replies after a commit of the batch failed: admitted transactions get an unknown outcome, and
    /// conflicts stay conflicts.
    fn leave_open(self, result: WriteResult, error: &KvError) {
        match (self, result) {
            (Self::Commit(commit), WriteResult::Given(_)) => {
                commit.finish(Outcome::Unknown(error.to_string()));
            }
            (Self::Destroy(destroy), _) => {
                let _ = destroy.reply.send(Err(error.clone()));
            }
            (work, result) => work.finish(result),
        }
    }
}

impl WriteResult {
    fn is_conflict(&self) -> bool {
        matches!(self, Self::Conflict(_))
    }
}

struct HaltOnPanic(Arc<Shared>);

impl Drop for HaltOnPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.halt("the writer panicked".to_owned());
        }
    }
}
