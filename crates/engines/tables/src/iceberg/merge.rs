//! Merging two versions of a table. The source's is taken as it is if it continues the destination's. Otherwise its changes become
//! new snapshots of the destination, with copies of the manifests that change. No data file is read or written.

use std::collections::{BTreeMap, HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::{Entry, Result};
use futures::try_join;

use super::divergence::{Comparer, SideChanges};
use super::file_changes::{Files, Manifests};
use super::layout::Layout;
use super::manifest_list::Listed;
use super::metadata::Metadata;
use super::new_snapshots::{SnapshotWriter, has_files};
use super::table::TableMetadata;
use super::upkeep::{carry_over, named_refs};
use crate::error::conflict;
use crate::plan::{FileId, Isolation, MergeOptions, OperationKind, Partitions, Plan, added, merge_maps};
use crate::stamp::Stamp;

/// Maximum size of the manifests that one merge of a table reads, after decompression.
const MANIFEST_BYTES: usize = 512 << 20;

/// The properties with the isolation levels of a table's writers.
const ISOLATION_LEVELS: [&str; 3] =
    ["write.delete.isolation-level", "write.merge.isolation-level", "write.update.isolation-level"];

/// The result of a merge.
#[derive(Debug)]
pub struct Merged {
    /// The destination's next version.
    pub version: MergedVersion,
    /// Whether it has changes of both sides.
    pub is_combined: bool,
}

/// The version that the destination has after a merge.
#[derive(Debug)]
pub enum MergedVersion {
    /// Its own.
    Destination,
    /// That of the source.
    Source,
    /// A new one, with the manifests and the lists that it needs by their URIs.
    New(Metadata, Vec<(String, Vec<u8>)>),
}

/// What both sides did to a table. Arrays are in the order base, destination, source.
struct Comparison<'a> {
    tables: [&'a TableMetadata; 3],
    lists: [Vec<Listed>; 3],
    ours: SideChanges,
    theirs: SideChanges,
}

/// Merges the versions of the base, the destination and the source. `uri` is the file of the destination's.
///
/// # Errors
/// One for which [`is_in_files`](crate::is_in_files) holds gives the reason why it is not safe.
#[boxed]
pub async fn merge(
    files: &dyn Files,
    versions: [&Metadata; 3],
    uri: &str,
    options: MergeOptions,
    stamp: &Stamp,
) -> Result<Merged> {
    let one_sided = |version| Ok(Merged { version, is_combined: false });
    let tables @ [base, ours, theirs] = match versions {
        [Metadata::Table(base), Metadata::Table(ours), Metadata::Table(theirs)]
            if base.is_same_table(ours) && base.is_same_table(theirs) =>
        {
            [&**base, &**ours, &**theirs]
        }
        [Metadata::View(base), Metadata::View(ours), Metadata::View(theirs)]
            if ours.view_uuid == theirs.view_uuid =>
        {
            return one_sided(ours.merged(base, theirs, stamp)?);
        }
        [base, ours, _] if !differ(files, base, ours).await? => return one_sided(MergedVersion::Source),
        _ => return Err(conflict("one side replaced it with another table")),
    };
    if base == ours && theirs.descends_from(ours, uri) && theirs.check_follows(ours).is_ok() {
        return one_sided(MergedVersion::Source);
    }
    let needs_all_history = options.shares_changes == Some(true);
    let mut comparer =
        Comparer::new(Manifests::new(files, ours, MANIFEST_BYTES), [ours, theirs], needs_all_history);
    let comparison = Comparison::new(&mut comparer, tables).await?;
    let is_combined = comparison.changed() == [true, true];
    if is_combined {
        options.allow_combining()?;
    }
    check_features(tables, is_combined)?;
    let sides = [&comparison.ours.rows, &comparison.theirs.rows];
    let plan = Plan::new(sides, &comparer.known, options, ours.isolation())?;
    let is_combined = is_combined || plan.combines_after_all();
    let (mut table, written) = comparison.carry_rows(&plan, comparer, stamp).await?;
    carry_over(&mut table, tables, comparison.ours.rows.files.is_empty(), options)?;
    if table == *ours {
        return Ok(Merged { version: MergedVersion::Destination, is_combined });
    }
    table.check_follows(ours)?;
    table.finish(Some(uri), stamp);
    Ok(Merged { version: MergedVersion::New(Metadata::Table(Box::new(table)), written), is_combined })
}

/// Returns whether a version has other files or another definition than the base.
#[boxed]
pub async fn differ(files: &dyn Files, base: &Metadata, side: &Metadata) -> Result<bool> {
    match (base.table(), side.table()) {
        (Some(base), Some(side)) if base != side && base.is_same_table(side) => {
            let mut comparer =
                Comparer::new(Manifests::new(files, side, MANIFEST_BYTES), [side, base], false);
            Ok(Comparison::new(&mut comparer, [base, side, base]).await?.changed()[0])
        }
        _ => Ok(base != side),
    }
}

fn check_features([base, ours, theirs]: [&TableMetadata; 3], is_combined: bool) -> Result<()> {
    if is_combined && ours.format_version != theirs.format_version {
        return Err(conflict("the sides have different format versions: upgrade the table on both"));
    }
    if !ours.encryption_keys.is_empty() || !theirs.encryption_keys.is_empty() {
        return Err(conflict("a side encrypts it"));
    }
    let is_changed = |key: &&String| {
        !["schema", "partition-spec"].contains(&key.as_str())
            && base.other.get(*key) != theirs.other.get(*key)
    };
    let snapshots = [ours, theirs].into_iter().filter_map(TableMetadata::current_snapshot);
    let changed = base.other.keys().chain(theirs.other.keys()).filter(is_changed);
    changed.chain(snapshots.flat_map(|snapshot| snapshot.other.keys())).next().map_or(Ok(()), |key| {
        Err(conflict(format_args!("it uses '{key}', which this version of Braid does not know")))
    })
}

impl Metadata {
    /// Returns the attributes of its entry, with those that users set on the entries of the base, the destination and the source.
    pub fn merged_attributes(&self, entries: [&Entry; 3]) -> Result<BTreeMap<String, String>> {
        merge_maps(entries.map(|entry| self.attributes(Some(entry))).each_ref(), "attribute")
    }
}

impl TableMetadata {
    fn isolation(&self) -> Isolation {
        let is_snapshot =
            |key| self.properties.get(key).is_some_and(|level| level.eq_ignore_ascii_case("snapshot"));
        match ISOLATION_LEVELS.into_iter().all(is_snapshot) {
            true => Isolation::WriteSerializable,
            false => Isolation::Serializable,
        }
    }

    fn is_same_table(&self, other: &Self) -> bool {
        (&self.table_uuid, &self.location) == (&other.table_uuid, &other.location)
    }

    /// Returns whether commits have made it of the version in the file `uri`.
    fn descends_from(&self, older: &Self, uri: &str) -> bool {
        // The log of metadata files is short.
        self.metadata_log.iter().any(|logged| logged["metadata-file"] == uri)
            || self.current_snapshot_id != older.current_snapshot_id
                && self.snapshots.starts_with(&older.snapshots)
                && self.layout.extends(&older.layout)
    }

    /// Checks that it can be a branch's next version after `older`: that one's snapshot is an ancestor or has expired, snapshots
    /// keep their files, and no counter goes back.
    fn check_follows(&self, older: &Self) -> Result<()> {
        let counters = |table: &Self| {
            let ids =
                [table.format_version.into(), table.layout.last_column_id, table.layout.last_partition_id];
            ids.map(i64::from).into_iter().chain([table.last_sequence_number, table.next_row_id.unwrap_or(0)])
        };
        if counters(self).zip(counters(older)).any(|(new, old)| new < old) {
            return Err(conflict("it would give out ids a second time"));
        }
        let lists: HashMap<_, _> =
            self.snapshots.iter().map(|snapshot| (snapshot.snapshot_id, &snapshot.manifest_list)).collect();
        if older
            .snapshots
            .iter()
            .any(|old| lists.get(&old.snapshot_id).is_some_and(|list| **list != old.manifest_list))
        {
            return Err(conflict("one of its snapshots would have other files"));
        }
        let (history, old) = (self.history(), older.current_snapshot());
        // An expiry can cut the chain of parents. In format 1, some writers give each snapshot the number 0, and others none.
        let is_cut = |old_number: Option<i64>| {
            history.last().is_some_and(|oldest| {
                oldest.parent_snapshot_id.is_some()
                    && oldest.sequence_number.unwrap_or(0) >= old_number.unwrap_or(0)
            })
        };
        match old.filter(|old| !history.iter().any(|snapshot| snapshot.snapshot_id == old.snapshot_id)) {
            Some(old) if lists.contains_key(&old.snapshot_id) || !is_cut(old.sequence_number) => {
                Err(conflict(format_args!(
                    "its snapshot {} would not be an ancestor of the new one",
                    old.snapshot_id
                )))
            }
            _ => self.layout.check(self.format_version),
        }
    }
}

impl<'a> Comparison<'a> {
    async fn new(comparer: &mut Comparer<'_>, tables: [&'a TableMetadata; 3]) -> Result<Self> {
        let read = &comparer.manifests;
        let lists: [_; 3] =
            try_join!(read.list(tables[0]), read.list(tables[1]), read.list(tables[2]))?.into();
        let ours = comparer.changes((tables[0], &lists[0]), (tables[1], &lists[1])).await?;
        let theirs = comparer.changes((tables[0], &lists[0]), (tables[2], &lists[2])).await?;
        Ok(Self { tables, lists, ours, theirs })
    }

    fn changed(&self) -> [bool; 2] {
        let [base, ours, theirs] = self.tables;
        [(&self.ours, ours), (&self.theirs, theirs)].map(|(changes, table)| {
            !changes.rows.files.is_empty()
                || !table.layout.is_like(&base.layout)
                || (&table.properties, named_refs(table)) != (&base.properties, named_refs(base))
        })
    }

    /// Returns the destination with the source's changes of the definition and of the rows, and the files that this needs.
    async fn carry_rows(
        &self,
        plan: &Plan<'_>,
        mut comparer: Comparer<'_>,
        stamp: &Stamp,
    ) -> Result<(TableMetadata, Vec<(String, Vec<u8>)>)> {
        let [_, ours, theirs] = self.tables;
        let mut table = ours.clone();
        let restored = plan.restored_files();
        let brings_files = [
            added(&self.ours.rows.files).any(|file| !self.theirs.rows.files.contains_key(file)),
            added(&plan.result).any(|file| !restored.contains(file)),
        ];
        table.upgrade(ours.format_version.max(theirs.format_version))?;
        table.layout = Layout::merged(self.tables.map(|table| &table.layout), brings_files)?;
        table.properties = merge_maps(self.tables.map(|table| &table.properties), "property")?;
        if table.layout.schema()?.has_identifier() && plan.new_rows().iter().all(|files| !files.is_empty()) {
            return Err(conflict(
                "both sides added rows, which may have the same values in its identifier fields",
            ));
        }
        let is_in_source = |file: &FileId| {
            self.ours.rows.files.get(file) == Some(&-1) && !self.theirs.rows.files.contains_key(file)
        };
        let exists = |file: &FileId| comparer.retained.contains(file) || is_in_source(file);
        if let Some(file) = restored.first()
            && self.lists.iter().flatten().any(|listed| listed.content != 0 && has_files(listed))
        {
            return Err(conflict(format_args!(
                "the destination's compaction of '{file}' would have to be undone, and it has delete files"
            )));
        }
        if let Some(file) = restored.iter().find(|file| plan.result.contains_key(**file) && !exists(file)) {
            return Err(conflict(format_args!(
                "a compaction would have to be undone, and '{file}' has expired since"
            )));
        }
        let missing = plan.passing_files().into_iter().filter(|file| !exists(file)).collect();
        let steps = plan.steps(&missing);
        let is_own_past = ours.has_had(theirs.current_snapshot_id);
        if table.next_row_id.is_some() && !is_own_past {
            let files = steps.iter().flat_map(|step| &step.added);
            let rewritten =
                files.filter(|file| comparer.known[*file].is_data && !plan.is_appended(file)).collect();
            self.check_row_ids(&mut comparer, rewritten).await?;
        }
        let mut writer =
            SnapshotWriter::new(comparer, (table, self.lists[1].clone()), (theirs, &self.lists[2]), stamp);
        writer.write(&steps).await?;
        if self
            .theirs
            .rewrites
            .first()
            .is_some_and(|(_, last)| last.kind == OperationKind::Compaction && last.files().next().is_none())
        {
            writer.regroup().await?;
        }
        Ok(writer.finish())
    }

    /// In format 3, a rewritten file stores the ids that its rows have in the source. They must mean the same in the destination.
    async fn check_row_ids<'f>(
        &'f self,
        comparer: &mut Comparer<'_>,
        mut rewritten: HashSet<&'f FileId>,
    ) -> Result<()> {
        let refusal = |file: &str| {
            conflict(format_args!(
                "the source rewrote rows near '{file}' whose row ids mean other rows in the destination"
            ))
        };
        let compactions =
            self.theirs.rewrites.iter().filter(|(_, rewrite)| rewrite.kind == OperationKind::Compaction);
        let compacted: HashSet<_> = compactions.flat_map(|(_, rewrite)| &rewrite.added).collect();
        rewritten.retain(|file| !self.tables[1].has_had(Some(comparer.known[*file].numbers.snapshot)));
        for (before, rewrite) in &self.theirs.rewrites {
            if rewrite.added.iter().filter(|file| rewritten.remove(file)).count() == 0 {
                continue;
            }
            let [ours, theirs] = comparer.unshared_files(&self.lists[1], before).await?;
            let partitions = Partitions::of(rewrite.files(), &comparer.known);
            for (file, facts) in
                theirs.iter().filter(|(_, facts)| facts.is_data && partitions.overlaps(&facts.partition))
            {
                match (ours.get(file), compacted.get(file)) {
                    (Some(same), _) if same.numbers.first_row_id == facts.numbers.first_row_id => {}
                    (None, Some(file)) => drop(rewritten.insert(file)),
                    _ => return Err(refusal(file)),
                }
            }
        }
        rewritten.into_iter().min().map_or(Ok(()), |file| Err(refusal(file)))
    }
}
