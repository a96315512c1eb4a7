//! Execution of several batches in one transaction, each with its own result.

use std::collections::{HashMap, HashSet};

use braid_types::{Code, Error, Result};
use bytes::Bytes;

use super::decide::decide;
use super::file_names::{KeptDirectories, read_kept_directories};
use super::files::{add_effect, decide_file, read_directories};
use super::job::Job;
use super::path_states::{PathStates, asked, read_path_states};
use super::sources::{Committed, read_committed};
use super::staging::{Ahead, Staging, StagingBranch};
use super::{Applied, table_entries};
use crate::context::Context;
use crate::guards::script_authors::author_row;
use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::Effect;
use crate::model::protection::DirectChange;
use crate::operation::staging::stage::staging::begin_staging;
use crate::record::path_change::PathState;
use crate::record::request::Answer;
use crate::transaction::attempt::{Attempt, Attempts};
use crate::transaction::load::no_repository;
use crate::view::add_directories;

/// The result of one batch.
pub(super) type JobResult = Result<Vec<Applied>>;

/// A transaction in which batches are applied in order.
struct Running<'a> {
    context: &'a Context,
    staging: Staging,
    path_states: Vec<PathStates>,
    /// Stored results of requests and notes on uploads, including those of this transaction.
    rows: HashMap<Bytes, Bytes>,
    /// The directories that changes of files ask for, if there are any such changes.
    directories: Option<HashSet<String>>,
    kept: KeptDirectories,
    writes: bool,
}

/// Runs batches on these branches until each has a result.
pub(super) async fn run_attempts(
    context: &Context,
    branches: &[BranchAddress],
    jobs: &[&Job],
) -> Vec<JobResult> {
    let mut attempts = Attempts::new(context);
    loop {
        let failed = match try_jobs(context, branches, jobs).await {
            Ok(Attempt::Done(ended)) => return ended,
            Ok(Attempt::LostRace(lost)) => match attempts.again(context, lost).await {
                Ok(()) => continue,
                Err(lost) => lost,
            },
            Err(error) => error,
        };
        return run_each(context, branches, jobs, failed).await;
    }
}

/// Handles the batches of a failed transaction. One batch may have caused a rejection, so each is retried
/// alone.
async fn run_each(
    context: &Context,
    branches: &[BranchAddress],
    jobs: &[&Job],
    failed: Error,
) -> Vec<JobResult> {
    let mut ended = Vec::with_capacity(jobs.len());
    let together = jobs.len() == 1 || failed.may_have_happened() || failed.is_retryable();
    for job in jobs {
        ended.push(match together {
            true => load_stored_result(context, job, &failed).await.unwrap_or_else(|| Err(failed.clone())),
            false => Box::pin(run_attempts(context, branches, &[job])).await.remove(0),
        });
    }
    ended
}

/// Returns the stored result of a batch that completed before the current failure arose: its branch may be
/// gone.
async fn load_stored_result(context: &Context, job: &Job, failed: &Error) -> Option<JobResult> {
    if !matches!(failed.code(), Code::RepositoryNotFound | Code::BranchNotFound | Code::ReadOnly) {
        return None;
    }
    let txn = context.begin().await.ok()?;
    if job.note_digest().is_some() {
        let keys: Vec<_> = job.note_keys().collect();
        if job.is_noted_in(txn.get_many(&keys).await.ok()?.iter().flatten()) {
            return Some(context.confirm_outcome().await.map(|()| vec![Applied::Put; job.operations.len()]));
        }
    }
    match job.request().replay(context, &txn).await {
        Ok(answer) => Some(job.replayed(&answer?)),
        Err(error) => error.may_have_happened().then_some(Err(error)),
    }
}

/// Makes one attempt to run all batches in one transaction. After a lost race, no batch was applied.
async fn try_jobs(
    context: &Context,
    branches: &[BranchAddress],
    jobs: &[&Job],
) -> Result<Attempt<Vec<JobResult>>> {
    let asked = asked(branches.len(), jobs);
    let notes = asked.iter().flat_map(|of| &of.links).map(|(note, _)| note.clone());
    let keys: Vec<Bytes> = jobs.iter().flat_map(|job| job.result_keys()).chain(notes).collect();
    let paths =
        asked.iter().enumerate().flat_map(|(on, of)| of.all.iter().map(move |path| (on, path.clone())));
    let ahead = Ahead { requests: keys.clone(), paths: paths.collect() };
    let staging = match begin_staging(context, branches, &ahead).await? {
        Attempt::Done(staging) => staging,
        Attempt::LostRace(lost) => return Ok(Attempt::LostRace(lost)),
    };
    let (path_states, rows) =
        read_path_states(context, &staging.txn, &staging.branches, &asked, keys).await?;
    let mut committed = Vec::with_capacity(jobs.len());
    for job in jobs {
        committed.push(read_committed(context, &staging, job).await);
    }
    let (staging, directories) = if jobs.iter().any(|job| job.file.is_some()) {
        let (staging, directories) =
            Box::pin(read_directories(context, staging, &path_states[0], jobs)).await?;
        (staging, Some(directories))
    } else {
        (staging, None)
    };
    let (staging, kept) = match jobs {
        [job] if !job.file_names.is_empty() => {
            Box::pin(read_kept_directories(context, staging, &path_states, job)).await?
        }
        _ => (staging, KeptDirectories::new()),
    };
    let mut running = Running { context, staging, path_states, rows, directories, kept, writes: false };
    let ended: Vec<JobResult> =
        jobs.iter().zip(&committed).map(|(job, committed)| running.job(job, committed)).collect();
    if !running.writes {
        if ended.iter().any(Result::is_ok) {
            context.confirm_outcome().await?;
        }
        return Ok(Attempt::Done(ended));
    }
    Ok(running.staging.finish(context, branches[0].branch.as_str()).await?.map(|()| ended))
}

impl Running<'_> {
    /// Decides a batch on top of the previous ones and applies it. A rejected batch has no effect.
    fn job(&mut self, job: &Job, committed: &Committed) -> JobResult {
        let request = job.request();
        if let Some(answer) =
            request.replayed(self.context, job.result_keys().iter().find_map(|key| self.rows.get(key)))?
        {
            return job.replayed(&answer);
        }
        if job.is_noted_in(job.note_keys().filter_map(|key| self.rows.get(&key))) {
            return Ok(vec![Applied::Put; job.operations.len()]);
        }
        self.check_pins(job)?;
        self.check_protection(job)?;
        let file = job.file.as_ref().zip(self.directories.as_ref());
        let effect = file
            .map(|(file, directories)| decide_file(file, &self.path_states[0], directories))
            .transpose()?;
        let mut decision = decide(&self.path_states, committed, &self.rows, job)?;
        match effect {
            None => {}
            Some(Effect::Missing) => return Ok(vec![Applied::Missing]),
            Some(Effect::MoveDirectory { .. } | Effect::DeleteDirectory { .. }) => return Ok(Vec::new()),
            Some(entries) => {
                add_effect(&mut decision, entries, &self.path_states[0]);
                decision.applied = vec![Applied::Put];
                if decision.steps.is_empty() {
                    return Ok(decision.applied);
                }
            }
        }
        for (&on, names) in &job.file_names {
            names.check(on, &mut decision, &self.path_states[on], &self.kept[&on])?;
            if names.replaces_directory() {
                self.staging.exclude_writers(on);
            }
        }
        for step in &decision.steps {
            table_entries::check(step, &self.path_states[step.on])?;
        }
        let has_steps = !decision.steps.is_empty();
        for step in decision.steps {
            if let (Some(directories), PathState::Put(_)) = (&mut self.directories, &step.new) {
                add_directories(directories, &String::from_utf8_lossy(&step.path));
            }
            let repository = &self.staging.branches[step.on].repository.id;
            if let Some((key, row)) = author_row(
                repository,
                (&step.path, &step.new),
                (job.by(), |address: &str| job.uploads(address)),
                || self.context.now(),
            ) {
                self.staging.txn.put(key, row);
            }
            self.path_states[step.on].set(step.path.clone(), step.new.clone());
            self.staging.step(self.context, step, job.by());
        }
        for (on, path) in decision.relied {
            self.staging.rely_on(on, path);
        }
        for key in committed.refs() {
            self.staging.txn.lock(key.clone());
        }
        for (key, row) in decision.notes {
            self.staging.txn.put(key.clone(), row.clone());
            self.rows.insert(key, row);
        }
        let answer = Job::answer(&decision.applied);
        match job.by().local_result() {
            Some(local) if has_steps => {
                self.staging.keep_result(local, request.encode_result(self.context, answer));
            }
            // A batch without changes can simply run again.
            Some(_) => {}
            None if decision.is_noted => {}
            None => self.store_result(job, answer),
        }
        self.writes = true;
        Ok(decision.applied)
    }

    /// Stores a result [under the token](crate::record::request) that the batch's id names, or else among all others. Only an open token
    /// is sure to outlive it. A change of files may go on as one of a directory, which does not look there.
    fn store_result(&mut self, job: &Job, answer: Answer) {
        let (request, named) = (job.request(), job.by().named_token());
        let is_open = self.staging.branches.iter().any(|branch| Some(branch.record.open.token) == named);
        let (key, row) = match job.by().key_under_token().filter(|_| is_open && job.file.is_none()) {
            Some(key) => {
                let row = request.encode_result(self.context, answer);
                self.staging.txn.put(key.clone(), row.clone());
                (key, row)
            }
            None => (request.key(), request.record(self.context, &mut self.staging.txn, answer)),
        };
        self.rows.insert(key, row);
    }

    /// Checks the protection of written branches only: a precondition may read a protected branch.
    fn check_protection(&self, job: &Job) -> Result<()> {
        for on in job.written() {
            let StagingBranch { repository, at, .. } = &self.staging.branches[on];
            repository.protection.check(&repository.name, &at.branch, DirectChange::Write)?;
        }
        Ok(())
    }

    fn check_pins(&self, job: &Job) -> Result<()> {
        for (branch, pin) in self.staging.branches.iter().zip(&job.pins) {
            if pin.is_some_and(|id| id != branch.repository.id) {
                return Err(no_repository(&branch.repository.name));
            }
        }
        Ok(())
    }
}
