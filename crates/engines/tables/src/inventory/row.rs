//! What the rows of both formats mean.

use braid_types::{Result, Time};
use serde::{Deserialize, Serialize};

use crate::error::invalid;

/// The current version of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// Its bucket.
    pub bucket: String,
    /// Its key, decoded.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its entity tag, without quotes.
    pub etag: String,
    /// Its modification time, in whole seconds.
    pub modified: Time,
}

/// A column that is read, by its name in a CSV schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Name {
    /// The name of the bucket.
    Bucket,
    /// The key.
    Key,
    /// Whether it is the current version.
    IsLatest,
    /// Whether it is a delete marker.
    IsDeleteMarker,
    /// The size in bytes.
    Size,
    /// The modification time.
    LastModifiedDate,
    /// The entity tag.
    ETag,
}

/// Returns what each of these columns is, if it is read. Refuses a schema that lacks one.
pub fn identify(columns: &[&str]) -> Result<Vec<Option<Name>>> {
    let name = |column: &&str| match *column {
        "Bucket" | "bucket" => Some(Name::Bucket),
        "Key" | "key" => Some(Name::Key),
        "IsLatest" | "is_latest" => Some(Name::IsLatest),
        "IsDeleteMarker" | "is_delete_marker" => Some(Name::IsDeleteMarker),
        "Size" | "size" => Some(Name::Size),
        "LastModifiedDate" | "last_modified_date" => Some(Name::LastModifiedDate),
        "ETag" | "e_tag" => Some(Name::ETag),
        _ => None,
    };
    let names: Vec<_> = columns.iter().map(name).collect();
    let mut needed = vec![Name::Bucket, Name::Key, Name::Size, Name::LastModifiedDate, Name::ETag];
    if columns.iter().any(|column| ["VersionId", "version_id"].contains(column)) {
        needed.extend([Name::IsLatest, Name::IsDeleteMarker]);
    }
    match needed.into_iter().find(|name| !names.contains(&Some(*name))) {
        Some(name) => Err(invalid(format_args!(
            "it lacks the field {name:?}: add that to the inventory's configuration"
        ))),
        None => Ok(names),
    }
}

/// One version of an object, or a delete marker.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Row {
    /// [`Name::Bucket`]. Each field is `None` if it is empty.
    pub bucket: Option<String>,
    /// [`Name::Key`], decoded.
    pub key: Option<String>,
    /// [`Name::IsLatest`].
    pub is_latest: Option<bool>,
    /// [`Name::IsDeleteMarker`].
    pub is_delete_marker: Option<bool>,
    /// [`Name::Size`].
    pub size: Option<u64>,
    /// [`Name::LastModifiedDate`], in seconds since 1970.
    pub modified_seconds: Option<i64>,
    /// [`Name::ETag`].
    pub etag: Option<String>,
}

impl Row {
    /// Returns the object, unless a listing would not show it.
    pub fn into_current(self) -> Result<Option<Object>> {
        if self.is_latest == Some(false) || self.is_delete_marker == Some(true) {
            return Ok(None);
        }
        let key = self.key.ok_or_else(|| invalid("a row has no Key"))?;
        let lacks = |name: Name| invalid(format_args!("the row of '{key:.1024}' has no {name:?}"));
        Ok(Some(Object {
            bucket: self.bucket.ok_or_else(|| lacks(Name::Bucket))?,
            size: self.size.ok_or_else(|| lacks(Name::Size))?,
            etag: self.etag.ok_or_else(|| lacks(Name::ETag))?.trim_matches('"').to_owned(),
            modified: Time::from_seconds(self.modified_seconds.ok_or_else(|| lacks(Name::LastModifiedDate))?),
            key,
        }))
    }
}

/// Maximum length of a field that is read, in bytes. A key has up to 1,024, and three times as many when it is encoded.
pub const FIELD_BYTES: usize = 3 * 1024;
