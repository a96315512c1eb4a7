//! What the row of each kind of job tells.

use braid_boxed::boxed;
use braid_catalog::BackupRecord;
use braid_catalog::extend::{
    BackgroundTask, CheckKey, CheckedRepository, Context, DeletionState, GcPhase, GcRecord, GcRun, JobRecord,
    JobRow, LeaseRecord, Reads, Row, load_feed_head,
};
use braid_feature_erasure::{ErasureRecord, ErasureState};
use braid_feature_exchange::{ImportRecord, ImportState};
use braid_feature_feed::WebhookRecord;
use braid_kv::ScanOptions;
use braid_types::{Error, Position, RepositoryId, Result, Time};

use super::cancel::CANCELLED_BY;
use super::{JobId, JobOverview, JobState};

/// The beginning of the note of a collection whose run has failed. Other notes are no errors.
const POSTPONED: &str = "it will be tried again";

/// Returns the job in a row; `None` if the row holds none.
#[boxed]
pub(super) async fn describe_job(
    context: &Context,
    reads: &dyn Reads,
    id: JobId,
    key: &[u8],
    row: &[u8],
) -> Result<Option<JobOverview>> {
    Ok(match id {
        JobId::Gc(_) => {
            let (run, is_free) = read_job::<GcRun>(context, key, row)?;
            let error = run.note.clone().filter(|note| note.starts_with(POSTPONED));
            Some(collection(id, open_state(is_free, error.is_some()), run, error))
        }
        JobId::Delete(_) => Some(deletion(id, read_job(context, key, row)?)),
        JobId::Erase(..) => Some(erasure(id, read_job(context, key, row)?)),
        JobId::Import(..) => Some(import(id, read_job(context, key, row)?)),
        JobId::Fold(..) => Some(fold(id, read_job(context, key, row)?)?),
        JobId::Hooks(_) => hooks(reads, id, &repository_of(key), read_job(context, key, row)?).await?,
        JobId::Webhook(..) => {
            let end = load_feed_head(reads, &repository_of(key)).await?.end;
            Some(webhook(id, read_job(context, key, row)?, end))
        }
        JobId::Backup(_) => Some(backup(id, &BackupRecord::from_row(row)?, context.now())),
        // Older stores have a row for the whole of a shared task, which nobody leases.
        JobId::Upkeep(task, None) if BackgroundTask::SHARED.iter().any(|shared| shared.name() == task) => {
            None
        }
        // The table also has the floor of the queue of copies.
        JobId::Upkeep(..) => read_job(context, key, row).ok().map(|lease| upkeep(id, lease)),
    })
}

/// Decodes a row, and tells whether its job is free.
pub(super) fn read_job<R: JobRow>(context: &Context, key: &[u8], row: &[u8]) -> Result<(R, bool)> {
    let row = R::read(key, row)?;
    let is_free = row.is_free(key, context);
    Ok((row, is_free))
}

fn repository_of(key: &[u8]) -> RepositoryId {
    RepositoryId::from_bytes(*key[1..].first_chunk().expect("the key has a repository's id after its table"))
}

fn new(id: JobId, state: JobState, progress: impl Into<String>) -> JobOverview {
    JobOverview {
        id,
        state,
        branch: None,
        user: None,
        user_id: None,
        started: None,
        progress: progress.into(),
        runs: None,
        error: None,
        can_cancel: !state.has_ended(),
    }
}

/// Returns the state of a job that has not ended.
fn open_state(is_free: bool, has_failed: bool) -> JobState {
    match (has_failed, is_free) {
        (true, _) => JobState::Retrying,
        (false, true) => JobState::Waiting,
        (false, false) => JobState::Running,
    }
}

/// Returns the state of a job that was stopped for this reason.
fn stopped_state(reason: Option<&str>) -> JobState {
    if reason.is_none_or(|reason| reason.starts_with(CANCELLED_BY)) {
        JobState::Cancelled
    } else {
        JobState::Failed
    }
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

pub(super) fn last_collection(id: JobId, record: GcRecord) -> Option<JobOverview> {
    let run = record.last_run?;
    let state = match run.phase() {
        GcPhase::Paused => JobState::Cancelled,
        GcPhase::Failed => JobState::Failed,
        GcPhase::Marking | GcPhase::Deleting | GcPhase::Finished => JobState::Finished,
    };
    let error = run.note.clone().filter(|_| state == JobState::Failed);
    Some(collection(id, state, run, error))
}

fn collection(id: JobId, state: JobState, run: GcRun, error: Option<String>) -> JobOverview {
    let pausing = if run.is_pause_requested && !state.has_ended() { ", pausing" } else { "" };
    let progress = format!(
        "{} read, {} deleted{pausing}",
        counted(run.files_read, "tree file"),
        counted(run.deleted_objects, "object")
    );
    let job = JobOverview { error, ..new(id, state, progress) };
    waiting(run.waits_for.clone(), with_run(job, run))
}

/// Adds what a running job waits for.
fn waiting(waits_for: Option<String>, job: JobOverview) -> JobOverview {
    match waits_for.filter(|_| job.state == JobState::Running) {
        Some(what) => JobOverview { progress: format!("{}; it waits for {what}", job.progress), ..job },
        None => job,
    }
}

fn erasure(id: JobId, (record, is_free): (ErasureRecord, bool)) -> JobOverview {
    let state = match record.state() {
        ErasureState::AwaitingApproval => JobState::Waiting,
        ErasureState::Running => open_state(is_free, record.error.is_some()),
        ErasureState::Finished => JobState::Finished,
        ErasureState::Failed => JobState::Failed,
        ErasureState::Cancelled => JobState::Cancelled,
    };
    let progress = match record.state() {
        ErasureState::AwaitingApproval => "it needs an approval".to_owned(),
        _ => format!("{} of {}", record.files_done, counted(record.files, "file")),
    };
    JobOverview {
        can_cancel: record.can_be_cancelled(),
        user: Some(record.requester.user),
        user_id: record.requester.user_id,
        started: Some(Time::from_seconds(record.requested_at)),
        runs: Some(record.runs),
        error: record.error,
        ..new(id, state, progress)
    }
}

fn deletion(id: JobId, (run, is_free): (GcRun, bool)) -> JobOverview {
    let state = match run.deletion_state() {
        DeletionState::Running => open_state(is_free, run.note.is_some()),
        DeletionState::Finished => JobState::Finished,
        DeletionState::Stopped => stopped_state(run.note.as_deref()),
    };
    let progress = format!("{} deleted", counted(run.deleted_objects, "object"));
    with_run(JobOverview { error: run.note.clone(), ..new(id, state, progress) }, run)
}

fn with_run(job: JobOverview, run: GcRun) -> JobOverview {
    JobOverview {
        user_id: run.caller.as_ref().and_then(|caller| caller.user_id),
        user: run.caller.map(|caller| caller.user),
        started: Some(Time::from_seconds(run.started)),
        runs: Some(run.runs),
        ..job
    }
}

fn import(id: JobId, (record, is_free): (ImportRecord, bool)) -> JobOverview {
    let (state, error) = match &record.state {
        ImportState::Running => (open_state(is_free, record.trouble.is_some()), record.trouble.as_ref()),
        ImportState::Finished { .. } => (JobState::Finished, None),
        ImportState::Failed(error) => (JobState::Failed, Some(error)),
        ImportState::Cancelled => (JobState::Cancelled, None),
    };
    let job = JobOverview {
        branch: Some(record.branch.clone()),
        user: Some(record.by.principal.clone()),
        user_id: record.creator().id,
        started: Some(record.started),
        runs: Some(record.fence()),
        error: error.map(|error| error.message().to_owned()),
        ..new(id, state, format!("{} for branch '{}'", counted(record.objects, "object"), record.branch))
    };
    waiting(record.waits_for, job)
}

fn fold(id: JobId, (record, is_free): (JobRecord, bool)) -> Result<JobOverview> {
    let state = match record.failure {
        _ if record.is_running() => open_state(is_free, record.failure.is_some()),
        _ if record.cancelled == Some(record.id) => JobState::Cancelled,
        Some(_) => JobState::Failed,
        None => JobState::Finished,
    };
    let progress = format!(
        "{} written, {} from workers",
        counted(record.files_written, "tree file"),
        counted(record.worker_parts, "part")
    );
    Ok(JobOverview {
        branch: Some(record.branch.parse()?),
        user: Some(record.user),
        started: Some(Time::from_seconds(record.started)),
        runs: Some(record.run.into()),
        error: record.failure.map(|failure| Error::from(failure).message().to_owned()),
        ..new(id, state, progress)
    })
}

async fn hooks(
    reads: &dyn Reads,
    id: JobId,
    repository: &RepositoryId,
    (record, is_free): (CheckedRepository, bool),
) -> Result<Option<JobOverview>> {
    if !is_free {
        return Ok(Some(new(id, JobState::Running, "a node runs the hooks that are due")));
    }
    if !record.runs_hooks {
        return Ok(None);
    }
    let due =
        reads.scan(&CheckKey::DueHooks.range(repository, &[]), ScanOptions::first(1).keys_only()).await?;
    let job = match due.is_empty() {
        true => new(id, JobState::Finished, "no hooks are due"),
        false => new(id, JobState::Waiting, "hooks are due"),
    };
    Ok(Some(JobOverview { can_cancel: false, ..job }))
}

/// A process keeps the lease of a webhook that has nothing to deliver. The feed ends at `end`.
fn webhook(id: JobId, (record, is_free): (WebhookRecord, bool), end: u64) -> JobOverview {
    let lag = end.saturating_sub(record.from.parse().map_or(0, |position: Position| position.offset));
    let state = match lag {
        _ if record.leased_until == i64::MAX => stopped_state(record.error.as_deref()),
        0 => JobState::Waiting,
        _ => open_state(is_free, record.error.is_some()),
    };
    let progress =
        format!("{} behind, {}", counted(lag, "event"), counted(record.dead_letters, "dead letter"));
    JobOverview {
        user: Some(record.author).filter(|author| !author.is_empty()),
        user_id: Some(record.author_id),
        error: record.error,
        ..new(id, state, progress)
    }
}

fn backup(id: JobId, record: &BackupRecord, now: Time) -> JobOverview {
    let (state, error) = match &record.failure {
        Some(failure) => (stopped_state(Some(failure)), Some(failure.clone())),
        None if record.is_finished => (JobState::Finished, None),
        None if record.is_running(now) => (JobState::Running, None),
        None => (JobState::Failed, Some("its server has stopped".to_owned())),
    };
    let progress = format!("{} written", counted(record.rows, "record"));
    JobOverview { started: Some(Time::from_seconds(record.started)), error, ..new(id, state, progress) }
}

/// Only the lease for one repository shows work. That of a whole task is kept between its runs.
fn upkeep(id: JobId, (_, is_free): (LeaseRecord, bool)) -> JobOverview {
    let (state, progress) = match id.repository() {
        _ if is_free => (JobState::Waiting, "no node has it"),
        None => (JobState::Waiting, "a node has it, and runs it periodically"),
        Some(_) => (JobState::Running, "a node is working on it"),
    };
    JobOverview { can_cancel: !is_free, ..new(id, state, progress) }
}
