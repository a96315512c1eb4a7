//! The lease by which one process at a time runs a job, of whatever kind.
//!
//! A job's row has a *fence*, which changes with every run, and the time until which that run holds the job. The store's clock
//! only decides when another run may begin. Safety comes from the fence: every transaction of a run checks it, so a paused run
//! that has lost its job cannot commit. A deletion in a bucket cannot be fenced, so it must [end in time](Lease::delete).
//!
//! A run can end without being able to store that. Its process then [remembers it](Lease::abandon), and need not wait for the lease.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Transaction};
use braid_types::{Code, Deletions, Error, RepositoryId, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};

use crate::context::abandoned_runs::AbandonedRun;
use crate::context::reservations::Resource;
use crate::context::{Context, Settings};
use crate::jobs::standing_clock::{end_of_lease, has_outwaited};
use crate::record::lease::{LeaseHolder, LeaseRecord};
use crate::record::{RepositoryRecord, Row};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};
use crate::transaction::clock::is_before;
use crate::view::scan_all;

/// The name under which a process reserves a repository while it deletes in its bucket.
const DELETING: &str = "deleting";

/// The row of a job. Each kind keeps its lease in fields of its own.
pub trait JobRow: JobBytes + Clone + Send + Sync + 'static {
    /// Whether its runs delete in a bucket.
    const DELETES: bool = false;

    /// Returns the time without a renewal after which another run may begin.
    fn lifetime(key: &[u8], settings: &Settings) -> Duration;

    /// Returns whether the job has not ended.
    fn is_open(&self) -> bool {
        true
    }

    /// Returns the number that identifies the run which has the lease.
    fn fence(&self) -> u64;

    /// Changes the fence for a new run by `holder`. No other run has the number `unique`.
    fn begin_run(&mut self, holder: LeaseHolder, unique: u64);

    /// Returns the number of runs since one has stored progress, that one included. It limits retries.
    fn runs_since_progress(&self) -> u64 {
        0
    }

    /// Returns the time at which the lease ends unless it is renewed.
    fn leased_until(&self) -> Time;

    /// Sets the end of the lease. `now` is for rows that also record a heartbeat.
    fn set_leased_until(&mut self, until: Time, now: Time);

    /// Returns the error of a run that has lost the job.
    fn lost(key: &[u8]) -> Error;

    /// Returns whether the job needs a run, and has none.
    fn is_free(&self, key: &[u8], context: &Context) -> bool {
        let (until, now) = (self.leased_until(), context.now());
        // Deletions may be in flight until the lease has ended by the store's clock, which writers go by too.
        let is_outwaited =
            || !Self::DELETES && has_outwaited(context, key, self.fence(), until, until.since(now));
        let has_ended = !is_before(until, now, Self::lifetime(key, &context.settings));
        self.is_open() && (has_ended || self.is_abandoned(key, context) || is_outwaited())
    }

    /// Returns whether this process knows that the run which has the lease is over.
    fn is_abandoned(&self, key: &[u8], context: &Context) -> bool {
        context.abandoned_runs.is_over(key, self.fence(), self.leased_until())
    }
}

/// How the row of a job is stored.
pub trait JobBytes: Sized {
    /// Decodes the job from the key and the value of its row.
    fn read(key: &[u8], row: &[u8]) -> Result<Self>;

    /// Encodes the job as the value of its row.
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
pub struct Lease<R = LeaseRecord> {
    key: Bytes,
    fence: u64,
    pub(super) term: Arc<Mutex<Term>>,
    row: PhantomData<R>,
}

/// The last renewal that is known to be stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct Term {
    /// A moment before its transaction began.
    asked: Instant,
    until: Time,
    runs_since_progress: u64,
    /// The time until which a deletion of this run may reach the bucket.
    pub(super) unsettled_until: Option<Instant>,
    /// A moment before this run last wrote its [notice](crate::jobs::deletion_notice).
    pub(super) noticed: Option<Instant>,
}

impl<R: JobRow> Lease<R> {
    /// Returns the lease that a row gives to its latest run.
    pub fn of(key: Bytes, row: &R) -> Self {
        let term = Term {
            asked: Instant::now(),
            until: row.leased_until(),
            runs_since_progress: row.runs_since_progress(),
            unsettled_until: None,
            noticed: None,
        };
        Self { key, fence: row.fence(), term: Arc::new(Mutex::new(term)), row: PhantomData }
    }

    /// Gives a row to a new run, from the commit of `txn` on. The row must be new or [free](JobRow::is_free).
    pub fn grant(context: &Context, txn: &mut dyn Transaction, key: Bytes, row: &mut R) -> Self {
        let (fence, until) = (row.fence(), row.leased_until());
        // Transactions that race can have one timestamp. A run that deletes must never pass for another, which was abandoned.
        let unique =
            if R::DELETES { u64::from_be_bytes(context.random().bytes()) } else { txn.timestamp().into() };
        row.begin_run(context.holder(), unique);
        assert_ne!(row.fence(), fence, "only a new fence keeps the earlier run from committing");
        store(context, txn, &key, row, until, R::lifetime(&key, &context.settings));
        Self::of(key, row)
    }

    /// Takes note of how the commit that [grants](Self::grant) this lease has ended. If that is unknown, the run must not begin,
    /// and this process may begin another at once.
    pub fn note_grant(&self, context: &Context, committed: &Result<Attempt<()>>) {
        match committed {
            Ok(Attempt::Done(())) => context.abandoned_runs.forget(&self.key),
            Err(error) if error.code() == Code::OutcomeUnknown => {
                let until = self.term.lock().until;
                self.note_end(context, Some(until));
            }
            _ => {}
        }
    }

    /// Ends this run without the store, which has failed. This process may begin the next one once no deletion is in flight.
    pub fn abandon(&self, context: &Context) {
        self.note_end(context, None);
    }

    fn note_end(&self, context: &Context, only_until: Option<Time>) {
        let settled = self.term.lock().unsettled_until.unwrap_or_else(Instant::now);
        let run = AbandonedRun { fence: self.fence, only_until, settled };
        context.abandoned_runs.add(self.key.clone(), run, self.lifetime(context));
    }

    /// Returns the key of the job's row.
    pub fn key(&self) -> &Bytes {
        &self.key
    }

    /// Returns the number that identifies this run in the job's row.
    pub fn fence(&self) -> u64 {
        self.fence
    }

    /// Returns the error with which this run ends once it has lost the job.
    pub fn lost(&self) -> Error {
        R::lost(&self.key)
    }

    /// Decodes the job's row; `None` if the job has ended, or belongs to another run.
    pub fn held(&self, row: Option<Bytes>) -> Result<Option<R>> {
        let row = row.map(|row| R::read(&self.key, &row)).transpose()?;
        Ok(row.filter(|row| row.is_open() && row.fence() == self.fence))
    }

    /// Notes that a transaction which began after `asked` has stored this renewal.
    pub fn note_renewal(&self, asked: Instant, row: &R) {
        let mut term = self.term.lock();
        *term = Term {
            asked,
            until: row.leased_until(),
            runs_since_progress: row.runs_since_progress(),
            ..*term
        };
    }

    /// Returns whether a deletion of this run may still reach the bucket.
    pub fn is_deleting(&self) -> bool {
        !self.time_to_settle().is_zero()
    }

    fn time_to_settle(&self) -> Duration {
        self.term
            .lock()
            .unsettled_until
            .map_or(Duration::ZERO, |until| until.saturating_duration_since(Instant::now()))
    }

    /// Returns [`JobRow::runs_since_progress`] of the row as it was last stored.
    pub fn runs_since_progress(&self) -> u64 {
        self.term.lock().runs_since_progress
    }

    /// Returns whether a renewal is due although the store's clock does not show it, because that stands still.
    pub fn is_due_by_timer(&self, context: &Context, interval: Duration) -> bool {
        context.is_clock_standing() && self.term.lock().asked.elapsed() >= interval
    }

    /// Returns the time without a renewal after which another run may begin.
    pub fn lifetime(&self, context: &Context) -> Duration {
        R::lifetime(&self.key, &context.settings)
    }

    /// Runs `work`, and calls `beat` after each `interval` to renew the lease. If that returns `false`, the work is dropped and
    /// the result is `None`. A transient error of `beat` is ignored: the store may be back soon, and otherwise the lease expires.
    pub async fn while_held<T, F: Future<Output = Result<bool>>>(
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

    /// Deletes within the first half of the lease. A request without an answer has the other half to arrive, so none is left in
    /// flight when another run begins. This run must [settle](Self::settle) before it lets anyone write the same names.
    pub async fn delete(
        &self,
        context: &Context,
        repository: RepositoryId,
        deletion: impl Future<Output = Result<Deletions<Error>>>,
    ) -> Result<Deletions<Error>> {
        let lifetime = self.lifetime(context);
        let Term { asked, until, unsettled_until: earlier, noticed, .. } = *self.term.lock();
        let covered_since = noticed.map_or(asked, |noticed| noticed.min(asked));
        let rest = lifetime.saturating_sub(covered_since.elapsed()).min(until.since(context.now()));
        let left = rest.saturating_sub(lifetime / 2);
        let late = || Error::new(Code::DeadlineExceeded, DELETING, "a batch of deletions took too long");
        if left.is_zero() {
            return Err(late());
        }
        let _reserved = context.reservations.reserve(DELETING, Resource::Repository(repository));
        // This holds if the future is dropped.
        self.term.lock().unsettled_until = earlier.max(Some(Instant::now() + rest));
        let outcome = timeout(left, deletion).await.unwrap_or_else(|_| Err(late()));
        let is_settled = outcome.as_ref().is_ok_and(|deletions| !deletions.is_unsettled);
        self.term.lock().unsettled_until =
            if is_settled { earlier } else { earlier.max(Some(Instant::now() + lifetime / 2)) };
        outcome
    }

    /// Waits until no deletion of this run can reach the bucket any more, and calls `renew` meanwhile.
    pub async fn settle<F: Future<Output = Result<()>>>(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
        renew: impl Fn() -> F,
    ) -> Result<()> {
        let _reserved = context.reservations.reserve(DELETING, Resource::Repository(repository.id));
        while self.is_deleting() {
            renew().await?;
            sleep(self.time_to_settle().min(self.lifetime(context) / 10)).await;
        }
        self.withdraw_notice(context, repository).await;
        Ok(())
    }
}

#[boxed]
impl<R: JobRow> Lease<R> {
    /// Begins a run of a job, and returns its row too. `None` if it has ended, or another run has it.
    pub async fn take(context: &Context, key: Bytes) -> Result<Option<(Self, R)>> {
        match Self::try_take(context, key.clone()).await {
            // Each attempt can count as a run without progress, so further ones are left to the scheduler.
            Err(error) if error.code() == Code::OutcomeUnknown => Self::try_take(context, key).await,
            taken => taken,
        }
    }

    async fn try_take(context: &Context, key: Bytes) -> Result<Option<(Self, R)>> {
        let mut txn = context.begin().await?;
        let found = txn.get(&key).await?.map(|row| R::read(&key, &row)).transpose()?;
        let Some(mut row) = found.filter(|row| row.is_free(&key, context)) else { return Ok(None) };
        if R::DELETES && row.fence() != 0 {
            // Deletions of the earlier run may be in flight until its lease has really ended.
            context.checked_now().await?;
        }
        let lease = Self::grant(context, &mut *txn, key, &mut row);
        let committed = finish(txn, "job").await;
        lease.note_grant(context, &committed);
        // After a lost race, the winner has the job.
        Ok(committed?.is_done().then_some((lease, row)))
    }

    /// Makes a transaction conditional on this run holding the job.
    pub async fn check(&self, txn: &mut dyn Transaction) -> Result<()> {
        self.held(txn.get(&self.key).await?)?.ok_or_else(|| self.lost())?;
        txn.lock(self.key.clone());
        Ok(())
    }

    /// Makes a transaction change the job's row, and renew the lease for `time` from now. Returns the row; `None` if this run has
    /// lost the job.
    pub async fn renew(
        &self,
        context: &Context,
        txn: &mut dyn Transaction,
        time: Duration,
        change: &(dyn for<'c> Fn(&'c mut dyn Transaction, &'c mut R) -> Result<()> + Sync),
    ) -> Result<Option<R>> {
        let Some(mut row) = self.held(txn.get(&self.key).await?)? else { return Ok(None) };
        let until = row.leased_until();
        change(txn, &mut row)?;
        store(context, txn, &self.key, &mut row, until, time);
        Ok(Some(row))
    }

    /// [Renews](Self::renew) the lease in a transaction of its own. The change may be applied twice.
    pub async fn hold_for(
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
            Ok(repeat_if_unknown(finish(txn, "job").await)?.map(|()| Some(row)))
        });
        Ok(renewed.await?.inspect(|row| self.note_renewal(asked, row)))
    }

    /// Stores a run's progress, and renews the lease for its lifetime. Returns whether the run still has the job.
    pub async fn save(
        &self,
        context: &Context,
        progress: &(dyn for<'c> Fn(&'c mut R) + Sync),
    ) -> Result<bool> {
        let change = |_: &mut dyn Transaction, row: &mut R| {
            progress(row);
            Ok(())
        };
        Ok(self.hold_for(context, self.lifetime(context), &change).await?.is_some())
    }

    /// Ends this run with a last change of its row. Another run may begin after `pause`. Returns whether this one still had the job.
    pub async fn release(
        &self,
        context: &Context,
        pause: Duration,
        last: &(dyn for<'c> Fn(&'c mut R) + Sync),
    ) -> Result<bool> {
        let change = |_: &mut dyn Transaction, row: &mut R| {
            last(row);
            Ok(())
        };
        let stored = self.hold_for(context, pause, &change).await;
        Ok(stored.inspect_err(|_| self.abandon(context))?.is_some())
    }

    /// Renews the lease if less than half of its lifetime is left. Fails if this run has lost the job.
    pub async fn keep(&self, context: &Context) -> Result<()> {
        let (until, half) = (self.term.lock().until, self.lifetime(context) / 2);
        let is_due = until.since(context.now()) <= half || self.is_due_by_timer(context, half);
        let is_held = !is_due || self.save(context, &|_| {}).await?;
        if is_held { Ok(()) } else { Err(self.lost()) }
    }
}

fn store<R: JobRow>(
    context: &Context,
    txn: &mut dyn Transaction,
    key: &Bytes,
    row: &mut R,
    former: Time,
    time: Duration,
) {
    row.set_leased_until(end_of_lease(context, former, time), context.now());
    txn.put(key.clone(), row.write());
}

/// Returns the rows of the jobs in a range, with their keys.
pub async fn load_job_rows<R: JobRow>(context: &Context, range: KeyRange) -> Result<Vec<(Bytes, R)>> {
    scan_all(&context.snapshot().await?, range, |key, row| Ok((key.clone(), R::read(key, row)?))).await
}

/// Returns whether this process is deleting in a repository's bucket. The clock of an embedded store is the machine's, so a
/// jump can make that deletion's deadline pass early.
pub fn is_deleting_here(context: &Context, repository: RepositoryId) -> bool {
    context.reservations.is_reserved(DELETING, Resource::Repository(repository))
}

/// Returns the error of a run that has lost its job, for the kinds that have none of their own.
pub fn build_taken_over_error(job: &str) -> Error {
    Error::new(Code::Conflict, job, format!("the {job} has ended, or another run has taken it over"))
}
