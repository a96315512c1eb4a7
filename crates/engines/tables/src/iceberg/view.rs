//! The metadata file of a view, and what updates do to it.

use std::collections::{BTreeMap, BTreeSet};

use braid_types::Result;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::merge::MergedVersion;
use super::metadata::Metadata;
use super::schema::{Schema, add_schema, next_id};
use super::update::{Update, assign_uuid, or_added};
use crate::error::{conflict, invalid};
use crate::plan::three_way;
use crate::stamp::Stamp;

/// One state of a view, with its recent versions.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ViewMetadata {
    pub(crate) view_uuid: String,
    pub(crate) format_version: u8,
    pub(crate) location: String,
    current_version_id: i32,
    versions: Vec<ViewVersion>,
    version_log: Vec<Value>,
    schemas: Vec<Schema>,
    #[serde(default)]
    pub(crate) properties: BTreeMap<String, String>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct ViewVersion {
    version_id: i32,
    timestamp_ms: i64,
    pub(crate) schema_id: i32,
    #[serde(default)]
    summary: BTreeMap<String, String>,
    representations: Vec<Map<String, Value>>,
    default_namespace: Vec<String>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl ViewVersion {
    /// Returns the dialects with their queries.
    fn queries(&self) -> impl Iterator<Item = (&str, &str)> {
        self.representations
            .iter()
            .filter_map(|query| Some((query.get("dialect")?.as_str()?, query.get("sql")?.as_str()?)))
    }
}

impl ViewMetadata {
    pub(crate) fn empty(view_uuid: String, location: String) -> Self {
        Self { view_uuid, format_version: 1, location, ..Self::default() }
    }

    fn version(&self, id: i32) -> Result<&ViewVersion> {
        let found = self.versions.iter().find(|version| version.version_id == id);
        found.ok_or_else(|| invalid(format_args!("the view has no version {id}")))
    }

    fn schema_of(&self, version: &ViewVersion) -> Result<&Schema> {
        let found = self.schemas.iter().find(|schema| schema.schema_id == version.schema_id);
        found.ok_or_else(|| invalid(format_args!("the view has no schema {}", version.schema_id)))
    }

    pub(crate) fn schema(&self) -> Result<&Schema> {
        self.schema_of(self.version(self.current_version_id)?)
    }

    /// Returns the queries of the current version, by dialect.
    pub fn queries(&self) -> BTreeMap<&str, &str> {
        self.version(self.current_version_id).into_iter().flat_map(ViewVersion::queries).collect()
    }

    /// Returns the view after these updates.
    pub(crate) fn updated(&self, updates: &[Update], stamp: &Stamp) -> Result<Self> {
        let (mut view, mut schema_id, mut version_id) = (self.clone(), None, None);
        for update in updates.iter().cloned() {
            match update {
                Update::AssignUuid { uuid } => assign_uuid(&mut view.view_uuid, &uuid)?,
                Update::UpgradeFormatVersion { format_version: 1 } => {}
                Update::SetLocation { location } => view.location = location,
                Update::SetProperties { updates } if updates.contains_key("write.metadata.path") => {
                    return Err(invalid(
                        "the catalog chooses where the metadata of a view is, not 'write.metadata.path'",
                    ));
                }
                Update::SetProperties { updates } => view.properties.extend(updates),
                Update::RemoveProperties { removals } => {
                    view.properties.retain(|key, _| !removals.contains(key));
                }
                Update::AddSchema { schema, .. } => {
                    schema.check(3)?;
                    schema_id = Some(add_schema(&mut view.schemas, &schema));
                }
                Update::AddViewVersion { view_version: version } => {
                    let schema_id = or_added(version.schema_id, schema_id)?;
                    version_id = Some(view.add_version(ViewVersion { schema_id, ..version })?);
                }
                Update::SetCurrentViewVersion { view_version_id } => {
                    view.current_version_id = or_added(view_version_id, version_id)?;
                }
                _ => return Err(invalid("the commit has an update that is only for tables")),
            }
        }
        let (id, current) = (view.current_version_id, view.version(view.current_version_id)?);
        if id != self.current_version_id {
            let millis = if self.version(id).is_ok() { stamp.millis } else { current.timestamp_ms };
            view.version_log.push(json!({"version-id": id, "timestamp-ms": millis}));
        }
        view.expire_versions();
        Ok(view)
    }

    /// Returns its version after a merge. The source's query gets a new id, unless the source has all versions of this view.
    pub(crate) fn merged(&self, base: &Self, theirs: &Self, stamp: &Stamp) -> Result<MergedVersion> {
        let sides = [base.definition()?, self.definition()?, theirs.definition()?];
        let merged = three_way(sides.each_ref()).ok_or_else(|| conflict("both sides changed a view"))?;
        if *merged == sides[2]
            && theirs.versions.starts_with(&self.versions)
            && theirs.schemas.starts_with(&self.schemas)
            && self == base
        {
            return Ok(MergedVersion::Source);
        }
        if *merged == sides[1] {
            return Ok(MergedVersion::Destination);
        }
        let (version, schema, properties) = merged.clone();
        let updates = [
            Update::AddSchema { schema, last_column_id: None },
            Update::AddViewVersion { view_version: ViewVersion { timestamp_ms: stamp.millis, ..version } },
            Update::SetCurrentViewVersion { view_version_id: -1 },
        ];
        let view = Self { properties, location: theirs.location.clone(), ..self.clone() }
            .updated(&updates, stamp)?;
        Ok(MergedVersion::New(Metadata::View(Box::new(view)), Vec::new()))
    }

    /// Returns the current version and its schema without their ids, and the properties.
    fn definition(&self) -> Result<(ViewVersion, Schema, BTreeMap<String, String>)> {
        let (version, mut schema) = (self.version(self.current_version_id)?.clone(), self.schema()?.clone());
        schema.schema_id = 0;
        Ok((
            ViewVersion { version_id: 0, timestamp_ms: 0, schema_id: -1, ..version },
            schema,
            self.properties.clone(),
        ))
    }

    /// Adds a version, unless the view has it. Returns its id.
    fn add_version(&mut self, version: ViewVersion) -> Result<i32> {
        self.schema_of(&version)?;
        let mut dialects = BTreeSet::new();
        if let Some((dialect, _)) =
            version.queries().find(|(dialect, _)| !dialects.insert(dialect.to_lowercase()))
        {
            let dialect = dialect.to_lowercase();
            return Err(invalid(format_args!(
                "Invalid view version: Cannot add multiple queries for dialect {dialect}"
            )));
        }
        let is_same = |known: &&ViewVersion| {
            **known
                == ViewVersion {
                    version_id: known.version_id,
                    timestamp_ms: known.timestamp_ms,
                    ..version.clone()
                }
        };
        if let Some(same) = self.versions.iter().find(is_same) {
            return Ok(same.version_id);
        }
        let version_id = next_id(self.versions.iter().map(|known| known.version_id), 1);
        self.versions.push(ViewVersion { version_id, ..version });
        Ok(version_id)
    }

    fn expire_versions(&mut self) {
        let kept = self
            .properties
            .get("version.history.num-entries")
            .and_then(|count| count.parse().ok())
            .unwrap_or(10_usize);
        let (mut surplus, current) = (self.versions.len().saturating_sub(kept), self.current_version_id);
        self.versions.retain(|version| {
            let is_expired = surplus > 0 && version.version_id != current;
            surplus -= usize::from(is_expired);
            !is_expired
        });
        let is_gone =
            |logged: &Value| !self.versions.iter().any(|version| logged["version-id"] == version.version_id);
        if let Some(last) = self.version_log.iter().rposition(is_gone) {
            self.version_log.drain(..=last);
        }
    }
}
