//! What a new file of a log takes from its table.

use std::collections::HashSet;
use std::ops::RangeInclusive;

use braid_types::Result;
use percent_encoding::percent_decode_str;

use super::log::{checkpoint_of, file_name, version_of};
use super::version::{lines, parse_line};
use crate::error::invalid;

/// The directory of a table's log, within that of the table.
pub const LOG: &str = "_delta_log/";

/// The directory of sidecars, within the log.
const SIDECARS: &str = "_sidecars/";

/// Number of digits of a version in the name of a file.
const DIGITS: usize = 20;

/// A file directly in a log, or a sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogFile<'a> {
    /// The directory of its table, which is empty or ends in `/`.
    pub table: &'a str,
    name: &'a str,
}

/// What one version takes from a table.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Removals {
    /// The data files that it removes, or hides rows of. They are relative to the table, unless they are URIs.
    pub files: Vec<String>,
    /// The data files that it adds whole.
    pub added: Vec<String>,
    /// Whether its writer says that the rows stay the same.
    pub is_compaction: bool,
    /// Whether it has new metadata, which may drop columns.
    pub has_metadata: bool,
}

impl<'a> LogFile<'a> {
    /// Returns the file at a path, if it is one.
    pub fn at(path: &'a str) -> Option<Self> {
        let parent = &path[..=path.rfind('/')?];
        let (directory, name) = path.split_at(parent.strip_suffix(SIDECARS).unwrap_or(parent).len());
        let table = directory.strip_suffix(LOG).filter(|table| table.is_empty() || table.ends_with('/'))?;
        Some(Self { table, name })
    }

    /// Returns whether it only tells readers where to start. Writers replace it with each checkpoint.
    pub fn is_hint(self) -> bool {
        self.name == "_last_checkpoint"
    }

    /// Returns whether it is a version, which [`Removals::of`] reads.
    pub fn is_version(self) -> bool {
        version_of(self.name).is_some()
    }

    /// Returns the versions that it stands for, if it is a compacted log.
    pub(super) fn compacted_versions(self) -> Option<RangeInclusive<u64>> {
        let (first, last) = self.name.strip_suffix(".compacted.json")?.split_once('.')?;
        Some(first.parse().ok()?..=last.parse().ok()?)
    }

    /// Returns whether it is a checkpoint, a part of one, or a sidecar.
    pub fn is_checkpoint(self) -> bool {
        checkpoint_of(self.name).is_some() || self.name.starts_with(SIDECARS)
    }

    /// Returns the path of the version that the log must have too, so that no change of rows is missing from it: the previous one
    /// for a version, and the last one that it covers for a checkpoint or a compacted log.
    pub fn rests_on(self) -> Option<String> {
        let version: u64 = match version_of(self.name) {
            Some(version) => version.checked_sub(1)?,
            None if self.name.ends_with(".crc") => return None,
            None => self.name.split('.').take_while(|part| part.len() == DIGITS).last()?.parse().ok()?,
        };
        Some(format!("{}{LOG}{}", self.table, file_name(version)))
    }
}

impl Removals {
    /// Reads a version.
    pub fn of(version: &[u8]) -> Result<Self> {
        let (mut removals, mut changes_rows) = (Self::default(), false);
        for line in lines(version) {
            let actions = parse_line(line).map_err(|error| invalid(format_args!("it {error}")))?;
            for (name, action) in actions.iter().filter(|(_, action)| !action.is_null()) {
                let is_removal = match name.as_str() {
                    "remove" => true,
                    "add" => !action["deletionVector"].is_null(),
                    _ => {
                        removals.has_metadata |= name == "metaData";
                        continue;
                    }
                };
                let uri = action["path"].as_str();
                let uri = uri.ok_or_else(|| invalid(format_args!("it has '{name}' without 'path'")))?;
                let files = if is_removal { &mut removals.files } else { &mut removals.added };
                files.push(percent_decode_str(uri).decode_utf8_lossy().into_owned());
                changes_rows |= is_removal && action["dataChange"] != false;
            }
        }
        // A file that gets a deletion vector is both removed and added.
        let mut seen = HashSet::new();
        removals.files.retain(|file| seen.insert(file.clone()));
        removals.is_compaction = !changes_rows && !removals.files.is_empty();
        Ok(removals)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_of_a_log_rests_on_a_version() {
        let [four, five] = [4, 5].map(|version| format!("{version:020}"));
        for (name, needed) in [
            (file_name(0), None),
            (file_name(5), Some(4)),
            (format!("{five}.checkpoint.parquet"), Some(5)),
            (format!("{five}.checkpoint.0000000001.0000000002.parquet"), Some(5)),
            (format!("{four}.{five}.compacted.json"), Some(5)),
            (format!("{five}.crc"), None),
            ("_last_checkpoint".to_owned(), None),
        ] {
            let needed = needed.map(|version| format!("t/{LOG}{}", file_name(version)));
            assert_eq!(LogFile::at(&format!("t/{LOG}{name}")).unwrap().rests_on(), needed, "{name}");
        }
        assert!(LogFile::at("t/_delta_log/_sidecars/a.parquet").unwrap().is_checkpoint());
        assert_eq!(LogFile::at("_delta_log/1.json").unwrap().table, "");
        assert_eq!(["t/my_delta_log/1.json", "t/_delta_log/a/1.json", "a"].map(LogFile::at), [None; 3]);
    }

    #[test]
    fn removed_files_and_hidden_rows_are_found() {
        let of = |actions: &[&str]| Removals::of(actions.join("\n").as_bytes());
        let append = of(&[r#"{"add": {"path": "a", "deletionVector": null}, "remove": null}"#]).unwrap();
        assert_eq!(append, Removals { added: vec!["a".to_owned()], ..Removals::default() });
        let hidden = r#"{"add": {"path": "a%20b", "deletionVector": {}}}"#;
        for actions in [&[hidden][..], &[hidden, r#"{"remove": {"path": "a%20b"}}"#][..]] {
            assert_eq!(
                of(actions).unwrap(),
                Removals { files: vec!["a b".to_owned()], ..Removals::default() }
            );
        }
        assert!(of(&[r#"{"remove": {"path": "a", "dataChange": false}}"#]).unwrap().is_compaction);
        assert!(of(&[r#"{"metaData": {}}"#]).unwrap().has_metadata);
        assert!(of(&["{"]).is_err() && of(&[r#"{"remove": {}}"#]).is_err());
    }
}
