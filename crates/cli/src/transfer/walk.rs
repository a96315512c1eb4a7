//! Walking a folder to find the files to upload.

use std::collections::BTreeMap;
use std::fs::FileType;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use braid_ignores::{Fault, Ignores};
use walkdir::{DirEntry, Error, WalkDir};

use crate::transfer::ignores::{describe_fault, read_ignore_file};
use crate::transfer::{Filter, IGNORE_FILE, LocalFile, is_temporary};

/// Selects the files of a folder to upload.
#[derive(Debug, Clone, Default)]
pub(crate) struct Selection {
    /// Whether to follow symlinks; otherwise they are skipped.
    pub(crate) follow: bool,
    /// Whether to skip files that match an ignore file.
    pub(crate) ignore_files: bool,
    /// The user's patterns.
    pub(crate) filter: Filter,
}

/// An entry of a folder, other than a subfolder.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Found {
    /// A file, with its slash-separated path relative to the folder.
    File(String, LocalFile),
    /// An entry skipped at the user's request.
    Skipped { path: String, reason: String },
    /// An entry that cannot be uploaded.
    Unfit { path: String, reason: String },
}

impl Found {
    fn path(&self) -> &str {
        match self {
            Self::File(path, _) | Self::Skipped { path, .. } | Self::Unfit { path, .. } => path,
        }
    }
}

/// The selected entries of a folder and its subfolders. Only ignore files hide files; `.gitignore` and a
/// leading dot do not.
pub(crate) struct Walk {
    root: PathBuf,
    selection: Selection,
    /// The only entry of the root to visit.
    only: Option<&'static str>,
    entries: walkdir::IntoIter,
    ignores: Ignores,
    /// Folders whose ignore file cannot be read, with the report of that. It is given in place of the first
    /// selected entry of the folder, and the others are dropped.
    withheld: BTreeMap<PathBuf, Option<Found>>,
}

/// Returns all selected entries of `folder` and its subfolders.
pub(crate) fn walk(folder: &Path, selection: &Selection) -> Walk {
    Walk {
        root: folder.to_owned(),
        selection: selection.clone(),
        only: None,
        entries: WalkDir::new(folder).follow_links(selection.follow).into_iter(),
        ignores: Ignores::default(),
        withheld: BTreeMap::new(),
    }
}

/// Returns the total size of the selected files in `folder`'s own `.git`, or `None` if there is none.
pub(crate) fn git_bytes(folder: &Path, selection: &Selection) -> Option<u64> {
    if !folder.join(".git").is_dir() {
        return None;
    }
    let sizes = Walk { only: Some(".git"), ..walk(folder, selection) }.filter_map(|found| match found {
        Found::File(_, file) => Some(file.size),
        _ => None,
    });
    sizes.reduce(|sum, size| sum + size)
}

impl Iterator for Walk {
    type Item = Found;

    fn next(&mut self) -> Option<Found> {
        loop {
            let (path, found) = match self.entries.next()? {
                Ok(entry) => (self.below(entry.path()), self.visit(&entry)),
                Err(error) => {
                    let path = self.below(error.path().unwrap_or(&self.root));
                    let is_ignored = self.ignores.matches(&path, false);
                    (path, (!is_ignored).then(|| unreadable(&self.root, &error)))
                }
            };
            let Some(found) = found.filter(|found| is_selected(&self.selection.filter, found)) else {
                continue;
            };
            match self.withheld.iter_mut().find(|(folder, _)| path.starts_with(folder)) {
                None => return Some(found),
                Some((_, None)) => {}
                Some((_, report)) => return report.take(),
            }
        }
    }
}

impl Walk {
    /// Returns whether the ignore files that the walk has passed leave out a file at `path`.
    pub(crate) fn leaves_out(&self, path: &str) -> bool {
        let path = Path::new(path);
        self.ignores.covers(path) || self.withheld.keys().any(|folder| path.starts_with(folder))
    }

    fn below(&self, path: &Path) -> PathBuf {
        path.strip_prefix(&self.root).unwrap_or(path).to_owned()
    }

    fn visit(&mut self, entry: &DirEntry) -> Option<Found> {
        let (path, is_folder) = (self.below(entry.path()), entry.file_type().is_dir());
        if entry.depth() == 0 {
            return self.enter(path);
        }
        if self.only.is_some_and(|only| !path.starts_with(only)) || self.ignores.matches(&path, is_folder) {
            if is_folder {
                self.entries.skip_current_dir();
            }
            return None;
        }
        if is_folder { self.enter(path) } else { Some(found(&self.root, entry, self.selection.follow)) }
    }

    /// Reads the ignore file of a folder. Reports an invalid pattern, which may have been meant to exclude
    /// files.
    fn enter(&mut self, folder: PathBuf) -> Option<Found> {
        if !self.selection.ignore_files {
            return None;
        }
        let fault = read_ignore_file(&mut self.ignores, &self.root, &folder, IGNORE_FILE).err()?;
        let path = folder.join(IGNORE_FILE).to_string_lossy().into_owned();
        let reason = describe_fault(&fault);
        match fault {
            Fault::Pattern(_) => Some(Found::Unfit { path, reason }),
            Fault::Unusable(_) => {
                self.withheld.insert(folder, Some(Found::Unfit { path, reason }));
                None
            }
        }
    }
}

/// Returns whether `found` passes the filter. An unreadable entry may be a folder, so a pattern for its
/// content excludes it too. The root folder is always selected.
fn is_selected(filter: &Filter, found: &Found) -> bool {
    let path = found.path();
    let as_folder = || !matches!(found, Found::Unfit { .. }) || filter.accepts(&format!("{path}/"));
    path.is_empty() || (filter.accepts(path) && as_folder())
}

fn found(root: &Path, entry: &DirEntry, follow: bool) -> Found {
    let (path, kind) = (shown(root, entry.path()), entry.file_type());
    if kind.is_symlink() {
        return Found::Skipped { path, reason: "it is a symlink; --follow follows them".into() };
    }
    if !kind.is_file() {
        return Found::Unfit { path, reason: format!("it is {}", special(kind)) };
    }
    if is_temporary(&path) {
        return Found::Skipped { path, reason: "it is an unfinished download".into() };
    }
    let Some(relative) = relative(root, entry.path()) else {
        return Found::Unfit { path, reason: "its name is not UTF-8".into() };
    };
    match entry.metadata() {
        Ok(metadata) => {
            Found::File(relative, LocalFile { path: entry.path().to_owned(), size: metadata.len(), follow })
        }
        Err(error) => unreadable(root, &error),
    }
}

fn unreadable(root: &Path, error: &Error) -> Found {
    let reason = match error.io_error() {
        Some(cause) => format!("it cannot be read: {cause}"),
        None => "it links back to a parent folder".to_owned(),
    };
    Found::Unfit { path: shown(root, error.path().unwrap_or(root)), reason }
}

fn special(kind: FileType) -> &'static str {
    match kind {
        _ if kind.is_fifo() => "a named pipe",
        _ if kind.is_socket() => "a socket",
        _ => "a device",
    }
}

/// Returns the slash-separated path relative to `root`, or `None` if it is not UTF-8.
fn relative(root: &Path, path: &Path) -> Option<String> {
    let below = path.strip_prefix(root).unwrap_or(path);
    let parts: Option<Vec<&str>> = below.iter().map(|part| part.to_str()).collect();
    parts.map(|parts| parts.join("/"))
}

fn shown(root: &Path, path: &Path) -> String {
    let below = path.strip_prefix(root).unwrap_or(path);
    below.to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests;
