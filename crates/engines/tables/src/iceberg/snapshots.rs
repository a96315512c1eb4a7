//! Changes to the snapshots of a table, and to its branches and tags.

use std::collections::BTreeSet;

use braid_types::Result;

use super::table::{LoggedSnapshot, MAIN, RefKind, Snapshot, SnapshotRef, TableMetadata};
use crate::error::{invalid, outdated};
use crate::stamp::Stamp;

impl TableMetadata {
    pub(crate) fn add_snapshot(&mut self, snapshot: Snapshot) -> Result<()> {
        let (id, list) = (snapshot.snapshot_id, &snapshot.manifest_list);
        if self.snapshot(id).is_ok() {
            return Err(invalid(format_args!("the table already has a snapshot {id}")));
        }
        if !self.owns(list) {
            return Err(invalid(format_args!("the manifest list '{list}' is not in '{}'", self.location)));
        }
        let (number, last) = (snapshot.sequence_number.unwrap_or(0), self.last_sequence_number);
        if self.format_version > 1 && number <= last && snapshot.parent_snapshot_id.is_some() {
            return Err(outdated(format_args!("the sequence number {number} is not above the last, {last}")));
        }
        if let Some(next) = self.next_row_id {
            let rows = snapshot.first_row_id.zip(snapshot.added_rows).filter(|(_, added)| *added >= 0);
            let (first, added) =
                rows.ok_or_else(|| invalid("a snapshot of format 3 needs 'first-row-id' and 'added-rows'"))?;
            if first < next {
                return Err(outdated(format_args!("the first row id {first} is below the next, {next}")));
            }
            self.next_row_id = Some(first.saturating_add(added));
        }
        self.last_sequence_number = last.max(number);
        self.snapshots.push(snapshot);
        Ok(())
    }

    pub(crate) fn set_ref(&mut self, name: &str, target: SnapshotRef) -> Result<()> {
        self.snapshot(target.snapshot_id)?;
        if name == MAIN {
            if target.kind != RefKind::Branch {
                return Err(invalid("'main' must be a branch"));
            }
            self.current_snapshot_id = Some(target.snapshot_id);
        }
        self.refs.insert(name.to_owned(), target);
        Ok(())
    }

    pub(crate) fn remove_ref(&mut self, name: &str) {
        self.refs.remove(name);
        self.current_snapshot_id.take_if(|_| name == MAIN);
    }

    /// Refuses a commit that removes the snapshot of a branch or a tag. Its writer did not know of that ref.
    pub(crate) fn check_refs(&self) -> Result<()> {
        match self.refs.iter().find(|(_, target)| self.snapshot(target.snapshot_id).is_err()) {
            Some((name, SnapshotRef { snapshot_id, .. })) => Err(outdated(format_args!(
                "snapshot {snapshot_id} cannot expire, because '{name}' points to it"
            ))),
            None => Ok(()),
        }
    }

    pub(crate) fn remove_snapshots(&mut self, ids: &BTreeSet<i64>) {
        let removed = self.snapshots.extract_if(.., |snapshot| ids.contains(&snapshot.snapshot_id));
        self.braid.expired_ms =
            self.braid.expired_ms.max(removed.map(|snapshot| snapshot.timestamp_ms).max());
        for files in [&mut self.statistics, &mut self.partition_statistics] {
            files.retain(|file| !ids.contains(&file.snapshot_id));
        }
        // With a gap, a query by time would find a snapshot that was no longer the current one.
        if let Some(last) = self.snapshot_log.iter().rposition(|logged| ids.contains(&logged.snapshot_id)) {
            self.snapshot_log.drain(..=last);
        }
    }

    /// Notes that the current snapshot became that at this time.
    pub(crate) fn log_current_snapshot(&mut self, millis: i64) {
        let timestamp_ms = self.snapshot_log.last().map_or(millis, |last| last.timestamp_ms.max(millis));
        self.snapshot_log
            .extend(self.current_snapshot_id.map(|snapshot_id| LoggedSnapshot { snapshot_id, timestamp_ms }));
    }

    /// Removes the snapshots that are older than the table's properties allow, if they state an age.
    pub(crate) fn expire_snapshots(&mut self, stamp: &Stamp) {
        let Some(age) = self.number("history.expire.max-snapshot-age-ms") else { return };
        if self.properties.get("gc.enabled").is_some_and(|value| value.eq_ignore_ascii_case("false")) {
            return;
        }
        let least = self.number("history.expire.min-snapshots-to-keep").unwrap_or(1);
        let is_older =
            |snapshot: &Snapshot, age: i64| snapshot.timestamp_ms < stamp.millis.saturating_sub(age);
        let mut expired: BTreeSet<_> = self
            .snapshots
            .iter()
            .filter(|snapshot| is_older(snapshot, age))
            .map(|snapshot| snapshot.snapshot_id)
            .collect();
        for target in self.refs.values() {
            expired.remove(&target.snapshot_id);
            if target.kind == RefKind::Branch && !expired.is_empty() {
                let least = target.min_snapshots_to_keep.map_or(least, i64::from);
                for (count, snapshot) in (0..).zip(self.ancestors(Some(target.snapshot_id))) {
                    if count < least || !is_older(snapshot, target.max_snapshot_age_ms.unwrap_or(age)) {
                        expired.remove(&snapshot.snapshot_id);
                    }
                }
            }
        }
        self.remove_snapshots(&expired);
    }
}
