//! Transactions that write to open layers. They pass the fences in their own lanes and write rows to the
//! change log.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use braid_kv::{LaneGuard, Mode, Prefetch};
use braid_types::{Error, RepositoryName, Result};
use bytes::Bytes;

use super::decide::Step;
use crate::context::Context;
use crate::context::fold_queue::FoldQueue;
use crate::context::hints::Hint;
use crate::context::known_stagers::{KnownStagers, NewStagers};
use crate::context::read_lease::Moment;
use crate::context::tails::FeedTails;
use crate::model::branch_address::BranchAddress;
use crate::model::local_result::{LocalResult, LogEvidence, SentAttempt};
use crate::model::request_context::RequestContext;
use crate::operation::staging::stage::shared_paths::{note_contended_read, unshare_paths};
use crate::record::path_change::PathChange;
use crate::record::{self, BranchRecord, RepositoryRecord, staged};
use crate::transaction::attempt::{Attempt, build_lost_race_error};
use crate::transaction::load::{decode_branch, decode_writable};
use crate::transaction::path_log::PathLog;
use crate::transaction::whole_fence::take_whole_fence;
use crate::transaction::write::RequestTransaction;
use crate::view::Reads;

/// A transaction that may write to the open layers of some branches. It commits only through
/// [`StagingTransaction::finish`], which passes every fence.
pub(crate) struct StagingTransaction {
    pub(crate) txn: RequestTransaction,
    pub(crate) branches: Vec<StagingBranch>,
    /// The change log rows of each branch.
    log: Vec<Vec<PathChange>>,
    /// The queue for branches with many staged entries.
    fold_queue: Arc<FoldQueue>,
    /// Approximate number of staged entries at which a branch is queued for folding.
    fold_entries: u64,
    tails: FeedTails,
    known_stagers: KnownStagers,
    new_stagers: NewStagers,
    /// A moment before the transaction began.
    began: Moment,
    /// The results that are [kept in this process](crate::operation::staging::stage::local_results).
    local_results: Vec<(LocalResult, Bytes)>,
    /// What tells its rows in the change log from those of others, if there are such results.
    nonce: u64,
}

/// A branch that the transaction writes to.
pub(crate) struct StagingBranch {
    pub(crate) at: BranchAddress,
    pub(crate) repository: RepositoryRecord,
    pub(crate) record: BranchRecord,
    hint: Arc<Hint>,
    /// Held until the transaction has ended.
    lane: LaneGuard,
    /// The numbers taken in that lane.
    numbers: Range<u64>,
    /// The paths that are locked because the transaction has read them. Those that it writes leave when it passes the fence.
    read: BTreeSet<Bytes>,
}

/// Begins a transaction that may write to the open layers of these branches, which must be distinct. One
/// request prefetches the keys in `ahead` together with those read here. May lose a race.
pub(crate) async fn begin_staging(
    context: &Context,
    at: &[BranchAddress],
    ahead: &Ahead,
) -> Result<Attempt<StagingTransaction>> {
    let hints = load_branch_hints(context, at).await?;
    // Take the lanes before the transaction begins: its snapshot must include the lanes' last writes.
    let mut lanes = acquire_lanes(context, at, &hints).await;
    let rows = Prefetch::keys(ahead.keys(at, &hints, &lanes));
    let began = context.moment();
    let txn = context.begin_write_with(Mode::Optimistic, rows).await?;
    let seen = load_branches(context, &txn, at).await?;
    let noted: Vec<_> = at
        .iter()
        .zip(&seen)
        .map(|(at, (repository, record))| context.hints().note(repository, &at.branch, record))
        .collect();
    let mut branches = Vec::with_capacity(at.len());
    for (index, ((repository, record), hint)) in seen.into_iter().zip(noted).enumerate() {
        if record.open != hints[index].open {
            return Ok(Attempt::LostRace(build_lost_race_error(at[index].branch.as_str())));
        }
        let lane = lanes.remove(&index).expect("every branch was given a lane");
        branches.push(StagingBranch {
            at: at[index].clone(),
            repository,
            record,
            hint,
            lane,
            numbers: 0..0,
            read: BTreeSet::new(),
        });
    }
    let log = branches.iter().map(|_| Vec::new()).collect();
    let (fold_queue, fold_entries) =
        (Arc::clone(context.hints().fold_queue()), context.settings.fold_entries);
    Ok(Attempt::Done(StagingTransaction {
        txn,
        branches,
        log,
        fold_queue,
        fold_entries,
        tails: context.tails.clone(),
        known_stagers: context.hints().stagers.clone(),
        new_stagers: NewStagers::new(),
        began,
        local_results: Vec::new(),
        nonce: 0,
    }))
}

/// Returns the hints for these branches. Uncached ones are read, to learn their lanes.
async fn load_branch_hints(context: &Context, at: &[BranchAddress]) -> Result<Vec<Arc<Hint>>> {
    let known = |at: &BranchAddress| context.hints().of(&at.repository, &at.branch);
    if let Some(hints) = at.iter().map(known).collect() {
        return Ok(hints);
    }
    let seen = load_branches(context, &context.snapshot().await?, at).await?;
    let note = |(at, (repository, record)): (&BranchAddress, &(RepositoryRecord, BranchRecord))| {
        context.hints().note(repository, &at.branch, record)
    };
    Ok(at.iter().zip(&seen).map(note).collect())
}

/// Acquires a lane of each branch, keyed by index. Lanes are acquired in the order of the addresses to avoid deadlocks.
async fn acquire_lanes(
    context: &Context,
    at: &[BranchAddress],
    branches: &[Arc<Hint>],
) -> BTreeMap<usize, LaneGuard> {
    let mut order: Vec<usize> = (0..branches.len()).collect();
    order.sort_by_key(|&index| &at[index]);
    let mut lanes = BTreeMap::new();
    for index in order {
        lanes.insert(index, context.branch_lanes(&at[index], branches[index].open).acquire().await);
    }
    lanes
}

/// The keys to prefetch for an operation, besides the branches.
#[derive(Debug, Default)]
pub(crate) struct Ahead {
    /// The keys of the requests' stored results and of the notes on their uploads.
    pub(crate) requests: Vec<Bytes>,
    /// Paths that are looked up, each on the branch with this index.
    pub(crate) paths: Vec<(usize, Bytes)>,
}

impl Ahead {
    fn keys(
        &self,
        at: &[BranchAddress],
        hints: &[Arc<Hint>],
        lanes: &BTreeMap<usize, LaneGuard>,
    ) -> Vec<Bytes> {
        let mut keys = self.requests.clone();
        for (index, (at, hint)) in at.iter().zip(hints).enumerate() {
            keys.extend(hint.branch_keys(&at.repository, &at.branch));
            keys.push(hint.open.fence().key(lanes[&index].lane()));
        }
        keys.extend(self.paths.iter().flat_map(|(on, path)| hints[*on].staged_keys(path)));
        keys
    }
}

impl StagingTransaction {
    /// Applies one step, with its row in the change log.
    pub(crate) fn step(&mut self, context: &Context, step: Step, by: &RequestContext) {
        let key = staged::key(&self.branches[step.on].record.open.token, &step.path);
        match step.new.encode_staged() {
            Some(row) => self.txn.put(key, row),
            None => self.txn.delete(key),
        }
        self.log[step.on].push(PathChange {
            stamp: self.txn.timestamp(),
            time: context.now(),
            by: by.clone(),
            path: step.path,
            old: step.old,
            new: step.new,
        });
    }

    /// Makes the transaction conflict with any concurrent staging of a path. The layers below the open one
    /// change only under the fence.
    pub(crate) fn rely_on(&mut self, branch: usize, path: Bytes) {
        let StagingBranch { record, read, .. } = &mut self.branches[branch];
        if !record.shares(&path) {
            self.txn.lock(staged::key(&record.open.token, &path));
            read.insert(path);
        }
    }

    /// Keeps the result of a batch with changes in this process, instead of storing it.
    pub(super) fn keep_result(&mut self, local: &LocalResult, row: Bytes) {
        self.local_results.push((local.clone(), row));
    }

    /// Makes the transaction conflict with every concurrent writer of a branch.
    pub(super) fn exclude_writers(&mut self, branch: usize) {
        let StagingBranch { at, repository, record, .. } = &self.branches[branch];
        take_whole_fence(&mut *self.txn, record::branch::key(&repository.id, &at.branch), record.open).mark();
    }

    /// Passes the fence of every branch in token order, writes the change log and commits. May lose a race.
    pub(crate) async fn finish(mut self, context: &Context, subject: &str) -> Result<Attempt<()>> {
        let shared = self.written_shared_paths();
        if !shared.is_empty() {
            drop(self.txn);
            for (index, paths) in shared {
                Box::pin(unshare_paths(context, &self.branches[index], &paths)).await?;
            }
            return Ok(Attempt::LostRace(build_lost_race_error(subject)));
        }
        let mut order: Vec<usize> = (0..self.branches.len()).collect();
        order.sort_by_key(|&index| self.branches[index].record.open.token);
        if !self.local_results.is_empty() {
            self.nonce = u64::from_be_bytes(context.random().bytes()) | 1;
        }
        for index in order {
            self.pass(index).await?;
        }
        let (evidence, local_results) = (self.log_evidence(), std::mem::take(&mut self.local_results));
        for (local, result) in &local_results {
            local.set(Some(SentAttempt { result: result.clone(), evidence }));
        }
        let ended = self.txn.finish_with_conflict(subject).await;
        let is_done = matches!(ended, Ok((Attempt::Done(()), _)));
        if !ended.as_ref().is_err_and(Error::may_have_happened) {
            for (local, result) in local_results {
                local.set(is_done.then_some(SentAttempt { result, evidence: None }));
            }
        }
        if is_done {
            self.known_stagers.note(self.new_stagers);
            self.branches.iter().for_each(|branch| branch.note_write(self.began));
        }
        for branch in &self.branches {
            self.tails.wake(&branch.repository.id);
            if let Ok((_, Some(key))) = &ended
                && let Err(error) = Box::pin(branch.avoid_conflict(context, key)).await
            {
                tracing::debug!(branch = %branch.at.branch, %error, "the cause of a conflict remains");
            }
        }
        ended.map(|(attempt, _)| attempt)
    }

    /// Returns the first row that the transaction has added to a change log.
    fn log_evidence(&self) -> Option<LogEvidence> {
        let StagingBranch { record, lane, numbers, .. } =
            self.branches.iter().find(|branch| !branch.numbers.is_empty())?;
        Some(LogEvidence {
            token: record.open.token,
            lane: lane.lane(),
            number: numbers.start,
            nonce: self.nonce,
            began: self.began.wall,
        })
    }

    /// Returns the [shared paths](crate::operation::staging::stage::shared_paths) that the transaction would write, by the index of their branch.
    fn written_shared_paths(&self) -> BTreeMap<usize, Vec<Bytes>> {
        let mut shared: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, (branch, rows)) in self.branches.iter().zip(&self.log).enumerate() {
            for row in rows.iter().filter(|row| branch.record.shares(&row.path)) {
                shared.entry(index).or_default().push(row.path.clone());
            }
        }
        shared
    }

    /// Passes the fence of a branch, and gives its change log rows the numbers that the fence assigns.
    pub(crate) async fn pass(&mut self, index: usize) -> Result<()> {
        let StagingBranch { at, repository, record, hint, lane, numbers, read } = &mut self.branches[index];
        let (open, rows) = (record.open, std::mem::take(&mut self.log[index]));
        for row in &rows {
            read.remove(&row.path);
        }
        let count = rows.len() as u64;
        let pass = open.fence().shared_many(&mut *self.txn, lane.lane(), count).await?;
        *numbers = pass.number..pass.number + count;
        // One lane's share of the threshold, which determines when to check all lanes.
        let share = (self.fold_entries / u64::from(open.lanes)).max(1);
        if (pass.number + count) / share > pass.number / share {
            self.fold_queue.note(at);
        }
        let starts_watch = count > 0 && !pass.is_watched && hint.is_written_often(self.began.wall);
        if starts_watch {
            open.fence().watch(&mut *self.txn, pass, count);
        }
        let log = PathLog {
            repository: &repository.id,
            name: &at.branch,
            branch: record,
            pass,
            starts_watch,
            nonce: self.nonce,
        };
        self.new_stagers.extend(log.append(&mut self.txn, &self.known_stagers, &rows));
        Ok(())
    }
}

impl StagingBranch {
    fn note_write(&self, began: Moment) {
        if !self.numbers.is_empty() {
            self.hint.note_write(began.wall, self.repository.lease_suspension.is_none().then_some(began));
        }
    }

    /// Makes another conflict over `key` less likely, if it is this branch's lane or a path that was only read.
    async fn avoid_conflict(&self, context: &Context, key: &Bytes) -> Result<()> {
        let (open, lane) = (self.record.open, self.lane.lane());
        if *key == open.fence().key(lane) {
            return context
                .avoid_other_writers(&self.repository, &self.at, open, (lane, self.numbers.clone()))
                .await;
        }
        match staged::parse_key(&open.token, key) {
            Ok(path) if self.read.contains(&path) => note_contended_read(context, self, &path).await,
            _ => Ok(()),
        }
    }
}

/// Loads the branches at these addresses for writing, in two reads regardless of their number.
async fn load_branches(
    context: &Context,
    reads: &dyn Reads,
    at: &[BranchAddress],
) -> Result<Vec<(RepositoryRecord, BranchRecord)>> {
    let names: Vec<&RepositoryName> = at.iter().map(|at| &at.repository).collect();
    let keys: Vec<_> = names.iter().map(|name| record::repository::key(name)).collect();
    let rows = reads.get_many(&keys).await?;
    let mut repositories = Vec::with_capacity(names.len());
    for (name, row) in names.into_iter().zip(rows) {
        repositories.push(decode_writable(context, name, row).await?);
    }
    let keys: Vec<_> = repositories
        .iter()
        .zip(at)
        .map(|(repository, at)| record::branch::key(&repository.id, &at.branch))
        .collect();
    let rows = reads.get_many(&keys).await?;
    repositories
        .into_iter()
        .zip(at.iter().zip(rows))
        .map(|(repository, (at, row))| {
            let record = decode_branch(&repository, &at.branch, row)?;
            Ok((repository, record))
        })
        .collect()
}
