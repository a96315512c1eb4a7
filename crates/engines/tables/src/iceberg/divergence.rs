//! How the files of one side differ from the base's, and how that came about.

use std::collections::{BTreeMap, HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::{Error, Result};
use serde_json::{Map, Value};

use super::file_changes::{Manifests, unshared};
use super::journal::Rewrite;
use super::manifest::Numbers;
use super::manifest_list::Listed;
use super::sequence_numbers::reach;
use super::table::{Snapshot, TableMetadata};
use crate::error::{conflict, is_in_files};
use crate::fingerprints::Fingerprints;
use crate::memory::FileListMemory;
use crate::plan::{Describe, Divergence, FileId, Operation, OperationKind, PLANNING_BYTES, Partition};

/// The beginnings of the keys in a summary that describe one snapshot's files, and so are not carried over to another.
const COUNTED: [&str; 12] = [
    "added-",
    "braid.",
    "changed-partition-count",
    "deleted-",
    "entries-processed",
    "manifests-",
    "partition-summaries-included",
    "partitions.",
    "removed-",
    "replace-partitions",
    "source-snapshot-id",
    "total-",
];

/// What the directory of a copied object begins with. The name in it is the same for all copies of that object.
const COPIES: &str = "braid-";

/// A data file or a delete file, as one snapshot has it.
#[derive(Debug, Clone)]
pub(super) struct FileFacts {
    pub(super) manifest: std::sync::Arc<Listed>,
    pub(super) partition: Partition,
    pub(super) numbers: Numbers,
    pub(super) rows: i64,
    pub(super) bytes: i64,
    pub(super) is_data: bool,
    pub(super) deletes_by_equality: bool,
}

pub(super) type FileSet = HashMap<FileId, FileFacts>;

/// Chooses files by their ids.
type Selection<'a> = dyn FnMut(&str) -> Result<bool> + Send + 'a;

/// Compares the versions of a table, and remembers the files that it meets.
pub(super) struct Comparer<'a> {
    pub(super) manifests: Manifests<'a>,
    pub(super) known: FileSet,
    /// The specs whose partitions can be told apart.
    specs: HashSet<i64>,
    /// The manifest lists of the snapshots that have not expired, and the files found in them. GC may delete all others.
    retained_lists: HashSet<&'a str>,
    pub(super) retained: HashSet<FileId>,
    /// Whether it reads all history, even if the latest explains the difference.
    needs_all_history: bool,
    memory: FileListMemory,
}

/// What one side did since the base.
#[derive(Default)]
pub(super) struct SideChanges {
    pub(super) rows: Divergence,
    /// For each of its own rewrites that was read: the manifests before it, and the operation.
    pub(super) rewrites: Vec<(Vec<Listed>, Operation)>,
}

/// A version with the manifests of its current snapshot.
pub(super) type Version<'a> = (&'a TableMetadata, &'a [Listed]);

/// Gathers the operations of one version.
struct Past<'a> {
    table: &'a TableMetadata,
    /// The entries of its journal that are yet to be read.
    unread: &'a [Rewrite],
    /// Whether the journal has all rewrites that the other version lacks.
    is_complete: bool,
    /// Each has a snapshot's id. Rewrites are newest first.
    rewrites: Vec<(Option<i64>, Operation)>,
    appends: BTreeMap<i64, Vec<FileId>>,
    rewriting: HashSet<i64>,
    positions: HashMap<i64, usize>,
}

impl Describe for FileSet {
    fn partition(&self, file: &str) -> Partition {
        self[file].partition.clone()
    }

    fn is_delete_file(&self, file: &str) -> bool {
        !self[file].is_data
    }

    fn with_deletes<'f>(&self, files: &[&'f FileId]) -> Vec<&'f FileId> {
        let mut by_partition = HashMap::new();
        let mut by_spec = HashMap::new();
        for deletes in files.iter().map(|file| &self[*file]).filter(|file| !file.is_data) {
            for highest in [
                by_partition.entry(&deletes.partition).or_default(),
                by_spec.entry(deletes.partition.spec).or_default(),
            ] {
                *highest = Some(reach(deletes)).max(*highest);
            }
        }
        let is_reached = |file: &FileFacts| {
            let of_other_specs = by_spec.iter().filter(|(spec, _)| **spec != file.partition.spec);
            let mut reaches =
                of_other_specs.map(|(_, highest)| highest).chain(by_partition.get(&file.partition));
            file.is_data && reaches.any(|highest| Some(file.numbers.sequence) <= *highest)
        };
        files.iter().copied().filter(|file| is_reached(&self[*file])).collect()
    }

    fn origin<'f>(&self, file: &'f str) -> Option<&'f str> {
        let mut parts = file.rsplit('/');
        let name = parts.next()?;
        // The directory of a partition has a `=`.
        let is_copy =
            parts.next().is_some_and(|directory| directory.starts_with(COPIES) && !directory.contains('='));
        (is_copy && parts.next() == Some("data")).then_some(name)
    }
}

impl FileFacts {
    /// Returns the memory that it takes in a set.
    fn memory(&self, id: &str) -> usize {
        id.len() + self.partition.values.len() + size_of::<(FileId, Self)>()
    }
}

fn appended_twice(file: &str) -> Error {
    conflict(format_args!("'{file}' was appended twice"))
}

fn properties(snapshot: &Snapshot) -> Map<String, Value> {
    let is_own = |key: &str| key != "operation" && !COUNTED.iter().any(|start| key.starts_with(start));
    snapshot
        .summary
        .iter()
        .filter(|(key, _)| is_own(key))
        .map(|(key, value)| (key.clone(), value.as_str().into()))
        .collect()
}

impl<'a> Past<'a> {
    fn new(table: &'a TableMetadata, apart: Option<&'a [Rewrite]>) -> Self {
        let journal = &table.braid.journal;
        let unread = apart.unwrap_or(journal);
        Self {
            table,
            unread,
            is_complete: apart.is_some(),
            rewrites: Vec::new(),
            appends: BTreeMap::new(),
            rewriting: journal.iter().flat_map(|rewrite| rewrite.snapshots.clone()).collect(),
            positions: table
                .snapshots
                .iter()
                .enumerate()
                .map(|(index, snapshot)| (snapshot.snapshot_id, index))
                .collect(),
        }
    }

    /// Notes those of the version's files that an append added.
    fn note_appends(&mut self, files: &FileSet) {
        let journaled_since =
            self.table.braid.journal.first().map_or(i64::MAX, |first| first.sequence_number);
        for (file, FileFacts { numbers, is_data, .. }) in files {
            let is_append = match self.positions.get(&numbers.snapshot) {
                Some(index) => self.table.snapshots[*index].operation() == "append",
                None => self.is_complete || numbers.file_sequence > journaled_since,
            };
            if *is_data && is_append && !self.rewriting.contains(&numbers.snapshot) {
                self.appends.entry(numbers.snapshot).or_default().push(file.clone());
            }
        }
    }

    fn operations(&self) -> Vec<Operation> {
        let appends = self
            .appends
            .iter()
            .map(|(id, files)| (Some(*id), Operation { added: files.clone(), ..Operation::default() }));
        let all = self.rewrites.iter().rev().cloned().chain(appends);
        let mut all: Vec<_> =
            all.map(|(id, operation)| (id.and_then(|id| self.positions.get(&id)), operation)).collect();
        all.sort_by_key(|(position, _)| *position);
        let with_properties = |(position, operation): (Option<&usize>, _)| Operation {
            properties: position.map(|index| properties(&self.table.snapshots[*index])).unwrap_or_default(),
            is_merged: position.is_none_or(|index| self.table.snapshots[*index].is_combined()),
            ..operation
        };
        all.into_iter().map(with_properties).collect()
    }
}

impl<'a> Comparer<'a> {
    pub(super) fn new(
        manifests: Manifests<'a>,
        [ours, theirs]: [&'a TableMetadata; 2],
        needs_all_history: bool,
    ) -> Self {
        let specs = ours.layout.exact_specs().chain(theirs.layout.exact_specs()).collect();
        let retained_lists = ours.manifest_lists().chain(theirs.manifest_lists()).collect();
        Self {
            manifests,
            known: FileSet::new(),
            specs,
            retained_lists,
            retained: HashSet::new(),
            needs_all_history,
            memory: FileListMemory::default(),
        }
    }

    /// Remembers files. `replaces` says whether their facts take the place of known ones.
    fn remember(&mut self, files: FileSet, replaces: bool) -> Result<()> {
        for (file, facts) in files {
            let is_new = !self.known.contains_key(&file);
            self.memory.add(
                self.manifests.budget(),
                PLANNING_BYTES + if is_new { facts.memory(&file) } else { 0 },
            )?;
            if is_new || replaces {
                self.known.insert(file, facts);
            }
        }
        Ok(())
    }
}

#[boxed]
impl Comparer<'_> {
    /// Returns the files in some manifests of one snapshot.
    pub(super) async fn files(&mut self, manifests: &[&Listed]) -> Result<FileSet> {
        self.selected_files(manifests, &mut |_| Ok(true)).await
    }

    /// Returns some of those.
    pub(super) async fn selected_files(
        &mut self,
        manifests: &[&Listed],
        is_selected: &mut Selection<'_>,
    ) -> Result<FileSet> {
        self.manifests.load(manifests).await?;
        let mut files = FileSet::new();
        let mut memory = FileListMemory::default();
        for listed in manifests {
            let (manifest, shared) = (self.manifests.get(listed)?, std::sync::Arc::new((*listed).clone()));
            for file in manifest.numbered(listed) {
                let (file, numbers) = file?;
                let id = manifest.id(&file);
                if !is_selected(&id)? {
                    continue;
                }
                let values = if self.specs.contains(&listed.spec_id) {
                    manifest.partition(&file)
                } else {
                    String::new()
                };
                let facts = FileFacts {
                    manifest: shared.clone(),
                    partition: Partition { spec: listed.spec_id, values },
                    numbers,
                    rows: file.rows,
                    bytes: file.bytes,
                    is_data: file.is_data && listed.content == 0,
                    deletes_by_equality: file.deletes_by_equality,
                };
                memory.add(self.manifests.budget(), facts.memory(&id))?;
                if files.insert(id, facts).is_some() {
                    return Err(appended_twice(file.path));
                }
            }
        }
        Ok(files)
    }

    /// Returns the files of the manifests that only the first of two snapshots has, and those of the second.
    pub(super) async fn unshared_files(&mut self, old: &[Listed], new: &[Listed]) -> Result<[FileSet; 2]> {
        Ok([self.files(&unshared(old, new)).await?, self.files(&unshared(new, old)).await?])
    }

    /// Returns the files that only the first of two snapshots has, and those that only the second has.
    async fn difference(&mut self, old: &[Listed], new: &[Listed]) -> Result<[FileSet; 2]> {
        let (old, new) = (unshared(old, new), unshared(new, old));
        if old.is_empty() || new.is_empty() {
            return Ok([self.files(&old).await?, self.files(&new).await?]);
        }
        // A rewritten manifest has mostly the same files, so at first only their names are compared.
        let mut is_in_both = Fingerprints::new(self.manifests.budget());
        self.selected_files(&old, &mut |file| match is_in_both.insert(file, false)? {
            true => Ok(false),
            false => Err(appended_twice(file)),
        })
        .await?;
        let added = self
            .selected_files(&new, &mut |file| match is_in_both.get(file) {
                None => Ok(true),
                Some(false) => is_in_both.insert(file, true),
                Some(true) => Err(appended_twice(file)),
            })
            .await?;
        let mut removed = FileSet::new();
        if is_in_both.values().any(|is_in_both| !is_in_both) {
            removed = self.selected_files(&old, &mut |file| Ok(is_in_both.get(file) == Some(&false))).await?;
        }
        Ok([removed, added])
    }

    /// Compares a side with the base. For a file that several versions have, the last side's facts are remembered.
    pub(super) async fn changes(&mut self, base: Version<'_>, side: Version<'_>) -> Result<SideChanges> {
        let ([removed, added], mut changes) =
            (self.difference(base.1, side.1).await?, SideChanges::default());
        let apart = base.0.rewrites_apart_from(side.0);
        let mut pasts =
            [Past::new(base.0, apart.map(|[base, _]| base)), Past::new(side.0, apart.map(|[_, side]| side))];
        pasts[1].note_appends(&added);
        for (files, sign) in [(&removed, -1), (&added, 1)] {
            changes.rows.files.extend(files.keys().map(|file| (file.clone(), sign)));
            self.remember(files.clone(), true)?;
        }
        // Two long-lived branches have many rewrites apart, of which only the latest matter.
        let (continues, mut is_complete, mut count) =
            (apart.is_some() && pasts[0].unread.is_empty(), apart.is_some(), 4);
        loop {
            for (index, past) in pasts.iter_mut().enumerate() {
                let (older, next) = past.unread.split_at(past.unread.len().saturating_sub(count));
                past.unread = older;
                for rewrite in next.iter().rev() {
                    match self.read_rewrite(past, rewrite).await {
                        Ok(read) => changes.rewrites.extend((index == 1).then_some(read)),
                        Err(error) if is_in_files(&error) => is_complete = false,
                        Err(error) => return Err(error),
                    }
                }
            }
            let is_read = pasts.iter().all(|past| past.unread.is_empty());
            // Otherwise, a rewrite that was not read may have deleted them.
            if is_read && is_complete {
                pasts[0].note_appends(&removed);
            }
            [changes.rows.of_base, changes.rows.own] = pasts.each_ref().map(Past::operations);
            changes.rows.is_complete = is_read && is_complete;
            if is_read && self.needs_all_history {
                self.read_reverts(&pasts, &mut changes.rows).await?;
            }
            if is_read || !continues && !self.needs_all_history && changes.rows.is_explained(&self.known) {
                return Ok(changes);
            }
            count *= 2;
        }
    }
}

impl Comparer<'_> {
    /// Adds the snapshots in which a side took back appends. They are not in its journal.
    async fn read_reverts(&mut self, [base, side]: &[Past<'_>; 2], rows: &mut Divergence) -> Result<()> {
        let is_revert = |snapshot: &&Snapshot| {
            let id = &snapshot.snapshot_id;
            snapshot.is_combined()
                && snapshot.operation() == "delete"
                && !side.rewriting.contains(id)
                && !base.positions.contains_key(id)
        };
        for snapshot in side.table.history().into_iter().filter(is_revert) {
            let Some(parent) = snapshot.parent_snapshot_id.and_then(|id| side.table.snapshot(id).ok()) else {
                rows.is_complete = false;
                continue;
            };
            let before = self.manifests.list_at(Some(&parent.manifest_list)).await?;
            let after = self.manifests.list_at(Some(&snapshot.manifest_list)).await?;
            let [files, _] = self.difference(&before, &after).await?;
            rows.own.push(Operation {
                removed: files.keys().cloned().collect(),
                is_merged: true,
                ..Operation::default()
            });
            self.remember(files, false)?;
        }
        Ok(())
    }

    async fn read_rewrite(
        &mut self,
        past: &mut Past<'_>,
        rewrite: &Rewrite,
    ) -> Result<(Vec<Listed>, Operation)> {
        let uris = past.table.lists_of(rewrite);
        let (before, after) = (
            self.manifests.list_at(uris[0].as_deref()).await?,
            self.manifests.list_at(uris[1].as_deref()).await?,
        );
        let sets = self.difference(&before, &after).await?;
        past.note_appends(&sets[0]);
        let [removed, added] = sets.each_ref().map(|files| files.keys().cloned().collect());
        for (files, uri) in sets.into_iter().zip(uris) {
            if uri.is_some_and(|uri| self.retained_lists.contains(uri.as_str())) {
                self.retained.extend(files.keys().cloned());
            }
            self.remember(files, false)?;
        }
        let kind = if rewrite.is_compaction { OperationKind::Compaction } else { OperationKind::Overwrite };
        let operation = Operation { kind, added, removed, ..Operation::default() };
        past.rewrites.push((rewrite.snapshots.first().copied(), operation.clone()));
        Ok((before, operation))
    }
}
