//! Combining two versions of a table.
//!
//! Versions of one [lineage](super::table::Notes::lineage) are the same rows plus a set of appended files. So they are merged as
//! sets: the destination gets the files that the source added since the base, and loses those that a revert took from it. The
//! result is one new snapshot, with copies of the manifests that change. No data file is read or written.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use futures::try_join;
use serde_json::Map;

use super::file_changes::{Files, Manifests, unshared};
use super::layout::Layout;
use super::manifest_list::{Listed, write_list};
use super::metadata::Metadata;
use super::table::{COMBINED, MAIN, Snapshot, SnapshotRef, TableMetadata};
use crate::error::conflict;
use crate::stamp::Stamp;

/// Maximum size of the manifests that one merge of a table reads, after decompression.
const MANIFEST_BYTES: usize = 512 << 20;

/// The result of a merge.
#[derive(Debug)]
pub struct Combined {
    /// The destination's next version.
    pub metadata: Metadata,
    /// The new manifests and the list that it needs, by their URIs.
    pub files: Vec<(String, Vec<u8>)>,
}

/// A snapshot in the making.
struct Draft<'a> {
    stamp: &'a Stamp,
    folder: String,
    sequence_number: i64,
    manifests: Vec<Listed>,
    files: Vec<(String, Vec<u8>)>,
    /// The numbers of files, rows and bytes.
    added: [i64; 3],
    removed: [i64; 3],
}

/// Combines the versions of the base, the destination and the source. `uri` is the file of the destination's. Returns `None` if
/// that has everything.
///
/// # Errors
/// [`Code::MergeConflict`](braid_types::Code::MergeConflict) with the reason, if it is not safe.
#[boxed]
pub async fn combine(
    files: &dyn Files,
    versions: [&Metadata; 3],
    uri: &str,
    stamp: &Stamp,
) -> Result<Option<Combined>> {
    let [Some(base), Some(ours), Some(theirs)] = versions.map(Metadata::table) else {
        return Err(conflict("both sides changed a view"));
    };
    check(base, ours, theirs)?;
    let mut table = ours.clone();
    table.layout = Layout::merged(&base.layout, &ours.layout, &theirs.layout)?.clone();
    table.properties = merge_properties(&base.properties, &ours.properties, &theirs.properties)?;
    let mut written = Vec::new();
    if theirs.current_snapshot_id != base.current_snapshot_id {
        let draft = Draft::new(ours, stamp)
            .fill(Manifests::new(files, ours, MANIFEST_BYTES), [base, ours, theirs])
            .await?;
        if !draft.files.is_empty() {
            written = draft.add_to(&mut table, theirs.current_snapshot_id)?;
        }
    }
    if table == *ours {
        return Ok(None);
    }
    table.finish(Some(uri), stamp);
    Ok(Some(Combined { metadata: Metadata::Table(Box::new(table)), files: written }))
}

fn check(base: &TableMetadata, ours: &TableMetadata, theirs: &TableMetadata) -> Result<()> {
    for (side, table) in [("the destination", ours), ("the source", theirs)] {
        let reason = if (&table.table_uuid, &table.location) != (&base.table_uuid, &base.location) {
            "replaced it with another table"
        } else if table.format_version != base.format_version {
            "changed its format version"
        } else if table.braid != base.braid {
            "deleted, overwrote, rewrote or rolled back rows"
        } else if !table.encryption_keys.is_empty() {
            "encrypts it"
        } else {
            continue;
        };
        return Err(conflict(format_args!("{side} {reason}")));
    }
    // Main is among the refs only once there is a snapshot, and its rules of retention count.
    let refs = |table: &TableMetadata| {
        let mut refs = table.refs.clone();
        refs.entry(MAIN.to_owned()).or_insert_with(|| SnapshotRef::branch(0)).snapshot_id = 0;
        refs
    };
    if refs(theirs) != refs(base) && refs(theirs) != refs(ours) {
        return Err(conflict("the source changed a branch or a tag within it"));
    }
    let is_changed = |key: &&String| {
        !["schema", "partition-spec"].contains(&key.as_str())
            && base.other.get(*key) != theirs.other.get(*key)
    };
    let snapshots = [ours, theirs].into_iter().filter_map(TableMetadata::current_snapshot);
    let mut unknown = base
        .other
        .keys()
        .chain(theirs.other.keys())
        .filter(is_changed)
        .chain(snapshots.flat_map(|snapshot| snapshot.other.keys()));
    unknown.next().map_or(Ok(()), |key| {
        Err(conflict(format_args!("it uses '{key}', which this version of Braid does not know")))
    })
}

type Properties = BTreeMap<String, String>;

fn merge_properties(base: &Properties, ours: &Properties, theirs: &Properties) -> Result<Properties> {
    let mut merged = Properties::new();
    for key in [base, ours, theirs].into_iter().flat_map(Properties::keys).collect::<BTreeSet<_>>() {
        let value = match (base.get(key), ours.get(key), theirs.get(key)) {
            (base, ours, theirs) if theirs == base || theirs == ours => ours,
            (base, ours, theirs) if ours == base => theirs,
            _ => return Err(conflict(format_args!("both sides changed its property '{key}'"))),
        };
        merged.extend(value.map(|value| (key.clone(), value.clone())));
    }
    Ok(merged)
}

impl<'a> Draft<'a> {
    fn new(table: &TableMetadata, stamp: &'a Stamp) -> Self {
        let sequence_number =
            if table.format_version > 1 { table.last_sequence_number.saturating_add(1) } else { 0 };
        let (manifests, files, added, removed) = Default::default();
        Self {
            stamp,
            folder: format!("{}/metadata/", table.location),
            sequence_number,
            manifests,
            files,
            added,
            removed,
        }
    }

    async fn fill(
        mut self,
        mut read: Manifests<'_>,
        [base, ours, theirs]: [&TableMetadata; 3],
    ) -> Result<Self> {
        let (base, ours, theirs) = try_join!(read.list(base), read.list(ours), read.list(theirs))?;
        let (theirs_did, ours_did) = (read.changes(&base, &theirs).await?, read.changes(&base, &ours).await?);
        let (added, removed) = (&theirs_did.added - &ours_did.added, &theirs_did.removed - &ours_did.removed);
        for listed in unshared(&theirs, &base) {
            if count(&read, listed, &added, &mut self.added)? {
                let (sequence_number, added_snapshot_id) = (self.sequence_number, self.stamp.number());
                let mut copy = Listed {
                    sequence_number,
                    min_sequence_number: sequence_number,
                    added_snapshot_id,
                    first_row_id: None,
                    ..listed.clone()
                };
                let file = read.get(listed).with_added(&added, &mut copy, self.stamp)?;
                self.add_manifest(copy, file);
            }
        }
        // A manifest that the source has holds nothing that the source removed.
        let searched = if removed.is_empty() { Vec::new() } else { unshared(&ours, &theirs) };
        read.load(&searched).await?;
        let searched: HashSet<_> = searched.iter().map(|listed| &listed.path).collect();
        for listed in &ours {
            let mut copy = listed.clone();
            if searched.contains(&listed.path) && count(&read, listed, &removed, &mut self.removed)? {
                let file = read.get(listed).without(&removed, &mut copy, self.stamp)?;
                self.add_manifest(copy, file);
            } else {
                self.manifests.push(copy);
            }
        }
        Ok(self)
    }

    fn add_manifest(&mut self, listed: Listed, file: Vec<u8>) {
        let path = format!("{}{}-m{}.avro", self.folder, self.stamp.uuid(), self.files.len());
        self.files.push((path.clone(), file));
        self.manifests.push(Listed { path, ..listed });
    }

    /// Makes it the current snapshot. Returns the files to write.
    fn add_to(mut self, table: &mut TableMetadata, source: Option<i64>) -> Result<Vec<(String, Vec<u8>)>> {
        let emptied: HashSet<_> = self
            .manifests
            .extract_if(.., |listed| listed.files == [0; 3])
            .map(|listed| listed.path)
            .collect();
        self.files.retain(|(path, _)| !emptied.contains(path));
        let snapshot_id = self.stamp.number();
        let snapshot = Snapshot {
            snapshot_id,
            timestamp_ms: self.stamp.millis.max(table.last_updated_ms),
            manifest_list: format!("{}snap-{snapshot_id}-1-{}.avro", self.folder, self.stamp.uuid()),
            parent_snapshot_id: table.current_snapshot_id,
            sequence_number: (table.format_version > 1).then_some(self.sequence_number),
            summary: self.summary(table.current_snapshot(), source),
            schema_id: Some(table.layout.current_schema_id),
            first_row_id: table.next_row_id,
            added_rows: table.next_row_id.map(|first| self.assign_row_ids(first)),
            other: Map::new(),
        };
        let list = write_list(table.format_version, &snapshot, &self.manifests, self.stamp)?;
        self.files.push((snapshot.manifest_list.clone(), list));
        let (millis, mut main) =
            (snapshot.timestamp_ms, table.refs.get(MAIN).cloned().unwrap_or(SnapshotRef::branch(0)));
        main.snapshot_id = snapshot_id;
        table.add_snapshot(snapshot)?;
        table.set_ref(MAIN, main)?;
        table.log_current_snapshot(millis);
        Ok(self.files)
    }

    /// Gives ids from `first` on to the rows that have none. Returns their number.
    fn assign_row_ids(&mut self, first: i64) -> i64 {
        let mut rows = 0_i64;
        for listed in
            self.manifests.iter_mut().filter(|listed| listed.content == 0 && listed.first_row_id.is_none())
        {
            listed.first_row_id = Some(first.saturating_add(rows));
            rows = rows.saturating_add(listed.rows[0]).saturating_add(listed.rows[1]);
        }
        rows
    }

    fn summary(&self, parent: Option<&Snapshot>, source: Option<i64>) -> BTreeMap<String, String> {
        let operation = match (self.added[0], self.removed[0]) {
            (_, 0) => "append",
            (0, _) => "delete",
            _ => "overwrite",
        };
        let mut summary =
            BTreeMap::from([("operation", operation.to_owned()), (COMBINED, "true".to_owned())]);
        summary.extend(source.map(|id| ("braid.source-snapshot-id", id.to_string())));
        let total = |key| parent.map_or(Some(0), |parent| parent.count(key));
        let keys = [
            ("added-data-files", "deleted-data-files", "total-data-files"),
            ("added-records", "deleted-records", "total-records"),
            ("added-files-size", "removed-files-size", "total-files-size"),
        ];
        for ((added_key, removed_key, total_key), (added, removed)) in
            keys.into_iter().zip(self.added.into_iter().zip(self.removed))
        {
            let changes =
                [(added_key, added), (removed_key, removed)].into_iter().filter(|(_, count)| *count != 0);
            summary.extend(changes.map(|(key, count)| (key, count.to_string())));
            let total =
                total(total_key).and_then(|total| total.checked_add_signed(added.checked_sub(removed)?));
            summary.extend(total.map(|total| (total_key, total.to_string())));
        }
        for key in ["total-delete-files", "total-position-deletes", "total-equality-deletes"] {
            summary.extend(total(key).map(|total| (key, total.to_string())));
        }
        summary.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
    }
}

/// Adds the files of a manifest that are among `paths` to the totals. Returns whether there are any.
fn count(
    read: &Manifests<'_>,
    listed: &Listed,
    paths: &HashSet<String>,
    totals: &mut [i64; 3],
) -> Result<bool> {
    let before = totals[0];
    for file in read.get(listed).files() {
        let file = file?;
        if paths.contains(file.path) {
            *totals =
                [totals[0] + 1, totals[1].saturating_add(file.rows), totals[2].saturating_add(file.bytes)];
        }
    }
    Ok(totals[0] > before)
}
