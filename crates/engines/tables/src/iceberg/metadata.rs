//! What tables and views have in common: their files, and commits.

use std::collections::BTreeMap;
use std::io::Read;

use braid_types::Result;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::requirement::Requirement;
use super::table::TableMetadata;
use super::update::Update;
use super::view::ViewMetadata;
use crate::FILE_BYTES;
use crate::error::invalid;
use crate::stamp::Stamp;
use crate::summary::{Column, Kind};

/// Maximum number of updates and requirements in a commit.
const COMMIT_STEPS: usize = 10_000;

/// The content of a metadata file.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(untagged)]
pub enum Metadata {
    /// That of a table.
    Table(Box<TableMetadata>),
    /// That of a view.
    View(Box<ViewMetadata>),
}

/// A change of a table or a view, as the REST protocol sends it.
#[derive(Debug, Clone, Deserialize)]
pub struct Commit {
    #[serde(default)]
    pub(crate) requirements: Vec<Requirement>,
    pub(crate) updates: Vec<Update>,
}

/// Parses a metadata file, which may be compressed with gzip.
pub(crate) fn parse_json<T: DeserializeOwned>(file: &[u8]) -> Result<T> {
    let mut plain = Vec::new();
    if file.starts_with(&[0x1f, 0x8b]) {
        // A larger one is cut off, and so is no JSON.
        let read = flate2::bufread::GzDecoder::new(file).take(FILE_BYTES).read_to_end(&mut plain);
        read.map_err(|error| invalid(format_args!("the metadata file cannot be decompressed: {error}")))?;
    }
    let parsed = serde_json::from_slice(if plain.is_empty() { file } else { &plain });
    parsed.map_err(|error| invalid(format_args!("the metadata file cannot be read: {error}")))
}

impl Metadata {
    /// Parses a metadata file.
    pub fn parse(kind: Kind, file: &[u8]) -> Result<Self> {
        match kind {
            Kind::Table => Ok(Self::Table(Box::new(parse_json::<TableMetadata>(file)?.checked()?))),
            Kind::View => {
                let view: ViewMetadata = parse_json(file)?;
                view.schema()?;
                Ok(Self::View(Box::new(view)))
            }
        }
    }

    /// Returns its file.
    ///
    /// # Errors
    /// If that is larger than [`FILE_BYTES`], or nested too deeply to be read again.
    pub fn to_file(&self) -> Result<Vec<u8>> {
        let file = serde_json::to_vec(self).map_err(invalid)?;
        if file.len() as u64 > FILE_BYTES {
            return Err(invalid(format_args!(
                "the metadata would have more than {FILE_BYTES} bytes: expire snapshots"
            )));
        }
        if depth(&file) > 120 {
            return Err(invalid("the metadata is nested too deeply"));
        }
        Ok(file)
    }

    /// Returns the version that a commit makes of this one, which is in the file `uri`; `None` if nothing changes.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) if the commit is for another version.
    pub fn commit(&self, uri: &str, commit: &Commit, stamp: &Stamp) -> Result<Option<Self>> {
        if commit.requirements.len() + commit.updates.len() > COMMIT_STEPS {
            return Err(invalid(format_args!("a commit can have {COMMIT_STEPS} requirements and updates")));
        }
        commit.requirements.iter().try_for_each(|required| required.check(self))?;
        let mut next = match self {
            Self::Table(table) => Self::Table(Box::new(table.updated(&commit.updates, stamp)?)),
            Self::View(view) => Self::View(Box::new(view.updated(&commit.updates, stamp)?)),
        };
        if next == *self {
            return Ok(None);
        }
        if let Self::Table(table) = &mut next {
            table.finish(Some(uri), stamp);
        }
        Ok(Some(next))
    }

    /// Returns whether it is a table or a view.
    pub fn kind(&self) -> Kind {
        if self.table().is_some() { Kind::Table } else { Kind::View }
    }

    /// Returns the table, if it is one.
    pub fn table(&self) -> Option<&TableMetadata> {
        if let Self::Table(table) = self { Some(table) } else { None }
    }

    /// Returns its UUID.
    pub fn uuid(&self) -> &str {
        match self {
            Self::Table(table) => &table.table_uuid,
            Self::View(view) => &view.view_uuid,
        }
    }

    /// Returns its location.
    pub fn location(&self) -> &str {
        match self {
            Self::Table(table) => &table.location,
            Self::View(view) => &view.location,
        }
    }

    /// Returns its properties.
    pub fn properties(&self) -> &BTreeMap<String, String> {
        match self {
            Self::Table(table) => &table.properties,
            Self::View(view) => &view.properties,
        }
    }

    /// Returns its current columns.
    pub fn columns(&self) -> Vec<Column> {
        let schema = match self {
            Self::Table(table) => table.layout.schema(),
            Self::View(view) => view.schema(),
        };
        schema.map(super::schema::Schema::columns).unwrap_or_default()
    }
}

/// Returns the deepest nesting of valid JSON.
fn depth(json: &[u8]) -> usize {
    let (mut depth, mut deepest, mut is_text, mut is_escaped) = (0, 0, false, false);
    for byte in json {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_text = !is_text,
            b'{' | b'[' if !is_text => (depth, deepest) = (depth + 1, deepest.max(depth + 1)),
            b'}' | b']' if !is_text => depth -= 1,
            _ => {}
        }
    }
    deepest
}
