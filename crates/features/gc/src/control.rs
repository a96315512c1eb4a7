//! Starting, watching, pausing and undoing collections.

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, CommitExpiry, Context, DeletionState, GcKey, GcPhase, GcRun, JobRow, Row, StoredRequestResult,
    WriteRequest, describe_job_caller, gc_run, has_legal_hold, load_job_rows, load_repository, load_row,
    load_writable, record, refuse_held, retry,
};
use braid_catalog::{RepositoryRecord, RequestContext, Scope};
use braid_kv::Mode;
use braid_types::{
    Code, Error, Garbage, GcOptions, GcState, GcStatus, IdentityHasher, Reason, RepositoryName, Result, Time,
};
use bytes::Bytes;

use crate::idle_branches::describe_run;
use crate::job::BATCH_ROWS;
use crate::mark::load_gc;
use crate::roots::{find_returned, load_expired};

const DEFAULT_QUARANTINE_SECONDS: u64 = 24 * 3600;

/// A job that deletes in a repository's bucket, and needs a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AbandonedGcJob {
    /// For [`run_gc`](crate::run::run_gc).
    Collection(RepositoryName),
    /// For [`resume_deletion`](crate::repository_data::deletion::resume_deletion).
    Deletion(RepositoryName),
}

/// Requests a collection. Nothing happens until a process runs it.
///
/// # Errors
/// [`Code::PreconditionFailed`] if one is running, or the repository has a legal hold.
#[boxed]
pub async fn insert_gc_run(
    context: &Context,
    scope: &dyn Scope,
    name: &RepositoryName,
    options: &GcOptions,
    by: &RequestContext,
) -> Result<()> {
    let asked = GcRun {
        repository: name.to_string(),
        quarantine_seconds: options
            .quarantine_seconds
            .unwrap_or(DEFAULT_QUARANTINE_SECONDS)
            .try_into()
            .unwrap_or(i64::MAX),
        deletes_per_second: options.deletes_per_second.filter(|rate| *rate > 0),
        full: options.full,
        ..GcRun::default()
    };
    let snapshot = context.snapshot().await?;
    refuse_held(&snapshot, &load_repository(&snapshot, name).await?).await?;
    let request = by.with(IdentityHasher::new().string("start gc").bytes(&asked.to_row()));
    change_run(context, name, &request, &|found| match found {
        None => Ok(GcRun {
            started: context.now().seconds,
            caller: describe_job_caller(scope, by),
            ..asked.clone()
        }),
        Some(_) => Err(running(name)),
    })
    .await
}

/// Asks the running collection to stop after its current step.
#[boxed]
pub async fn set_gc_paused(context: &Context, name: &RepositoryName, by: &RequestContext) -> Result<()> {
    let message = format!("no garbage collection is running in repository '{name}'");
    change_run(context, name, &by.of("pause gc", &[name.as_str()]), &|found| match found {
        Some(run) => Ok(GcRun { is_pause_requested: true, ..run }),
        None => Err(Error::new(Code::PreconditionFailed, name.as_str(), &message)),
    })
    .await
}

async fn change_run(
    context: &Context,
    name: &RepositoryName,
    request: &WriteRequest<'_>,
    change: &(dyn Fn(Option<GcRun>) -> Result<GcRun> + Sync),
) -> Result<()> {
    context
        .write(request, name, name.as_str(), &|txn, _, repository| {
            Box::pin(async move {
                let key = gc_run::key(&repository.id);
                let run = change(load_row(txn, &key).await?)?;
                txn.put(key, run.to_row());
                txn.lock(record::repository::key(name));
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns the state of the running collection, or of the last one.
#[boxed]
pub async fn load_gc_status(context: &Context, name: &RepositoryName) -> Result<GcStatus> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let record = load_gc(&snapshot, &repository).await?;
    let is_held = has_legal_hold(&snapshot, &repository).await?;
    let run = load_row(&snapshot, &gc_run::key(&repository.id)).await?.or(record.last_run);
    let state = match run.as_ref().map(GcRun::phase) {
        None => GcState::NeverRun,
        Some(GcPhase::Marking) => GcState::Marking,
        Some(GcPhase::Deleting) => GcState::Deleting,
        Some(GcPhase::Paused) => GcState::Paused,
        Some(GcPhase::Finished) => GcState::Finished,
        Some(GcPhase::Failed) => GcState::Failed,
    };
    let started_at = run.as_ref().map(|run| Time::from_seconds(run.started));
    let run = run.unwrap_or_default();
    let deleted = Garbage {
        commits: run.deleted_commits,
        objects: run.deleted_objects,
        files: run.deleted_files,
        bytes: run.deleted_bytes,
    };
    let quarantined = Garbage { commits: record.quarantined, ..record.ledger.condemned() };
    Ok(GcStatus {
        state,
        note: run
            .waits_for
            .as_ref()
            .map(|what| format!("it waits for {what}"))
            .or_else(|| describe_run(&run)),
        started_at,
        files_read: run.files_read,
        deleted,
        quarantined,
        is_held,
    })
}

/// Restores the commits in quarantine and those whose missing trees are back, and returns their number. Unless the rules change, the next collection expires them again.
#[boxed]
pub async fn undo_expiry(context: &Context, name: &RepositoryName) -> Result<u64> {
    let snapshot = context.snapshot().await?;
    let repository = load_writable(context, &snapshot, name).await?;
    let expired = load_expired(&snapshot, &repository.id).await?;
    let returned = find_returned(context, &snapshot, &repository, &expired).await?;
    let expired = expired.into_iter().filter(|(id, expiry)| !expiry.is_final || returned.contains(id));
    let keys: Vec<_> = expired.map(|(id, _)| GcKey::Expiry.key(&repository.id, id.as_bytes())).collect();
    let mut restored = 0;
    for keys in keys.chunks(BATCH_ROWS) {
        restored += retry(context, || try_undo(context, &repository, keys)).await?;
    }
    Ok(restored)
}

async fn try_undo(context: &Context, repository: &RepositoryRecord, keys: &[Bytes]) -> Result<Attempt<u64>> {
    let (mut txn, run, mut restored) =
        (context.begin_write(Mode::Optimistic).await?, gc_run::key(&repository.id), 0);
    if txn.get(&run).await?.is_some() {
        return Err(running(&repository.name));
    }
    txn.lock(run);
    for (key, row) in keys.iter().zip(txn.get_many(keys).await?) {
        if let Some(row) = row
            && let CommitExpiry { is_final: false, .. } | CommitExpiry { is_presumed: true, .. } =
                CommitExpiry::from_row(&row)?
        {
            txn.delete(key.clone());
            restored += 1;
        }
    }
    let mut record = load_gc(&txn, repository).await?;
    record.quarantined = record.quarantined.saturating_sub(restored);
    txn.put(GcKey::State.key(&repository.id, &[]), record.to_row());
    Ok(txn.finish(repository.name.as_str()).await?.map(|()| restored))
}

/// Returns the collections and the deletions of data that no process is running.
#[boxed]
pub async fn find_collections_to_run(context: &Context) -> Result<Vec<AbandonedGcJob>> {
    let mut found = Vec::new();
    for (key, run) in load_job_rows::<GcRun>(context, gc_run::range()).await? {
        let name = RepositoryName::new(&run.repository)?;
        match run.deletes_all() {
            _ if !run.is_free(&key, context) => {}
            false => found.push(AbandonedGcJob::Collection(name)),
            true => found.extend(
                (run.deletion_state() == DeletionState::Running).then_some(AbandonedGcJob::Deletion(name)),
            ),
        }
    }
    Ok(found)
}

fn running(name: &RepositoryName) -> Error {
    let message = format!(
        "a garbage collection is running in repository '{name}': see `braid gc status {name}`, or run `braid gc pause {name}`"
    );
    Error::new(Code::PreconditionFailed, name.as_str(), message).with_reason(Reason::CollectionRunning)
}
