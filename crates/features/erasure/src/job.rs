//! The states of an erasure, and the lease of its runs.
//!
//! It begins in a transaction that conflicts with each change of the rules, and then no loss of permissions ends it: half an erasure
//! is worse than a whole one. Erased data is never valid again, so a late deletion by an earlier run does no harm.

use std::cmp::Reverse;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, Context, ErasedKey, FailedDeletions, JobRow, Lease, LeaseHolder, Reads, Row,
    build_erasure_rules_key, build_taken_over_error, choose_retry_pause, confirm_caller, describe_job_caller,
    erasure, finish, load_repository, load_row, parse_key_fields, record, repeat_if_unknown, retry, scan_all,
};
use braid_catalog::{JobAction, RepositoryRecord, RequestContext, Scope, Settings, get_repository};
use braid_kv::{KeyRange, Mode, Transaction};
use braid_types::{Code, ErasureId, Error, RepositoryId, RepositoryName, Result, Time};
use bytes::Bytes;
use futures::future::BoxFuture;

use crate::record::{ErasureRecord, ErasureState};
use crate::rules::{ErasedPaths, check_erasure_in};

const LIFETIME: Duration = Duration::from_secs(20);

impl JobRow for ErasureRecord {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        LIFETIME
    }

    fn is_open(&self) -> bool {
        self.state() == ErasureState::Running
    }

    fn fence(&self) -> u64 {
        self.runs
    }

    fn begin_run(&mut self, _: LeaseHolder, _: u64) {
        self.runs += 1;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        build_taken_over_error("erasure")
    }
}

/// Writes a record, and keeps the list of running erasures.
fn store(txn: &mut dyn Transaction, repository: &RepositoryId, id: &ErasureId, record: &ErasureRecord) {
    txn.put(erasure::key(repository, id), record.to_row());
    let running = ErasedKey::Running.key(repository.as_bytes(), id.as_bytes());
    if record.is_open() { txn.put(running, record::value::encode(&())) } else { txn.delete(running) }
}

async fn load(reads: &dyn Reads, repository: &RepositoryRecord, id: ErasureId) -> Result<ErasureRecord> {
    load_row(reads, &erasure::key(&repository.id, &id)).await?.ok_or_else(|| {
        let name = &repository.name;
        let message = format!("repository '{name}' has no erasure '{id}': see `braid erase list {name}`");
        Error::new(Code::SettingNotFound, id.to_hex(), message)
    })
}

impl ErasureRecord {
    /// Refuses an approval by this user. Returns `false` if the user has approved it already.
    pub fn check_approver(&self, id: ErasureId, user: &str) -> Result<bool> {
        let refusal = |code, why| Err(Error::new(code, id.to_hex(), format!("erasure '{id}' {why}")));
        match self.state() {
            _ if self.approved_by.as_deref() == Some(user) => Ok(false),
            ErasureState::AwaitingApproval if self.requester.user != user => Ok(true),
            ErasureState::AwaitingApproval => {
                refusal(Code::PermissionDenied, "was requested by you, so another user must approve it")
            }
            _ => refusal(Code::PreconditionFailed, "does not await an approval"),
        }
    }

    fn begin(&mut self, txn: &mut dyn Transaction, erased: &[ErasedPaths<'_>], now: Time) {
        for ErasedPaths { repository, .. } in erased {
            txn.lock(build_erasure_rules_key(repository));
            txn.lock(record::repository::key(&repository.name));
        }
        self.set_state(ErasureState::Running);
        self.erased_at = Some(now.seconds);
    }
}

/// Returns an erasure.
///
/// # Errors
/// [`Code::SettingNotFound`].
#[boxed]
pub async fn load_erasure(
    context: &Context,
    repository: &RepositoryRecord,
    id: ErasureId,
) -> Result<ErasureRecord> {
    load(&context.snapshot().await?, repository, id).await
}

/// Returns the repository of this name that has an erasure, even if it was deleted. Without an id, or if none has it, that is
/// the present one, and else the one that was created last.
#[boxed]
pub(crate) async fn find_repository_of_erasure(
    context: &Context,
    name: &RepositoryName,
    id: Option<ErasureId>,
) -> Result<RepositoryRecord> {
    let snapshot = context.snapshot().await?;
    let present = load_repository(&snapshot, name).await;
    if present.as_ref().is_err_and(|error| error.code() != Code::RepositoryNotFound) {
        return present;
    }
    let decode = |_: &Bytes, row: &Bytes| RepositoryRecord::decode(name.clone(), row);
    let mut former = scan_all(&snapshot, KeyRange::prefix(&erasure::former_prefix(name)), decode).await?;
    former.sort_by_key(|repository| repository.created);
    for repository in present.iter().chain(former.iter().rev()) {
        match id {
            Some(id) if snapshot.get(&erasure::key(&repository.id, &id)).await?.is_none() => {}
            _ => return Ok(repository.clone()),
        }
    }
    present.or_else(|missing| former.pop().ok_or(missing))
}

/// Returns the erasures of a repository, the newest first.
#[boxed]
pub(crate) async fn scan_erasures(
    context: &Context,
    repository: &RepositoryRecord,
) -> Result<Vec<(ErasureId, ErasureRecord)>> {
    let decode = |key: &Bytes, row: &Bytes| {
        Ok((ErasureId::from_bytes(parse_key_fields(key)?.1), ErasureRecord::from_row(row)?))
    };
    let mut all = scan_all(&context.snapshot().await?, erasure::range(Some(&repository.id)), decode).await?;
    all.sort_by_key(|(_, record)| Reverse(record.requested_at));
    Ok(all)
}

/// Adds an erasure, which begins unless it needs an approval. `draft` has its reason and what it knows of its plan. If the id
/// is taken, that erasure is returned.
#[boxed]
pub(crate) async fn request_erasure(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryRecord,
    id: ErasureId,
    draft: &ErasureRecord,
    erased: &[ErasedPaths<'_>],
    by: &RequestContext,
) -> Result<ErasureRecord> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        if let Some(found) = load_row(&txn, &erasure::key(&repository.id, &id)).await? {
            return Ok(Attempt::Done(found));
        }
        let mut record = ErasureRecord {
            repository: repository.name.to_string(),
            requester: describe_job_caller(scope, by).unwrap_or_default(),
            requested_at: context.now().seconds,
            ..draft.clone()
        };
        if !check_erasure_in(context, &txn, erased).await? {
            record.begin(&mut *txn, erased, context.now());
        }
        store(&mut *txn, &repository.id, &id, &record);
        Ok(txn.finish(&id.to_hex()).await?.map(|()| record))
    })
    .await
}

/// Begins an erasure that another user has requested, if that user could still do so.
#[boxed]
pub(crate) async fn record_erasure_approval(
    context: &Context,
    repository: &RepositoryRecord,
    id: ErasureId,
    erased: &[ErasedPaths<'_>],
    user: &str,
) -> Result<ErasureRecord> {
    let requester = load_erasure(context, repository, id).await?.requester;
    for affected in erased {
        confirm_caller(context, Some(&requester), &affected.repository.name, JobAction::Erase).await?;
    }
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let mut record = load(&txn, repository, id).await?;
        if !record.check_approver(id, user)? {
            return Ok(Attempt::Done(record));
        }
        check_erasure_in(context, &txn, erased).await?;
        record.approved_by = Some(user.to_owned());
        record.begin(&mut *txn, erased, context.now());
        store(&mut *txn, &repository.id, &id, &record);
        Ok(txn.finish(&id.to_hex()).await?.map(|()| record))
    })
    .await
}

/// Cancels an erasure, and returns what becomes of its work.
#[boxed]
pub async fn cancel_erasure(
    context: &Context,
    name: &RepositoryName,
    id: ErasureId,
    why: &str,
) -> Result<String> {
    let repository = get_repository(context, name).await?;
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let mut record = load(&txn, &repository, id).await?;
        if !record.can_be_cancelled() {
            let state = if record.is_open() { "has begun" } else { "has ended" };
            let message = format!("erasure '{id}' {state}, and cannot be cancelled");
            return Err(Error::new(Code::PreconditionFailed, id.to_hex(), message));
        }
        let outcome = match record.erased_at {
            None => "nothing was erased",
            Some(_) => "what it has erased stays erased, and it has no receipt: erase the same objects again to finish",
        };
        record.set_state(ErasureState::Cancelled);
        record.error = Some(why.to_owned());
        store(&mut *txn, &repository.id, &id, &record);
        Ok(txn.finish(&id.to_hex()).await?.map(|()| outcome.to_owned()))
    })
        .await
}

/// Adds an erasure that was found in the bucket after a restore. One that this installation has finished or can finish stays.
#[boxed]
pub(crate) async fn adopt_erasure(
    context: &Context,
    repository: &RepositoryRecord,
    id: ErasureId,
    found: &ErasureRecord,
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        let known = load_row::<ErasureRecord>(&txn, &erasure::key(&repository.id, &id)).await?;
        let stays = known.is_some_and(|known| match found.state() {
            ErasureState::Finished => known.state() == ErasureState::Finished,
            _ => known.erased_at.is_some(),
        });
        if !stays {
            store(&mut *txn, &repository.id, &id, found);
        }
        repeat_if_unknown(finish(txn, ErasureRecord::WHAT).await)
    })
    .await
}

/// Returns the erasures that have begun and not ended.
#[boxed]
pub(crate) async fn list_running_erasures(context: &Context) -> Result<Vec<(RepositoryId, ErasureId)>> {
    scan_all(&context.snapshot().await?, ErasedKey::Running.range(&[]), |key, _| {
        parse_key_fields(key)
            .map(|(repository, id)| (RepositoryId::from_bytes(repository), ErasureId::from_bytes(id)))
    })
    .await
}

/// Begins a run of an erasure; `None` if it has ended, or another run has it.
#[boxed]
pub async fn take_erasure(
    context: &Context,
    repository: RepositoryId,
    id: ErasureId,
) -> Result<Option<ErasureRun>> {
    let taken = Lease::take(context, erasure::key(&repository, &id)).await?;
    Ok(taken.map(|(lease, record)| ErasureRun { id, record, repository, context: context.clone(), lease }))
}

/// The end of an erasure.
pub struct ErasureOutcome {
    /// Whether its receipt says that content remains, or may.
    pub content_remains: bool,
    /// The verdict of its receipt.
    pub verdict: String,
    /// The SHA-256 of the receipt's file.
    pub receipt_hash: String,
}

/// One run of an erasure.
pub struct ErasureRun {
    /// The erasure.
    pub id: ErasureId,
    /// Its record when the run began.
    pub record: ErasureRecord,
    repository: RepositoryId,
    context: Context,
    lease: Lease<ErasureRecord>,
}

impl ErasureRun {
    /// Counts the files that the store has kept. Fails if another run should try them again before the receipt names them.
    pub fn retry_transient(&self, failed: &[Error]) -> Result<()> {
        let mut failures = FailedDeletions::default();
        failures.add(failed);
        match failures.report(self.record.runs, "erase them again") {
            Err(error) if error.is_retryable() => Err(error),
            _ => Ok(()),
        }
    }
}

#[boxed]
impl ErasureRun {
    /// Stores the progress. Fails if this run has lost the job.
    pub async fn save(&self, files_done: u64, uploads_gone: u64) -> Result<()> {
        let progress = |record: &mut ErasureRecord| {
            record.files_done = files_done;
            record.uploads_gone = uploads_gone;
        };
        if self.lease.save(&self.context, &progress).await? { Ok(()) } else { Err(self.lease.lost()) }
    }

    /// Does the `work` under the lease, and stores its outcome. After any error another run follows.
    /// Returns whether this run has finished the erasure.
    pub async fn complete(&self, work: BoxFuture<'_, Result<ErasureOutcome>>) -> Result<bool> {
        let Self { context, lease, .. } = self;
        let ended = lease.while_held(LIFETIME / 5, work, || lease.save(context, &|_| {})).await;
        let Some(ended) = ended.transpose() else { return Ok(false) };
        let pause = ended.as_ref().err().and_then(|error| choose_retry_pause(self.record.runs, error));
        let end = |txn: &mut dyn Transaction, record: &mut ErasureRecord| {
            record.error = ended.as_ref().err().map(ToString::to_string);
            if let Ok(outcome) = &ended {
                record.set_state(ErasureState::Finished);
                record.files_done = record.files;
                record.content_remains = outcome.content_remains;
                record.verdict.clone_from(&outcome.verdict);
                record.receipt_hash.clone_from(&outcome.receipt_hash);
            }
            store(txn, &self.repository, &self.id, record);
            Ok(())
        };
        let stored = lease.hold_for(context, pause.unwrap_or(LIFETIME), &end).await;
        let stored = stored.inspect_err(|_| lease.abandon(context))?;
        ended.map(|_| stored.is_some())
    }
}
