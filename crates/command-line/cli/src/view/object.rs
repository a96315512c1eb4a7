//! Objects.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::{ListItem, Object};
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, Size, WholeSeconds};

/// JSON form of an object.
#[derive(Serialize)]
pub(crate) struct ObjectJson {
    path: String,
    physical_address: String,
    size: u64,
    checksum: String,
    content_type: String,
    metadata: BTreeMap<String, String>,
    mtime: String,
    /// A string of digits, because not every JSON parser reads large numbers exactly.
    generation: String,
}

impl From<Object> for ObjectJson {
    fn from(object: Object) -> Self {
        Self {
            path: object.path.as_str().to_owned(),
            physical_address: object.entry.address,
            size: object.entry.size,
            checksum: object.entry.checksum,
            content_type: object.entry.content_type,
            metadata: object.entry.metadata,
            mtime: object.entry.mtime.to_string(),
            generation: object.generation.to_string(),
        }
    }
}

/// An object, in full.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct ObjectView(ObjectJson);

impl From<Object> for ObjectView {
    fn from(object: Object) -> Self {
        Self(object.into())
    }
}

impl fmt::Display for ObjectView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let object = &self.0;
        writeln!(f, "path:         {}", Plain(&object.path))?;
        writeln!(f, "size:         {} ({} bytes)", Size(object.size), object.size)?;
        writeln!(f, "mtime:        {}", WholeSeconds(&object.mtime))?;
        writeln!(f, "checksum:     {}", Plain(&object.checksum))?;
        writeln!(f, "generation:   {}", object.generation)?;
        writeln!(f, "content type: {}", Plain(&object.content_type))?;
        write!(f, "address:      {}", Plain(&object.physical_address))?;
        for (key, value) in &object.metadata {
            write!(f, "\nmetadata:     {} = {}", Plain(key), Plain(value))?;
        }
        Ok(())
    }
}

/// One line of a listing.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum ListLine {
    /// An object.
    Object {
        object: ObjectJson,
        /// Show the size as a plain number.
        #[serde(skip)]
        bytes: bool,
    },
    /// A common prefix of several paths.
    CommonPrefix { common_prefix: String },
}

impl ListLine {
    pub(crate) fn new(item: ListItem, bytes: bool) -> Self {
        match item {
            ListItem::Object(object) => Self::Object { object: object.into(), bytes },
            ListItem::CommonPrefix(prefix) => {
                Self::CommonPrefix { common_prefix: prefix.as_str().to_owned() }
            }
        }
    }
}

impl TableRow for ListLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let (kind, size, mtime, path) = match self {
            Self::Object { object, bytes } => {
                let size = if *bytes { object.size.to_string() } else { Size(object.size).to_string() };
                ("object", size, object.mtime.as_str(), &object.path)
            }
            Self::CommonPrefix { common_prefix } => ("prefix", "-".into(), "-", common_prefix),
        };
        vec![
            TableCell::new("KIND", kind),
            TableCell::new("SIZE", size).right_aligned(12),
            TableCell::new("MODIFIED", WholeSeconds(mtime)).padded(20),
            TableCell::new("PATH", path),
        ]
    }
}
