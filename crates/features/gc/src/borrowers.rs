//! The data of a repository that others have imported or linked.
//!
//! Each repository has a list of the locations that it borrows from. Imports and links add to it. References
//! that predate the list or come from a restore are found by reading the repository once. After that, only
//! repositories that borrow from the collected one are read.

use std::collections::{HashMap, HashSet};

use braid_catalog::extend::{
    Context, FormerBorrower, GcDeadline, GcKey, NO_REPOSITORY, Row, build_collection_running_error,
    extend_deadlines, gc, is_gone, load_repositories, load_row, note_borrowed, prefixes_overlap, scan_all,
    scan_rows,
};
use braid_catalog::{FileUsage, RepositoryRecord, get_repository, guard_namespace};
use braid_gc::{Address, Pins, Progress, Reuses, TreeReader};
use braid_tree::FileId;
use braid_types::{Code, Error, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use crate::imported_files::ImportedAddresses;
use crate::roots::{Roots, load_imports};
use crate::staged::StagedScan;

/// The borrowed data. Grows with each search, which reads only new files.
#[derive(Default)]
pub(super) struct Borrowed {
    pub(super) pins: Pins,
    /// What others may have used since the previous mark.
    pub(super) reuses: Reuses,
    /// The keys of deleted borrowers that are in no backup, and so do not matter any more.
    pub(super) forgotten: Vec<Bytes>,
    /// Another repository with a running import that the sweep could damage.
    pub(super) importer: Option<RepositoryName>,
    /// What all such imports may take.
    pub(super) imported: ImportedAddresses,
    seen: HashMap<RepositoryId, HashSet<FileId>>,
}

impl Borrowed {
    pub(super) async fn search(
        &mut self,
        context: &Context,
        owner: &RepositoryRecord,
        places: &[String],
        progress: &dyn Progress,
    ) -> Result<()> {
        let is_own = |prefix: &str| places.iter().any(|place| prefixes_overlap(place, prefix));
        let repositories = load_repositories(&context.snapshot().await?).await?;
        self.importer = None;
        for other in repositories {
            progress.step(0).await?;
            let (snapshot, is_owner) = (context.snapshot().await?, other.id == owner.id);
            let imports = load_imports(&snapshot, &other.id).await?;
            for import in imports.iter().filter(|import| !is_owner && import.is_running()) {
                if import.collectable_sources().into_iter().any(is_own) {
                    self.importer = Some(other.name.clone());
                    self.imported.add(&import.sources);
                }
            }
            let mut must_read = snapshot.get(&GcKey::BorrowedComplete.key(&other.id, &[])).await?.is_none();
            let restored: GcDeadline =
                load_row(&snapshot, &GcKey::Restored.key(&other.id, &[])).await?.unwrap_or_default();
            let mut rows = scan_rows(&snapshot, GcKey::Borrowed.range(&other.id));
            while let Some((key, row)) = rows.try_next().await? {
                let prefix = String::from_utf8_lossy(gc::parse_subject(&key)?);
                let deadline = GcDeadline::from_row(&row)?.time;
                if is_own(&prefix) {
                    must_read = true;
                    self.reuses.insert(&prefix, deadline.max(restored.time));
                }
                if let Some((_, address)) = Address::parse(&prefix)
                    && deadline > context.now().seconds
                {
                    self.pins.insert(address);
                }
            }
            if must_read
                && !is_owner
                && let Err(error) = self.read(context, &other, places, progress).await
                && !is_gone(&context.snapshot().await?, &other).await?
            {
                return Err(in_repository(&other, &error));
            }
        }
        // This comes last, so that it includes the repositories that were deleted during the search.
        self.search_deleted(context, owner, &is_own).await
    }

    /// Adds what deleted repositories may have used, if a backup has them.
    async fn search_deleted(
        &mut self,
        context: &Context,
        owner: &RepositoryRecord,
        is_own: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<()> {
        let range = GcKey::FormerBorrower.range(&NO_REPOSITORY);
        let decode = |key: &Bytes, row: &Bytes| Ok((key.clone(), FormerBorrower::from_row(row)?));
        let borrowers = scan_all(&context.snapshot().await?, range, decode).await?;
        let guard = guard_namespace(context, &owner.storage_namespace);
        for (key, FormerBorrower { created, deleted, prefixes }) in borrowers {
            if guard.backups_needing(FileUsage::named_between(created, deleted)).await?.is_empty() {
                self.forgotten.push(key);
                continue;
            }
            for prefix in prefixes.iter().filter(|prefix| is_own(prefix)) {
                self.reuses.insert(prefix, deleted);
            }
        }
        Ok(())
    }

    async fn read(
        &mut self,
        context: &Context,
        other: &RepositoryRecord,
        places: &[String],
        progress: &dyn Progress,
    ) -> Result<()> {
        let (mut roots, reader) = (Roots::read(context, other).await?, tree_reader(context, other).await?);
        let mut lenders = HashSet::new();
        let mut visit = |address: &str| {
            let Some((place, address)) = Address::parse(address).filter(|(place, _)| !place.is_empty())
            else {
                return;
            };
            if places.iter().any(|own| own == place) {
                self.pins.insert(address);
            }
            if !lenders.contains(place) {
                lenders.insert(place.to_owned());
            }
        };
        StagedScan::new(context, other, progress, &mut roots).visit(&mut visit).await?;
        for tree in roots.trees().into_keys() {
            let seen = self.seen.entry(other.id).or_default();
            if let Some(file) = reader.visit_uploads(tree, seen, progress, &mut visit).await? {
                return Err(missing(context, other, file).await?);
            }
        }
        note_borrowed(context, other, &lenders.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        // A tree that was missing in a restore may come back.
        if roots.expired.values().any(|expiry| expiry.is_presumed) {
            return Ok(());
        }
        extend_deadlines(context, &[GcKey::BorrowedComplete.key(&other.id, &[])], 0).await
    }
}

pub(super) async fn tree_reader(context: &Context, repository: &RepositoryRecord) -> Result<TreeReader> {
    Ok(TreeReader { ranges: context.ranges(repository).await?, pool: context.pool().clone() })
}

/// Returns the error for a file that a borrower lacks.
async fn missing(context: &Context, other: &RepositoryRecord, file: FileId) -> Result<Error> {
    let name = &other.name;
    // If the borrower's own collection has just deleted a tree, its successor has not been read.
    if other.is_deleting_files || get_repository(context, name).await?.gc_epoch != other.gc_epoch {
        return Ok(build_collection_running_error(name.as_str()));
    }
    let message = format!(
        "{file} is missing: check the repository with `braid fsck {name} --history`, then put the file back or let a collection expire its commit"
    );
    Ok(Error::new(Code::Corrupt, file.to_hex(), message))
}

fn in_repository(other: &RepositoryRecord, error: &Error) -> Error {
    Error::new(
        error.code(),
        error.subject(),
        format!("cannot tell whether repository '{}' uses the data: {error}", other.name),
    )
}
