//! Flattening, which replaces a branch's sealed layers with one layer that shows their folded tree, without a
//! commit.
//!
//! Neither readers nor later commits see a difference, so no fence is needed and no writer blocks. The new
//! layer lies on the head's tree like any other: the changes stay uncommitted. A concurrent commit that includes
//! newer layers goes on. Otherwise, whichever finishes second detects by their ids that its layers are gone, and
//! restarts or has nothing left to do.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Snapshot, Transaction};
use braid_tree::TreeId;
use braid_types::{BranchName, Code, LayerId, PathPrefix, RepositoryName, Result};

use crate::context::Context;
use crate::context::fold_queue::Urgency;
use crate::guards::gc::Admission;
use crate::model::branch_address::BranchAddress;
use crate::record::commit_job::{self, JobRecord};
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, SealedLayer};
use crate::transaction::attempt::finish;
use crate::transaction::branch_state::{drop_layers, lock_branch, take_folded};
use crate::transaction::load::{load_branch, load_row, load_writable};
use crate::view::{DeletionAlarm, Stack};

impl Context {
    /// Waits for a branch whose uncommitted changes slow down reads. Each is returned once until it is
    /// detected again.
    #[boxed]
    pub async fn next_to_flatten(&self) -> BranchAddress {
        self.hints().fold_queue().next().await
    }

    /// Flattens or compacts a branch's uncommitted changes if it has more layers than
    /// [`fold_layers`](crate::Settings::fold_layers), or about as many staged entries as
    /// [`fold_entries`](crate::Settings::fold_entries), or if a read had to skip
    /// [many deletions](crate::Settings::fold_deletions). Returns whether it did. A deleted branch needs nothing.
    ///
    /// # Errors
    /// Store errors. The content that readers see never changes.
    #[boxed]
    pub async fn fold_if_needed(&self, repository: &RepositoryName, branch: &BranchName) -> Result<bool> {
        match self.fold_existing(repository, branch).await {
            Err(error) if matches!(error.code(), Code::BranchNotFound | Code::RepositoryNotFound) => {
                Ok(false)
            }
            folded => folded,
        }
    }

    /// Returns an alarm that has a branch folded.
    pub(crate) fn deletion_alarm(&self, repository: &RepositoryName, branch: &BranchName) -> DeletionAlarm {
        let fold_queue = Arc::clone(self.hints().fold_queue());
        let at = BranchAddress::new(repository, branch);
        DeletionAlarm {
            limit: self.settings.fold_deletions,
            raise: Arc::new(move || fold_queue.note_deletions(&at)),
        }
    }

    async fn fold_existing(&self, repository: &RepositoryName, branch: &BranchName) -> Result<bool> {
        let has_deletions = self.hints().fold_queue().take_deletions(&BranchAddress::new(repository, branch));
        let snapshot = self.snapshot().await?;
        let repository = load_writable(self, &snapshot, repository).await?;
        let record = load_branch(&snapshot, &repository, branch).await?;
        // Replacing the layers of a commit job would waste its work.
        let job = load_row::<JobRecord>(&snapshot, &commit_job::key(&repository.id, branch)).await?;
        if job.is_some_and(|job| job.is_running()) {
            return Ok(false);
        }
        // Deletions that a delta holds may raise the alarm again and again, which must not seal a few writes each time.
        let enough =
            if has_deletions { self.settings.fold_deletions / 2 } else { self.settings.fold_entries };
        if record.open.fence().numbers_given(&*snapshot).await? >= enough.min(self.settings.fold_entries) {
            self.seal(&repository, branch).await?;
        } else if !has_deletions
            && !record.has_many_layers(self.settings.fold_layers)
            && !self.is_heavy(&snapshot, &record).await?
        {
            return Ok(false);
        }
        let snapshot = self.snapshot().await?;
        let record = load_branch(&snapshot, &repository, branch).await?;
        match self.prefers_deltas(&repository, &record, &snapshot, has_deletions).await? {
            true => self.compact(&repository, branch, record, &snapshot).await,
            false => self.flatten(&repository, branch).await,
        }
    }

    /// Returns whether a sealed layer has about enough staged entries to be folded.
    async fn is_heavy(&self, snapshot: &Arc<dyn Snapshot>, branch: &BranchRecord) -> Result<bool> {
        for layer in &branch.sealed {
            let Some(token) = layer.layer.token() else {
                continue;
            };
            let writes = record::branch::widest_fence(token).numbers_given(&**snapshot).await?;
            if writes >= self.settings.fold_entries {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Folds the sealed layers of a branch. Returns whether they are one layer now.
    pub(crate) async fn flatten(&self, repository: &RepositoryRecord, branch: &BranchName) -> Result<bool> {
        let snapshot = self.snapshot().await?;
        let record = load_branch(&snapshot, repository, branch).await?;
        if record.sealed.is_empty() || Stack::sealed(&record).is_plain_tree() {
            return Ok(false);
        }
        let ranges = self.ranges(repository).await?;
        let tree = self.fold_layers(&ranges, repository, branch, &record, &snapshot).await?.tree;
        self.publish_flat(repository, branch, &record, tree, None).await
    }

    /// Replaces the folded layers with one that shows `tree`, under `id` or a new one. Returns whether they still existed.
    pub(crate) async fn publish_flat(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        folded_from: &BranchRecord,
        tree: TreeId,
        id: Option<LayerId>,
    ) -> Result<bool> {
        // Structural changes queue for this lock, so an optimistic transaction would lose to them every time.
        let mut txn = self.begin_exclusive().await?;
        let mut record = lock_branch(self, &mut *txn, repository, branch).await?;
        let Some(folded) = take_folded(folded_from, folded_from.sealed.len(), &mut record) else {
            return Ok(false);
        };
        let row = txn.get(&record::repository::key(&repository.name)).await?;
        if let Admission::Outdated(deleted) =
            self.admit_trees(&mut *txn, repository, row.as_ref(), record.base, tree.as_slice()).await?
        {
            drop(txn);
            return self.release_deleted(repository, deleted).await.map(|()| false);
        }
        if tree != record.base {
            let id = id.unwrap_or_else(|| LayerId::random(self.random()));
            record.sealed.insert(0, SealedLayer { id, layer: whole(tree) });
        }
        self.store_layers(txn, repository, branch, &record, &folded).await
    }

    /// Commits the record of a branch whose layers `replaced` have given way to others. Returns `false` after a lost race.
    pub(super) async fn store_layers(
        &self,
        mut txn: Box<dyn Transaction>,
        repository: &RepositoryRecord,
        branch: &BranchName,
        record: &BranchRecord,
        replaced: &[SealedLayer],
    ) -> Result<bool> {
        let key = record::branch::key(&repository.id, branch);
        drop_layers(&mut *txn, &key, replaced, self.now());
        txn.put(key, record.encode());
        let is_done = finish(txn, branch.as_str()).await?.is_done();
        if is_done {
            self.note_new_layers(repository, branch, None, record);
        }
        Ok(is_done)
    }

    /// Notes a record that this process has written, and takes on its fold if that is more urgent than `before`.
    pub(crate) fn note_new_layers(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        before: Option<Urgency>,
        record: &BranchRecord,
    ) {
        self.hints().note(repository, branch, record);
        if let Some(urgency) =
            Urgency::of(record, self.settings.fold_layers).filter(|now| Some(*now) > before)
        {
            self.hints().fold_queue().note_layers(
                &BranchAddress::new(&repository.name, branch),
                record,
                urgency,
            );
        }
    }
}

/// Returns a layer that shows `tree` and hides everything below.
pub(crate) fn whole(tree: TreeId) -> Layer {
    match tree {
        Some(tree) => Layer::Grafted { prefix: PathPrefix::default(), tree },
        None => Layer::Erased(PathPrefix::default()),
    }
}
