//! Ignore files: patterns, in gitignore syntax, for the files of a folder and its subfolders. Also the names that no upload
//! takes, whatever the patterns say.

mod held;
mod own;

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use ignore::gitignore::{Gitignore, GitignoreBuilder};

pub use held::{format_held, parse_held};
pub use own::{
    CACHED_FILES_FOLDER, DATA_FOLDER_FILE, DATA_FOLDER_TITLE, HELD_FILE, LINK_FILE, Own, SELECTION_FILE,
};

/// Name of the ignore file that uploads obey.
pub const IGNORE_FILE: &str = ".braidignore";
/// Name of the ignore file whose matches uploads only warn of.
pub const GIT_IGNORE_FILE: &str = ".gitignore";

/// The fault of an ignore file, worded to complete a sentence about it.
#[derive(Debug, PartialEq, Eq)]
pub enum Fault {
    /// One pattern is invalid; the others apply.
    Pattern(String),
    /// Its patterns are unknown, so any file of its folder may be one to leave out.
    Unusable(String),
}

/// The patterns of some ignore files. All paths are relative to one folder.
#[derive(Debug, Default)]
pub struct Ignores(HashMap<PathBuf, Gitignore>);

impl Ignores {
    /// Adds the text of the ignore file of `folder`.
    ///
    /// # Errors
    /// The first of its faults.
    pub fn add(&mut self, folder: &Path, text: &str) -> Result<(), Fault> {
        let (mut patterns, mut invalid) = (GitignoreBuilder::new("."), None);
        for (number, line) in (1..).zip(lines(text)) {
            if let Err(error) = patterns.add_line(None, line) {
                invalid.get_or_insert(format!("has an invalid pattern: line {number}: {error}"));
            }
        }
        let patterns =
            patterns.build().map_err(|error| Fault::Unusable(format!("cannot be used: {error}")))?;
        self.0.insert(folder.to_owned(), patterns);
        invalid.map_or(Ok(()), |reason| Err(Fault::Pattern(reason)))
    }

    /// Returns whether a pattern leaves out this entry. The nearest ignore file with a match decides.
    pub fn matches(&self, path: &Path, is_folder: bool) -> bool {
        self.matching_folder(path, is_folder).is_some()
    }

    /// Returns the folder whose ignore file leaves out this entry.
    pub fn matching_folder<'a>(&self, path: &'a Path, is_folder: bool) -> Option<&'a Path> {
        if self.is_empty() {
            return None;
        }
        let mut matches = path.ancestors().skip(1).filter_map(|folder| {
            Some((folder, self.0.get(folder)?.matched(path.strip_prefix(folder).ok()?, is_folder)))
        });
        let (folder, found) = matches.find(|(_, found)| !found.is_none())?;
        found.is_ignore().then_some(folder)
    }

    /// Returns whether no ignore file was added.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a file at `path` would be left out, by its name or by that of a folder above it.
    pub fn covers(&self, path: &Path) -> bool {
        self.matches(path, false) || path.ancestors().skip(1).any(|folder| self.matches(folder, true))
    }
}

/// Splits a text at line ends of any system. A carriage return before `]` is none: patterns for macOS name the file `Icon[\r]` so.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| {
        let ends = line.match_indices('\r').map(|(at, _)| at).filter(|at| !line[at + 1..].starts_with(']'));
        let mut start = 0;
        ends.chain([line.len()]).map(move |end| &line[std::mem::replace(&mut start, end + 1)..end])
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_file_with_a_match_decides() {
        let mut ignores = Ignores::default();
        ignores.add(Path::new(""), "*.log\ncache/").unwrap();
        ignores.add(Path::new("a"), "!kept.log\n/own").unwrap();
        for (path, folder) in
            [("a/x.log", Some("")), ("a/kept.log", None), ("a/own", Some("a")), ("a/b/own", None)]
        {
            assert_eq!(ignores.matching_folder(Path::new(path), false), folder.map(Path::new), "{path}");
        }
        assert!(ignores.covers(Path::new("a/cache/kept.log")) && !ignores.covers(Path::new("a/cache")));
    }

    #[test]
    fn a_lone_carriage_return_ends_a_line() {
        assert!(lines("a\rb\r\nIcon[\r]\nc\r").eq(["a", "b", "Icon[\r]", "c", ""]));
    }

    #[test]
    fn an_invalid_pattern_is_named_and_the_others_apply() {
        let mut ignores = Ignores::default();
        let fault = ignores.add(Path::new(""), "a\n[z-a]\nb").unwrap_err();
        assert!(matches!(fault, Fault::Pattern(reason) if reason.contains("line 2")));
        assert!(ignores.matches(Path::new("b"), false));
    }
}
