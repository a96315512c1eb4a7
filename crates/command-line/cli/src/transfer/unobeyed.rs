//! The ignore files that an upload does not obey: every `.gitignore`, and a `.braidignore` above the uploaded folder.

use std::collections::HashSet;
use std::fs;
use std::path::{Path, PathBuf};

use braid_ignores::{GIT_IGNORE_FILE, Ignores};

use crate::transfer::ignores::{find_project, read_ignore_file};
use crate::transfer::{IGNORE_FILE, folders_above, is_of_git};

/// The patterns for the files of a folder. An ignore file in it is read when it is first needed.
///
/// As in Git, a file that cannot be used is passed over.
pub(super) struct Unobeyed {
    /// The topmost folder whose ignore files count. The paths of the patterns start here.
    top: PathBuf,
    /// The path from there to the uploaded folder.
    inner: PathBuf,
    of_git: Ignores,
    of_braid: Ignores,
    read: HashSet<String>,
}

/// What a pattern has matched.
pub(super) struct Match {
    /// A file, or a folder with its slash.
    pub(super) entry: String,
    /// The ignore file, if it is above the uploaded folder.
    pub(super) file_above: Option<PathBuf>,
}

impl Unobeyed {
    /// Reads the ignore files above `folder`, up to the nearest top of a Git repository or a working copy. If there is none, no
    /// `.gitignore` above it counts, and every `.braidignore` does.
    pub(super) fn of(folder: &Path) -> Self {
        let folder = fs::canonicalize(folder).unwrap_or_else(|_| folder.to_owned());
        let project = folder.parent().and_then(find_project);
        let top = project.or(folder.ancestors().last()).unwrap_or(&folder);
        let inner = folder.strip_prefix(top).unwrap_or(Path::new(""));
        let (mut of_git, mut of_braid) = (Ignores::default(), Ignores::default());
        for above in inner.ancestors().skip(1) {
            let _ = read_ignore_file(&mut of_braid, top, above, IGNORE_FILE);
            if project.is_some() {
                let _ = read_ignore_file(&mut of_git, top, above, GIT_IGNORE_FILE);
            }
        }
        Self { top: top.to_owned(), inner: inner.to_owned(), of_git, of_braid, read: HashSet::new() }
    }

    /// Returns whether no ignore file has been found so far.
    pub(super) fn is_empty(&self) -> bool {
        self.of_git.is_empty() && self.of_braid.is_empty()
    }

    /// Returns the topmost folder above `file` that a pattern names, or else the file if one names that. The uploaded folder itself
    /// is never a match.
    pub(super) fn find(&mut self, file: &str) -> Option<Match> {
        if is_of_git(file) {
            return None;
        }
        self.enter("");
        for folder in folders_above(file) {
            if let Some(found) = self.matched(folder, true) {
                return Some(found);
            }
            self.enter(folder);
        }
        self.matched(file, false)
    }

    fn enter(&mut self, folder: &str) {
        if self.read.insert(folder.to_owned()) {
            let folder = self.inner.join(folder);
            let _ = read_ignore_file(&mut self.of_git, &self.top, &folder, GIT_IGNORE_FILE);
            if !self.of_braid.is_empty() {
                // It is obeyed, but may make exceptions from the patterns above it.
                let _ = read_ignore_file(&mut self.of_braid, &self.top, &folder, IGNORE_FILE);
            }
        }
    }

    fn matched(&self, entry: &str, is_folder: bool) -> Option<Match> {
        let path = self.inner.join(entry);
        let above = |folder: &Path, name: &str| {
            (!folder.starts_with(&self.inner)).then(|| self.top.join(folder).join(name))
        };
        let file_above = match self.of_git.matching_folder(&path, is_folder) {
            Some(folder) => above(folder, GIT_IGNORE_FILE),
            None => Some(above(self.of_braid.matching_folder(&path, is_folder)?, IGNORE_FILE)?),
        };
        Some(Match { entry: format!("{entry}{}", if is_folder { "/" } else { "" }), file_above })
    }
}
