//! The metadata file of a table. Fields that are not known here are kept.

use std::collections::BTreeMap;

use braid_types::{Code, Error, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::journal::Rewrite;
use super::layout::Layout;
use super::uri::canonical_uri;
use crate::error::invalid;
use crate::stamp::Stamp;

/// The branch of a table that readers see.
pub(crate) const MAIN: &str = "main";

/// The key in the summary of a snapshot that a merge made.
pub(crate) const COMBINED: &str = "braid.combined";

/// The version of [`Notes`].
const NOTES_FORMAT: u32 = 1;
/// The version of those with outer paths, which an older release would drop.
const OUTER_PATHS_FORMAT: u32 = 2;

/// Properties that send a writer's files elsewhere.
pub(crate) const PATH_PROPERTIES: [&str; 4] =
    ["write.data.path", "write.metadata.path", "write.object-storage.path", "write.folder-storage.path"];

/// One version of a table.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct TableMetadata {
    /// 1 to 3.
    pub format_version: u8,
    pub(crate) table_uuid: String,
    pub(crate) location: String,
    #[serde(default)]
    pub(crate) last_sequence_number: i64,
    pub(crate) last_updated_ms: i64,
    #[serde(flatten)]
    pub(crate) layout: Layout,
    #[serde(default)]
    pub(crate) properties: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) current_snapshot_id: Option<i64>,
    #[serde(default)]
    pub(crate) refs: BTreeMap<String, SnapshotRef>,
    #[serde(default)]
    pub(crate) snapshots: Vec<Snapshot>,
    #[serde(default)]
    pub(crate) snapshot_log: Vec<LoggedSnapshot>,
    #[serde(default)]
    pub(crate) metadata_log: Vec<Value>,
    #[serde(default)]
    pub(crate) statistics: Vec<Statistics>,
    #[serde(default)]
    pub(crate) partition_statistics: Vec<Statistics>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) next_row_id: Option<i64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) encryption_keys: Vec<Value>,
    #[serde(default)]
    pub(crate) braid: Notes,
    #[serde(flatten)]
    pub(crate) other: Map<String, Value>,
}

/// What Braid adds to a metadata file. No update of a client changes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Notes {
    format: u32,
    /// Names the last change of the rows that was no append. Versions with the same lineage differ only in appended files.
    #[serde(default)]
    pub(crate) lineage: String,
    /// The latest of those changes, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) journal: Vec<Rewrite>,
    /// The time of the newest snapshot that was expired.
    #[serde(default, rename = "expired-ms", skip_serializing_if = "Option::is_none")]
    pub(crate) expired_ms: Option<i64>,
    /// The location from which the table was registered, where its older files are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) origin: Option<String>,
    /// The data and metadata paths that it had outside of that location. Other tables may share them.
    #[serde(default, rename = "outer-paths", skip_serializing_if = "Vec::is_empty")]
    outer_paths: Vec<String>,
}

/// The files of a table at one time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Snapshot {
    /// Its id.
    pub snapshot_id: i64,
    /// Its time, in milliseconds since 1970.
    pub timestamp_ms: i64,
    /// The URI of its list of manifests.
    pub manifest_list: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) parent_snapshot_id: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) sequence_number: Option<i64>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) summary: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) schema_id: Option<i32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) first_row_id: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) added_rows: Option<i64>,
    #[serde(flatten)]
    pub(crate) other: Map<String, Value>,
}

/// A branch or a tag within a table.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct SnapshotRef {
    pub(crate) snapshot_id: i64,
    #[serde(rename = "type")]
    pub(crate) kind: RefKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) min_snapshots_to_keep: Option<i32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) max_snapshot_age_ms: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    max_ref_age_ms: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RefKind {
    Branch,
    Tag,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct LoggedSnapshot {
    pub(crate) snapshot_id: i64,
    pub(crate) timestamp_ms: i64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Statistics {
    pub(crate) snapshot_id: i64,
    statistics_path: String,
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl Default for Notes {
    fn default() -> Self {
        Self {
            format: NOTES_FORMAT,
            lineage: String::new(),
            journal: Vec::new(),
            expired_ms: None,
            origin: None,
            outer_paths: Vec::new(),
        }
    }
}

impl Notes {
    /// Returns the notes of a table that is registered from `origin`, and wrote its files to `paths`.
    pub(crate) fn registered(origin: &str, paths: impl Iterator<Item = String>) -> Self {
        let mut notes = Self { origin: Some(origin.trim_end_matches('/').to_owned()), ..Self::default() };
        for path in paths.filter(|path| !is_within(&format!("{path}/"), origin)) {
            notes.outer_paths.push(path.trim_end_matches('/').to_owned());
            notes.format = OUTER_PATHS_FORMAT;
        }
        notes
    }
}

impl SnapshotRef {
    pub(crate) fn at(self, snapshot_id: i64) -> Self {
        Self { snapshot_id, ..self }
    }

    pub(crate) fn branch(snapshot_id: i64) -> Self {
        let (min_snapshots_to_keep, max_snapshot_age_ms, max_ref_age_ms) = Default::default();
        Self {
            snapshot_id,
            kind: RefKind::Branch,
            min_snapshots_to_keep,
            max_snapshot_age_ms,
            max_ref_age_ms,
        }
    }
}

impl Snapshot {
    /// Returns `append`, `replace`, `overwrite` or `delete`; empty if its writer did not say.
    pub fn operation(&self) -> &str {
        self.summary.get("operation").map_or("", String::as_str)
    }

    /// Returns a number of its summary, such as `added-records`.
    pub fn count(&self, key: &str) -> Option<u64> {
        self.summary.get(key)?.parse().ok()
    }

    /// Returns whether a merge, a revert or a cherry-pick made it.
    pub fn is_combined(&self) -> bool {
        self.summary.contains_key(COMBINED)
    }
}

/// Returns whether a URI is below a location, in every store.
pub(crate) fn is_within(uri: &str, location: &str) -> bool {
    let (uri, location) = (canonical_uri(uri), canonical_uri(location));
    let rest = uri.strip_prefix(location.trim_end_matches('/')).and_then(|rest| rest.strip_prefix('/'));
    rest.is_some_and(|rest| !rest.split(['/', '\\']).any(|part| part == ".."))
}

impl TableMetadata {
    /// Completes metadata that was parsed.
    pub(crate) fn checked(mut self) -> Result<Self> {
        if self.braid.format > OUTER_PATHS_FORMAT {
            let message = format!(
                "the table has format {}; this version of Braid knows up to {OUTER_PATHS_FORMAT}",
                self.braid.format
            );
            return Err(Error::new(Code::UnsupportedFormat, "table", message));
        }
        check_format(self.format_version)?;
        self.current_snapshot_id.take_if(|id| *id == -1);
        if let Some(id) = self.current_snapshot_id {
            self.snapshot(id)?;
            self.refs.entry(MAIN.to_owned()).or_insert_with(|| SnapshotRef::branch(id));
        }
        self.layout.schema()?;
        Ok(self)
    }

    pub(crate) fn snapshot(&self, id: i64) -> Result<&Snapshot> {
        let found = self.snapshots.iter().rfind(|snapshot| snapshot.snapshot_id == id);
        found.ok_or_else(|| invalid(format_args!("the table has no snapshot {id}")))
    }

    /// Returns the snapshot that readers see; `None` if nothing was written yet.
    pub fn current_snapshot(&self) -> Option<&Snapshot> {
        self.snapshot(self.current_snapshot_id?).ok()
    }

    /// Returns the current snapshot and its ancestors that have not expired, the newest first.
    pub fn history(&self) -> Vec<&Snapshot> {
        self.ancestors(self.current_snapshot_id)
    }

    pub(crate) fn ancestors(&self, newest: Option<i64>) -> Vec<&Snapshot> {
        let mut left: BTreeMap<_, _> =
            self.snapshots.iter().map(|snapshot| (snapshot.snapshot_id, snapshot)).collect();
        let first = newest.and_then(|id| left.remove(&id));
        std::iter::successors(first, |child| left.remove(&child.parent_snapshot_id?)).collect()
    }

    /// Returns the URIs of the manifest lists of all snapshots.
    pub fn manifest_lists(&self) -> impl Iterator<Item = &str> {
        self.snapshots.iter().map(|snapshot| snapshot.manifest_list.as_str())
    }

    /// Returns the URI of the manifest list of the current snapshot.
    pub fn current_manifest_list(&self) -> Option<&str> {
        self.current_snapshot().map(|snapshot| snapshot.manifest_list.as_str())
    }

    /// Returns the URIs of its files of statistics.
    pub fn statistics_files(&self) -> impl Iterator<Item = &str> {
        self.statistics.iter().chain(&self.partition_statistics).map(|file| file.statistics_path.as_str())
    }

    /// Returns its partition fields, such as `day(created)`.
    pub fn partitioning(&self) -> Vec<String> {
        self.layout.partitioning()
    }

    /// Returns whether a URI is among the places of its files.
    pub fn owns(&self, uri: &str) -> bool {
        is_within(uri, &self.location) || self.origins().any(|place| is_within(uri, place))
    }

    /// Returns where a registered table has its older files: its old location, and then its paths outside of that.
    pub fn origins(&self) -> impl Iterator<Item = &str> {
        self.braid.origin.iter().chain(&self.braid.outer_paths).map(String::as_str)
    }

    /// Returns whether it has files in a place that other tables may share.
    pub fn has_outer_paths(&self) -> bool {
        !self.braid.outer_paths.is_empty()
    }

    /// Returns the URIs of its earlier metadata files, the newest first.
    pub fn previous_metadata_files(&self) -> impl Iterator<Item = &str> {
        self.metadata_log.iter().rev().filter_map(|logged| logged["metadata-file"].as_str())
    }

    pub(crate) fn number(&self, property: &str) -> Option<i64> {
        self.properties.get(property)?.parse().ok()
    }

    /// Makes it the version after the one in the file `previous`.
    pub(crate) fn finish(&mut self, previous: Option<&str>, stamp: &Stamp) {
        self.finish_without_expiry(previous, stamp);
        self.expire_snapshots(stamp);
    }

    pub(crate) fn finish_without_expiry(&mut self, previous: Option<&str>, stamp: &Stamp) {
        if let Some(file) = previous {
            self.metadata_log.push(json!({"metadata-file": file, "timestamp-ms": self.last_updated_ms}));
            let kept = self.number("write.metadata.previous-versions-max").unwrap_or(100).max(1) as usize;
            self.metadata_log.drain(..self.metadata_log.len().saturating_sub(kept));
        }
        let logged = self.snapshot_log.last().map_or(0, |logged| logged.timestamp_ms);
        self.last_updated_ms = self.last_updated_ms.max(stamp.millis).max(logged);
        // Format 1 has the current schema and spec a second time.
        self.other.retain(|key, _| key != "schema" && key != "partition-spec");
        if let (1, Ok(schema), Ok(spec)) = (self.format_version, self.layout.schema(), self.layout.spec()) {
            self.other.extend([
                ("schema".to_owned(), json!(schema)),
                ("partition-spec".to_owned(), json!(spec.fields)),
            ]);
        }
    }
}

pub(crate) fn check_format(version: u8) -> Result<()> {
    match version {
        1..=3 => Ok(()),
        _ => Err(invalid(format_args!("tables have the formats 1 to 3, not {version}"))),
    }
}
