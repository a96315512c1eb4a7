//! Execution of several batches in one transaction, each with its own result.

use std::collections::{HashMap, HashSet};

use braid_types::{Code, Error, Result};
use bytes::Bytes;

use super::decide::decide;
use super::file_names::{KeptDirectories, read_kept_directories};
use super::files::{add_effect, decide_file, read_directories};
use super::path_states::{PathStates, collect_read_sets, read_path_states};
use super::sources::{Committed, read_committed};
use super::staging::{Ahead, StagingBranch, StagingTransaction};
use super::write_batch::WriteBatch;
use super::{Applied, table_entries};
use crate::context::Context;
use crate::guards::script_authors::author_row;
use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::Effect;
use crate::model::protection::DirectChange;
use crate::operation::staging::stage::staging::begin_staging;
use crate::record::path_change::PathState;
use crate::record::request::StoredRequestResult;
use crate::transaction::attempt::{Attempt, Attempts};
use crate::transaction::load::build_no_repository_error;
use crate::view::add_directories;

/// The result of one batch.
pub(super) type WriteBatchResult = Result<Vec<Applied>>;

/// A transaction in which batches are applied in order.
struct BatchTransaction<'a> {
    context: &'a Context,
    staging: StagingTransaction,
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
    batches: &[&WriteBatch],
) -> Vec<WriteBatchResult> {
    let mut attempts = Attempts::new(context);
    loop {
        let failed = match try_batches(context, branches, batches).await {
            Ok(Attempt::Done(ended)) => return ended,
            Ok(Attempt::LostRace(lost)) => match attempts.again(context, lost).await {
                Ok(()) => continue,
                Err(lost) => lost,
            },
            Err(error) => error,
        };
        return run_each(context, branches, batches, failed).await;
    }
}

/// Handles the batches of a failed transaction. One batch may have caused a rejection, so each is retried
/// alone.
async fn run_each(
    context: &Context,
    branches: &[BranchAddress],
    batches: &[&WriteBatch],
    failed: Error,
) -> Vec<WriteBatchResult> {
    let mut ended = Vec::with_capacity(batches.len());
    let together = batches.len() == 1 || failed.may_have_happened() || failed.is_retryable();
    for batch in batches {
        ended.push(match together {
            true => load_stored_result(context, batch, &failed).await.unwrap_or_else(|| Err(failed.clone())),
            false => Box::pin(run_attempts(context, branches, &[batch])).await.remove(0),
        });
    }
    ended
}

/// Returns the stored result of a batch that completed before the current failure arose: its branch may be
/// gone.
async fn load_stored_result(
    context: &Context,
    batch: &WriteBatch,
    failed: &Error,
) -> Option<WriteBatchResult> {
    if !matches!(failed.code(), Code::RepositoryNotFound | Code::BranchNotFound | Code::ReadOnly) {
        return None;
    }
    let txn = context.begin().await.ok()?;
    if batch.note_digest().is_some() {
        let keys: Vec<_> = batch.note_keys().collect();
        if batch.is_noted_in(txn.get_many(&keys).await.ok()?.iter().flatten()) {
            return Some(
                context.confirm_outcome().await.map(|()| vec![Applied::Put; batch.operations.len()]),
            );
        }
    }
    match batch.request().replay(context, &txn).await {
        Ok(answer) => Some(batch.replayed(&answer?)),
        Err(error) => error.may_have_happened().then_some(Err(error)),
    }
}

/// Makes one attempt to run all batches in one transaction. After a lost race, no batch was applied.
async fn try_batches(
    context: &Context,
    branches: &[BranchAddress],
    batches: &[&WriteBatch],
) -> Result<Attempt<Vec<WriteBatchResult>>> {
    let asked = collect_read_sets(branches.len(), batches);
    let notes = asked.iter().flat_map(|of| &of.links).map(|(note, _)| note.clone());
    let keys: Vec<Bytes> = batches.iter().flat_map(|batch| batch.result_keys()).chain(notes).collect();
    let paths =
        asked.iter().enumerate().flat_map(|(on, of)| of.all.iter().map(move |path| (on, path.clone())));
    let ahead = Ahead { requests: keys.clone(), paths: paths.collect() };
    let staging = match begin_staging(context, branches, &ahead).await? {
        Attempt::Done(staging) => staging,
        Attempt::LostRace(lost) => return Ok(Attempt::LostRace(lost)),
    };
    let (path_states, rows) =
        read_path_states(context, &staging.txn, &staging.branches, &asked, keys).await?;
    let mut committed = Vec::with_capacity(batches.len());
    for batch in batches {
        committed.push(read_committed(context, &staging, batch).await);
    }
    let (staging, directories) = if batches.iter().any(|batch| batch.file.is_some()) {
        let (staging, directories) =
            Box::pin(read_directories(context, staging, &path_states[0], batches)).await?;
        (staging, Some(directories))
    } else {
        (staging, None)
    };
    let (staging, kept) = match batches {
        [batch] if !batch.file_names.is_empty() => {
            Box::pin(read_kept_directories(context, staging, &path_states, batch)).await?
        }
        _ => (staging, KeptDirectories::new()),
    };
    let mut running =
        BatchTransaction { context, staging, path_states, rows, directories, kept, writes: false };
    let ended: Vec<WriteBatchResult> =
        batches.iter().zip(&committed).map(|(batch, committed)| running.batch(batch, committed)).collect();
    if !running.writes {
        if ended.iter().any(Result::is_ok) {
            context.confirm_outcome().await?;
        }
        return Ok(Attempt::Done(ended));
    }
    Ok(running.staging.finish(context, branches[0].branch.as_str()).await?.map(|()| ended))
}

impl BatchTransaction<'_> {
    /// Decides a batch on top of the previous ones and applies it. A rejected batch has no effect.
    fn batch(&mut self, batch: &WriteBatch, committed: &Committed) -> WriteBatchResult {
        let request = batch.request();
        if let Some(answer) =
            request.replayed(self.context, batch.result_keys().iter().find_map(|key| self.rows.get(key)))?
        {
            return batch.replayed(&answer);
        }
        if batch.is_noted_in(batch.note_keys().filter_map(|key| self.rows.get(&key))) {
            return Ok(vec![Applied::Put; batch.operations.len()]);
        }
        self.check_pins(batch)?;
        self.check_protection(batch)?;
        let file = batch.file.as_ref().zip(self.directories.as_ref());
        let effect = file
            .map(|(file, directories)| decide_file(file, &self.path_states[0], directories))
            .transpose()?;
        let mut decision = decide(&self.path_states, committed, &self.rows, batch)?;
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
        for (&on, names) in &batch.file_names {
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
                (batch.by(), |address: &str| batch.uploads(address)),
                || self.context.now(),
            ) {
                self.staging.txn.put(key, row);
            }
            self.path_states[step.on].set(step.path.clone(), step.new.clone());
            self.staging.step(self.context, step, batch.by());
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
        let answer = WriteBatch::answer(&decision.applied);
        match batch.by().local_result() {
            Some(local) if has_steps => {
                self.staging.keep_result(local, request.encode_result(self.context, answer));
            }
            // A batch without changes can simply run again.
            Some(_) => {}
            None if decision.is_noted => {}
            None => self.store_result(batch, answer),
        }
        self.writes = true;
        Ok(decision.applied)
    }

    /// Stores a result [under the token](crate::record::request) that the batch's id names, or else among all others. Only an open token
    /// is sure to outlive it. A change of files may go on as one of a directory, which does not look there.
    fn store_result(&mut self, batch: &WriteBatch, answer: StoredRequestResult) {
        let (request, named) = (batch.request(), batch.by().named_token());
        let is_open = self.staging.branches.iter().any(|branch| Some(branch.record.open.token) == named);
        let (key, row) = match batch.by().key_under_token().filter(|_| is_open && batch.file.is_none()) {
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
    fn check_protection(&self, batch: &WriteBatch) -> Result<()> {
        for on in batch.written() {
            let StagingBranch { repository, at, .. } = &self.staging.branches[on];
            repository.protection.check(&repository.name, &at.branch, DirectChange::Write)?;
        }
        Ok(())
    }

    fn check_pins(&self, batch: &WriteBatch) -> Result<()> {
        for (branch, pin) in self.staging.branches.iter().zip(&batch.pins) {
            if pin.is_some_and(|id| id != branch.repository.id) {
                return Err(build_no_repository_error(&branch.repository.name));
            }
        }
        Ok(())
    }
}
