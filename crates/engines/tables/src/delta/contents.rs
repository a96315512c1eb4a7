//! What a table holds: its rows, files and columns, and what each version did to them.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::Value;

use super::definition::{COLUMN_ID, fields, physical_name};
use super::file_action::stored_rows;
use super::log::{Log, READ_AT_ONCE};
use super::replay::Action;
use super::state::{Definition, State};
use super::version::{MARK, for_each_action};
use crate::error::about;
use crate::summary::{Column, Format, Kind, TableSummary};

/// What one version did.
#[derive(Debug, Default)]
pub struct VersionSummary {
    /// Its number.
    pub version: u64,
    /// When it was written, in Unix seconds.
    pub seconds: i64,
    /// What its writer calls it, such as `WRITE`.
    pub operation: String,
    /// The number of data files that it adds, and of those that it removes.
    pub files: [u64; 2],
    /// The rows of both, if each of the files has statistics.
    pub rows: [Option<u64>; 2],
    /// Whether a merge, a revert or a cherry-pick wrote it.
    pub is_combined: bool,
}

/// Returns the rows of an action's file, less those that its deletion vector hides.
fn rows_of(action: &Value) -> Option<u64> {
    Some(stored_rows(action)?.saturating_sub(action["deletionVector"]["cardinality"].as_u64().unwrap_or(0)))
}

fn sum(left: Option<u64>, right: Option<u64>) -> Option<u64> {
    Some(left?.saturating_add(right?))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn type_name(kind: &Value) -> String {
    match text(&kind["type"]) {
        "struct" => {
            let field = |field: &Value| format!("{}: {}", text(&field["name"]), type_name(&field["type"]));
            format!("struct<{}>", fields(kind).iter().map(field).collect::<Vec<_>>().join(", "))
        }
        "array" => format!("array<{}>", type_name(&kind["elementType"])),
        "map" => format!("map<{}, {}>", type_name(&kind["keyType"]), type_name(&kind["valueType"])),
        _ => text(kind).to_owned(),
    }
}

/// Returns the paths of all columns at any depth, as data files name them.
fn physical_paths(schema: &Value) -> BTreeSet<Vec<&str>> {
    let (mut paths, mut pending) = (BTreeSet::new(), vec![(Vec::new(), schema)]);
    while let Some((path, kind)) = pending.pop() {
        let elements =
            ["elementType", "keyType", "valueType"].into_iter().filter_map(|key| Some((key, kind.get(key)?)));
        let members = fields(kind).iter().map(|field| (physical_name(field), &field["type"]));
        pending.extend(elements.chain(members).map(|(name, kind)| ([&path[..], &[name]].concat(), kind)));
        paths.insert(path);
    }
    paths
}

impl Definition {
    /// Returns whether it lacks a column of an earlier definition. A renamed column is not lost.
    pub fn loses_column_of(&self, earlier: &Self) -> bool {
        !physical_paths(&earlier.schema()).is_subset(&physical_paths(&self.schema()))
    }

    fn columns(&self) -> Vec<Column> {
        let column = |field: &Value| Column {
            id: field["metadata"][COLUMN_ID].as_i64().and_then(|id| id.try_into().ok()).unwrap_or(0),
            name: text(&field["name"]).to_owned(),
            kind: type_name(&field["type"]),
        };
        fields(&self.schema()).iter().map(column).collect()
    }
}

impl Log<'_> {
    /// Returns the rows of the data files whose paths in the table begin with `prefix`; `None` if one has no statistics.
    #[boxed]
    pub async fn rows_under(&self, prefix: &str) -> Result<Option<u64>> {
        let rows = |file: &Action<'_>| file.key.starts_with(prefix).then(|| rows_of(&file.fields));
        let (_, files) = self.describe_files(&rows).await?;
        Ok(files.values().try_fold(0, |all, rows| sum(Some(all), *rows)))
    }

    /// Returns the summary of its table, which is in `state`.
    pub fn summary(&self, state: &State) -> TableSummary {
        let (mut rows, mut bytes) = (Some(0), Some(0));
        for file in state.files.values() {
            let action = file.fields();
            (rows, bytes) = (sum(rows, rows_of(&action)), sum(bytes, action["size"].as_u64()));
        }
        TableSummary {
            name: table_name(self.directory()).to_owned(),
            kind: Kind::Table,
            format: Format::Delta,
            path: self.directory().to_owned(),
            rows,
            files: Some(state.files.len() as u64),
            delete_files: Some(0),
            bytes,
            snapshot: Some(self.last.to_string()),
            columns: Some(state.definition.columns()),
        }
    }

    /// Returns a few versions up to `newest`, the newest first. Returns none where the log has been cleaned.
    #[boxed]
    pub async fn summaries_until(&self, newest: u64) -> Result<Vec<VersionSummary>> {
        let versions = self.versions(newest.saturating_sub(READ_AT_ONCE as u64 - 1)..=newest).await?;
        let mut summaries = Vec::new();
        self.read_each(&versions, &mut |version, (path, entry), file| {
            let summary = VersionSummary::parse(version, entry.mtime.seconds, file);
            summaries.insert(0, summary.map_err(|error| about(format_args!("'{path}'"), &error))?);
            Ok(())
        })
        .await?;
        Ok(summaries)
    }
}

/// Returns what the table in a directory is called.
pub fn table_name(directory: &str) -> &str {
    if directory.is_empty() { "/" } else { directory }
}

impl VersionSummary {
    fn parse(version: u64, modified: i64, file: &[u8]) -> Result<Self> {
        let mut summary = Self { version, seconds: modified, rows: [Some(0); 2], ..Self::default() };
        for_each_action(file, &mut |name, action| {
            if let Some(side) = ["add", "remove"].iter().position(|known| *known == name) {
                summary.files[side] += 1;
                summary.rows[side] = sum(summary.rows[side], rows_of(&action));
            } else if name == "commitInfo" {
                let millis = action["inCommitTimestamp"].as_i64().or(action["timestamp"].as_i64());
                summary.seconds = millis.map_or(modified, |millis| millis / 1000);
                summary.operation = text(&action["operation"]).to_owned();
                summary.is_combined = !action[MARK].is_null();
            }
            Ok(())
        })?;
        Ok(summary)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn rows_that_a_deletion_vector_hides_do_not_count() {
        let action = json!({"stats": r#"{"numRecords": 10}"#, "deletionVector": {"cardinality": 3}});
        assert_eq!([&action, &json!({"stats": "{}"}), &json!({})].map(rows_of), [Some(7), None, None]);
    }

    #[test]
    fn a_nested_column_is_lost_unless_it_keeps_its_physical_name() {
        let with = |name: &str, physical: Option<&str>| {
            let inner = json!({"name": name, "type": "long", "metadata": {"delta.columnMapping.physicalName": physical}});
            let list = json!({"type": "array", "elementType": {"type": "struct", "fields": [inner]}});
            let schema = json!({"type": "struct", "fields": [{"name": "items", "type": list}]});
            Definition { metadata: json!({"schemaString": schema.to_string()}), ..Definition::default() }
        };
        let old = with("a", None);
        assert_eq!(old.columns()[0].kind, "array<struct<a: long>>");
        assert!(!with("b", Some("a")).loses_column_of(&old));
        assert!(with("b", None).loses_column_of(&old) && with("a", Some("b")).loses_column_of(&old));
    }
}
