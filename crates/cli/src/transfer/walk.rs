//! Walking a folder to find the files to upload.

use std::error::Error as _;
use std::fs::FileType;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use ignore::{DirEntry, Error, WalkBuilder};

use crate::transfer::{Filter, LocalFile};

/// Name of the file with patterns to ignore, in gitignore syntax. It applies to its folder and all
/// subfolders.
const IGNORE_FILE: &str = ".braidignore";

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

/// Returns all selected entries of `folder` and its subfolders.
pub(crate) fn walk(folder: &Path, selection: &Selection) -> impl Iterator<Item = Found> + use<> {
    found_by(&builder(folder, selection), folder, selection)
}

/// Returns the total size of the selected files in `folder`'s own `.git`, or `None` if there is none.
pub(crate) fn git_bytes(folder: &Path, selection: &Selection) -> Option<u64> {
    if !folder.join(".git").is_dir() {
        return None;
    }
    let mut builder = builder(folder, selection);
    builder.filter_entry(|entry| entry.depth() != 1 || entry.file_name() == ".git");
    let sizes = found_by(&builder, folder, selection).filter_map(|found| match found {
        Found::File(_, file) => Some(file.size),
        _ => None,
    });
    sizes.reduce(|sum, size| sum + size)
}

/// Configures the walk. Only the ignore file hides files from an upload; `.gitignore` and a leading dot do
/// not.
fn builder(folder: &Path, selection: &Selection) -> WalkBuilder {
    let mut builder = WalkBuilder::new(folder);
    builder.standard_filters(false).follow_links(selection.follow);
    if selection.ignore_files {
        builder.add_custom_ignore_filename(IGNORE_FILE);
    }
    builder
}

fn found_by(
    builder: &WalkBuilder,
    folder: &Path,
    selection: &Selection,
) -> impl Iterator<Item = Found> + use<> {
    let (root, selection) = (folder.to_owned(), selection.clone());
    let entries = builder.build().flat_map(move |entry| match entry {
        Ok(entry) => [invalid_patterns(&root, &entry), found(&root, &entry, selection.follow)],
        Err(error) => [Some(unreadable(&root, &error)), None],
    });
    entries.flatten().filter(move |found| is_selected(&selection.filter, found))
}

/// Returns whether `found` passes the filter. An unreadable entry may be a folder, so a pattern for its
/// content excludes it too. The root folder is always selected.
fn is_selected(filter: &Filter, found: &Found) -> bool {
    let path = found.path();
    let as_folder = || !matches!(found, Found::Unfit { .. }) || filter.accepts(&format!("{path}/"));
    path.is_empty() || (filter.accepts(path) && as_folder())
}

fn found(root: &Path, entry: &DirEntry, follow: bool) -> Option<Found> {
    let path = shown(root, entry.path());
    let kind = entry.file_type()?;
    if kind.is_dir() {
        return None;
    }
    if kind.is_symlink() {
        return Some(Found::Skipped { path, reason: "it is a symlink; --follow follows them".into() });
    }
    if !kind.is_file() {
        return Some(Found::Unfit { path, reason: format!("it is {}", special(kind)) });
    }
    let Some(relative) = relative(root, entry.path()) else {
        return Some(Found::Unfit { path, reason: "its name is not UTF-8".into() });
    };
    Some(match entry.metadata() {
        Ok(metadata) => {
            let file = LocalFile { path: entry.path().to_owned(), size: metadata.len(), follow };
            Found::File(relative, file)
        }
        Err(error) => unreadable(root, &error),
    })
}

/// Reports an ignore file with an invalid pattern, which may have been meant to exclude files.
fn invalid_patterns(root: &Path, entry: &DirEntry) -> Option<Found> {
    let error = entry.error()?;
    let path = shown(root, &entry.path().join(IGNORE_FILE));
    Some(Found::Unfit { path, reason: format!("it has an invalid pattern: {}", innermost(error).1) })
}

fn unreadable(root: &Path, error: &Error) -> Found {
    let (path, error) = innermost(error);
    let path = shown(root, path.unwrap_or(root));
    let reason = match error {
        Error::Loop { .. } => "it links back to a parent folder".to_owned(),
        // The cause without the path, which the error of the directory walk repeats.
        Error::Io(error) => match error.source() {
            Some(cause) => format!("it cannot be read: {cause}"),
            None => format!("it cannot be read: {error}"),
        },
        error => error.to_string(),
    };
    Found::Unfit { path, reason }
}

/// Returns the innermost error and the path that it refers to.
fn innermost(error: &Error) -> (Option<&Path>, &Error) {
    match error {
        Error::WithPath { path, err } => (Some(path), innermost(err).1),
        Error::WithDepth { err, .. } => innermost(err),
        Error::Partial(errors) if errors.len() == 1 => innermost(&errors[0]),
        Error::Loop { child, .. } => (Some(child), error),
        _ => (None, error),
    }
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
