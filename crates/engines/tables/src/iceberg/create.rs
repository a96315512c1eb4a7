//! The first version of a table or a view.

use std::collections::BTreeMap;

use braid_types::Result;
use serde::Deserialize;
use serde_json::{Value, json};

use super::layout::{PartitionSpec, SortOrder};
use super::metadata::{Commit, Metadata, parse_json};
use super::requirement::Requirement;
use super::schema::Schema;
use super::table::{Notes, PATH_PROPERTIES, TableMetadata};
use super::update::Update;
use super::view::{ViewMetadata, ViewVersion};
use crate::error::invalid;
use crate::stamp::Stamp;
use crate::summary::Kind;

/// The format of a table whose creator names none.
const DEFAULT_FORMAT: u8 = 2;

/// A request to create a table.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct NewTable {
    /// Its name within the namespace.
    pub name: String,
    /// Whether it is only prepared, for a commit that creates it.
    pub stage_create: Option<bool>,
    location: Option<String>,
    schema: Schema,
    partition_spec: Option<PartitionSpec>,
    write_order: Option<SortOrder>,
    properties: Option<BTreeMap<String, String>>,
}

/// A request to create a view.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct NewView {
    /// Its name within the namespace.
    pub name: String,
    location: Option<String>,
    schema: Schema,
    view_version: ViewVersion,
    properties: Option<BTreeMap<String, String>>,
}

impl NewTable {
    /// Returns the table, with its files in `location`.
    pub fn build(self, location: String, stamp: &Stamp) -> Result<Metadata> {
        let mut table = TableMetadata { table_uuid: stamp.uuid(), location, ..TableMetadata::default() };
        self.location
            .filter(|asked| !asked.is_empty())
            .map_or(Ok(()), |asked| table.check_location(&asked))?;
        let mut properties = self.properties.unwrap_or_default();
        let format = properties.remove("format-version").map_or(Ok(DEFAULT_FORMAT), |text| text.parse());
        table.upgrade(format.map_err(|_| invalid("'format-version' must be 1, 2 or 3"))?)?;
        table.set_properties(properties)?;

        let (mut schema, mut spec, mut order) =
            (self.schema, self.partition_spec.unwrap_or_default(), self.write_order.unwrap_or_default());
        schema.check(table.format_version)?;
        let ids = schema.renumber();
        for term in spec.fields.iter_mut().chain(&mut order.fields) {
            let unknown = || {
                invalid(format_args!("the schema has no column {} to partition or sort by", term.source_id))
            };
            (term.source_id, term.field_id) = (*ids.get(&term.source_id).ok_or_else(unknown)?, None);
        }
        let layout = &mut table.layout;
        (layout.current_schema_id, layout.default_spec_id, layout.default_sort_order_id) =
            (layout.add_schema(&schema), layout.add_spec(&spec), layout.add_order(&order));
        layout.check(table.format_version)?;
        table.finish(None, stamp);
        Ok(Metadata::Table(Box::new(table)))
    }
}

impl NewView {
    /// Returns the view. `location` is that for one whose creator names none.
    pub fn build(mut self, location: String, stamp: &Stamp) -> Result<Metadata> {
        self.view_version.schema_id = -1;
        let updates = [
            Update::AddSchema { schema: self.schema, last_column_id: None },
            Update::AddViewVersion { view_version: self.view_version },
            Update::SetCurrentViewVersion { view_version_id: -1 },
            Update::SetProperties { updates: self.properties.unwrap_or_default() },
        ];
        let empty = ViewMetadata::empty(stamp.uuid(), self.location.unwrap_or(location));
        Ok(Metadata::View(Box::new(empty.updated(&updates, stamp)?)))
    }
}

impl Commit {
    /// Returns whether it creates its table.
    pub fn creates(&self) -> bool {
        self.requirements.contains(&Requirement::Create)
    }

    /// Returns the location that it gives its table.
    pub fn location(&self) -> Option<&str> {
        self.updates.iter().find_map(|update| match update {
            Update::SetLocation { location } => Some(location.trim_end_matches('/')),
            _ => None,
        })
    }

    /// Returns the table that it creates, with its files in `location`.
    pub fn create(&self, location: String, stamp: &Stamp) -> Result<Metadata> {
        if self.requirements.iter().any(|required| {
            !matches!(required, Requirement::Create | Requirement::Ref { snapshot_id: None, .. })
        }) {
            return Err(invalid("a commit that creates a table can require nothing of it"));
        }
        let names_format =
            self.updates.iter().any(|update| matches!(update, Update::UpgradeFormatVersion { .. }));
        let format_version = if names_format { 1 } else { DEFAULT_FORMAT };
        let mut table = TableMetadata { format_version, location, ..TableMetadata::default() }
            .updated(&self.updates, stamp)?;
        if table.table_uuid.is_empty() {
            table.table_uuid = stamp.uuid();
        }
        table.finish(None, stamp);
        Ok(Metadata::Table(Box::new(table)))
    }
}

impl Metadata {
    /// Returns the version after the one in another catalog's file `uri`. New files of a table go to `location`.
    pub fn adopt(kind: Kind, (uri, file): (&str, &[u8]), location: String, stamp: &Stamp) -> Result<Self> {
        if kind == Kind::View {
            return Self::parse(kind, file);
        }
        let mut json: Value = parse_json(file)?;
        if json["format-version"] == 1 {
            complete_format_1(&mut json, stamp);
            let mut snapshots = json["snapshots"].as_array().into_iter().flatten();
            if let Some(snapshot) = snapshots.find(|snapshot| snapshot["manifest-list"].is_null()) {
                return Err(invalid(format_args!(
                    "the snapshot {} of '{uri}' has no manifest list: write to the table with a current engine, and expire that \
                     snapshot, before you register it",
                    snapshot["snapshot-id"]
                )));
            }
        }
        let mut table = TableMetadata::deserialize(json)
            .map_err(|error| invalid(format_args!("'{uri}' is no table: {error}")))?
            .checked()?;
        table.layout.check(table.format_version)?;
        let origin = std::mem::replace(&mut table.location, location);
        let paths = PATH_PROPERTIES.into_iter().filter_map(|key| table.properties.remove(key));
        table.braid = Notes::registered(&origin, paths);
        table.finish_without_expiry(Some(uri), stamp);
        Ok(Self::Table(Box::new(table)))
    }
}

/// Adds what is optional only in format 1.
fn complete_format_1(json: &mut Value, stamp: &Stamp) {
    let mut fields = json["partition-spec"].as_array().cloned().unwrap_or_default();
    for (id, field) in (1000..).zip(fields.iter_mut().filter_map(Value::as_object_mut)) {
        field.entry("field-id").or_insert(json!(id));
    }
    let defaults = [
        ("table-uuid", json!(stamp.uuid())),
        ("schemas", json!([json["schema"]])),
        ("current-schema-id", json!(json["schema"]["schema-id"].as_i64().unwrap_or(0))),
        (
            "last-partition-id",
            json!(fields.iter().filter_map(|field| field["field-id"].as_i64()).fold(999, i64::max)),
        ),
        ("partition-specs", json!([{"spec-id": 0, "fields": fields}])),
        ("default-spec-id", json!(0)),
        ("sort-orders", json!([{"order-id": 0, "fields": []}])),
        ("default-sort-order-id", json!(0)),
    ];
    for (key, value) in defaults {
        if json[key].is_null() {
            json[key] = value;
        }
    }
}
