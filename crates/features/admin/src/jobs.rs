//! One view of the jobs of all kinds, and their cancellation.
//!
//! An id names a repository, whose id is looked up for each request. So the rows that a deleted repository has left are never
//! shown under a new one of its name.

pub(crate) mod cancel;
mod describe;
pub(crate) mod handlers;
pub(crate) mod id;

use std::collections::HashMap;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, GcKey, GcRecord, Reads, Row, backup, check, commit_job, erasure, gc_run, lease,
    load_any_repository, load_repositories, load_row, scan_all,
};
use braid_catalog::{Creator, RepositoryRecord};
use braid_feature_exchange::record as import;
use braid_feature_feed::record as webhook;
use braid_kv::KeyRange;
use braid_types::{BranchName, Code, ErasureId, Error, RepositoryId, RepositoryName, Result, Time};
use bytes::Bytes;

pub(crate) use self::id::JobId;
use crate::jobs::describe::describe_job;

/// The state of a job, as far as its row tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobState {
    /// A process is working on it.
    Running,
    /// It waits for a process, for work or for its next turn.
    Waiting,
    /// An attempt has failed, and another follows or has begun.
    Retrying,
    /// Its work is done.
    Finished,
    /// An error has ended it.
    Failed,
    /// Someone has ended it.
    Cancelled,
}

impl JobState {
    /// Returns its name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Waiting => "waiting",
            Self::Retrying => "retrying",
            Self::Finished => "finished",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
        }
    }

    fn has_ended(self) -> bool {
        matches!(self, Self::Finished | Self::Failed | Self::Cancelled)
    }
}

/// A job of any kind. What its kind does not record is `None`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JobOverview {
    /// Its id.
    pub id: JobId,
    /// Its state.
    pub state: JobState,
    /// The branch of an import or a fold.
    pub branch: Option<BranchName>,
    /// Who started it.
    pub user: Option<String>,
    user_id: Option<u64>,
    /// When it was started.
    pub started: Option<Time>,
    /// How far it is, in a few words.
    pub progress: String,
    /// The number of runs that have begun.
    pub runs: Option<u64>,
    /// The last error. It can name any path.
    pub error: Option<String>,
    /// Whether it has something to cancel.
    pub can_cancel: bool,
}

impl JobOverview {
    /// Returns who started it.
    pub fn creator(&self) -> Option<Creator<'_>> {
        let time = self.started.map(|time| time.seconds);
        self.user.as_deref().map(|name| Creator { name, id: self.user_id, time })
    }
}

/// Which jobs to list.
#[derive(Debug, Clone, Copy, Default)]
pub struct JobFilter<'a> {
    /// Only those of this repository.
    pub repository: Option<&'a RepositoryName>,
    /// Only those of this kind.
    pub kind: Option<&'a str>,
    /// Whether those that have ended are included.
    pub include_ended: bool,
}

/// Returns a job, also in a repository whose data is being deleted.
///
/// # Errors
/// [`JobId::not_found`].
#[boxed]
pub(crate) async fn load_job(context: &Context, id: &JobId) -> Result<JobOverview> {
    let snapshot = context.snapshot().await?;
    let (key, repository) = locate(&snapshot, id).await?;
    let job = match (snapshot.get(&key).await?, id, repository) {
        (Some(row), ..) => describe_job(context, &snapshot, id.clone(), &key, &row).await?,
        (None, JobId::Gc(_), Some(repository)) => {
            let record = load_row::<GcRecord>(&snapshot, &GcKey::State.key(&repository, &[])).await?;
            record.and_then(|record| describe::last_collection(id.clone(), record))
        }
        (None, ..) => None,
    };
    job.ok_or_else(|| id.not_found())
}

/// Returns jobs, ordered by the text of their ids.
#[boxed]
pub async fn scan_jobs(context: &Context, filter: JobFilter<'_>) -> Result<Vec<JobOverview>> {
    filter.kind.map(id::check_kind).transpose()?;
    let is_selected = |kind: &str| filter.kind.is_none_or(|only| only == kind);
    let snapshot = context.snapshot().await?;
    let repositories = match filter.repository {
        Some(name) => vec![load_any_repository(&snapshot, name).await?],
        None => load_repositories(&snapshot).await?,
    };
    let only = filter.repository.map(|_| &repositories[0].id);
    let names: HashMap<_, _> = repositories.iter().map(|one| (&one.id.as_bytes()[..], &one.name)).collect();
    let mut jobs = Vec::new();
    for kind in id::KINDS.into_iter().filter(|kind| is_selected(kind)) {
        for (key, row) in
            scan_all(&snapshot, range(kind, only), |key, row| Ok((key.clone(), row.clone()))).await?
        {
            let id = id_of(kind, &key, &names).filter(|id| only.is_none() || id.repository().is_some());
            let Some(id) = id else { continue };
            jobs.extend(describe_job(context, &snapshot, id, &key, &row).await?);
        }
    }
    if filter.include_ended && is_selected("gc") {
        jobs.extend(last_collections(&snapshot, &repositories).await?);
    }
    jobs.retain(|job| filter.include_ended || !job.state.has_ended());
    // The sort is stable, so a collection that has not ended hides the last one.
    jobs.sort_by_cached_key(|job| job.id.to_string());
    jobs.dedup_by(|later, earlier| later.id == earlier.id);
    Ok(jobs)
}

async fn last_collections(reads: &dyn Reads, repositories: &[RepositoryRecord]) -> Result<Vec<JobOverview>> {
    let mut jobs = Vec::new();
    for repository in repositories {
        let Some(row) = reads.get(&GcKey::State.key(&repository.id, &[])).await? else { continue };
        jobs.extend(describe::last_collection(JobId::Gc(repository.name.clone()), GcRecord::from_row(&row)?));
    }
    Ok(jobs)
}

/// Returns the key of a job's row, and the id of its repository.
async fn locate(reads: &dyn Reads, id: &JobId) -> Result<(Bytes, Option<RepositoryId>)> {
    let repository = match id.repository() {
        Some(name) => Some(load_any_repository(reads, name).await?.id),
        None => None,
    };
    let key = match (id, &repository) {
        (JobId::Gc(_), Some(repository)) => gc_run::key(repository),
        (JobId::Delete(_), Some(repository)) => gc_run::deletion_key(repository),
        (JobId::Erase(_, id), Some(repository)) => erasure::key(repository, id),
        (JobId::Import(_, id), Some(repository)) => import::key(repository, id),
        (JobId::Fold(_, branch), Some(repository)) => commit_job::key(repository, branch),
        (JobId::Hooks(_), Some(repository)) => check::checked_key(repository),
        (JobId::Webhook(_, name), Some(repository)) => webhook::key(repository, name),
        (JobId::Upkeep(task, _), Some(repository)) => lease::repository_key(task, repository),
        (JobId::Upkeep(task, _), None) => lease::key(task),
        (JobId::Backup(name), _) => backup::key(name),
        (_, None) => unreachable!("all other jobs have a repository"),
    };
    Ok((key, repository))
}

/// Returns a range that holds the rows of a kind of job, at least those of one repository.
fn range(kind: &str, repository: Option<&RepositoryId>) -> KeyRange {
    match kind {
        "gc" | "delete" => repository.map_or_else(gc_run::range, |id| KeyRange::prefix(&gc_run::key(id))),
        "erase" => erasure::range(repository),
        "import" => import::range(repository),
        "fold" => commit_job::range(repository),
        "hooks" => {
            repository.map_or_else(check::checked_range, |id| KeyRange::prefix(&check::checked_key(id)))
        }
        "webhook" => webhook::range(repository),
        "backup" => backup::range(),
        _ => lease::range(),
    }
}

/// Returns the job of a key; `None` if it is of another kind, or its repository is not among the `names`.
fn id_of(kind: &str, key: &[u8], names: &HashMap<&[u8], &RepositoryName>) -> Option<JobId> {
    let fields = key.get(1..)?;
    let name_of = |repository: &[u8]| names.get(repository).map(|name| (*name).clone());
    if kind == "backup" {
        return Some(JobId::Backup(str::from_utf8(fields).ok()?.to_owned()));
    }
    if kind == "upkeep" {
        let task = lease::task_of(key);
        let repository = match fields.get(task.len() + 1..) {
            Some(repository) => Some(name_of(repository)?),
            None => None,
        };
        return Some(JobId::Upkeep(task.to_owned(), repository));
    }
    let (repository, rest) = fields.split_at_checked(size_of::<RepositoryId>())?;
    let repository = name_of(repository)?;
    match kind {
        "gc" => (!gc_run::is_deletion_key(key)).then_some(JobId::Gc(repository)),
        "delete" => gc_run::is_deletion_key(key).then_some(JobId::Delete(repository)),
        "erase" => Some(JobId::Erase(repository, ErasureId::from_slice(rest)?)),
        "import" => Some(JobId::Import(repository, import::parse_key(key).ok()?.1)),
        "fold" => Some(JobId::Fold(repository, str::from_utf8(rest).ok()?.parse().ok()?)),
        "webhook" => Some(JobId::Webhook(repository, str::from_utf8(rest).ok()?.parse().ok()?)),
        _ => Some(JobId::Hooks(repository)),
    }
}

impl JobId {
    /// Returns the error for a job that does not exist, or that its caller may not see.
    pub fn not_found(&self) -> Error {
        Error::new(
            Code::SettingNotFound,
            self.to_string(),
            format!("there is no job '{self}': see `braid job list --all`"),
        )
    }
}
