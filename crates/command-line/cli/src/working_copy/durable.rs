//! Making the steps of an update survive a power cut, before the index or the link says that they were taken.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::Path;

use crate::transfer::folders_above;

/// Number of paths up to which each is synced by itself. One sync of the file system is faster for more, but also waits for what
/// other programs have written.
const FEW: usize = 32;

/// The files of a folder that were written or deleted since the last sync.
#[derive(Debug, Default)]
pub(super) struct Unsynced(Vec<String>);

impl Unsynced {
    pub(super) fn add(&mut self, path: &str) {
        if self.0.len() <= FEW {
            self.0.push(path.to_owned());
        }
    }

    /// Waits until these files, and their names, are on the disk of `folder`.
    pub(super) fn sync(&mut self, folder: &Path) -> io::Result<()> {
        match self.list_entries() {
            Some(entries) => entries.into_iter().try_for_each(|entry| sync_entry(&folder.join(entry)))?,
            None => sync_file_system(folder)?,
        }
        self.0.clear();
        Ok(())
    }

    /// Returns the files with all folders above them, or `None` if they are too many.
    fn list_entries(&self) -> Option<BTreeSet<&str>> {
        let entries = self.0.iter().flat_map(|path| folders_above(path).chain(["", path]));
        (self.0.len() <= FEW).then(|| entries.collect())
    }
}

fn sync_entry(path: &Path) -> io::Result<()> {
    use io::ErrorKind::{InvalidInput, NotADirectory, NotFound, PermissionDenied, Unsupported};
    match File::open(path).and_then(|opened| opened.sync_all()) {
        // It was deleted, or it is of a kind that this user or this file system cannot sync.
        Err(error)
            if matches!(
                error.kind(),
                NotFound | NotADirectory | PermissionDenied | InvalidInput | Unsupported
            ) =>
        {
            Ok(())
        }
        synced => synced,
    }
}

#[cfg(target_os = "linux")]
fn sync_file_system(folder: &Path) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(folder)?)?)
}

#[cfg(not(target_os = "linux"))]
fn sync_file_system(folder: &Path) -> io::Result<()> {
    rustix::fs::sync();
    sync_entry(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_files_are_synced_with_their_folders_and_many_at_once() {
        let mut unsynced = Unsynced::default();
        assert_eq!(unsynced.list_entries(), Some(BTreeSet::new()));
        (0..FEW).for_each(|_| unsynced.add("a/b/c"));
        assert_eq!(unsynced.list_entries(), Some(["", "a", "a/b", "a/b/c"].into()));
        unsynced.add("d");
        assert_eq!(unsynced.list_entries(), None);
        unsynced.sync(tempfile::tempdir().unwrap().path()).unwrap();
        assert!(unsynced.0.is_empty());
    }
}
