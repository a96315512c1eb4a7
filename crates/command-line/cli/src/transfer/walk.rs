//! Walking a folder to find the files to upload.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::FileType;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use braid_ignores::{Fault, HELD_FILE, Ignores};
use walkdir::{DirEntry, Error, WalkDir};

use crate::transfer::held::FolderLists;
use crate::transfer::ignores::{describe_fault, read_ignore_file};
use crate::transfer::own::judge_named;
use crate::transfer::{Filter, IGNORE_FILE, LocalFile, Owned, judge_entry, real_path};

/// Selects the files of a folder to upload.
#[derive(Debug, Clone, Default)]
pub(crate) struct Selection {
    /// Whether to follow symlinks; otherwise they are skipped.
    pub(crate) follow: bool,
    /// Whether to skip files that match an ignore file, or are held back.
    pub(crate) ignore_files: bool,
    /// The user's patterns.
    pub(crate) filter: Filter,
}

/// An entry of a folder, other than a subfolder that is entered.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum WalkedEntry {
    /// A file, with its slash-separated path relative to the folder.
    File(String, LocalFile),
    /// An entry that the selection leaves out. Uploads count a symlink as failed, since it may stand for data.
    Skipped { path: String, reason: Omission },
    /// An entry that cannot be uploaded.
    Unfit { path: String, reason: String },
}

/// The reason why an entry is skipped.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Omission {
    Symlink,
    Own(Owned),
    /// This list holds it back.
    Held(PathBuf),
}

impl fmt::Display for Omission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Symlink => f.write_str("it is a symlink"),
            Self::Own(owned) => owned.fmt(f),
            Self::Held(list) => {
                write!(f, "it is held back; to take it in, delete its line in '{}'", list.display())
            }
        }
    }
}

impl WalkedEntry {
    fn path(&self) -> &str {
        match self {
            Self::File(path, _) | Self::Skipped { path, .. } | Self::Unfit { path, .. } => path,
        }
    }
}

/// The selected entries of a folder and its subfolders. Only ignore files hide files; `.gitignore` and a
/// leading dot do not. Braid's own files are always skipped.
pub(crate) struct Walk {
    root: PathBuf,
    real_root: PathBuf,
    selection: Selection,
    /// The only entry of the root to visit.
    only: Option<&'static str>,
    entries: walkdir::IntoIter,
    ignores: Ignores,
    held: FolderLists,
    /// Folders whose ignore file cannot be read, with the report of that. It is given in place of the first
    /// selected entry of the folder, and the others are dropped.
    withheld: BTreeMap<PathBuf, Option<WalkedEntry>>,
}

/// Returns all selected entries of `folder` and its subfolders.
pub(crate) fn walk(folder: &Path, selection: &Selection) -> Walk {
    Walk {
        root: folder.to_owned(),
        real_root: real_path(folder),
        selection: selection.clone(),
        only: None,
        entries: WalkDir::new(folder).follow_links(selection.follow).into_iter(),
        ignores: Ignores::default(),
        held: FolderLists::default(),
        withheld: BTreeMap::new(),
    }
}

/// Returns the total size of the selected files in `folder`'s own `.git`, or `None` if there is none.
pub(crate) fn git_bytes(folder: &Path, selection: &Selection) -> Option<u64> {
    if !folder.join(".git").is_dir() {
        return None;
    }
    let sizes = Walk { only: Some(".git"), ..walk(folder, selection) }.filter_map(|found| match found {
        WalkedEntry::File(_, file) => Some(file.size),
        _ => None,
    });
    sizes.reduce(|sum, size| sum + size)
}

impl Iterator for Walk {
    type Item = WalkedEntry;

    fn next(&mut self) -> Option<WalkedEntry> {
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

    fn visit(&mut self, entry: &DirEntry) -> Option<WalkedEntry> {
        let (path, is_folder) = (self.below(entry.path()), entry.file_type().is_dir());
        if entry.depth() == 0 {
            return self.enter(path);
        }
        let is_hidden =
            self.only.is_some_and(|only| !path.starts_with(only)) || self.ignores.matches(&path, is_folder);
        let omission = if is_hidden { None } else { self.find_omission(entry, &path) };
        if is_hidden || omission.is_some() {
            if is_folder {
                self.entries.skip_current_dir();
            }
            return omission
                .map(|reason| WalkedEntry::Skipped { path: shown(&self.root, entry.path()), reason });
        }
        if is_folder { self.enter(path) } else { Some(found(&self.root, entry, self.selection.follow)) }
    }

    fn find_omission(&self, entry: &DirEntry, path: &Path) -> Option<Omission> {
        let (real, is_followed) =
            (self.real_root.join(path), self.selection.follow && entry.path_is_symlink());
        let owned = judge_entry(&real, entry.file_type().is_dir())
            .or_else(|| is_followed.then(|| judge_named(&real))?);
        owned.map(Omission::Own).or_else(|| self.held.find_list(&real).map(Omission::Held))
    }

    /// Reads the list of files that are held back in a folder; for the root, also those above it. Reports one that cannot be used.
    fn read_held(&mut self, folder: &Path) -> Option<WalkedEntry> {
        let real = self.real_root.join(folder);
        let count = if real == self.real_root { usize::MAX } else { 1 };
        real.ancestors().take(count).find_map(|at| {
            let reason = describe_fault(&self.held.read(at).err()?);
            Some(WalkedEntry::Unfit { path: shown(&self.real_root, &at.join(HELD_FILE)), reason })
        })
    }

    /// Reads the ignore file of a folder. Reports an invalid pattern, which may have been meant to exclude
    /// files.
    fn enter(&mut self, folder: PathBuf) -> Option<WalkedEntry> {
        if !self.selection.ignore_files {
            return None;
        }
        if let Some(report) = self.read_held(&folder) {
            self.withheld.insert(folder.clone(), Some(report));
        }
        let fault = read_ignore_file(&mut self.ignores, &self.root, &folder, IGNORE_FILE).err()?;
        let path = folder.join(IGNORE_FILE).to_string_lossy().into_owned();
        let reason = describe_fault(&fault);
        match fault {
            Fault::Pattern(_) => Some(WalkedEntry::Unfit { path, reason }),
            Fault::Unusable(_) => {
                self.withheld.insert(folder, Some(WalkedEntry::Unfit { path, reason }));
                None
            }
        }
    }
}

/// Returns whether `found` passes the filter. An unreadable entry may be a folder, so a pattern for its
/// content excludes it too. The root folder is always selected.
fn is_selected(filter: &Filter, found: &WalkedEntry) -> bool {
    let path = found.path();
    let as_folder = || !matches!(found, WalkedEntry::Unfit { .. }) || filter.accepts(&format!("{path}/"));
    path.is_empty() || (filter.accepts(path) && as_folder())
}

fn found(root: &Path, entry: &DirEntry, follow: bool) -> WalkedEntry {
    let (path, kind) = (shown(root, entry.path()), entry.file_type());
    if kind.is_symlink() {
        return WalkedEntry::Skipped { path, reason: Omission::Symlink };
    }
    if !kind.is_file() {
        return WalkedEntry::Unfit { path, reason: format!("it is {}", special(kind)) };
    }
    let Some(relative) = relative(root, entry.path()) else {
        return WalkedEntry::Unfit { path, reason: "its name is not UTF-8".into() };
    };
    match entry.metadata() {
        Ok(metadata) => WalkedEntry::File(
            relative,
            LocalFile { path: entry.path().to_owned(), size: metadata.len(), follow },
        ),
        Err(error) => unreadable(root, &error),
    }
}

fn unreadable(root: &Path, error: &Error) -> WalkedEntry {
    let reason = match error.io_error() {
        Some(cause) => format!("it cannot be read: {cause}"),
        None => "it links back to a parent folder".to_owned(),
    };
    WalkedEntry::Unfit { path: shown(root, error.path().unwrap_or(root)), reason }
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
