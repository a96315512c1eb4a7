//! The lease by which one process at a time runs a job, of whatever kind.
//!
//! A job's row has a *fence*, which changes with every run, and the time until which that run holds the job. The store's clock
//! only decides when another run may begin. Safety comes from the fence: every transaction of a run checks it, so a paused run
//! that has lost its job cannot commit. A deletion in a bucket cannot be fenced, so it must [end in time](Lease::delete).

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Transaction};
use braid_types::{Code, Error, RepositoryId, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};

use crate::context::reservations::Resource;
use crate::context::{Context, Settings};
use crate::record::Row;
use crate::record::lease::{Holder, LeaseRecord};
use crate::transaction::attempt::{Attempt, finish, repeatable, retry};
use crate::transaction::clock::is_before;
use crate::view::scan_all;

/// The name under which a process reserves a repository while it deletes in its bucket.
const DELETING: &str = "deleting";

/// The row of a job. Each kind keeps its lease in fields of its own.
pub(crate) trait JobRow: JobBytes + Clone + Send + Sync + 'static {
    /// Whether its runs delete in a bucket.
    const DELETES: bool = false;

    /// Returns the time without a renewal after which another run may begin.
    fn lifetime(key: &[u8], settings: &Settings) -> Duration;

    /// Returns whether the job has not ended.
    fn is_open(&self) -> bool {
        true
    }

    fn fence(&self) -> u64;

    /// Changes the fence for a new run by `holder`. No other run has the number `unique`.
    fn begin_run(&mut self, holder: Holder, unique: u64);

    fn leased_until(&self) -> Time;

    fn set_leased_until(&mut self, until: Time, now: Time);

    /// Returns the error of a run that has lost the job.
    fn lost(key: &[u8]) -> Error;

    /// Returns whether the job needs a run, and has none.
    fn is_free(&self, key: &[u8], context: &Context) -> bool {
        self.is_open()
            && !is_before(self.leased_until(), context.now(), Self::lifetime(key, &context.settings))
    }
}

/// How the row of a job is stored.
pub(crate) trait JobBytes: Sized {
    fn read(key: &[u8], row: &[u8]) -> Result<Self>;

    fn write(&self) -> Bytes;
}

impl<R: Row> JobBytes for R {
    fn read(_: &[u8], row: &[u8]) -> Result<Self> {
        Self::from_row(row)
    }

    fn write(&self) -> Bytes {
        self.to_row()
    }
}

/// One run's hold on a job. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Lease<R = LeaseRecord> {
    key: Bytes,
    fence: u64,
    term: Arc<Mutex<Term>>,
    row: PhantomData<R>,
}

/// The last renewal that is known to be stored.
#[derive(Debug, Clone, Copy)]
struct Term {
    /// A moment before its transaction began.
    asked: Instant,
    until: Time,
    /// Whether a deletion was sent, and has not succeeded.
    is_deleting: bool,
}

impl<R: JobRow> Lease<R> {
    /// Returns the lease that a row gives to its latest run.
    pub(crate) fn of(key: Bytes, row: &R) -> Self {
        let term = Term { asked: Instant::now(), until: row.leased_until(), is_deleting: false };
        Self { key, fence: row.fence(), term: Arc::new(Mutex::new(term)), row: PhantomData }
    }

    /// Gives a row to a new run, from the commit of `txn` on. The row must be new or [free](JobRow::is_free).
    pub(crate) fn grant(context: &Context, txn: &mut dyn Transaction, key: Bytes, row: &mut R) -> Self {
        row.begin_run(context.holder(), txn.timestamp().into());
        store(context, txn, &key, row, R::lifetime(&key, &context.settings));
        Self::of(key, row)
    }

    pub(crate) fn key(&self) -> &Bytes {
        &self.key
    }

    pub(crate) fn fence(&self) -> u64 {
        self.fence
    }

    pub(crate) fn lost(&self) -> Error {
        R::lost(&self.key)
    }

    /// Decodes the job's row; `None` if the job has ended, or belongs to another run.
    pub(crate) fn held(&self, row: Option<Bytes>) -> Result<Option<R>> {
        let row = row.map(|row| R::read(&self.key, &row)).transpose()?;
        Ok(row.filter(|row| row.is_open() && row.fence() == self.fence))
    }

    /// Notes that a transaction which began after `asked` has stored this renewal.
    pub(crate) fn note_renewal(&self, asked: Instant, row: &R) {
        let mut term = self.term.lock();
        *term = Term { asked, until: row.leased_until(), ..*term };
    }

    /// Returns whether a deletion of this run may still reach the bucket.
    pub(crate) fn is_deleting(&self) -> bool {
        self.term.lock().is_deleting
    }

    pub(crate) fn lifetime(&self, context: &Context) -> Duration {
        R::lifetime(&self.key, &context.settings)
    }

    /// Runs `work`, and calls `beat` after each `interval` to renew the lease. If that returns `false`, the work is dropped and
    /// the result is `None`. A transient error of `beat` is ignored: the store may be back soon, and otherwise the lease expires.
    pub(crate) async fn while_held<T, F: Future<Output = Result<bool>>>(
        &self,
        interval: Duration,
        work: impl Future<Output = Result<T>>,
        beat: impl Fn() -> F,
    ) -> Result<Option<T>> {
        let heartbeats = async {
            loop {
                sleep(interval).await;
                match beat().await {
                    Ok(false) => return Ok(None),
                    Err(error) if !error.is_retryable() => return Err(error),
                    _ => {}
                }
            }
        };
        tokio::select! {
            biased;
            done = work => done.map(Some),
            stopped = heartbeats => stopped,
        }
    }

    /// Deletes within the first half of the lease, so that no request is left in flight when another run begins.
    pub(crate) async fn delete<T>(
        &self,
        context: &Context,
        repository: RepositoryId,
        deletion: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let lifetime = self.lifetime(context);
        let Term { asked, until, .. } = *self.term.lock();
        let rest = lifetime.saturating_sub(asked.elapsed()).min(until.since(context.now()));
        let left = rest.saturating_sub(lifetime / 2);
        let late = || Error::new(Code::DeadlineExceeded, DELETING, "a batch of deletions took too long");
        if left.is_zero() {
            return Err(late());
        }
        let _reserved = context.reservations.reserve(DELETING, Resource::Repository(repository));
        self.term.lock().is_deleting = true;
        let outcome = timeout(left, deletion).await.map_err(|_| late())??;
        self.term.lock().is_deleting = false;
        Ok(outcome)
    }
}

#[boxed]
impl<R: JobRow> Lease<R> {
    /// Begins a run of a job, and returns its row too. `None` if it has ended, or another run has it.
    pub(crate) async fn take(context: &Context, key: Bytes) -> Result<Option<(Self, R)>> {
        let mut txn = context.begin().await?;
        let found = txn.get(&key).await?.map(|row| R::read(&key, &row)).transpose()?;
        let Some(mut row) = found.filter(|row| row.is_free(&key, context)) else { return Ok(None) };
        if R::DELETES && row.fence() != 0 {
            // Deletions of the earlier run may be in flight until its lease has really ended.
            context.checked_now().await?;
        }
        let lease = Self::grant(context, &mut *txn, key, &mut row);
        // After a lost race, the winner has the job.
        Ok(finish(txn, "job").await?.is_done().then_some((lease, row)))
    }

    /// Makes a transaction conditional on this run holding the job.
    pub(crate) async fn check(&self, txn: &mut dyn Transaction) -> Result<()> {
        self.held(txn.get(&self.key).await?)?.ok_or_else(|| self.lost())?;
        txn.lock(self.key.clone());
        Ok(())
    }

    /// Makes a transaction change the job's row, and renew the lease for `time` from now. Returns the row; `None` if this run has
    /// lost the job.
    pub(crate) async fn renew(
        &self,
        context: &Context,
        txn: &mut dyn Transaction,
        time: Duration,
        change: &(dyn for<'c> Fn(&'c mut dyn Transaction, &'c mut R) -> Result<()> + Sync),
    ) -> Result<Option<R>> {
        let Some(mut row) = self.held(txn.get(&self.key).await?)? else { return Ok(None) };
        change(txn, &mut row)?;
        store(context, txn, &self.key, &mut row, time);
        Ok(Some(row))
    }

    /// [Renews](Self::renew) the lease in a transaction of its own. The change may be applied twice.
    pub(crate) async fn hold_for(
        &self,
        context: &Context,
        time: Duration,
        change: &(dyn for<'c> Fn(&'c mut dyn Transaction, &'c mut R) -> Result<()> + Sync),
    ) -> Result<Option<R>> {
        let asked = Instant::now();
        let renewed = retry(context, || async {
            let mut txn = context.begin().await?;
            let Some(row) = self.renew(context, &mut *txn, time, change).await? else {
                return Ok(Attempt::Done(None));
            };
            Ok(repeatable(finish(txn, "job").await)?.map(|()| Some(row)))
        });
        Ok(renewed.await?.inspect(|row| self.note_renewal(asked, row)))
    }

    /// Stores a run's progress, and renews the lease for its lifetime. Returns whether the run still has the job.
    pub(crate) async fn save(
        &self,
        context: &Context,
        progress: &(dyn for<'c> Fn(&'c mut R) + Sync),
    ) -> Result<bool> {
        self.save_for(context, self.lifetime(context), progress).await
    }

    /// Like [`save`](Self::save), but another run may begin after `time`.
    pub(crate) async fn save_for(
        &self,
        context: &Context,
        time: Duration,
        progress: &(dyn for<'c> Fn(&'c mut R) + Sync),
    ) -> Result<bool> {
        let saved = self
            .hold_for(context, time, &|_, row| {
                progress(row);
                Ok(())
            })
            .await?;
        Ok(saved.is_some())
    }

    /// Renews the lease if less than half of its lifetime is left. Fails if this run has lost the job.
    pub(crate) async fn keep(&self, context: &Context) -> Result<()> {
        let until = self.term.lock().until;
        let is_held =
            until.since(context.now()) > self.lifetime(context) / 2 || self.save(context, &|_| {}).await?;
        if is_held { Ok(()) } else { Err(self.lost()) }
    }
}

fn store<R: JobRow>(context: &Context, txn: &mut dyn Transaction, key: &Bytes, row: &mut R, time: Duration) {
    let now = context.now();
    row.set_leased_until(now.plus(time), now);
    txn.put(key.clone(), row.write());
}

impl Context {
    /// Returns the rows of the jobs in a range, with their keys.
    pub(crate) async fn job_rows<R: JobRow>(&self, range: KeyRange) -> Result<Vec<(Bytes, R)>> {
        scan_all(&self.snapshot().await?, range, |key, row| Ok((key.clone(), R::read(key, row)?))).await
    }

    /// Returns whether this process is deleting in a repository's bucket. The clock of an embedded store is the machine's, so a
    /// jump can make that deletion's deadline pass early.
    pub(crate) fn is_deleting_here(&self, repository: RepositoryId) -> bool {
        self.reservations.is_reserved(DELETING, Resource::Repository(repository))
    }
}

/// Returns the error of a run that has lost its job, for the kinds that have none of their own.
pub(crate) fn taken_over(job: &str) -> Error {
    Error::new(Code::Conflict, job, format!("the {job} has ended, or another run has taken it over"))
}
