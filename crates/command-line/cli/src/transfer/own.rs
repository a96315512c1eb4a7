//! The rule for Braid's own files, which no transfer reads, writes or deletes. A local path decides, never the name of an object.
//!
//! The folder of a transfer may be a working copy, or lie in one. Only a working copy below it is another's.

use std::ffi::OsStr;
use std::fmt;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Component, Path, PathBuf};

use braid_ignores::{DATA_FOLDER_FILE, DATA_FOLDER_TITLE, LINK_FILE, Own};

use crate::failure::Failure;
use crate::transfer::folders_above;

/// The reason why a path is Braid's own. It is displayed as a sentence about that path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Owned {
    pub(crate) kind: Own,
    /// The folder above the path that is of this kind, unless the path itself is.
    folder: Option<String>,
}

impl Owned {
    fn itself(kind: Own) -> Self {
        Self { kind, folder: None }
    }
}

impl fmt::Display for Owned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.folder {
            Some(folder) => write!(f, "it is in '{folder}', {}", self.kind),
            None => write!(f, "it is {}", self.kind),
        }
    }
}

/// Judges paths below the folder of a transfer. They need not exist.
///
/// If they come in byte order, each subfolder is judged once, before a download writes into it. So a data folder that is stored
/// as objects arrives whole in a new place.
#[derive(Debug)]
pub(crate) struct OwnFiles {
    root: PathBuf,
    /// The folders above the last path, from the top.
    judged: Vec<(String, Option<Own>)>,
}

impl OwnFiles {
    /// Starts at a folder that [`refuse_own`] has accepted.
    pub(crate) fn below(root: &Path) -> Self {
        Self { root: real_path(root), judged: Vec::new() }
    }

    /// Returns why a file at the relative `path` is Braid's own, if it is.
    pub(crate) fn judge(&mut self, path: &str) -> Option<Owned> {
        for (depth, folder) in folders_above(path).enumerate() {
            if self.judged.get(depth).is_none_or(|(known, _)| known != folder) {
                self.judged.truncate(depth);
                let kind = judge_entry(&self.root.join(folder), true).map(|owned| owned.kind);
                self.judged.push((folder.to_owned(), kind));
            }
            if let Some(kind) = self.judged[depth].1 {
                return Some(Owned { kind, folder: Some(folder.to_owned()) });
            }
        }
        judge_entry(&self.root.join(path), false)
    }
}

/// Judges an entry that a walk has reached, by its absolute path. The folders above it have been judged.
pub(crate) fn judge_entry(path: &Path, is_folder: bool) -> Option<Owned> {
    let has_link = || fs::symlink_metadata(path.join(LINK_FILE)).is_ok_and(|found| !found.is_dir());
    let kind = match judge_name(path) {
        None if is_folder && is_data_folder(path) => Some(Own::DataFolder),
        None if is_folder && has_link() => Some(Own::WorkingCopy),
        kind => kind,
    };
    kind.map(Owned::itself)
}

/// Judges a path that a user has named, or a symlink that is followed.
pub(super) fn judge_named(path: &Path) -> Option<Owned> {
    let real = real_path(path);
    if let Some(kind) = judge_name(path).or_else(|| judge_name(&real)) {
        return Some(Owned::itself(kind));
    }
    let folder = real.ancestors().find(|folder| is_data_folder(folder))?;
    Some(Owned { kind: Own::DataFolder, folder: (folder != real).then(|| folder.display().to_string()) })
}

/// Fails if a path that a user has named is Braid's own. `action` completes "cannot … 'path'".
pub(crate) fn refuse_own(path: &Path, action: &str) -> Result<(), Failure> {
    let Some(owned) = judge_named(path) else { return Ok(()) };
    let way_out = match owned.kind {
        Own::DataFolder => "keep your files outside of it; `braid backup` saves a server's state",
        _ => "choose another path",
    };
    Err(Failure::Unfit(format!(
        "cannot {action} '{}': {owned}. Braid's own files are never data: {way_out}",
        path.display()
    )))
}

fn judge_name(path: &Path) -> Option<Own> {
    let mut names = path.iter().rev().map(OsStr::to_str);
    let name = names.next()??;
    Own::of_name(name).or_else(|| {
        let (folder, above) = (names.next()??, names.next()??);
        Own::of_state(folder, name).filter(|_| above == "braid")
    })
}

fn is_data_folder(folder: &Path) -> bool {
    let (file, mut start) = (folder.join(DATA_FOLDER_FILE), [0; DATA_FOLDER_TITLE.len()]);
    // Opening a named pipe would wait for a writer.
    file.is_file()
        && File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && start == DATA_FOLDER_TITLE.as_bytes()
}

/// Returns the absolute path without symlinks that `path` has, or will have once it is created.
pub(crate) fn real_path(path: &Path) -> PathBuf {
    fs::canonicalize(path).unwrap_or_else(|_| {
        let absolute = std::path::absolute(Path::new(".").join(path)).unwrap_or_else(|_| path.to_owned());
        absolute.components().fold(PathBuf::new(), |mut real, part| {
            match part {
                Component::ParentDir => drop(real.pop()),
                part => real.push(part),
            }
            fs::canonicalize(&real).unwrap_or(real)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_judged_before_a_download_makes_it_a_data_folder() {
        let root = tempfile::tempdir().unwrap();
        let mut own = OwnFiles::below(root.path());
        assert_eq!(own.judge("lake/FORMAT"), None);
        fs::create_dir(root.path().join("lake")).unwrap();
        fs::write(root.path().join("lake/FORMAT"), DATA_FOLDER_TITLE).unwrap();
        assert_eq!(own.judge("lake/master.key"), None);
        let later = OwnFiles::below(root.path()).judge("lake/master.key").unwrap();
        assert_eq!(later.to_string(), "it is in 'lake', the data folder of a Braid server");
        assert!(refuse_own(&root.path().join("missing/../lake/new/a"), "write").is_err());
    }
}
