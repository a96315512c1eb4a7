//! The files of Iceberg tables. They are in no tree: an entry names a metadata file, and the others are reached from there.
//!
//! Garbage comes back to life only in two ways. A writer commits new files, which it must do within the grace time. Or a metadata
//! file is registered, which is refused while a run is deleting, and once a file of that table is gone.

use std::collections::{HashMap, HashSet};

use braid_catalog::extend::{
    Context, GcDeadline, GcKey, GcPhase, Row, TableClaim, TableFile, TableFileKind, TableGarbage, TableStore,
    load_ownership, parse_subject, scan_all, scan_rows,
};
use braid_catalog::{FileUsage, Folder, RepositoryRecord};
use braid_feature_tables::{KEY_BYTES, is_recent_claim};
use braid_gc::{Census, Progress, TreeState};
use braid_tree::FileId;
use braid_types::{Result, Time};
use futures::TryStreamExt;
use futures::future::try_join_all;

use crate::borrowers::tree_reader;
use crate::job::LeasedCollection;
use crate::mark::Marker;
use crate::roots::Roots;
use crate::staged::StagedScan;

/// Number of files that are read concurrently.
const READ_AT_ONCE: usize = 8;

/// A file in the folder of a table.
pub(super) struct StoredTableFile {
    pub(super) key: String,
    pub(super) size: u64,
    /// Whether a writer may still commit it.
    pub(super) is_young: bool,
    /// The time at which that ends, in Unix seconds.
    pub(super) grace_end: i64,
}

/// Finds the files that tables reach. Each file is read once, however often the roots are.
struct Reach<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    tables: &'a dyn TableStore,
    progress: &'a dyn Progress,
    trees: HashSet<FileId>,
    read: HashSet<(String, TableFileKind)>,
    reached: HashSet<String>,
    /// Folders of tables with a file that cannot be read. All of their files stay.
    doubted: HashSet<String>,
    /// Whether a tree has lost a file, which may have named any table.
    is_incomplete: bool,
}

/// Returns the key of a table's file in an address.
pub(super) fn table_key(address: &str) -> Option<&str> {
    address.find(Folder::Tables.key()).map(|start| &address[start..])
}

/// Returns the folder of the table that a key belongs to.
fn folder_of(key: &str) -> Option<&str> {
    Some(key.strip_prefix(Folder::Tables.key())?.split_once('/')?.0)
}

impl<'a> Reach<'a> {
    fn new(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        progress: &'a dyn Progress,
    ) -> Option<Self> {
        let (trees, read, reached, doubted) = Default::default();
        let tables = context.parts.tables.as_deref()?;
        Some(Self {
            context,
            repository,
            tables,
            progress,
            trees,
            read,
            reached,
            doubted,
            is_incomplete: false,
        })
    }

    /// Lists the files that are not older than the repository.
    async fn list(&self, marker: &Marker<'_>) -> Result<Vec<StoredTableFile>> {
        let (place, grace) = (&marker.places[0], self.context.settings.table_grace);
        let (folder, now) = (format!("{place}{}", Folder::Tables.key()), self.context.now());
        let (mut files, mut after) = (Vec::new(), None::<String>);
        loop {
            let page = marker.store.list(&folder, after.as_deref()).await?;
            let Some(last) = page.last() else { return Ok(files) };
            after = Some(last.address.clone());
            for found in page.iter().filter(|found| found.mtime.seconds >= marker.own_since) {
                let (key, is_young) = (&found.address[place.len()..], now < found.mtime.plus(grace));
                files.extend(folder_of(key).map(|_| StoredTableFile {
                    key: key.to_owned(),
                    size: found.size,
                    is_young,
                    grace_end: found.mtime.plus(grace).seconds,
                }));
            }
            self.progress.step(0).await?;
        }
    }

    /// Marks what the staged entries of `roots`, their kept trees, and the latest dump reach.
    async fn mark(
        &mut self,
        marker: &Marker<'_>,
        roots: &mut Roots,
        is_kept: fn(TreeState) -> bool,
    ) -> Result<()> {
        let mut found = HashSet::new();
        let mut visit = |address: &str| found.extend(table_key(address).map(str::to_owned));
        StagedScan::new(self.context, self.repository, self.progress, roots).visit(&mut visit).await?;
        let reader = tree_reader(self.context, self.repository).await?;
        let dumped = marker.dump.files.iter().filter_map(|file| match file {
            FileId::Metarange(tree) => Some((*tree, false)),
            FileId::Range(_) => None,
        });
        let trees: Vec<_> = roots
            .trees()
            .into_iter()
            .filter_map(|(tree, state)| is_kept(state).then_some((tree, true)))
            .chain(dumped)
            .collect();
        for (tree, is_needed) in trees {
            let is_table = |address: &str| table_key(address).is_some();
            let missing =
                reader.visit_addresses(tree, is_table, &mut self.trees, self.progress, &mut visit).await?;
            self.is_incomplete |= is_needed && missing.is_some();
        }
        self.follow(found.into_iter().map(|key| TableFile { key, kind: TableFileKind::Metadata }).collect())
            .await
    }

    async fn follow(&mut self, mut pending: Vec<TableFile>) -> Result<()> {
        while !pending.is_empty() {
            let mut files = Vec::new();
            while files.len() < READ_AT_ONCE
                && let Some(file) = pending.pop()
            {
                self.reached.insert(file.key.clone());
                if file.kind != TableFileKind::Data && self.read.insert((file.key.clone(), file.kind)) {
                    files.push(file);
                }
            }
            let namespace = &self.repository.storage_namespace;
            let reads: Vec<_> = files.iter().map(|file| self.tables.references(namespace, file)).collect();
            for (references, file) in try_join_all(reads).await?.into_iter().zip(&files) {
                match references {
                    Some(references) => pending.extend(references),
                    None => self.doubted.extend(folder_of(&file.key).map(str::to_owned)),
                }
            }
            self.progress.step(files.len() as u64).await?;
        }
        Ok(())
    }

    fn is_garbage(&self, key: &str) -> bool {
        !(self.is_incomplete
            || self.reached.contains(key)
            || folder_of(key).is_none_or(|folder| self.doubted.contains(folder)))
    }

    async fn mark_current_roots(&mut self, marker: &Marker<'_>) -> Result<()> {
        let mut roots = Roots::read(self.context, self.repository).await?;
        self.mark(marker, &mut roots, |_| true).await
    }

    fn doubt(&self) -> Option<String> {
        if self.is_incomplete {
            return Some("no files of tables were deleted, because a commit has lost a file".to_owned());
        }
        let (folder, tables) = (self.doubted.iter().min()?, Folder::Tables.key());
        Some(format!(
            "nothing was deleted in '{tables}{folder}/', because a file of that table cannot be read"
        ))
    }
}

/// Returns the files of tables that no live tree or staged entry of `roots` reaches.
pub(super) async fn list_table_garbage(
    context: &Context,
    repository: &RepositoryRecord,
    (marker, roots): (&Marker<'_>, &mut Roots),
    progress: &dyn Progress,
) -> Result<Vec<StoredTableFile>> {
    let Some(mut reach) = Reach::new(context, repository, progress) else { return Ok(Vec::new()) };
    let mut files = reach.list(marker).await?;
    if !files.is_empty() {
        reach.mark(marker, roots, |state| state == TreeState::Live).await?;
    }
    files.retain(|file| reach.is_garbage(&file.key));
    Ok(files)
}

/// Attributes each file that the tables in a census reach to the first part that has such a table.
pub(super) async fn attribute_table_files(
    context: &Context,
    repository: &RepositoryRecord,
    census: &mut Census<'_>,
    progress: &dyn Progress,
) -> Result<()> {
    let Some(mut reach) = Reach::new(context, repository, progress) else { return Ok(()) };
    for (part, keys) in census.take_tables() {
        reach
            .follow(keys.into_iter().map(|key| TableFile { key, kind: TableFileKind::Metadata }).collect())
            .await?;
        for key in std::mem::take(&mut reach.reached) {
            census.attribute(&key, part.into()).await?;
        }
    }
    Ok(())
}

impl LeasedCollection<'_> {
    /// Puts the files that no table reaches into quarantine, and deletes those whose quarantine has ended.
    pub(super) async fn collect_table_files(&self, marker: &Marker<'_>) -> Result<()> {
        let Some(mut reach) = Reach::new(self.context, &self.repository, self) else { return Ok(()) };
        let tables = reach.tables;
        // Listed first, so that the roots are newer than every file.
        let mut files = reach.list(marker).await?;
        if files.is_empty() {
            return Ok(());
        }
        reach.mark_current_roots(marker).await?;
        files.retain(|file| reach.is_garbage(&file.key));
        let revived = self.revived_tables().await?;
        let known = self.known_garbage(tables, &revived).await?;
        let now = self.context.checked_now().await?.seconds;
        // The list is in the bucket, so its dates may be from before a restore that brought the files back into use.
        let earliest = match marker.is_first_run {
            true => now,
            false => load_ownership(&self.context.snapshot().await?).await?.since,
        };
        let since = |file: &StoredTableFile| {
            known.get(&file.key).copied().flatten().map_or(now, |time| time.max(earliest))
        };
        let mut garbage: TableGarbage =
            files.iter().map(|file| (file.key.clone(), (!file.is_young).then(|| since(file)))).collect();
        self.guard().permit(FileUsage::Unreferenced).await?.replace_table_garbage(tables, &garbage).await?;

        let guard = self.guard();
        let cutoff = now.saturating_sub(self.run.lock().quarantine_seconds);
        let cutoff = guard.oldest_hold().await?.map_or(cutoff, |hold| hold.cutoff.min(cutoff));
        files.retain(|file| !file.is_young && since(file) <= cutoff);
        if !files.is_empty() {
            self.run.lock().set_phase(GcPhase::Deleting);
            self.save_progress().await?;
            // A table may have been registered before the phase was stored.
            reach.mark_current_roots(marker).await?;
            // It may also have been backed up and dropped again by now.
            let revived_now = self.revived_tables().await?;
            let is_revived =
                |folder: &str| revived_now.get(folder.as_bytes()) != revived.get(folder.as_bytes());
            files.retain(|file| reach.is_garbage(&file.key) && !folder_of(&file.key).is_some_and(is_revived));
            let mut deleted = HashSet::new();
            for files in files.chunks(self.batch()) {
                self.save_progress().await?;
                self.step(0).await?;
                let permit = guard.permit(FileUsage::garbage_since(cutoff)).await?;
                let keys = files.iter().map(|file| file.key.clone()).collect();
                let deletions = self.delete(&permit, marker.store, keys).await?;
                let failed = deletions.failed_keys();
                let mut run = self.run.lock();
                for file in files.iter().filter(|file| !failed.contains(file.key.as_str())) {
                    run.deleted_objects += 1;
                    run.deleted_bytes += file.size;
                    run.note_progress();
                    deleted.insert(&file.key);
                }
            }
            garbage.retain(|key, _| reach.is_garbage(key) && !deleted.contains(key));
            self.guard()
                .permit(FileUsage::Unreferenced)
                .await?
                .replace_table_garbage(tables, &garbage)
                .await?;
        }
        if let Some(doubt) = reach.doubt() {
            self.run.lock().note.get_or_insert(doubt);
        }
        self.update_claims(reach, &garbage, Time::from_seconds(marker.now)).await
    }

    /// Returns the folders whose garbage was registered again, each with the time until which that may have happened.
    async fn revived_tables(&self) -> Result<HashMap<Vec<u8>, i64>> {
        let range = GcKey::RevivedTable.range(&self.repository.id);
        let snapshot = self.context.snapshot().await?;
        let revived = scan_all(&snapshot, range, |key, row| {
            Ok((parse_subject::<Vec<u8>>(key)?, GcDeadline::from_row(row)?.time))
        });
        Ok(revived.await?.into_iter().collect())
    }

    /// Returns the last run's list, without the folders that have been in use since. A backup from that time may need them.
    async fn known_garbage(
        &self,
        tables: &dyn TableStore,
        revived: &HashMap<Vec<u8>, i64>,
    ) -> Result<TableGarbage> {
        let mut known = tables.garbage(&self.repository.storage_namespace).await?;
        known.retain(|key, since| {
            *since > folder_of(key).and_then(|folder| revived.get(folder.as_bytes()).copied())
        });
        Ok(known)
    }

    /// Claims every file that a table names, and frees the names of garbage that is no longer `stored`.
    async fn update_claims(&self, mut reach: Reach<'_>, stored: &TableGarbage, started: Time) -> Result<()> {
        let (id, snapshot) = (&self.repository.id, self.context.snapshot().await?);
        let (mut claims, mut changes) = (scan_rows(&snapshot, GcKey::TableClaim.range(id)), Vec::new());
        while let Some((row_key, row)) = claims.try_next().await? {
            let key = String::from_utf8_lossy(parse_subject(&row_key)?);
            let is_gone = reach.is_garbage(&key) && !stored.contains_key(&*key);
            reach.reached.remove(&*key);
            if is_gone && !is_recent_claim(self.context, &TableClaim::from_row(&row)?, started) {
                changes.push((row_key, None));
            }
            self.step(0).await?;
        }
        let claim = TableClaim { time: started.seconds, writer: Vec::new() }.to_row();
        for key in reach.reached.into_iter().filter(|key| key.len() <= KEY_BYTES) {
            changes.push((GcKey::TableClaim.key(id, key.as_bytes()), Some(claim.clone())));
        }
        self.write(changes).await
    }
}
