//! What a merge carries over beside rows: branches and tags, staged snapshots, statistics, and the expiry of snapshots.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_types::Result;

use super::table::{MAIN, Snapshot, SnapshotRef, Statistics, TableMetadata};
use crate::error::conflict;
use crate::plan::{MergeOptions, merge_maps};

/// The key in the summary of a snapshot that is a copy from another branch's history.
pub(super) const COPIED: &str = "braid.copied";

/// Returns the refs of a table. Of `main`, only the rules of retention count.
pub(super) fn named_refs(table: &TableMetadata) -> BTreeMap<String, SnapshotRef> {
    let mut refs = table.refs.clone();
    refs.entry(MAIN.to_owned()).or_insert_with(|| SnapshotRef::branch(0)).snapshot_id = 0;
    refs
}

fn ids<'a>(snapshots: impl IntoIterator<Item = &'a Snapshot>) -> HashSet<i64> {
    snapshots.into_iter().map(|snapshot| snapshot.snapshot_id).collect()
}

/// Completes the merged `table`. `has_source_files` says that its current snapshot has the same files as the source's.
pub(super) fn carry_over(
    table: &mut TableMetadata,
    sides @ [base, ours, theirs]: [&TableMetadata; 3],
    has_source_files: bool,
    options: MergeOptions,
) -> Result<()> {
    let mut refs = merge_maps(sides.map(named_refs).each_ref(), "branch or tag")?;
    let main = refs.remove(MAIN).zip(table.current_snapshot_id);
    let twin = table.current_snapshot_id.filter(|_| has_source_files);
    for (name, target) in &mut refs {
        target.snapshot_id =
            table.adopt(theirs, target.snapshot_id, twin, &format!("the branch or tag '{name}'"))?;
    }
    refs.extend(main.map(|(main, snapshot_id)| (MAIN.to_owned(), main.at(snapshot_id))));
    table.refs = refs;
    for id in staged(sides) {
        table.adopt(theirs, id, None, "a staged snapshot")?;
    }
    table.statistics = table.merged_statistics(theirs, sides.map(|side| &side.statistics[..]), twin)?;
    table.partition_statistics =
        table.merged_statistics(theirs, sides.map(|side| &side.partition_statistics[..]), twin)?;
    if options.is_undoing {
        return Ok(());
    }
    let mut expired = expired(base, theirs);
    expired.retain(|id| Some(*id) != table.current_snapshot_id);
    if let Some((name, _)) = table.refs.iter().find(|(_, target)| expired.contains(&target.snapshot_id)) {
        return Err(conflict(format_args!(
            "the source expired the snapshot of the destination's branch or tag '{name}'"
        )));
    }
    table.remove_snapshots(&expired);
    if theirs.braid.expired_ms > base.braid.expired_ms {
        table.braid.expired_ms = ours.braid.expired_ms.max(theirs.braid.expired_ms);
    }
    Ok(())
}

/// Returns the snapshots that the source has added without ever making them current.
fn staged([base, ours, theirs]: [&TableMetadata; 3]) -> Vec<i64> {
    let mut others = ids(base.snapshots.iter().chain(theirs.history()));
    others.extend(theirs.snapshot_log.iter().map(|logged| logged.snapshot_id));
    // An expiry in the middle of a history cuts off older snapshots too.
    let expired_ms = ours.braid.expired_ms.max(theirs.braid.expired_ms);
    let is_recent = |snapshot: &Snapshot| {
        Some(snapshot.timestamp_ms) > expired_ms && !snapshot.summary.contains_key(COPIED)
    };
    let staged = theirs
        .snapshots
        .iter()
        .filter(|snapshot| is_recent(snapshot) || snapshot.summary.contains_key("wap.id"));
    staged.map(|snapshot| snapshot.snapshot_id).filter(|id| !others.contains(id)).collect()
}

/// Returns the base's snapshots that the source has expired. It also lacks those that it never had, since a merge into it gave
/// it only their rows.
fn expired(base: &TableMetadata, theirs: &TableMetadata) -> BTreeSet<i64> {
    let own = theirs.history().into_iter().take_while(|snapshot| !snapshot.summary.contains_key(COPIED));
    let had: HashSet<_> = own
        .flat_map(|snapshot| snapshot.parent_snapshot_id.into_iter().chain([snapshot.snapshot_id]))
        .collect();
    let (kept, ancestors) = (ids(&theirs.snapshots), ids(base.history()));
    let copies = ids(theirs
        .snapshots
        .iter()
        .chain(&base.snapshots)
        .filter(|snapshot| snapshot.summary.contains_key(COPIED)));
    let fork = base
        .snapshots
        .iter()
        .rposition(|snapshot| had.contains(&snapshot.snapshot_id) && !copies.contains(&snapshot.snapshot_id));
    // Without a common snapshot, only the time of the source's newest expired one tells.
    let expired_ms = theirs.braid.expired_ms.filter(|_| theirs.braid.expired_ms > base.braid.expired_ms);
    let is_expired = |(index, snapshot): &(usize, &Snapshot)| {
        let goes_by_time = fork.is_none() || !ancestors.contains(&snapshot.snapshot_id);
        Some(*index) <= fork || goes_by_time && Some(snapshot.timestamp_ms) <= expired_ms
    };
    let found = base.snapshots.iter().enumerate().filter(is_expired);
    found.map(|(_, snapshot)| snapshot.snapshot_id).filter(|id| !kept.contains(id)).collect()
}

impl TableMetadata {
    /// Returns whether a snapshot was made in its own history, as far as it still knows.
    pub(super) fn has_had(&self, id: Option<i64>) -> bool {
        let mut own = self.snapshots.iter().filter(|snapshot| !snapshot.summary.contains_key(COPIED));
        id.is_none()
            || own.any(|snapshot| Some(snapshot.snapshot_id) == id || snapshot.parent_snapshot_id == id)
    }

    /// Gives it a snapshot of the source, outside of its history. Returns the id that this has here. `twin` has the same files as
    /// the source's current snapshot.
    fn adopt(&mut self, theirs: &Self, id: i64, twin: Option<i64>, what: &str) -> Result<i64> {
        if self.snapshot(id).is_ok() {
            return Ok(id);
        }
        if self.next_row_id.is_some() {
            return twin.filter(|_| theirs.current_snapshot_id == Some(id)).ok_or_else(|| {
                conflict(format_args!(
                    "the source has {what} with row ids that mean other rows in the destination"
                ))
            });
        }
        let mut copy = theirs.snapshot(id)?.clone();
        self.layout.include(&theirs.layout)?;
        let schema = theirs.layout.schemas.iter().find(|schema| Some(schema.schema_id) == copy.schema_id);
        copy.schema_id = schema.map(|schema| self.layout.add_schema(schema));
        copy.sequence_number = copy
            .sequence_number
            .map(|own| own.max(self.last_sequence_number.saturating_add(1)))
            .filter(|_| self.format_version > 1);
        copy.summary.entry("operation".to_owned()).or_insert_with(|| "overwrite".to_owned());
        copy.summary.insert(COPIED.to_owned(), "true".to_owned());
        self.add_snapshot(copy).map(|()| id)
    }

    fn merged_statistics(
        &mut self,
        source: &Self,
        [base, ours, theirs]: [&[Statistics]; 3],
        twin: Option<i64>,
    ) -> Result<Vec<Statistics>> {
        let mut merged = ours.to_vec();
        merged.retain(|file| {
            theirs.contains(file) || !base.contains(file) || source.snapshot(file.snapshot_id).is_err()
        });
        for file in
            theirs.iter().filter(|file| !base.contains(file) && source.snapshot(file.snapshot_id).is_ok())
        {
            let mut file = file.clone();
            file.snapshot_id = self.adopt(source, file.snapshot_id, twin, "statistics of a snapshot")?;
            if !merged.contains(&file) {
                merged.retain(|other| other.snapshot_id != file.snapshot_id);
                merged.push(file);
            }
        }
        Ok(merged)
    }
}
