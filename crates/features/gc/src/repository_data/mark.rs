//! The mark of a repository whose data is to be deleted: its state, and a row that announces the places.
//!
//! A mark is revoked if the data turns out to be in use. Until it is confirmed, the repository therefore counts as a
//! user of the data that it borrows.

use std::time::Duration;

use braid_catalog::extend::{
    Attempt, Context, DeletionState, GcPhase, GcRun, JobRow, Lease, RefEvent, RefMove, RequestTransaction,
    build_no_repository_error, describe_job_caller, gc_run, load_any_repository, load_row, record,
    refuse_held, refuse_read_only, refuse_running_deletion, refuse_running_erasure, repeat_if_unknown, retry,
};
use braid_catalog::{RepositoryRecord, RepositoryState, RequestContext, Scope, check_writable};
use braid_kv::Mode;
use braid_types::{Code, Result};
use tokio::time::{Instant, sleep};

/// Time between two attempts to get the job from an earlier run.
const POLL: Duration = Duration::from_millis(250);

pub(super) struct Mark<'a> {
    pub(super) context: &'a Context,
    /// As it was before this run.
    repository: &'a RepositoryRecord,
    /// The request of this run, unless it goes on with that of an earlier one.
    by: Option<&'a RequestContext>,
    pub(super) lease: Lease<GcRun>,
    /// The row as this run got it. If it is irrevocable, an earlier run may have begun to delete, and all links since then were refused.
    pub(super) run: GcRun,
}

impl<'a> Mark<'a> {
    /// Marks the repository, or adopts the mark of an earlier call. It waits for as long as a lost run can keep its lease.
    pub(super) async fn set(
        context: &'a Context,
        scope: &dyn Scope,
        repository: &'a RepositoryRecord,
        places: &[String],
        force: bool,
        by: &'a RequestContext,
    ) -> Result<Self> {
        let patience = GcRun::lifetime(&gc_run::deletion_key(&repository.id), &context.settings) + POLL;
        let began = Instant::now();
        loop {
            match retry(context, || Self::try_set(context, scope, repository, places, force, by)).await {
                Err(busy) if busy.code() == Code::Busy && began.elapsed() < patience => sleep(POLL).await,
                set => return set,
            }
        }
    }

    async fn try_set(
        context: &'a Context,
        scope: &dyn Scope,
        repository: &'a RepositoryRecord,
        places: &[String],
        force: bool,
        by: &'a RequestContext,
    ) -> Result<Attempt<Self>> {
        let key = gc_run::deletion_key(&repository.id);
        let (mut txn, current) = begin(context, repository).await?;
        refuse_running_deletion(context, &txn, repository).await?;
        refuse_running_erasure(&txn, repository).await?;
        if current.state != RepositoryState::Deleting {
            refuse_held(&txn, repository).await?;
            refuse_read_only(&current, force)?;
        }
        let earlier = load_row::<GcRun>(&txn, &key).await?;
        let mut run = GcRun {
            repository: repository.name.to_string(),
            places: places.to_vec(),
            leased_until: i64::MAX,
            phase: GcPhase::Deleting.into(),
            is_irrevocable: Some(match earlier {
                Some(earlier) => earlier.is_irrevocable == Some(true),
                None => current.state == RepositoryState::Deleting,
            }),
            started: context.now().seconds,
            caller: describe_job_caller(scope, by),
            deletion_state: DeletionState::Running.into(),
            ..GcRun::default()
        };
        let lease = Lease::grant(context, &mut *txn, key, &mut run);
        let mark = Self { context, repository, by: Some(by), lease, run };
        mark.set_state(&mut txn, current, RepositoryState::Deleting);
        let committed = txn.finish(repository.name.as_str()).await;
        mark.lease.note_grant(context, &committed);
        Ok(repeat_if_unknown(committed)?.map(|()| mark))
    }

    /// Adopts the mark of a run that was lost.
    pub(super) fn resumed(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        lease: Lease<GcRun>,
        run: GcRun,
    ) -> Self {
        Self { context, repository, by: None, lease, run }
    }

    /// Gives the repository its earlier state, unless an earlier run marked it or a later one has the job.
    pub(super) async fn revoke(&self) -> Result<()> {
        let before = self.repository.state;
        if before == RepositoryState::Deleting {
            return Ok(());
        }
        retry(self.context, || async {
            let (mut txn, current) = begin(self.context, self.repository).await?;
            let held = self.lease.held(txn.get(self.lease.key()).await?)?;
            if held.is_none_or(|run| run.is_irrevocable == Some(true)) {
                return Ok(Attempt::Done(()));
            }
            txn.delete(self.lease.key().clone());
            self.set_state(&mut txn, current, before);
            repeat_if_unknown(txn.finish(self.repository.name.as_str()).await)
        })
        .await
    }

    /// Makes the mark irrevocable. Data may be deleted afterwards.
    pub(super) async fn confirm(&self) -> Result<()> {
        check_writable(self.context).await?;
        let is_held = self.lease.save(self.context, &|run| run.is_irrevocable = Some(true)).await?;
        if is_held { Ok(()) } else { Err(self.lease.lost()) }
    }

    fn set_state(&self, txn: &mut RequestTransaction, current: RepositoryRecord, state: RepositoryState) {
        let name = &self.repository.name;
        if let Some(by) = self.by.filter(|_| current.state != state) {
            let what = RefMove::new(RefEvent::RepositoryChanged, name.as_str(), None, None);
            by.of("delete data", &[name.as_str()]).log(self.context, txn, &current.id, what);
        }
        txn.put(record::repository::key(name), RepositoryRecord { state, ..current }.encode());
    }
}

/// Begins a transaction, and reads the repository again. Another one of its name does not count.
async fn begin(
    context: &Context,
    repository: &RepositoryRecord,
) -> Result<(RequestTransaction, RepositoryRecord)> {
    let txn = context.begin_write(Mode::Optimistic).await?;
    let current = load_any_repository(&txn, &repository.name).await?;
    if current.id == repository.id {
        Ok((txn, current))
    } else {
        Err(build_no_repository_error(&repository.name))
    }
}
