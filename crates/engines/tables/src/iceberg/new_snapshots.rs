//! Writing the steps of a merge as snapshots of the destination.

use std::collections::{BTreeMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::Map;

use super::divergence::{Comparer, FileFacts, FileSet, Version};
use super::file_changes::unshared;
use super::manifest::{Edit, Numbers, Status};
use super::manifest_list::{Listed, write_list};
use super::sequence_numbers::{Numbering, number};
use super::table::{COMBINED, MAIN, Snapshot, SnapshotRef, TableMetadata};
use crate::error::conflict;
use crate::plan::{FileId, Operation, OperationKind};
use crate::stamp::Stamp;

/// What the names of the files begin with. Vended credentials cannot write such names.
const PREFIX: &str = "metadata/braid-";

/// The keys of a summary for what is added, what is removed and the total, and how much a file adds to them.
type Count = ([&'static str; 3], fn(&FileFacts) -> i64);

const COUNTS: [Count; 6] = [
    (["added-data-files", "deleted-data-files", "total-data-files"], |file| file.is_data.into()),
    (["added-records", "deleted-records", "total-records"], |file| file.rows * i64::from(file.is_data)),
    (["added-files-size", "removed-files-size", "total-files-size"], |file| file.bytes),
    (["added-delete-files", "removed-delete-files", "total-delete-files"], |file| (!file.is_data).into()),
    (["added-position-deletes", "removed-position-deletes", "total-position-deletes"], |file| {
        file.rows * i64::from(!file.is_data && !file.deletes_by_equality)
    }),
    (["added-equality-deletes", "removed-equality-deletes", "total-equality-deletes"], |file| {
        file.rows * i64::from(file.deletes_by_equality)
    }),
];

pub(super) struct SnapshotWriter<'a> {
    comparer: Comparer<'a>,
    table: TableMetadata,
    /// The manifests of its current snapshot.
    list: Vec<Listed>,
    source: Version<'a>,
    /// Whether the source is an earlier version of the destination, so that its rows get their ids back.
    keeps_row_ids: bool,
    /// That of the snapshot in the making, and its sequence number.
    stamp: Stamp,
    sequence_number: i64,
    written: Vec<(String, Vec<u8>)>,
}

/// Returns the manifests that have these files.
fn manifests_of(files: &FileSet) -> BTreeMap<&str, &Listed> {
    files.values().map(|file| (file.manifest.path.as_str(), &*file.manifest)).collect()
}

pub(super) fn has_files(listed: &Listed) -> bool {
    listed.files[..2] != [0, 0]
}

impl<'a> SnapshotWriter<'a> {
    pub(super) fn new(
        comparer: Comparer<'a>,
        (table, list): (TableMetadata, Vec<Listed>),
        source: Version<'a>,
        stamp: &Stamp,
    ) -> Self {
        let keeps_row_ids = table.has_had(source.0.current_snapshot_id);
        Self {
            comparer,
            table,
            list,
            source,
            keeps_row_ids,
            stamp: *stamp,
            sequence_number: 0,
            written: Vec::new(),
        }
    }

    /// Returns the table, and the files to write by their URIs.
    pub(super) fn finish(self) -> (TableMetadata, Vec<(String, Vec<u8>)>) {
        (self.table, self.written)
    }
}

#[boxed]
impl SnapshotWriter<'_> {
    pub(super) async fn write(&mut self, steps: &[Operation]) -> Result<()> {
        for step in steps {
            let added: FileSet =
                step.added.iter().map(|file| (file.clone(), self.comparer.known[file].clone())).collect();
            let removed = self.find(&step.removed).await?;
            let numbering = self.numbering(&added, &removed).await?;
            self.begin(numbering.snapshot);
            let (snapshot, file_sequence) = (self.stamp.number(), self.sequence_number);
            let mut with_row_ids: HashSet<_> = added.values().map(|file| file.numbers.snapshot).collect();
            with_row_ids.retain(|id| self.keeps_row_ids || self.table.has_had(Some(*id)));
            self.rewrite(&removed, Some(Status::Deleted))?;
            for listed in manifests_of(&added).into_values() {
                self.copy(listed, &|file, old| {
                    added.get(file).filter(|facts| facts.manifest.path == listed.path)?;
                    let (sequence, first_row_id) = (
                        numbering.files[file].min(file_sequence),
                        old.first_row_id.filter(|_| with_row_ids.contains(&old.snapshot)),
                    );
                    Some((Status::Added, Numbers { snapshot, sequence, file_sequence, first_row_id }))
                })?;
            }
            self.commit(step, [&added, &removed])?;
        }
        Ok(())
    }

    /// Groups files into manifests as the source has them, if that makes fewer. This carries over a rewrite of manifests.
    pub(super) async fn regroup(&mut self) -> Result<()> {
        let [mut ours, mut theirs] = self.comparer.unshared_files(&self.list, self.source.1).await?;
        ours.retain(|file, _| theirs.contains_key(file));
        theirs.retain(|file, _| ours.contains_key(file));
        if manifests_of(&theirs).len() >= manifests_of(&ours).len() {
            return Ok(());
        }
        self.begin(self.table.last_sequence_number.saturating_add(1));
        self.rewrite(&ours, None)?;
        for listed in manifests_of(&theirs).into_values() {
            self.copy(listed, &|file, _| Some((Status::Existing, ours.get(file)?.numbers)))?;
        }
        self.commit(
            &Operation { kind: OperationKind::Compaction, ..Operation::default() },
            [&FileSet::new(); 2],
        )
    }

    /// Finds files in the current snapshot. A manifest that the source has holds nothing that the source removed.
    async fn find(&mut self, files: &[FileId]) -> Result<FileSet> {
        if files.is_empty() {
            return Ok(FileSet::new());
        }
        let wanted: HashSet<_> = files.iter().map(|file| &**file).collect();
        let manifests = unshared(&self.list, self.source.1);
        let mut all = self.comparer.selected_files(&manifests, &mut |file| Ok(wanted.contains(file))).await?;
        let found = files.iter().map(|file| {
            all.remove_entry(file).ok_or_else(|| conflict(format_args!("the destination lacks '{file}'")))
        });
        found.collect()
    }

    /// Reads other files only if a delete file of the source is as new as an added file.
    async fn numbering(&mut self, added: &FileSet, removed: &FileSet) -> Result<Numbering> {
        let oldest = added.values().map(|file| file.numbers.sequence).min().unwrap_or(i64::MAX);
        let (mut present, mut in_source) = (FileSet::new(), FileSet::new());
        if self.source.1.iter().any(|listed| listed.content != 0 && listed.sequence_number >= oldest) {
            let adds_equality = added.values().any(|file| file.deletes_by_equality);
            let matters =
                |listed: &Listed| listed.content != 0 || adds_equality && listed.sequence_number >= oldest;
            let shared: HashSet<_> = self.source.1.iter().map(|listed| &listed.path).collect();
            let theirs: Vec<_> = self.source.1.iter().filter(|listed| matters(listed)).collect();
            let ours: Vec<_> = self
                .list
                .iter()
                .filter(|listed| matters(listed) || adds_equality && !shared.contains(&listed.path))
                .collect();
            (present, in_source) = (self.comparer.files(&ours).await?, self.comparer.files(&theirs).await?);
            present.retain(|file, _| !removed.contains_key(file));
        }
        number(added, &present, &in_source, self.table.last_sequence_number)
    }

    fn begin(&mut self, sequence_number: i64) {
        self.stamp = self.stamp.step(1);
        self.sequence_number = if self.table.format_version > 1 { sequence_number } else { 0 };
        self.list.retain(has_files);
    }

    /// Replaces the manifests of some files with copies in which those have this status, or are left out.
    fn rewrite(&mut self, files: &FileSet, status: Option<Status>) -> Result<()> {
        let (manifests, snapshot) = (manifests_of(files), self.stamp.number());
        self.list.retain(|listed| !manifests.contains_key(listed.path.as_str()));
        manifests.into_values().try_for_each(|listed| {
            self.copy(listed, &|file, numbers| match files.contains_key(file) {
                true => Some((status?, Numbers { snapshot, ..numbers })),
                false => Some((Status::Existing, numbers)),
            })
        })
    }

    /// Adds a copy of a manifest to the snapshot in the making, unless it has no entry.
    fn copy(&mut self, listed: &Listed, edit: &Edit<'_>) -> Result<()> {
        let path =
            format!("{}/{PREFIX}{}-m{}.avro", self.table.location, self.stamp.uuid(), self.written.len());
        let (sequence_number, added_snapshot_id) = (self.sequence_number, self.stamp.number());
        let mut copy =
            Listed { path, sequence_number, added_snapshot_id, first_row_id: None, ..listed.clone() };
        let file = self.comparer.manifests.get(listed)?.copy(listed, &mut copy, &self.stamp, edit)?;
        if copy.files != [0; 3] {
            self.comparer.manifests.add(&copy, &file)?;
            self.written.push((copy.path.clone(), file));
            self.list.insert(0, copy);
        }
        Ok(())
    }

    /// Makes it the current snapshot.
    fn commit(&mut self, step: &Operation, files: [&FileSet; 2]) -> Result<()> {
        let (snapshot_id, parent) = (self.stamp.number(), self.table.current_snapshot().cloned());
        let snapshot = Snapshot {
            snapshot_id,
            timestamp_ms: self.stamp.millis.max(self.table.last_updated_ms),
            manifest_list: format!(
                "{}/{PREFIX}snap-{snapshot_id}-1-{}.avro",
                self.table.location,
                self.stamp.uuid()
            ),
            parent_snapshot_id: self.table.current_snapshot_id,
            sequence_number: (self.table.format_version > 1).then_some(self.sequence_number),
            summary: summary(step, files, parent.as_ref(), self.source.0.current_snapshot_id),
            schema_id: Some(self.table.layout.current_schema_id),
            first_row_id: self.table.next_row_id,
            added_rows: self.table.next_row_id.map(|first| assign_row_ids(&mut self.list, first)),
            other: Map::new(),
        };
        let table = &mut self.table;
        self.written.push((
            snapshot.manifest_list.clone(),
            write_list(table.format_version, &snapshot, &self.list, &self.stamp)?,
        ));
        table.add_snapshot(snapshot.clone())?;
        table
            .set_ref(MAIN, table.refs.get(MAIN).cloned().unwrap_or(SnapshotRef::branch(0)).at(snapshot_id))?;
        table.log_current_snapshot(snapshot.timestamp_ms);
        if step.kind != OperationKind::Append {
            let is_compaction = step.kind == OperationKind::Compaction;
            table.record_rewrite(
                [parent.as_ref(), Some(&snapshot)],
                vec![snapshot_id],
                is_compaction,
                &self.stamp,
            );
        }
        Ok(())
    }
}

/// Gives ids from `first` on to the rows that have none. Returns their number.
fn assign_row_ids(list: &mut [Listed], first: i64) -> i64 {
    let mut rows = 0_i64;
    for listed in list.iter_mut().filter(|listed| listed.content == 0 && listed.first_row_id.is_none()) {
        listed.first_row_id = Some(first.saturating_add(rows));
        rows = rows.saturating_add(listed.rows[0]).saturating_add(listed.rows[1]);
    }
    rows
}

fn summary(
    step: &Operation,
    files @ [added, removed]: [&FileSet; 2],
    parent: Option<&Snapshot>,
    source: Option<i64>,
) -> BTreeMap<String, String> {
    let has = |files: &FileSet, is_data| files.values().any(|file| file.is_data == is_data);
    let operation = match step.kind {
        OperationKind::Compaction => "replace",
        _ if removed.is_empty() && !has(added, false) => "append",
        _ if !has(added, true) && !has(removed, false) => "delete",
        _ => "overwrite",
    };
    let carried =
        step.properties.iter().filter_map(|(key, value)| Some((key.as_str(), value.as_str()?.to_owned())));
    let mut summary: BTreeMap<_, _> = carried.collect();
    summary.extend([("operation", operation.to_owned()), (COMBINED, "true".to_owned())]);
    summary.extend(source.map(|id| ("braid.source-snapshot-id", id.to_string())));
    for ([added_key, removed_key, total_key], count) in COUNTS {
        let [added, removed] = files.map(|files| files.values().map(count).fold(0, i64::saturating_add));
        let changes =
            [(added_key, added), (removed_key, removed)].into_iter().filter(|(_, count)| *count != 0);
        summary.extend(changes.map(|(key, count)| (key, count.to_string())));
        let before = parent.map_or(Some(0), |parent| parent.count(total_key));
        let total = before.and_then(|total| total.checked_add_signed(added.checked_sub(removed)?));
        summary.extend(total.map(|total| (total_key, total.to_string())));
    }
    summary.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}
