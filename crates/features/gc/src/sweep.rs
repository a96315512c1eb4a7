//! Deletion of garbage: metaranges from the top down, then ranges, then data, so that any tree that can be opened is complete.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::time::Duration;

use braid_catalog::extend::{Condemnation, DeletionGuard, GcKey, Row, guard_data, is_paged};
use braid_catalog::{DeletionPermit, FileUsage, Folder};
use braid_gc::{Address, Condemned, DuePosition, Ledger, Progress};
use braid_search::Index;
use braid_tree::FileId;
use braid_types::{Deletions, Error, Result};
use bytes::Bytes;
use futures::future::join_all;
use tokio::time::Instant;

use crate::GcStore;
use crate::imported_files::ImportedAddresses;
use crate::job::LeasedCollection;
use crate::kept_files::KeptFiles;
use crate::memory::wait_for_gc_memory;
use crate::roots::load_pending;

/// Number of keys that an object store deletes in one request.
pub(super) const BATCH: usize = 1_000;
/// Number of batches of objects that are sent together, after one check of the lease and of the guard.
const BATCHES_AT_ONCE: usize = 4;
/// Storing what is gone rewrites parts of the ledger. It is done once a second, but takes at most this part of the time.
const SAVING_SHARE: u32 = 10;

impl LeasedCollection<'_> {
    pub(super) fn guard(&self) -> DeletionGuard<'_> {
        guard_data(self.context, &self.repository)
    }

    pub(super) fn batch(&self) -> usize {
        self.within_rate(BATCH)
    }

    fn within_rate(&self, deletions: usize) -> usize {
        self.run.lock().deletes_per_second.map_or(deletions, |rate| deletions.min(rate as usize))
    }

    /// Deletes one batch, on behalf of the collection's caller and within its lease. The run fails at its end if an object is left.
    pub(super) async fn delete(
        &self,
        permit: &DeletionPermit<'_>,
        store: &dyn GcStore,
        keys: Vec<String>,
    ) -> Result<Deletions<Error>> {
        self.confirm_caller().await?;
        let LeasedCollection { context, repository, lease, run, failures } = self;
        let deletes_per_second = run.lock().deletes_per_second;
        let pace =
            deletes_per_second.map(|rate| tokio::time::sleep(Duration::from_secs(keys.len() as u64) / rate));
        let batches: Vec<_> =
            keys.chunks(BATCH).map(|keys| permit.delete_objects(store, keys.to_vec())).collect();
        let deletion = async {
            let mut all = Deletions::default();
            for deletions in join_all(batches).await {
                all.add(deletions?);
            }
            Ok(all)
        };
        let deletions = lease.delete(context, repository.id, deletion).await?;
        if let Some(pace) = pace {
            pace.await;
        }
        if !failures.lock().add(&deletions.failed) {
            self.report_failures()?;
        }
        Ok(deletions)
    }

    pub(super) fn report_failures(&self) -> Result<()> {
        self.failures.lock().report(self.lease.runs_since_progress(), "run GC again")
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
}

pub(super) struct Sweep<'a> {
    pub(super) job: &'a LeasedCollection<'a>,
    pub(super) guard: &'a DeletionGuard<'a>,
    pub(super) store: &'a dyn GcStore,
    pub(super) ledger: &'a mut Ledger,
    pub(super) cutoff: i64,
    /// Files that stay although no commit of the repository needs them.
    pub(super) pinned: &'a HashSet<FileId>,
    /// Objects that stay for running imports.
    pub(super) imported: &'a ImportedAddresses,
}

/// What is deleted, but still in the ledger. It is counted when it leaves that, so that a later run cannot count it again.
#[derive(Default)]
struct DeletedGarbage {
    files: Vec<FileId>,
    file_bytes: u64,
    objects: Vec<Address>,
    object_bytes: u64,
}

impl Sweep<'_> {
    pub(super) async fn run(mut self, places: &[String]) -> Result<()> {
        let (mut gone, mut kept) = (DeletedGarbage::default(), KeptFiles::default());
        let ended = self.delete_files(&mut gone, &mut kept).await;
        self.job.lease.withdraw_notice(self.job.context, &self.job.repository).await;
        ended.and(self.forget(gone).await)?;
        self.job.release_files().await?;
        let _memory = wait_for_gc_memory(self.job.context, self.job).await?;
        let mut position = Some(DuePosition::default());
        while let Some(from) = position {
            let (mut due, next) = self.ledger.due_objects(&from, self.cutoff, places).await?;
            due.retain(|object| !self.imported.contains(&object.id) && !kept.has_object(&object.id));
            let mut gone = DeletedGarbage::default();
            let ended = self.delete_objects(&due, &mut gone).await;
            drop(due);
            ended.and(self.forget(gone).await)?;
            position = next;
        }
        Ok(())
    }

    async fn delete_files(&self, gone: &mut DeletedGarbage, kept: &mut KeptFiles) -> Result<()> {
        let job = self.job;
        let pending = load_pending(&job.context.snapshot().await?, &job.repository.id).await?;
        let mut due = self.ledger.due_files(self.cutoff).await?;
        due.retain(|file| !pending.contains(&file.id) && !self.pinned.contains(&file.id));
        due.sort_unstable_by_key(|file| (Reverse(file.id.kind()), *file.id.as_bytes()));
        let levels = due.chunk_by(|left, right| left.id.kind() == right.id.kind());
        for files in levels.flat_map(|level| level.chunks(job.batch())).collect::<Vec<_>>() {
            if job.is_paused() {
                break;
            }
            let (mut left, files): (Vec<_>, Vec<_>) =
                files.iter().cloned().partition(|file| kept.has_file(&file.id));
            job.lease.announce_deletion(job.context, &job.repository).await?;
            // The same transaction renews the lease. Deletions are sent only in its first half, and arrive within the second.
            let files = job.set_deadline(&files, || job.run.lock().leased_until).await?;
            let deletions = self.delete(files.iter().flat_map(|file| keys_of(file.id)).collect()).await?;
            let failed = deletions.failed_keys();
            for file in &files {
                if keys_of(file.id).iter().any(|key| failed.contains(key.as_str())) {
                    left.push(file.clone());
                } else {
                    gone.files.push(file.id);
                    gone.file_bytes += file.bytes;
                }
            }
            if !deletions.is_unsettled {
                job.set_deadline(&files, || Condemnation::ENDED).await?;
            }
            for file in left {
                kept.add_contents(job, file.id).await?;
            }
        }
        Ok(())
    }

    async fn delete_objects(&mut self, due: &[Condemned<String>], gone: &mut DeletedGarbage) -> Result<()> {
        let job = self.job;
        let mut save_at = Instant::now() + Duration::from_secs(1);
        for objects in due.chunks(job.within_rate(BATCHES_AT_ONCE * BATCH)) {
            if let Some(begun) = Some(Instant::now()).filter(|now| *now >= save_at) {
                self.forget(std::mem::take(gone)).await?;
                save_at = begun + Duration::from_secs(1).max(SAVING_SHARE * begun.elapsed());
            }
            job.save_progress().await?;
            if job.is_paused() {
                break;
            }
            let deletions = self.delete(objects.iter().map(|object| object.id.clone()).collect()).await?;
            let failed = deletions.failed_keys();
            for object in objects.iter().filter(|object| !failed.contains(object.id.as_str())) {
                gone.objects.extend(Address::parse(&object.id).map(|(_, address)| address));
                gone.object_bytes += object.bytes;
            }
        }
        Ok(())
    }

    /// Stores the ledger without what is gone, and the counts with it.
    async fn forget(&mut self, gone: DeletedGarbage) -> Result<()> {
        let job = self.job;
        self.ledger.forget_files(&gone.files).await?;
        self.ledger.forget_objects(&gone.objects).await?;
        if !gone.files.is_empty() || !gone.objects.is_empty() {
            let mut run = job.run.lock();
            run.deleted_files += gone.files.len() as u64;
            run.deleted_objects += gone.objects.len() as u64;
            run.deleted_bytes += gone.file_bytes + gone.object_bytes;
            run.note_progress();
        }
        job.change_record(|_, record| {
            // The change may be applied twice.
            if record.ledger != self.ledger.manifest {
                record.freed_tree_bytes += gone.file_bytes;
                record.ledger = self.ledger.manifest.clone();
            }
        })
        .await?;
        job.step(0).await
    }

    async fn delete(&self, keys: Vec<String>) -> Result<Deletions<Error>> {
        let permit = self.guard.permit(FileUsage::garbage_since(self.cutoff)).await?;
        self.job.delete(&permit, self.store, keys).await
    }
}

/// Returns the keys of the objects that belong to a file.
pub(super) fn keys_of(file: FileId) -> Vec<String> {
    let derived = match file {
        FileId::Range(id) => Some([Folder::Search.key(), &Index::file_name(&id)].concat()),
        FileId::Metarange(id) => is_paged(&id).then(|| [Folder::FlatCopies.key(), &id.to_hex()].concat()),
    };
    [file.key()].into_iter().chain(derived).collect()
}
