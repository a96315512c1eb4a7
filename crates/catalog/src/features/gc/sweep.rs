//! Deletion of garbage: metaranges from the top down, then ranges, then data, so that any tree that can be opened is complete.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::time::Duration;

use braid_gc::{Address, Condemned, DuePosition, Ledger, Progress};
use braid_search::Index;
use braid_tree::FileId;
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::join_all;

use super::GcStore;
use super::job::Job;
use super::roots::load_pending;
use crate::guards::deletion::{DeletionGuard, FileUsage, Permit};
use crate::guards::imports::ImportedAddresses;
use crate::guards::paged_trees::is_paged;
use crate::ports::storage::Folder;
use crate::record::Row;
use crate::record::gc::{Condemnation, GcKey};
use crate::transaction::load::reload_repository;
use crate::view::scan_all;

/// Number of keys that an object store deletes in one request.
pub(super) const BATCH: usize = 1_000;
/// Number of batches of objects that are sent together, after one check of the lease and of the guard.
const BATCHES_AT_ONCE: usize = 4;
/// Number of refused objects at which a run gives up. Each costs a request, and the server may lack the permission for all.
const MOST_REFUSALS: usize = 10_000;

impl Job<'_> {
    pub(super) fn guard(&self) -> DeletionGuard<'_> {
        self.context.data_guard(&self.repository)
    }

    pub(super) fn batch(&self) -> usize {
        self.within_rate(BATCH)
    }

    fn within_rate(&self, deletions: usize) -> usize {
        self.run.lock().deletes_per_second.map_or(deletions, |rate| deletions.min(rate as usize))
    }

    /// Deletes one batch, on behalf of the collection's caller and within its lease.
    pub(super) async fn delete(
        &self,
        permit: &Permit<'_>,
        store: &dyn GcStore,
        keys: Vec<String>,
        bytes: u64,
    ) -> Result<()> {
        if let Some(refusal) = self.send_deletions(permit, store, keys).await?.pop() {
            return Err(refusal);
        }
        self.run.lock().deleted_bytes += bytes;
        Ok(())
    }

    /// Returns the store's refusals.
    async fn send_deletions(
        &self,
        permit: &Permit<'_>,
        store: &dyn GcStore,
        keys: Vec<String>,
    ) -> Result<Vec<Error>> {
        self.confirm_caller().await?;
        let Job { context, repository, lease, run } = self;
        let deletes_per_second = run.lock().deletes_per_second;
        let pace =
            deletes_per_second.map(|rate| tokio::time::sleep(Duration::from_secs(keys.len() as u64) / rate));
        let batches: Vec<_> = keys
            .chunks(BATCH)
            .map(|keys| permit.delete_objects_unless_refused(store, keys.to_vec()))
            .collect();
        let deletion = async { join_all(batches).await.into_iter().collect::<Result<Vec<_>>>() };
        let refused = lease.delete(context, repository.id, deletion).await?;
        if let Some(pace) = pace {
            pace.await;
        }
        Ok(refused.concat())
    }

    fn condemnation(&self, file: FileId) -> Bytes {
        GcKey::Condemnation.key(&self.repository.id, file.as_bytes())
    }

    /// Marks files as about to be deleted, so that publishers see it.
    pub(super) async fn condemn(&self, files: &[Condemned<FileId>]) -> Result<()> {
        let row = Condemnation::default().to_row();
        self.write(files.iter().map(|file| (self.condemnation(file.id), Some(row.clone()))).collect()).await
    }

    /// Sets the deadline for deleting files. Returns those that no publisher has taken back.
    async fn set_deadline(
        &self,
        files: &[Condemned<FileId>],
        time: impl Fn() -> i64,
    ) -> Result<Vec<Condemned<FileId>>> {
        let keys: Vec<_> = files.iter().map(|file| self.condemnation(file.id)).collect();
        self.change(&keys, |txn, rows| {
            let left: Vec<_> =
                files.iter().zip(rows).filter_map(|(file, row)| row.map(|_| file.clone())).collect();
            let row = Condemnation { deleted_by: Some(time()) }.to_row();
            left.iter().for_each(|file| txn.put(self.condemnation(file.id), row.clone()));
            Ok(left)
        })
        .await
    }

    /// Removes all condemnations. The epoch advances first, to stop writers that wrote a file before it was
    /// deleted.
    pub(super) async fn end_deletion_of_files(&self) -> Result<()> {
        let snapshot = self.context.snapshot().await?;
        if reload_repository(&snapshot, &self.repository).await?.is_deleting_files {
            self.next_epoch(false).await?;
        }
        self.write(
            scan_all(&snapshot, GcKey::Condemnation.range(&self.repository.id), |key, _| {
                Ok((key.clone(), None))
            })
            .await?,
        )
        .await
    }
}

pub(super) struct Sweep<'a> {
    pub(super) job: &'a Job<'a>,
    pub(super) guard: &'a DeletionGuard<'a>,
    pub(super) store: &'a dyn GcStore,
    pub(super) ledger: &'a mut Ledger,
    pub(super) cutoff: i64,
    /// Files that stay although no commit of the repository needs them.
    pub(super) pinned: &'a HashSet<FileId>,
    /// Objects that stay for running imports.
    pub(super) imported: &'a ImportedAddresses,
}

impl Sweep<'_> {
    pub(super) async fn run(mut self, places: &[String]) -> Result<()> {
        self.delete_files().await?;
        self.job.end_deletion_of_files().await?;
        let _memory = self.job.context.wait_for_gc_memory(self.job).await?;
        let mut refusals = Vec::new();
        let mut position = Some(DuePosition::default());
        while let Some(from) = position {
            let (mut due, next) = self.ledger.due_objects(&from, self.cutoff, places).await?;
            due.retain(|object| !self.imported.contains(&object.id));
            let mut deleted = Vec::new();
            let ended = self.delete_objects(&due, &mut deleted, &mut refusals).await;
            drop(due);
            ended.and(self.forget(&deleted).await)?;
            position = next;
        }
        report_refusals(&refusals)
    }

    async fn delete_files(&mut self) -> Result<()> {
        let (job, mut deleted, mut bytes) = (self.job, Vec::new(), 0);
        let pending = load_pending(&job.context.snapshot().await?, &job.repository.id).await?;
        let mut due = self.ledger.due_files(self.cutoff).await?;
        due.retain(|file| !pending.contains(&file.id) && !self.pinned.contains(&file.id));
        due.sort_by_key(|file| Reverse(file.id.kind()));
        let levels = due.chunk_by(|left, right| left.id.kind() == right.id.kind());
        for files in levels.flat_map(|level| level.chunks(job.batch())).collect::<Vec<_>>() {
            if job.is_paused() {
                break;
            }
            let files = job.set_deadline(files, || job.run.lock().leased_until).await?;
            self.delete(files.iter().flat_map(|file| keys_of(file.id)).collect(), &files).await?;
            job.run.lock().deleted_files += files.len() as u64;
            job.set_deadline(&files, || 0).await?;
            deleted.extend(files.iter().map(|file| file.id));
            bytes += files.iter().map(|file| file.bytes).sum::<u64>();
        }
        self.ledger.forget_files(&deleted).await?;
        job.change_record(|_, record| record.freed_tree_bytes += bytes).await?;
        self.save().await
    }

    /// Deletes objects, and adds them to `deleted`. One that the store refuses stays condemned, and does not hold up the others.
    async fn delete_objects(
        &self,
        due: &[Condemned<String>],
        deleted: &mut Vec<Address>,
        refusals: &mut Vec<Error>,
    ) -> Result<()> {
        let job = self.job;
        for objects in due.chunks(job.within_rate(BATCHES_AT_ONCE * BATCH)) {
            job.save_progress().await?;
            if job.is_paused() {
                break;
            }
            let permit = self.guard.permit(FileUsage::garbage_since(self.cutoff)).await?;
            let keys = objects.iter().map(|object| object.id.clone()).collect();
            let refused = job.send_deletions(&permit, self.store, keys).await?;
            let kept: HashSet<&str> = refused.iter().map(Error::subject).collect();
            for object in objects.iter().filter(|object| !kept.contains(object.id.as_str())) {
                let mut run = job.run.lock();
                run.deleted_objects += 1;
                run.deleted_bytes += object.bytes;
                deleted.extend(Address::parse(&object.id).map(|(_, address)| address));
            }
            refusals.extend(refused);
            if refusals.len() >= MOST_REFUSALS {
                return report_refusals(refusals);
            }
        }
        Ok(())
    }

    async fn forget(&mut self, deleted: &[Address]) -> Result<()> {
        self.ledger.forget_objects(deleted).await?;
        self.save().await
    }

    async fn save(&self) -> Result<()> {
        self.job.change_record(|_, record| record.ledger = self.ledger.manifest.clone()).await?;
        self.job.step(0).await
    }

    async fn delete<T>(&self, keys: Vec<String>, garbage: &[Condemned<T>]) -> Result<()> {
        let permit = self.guard.permit(FileUsage::garbage_since(self.cutoff)).await?;
        self.job.delete(&permit, self.store, keys, garbage.iter().map(|one| one.bytes).sum()).await
    }
}

/// Fails a run in which the store has refused to delete objects.
fn report_refusals(refusals: &[Error]) -> Result<()> {
    let Some(error) = refusals.first() else { return Ok(()) };
    let address = error.subject();
    let message = format!(
        "{} of the due objects could not be deleted, such as '{address}' ({error}): check the bucket's policy and locks, and run GC again",
        refusals.len()
    );
    Err(Error::new(Code::PreconditionFailed, address, message))
}

/// Returns the keys of the objects that belong to a file.
fn keys_of(file: FileId) -> Vec<String> {
    let derived = match file {
        FileId::Range(id) => Some([Folder::Search.key(), &Index::file_name(&id)].concat()),
        FileId::Metarange(id) => is_paged(&id).then(|| [Folder::FlatCopies.key(), &id.to_hex()].concat()),
    };
    [file.key()].into_iter().chain(derived).collect()
}
