//! The rows of prefix packs.

use braid_files::{Group, GroupWriter};
use braid_types::{Entry, MetarangeId, Result};
use bytes::Bytes;
use parquet::data_type::{BoolType, ByteArrayType, Int64Type};
use parquet::errors::ParquetError;

use crate::route::Route;
use crate::run::Row;
use crate::{PathChange, PathSpan, Position};

/// A directory that either a commit or its first parent lacks entirely.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixChange {
    /// It ends in `/`, or is empty for the whole tree.
    pub prefix: Bytes,
    /// Whether the commit added the directory. Otherwise it removed it.
    pub is_added: bool,
    /// As [`PathChange::is_merged`], for each of the paths.
    pub is_merged: bool,
    /// The number of paths that it stands for.
    pub paths: u64,
    /// A tree that has those paths.
    pub tree: MetarangeId,
}

/// A packed change of a directory. It stands for those paths of its witness that no commit on its route has changed. The directory's
/// other paths have rows of their own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixRow {
    /// The commit.
    pub position: Position,
    /// The change, with the tree of the witness.
    pub change: PrefixChange,
    pub(crate) route: Route,
}

impl PrefixRow {
    /// Returns the commit whose tree the row needs.
    pub fn witness(&self) -> Position {
        self.route.end()
    }

    pub(crate) fn span(&self) -> PathSpan {
        let prefix = &self.change.prefix;
        let end = prefix.strip_suffix(b"/").map(|name| [name, b"0"].concat().into());
        PathSpan { start: prefix.clone(), end }
    }

    pub(crate) fn change_of(&self, path: &[u8], entry: Entry) -> PathChange {
        let change =
            PathChange { path: path.to_vec(), old: None, new: None, is_merged: self.change.is_merged };
        match self.change.is_added {
            true => PathChange { new: Some(entry), ..change },
            false => PathChange { old: Some(entry), ..change },
        }
    }
}

/// Returns those of the sorted rows whose directories have a path, in order.
pub(crate) fn rows_around<'r>(rows: &'r [PrefixRow], path: &[u8]) -> Vec<&'r PrefixRow> {
    let mut found = Vec::new();
    for end in (0..=path.len()).filter(|end| *end == 0 || path[end - 1] == b'/') {
        let first = rows.partition_point(|row| row.change.prefix[..] < path[..end]);
        found.extend(rows[first..].iter().take_while(|row| row.change.prefix[..] == path[..end]));
    }
    found
}

/// Returns those of the sorted rows whose directories overlap a span, in order.
pub(crate) fn rows_in<'r>(rows: &'r [PrefixRow], span: &PathSpan) -> Vec<&'r PrefixRow> {
    let mut found = rows_around(rows, &span.start);
    let first = rows.partition_point(|row| row.change.prefix <= span.start);
    found.extend(rows[first..].iter().take_while(|row| span.reaches(&row.change.prefix)));
    found
}

impl Row for PrefixRow {
    const FOLDER: &str = "prefixes";
    const SCHEMA: &str = "message prefix {
        required binary prefix (STRING);
        required int64 position;
        required boolean added;
        required boolean merged;
        required int64 paths;
        required binary witness_tree;
        required group route (LIST) { repeated group list { required int64 element; } }
    }";

    fn key(&self) -> (&[u8], Position) {
        (&self.change.prefix, self.position)
    }

    fn weight(&self) -> usize {
        size_of::<Self>() + self.change.prefix.len() + size_of_val(self.route.legs())
    }

    fn write(rows: &[Self], group: &mut GroupWriter<'_>) -> Result<(), ParquetError> {
        group.required::<ByteArrayType>(rows.iter().map(|row| row.change.prefix.to_vec()))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.position))?;
        group.required::<BoolType>(rows.iter().map(|row| row.change.is_added))?;
        group.required::<BoolType>(rows.iter().map(|row| row.change.is_merged))?;
        group.required::<Int64Type>(rows.iter().map(|row| row.change.paths.cast_signed()))?;
        group.required::<ByteArrayType>(rows.iter().map(|row| row.change.tree.as_bytes().to_vec()))?;
        group.list::<Int64Type>(rows.iter().map(|row| row.route.encode()))
    }

    fn read(mut group: Group) -> Result<Vec<Self>> {
        let prefixes = group.required::<ByteArrayType>()?;
        let positions = group.required::<Int64Type>()?;
        let added = group.required::<BoolType>()?;
        let merged = group.required::<BoolType>()?;
        let paths = group.required::<Int64Type>()?;
        let trees = group.required::<ByteArrayType>()?;
        let routes = group.list::<Int64Type>()?;
        let row = |row: usize| {
            let change = PrefixChange {
                prefix: Bytes::copy_from_slice(prefixes[row].data()),
                is_added: added[row],
                is_merged: merged[row],
                paths: paths[row].cast_unsigned(),
                tree: MetarangeId::from_slice(trees[row].data())?,
            };
            Some(Self {
                position: positions[row] as Position,
                change,
                route: Route::decode(routes.row(row))?,
            })
        };
        (0..group.rows())
            .map(row)
            .collect::<Option<_>>()
            .ok_or_else(|| group.damaged("a witness is malformed"))
    }
}
