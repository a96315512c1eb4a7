//! The actions that add and remove data files.

use std::borrow::Cow;

use braid_types::Result;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::error::invalid;
use crate::plan::FileId;
use crate::stamp::format_uuid;

const Z85: &[u8] = b"0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

/// What an action takes in a map, beside its text and that of its id.
const ENTRY_BYTES: usize = 80;

/// An `add` or a `remove` action. It is kept as text, which takes a fraction of the memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileAction(Box<str>);

impl FileAction {
    /// Returns an action with the id of its rows, which is the file's path and its deletion vector.
    pub(super) fn new(action: &Value) -> Result<(FileId, Self)> {
        Ok((Self::id_of(action)?, Self(action.to_string().into())))
    }

    /// Keeps an action, with all of its statistics or with only the number of rows.
    pub(super) fn of(mut action: Value, keeps_statistics: bool) -> Self {
        if !keeps_statistics && action["stats"].is_string() {
            action["stats"] = stored_rows(&action).map(|rows| json!({"numRecords": rows}).to_string()).into();
        }
        Self(action.to_string().into())
    }

    pub(super) fn id_of(action: &Value) -> Result<FileId> {
        let path =
            action["path"].as_str().ok_or_else(|| invalid("has an action on a file without 'path'"))?;
        let (path, vector) = (Self::decode_uri(path), &action["deletionVector"]);
        Ok(match vector["pathOrInlineDv"].as_str() {
            Some(name) => format!("{path}#{name}@{}", vector["offset"].as_i64().unwrap_or(0)).into(),
            None => path.into(),
        })
    }

    /// Returns the path in an action's URI, which is the id of a file without a deletion vector.
    pub(super) fn decode_uri(uri: &str) -> Cow<'_, str> {
        // Few URIs have an escape, and finding one is several times as fast as decoding.
        if uri.contains('%') { percent_decode_str(uri).decode_utf8_lossy() } else { uri.into() }
    }

    /// Returns its fields.
    pub fn fields(&self) -> Value {
        serde_json::from_str(&self.0).expect("it was written as JSON")
    }

    /// Returns the memory that it takes in a map, together with its id.
    pub(super) fn memory(&self, id: &str) -> usize {
        id.len() + self.0.len() + ENTRY_BYTES
    }

    /// Returns the paths of the data file and of its deletion vector within the table's directory, or the URI of one elsewhere.
    pub fn paths(&self) -> Vec<Result<String, String>> {
        paths_of(&self.fields())
    }
}

/// Returns the number of rows in an action's data file, including those that a deletion vector hides.
pub(super) fn stored_rows(action: &Value) -> Option<u64> {
    #[derive(Deserialize)]
    struct Statistics {
        #[serde(rename = "numRecords")]
        rows: u64,
    }
    serde_json::from_str::<Statistics>(action["stats"].as_str()?).ok().map(|statistics| statistics.rows)
}

/// Returns what [`FileAction::paths`] does.
pub(super) fn paths_of(fields: &Value) -> Vec<Result<String, String>> {
    let (uri, vector) = (fields["path"].as_str().unwrap_or_default(), &fields["deletionVector"]);
    let mut paths = vec![match uri.starts_with('/') || uri.contains(":/") {
        true => Err(uri.to_owned()),
        false => Ok(percent_decode_str(uri).decode_utf8_lossy().into_owned()),
    }];
    if let Some(name) = vector["pathOrInlineDv"].as_str().filter(|_| vector["storageType"] != "i") {
        paths.push(vector_path(name).filter(|_| vector["storageType"] == "u").ok_or_else(|| name.to_owned()));
    }
    paths
}

/// Decodes the name of a deletion vector's file: a directory, and a UUID in Z85.
fn vector_path(name: &str) -> Option<String> {
    let (directory, encoded) = name.split_at_checked(name.len().checked_sub(20)?)?;
    let id = decode_z85(encoded)?.try_into().ok()?;
    let slash = if directory.is_empty() { "" } else { "/" };
    Some(format!("{directory}{slash}deletion_vector_{}.bin", format_uuid(id)))
}

/// In the last group, delta-rs writes `#` for each byte that the data lacks. No whole group begins with that digit.
pub(super) fn decode_z85(text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    for (index, group) in text.as_bytes().chunks(5).enumerate() {
        let is_last = index + 1 == text.len() / 5;
        let padding =
            group.iter().take(if is_last { 3 } else { 0 }).take_while(|digit| **digit == b'#').count();
        let number = group[padding..].iter().try_fold(0_u32, |number, digit| {
            number.checked_mul(85)?.checked_add(Z85.iter().position(|known| known == digit)? as u32)
        })?;
        bytes.extend(number.to_be_bytes().strip_prefix(&[0; 3][..padding])?);
    }
    text.len().is_multiple_of(5).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_group_of_z85_can_be_padded() {
        assert_eq!(decode_z85("Hello##031"), Some(vec![0x86, 0x4f, 0xd2, 0x6f, 1, 0]));
        assert_eq!(decode_z85("###01"), Some(vec![1]));
        for damaged in ["##031Hello", "###99", "#####", "Hell"] {
            assert_eq!(decode_z85(damaged), None, "{damaged}");
        }
    }
}
