//! The writer thread: it batches waiting jobs, writes them together, syncs once and replies.

use super::{
    durable::Durable,
    format::{DATA, failure},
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
use redb::{ReadableTable, StorageError, Table};
use std::sync::{Arc, mpsc};
use tokio::sync::oneshot;

/// Maximum number of jobs per sync, which bounds the wait of the first job.
const BATCH: usize = 1024;
/// Maximum number of keys destroyed per sync, so that commits are not delayed.
const DESTROYED_AT_ONCE: usize = 4096;

type Data<'a> = Table<'a, &'static [u8], &'static [u8]>;

pub(super) struct Writer {
    durable: Durable,
    shared: Arc<Shared>,
    queue: mpsc::Receiver<Job>,
}

/// A commit or a range deletion.
enum Work {
    Commit(CommitJob),
    Destroy(DestroyJob),
}

/// The result of one piece of work in the file's transaction.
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
}

impl Writer {
    pub(super) fn new(durable: Durable, shared: Arc<Shared>, queue: mpsc::Receiver<Job>) -> Self {
        Self { durable, shared, queue }
    }

    /// Runs until it receives a stop job or all senders are dropped.
    pub(super) fn run(mut self) {
        let _halting = HaltOnPanic(Arc::clone(&self.shared));
        let mut stop = None;
        while stop.is_none()
            && let Ok(first) = self.queue.recv()
        {
            let mut batch = Vec::new();
            stop = self.gather(first, &mut batch);
            if !batch.is_empty() {
                self.process(batch);
            }
        }
        // Snapshots may outlive the last handle.
        self.shared.close();
        if self.shared.not_halted().is_err() {
            drop(self.durable);
        } else if let Err(error) = self.durable.close(self.shared.given()) {
            tracing::warn!(%error, "the embedded store was not closed; the next start replays its write-ahead log");
        }
        if let Some(Some(stopped)) = stop {
            // The caller may have stopped waiting.
            let _ = stopped.send(());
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
            }
            Err(Failure::Certain(error)) => {
                self.shared.halt(error.to_string());
                batch.into_iter().for_each(|work| work.refuse(&error));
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
        let (write, mut logged) = self.durable.begin().map_err(certain)?;
        {
            let mut data = write.open_table(DATA).map_err(|error| certain(error.into()))?;
            for work in batch {
                results
                    .push(self.apply(work, &mut data, &mut logged).map_err(|error| certain(error.into()))?);
            }
        }
        if results.iter().all(WriteResult::is_conflict) {
            return write.abort().map_err(|error| certain(error.into()));
        }
        let last = self.shared.given();
        self.durable
            .commit(write, logged, last)
            .map_err(|error| Failure::Uncertain(failure("commit", error)))?;
        self.shared.publish(View::newest(self.durable.database(), last));
        Ok(())
    }

    fn apply(
        &self,
        work: &Work,
        data: &mut Data<'_>,
        logged: &mut Record,
    ) -> Result<WriteResult, StorageError> {
        let commit = match work {
            Work::Commit(commit) => commit,
            Work::Destroy(destroy) => return remove_some(destroy, data, logged),
        };
        // This also finds an insert of the same key earlier in the batch: only this thread writes.
        if let Some(conflict) = existing(&commit.writes, data)? {
            return Ok(WriteResult::Conflict(conflict));
        }
        match self.shared.admit(&commit.writes, &commit.owner) {
            Ok(timestamp) => {
                put_all(&commit.writes, data, logged)?;
                Ok(WriteResult::Given(timestamp))
            }
            Err(conflict) => Ok(WriteResult::Conflict(conflict)),
        }
    }
}

/// Returns a conflict for the first inserted key that already exists.
fn existing(writes: &Writes, data: &Data<'_>) -> Result<Option<Conflict>, StorageError> {
    for (key, _) in writes.iter().filter(|(_, write)| write.insert) {
        if data.get(&key[..])?.is_some() {
            return Ok(Some(Conflict { key: key.clone(), reason: ConflictReason::Exists }));
        }
    }
    Ok(None)
}

fn put_all(writes: &Writes, data: &mut Data<'_>, logged: &mut Record) -> Result<(), StorageError> {
    for (key, write) in writes.iter() {
        match &write.change {
            Change::Put(value) => {
                let stored = record::seal(key, value);
                logged.push(key, Some(&stored));
                data.insert(&key[..], &stored[..])?;
            }
            Change::Delete => {
                logged.push(key, None);
                data.remove(&key[..])?;
            }
            Change::Lock => {}
        }
    }
    Ok(())
}

fn remove_some(
    destroy: &DestroyJob,
    data: &mut Data<'_>,
    logged: &mut Record,
) -> Result<WriteResult, StorageError> {
    if destroy.range.is_empty() {
        return Ok(WriteResult::Destroyed { more: false });
    }
    let mut keys = Vec::new();
    for pair in data.range::<&[u8]>(destroy.range.bounds())?.take(DESTROYED_AT_ONCE) {
        keys.push(pair?.0.value().to_vec());
    }
    for key in &keys {
        logged.push(key, None);
        data.remove(&key[..])?;
    }
    Ok(WriteResult::Destroyed { more: keys.len() == DESTROYED_AT_ONCE })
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
