//! Merging the schemas, the properties and the protocols of a table.

use std::collections::BTreeMap;

use braid_types::Result;
use serde_json::{Value, json};

use super::features::{HAS_DROPPED_COLUMNS, PROTECTED_BEFORE, TYPE_CHANGES};
use super::protocol;
use super::state::Definition;
use crate::error::conflict;
use crate::plan::{Isolation, merge_maps, three_way};

pub(super) const MAPPING_MODE: &str = "delta.columnMapping.mode";
const MAX_COLUMN_ID: &str = "delta.columnMapping.maxColumnId";
pub(super) const COLUMN_ID: &str = "delta.columnMapping.id";
const PHYSICAL_NAME: &str = "delta.columnMapping.physicalName";
const HIGH_WATER_MARK: &str = "delta.identity.highWaterMark";

/// The properties that say since when a log has in-commit timestamps. They belong to one log.
pub(super) const TIMESTAMPS_SINCE: [&str; 2] =
    ["delta.inCommitTimestampEnablementVersion", "delta.inCommitTimestampEnablementTimestamp"];

/// The properties that a merge does not take from the source.
const OF_ONE_LOG: [&str; 3] = [TIMESTAMPS_SINCE[0], TIMESTAMPS_SINCE[1], PROTECTED_BEFORE];

/// The properties that name the isolation level. Spark accepts only `Serializable` for the first.
const ISOLATION_LEVELS: [&str; 2] = ["delta.isolationLevel", "braid.isolationLevel"];

/// What a side brings to a merge.
#[derive(Debug, Clone, Copy)]
pub(super) struct NewFiles {
    /// Whether they have rows that the other side has not seen. Those of a compaction have none.
    pub(super) have_new_rows: bool,
    pub(super) have_vectors: bool,
}

/// The parts of the metadata that are merged as a whole, with their names in errors.
const PARTS: [(&str, &str); 3] =
    [("partitionColumns", "partitioning"), ("name", "name"), ("description", "description")];

pub(super) fn fields(kind: &Value) -> &[Value] {
    kind["fields"].as_array().map_or(&[], Vec::as_slice)
}

/// Returns the name that a column has in data files.
pub(super) fn physical_name(field: &Value) -> &str {
    field["metadata"][PHYSICAL_NAME].as_str().or(field["name"].as_str()).unwrap_or_default()
}

/// Returns the rules that each value of a column must follow.
fn rules(field: &Value) -> [&Value; 3] {
    ["delta.invariants", "delta.generationExpression", "delta.identity.step"]
        .map(|key| &field["metadata"][key])
}

/// Returns whether all values that were written with the type `old` are valid and visible with the type `new`. `widenings` are the
/// recorded changes of the column's type. Rules and nulls matter only for new rows, since the others were checked.
fn reads(new: &Value, old: &Value, widenings: &Value, is_checked: bool) -> bool {
    let allows_nulls =
        |new: &Value, old: &Value, key: &str| is_checked || new[key] == true || old[key] != true;
    let reads_part = |key: &str| reads(&new[key], &old[key], widenings, is_checked);
    match new["type"].as_str().filter(|_| new["type"] == old["type"]) {
        Some("struct") => {
            let mut older: BTreeMap<_, _> =
                fields(old).iter().map(|field| (physical_name(field), field)).collect();
            let is_read = |new: &Value| match older.remove(physical_name(new)) {
                Some(old) => {
                    reads(&new["type"], &old["type"], &new["metadata"][TYPE_CHANGES], is_checked)
                        && allows_nulls(new, old, "nullable")
                        && (is_checked || rules(new) == rules(old))
                }
                None => new["nullable"] == true && rules(new) == [&Value::Null; 3],
            };
            fields(new).iter().all(is_read) && older.is_empty()
        }
        Some("array") => reads_part("elementType") && allows_nulls(new, old, "containsNull"),
        Some("map") => {
            (new["keyType"] == old["keyType"] || old["keyType"].is_string() && reads_part("keyType"))
                && reads_part("valueType")
                && allows_nulls(new, old, "valueContainsNull")
        }
        _ => is_widened(new, old, widenings),
    }
}

/// Returns whether two types are equal, or a chain of recorded changes leads from `old` to `new`.
fn is_widened(new: &Value, old: &Value, widenings: &Value) -> bool {
    let mut reached = vec![old];
    for change in widenings.as_array().into_iter().flatten() {
        if reached.contains(&&change["fromType"]) {
            reached.push(&change["toType"]);
        }
    }
    reached.contains(&new)
}

/// Returns the physical names of the columns at any depth, by their ids.
fn column_ids(schema: &Value) -> BTreeMap<u64, &str> {
    let (mut ids, mut types) = (BTreeMap::new(), vec![schema]);
    while let Some(kind) = types.pop() {
        types.extend(["elementType", "keyType", "valueType"].into_iter().filter_map(|key| kind.get(key)));
        for field in fields(kind) {
            ids.extend(field["metadata"][COLUMN_ID].as_u64().map(|id| (id, physical_name(field))));
            types.push(&field["type"]);
        }
    }
    ids
}

/// Keeps the identity columns of `schema` from giving out values again that those of `ours` have.
fn keep_high_water_marks(schema: &mut Value, ours: &Value) {
    let marked =
        fields(ours).iter().filter_map(|field| Some((field, field["metadata"][HIGH_WATER_MARK].as_i64()?)));
    for (old, mark) in marked {
        let mut columns = schema.get_mut("fields").and_then(Value::as_array_mut).into_iter().flatten();
        if let Some(new) = columns.find(|new| physical_name(new) == physical_name(old))
            && let Some(step) = new["metadata"]["delta.identity.step"].as_i64()
        {
            let other = new["metadata"][HIGH_WATER_MARK].as_i64().unwrap_or(mark);
            new["metadata"][HIGH_WATER_MARK] =
                json!(if step > 0 { mark.max(other) } else { mark.min(other) });
        }
    }
}

impl Definition {
    /// Returns its schema; null if it is malformed.
    pub fn schema(&self) -> Value {
        serde_json::from_str(self.metadata["schemaString"].as_str().unwrap_or_default()).unwrap_or_default()
    }

    /// Returns the physical names and the types of its partition columns.
    pub(super) fn partition_columns(&self) -> BTreeMap<String, Value> {
        let (schema, names) = (self.schema(), self.metadata["partitionColumns"].as_array());
        let columns =
            fields(&schema).iter().filter(|field| names.is_some_and(|names| names.contains(&field["name"])));
        columns.map(|field| (physical_name(field).to_owned(), field["type"].clone())).collect()
    }

    pub(super) fn has_identity_column(&self) -> bool {
        fields(&self.schema()).iter().any(|field| !field["metadata"]["delta.identity.step"].is_null())
    }

    /// Returns the properties that users set.
    fn settings(&self) -> BTreeMap<String, Value> {
        let all = self.metadata["configuration"].as_object().cloned().unwrap_or_default();
        all.into_iter()
            .filter(|(key, _)| key != MAX_COLUMN_ID && !OF_ONE_LOG.contains(&key.as_str()))
            .collect()
    }

    pub(super) fn isolation(&self) -> Isolation {
        let mut levels = ISOLATION_LEVELS.into_iter().filter_map(|key| self.property(key));
        match levels.any(|level| ["writeserializable", "snapshotisolation"].contains(&&*level.to_lowercase()))
        {
            true => Isolation::WriteSerializable,
            false => Isolation::Serializable,
        }
    }

    /// Returns the version before which no checkpoint may be deleted alone.
    pub(super) fn protected_before(&self) -> u64 {
        self.property(PROTECTED_BEFORE).and_then(|version| version.parse().ok()).unwrap_or(0)
    }

    fn max_column_id(&self) -> Option<u64> {
        self.property(MAX_COLUMN_ID)?.parse().ok()
    }

    pub(super) fn is_same_table(&self, other: &Self) -> bool {
        self.metadata["id"] == other.metadata["id"]
    }

    /// Returns whether users have defined both alike.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.metadata == other.metadata
            || self.is_same_table(other)
                && (self.schema(), self.settings()) == (other.schema(), other.settings())
                && PARTS.iter().all(|(key, _)| self.metadata[key] == other.metadata[key])
    }

    /// Merges the definitions of the base, the destination and the source.
    pub(super) fn merged(sides @ [base, ours, theirs]: [&Self; 3]) -> Result<Self> {
        if theirs.protected_before() > base.protected_before()
            && !protocol::features(&ours.protocol).is_subset(&protocol::features(&theirs.protocol))
        {
            return Err(conflict("the source dropped a feature: drop it in the destination too"));
        }
        let merged = Self::merged_parts(sides)?;
        merged.check_features([ours, theirs])?;
        Ok(merged)
    }

    fn merged_parts(sides @ [_, ours, theirs]: [&Self; 3]) -> Result<Self> {
        let protocol = protocol::joined(sides.map(|side| &side.protocol))?;
        let mut merged = Self { protocol, metadata: ours.metadata.clone() };
        if ours.metadata == theirs.metadata {
            return Ok(merged);
        }
        let disputed = |what| conflict(format_args!("both sides changed its {what}"));
        for (key, what) in PARTS {
            merged.metadata[key] =
                three_way(sides.map(|side| &side.metadata[key])).ok_or_else(|| disputed(what))?.clone();
        }
        let (mut schema, old) =
            (three_way(sides.map(Self::schema)).ok_or_else(|| disputed("schema"))?, ours.schema());
        keep_high_water_marks(&mut schema, &old);
        let (ids, old_ids) = (column_ids(&schema), column_ids(&old));
        if let Some((id, _)) = ids.iter().find(|(id, name)| old_ids.get(id).is_some_and(|old| old != *name)) {
            return Err(conflict(format_args!("each side gave the column id {id} to another column")));
        }
        if schema != old {
            merged.metadata["schemaString"] = schema.to_string().into();
        }
        let mut properties = merge_maps(sides.map(Self::settings).each_ref(), "property")?;
        let last_id = ours.max_column_id().max(theirs.max_column_id());
        properties.extend(last_id.map(|id| (MAX_COLUMN_ID.to_owned(), id.to_string().into())));
        // Once this is true, writers give new columns physical names that no dropped column had.
        if ours.is_enabled(HAS_DROPPED_COLUMNS)
            || properties.contains_key(HAS_DROPPED_COLUMNS) && merged.loses_column_of(ours)
        {
            properties.insert(HAS_DROPPED_COLUMNS.to_owned(), "true".into());
        }
        properties.extend(
            OF_ONE_LOG.iter().filter_map(|key| Some(((*key).to_owned(), ours.property(key)?.into()))),
        );
        merged.metadata["configuration"] = json!(properties);
        if ours
            .property(MAPPING_MODE)
            .is_some_and(|mode| mode != "none" && merged.property(MAPPING_MODE) != Some(mode))
        {
            return Err(conflict("its column mapping cannot be changed once it is on"));
        }
        if merged.is_like(ours) && last_id == ours.max_column_id() {
            merged.metadata = ours.metadata.clone();
        }
        Ok(merged)
    }

    /// Checks that it fits files that `side` wrote with its own definition.
    pub(super) fn check_files_of(&self, written: &Self, files: NewFiles, side: &str) -> Result<()> {
        if self == written {
            return Ok(());
        }
        if !reads(&self.schema(), &written.schema(), &Value::Null, !files.have_new_rows)
            || self.partition_columns() != written.partition_columns()
        {
            return Err(conflict(format_args!(
                "the new rows of {side} do not fit the other side's schema or partitioning"
            )));
        }
        if let Some(feature) = self.lost_feature_of_files(written, files.have_vectors) {
            return Err(conflict(format_args!(
                "the destination has dropped the feature '{feature}', which the new files of {side} need"
            )));
        }
        let is_rule = |key: &str| match key {
            // Files without field ids are found by their physical names, which were compared above.
            MAPPING_MODE => self.property(key) != Some("name") && self.property(key) != Some("none"),
            _ => files.have_new_rows && key.starts_with("delta.constraints."),
        };
        let mut keys = self.settings().into_keys();
        let rule = keys.find(|key| is_rule(key) && self.property(key) != written.property(key));
        match rule.as_deref().or(self.new_rule_for_files(written)) {
            Some(key) => Err(conflict(format_args!("the new rows of {side} were written without '{key}'"))),
            None => Ok(()),
        }
    }
}
