//! Transactions that hold a branch exclusively for a group of structural changes.
//!
//! The transaction locks the branch record, then the open layer's fence. Each [`StructuralChange`] then reads the branch
//! as the ones before it left it, and decides. The branch cannot change before the commit, since every writer passes the
//! fence and every seal or publish writes the record.
//!
//! On a cluster the first attempt takes no lock. It marks the same keys, so it conflicts where the locks would have waited.
//! After a conflict, the changes go to the branch's [owner](crate::operation::forwarding), if that is another process.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Mode, Prefetch, Snapshot};
use braid_types::{BranchName, RepositoryName, Result};
use bytes::Bytes;
use futures::future::{Either, join_all, select};
use futures::{join, try_join};

use super::change::{BranchSnapshot, StructuralChange};
use super::draft::{Draft, lacked_room};
use crate::context::Context;
use crate::context::hints::Hint;
use crate::model::branch_address::BranchAddress;
use crate::model::protection::DirectChange;
use crate::operation::forwarding::election::find_owner;
use crate::operation::forwarding::{Route, build_other_owner_error};
use crate::operation::layers::join::make_room;
use crate::record::request::StoredRequestResult;
use crate::record::{self, BranchRecord, RepositoryRecord, staged};
use crate::transaction::attempt::{Attempt, Attempts, build_lost_race_error};
use crate::transaction::load::{load_branch, load_writable};
use crate::transaction::whole_fence::{hold_branch, take_whole_fence};
use crate::transaction::write::{RequestTransaction, WriteRequest};
use crate::view::{Reads, View};

/// Age at which a transaction is restarted before it locks anything: stores reject very old ones.
const OLD: Duration = Duration::from_secs(10);

/// One request of a group.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub(super) request: &'a WriteRequest<'a>,
    pub(super) change: &'a dyn StructuralChange,
    pub(super) route: &'a Route,
}

/// For each member, whether it changed anything; `None` while it has no result.
type Results = Vec<Option<Result<bool>>>;

/// The requests that one transaction is for.
#[derive(Clone, Copy)]
struct Group<'a> {
    context: &'a Context,
    at: &'a BranchAddress,
    members: &'a [Member<'a>],
}

/// Applies a change to a branch in a transaction of its own. Returns whether anything changed.
pub async fn restructure(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
    request: &WriteRequest<'_>,
    change: &dyn StructuralChange,
) -> Result<bool> {
    let at = BranchAddress::new(repository, branch);
    loop {
        let result =
            restructure_all(context, &at, &[Member { request, change, route: &Route::Here }]).await.remove(0);
        if !lacked_room(&result) {
            return result;
        }
        context.hints().fold_queue().note(&at);
        if !make_room(context, &at).await {
            return result;
        }
    }
}

/// Applies concurrent changes in as few transactions as their kinds allow, and returns the result of each.
#[boxed]
pub(super) async fn restructure_all(
    context: &Context,
    at: &BranchAddress,
    all: &[Member<'_>],
) -> Vec<Result<bool>> {
    let mut results: Results = vec![None; all.len()];
    while !is_complete(&results) {
        let open: Vec<usize> = (0..all.len()).filter(|&index| results[index].is_none()).collect();
        let members: Vec<_> = open.iter().map(|&index| all[index]).collect();
        let ended = Group { context, at, members: &members }.run().await;
        for (index, result) in open.into_iter().zip(ended) {
            results[index] = result;
        }
    }
    results.into_iter().flatten().collect()
}

/// Reads the newest state of a branch.
pub async fn read_newest_branch<'a>(
    context: &'a Context,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Result<BranchSnapshot<'a>> {
    let snapshot = context.branch_snapshot(repository, branch, Prefetch::default()).await?;
    let repository = load_writable(context, &snapshot, repository).await?;
    let record = load_branch(&snapshot, &repository, branch).await?;
    read_branch_snapshot(context, repository, record, snapshot).await
}

async fn read_branch_snapshot<'a>(
    context: &'a Context,
    repository: RepositoryRecord,
    branch: BranchRecord,
    snapshot: Arc<dyn Snapshot>,
) -> Result<BranchSnapshot<'a>> {
    let view = View::staged(&branch, context.ranges(&repository).await?);
    Ok(BranchSnapshot { context, repository, branch, view, snapshot })
}

impl<'a> Group<'a> {
    /// Gives at least one member its result. One member may cause the rejection of a transaction, and another may have
    /// completed before the cause arose, so each is then tried alone.
    async fn run(self) -> Results {
        let error = match self.transact().await {
            Ok(results) => return results,
            Err(error) => error,
        };
        if self.members.len() == 1 || error.may_have_happened() || error.is_retryable() {
            return vec![Some(Err(error)); self.members.len()];
        }
        let mut results = Vec::with_capacity(self.members.len());
        for members in self.members.chunks(1) {
            let alone = Self { members, ..self }.transact().await;
            results.push(alone.map_or_else(|error| Some(Err(error)), |mut results| results.remove(0)));
        }
        results
    }

    /// Makes attempts until one does not lose a race.
    async fn transact(self) -> Result<Results> {
        let Self { context, at, members } = self;
        if let Some(leaving) = self.leaving() {
            return Ok(leaving);
        }
        let mut has_lost = false;
        if context.is_optimistic(at) && members.iter().all(|member| member.change.directories().is_some()) {
            match Box::pin(self.try_without_locks()).await? {
                Attempt::Done(results) => return Ok(results),
                Attempt::LostRace(_) => context.hints().note_lost(at, context.now()),
            }
            has_lost = true;
        }
        if self.may_leave() && (has_lost || context.owners.owner(at).is_none()) {
            find_owner(context, at).await;
            if let Some(leaving) = self.leaving() {
                return Ok(leaving);
            }
        }
        let (began, mut attempts) = (context.now(), Attempts::new(context));
        let mut txn = join!(self.begin_locking(), Box::pin(self.look_ahead())).0?;
        if context.now().since(began) > OLD {
            txn = self.begin_locking().await?;
        }
        loop {
            match Box::pin(self.try_with_locks(txn)).await? {
                Attempt::Done(results) => return Ok(results),
                Attempt::LostRace(lost) => attempts.again(context, lost).await?,
            }
            txn = self.begin_locking().await?;
        }
    }

    fn may_leave(self) -> bool {
        self.members.iter().any(|member| member.route.may_leave())
    }

    /// Returns the results that send members to the branch's owner, if any can go there.
    fn leaving(self) -> Option<Results> {
        let results = self
            .members
            .iter()
            .map(|member| member.route.may_leave().then(|| Err(build_other_owner_error())));
        (self.may_leave() && self.context.owners.other(self.at).is_some()).then(|| results.collect())
    }

    /// Makes an attempt that reads everything from one snapshot, and loses to any other change of the branch.
    async fn try_without_locks(self) -> Result<Attempt<Results>> {
        let Self { context, at, .. } = self;
        let (began, txn) = (context.now(), context.begin_write(Mode::Optimistic).await?);
        let rows = match context.hints().of(&at.repository, &at.branch) {
            Some(hint) => self.first_reads(&hint, self.result_keys()).scans([staged::start(&hint.open, 1)]),
            None => self.opening_reads(),
        };
        let snapshot = context.snapshot_since(txn.timestamp()).await?;
        let (mut txn, snapshot) = txn.prefetch_shared(rows, snapshot).await?;
        let mut results = self.stored_results(&snapshot).await;
        if is_complete(&results) {
            return Ok(Attempt::Done(results));
        }
        self.write_alongside(&mut txn).await?;
        let repository = self.writable_repository(&snapshot).await?;
        let record = load_branch(&snapshot, &repository, &at.branch).await?;
        let held =
            take_whole_fence(&mut *txn, record::branch::key(&repository.id, &at.branch), record.open).read();
        let (held, scene) = try_join!(held, self.scene(repository, record, snapshot))?;
        let original = (self.members.len() > 1).then(|| scene.clone());
        let applying = Box::pin(self.apply(Draft::new(txn, at, held, scene), &mut results));
        let draft = match &original {
            Some(original) => with_prefetch(applying, self.prefetch_ranges(original)).await,
            None => applying.await,
        };
        if context.now().since(began) > OLD {
            return Ok(Attempt::LostRace(build_lost_race_error(at.branch.as_str())));
        }
        Ok(draft.commit().await?.map(|()| results))
    }

    async fn begin_locking(self) -> Result<RequestTransaction> {
        self.context.begin_write_with(Mode::Pessimistic, self.opening_reads()).await
    }

    /// Makes an attempt that waits for the locks of the branch and of its fence.
    async fn try_with_locks(self, mut txn: RequestTransaction) -> Result<Attempt<Results>> {
        let Self { context, at, .. } = self;
        let results = self.stored_results(&txn).await;
        if is_complete(&results) {
            return Ok(Attempt::Done(results));
        }
        self.write_alongside(&mut txn).await?;
        let expected = self.writable_repository(&txn).await?;
        let (record, held) = hold_branch(context, &mut *txn, &expected, &at.branch).await?;
        let rows =
            self.first_reads(&context.hints().note(&expected, &at.branch, &record), self.result_keys());
        // The branch is locked, so this snapshot has all writes to it.
        let snapshot = context.snapshot_since(txn.timestamp()).await?;
        let snapshot = rows.scans([(staged::range(&record.open.token), 1)]).snapshot(snapshot).await?;
        // Another attempt of the same request may have held the branch until now.
        let mut results = self.stored_results(&snapshot).await;
        if is_complete(&results) {
            return Ok(Attempt::Done(results));
        }
        // It may have been protected or recreated before the branch was locked.
        let repository = self.writable_repository(&snapshot).await?;
        if repository.id != expected.id {
            return Ok(Attempt::LostRace(build_lost_race_error(at.branch.as_str())));
        }
        let scene = self.scene(repository, record, snapshot).await?;
        let draft = self.apply(Draft::new(txn, at, held, scene), &mut results).await;
        Ok(draft.commit().await?.map(|()| results))
    }

    /// Applies the members that have no result yet, in order.
    async fn apply(self, mut draft: Draft<'a>, results: &mut Results) -> Draft<'a> {
        for (member, result) in self.members.iter().zip(results) {
            if result.is_none() {
                *result = draft.apply(member.request, member.change).await.transpose();
                if let (Some(Ok(_)), Some(term)) = (&result, member.route.term()) {
                    draft.rely_on(term);
                }
            }
        }
        draft
    }

    async fn stored_results(self, reads: &dyn Reads) -> Results {
        let mut results = Vec::with_capacity(self.members.len());
        for member in self.members {
            results.push(self.stored_result(member, reads).await.transpose());
        }
        results
    }

    /// Returns the result of a member that has completed, or that was forwarded in a term that is over.
    async fn stored_result(self, member: &Member<'_>, reads: &dyn Reads) -> Result<Option<bool>> {
        match (member.request.replay(self.context, reads).await?, member.route.term()) {
            (Some(answer), _) => Ok(Some(answer != StoredRequestResult::Existed(vec![false]))),
            (None, Some(term)) if !term.lasts(reads.get(&term.key).await?.as_ref())? => {
                Err(build_other_owner_error())
            }
            (None, _) => Ok(None),
        }
    }

    async fn write_alongside(self, txn: &mut RequestTransaction) -> Result<()> {
        for member in self.members {
            member.change.write_alongside(self.context, &mut **txn).await?;
        }
        Ok(())
    }

    async fn writable_repository(self, reads: &dyn Reads) -> Result<RepositoryRecord> {
        let repository = load_writable(self.context, reads, &self.at.repository).await?;
        repository.protection.check(&repository.name, &self.at.branch, DirectChange::Write)?;
        Ok(repository)
    }

    /// Caches what the decisions read from the object store, before writers are blocked. Errors can be ignored: they recur
    /// later, unless the requests have already completed.
    async fn look_ahead(self) -> Result<()> {
        let Self { context, at, .. } = self;
        let mut snapshot = context.snapshot().await?;
        if let Some(hint) = context.hints().of(&at.repository, &at.branch) {
            let rows = self.first_reads(&hint, Vec::new()).scans([(staged::range(&hint.open.token), 1)]);
            snapshot = rows.snapshot(snapshot).await?;
        }
        let repository = load_writable(context, &snapshot, &at.repository).await?;
        let record = load_branch(&snapshot, &repository, &at.branch).await?;
        self.prefetch_ranges(&self.scene(repository, record, snapshot).await?).await;
        Ok(())
    }

    /// Makes all decisions concurrently and discards them, so that ranges are not fetched one after another.
    async fn prefetch_ranges(self, scene: &BranchSnapshot<'_>) {
        let trials: Vec<_> = self.members.iter().map(|member| member.change.decide(scene)).collect();
        join_all(trials).await;
    }

    /// Returns the state to decide on, with the staged rows that `snapshot` has not prefetched yet.
    async fn scene(
        self,
        repository: RepositoryRecord,
        branch: BranchRecord,
        mut snapshot: Arc<dyn Snapshot>,
    ) -> Result<BranchSnapshot<'a>> {
        if snapshot.is_remote() {
            let hint = self.context.hints().note(&repository, &self.at.branch, &branch);
            snapshot = self.staged_reads(&hint, Vec::new()).snapshot(snapshot).await?;
        }
        read_branch_snapshot(self.context, repository, branch, snapshot).await
    }

    /// Returns the keys that [`stored_results`](Self::stored_results) reads.
    fn result_keys(self) -> Vec<Bytes> {
        let owner = self.members.iter().find_map(|member| member.route.term()).map(|term| term.key.clone());
        self.members.iter().map(|member| member.request.key()).chain(owner).collect()
    }

    fn opening_reads(self) -> Prefetch {
        Prefetch::keys(self.result_keys().into_iter().chain([record::repository::key(&self.at.repository)]))
    }

    /// Returns `keys` and the branch, and the staged rows for a single change. Several changes first learn whether the open
    /// layer is empty, which spares a scan for each directory.
    fn first_reads(self, hint: &Hint, mut keys: Vec<Bytes>) -> Prefetch {
        keys.extend(hint.branch_keys(&self.at.repository, &self.at.branch));
        if self.members.len() == 1 { self.staged_reads(hint, keys) } else { Prefetch::keys(keys) }
    }

    /// Returns `keys`, and the staged rows that the decisions are expected to read.
    fn staged_reads(self, hint: &Hint, mut keys: Vec<Bytes>) -> Prefetch {
        let changes = || self.members.iter().map(|member| member.change);
        let paths: BTreeSet<_> = changes().flat_map(StructuralChange::paths).collect();
        let directories: BTreeSet<_> =
            changes().filter_map(StructuralChange::directories).flatten().collect();
        keys.extend(paths.iter().flat_map(|path| hint.staged_keys(path.as_bytes())));
        Prefetch::keys(keys).scans(directories.into_iter().flat_map(|directory| hint.first_pages(directory)))
    }
}

fn is_complete(results: &Results) -> bool {
    results.iter().all(Option::is_some)
}

/// Returns the result of `work`. `prefetch` runs only while that waits, so it costs nothing if everything is cached.
async fn with_prefetch<T>(work: impl Future<Output = T> + Unpin, prefetch: impl Future<Output = ()>) -> T {
    match select(work, pin!(prefetch)).await {
        Either::Left((result, _)) => result,
        Either::Right(((), work)) => work.await,
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use futures::FutureExt;
    use futures::channel::oneshot;

    use super::with_prefetch;

    #[test]
    fn a_prefetch_runs_only_if_the_work_waits() {
        let cached = with_prefetch(ready(1), async { panic!("the prefetch ran") });
        assert_eq!(cached.now_or_never(), Some(1));
        let (fetched, waiting) = oneshot::channel();
        let uncached = with_prefetch(waiting, async { fetched.send(2).unwrap() });
        assert_eq!(uncached.now_or_never(), Some(Ok(2)));
    }
}
