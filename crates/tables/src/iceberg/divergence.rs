//! How the files of one side differ from the base's, and how that came about.

use std::collections::{BTreeMap, HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::{Map, Value};

use super::file_changes::{Manifests, unshared};
use super::journal::Rewrite;
use super::manifest::Numbers;
use super::manifest_list::Listed;
use super::table::{Snapshot, TableMetadata};
use crate::error::{conflict, is_in_files};
use crate::plan::{Describe, Divergence, FileId, Operation, OperationKind, Partition};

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

/// Compares the versions of a table, and remembers the files that it meets.
pub(super) struct Comparer<'a> {
    pub(super) manifests: Manifests<'a>,
    pub(super) known: FileSet,
    /// The specs whose partitions can be told apart.
    specs: HashSet<i64>,
    /// The manifest lists of the snapshots that have not expired, and the files found in them. GC may delete all others.
    retained_lists: HashSet<&'a str>,
    pub(super) retained: HashSet<FileId>,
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
            ..operation
        };
        all.into_iter().map(with_properties).collect()
    }
}

impl<'a> Comparer<'a> {
    pub(super) fn new(manifests: Manifests<'a>, [ours, theirs]: [&'a TableMetadata; 2]) -> Self {
        let specs = ours.layout.exact_specs().chain(theirs.layout.exact_specs()).collect();
        let retained_lists = ours.manifest_lists().chain(theirs.manifest_lists()).collect();
        Self { manifests, known: FileSet::new(), specs, retained_lists, retained: HashSet::new() }
    }
}

#[boxed]
impl Comparer<'_> {
    /// Returns the files in some manifests of one snapshot.
    pub(super) async fn files(&mut self, manifests: &[&Listed]) -> Result<FileSet> {
        self.manifests.load(manifests).await?;
        let mut files = FileSet::new();
        for listed in manifests {
            let (manifest, shared) = (self.manifests.get(listed), std::sync::Arc::new((*listed).clone()));
            for file in manifest.numbered(listed) {
                let (file, numbers) = file?;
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
                if files.insert(manifest.id(&file), facts).is_some() {
                    return Err(conflict(format_args!("'{}' was appended twice", file.path)));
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
        let [mut removed, mut added] = self.unshared_files(old, new).await?;
        removed.retain(|file, _| added.remove(file).is_none());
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
            self.known.extend(files.clone());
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
            if is_read || !continues && changes.rows.is_explained(&self.known) {
                return Ok(changes);
            }
            count *= 2;
        }
    }
}

impl Comparer<'_> {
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
            for (file, facts) in files {
                self.known.entry(file).or_insert(facts);
            }
        }
        let kind = if rewrite.is_compaction { OperationKind::Compaction } else { OperationKind::Overwrite };
        let operation = Operation { kind, added, removed, ..Operation::default() };
        past.rewrites.push((rewrite.snapshots.first().copied(), operation.clone()));
        Ok((before, operation))
    }
}
