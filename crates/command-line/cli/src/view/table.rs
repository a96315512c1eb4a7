//! Output about tables.

use std::collections::BTreeMap;
use std::fmt;

use braid_tables::delta::{Definition, VersionSummary};
use braid_tables::iceberg::{Metadata, Snapshot};
use braid_tables::{Format, Kind, TableSummary};
use braid_types::Time;
use serde::{Deserialize, Serialize};

use crate::columns::{TableCell, TableRow};
use crate::text::{Count, Plain, Size};

/// A table in one line.
#[derive(Serialize)]
pub(crate) struct TableLine(pub(crate) TableSummary);

/// Displays the rows, files and size of a table, as far as they are known.
struct Totals<'a>(&'a TableSummary);

impl fmt::Display for Totals<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let TableSummary { rows, files, delete_files, bytes, .. } = *self.0;
        let counts =
            [(rows, "row"), (files, "file"), (delete_files.filter(|count| *count > 0), "delete file")];
        let counts = counts.into_iter().filter_map(|(count, noun)| Some(Count(count?, noun).to_string()));
        f.write_str(&counts.chain(bytes.map(|bytes| Size(bytes).to_string())).collect::<Vec<_>>().join(", "))
    }
}

impl TableRow for TableLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let content = match self.0.kind {
            Kind::Table => Totals(&self.0).to_string(),
            Kind::View => "view".to_owned(),
        };
        vec![TableCell::new("TABLE", &self.0.name), TableCell::new("CONTENT", content)]
    }
}

/// A table in full.
#[derive(Serialize)]
pub(crate) struct TableView<'a> {
    #[serde(flatten)]
    summary: TableSummary,
    uuid: &'a str,
    /// For a Delta table, the version of the protocol that readers need.
    format_version: u8,
    location: &'a str,
    partitioning: Vec<String>,
    properties: BTreeMap<String, String>,
    /// The queries of a view, by dialect.
    sql: BTreeMap<&'a str, &'a str>,
}

impl<'a> TableView<'a> {
    pub(crate) fn new(summary: TableSummary, metadata: &'a Metadata) -> Self {
        let (format_version, partitioning, sql) = match metadata {
            Metadata::Table(table) => (table.format_version, table.partitioning(), BTreeMap::new()),
            Metadata::View(view) => (1, Vec::new(), view.queries()),
        };
        let (uuid, location, properties) =
            (metadata.uuid(), metadata.location(), metadata.properties().clone());
        let summary = TableSummary { columns: Some(metadata.columns()), ..summary };
        Self { summary, uuid, format_version, location, partitioning, properties, sql }
    }

    pub(crate) fn of_delta(summary: TableSummary, definition: &'a Definition, location: &'a str) -> Self {
        let Definition { protocol, metadata } = definition;
        let properties = metadata["configuration"].as_object().into_iter().flatten();
        Self {
            summary,
            uuid: metadata["id"].as_str().unwrap_or_default(),
            format_version: u8::deserialize(&protocol["minReaderVersion"]).unwrap_or_default(),
            location,
            partitioning: Vec::deserialize(&metadata["partitionColumns"]).unwrap_or_default(),
            properties: properties
                .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
                .collect(),
            sql: BTreeMap::new(),
        }
    }
}

impl fmt::Display for TableView<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let summary = &self.summary;
        let (format, current) = match summary.format {
            Format::Iceberg => ("Iceberg, format", "snapshot:"),
            Format::Delta => ("Delta, reader version", "version:"),
        };
        write!(f, "{} {} ({format} {})", summary.kind, Plain(&summary.name), self.format_version)?;
        let mut lines = Vec::new();
        if summary.kind == Kind::Table {
            lines.extend([("size:", Totals(summary).to_string()), ("location:", self.location.to_owned())]);
        }
        lines.extend(summary.snapshot.clone().map(|snapshot| (current, snapshot)));
        lines.extend(
            summary
                .columns
                .iter()
                .flatten()
                .map(|column| ("column:", format!("{} {}", column.name, column.kind))),
        );
        lines.extend(self.partitioning.iter().map(|field| ("partition:", field.clone())));
        lines.extend(self.properties.iter().map(|(key, value)| ("property:", format!("{key}={value}"))));
        lines.extend(self.sql.iter().map(|(dialect, query)| ("sql:", format!("{query} ({dialect})"))));
        lines.iter().try_for_each(|(label, text)| write!(f, "\n{label:<11}{}", Plain(text)))
    }
}

/// A snapshot or a version of a table.
#[derive(Serialize)]
pub(crate) struct SnapshotLine<'a> {
    snapshot: String,
    time: String,
    operation: &'a str,
    added_rows: Option<u64>,
    removed_rows: Option<u64>,
    added_files: u64,
    removed_files: u64,
    rows: Option<u64>,
    combined: bool,
    /// The width of the first column.
    #[serde(skip)]
    width: usize,
}

impl<'a> From<&'a Snapshot> for SnapshotLine<'a> {
    fn from(snapshot: &'a Snapshot) -> Self {
        let [added_rows, removed_rows, added_files, removed_files] =
            ["added-records", "deleted-records", "added-data-files", "deleted-data-files"]
                .map(|key| snapshot.count(key).unwrap_or(0));
        Self {
            snapshot: snapshot.snapshot_id.to_string(),
            time: Time::from_seconds(snapshot.timestamp_ms / 1000).to_string(),
            operation: snapshot.operation(),
            added_rows: Some(added_rows),
            removed_rows: Some(removed_rows),
            added_files,
            removed_files,
            rows: snapshot.count("total-records"),
            combined: snapshot.is_combined(),
            width: 19,
        }
    }
}

impl<'a> From<&'a VersionSummary> for SnapshotLine<'a> {
    fn from(version: &'a VersionSummary) -> Self {
        let ([added_rows, removed_rows], [added_files, removed_files]) = (version.rows, version.files);
        Self {
            snapshot: version.version.to_string(),
            time: Time::from_seconds(version.seconds).to_string(),
            operation: &version.operation,
            added_rows,
            removed_rows,
            added_files,
            removed_files,
            rows: None,
            combined: version.is_combined,
            width: 6,
        }
    }
}

impl TableRow for SnapshotLine<'_> {
    fn list_cells(&self) -> Vec<TableCell> {
        let show_change = |sign: char, rows: Option<u64>, files: u64| {
            let rows = rows.map(|rows| format!("{} in ", Count(rows, "row"))).unwrap_or_default();
            (files > 0).then(|| format!("{sign}{rows}{}", Count(files, "file")))
        };
        vec![
            TableCell::new("SNAPSHOT", &self.snapshot).padded(self.width),
            TableCell::new("TIME", &self.time),
            TableCell::new("OPERATION", self.operation),
            TableCell::optional("ADDED", show_change('+', self.added_rows, self.added_files)),
            TableCell::optional("REMOVED", show_change('-', self.removed_rows, self.removed_files)),
            TableCell::optional("NOTE", self.combined.then_some("(combined)")),
        ]
    }
}
