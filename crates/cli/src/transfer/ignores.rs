//! Ignore files: patterns, in gitignore syntax, for the files of a folder and its subfolders.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use ignore::gitignore::{Gitignore, GitignoreBuilder};

use crate::text_file::text_of;

/// Name of an ignore file.
pub(crate) const IGNORE_FILE: &str = ".braidignore";

/// The fault of an ignore file, worded as the reason for which it is listed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Fault {
    /// One pattern is invalid; the others apply.
    #[error("{0}")]
    Pattern(String),
    /// Its patterns are unknown, so any file of its folder may be one to leave out.
    #[error("{0}")]
    Unreadable(String),
}

/// The patterns of the ignore files that were read. Paths are relative to the walked folder.
#[derive(Debug, Default)]
pub(super) struct Ignores(HashMap<PathBuf, Gitignore>);

impl Ignores {
    /// Reads the ignore file `name` of `folder` in `root`, if it has one.
    pub(super) fn read(&mut self, root: &Path, folder: &Path, name: &str) -> Result<(), Fault> {
        if !has_ignore_file(&root.join(folder), name) {
            return Ok(());
        }
        let file = root.join(folder).join(name);
        let unreadable = |reason| Fault::Unreadable(format!("it {reason}; its folder is left out"));
        let text = text(&file).map_err(unreadable)?;
        let (mut patterns, mut invalid) = (GitignoreBuilder::new("."), None);
        for (number, line) in (1..).zip(text.lines()) {
            if let Err(error) = patterns.add_line(None, line) {
                invalid.get_or_insert(format!("it has an invalid pattern: line {number}: {error}"));
            }
        }
        let patterns = patterns.build().map_err(|error| unreadable(format!("cannot be used: {error}")))?;
        self.0.insert(folder.to_owned(), patterns);
        invalid.map_or(Ok(()), |reason| Err(Fault::Pattern(reason)))
    }

    /// Returns whether a pattern leaves out this entry. The nearest ignore file with a match decides.
    pub(super) fn matches(&self, path: &Path, is_folder: bool) -> bool {
        self.matching_folder(path, is_folder).is_some()
    }

    /// Returns the folder whose ignore file leaves out this entry.
    pub(super) fn matching_folder<'a>(&self, path: &'a Path, is_folder: bool) -> Option<&'a Path> {
        if self.is_empty() {
            return None;
        }
        let mut matches = path.ancestors().skip(1).filter_map(|folder| {
            Some((folder, self.0.get(folder)?.matched(path.strip_prefix(folder).ok()?, is_folder)))
        });
        let (folder, found) = matches.find(|(_, found)| !found.is_none())?;
        found.is_ignore().then_some(folder)
    }

    /// Returns whether no ignore file was read.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a file at `path` would be left out, by its name or by that of a folder above it.
    pub(super) fn covers(&self, path: &Path) -> bool {
        self.matches(path, false) || path.ancestors().skip(1).any(|folder| self.matches(folder, true))
    }
}

/// Returns whether `folder` has an ignore file of this name, usable or not.
pub(super) fn has_ignore_file(folder: &Path, name: &str) -> bool {
    fs::symlink_metadata(folder.join(name)).is_ok_and(|found| !found.is_dir())
}

/// Returns the text of a file, or else the problem, worded to complete a sentence about it.
fn text(file: &Path) -> Result<String, String> {
    let unreadable = |error| format!("cannot be read: {error}");
    // Reading a named pipe would wait for a writer.
    if !fs::metadata(file).map_err(unreadable)?.is_file() {
        return Err("is not a file".to_owned());
    }
    text_of(fs::read(file).map_err(unreadable)?)
}
