//! Telling from paths alone that two sides have rewritten one directory of data files. Merges and working copies share this rule.

/// Returns the directory of a path, with its `/`; empty at the top.
pub fn parent_of(path: &str) -> &str {
    &path[..path.rfind('/').map_or(0, |slash| slash + 1)]
}

/// Returns whether a reader of tables would read a path. It skips markers and hidden files, such as `_SUCCESS`.
pub fn is_data_file(path: &str) -> bool {
    let name = &path[parent_of(path).len()..];
    name.ends_with(".parquet") || name.starts_with(|first| !matches!(first, '_' | '.'))
}

fn has_table_format(path: &str) -> bool {
    [".parquet", ".orc", ".avro"].iter().any(|ending| path.ends_with(ending))
}

/// What two sides did to the data files of a directory from which both have removed the same one.
#[derive(Debug, Clone, Copy, Default)]
pub struct Rewrite {
    /// Whether such a file has a format that only tables use.
    pub is_of_table: bool,
    /// The number of files that the directory had before.
    pub former_files: usize,
    /// The number of files that each side has removed.
    pub removed_files: [usize; 2],
    /// Whether each side has added a file that the other lacks.
    pub has_own_file: [bool; 2],
}

impl Rewrite {
    /// Takes a data file that both sides have removed.
    pub fn add_shared_removal(&mut self, path: &str) {
        self.is_of_table |= has_table_format(path);
    }

    /// Returns whether a file in the directory may have its rows. A table's files have such a format, or no ending.
    pub fn covers(&self, path: &str) -> bool {
        let has_ending = path[parent_of(path).len()..].contains('.');
        is_data_file(path) && (!self.is_of_table || has_table_format(path) || !has_ending)
    }

    /// Returns whether both sides' new files may have the same rows. Jobs overwrite a partition whole, but compact only some files
    /// of a table. Elsewhere, a few deletions among new files are everyday work.
    pub fn is_suspected(&self) -> bool {
        self.has_own_file == [true; 2]
            && (self.is_of_table || self.removed_files.iter().any(|removed| *removed >= self.former_files))
    }
}
