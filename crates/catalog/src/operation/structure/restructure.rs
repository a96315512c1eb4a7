//! Structural changes of a branch. Each pushes a layer or rewrites a few entries, in one transaction that
//! holds the branch exclusively.
//!
//! The transaction locks the branch record, then the open layer's fence. A [`StructuralChange`] then reads
//! the branch and decides. The branch cannot change before the commit, since every writer passes the fence
//! and every seal or publish writes the record. A layer costs the same few writes regardless of what it
//! covers. Individually rewritten entries go into the open layer, which stays open, with rows in its change
//! log.
//!
//! On a cluster the first attempt takes no lock. It marks the same keys, so it conflicts where the locks would have waited.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Held, Mode, Prefetch, Snapshot, Transaction};
use braid_tree::Value;
use braid_types::{BranchName, Code, Error, Reason, RepositoryId, RepositoryName, Result, Time, limits};
use bytes::Bytes;
use futures::join;

use crate::attempt::{Attempt, lost_race, retry};
use crate::branch_address::BranchAddress;
use crate::branch_state::{is_empty, lock_branch};
use crate::context::Context;
use crate::load::{load_branch, load_writable};
use crate::operation::staging::stage::staged_states;
use crate::path_log::log_paths;
use crate::protection::DirectChange;
use crate::record::path_change::{PathChange, PathState};
use crate::record::ref_change::{RefChange, RefMove};
use crate::record::request::Answer;
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, staged};
use crate::view::{Reads, View};
use crate::write::{Request, Write, log_ref};

/// The lane from which a transaction that holds all lanes takes its numbers.
const LANE: u16 = 0;

/// Age at which a transaction is restarted before it locks anything: stores reject very old ones.
const OLD: Duration = Duration::from_secs(10);

/// The state of a branch that a change is decided on.
pub(crate) struct BranchSnapshot<'a> {
    pub(crate) context: &'a Context,
    pub(crate) repository: RepositoryRecord,
    pub(crate) branch: BranchRecord,
    pub(crate) view: View,
    pub(crate) snapshot: Arc<dyn Snapshot>,
}

/// The effect of a structural change on the branch.
#[derive(Debug)]
pub(crate) enum Decision {
    /// Nothing changes.
    Nothing,
    /// Sets or removes these paths.
    Rewrite(Vec<(Bytes, Option<Value>)>),
    /// Pushes this layer.
    Push(Layer),
    /// Sets these paths and pushes these layers, which cover none of them.
    Stack(Vec<(Bytes, Value)>, Vec<Layer>),
}

/// A change of a branch's structure.
#[boxed]
pub(crate) trait StructuralChange: Send + Sync {
    /// Decides what to do. Writes nothing; may be called again on another state.
    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<Decision>;

    /// Returns the directories that `decide` lists, if the change can be tried without locks.
    fn directories(&self) -> Option<Vec<&[u8]>> {
        None
    }

    /// Writes further rows in the transaction of the change. Called before the branch is read. A change that
    /// takes locks here must return no [`directories`](Self::directories).
    async fn write_alongside(&self, _catalog: &Context, _txn: &mut dyn Transaction) -> Result<()> {
        Ok(())
    }
}

/// How an attempt keeps other changes away from the branch.
enum Locking {
    /// It reads everything from this snapshot, and loses to any other change of the branch.
    Optimistic { snapshot: Arc<dyn Snapshot>, began: Time },
    /// It waits for the locks of the branch and of its fence.
    Pessimistic,
}

impl Locking {
    /// Returns the reader that has the prefetched rows.
    fn reads<'a>(&'a self, txn: &'a Write) -> &'a dyn Reads {
        match self {
            Self::Optimistic { snapshot, .. } => snapshot,
            Self::Pessimistic => txn,
        }
    }
}

/// A branch whose fence a transaction holds exclusively.
struct ExclusiveBranch<'a> {
    txn: Write,
    fence: Held,
    repository: RepositoryId,
    name: &'a BranchName,
    request: &'a Request<'a>,
}

impl Context {
    /// Applies the decision of `plan` to a branch. Returns whether anything changed.
    pub(crate) async fn restructure(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        request: &Request<'_>,
        plan: &dyn StructuralChange,
    ) -> Result<bool> {
        let at = BranchAddress::new(repository, branch);
        if let Some(directories) = plan.directories().filter(|_| self.is_optimistic(&at)) {
            let (txn, locking) = self.begin_without_locks(&at, &directories, request).await?;
            match Box::pin(self.try_restructure(txn, locking, &at, request, plan)).await? {
                Attempt::Done(changed) => return Ok(changed),
                Attempt::LostRace(_) => self.hints().note_lost(&at, self.now()),
            }
        }
        let looked = AtomicBool::new(false);
        retry(self, || async {
            let began = self.now();
            let mut txn = match looked.swap(true, Ordering::Relaxed) {
                true => self.begin_reading(repository, request).await?,
                false => {
                    let begin = self.begin_reading(repository, request);
                    join!(begin, self.look_ahead(repository, branch, plan)).0?
                }
            };
            if self.now().since(began) > OLD {
                txn = self.begin_reading(repository, request).await?;
            }
            Box::pin(self.try_restructure(txn, Locking::Pessimistic, &at, request, plan)).await
        })
        .await
    }

    /// Begins a transaction and reads the request's stored result and the repository.
    async fn begin_reading(&self, repository: &RepositoryName, request: &Request<'_>) -> Result<Write> {
        let keys = [request.key(), record::repository::key(repository)];
        self.begin_write(Mode::Pessimistic).await?.prefetch(Prefetch::keys(keys)).await
    }

    /// Makes a trial decision, so that its object store reads are cached before writers are blocked. Errors
    /// are ignored: they recur later, unless the request has already completed.
    async fn look_ahead(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        plan: &dyn StructuralChange,
    ) {
        let look = async { plan.decide(&self.newest_scene(repository, branch).await?).await };
        let _ = look.await;
    }

    /// Reads the newest state of a branch.
    pub(crate) async fn newest_scene(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<BranchSnapshot<'_>> {
        let mut snapshot = self.snapshot().await?;
        if let Some(hint) = self.hints().of(repository, branch) {
            snapshot = Prefetch::keys(hint.branch_keys(repository, branch)).snapshot(snapshot).await?;
        }
        let repository = load_writable(self, &snapshot, repository).await?;
        let record = load_branch(&snapshot, &repository, branch).await?;
        self.scene(repository, record, snapshot).await
    }

    /// Begins an optimistic attempt, and reads at once everything that it is expected to need.
    async fn begin_without_locks(
        &self,
        at: &BranchAddress,
        directories: &[&[u8]],
        request: &Request<'_>,
    ) -> Result<(Write, Locking)> {
        let (began, txn) = (self.now(), self.begin_write(Mode::Optimistic).await?);
        let snapshot = self.snapshot_since(txn.timestamp()).await?;
        let (txn, snapshot) =
            txn.prefetch_shared(self.expected_reads(at, directories, request), snapshot).await?;
        Ok((txn, Locking::Optimistic { snapshot, began }))
    }

    fn expected_reads(&self, at: &BranchAddress, directories: &[&[u8]], request: &Request<'_>) -> Prefetch {
        let Some(hint) = self.hints().of(&at.repository, &at.branch) else {
            return Prefetch::keys([request.key(), record::repository::key(&at.repository)]);
        };
        Prefetch::keys(hint.branch_keys(&at.repository, &at.branch).into_iter().chain([request.key()]))
            .scans([staged::start(&hint.open, 1)])
            .scans(directories.iter().flat_map(|directory| hint.first_pages(directory)))
    }

    /// Makes one attempt, which may lose a race.
    async fn try_restructure(
        &self,
        mut txn: Write,
        locking: Locking,
        at: &BranchAddress,
        request: &Request<'_>,
        plan: &dyn StructuralChange,
    ) -> Result<Attempt<bool>> {
        let branch = &at.branch;
        if let Some(answer) = request.replay(self, locking.reads(&txn)).await? {
            return Ok(Attempt::Done(changed_anything(&answer)));
        }
        plan.write_alongside(self, &mut *txn).await?;
        let repository = load_writable(self, locking.reads(&txn), &at.repository).await?;
        repository.protection.check(&repository.name, branch, DirectChange::Write)?;
        let (fence, scene, decision) = if let Locking::Optimistic { snapshot, began } = locking {
            let record = load_branch(&snapshot, &repository, branch).await?;
            txn.lock(record::branch::key(&repository.id, branch));
            let (fence, scene) = (record.open.fence(), self.scene(repository, record, snapshot).await?);
            let (fence, decision) = join!(fence.exclusive_optimistic(&*txn), plan.decide(&scene));
            let (fence, decision) = (fence?, decision?);
            if self.now().since(began) > OLD {
                return Ok(Attempt::LostRace(lost_race(branch.as_str())));
            }
            (fence, scene, decision)
        } else {
            let record = lock_branch(self, &mut *txn, &repository, branch).await?;
            let fence = record.open.fence().exclusive(&mut *txn, self.settings.lock_wait).await?;
            // The branch is locked, so this snapshot has all writes to it.
            let snapshot = self.snapshot_since(txn.timestamp()).await?;
            let scene = self.scene(repository, record, snapshot).await?;
            let (answer, repository, decision) = join!(
                request.replay(self, &txn),
                load_writable(self, &txn, &scene.repository.name),
                plan.decide(&scene)
            );
            // Another attempt of the same request may have held the branch until now.
            if let Some(answer) = answer? {
                return Ok(Attempt::Done(changed_anything(&answer)));
            }
            // It may have been protected or recreated before the branch was locked.
            let repository = repository?;
            if repository.id != scene.repository.id {
                return Ok(Attempt::LostRace(lost_race(branch.as_str())));
            }
            repository.protection.check(&repository.name, branch, DirectChange::Write)?;
            (fence, scene, decision?)
        };
        let exclusive =
            ExclusiveBranch { txn, fence, repository: scene.repository.id, name: branch, request };
        exclusive.commit(scene, decision).await
    }

    async fn scene(
        &self,
        repository: RepositoryRecord,
        branch: BranchRecord,
        snapshot: Arc<dyn Snapshot>,
    ) -> Result<BranchSnapshot<'_>> {
        let view = View::staged(&branch, self.ranges(&repository).await?);
        Ok(BranchSnapshot { context: self, repository, branch, view, snapshot })
    }
}

/// A transaction that is ready to be committed, and the branch after it.
struct Ready {
    txn: Write,
    branch: BranchRecord,
}

impl ExclusiveBranch<'_> {
    /// Carries out a decision, and returns whether it changed anything.
    async fn commit(mut self, scene: BranchSnapshot<'_>, decision: Decision) -> Result<Attempt<bool>> {
        let BranchSnapshot { context, repository, branch, .. } = scene;
        let (name, changed) = (self.name, !matches!(decision, Decision::Nothing));
        self.request.record(context, &mut self.txn, Answer::Existed(vec![changed]));
        let ready = match decision {
            Decision::Nothing => self.leave(branch),
            Decision::Rewrite(entries) => self.rewrite(context, branch, entries).await?,
            Decision::Push(layer) => self.push(context, &repository, branch, vec![layer]).await?,
            Decision::Stack(entries, layers) => {
                let puts = entries.into_iter().map(|(path, value)| (path, Some(value))).collect();
                self.stage(context, &branch, puts).await?;
                self.push(context, &repository, branch, layers).await?
            }
        };
        let done = ready.txn.finish(name.as_str()).await?;
        if done.is_done() {
            context.hints().note(&repository, name, &ready.branch);
            context.tails.wake(&repository.id);
        }
        Ok(done.map(|()| changed))
    }

    fn leave(mut self, branch: BranchRecord) -> Ready {
        self.fence.keep_open(&mut *self.txn);
        Ready { txn: self.txn, branch }
    }

    async fn rewrite(
        mut self,
        context: &Context,
        branch: BranchRecord,
        entries: Vec<(Bytes, Option<Value>)>,
    ) -> Result<Ready> {
        self.stage(context, &branch, entries).await?;
        Ok(self.leave(branch))
    }

    /// Stages entries in the open layer, each with its row in the change log.
    async fn stage(
        &mut self,
        context: &Context,
        branch: &BranchRecord,
        entries: Vec<(Bytes, Option<Value>)>,
    ) -> Result<()> {
        let token = branch.open.token;
        let paths: Vec<Bytes> = entries.iter().map(|(path, _)| path.clone()).collect();
        let before = staged_states(&self.txn, branch, &paths).await?;
        let pass = self.fence.take_numbers(LANE, entries.len() as u64);
        let mut changes = Vec::with_capacity(entries.len());
        for ((path, value), old) in entries.into_iter().zip(before) {
            let new = PathState::staged(value);
            let row = new.encode_staged().expect("puts and deletes are staged");
            self.txn.put(staged::key(&token, &path), row);
            let (stamp, by) = (self.txn.timestamp(), self.request.by().clone());
            changes.push(PathChange { stamp, time: context.now(), by, path, old, new, pending: None });
        }
        log_paths(&mut self.txn, &self.repository, self.name, branch, pass, changes);
        Ok(())
    }

    /// Pushes layers. An empty open layer stays open above them.
    async fn push(
        mut self,
        context: &Context,
        repository: &RepositoryRecord,
        mut branch: BranchRecord,
        layers: Vec<Layer>,
    ) -> Result<Ready> {
        if is_empty(&self.txn, &branch.open).await? {
            self.fence.keep_open(&mut *self.txn);
        } else {
            if self.fence.numbers_given() >= context.settings.fold_entries {
                context.hints().fold_queue().note(&BranchAddress::new(&repository.name, self.name));
            }
            branch = context.with_sealed_layer(branch);
            self.fence.seal(&mut *self.txn);
        }
        branch.sealed.extend(layers.iter().map(|layer| context.new_layer(layer.clone())));
        if branch.sealed.len() > limits::LAYERS {
            context.hints().note_layers(repository, self.name, &branch);
            return Err(too_many_layers(self.name));
        }
        for (place, layer) in (0..).zip(layers) {
            branch.last_layer += 1;
            let what = RefMove {
                layer_number: Some(branch.last_layer),
                ..RefMove::restructured(self.name, branch.head, layer)
            };
            let change = RefChange { time: context.now(), by: self.request.by().clone(), what };
            log_ref(context, &mut self.txn, &repository.id, place, &change);
        }
        self.txn.put(record::branch::key(&repository.id, self.name), branch.encode());
        Ok(Ready { txn: self.txn, branch })
    }
}

fn changed_anything(answer: &Answer) -> bool {
    *answer != Answer::Existed(vec![false])
}

fn too_many_layers(branch: &BranchName) -> Error {
    let most = limits::LAYERS;
    let message = format!(
        "branch '{branch}' reached the limit of {most} uncommitted layers; commit it, or retry later"
    );
    Error::new(Code::Busy, branch.as_str(), message).with_reason(Reason::TooManyLayers)
}
