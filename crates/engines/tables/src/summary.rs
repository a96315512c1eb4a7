//! Summaries of tables and of their changes. An Iceberg table's is in its entry, so that lists and diffs read no metadata file.

use std::collections::BTreeMap;
use std::fmt;

use braid_types::Entry;
use serde::{Deserialize, Serialize};

use crate::iceberg::Metadata;
use crate::name::TableName;

/// The prefix of the attributes that the catalog writes.
const PREFIX: &str = "table.";

/// Maximum size of the columns in an entry.
const COLUMNS_BYTES: usize = 16 << 10;

/// What a name of the catalog stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// A table.
    Table,
    /// A view.
    View,
}

/// The format of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// A table or a view of the Iceberg catalog.
    Iceberg,
    /// A directory with a Delta log.
    Delta,
}

/// A column at the top of a schema.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Column {
    /// Its id, which stays when it is renamed; 0 in a Delta table without column mapping.
    pub id: i32,
    /// Its name.
    pub name: String,
    /// Its type, such as `long` or `list<string>`.
    #[serde(rename = "type")]
    pub kind: String,
}

/// A table or a view. A number is `None` if the last writer did not record it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TableSummary {
    /// Its namespace and name, joined by dots, or the directory of a Delta table.
    pub name: String,
    /// Whether it is a table or a view.
    pub kind: Kind,
    /// Its format.
    pub format: Format,
    /// The path of its entry or its directory.
    pub path: String,
    /// The rows in its data files, including those that Iceberg's delete files hide.
    pub rows: Option<u64>,
    /// The number of data files.
    pub files: Option<u64>,
    /// The number of delete files.
    pub delete_files: Option<u64>,
    /// The size of both.
    pub bytes: Option<u64>,
    /// The id of the current snapshot, or the number of the current version.
    pub snapshot: Option<String>,
    /// Its columns; `None` if they are too many for the entry.
    pub columns: Option<Vec<Column>>,
}

/// The difference between two versions of a table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TableChange {
    /// Its namespace and name, joined by dots, or the directory of a Delta table.
    pub name: String,
    /// Whether it is a table or a view.
    pub kind: Kind,
    /// The change in the number of rows, if both are known.
    pub rows: Option<i64>,
    /// The same for data files.
    pub files: Option<i64>,
    /// The same for delete files.
    pub delete_files: Option<i64>,
    /// The names of new columns.
    pub added_columns: Vec<String>,
    /// The names of dropped columns.
    pub removed_columns: Vec<String>,
    /// The columns with another name or type, by their new names.
    pub changed_columns: Vec<String>,
}

impl Kind {
    /// Returns the content type of its entries.
    pub fn content_type(self) -> &'static str {
        match self {
            Self::Table => "application/vnd.braid.table+json",
            Self::View => "application/vnd.braid.view+json",
        }
    }

    /// Returns the kind that an entry's content type names.
    pub fn of(entry: &Entry) -> Option<Self> {
        [Self::Table, Self::View].into_iter().find(|kind| kind.content_type() == entry.content_type)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(if *self == Self::Table { "table" } else { "view" })
    }
}

impl Metadata {
    /// Returns the attributes of its entry. Those that users gave the previous entry stay.
    pub fn attributes(&self, previous: Option<&Entry>) -> BTreeMap<String, String> {
        let mut attributes = previous.map(|entry| entry.metadata.clone()).unwrap_or_default();
        attributes.retain(|key, _| !key.starts_with(PREFIX));
        let mut set = |key: &str, value: Option<String>| {
            attributes.extend(value.map(|value| ([PREFIX, key].concat(), value)));
        };
        let columns = serde_json::to_string(&self.columns()).ok();
        set("columns", columns.filter(|columns| columns.len() <= COLUMNS_BYTES));
        if let Self::Table(table) = self {
            let snapshot = table.current_snapshot();
            set("snapshot", snapshot.map(|snapshot| snapshot.snapshot_id.to_string()));
            for (key, total) in [
                ("rows", "total-records"),
                ("files", "total-data-files"),
                ("delete_files", "total-delete-files"),
                ("bytes", "total-files-size"),
            ] {
                set(
                    key,
                    snapshot.map_or(Some(0), |snapshot| snapshot.count(total)).map(|count| count.to_string()),
                );
            }
        }
        attributes
    }
}

/// Returns a number among the attributes that the catalog wrote.
pub(crate) fn recorded(entry: &Entry, key: &str) -> Option<u64> {
    entry.metadata.get(&[PREFIX, key].concat())?.parse().ok()
}

impl TableSummary {
    /// Returns the summary in an entry; `None` if it is not that of a table or a view.
    pub fn of(path: &str, entry: &Entry) -> Option<Self> {
        let text = |key: &str| entry.metadata.get(&[PREFIX, key].concat());
        let number = |key: &str| recorded(entry, key);
        Some(Self {
            kind: Kind::of(entry)?,
            format: Format::Iceberg,
            name: TableName::of_path(path)?.to_string(),
            path: path.to_owned(),
            rows: number("rows"),
            files: number("files"),
            delete_files: number("delete_files"),
            bytes: number("bytes"),
            snapshot: text("snapshot").cloned(),
            columns: text("columns").and_then(|columns| serde_json::from_str(columns).ok()),
        })
    }
}

impl TableChange {
    /// Compares two entries of a path; `None` if neither is that of a table or a view.
    pub fn between(path: &str, old: Option<&Entry>, new: Option<&Entry>) -> Option<Self> {
        Self::of_summaries(&[old, new].map(|entry| TableSummary::of(path, entry?)))
    }

    /// Compares a table before and after; `None` if it exists at neither time.
    pub fn of_summaries(sides: &[Option<TableSummary>; 2]) -> Option<Self> {
        let named = sides[1].as_ref().or(sides[0].as_ref())?;
        let change = |count: fn(&TableSummary) -> Option<u64>| {
            let [old, new] = sides.each_ref().map(|side| side.as_ref().map_or(Some(0), count));
            new?.checked_signed_diff(old?)
        };
        let columns =
            sides.each_ref().map(|side| side.as_ref().map_or(Some(&[][..]), |side| side.columns.as_deref()));
        let (old, new) = columns[0].zip(columns[1]).unwrap_or_default();
        let has_ids = named.format == Format::Iceberg || old.iter().chain(new).all(|column| column.id != 0);
        let is_same = |left: &Column, right: &Column| {
            if has_ids { left.id == right.id } else { left.name == right.name }
        };
        let has = |columns: &[Column], column: &Column| columns.iter().any(|other| is_same(other, column));
        let names = |columns: &[Column], is_wanted: &dyn Fn(&Column) -> bool| {
            columns.iter().filter(|column| is_wanted(column)).map(|column| column.name.clone()).collect()
        };
        Some(Self {
            name: named.name.clone(),
            kind: named.kind,
            rows: change(|side| side.rows),
            files: change(|side| side.files),
            delete_files: change(|side| side.delete_files),
            added_columns: names(new, &|column| !has(old, column)),
            removed_columns: names(old, &|column| !has(new, column)),
            changed_columns: names(new, &|column| has(old, column) && !old.contains(column)),
        })
    }
}

/// Writes, for example, `table sales.orders: +20 rows, +1 file, +column note`.
impl fmt::Display for TableChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::new();
        for (count, noun) in [(self.rows, "row"), (self.files, "file"), (self.delete_files, "delete file")] {
            if let Some(count) = count.filter(|count| *count != 0) {
                parts.push(format!("{count:+} {noun}{}", if count.unsigned_abs() == 1 { "" } else { "s" }));
            }
        }
        for (sign, names) in
            [('+', &self.added_columns), ('-', &self.removed_columns), ('~', &self.changed_columns)]
        {
            match &names[..] {
                [name] => parts.push(format!("{sign}column {name}")),
                [] => {}
                names => parts.push(format!("{sign}{} columns", names.len())),
            }
        }
        write!(
            f,
            "{} {}{}{}",
            self.kind,
            self.name,
            if parts.is_empty() { "" } else { ": " },
            parts.join(", ")
        )
    }
}
