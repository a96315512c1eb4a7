//! The updates of a commit, and what they do to a table.

use std::collections::{BTreeMap, BTreeSet};

use braid_types::Result;
use serde::Deserialize;
use serde_json::Value;

use super::layout::{PartitionSpec, SortOrder};
use super::schema::Schema;
use super::table::{
    PATH_PROPERTIES, Snapshot, SnapshotRef, Statistics, TableMetadata, check_format, is_within,
};
use super::view::ViewVersion;
use crate::error::invalid;
use crate::stamp::Stamp;

#[derive(Debug, Clone, Deserialize)]
#[serde(tag = "action", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
pub(crate) enum Update {
    AssignUuid {
        uuid: String,
    },
    UpgradeFormatVersion {
        format_version: u8,
    },
    SetLocation {
        location: String,
    },
    SetProperties {
        updates: BTreeMap<String, String>,
    },
    RemoveProperties {
        removals: BTreeSet<String>,
    },
    AddSchema {
        schema: Schema,
        last_column_id: Option<i32>,
    },
    SetCurrentSchema {
        schema_id: i32,
    },
    RemoveSchemas {
        schema_ids: BTreeSet<i32>,
    },
    AddSpec {
        spec: PartitionSpec,
    },
    SetDefaultSpec {
        spec_id: i32,
    },
    RemovePartitionSpecs {
        spec_ids: BTreeSet<i32>,
    },
    AddSortOrder {
        sort_order: SortOrder,
    },
    SetDefaultSortOrder {
        sort_order_id: i32,
    },
    AddSnapshot {
        snapshot: Snapshot,
    },
    RemoveSnapshots {
        snapshot_ids: BTreeSet<i64>,
    },
    SetSnapshotRef {
        ref_name: String,
        #[serde(flatten)]
        target: SnapshotRef,
    },
    RemoveSnapshotRef {
        ref_name: String,
    },
    SetStatistics {
        statistics: Statistics,
    },
    RemoveStatistics {
        snapshot_id: i64,
    },
    SetPartitionStatistics {
        partition_statistics: Statistics,
    },
    RemovePartitionStatistics {
        snapshot_id: i64,
    },
    AddEncryptionKey {
        encryption_key: Value,
    },
    RemoveEncryptionKey {
        key_id: String,
    },
    AddViewVersion {
        view_version: ViewVersion,
    },
    SetCurrentViewVersion {
        view_version_id: i32,
    },
}

/// The ids of what a commit has added last.
#[derive(Default)]
struct Added {
    schema: Option<i32>,
    spec: Option<i32>,
    order: Option<i32>,
}

/// Returns an id of an update, in which -1 stands for the one that was added last.
pub(crate) fn or_added(id: i32, added: Option<i32>) -> Result<i32> {
    if id == -1 {
        added.ok_or_else(|| invalid("the id -1 is used before anything was added"))
    } else {
        Ok(id)
    }
}

pub(crate) fn assign_uuid(current: &mut String, uuid: &str) -> Result<()> {
    let is_uuid =
        uuid.split('-').map(|part| hex::decode(part).map_or(0, |bytes| bytes.len())).eq([4, 2, 2, 2, 6]);
    if !is_uuid || !(current.is_empty() || current.eq_ignore_ascii_case(uuid)) {
        return Err(invalid(format_args!("'{uuid}' is not a UUID, or another one is assigned already")));
    }
    uuid.clone_into(current);
    Ok(())
}

impl TableMetadata {
    /// Returns the table after these updates.
    pub(crate) fn updated(&self, updates: &[Update], stamp: &Stamp) -> Result<Self> {
        let (mut table, mut added) = (self.clone(), Added::default());
        for update in updates {
            table.apply(update.clone(), &mut added)?;
        }
        if updates.iter().any(|update| matches!(update, Update::RemoveSnapshots { .. })) {
            table.check_refs()?;
        }
        if table.layout != self.layout || self.layout.schemas.is_empty() {
            table.layout.check(table.format_version)?;
        }
        if table.current_snapshot_id != self.current_snapshot_id {
            let new = table.current_snapshot().filter(|current| self.snapshot(current.snapshot_id).is_err());
            table.log_current_snapshot(new.map_or(stamp.millis, |new| new.timestamp_ms));
            table.record_commit(self.current_snapshot(), stamp);
        }
        Ok(table)
    }

    fn apply(&mut self, update: Update, added: &mut Added) -> Result<()> {
        let layout = &mut self.layout;
        match update {
            Update::AssignUuid { uuid } => assign_uuid(&mut self.table_uuid, &uuid)?,
            Update::UpgradeFormatVersion { format_version } => self.upgrade(format_version)?,
            Update::SetLocation { location } => self.check_location(&location)?,
            Update::SetProperties { updates } => self.set_properties(updates)?,
            Update::RemoveProperties { removals } => self.properties.retain(|key, _| !removals.contains(key)),
            Update::AddSchema { schema, last_column_id } => {
                schema.check(3)?;
                added.schema = Some(layout.add_schema(&schema));
                layout.last_column_id = layout.last_column_id.max(last_column_id.unwrap_or(0));
            }
            Update::SetCurrentSchema { schema_id } => {
                layout.current_schema_id = or_added(schema_id, added.schema)?;
            }
            Update::RemoveSchemas { schema_ids } => {
                layout.schemas.retain(|schema| !schema_ids.contains(&schema.schema_id));
            }
            Update::AddSpec { spec } => added.spec = Some(layout.add_spec(&spec)),
            Update::SetDefaultSpec { spec_id } => layout.default_spec_id = or_added(spec_id, added.spec)?,
            Update::RemovePartitionSpecs { spec_ids } => {
                layout.partition_specs.retain(|spec| !spec_ids.contains(&spec.spec_id));
            }
            Update::AddSortOrder { sort_order } => added.order = Some(layout.add_order(&sort_order)),
            Update::SetDefaultSortOrder { sort_order_id } => {
                layout.default_sort_order_id = or_added(sort_order_id, added.order)?;
            }
            Update::AddSnapshot { snapshot } => self.add_snapshot(snapshot)?,
            Update::RemoveSnapshots { snapshot_ids } => self.remove_snapshots(&snapshot_ids),
            Update::SetSnapshotRef { ref_name, target } => self.set_ref(&ref_name, target)?,
            Update::RemoveSnapshotRef { ref_name } => self.remove_ref(&ref_name),
            Update::SetStatistics { statistics } => {
                replace(&mut self.statistics, statistics.snapshot_id, Some(statistics));
            }
            Update::RemoveStatistics { snapshot_id } => replace(&mut self.statistics, snapshot_id, None),
            Update::SetPartitionStatistics { partition_statistics: file } => {
                replace(&mut self.partition_statistics, file.snapshot_id, Some(file));
            }
            Update::RemovePartitionStatistics { snapshot_id } => {
                replace(&mut self.partition_statistics, snapshot_id, None);
            }
            Update::AddEncryptionKey { encryption_key } => {
                self.encryption_keys.retain(|key| key["key-id"] != encryption_key["key-id"]);
                self.encryption_keys.push(encryption_key);
            }
            Update::RemoveEncryptionKey { key_id } => {
                self.encryption_keys.retain(|key| key["key-id"] != key_id);
            }
            Update::AddViewVersion { .. } | Update::SetCurrentViewVersion { .. } => {
                return Err(invalid("a table has no versions of a view"));
            }
        }
        Ok(())
    }

    pub(crate) fn upgrade(&mut self, version: u8) -> Result<()> {
        check_format(version)?;
        if version < self.format_version {
            return Err(invalid(format_args!(
                "a table cannot go back from format {} to {version}",
                self.format_version
            )));
        }
        self.format_version = version;
        self.next_row_id = self.next_row_id.or((version >= 3).then_some(0));
        Ok(())
    }

    pub(crate) fn check_location(&self, location: &str) -> Result<()> {
        match location.trim_end_matches('/') == self.location {
            true => Ok(()),
            false => Err(invalid(format_args!(
                "the catalog chooses the location of a table, so it cannot be '{location}'"
            ))),
        }
    }

    pub(crate) fn set_properties(&mut self, properties: BTreeMap<String, String>) -> Result<()> {
        for key in PATH_PROPERTIES {
            if properties.get(key).is_some_and(|path| !is_within(&format!("{path}/"), &self.location)) {
                return Err(invalid(format_args!("'{key}' must be within the table's location")));
            }
        }
        self.properties.extend(properties);
        Ok(())
    }
}

fn replace(files: &mut Vec<Statistics>, snapshot_id: i64, file: Option<Statistics>) {
    files.retain(|file| file.snapshot_id != snapshot_id);
    files.extend(file);
}
