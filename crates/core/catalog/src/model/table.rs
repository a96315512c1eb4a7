//! Delta tables, as their paths show them. Tables of other formats are [units](crate::model::unit).
//!
//! A table is a directory. One directory in it, its *log*, says which of its files make up each version.

use std::collections::BTreeMap;

use braid_types::{Code, Error, PathPattern, ROW_KEYS_KEY, Result, RowKeys, TABLES_KEY};

use super::unit::{directories_around, refuse_own_units};

/// The directory of a Delta log, within that of its table.
pub const DELTA_LOG: &str = "_delta_log/";

/// A Delta table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeltaTable {
    /// Its directory, which ends in `/`; empty at the top of a repository.
    pub directory: String,
    /// The directory of its log.
    pub(crate) log: String,
}

impl DeltaTable {
    pub(crate) fn delta(directory: &str) -> Self {
        Self { directory: directory.to_owned(), log: format!("{directory}{DELTA_LOG}") }
    }

    /// Returns the outermost table of whose log `path` is a part.
    pub(crate) fn of_log_file(path: &str) -> Option<Self> {
        list_possible_logs(path).find(|table| table.has_in_log(path))
    }

    pub(crate) fn has_in_log(&self, path: &str) -> bool {
        path.strip_prefix(&self.log).is_some_and(|file| !file.is_empty())
    }

    /// Returns the number of the version that `path` is in a Delta log.
    pub(crate) fn delta_version(&self, path: &[u8]) -> Option<u64> {
        str::from_utf8(path).ok()?.strip_prefix(&self.log)?.strip_suffix(".json")?.parse().ok()
    }
}

/// Returns the pattern that matches only this path, or everything in this directory.
pub(crate) fn literal_pattern(path: &str) -> String {
    if path.is_empty() {
        return "**".to_owned();
    }
    PathPattern::escape(path)
}

/// Returns the tables whose log would be a directory around `path`, the outermost first.
pub fn list_possible_logs(path: &str) -> impl Iterator<Item = DeltaTable> {
    directories_around(path)
        .filter(|directory| path[directory.len()..].starts_with(DELTA_LOG))
        .map(DeltaTable::delta)
}

/// Checks what the metadata of a merge, a revert or a cherry-pick says about tables.
pub(crate) fn check_table_options(metadata: &BTreeMap<String, String>) -> Result<()> {
    read_own_row_keys(metadata)?;
    refuse_own_units(metadata)
}

/// Returns the keys of rows in the metadata of a merge, a revert or a cherry-pick.
pub(crate) fn read_own_row_keys(metadata: &BTreeMap<String, String>) -> Result<RowKeys> {
    let keys = RowKeys::from_metadata(metadata)?;
    if asks_to_combine(metadata)? == Some(false) && !keys.is_empty() {
        let message =
            "a key asks for rows to be merged, and `--tables refuse` forbids that: leave out one of them";
        return Err(Error::new(Code::InvalidArgument, ROW_KEYS_KEY, message));
    }
    Ok(keys)
}

/// Returns whether metadata asks for appends to be combined; `None` if it does not say.
pub(crate) fn asks_to_combine(metadata: &BTreeMap<String, String>) -> Result<Option<bool>> {
    match metadata.get(TABLES_KEY).map(String::as_str) {
        None => Ok(None),
        Some("combine") => Ok(Some(true)),
        Some("refuse") => Ok(Some(false)),
        Some(other) => {
            let message = format!("'{TABLES_KEY}' must be 'combine' or 'refuse', not '{other:.64}'");
            Err(Error::new(Code::InvalidArgument, TABLES_KEY, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pattern_of_a_table_matches_only_its_paths() {
        let pattern = |path| {
            PathPattern::new(literal_pattern(&DeltaTable::of_log_file(path).unwrap().directory)).unwrap()
        };
        assert!(pattern("_delta_log/1.json").matches("a/b"));
        let odd = pattern(r"a*\?/_delta_log/1.json");
        assert!(odd.matches(r"a*\?/x") && !odd.matches(r"ab\c/x"));
    }
}
