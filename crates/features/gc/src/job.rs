//! A process's lease of a collection. Each transaction of the run checks it, renews it, and stores the progress.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, FailedDeletions, GcKey, GcPhase, GcRecord, GcRun, Lease, Row, confirm_caller, finish, gc_run,
    is_deleting_here, load_repository, reload_repository, repeat_if_unknown, retry,
};
use braid_catalog::{JobAction, RepositoryRecord, RepositoryState};
use braid_gc::Progress;
use braid_kv::Transaction;
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Number of rows written in one transaction.
pub(super) const BATCH_ROWS: usize = 1_000;

pub(super) struct LeasedCollection<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: RepositoryRecord,
    pub(super) lease: Lease<GcRun>,
    pub(super) run: Mutex<GcRun>,
    pub(super) failures: Mutex<FailedDeletions>,
}

impl<'a> LeasedCollection<'a> {
    /// Takes the lease; `None` if there is no collection to run, or another process has it.
    pub(super) async fn claim(context: &'a Context, name: &RepositoryName) -> Result<Option<Self>> {
        let repository = load_repository(&context.snapshot().await?, name).await?;
        if is_deleting_here(context, repository.id) {
            return Ok(None);
        }
        let taken = Lease::take(context, gc_run::key(&repository.id)).await?;
        Ok(taken.map(|(lease, run)| Self {
            context,
            repository,
            lease,
            run: Mutex::new(run),
            failures: Mutex::default(),
        }))
    }

    /// Makes a transaction conditional on this process holding the lease. Returns the current repository
    /// record.
    pub(super) async fn join(&self, txn: &mut Box<dyn Transaction>) -> Result<RepositoryRecord> {
        let Self { context, lease, .. } = self;
        let repository = reload_repository(txn, &self.repository).await?;
        let progress = |_: &mut dyn Transaction, stored: &mut GcRun| {
            let mut run = self.run.lock();
            run.is_pause_requested |=
                stored.is_pause_requested || repository.state != RepositoryState::Active;
            stored.clone_from(&run);
            Ok(())
        };
        let renewed = lease.renew(context, &mut **txn, lease.lifetime(context), &progress).await?;
        self.run.lock().leased_until = renewed.ok_or_else(|| lease.lost())?.leased_until;
        Ok(repository)
    }

    /// Fails if whoever has started the collection may no longer delete data.
    pub(super) async fn confirm_caller(&self) -> Result<()> {
        let caller = self.run.lock().caller.clone();
        confirm_caller(self.context, caller.as_ref(), &self.repository.name, JobAction::CollectGarbage).await
    }

    /// Reads `keys` and applies a change in one transaction. The change may be applied twice.
    pub(super) async fn change<T>(
        &self,
        keys: &[Bytes],
        change: impl Fn(&mut dyn Transaction, Vec<Option<Bytes>>) -> Result<T>,
    ) -> Result<T> {
        let asked = Instant::now();
        let made = retry(self.context, || async {
            let mut txn = self.context.begin().await?;
            self.join(&mut txn).await?;
            let rows = txn.get_many(keys).await?;
            let made = change(&mut *txn, rows)?;
            Ok(repeat_if_unknown(finish(txn, self.repository.name.as_str()).await)?.map(|()| made))
        })
        .await?;
        self.lease.note_renewal(asked, &self.run.lock());
        Ok(made)
    }

    pub(super) async fn save_progress(&self) -> Result<()> {
        self.change(&[], |_, _| Ok(())).await
    }

    /// Writes rows, or deletes those without a value, in as many transactions as it takes.
    pub(super) async fn write(&self, rows: Vec<(Bytes, Option<Bytes>)>) -> Result<()> {
        for rows in rows.chunks(BATCH_ROWS) {
            self.change(&[], |txn, _| {
                for (key, row) in rows.iter().cloned() {
                    match row {
                        Some(row) => txn.put(key, row),
                        None => txn.delete(key),
                    }
                }
                Ok(())
            })
            .await?;
        }
        Ok(())
    }

    pub(super) async fn change_record(
        &self,
        change: impl Fn(&mut dyn Transaction, &mut GcRecord),
    ) -> Result<()> {
        let keys = [GcKey::State.key(&self.repository.id, &[])];
        self.change(&keys, |txn, rows| {
            let mut record = rows[0].as_deref().map(GcRecord::from_row).transpose()?.unwrap_or_default();
            change(txn, &mut record);
            txn.put(keys[0].clone(), record.to_row());
            Ok(())
        })
        .await
    }

    /// Puts a note before the others of the run.
    pub(super) fn add_note(&self, note: &str) {
        let mut run = self.run.lock();
        let others = run.note.take().map(|others| format!("; {others}")).unwrap_or_default();
        run.note = Some(format!("{note}{others}"));
    }

    pub(super) fn is_paused(&self) -> bool {
        self.run.lock().is_pause_requested
    }

    /// Ends the collection.
    pub(super) async fn end(&self, phase: GcPhase) -> Result<()> {
        let last_run = GcRun { phase: phase.into(), ..self.run.lock().clone() };
        self.change_record(|txn, record| {
            record.last_run = Some(last_run.clone());
            txn.delete(gc_run::key(&self.repository.id));
        })
        .await
    }
}

#[boxed]
impl Progress for LeasedCollection<'_> {
    /// Stores the progress once a second, and stops the work if it is paused.
    async fn step(&self, files_read: u64) -> Result<()> {
        self.run.lock().files_read += files_read;
        let renewed_until = self.context.now().plus(self.lease.lifetime(self.context)).seconds;
        if self.run.lock().leased_until < renewed_until
            || self.lease.is_due_by_timer(self.context, Duration::from_secs(1))
        {
            self.save_progress().await?;
        }
        if self.is_paused() {
            return Err(Error::new(
                Code::PreconditionFailed,
                self.repository.name.as_str(),
                "the garbage collection was paused",
            ));
        }
        Ok(())
    }
}
