//! What a reader needs for the rows of a table, in either format.

use std::collections::{BTreeMap, HashMap};

use serde::{Deserialize, Serialize};

/// The setting that tells a table from an earlier one of the same name.
pub const TABLE_ID: &str = "id";

/// One version of a table.
#[derive(Debug, Default)]
pub struct Scan {
    /// Its columns.
    pub fields: Vec<Field>,
    /// The columns that identify a row.
    pub key: Vec<String>,
    /// Its data files.
    pub files: Vec<DataFile>,
    /// The number of further data files, which were left out because another version has them too.
    pub shared_files: u64,
    /// What else defines it, by names such as `partitioning`.
    pub settings: BTreeMap<String, String>,
}

/// A column of a table's schema, or a part of a nested one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    /// The name that is shown.
    pub name: String,
    /// The type as Iceberg or Delta spells it, such as `long` or `decimal(9, 2)`.
    pub kind: String,
    /// The field id. It finds the column in files that have ids, and on the other side of a diff.
    pub id: Option<i32>,
    /// Its name in files, if that is not `name`.
    pub physical_name: Option<String>,
    /// If the table has a name mapping, all names that it has in files without ids. No other name then finds it.
    pub mapped_names: Option<Vec<String>>,
    /// Its value in files that lack it.
    pub default: Literal,
    /// The fields of a struct, the element of a list, or the key and the value of a map. If there are none, the files decide.
    pub children: Vec<Field>,
}

impl Field {
    /// Returns its name in files.
    pub fn stored_name(&self) -> &str {
        self.physical_name.as_ref().unwrap_or(&self.name)
    }

    fn is_found_like(&self, other: &Self) -> bool {
        let names =
            |field: &Self| field.mapped_names.clone().unwrap_or_else(|| vec![field.stored_name().to_owned()]);
        let has_only_id = |field: &Self| {
            field.id.is_some() && field.physical_name.is_none() && field.mapped_names.is_none()
        };
        self.id == other.id && (has_only_id(self) && has_only_id(other) || names(self) == names(other))
    }
}

/// Returns whether any file gives the same values under two schemas, in the columns that both have.
pub fn read_alike(before: &[Field], after: &[Field]) -> bool {
    let by_name: HashMap<_, _> = before.iter().map(|field| (&field.name, field)).collect();
    let by_id: HashMap<_, _> = before.iter().filter_map(|field| Some((field.id?, field))).collect();
    let by_stored_name: HashMap<_, _> = before.iter().map(|field| (field.stored_name(), field)).collect();
    after.iter().all(|new| {
        let origins = [
            by_name.get(&new.name),
            new.id.and_then(|id| by_id.get(&id)),
            by_stored_name.get(new.stored_name()),
        ];
        let mut origins: Vec<_> = origins.into_iter().flatten().collect();
        origins.dedup_by(|a, b| std::ptr::eq(**a, **b));
        origins.into_iter().all(|old| {
            old.is_found_like(new) && old.default == new.default && read_alike(&old.children, &new.children)
        })
    })
}

/// A value that a table keeps in its metadata, in the form that it has there. The type of its column gives it a meaning.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Literal {
    /// Null.
    #[default]
    Null,
    /// A partition value in Delta's log, or in the name of a folder.
    Text(String),
    /// A partition value in a manifest: an integer, or a number of days or of parts of a second.
    Integer(i64),
    /// Any other partition value in a manifest.
    Bytes(Vec<u8>),
    /// A default in Iceberg's schema, as JSON.
    Json(String),
    /// A partition value of a form that no type has.
    Malformed,
}

/// A file that a table names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileRef {
    /// A URI for Iceberg, and a path in the table's directory for Delta.
    pub path: String,
    /// The size that Iceberg records. Delta's files are objects, whose entries have theirs.
    pub size: u64,
    /// Why it must not or cannot be read, such as `is encrypted`.
    pub obstacle: Option<&'static str>,
}

/// A file of rows.
#[derive(Debug, PartialEq, Eq)]
pub struct DataFile {
    /// The file.
    pub file: FileRef,
    /// The values of its partition columns.
    pub partition: Vec<(String, Literal)>,
    /// The deletes that may apply to it.
    pub deletes: Vec<Delete>,
}

/// Rows that a table has deleted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Delete {
    /// A delete file of Iceberg. One that does not delete by position has an obstacle.
    File(FileRef),
    /// A deletion vector, at an offset of a file.
    Vector(FileRef, u64),
    /// A deletion vector in Delta's log.
    InlineVector(Vec<u8>),
}

/// The obstacle of a file that the server could read, although the table's readers may not.
pub(crate) const OUTSIDE: &str = "is outside of the table";
