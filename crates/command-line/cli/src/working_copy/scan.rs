//! Scanning a folder for files that differ from their rows. A file is read unless its size or a known stamp
//! tells.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use braid_ignores::{HELD_FILE, Own};
use braid_types::Time;
use tokio::task::spawn_blocking;

use crate::failure::Failure;
use crate::transfer::{
    IGNORE_FILE, Meter, Omission, Selection, WalkedEntry, file_name, folders_above, is_of_a_tool, walk,
};
use crate::working_copy::changes::{Change, Changes, Compared, compare};
use crate::working_copy::compare::{Comparer, Likeness, Pair};
use crate::working_copy::disk::{Disk, Entry};
use crate::working_copy::index::{Rows, Seen};
use crate::working_copy::stamp::Stamp;

/// Result of scanning a folder.
#[derive(Debug, Default)]
pub(crate) struct Scan {
    /// Differences from the rows.
    pub(crate) changes: Changes,
    /// All files that are not ignored, or have a row.
    pub(crate) files: BTreeMap<String, Stamp>,
    /// Entries that cannot be committed, with the reason.
    pub(crate) unfit: Vec<(String, String)>,
    /// Those of them that are Braid's own, and so are no data.
    own_folders: BTreeSet<String>,
    /// Paths of rows at or below such entries. They do not count as removed.
    pub(crate) hidden: BTreeSet<String>,
    /// Files without a row that are held back, by their list.
    pub(crate) held: BTreeMap<PathBuf, BTreeSet<String>>,
    /// An ignore file or such a list that cannot be used, with the reason.
    pub(crate) faulty_ignore_file: Option<(String, String)>,
    /// Temporary files of commands that were killed.
    pub(crate) leftovers: Vec<String>,
}

/// Dependencies of a scan.
pub(crate) struct Scanner<'a> {
    pub(crate) folder: &'a Path,
    pub(crate) ignores_case: bool,
    pub(crate) comparer: Comparer<'a>,
    pub(crate) now: Time,
}

impl Scanner<'_> {
    /// Compares the folder's files with `rows`, and records their stamps there. Sets `has_learned` if it
    /// records any. `meter` starts a progress bar for a number of bytes.
    ///
    /// # Errors
    /// [`Failure::Local`] if a file that must be compared cannot be read.
    pub(crate) async fn scan(
        &self,
        rows: &mut Rows,
        has_learned: &mut bool,
        meter: impl FnOnce(u64) -> Meter,
    ) -> Result<Scan, Failure> {
        let folder = self.folder.to_owned();
        let listed = spawn_blocking(move || list(&folder)).await;
        let mut scan = listed.map_err(io::Error::other).map_err(Failure::local("list files"))?;
        self.add_ignored(rows, &mut scan);
        scan.held.retain(|_, paths| {
            paths.retain(|path| !rows.contains_key(path));
            !paths.is_empty()
        });
        let Compared { changes, unclear } = compare(rows, &scan.files);
        scan.changes = changes;
        let pair =
            |(path, stamp): (String, Stamp)| Pair { version: rows[&path].version.clone(), path, stamp };
        let pairs = unclear.into_iter().map(pair).collect();
        let take = |Pair { path, stamp, .. }, likeness| {
            let is_certain =
                matches!(likeness, Likeness::Same | Likeness::Other) && stamp.is_settled(self.now);
            if let Some(row) = rows.get_mut(&path).filter(|_| is_certain) {
                row.seen = Some(Seen { stamp, is_same: likeness == Likeness::Same });
                *has_learned = true;
            }
            match likeness {
                Likeness::Same => {}
                Likeness::Other | Likeness::Unknown => {
                    scan.changes.insert(path, Change::Modified(stamp));
                }
                Likeness::Gone => drop(scan.changes.insert(path, Change::Removed)),
            }
        };
        self.comparer.compare_all(pairs, meter, take).await?;
        scan.spare_what_is_hidden();
        Ok(scan)
    }

    /// Adds ignored files that have a row: ignore files apply only to new files.
    fn add_ignored(&self, rows: &Rows, scan: &mut Scan) {
        let mut disk = Disk::new(self.folder, self.ignores_case);
        let missing: Vec<&String> = rows.keys().filter(|path| !scan.files.contains_key(*path)).collect();
        for path in missing {
            match disk.find(path) {
                Ok(Entry::File(stamp)) => drop(scan.files.insert(path.clone(), stamp)),
                Ok(Entry::Other { path: other, .. }) if self.folder.join(&other).is_symlink() => {
                    scan.hidden.insert(path.clone());
                }
                Ok(_) => {}
                Err(_) => drop(scan.hidden.insert(path.clone())),
            }
        }
    }
}

impl Scan {
    /// Returns the entries that may be data but cannot be committed, with the reason.
    pub(crate) fn uncommittable(&self) -> impl Iterator<Item = &(String, String)> {
        self.unfit.iter().filter(|(path, _)| !self.own_folders.contains(path))
    }

    /// Drops apparent deletions at or below entries that are unreadable or are not files.
    fn spare_what_is_hidden(&mut self) {
        let unfit: BTreeSet<&str> = self.unfit.iter().map(|(path, _)| path.as_str()).collect();
        let is_hidden =
            |file: &str| ["", file].into_iter().chain(folders_above(file)).any(|at| unfit.contains(at));
        let removed = self.changes.iter().filter(|(_, change)| **change == Change::Removed);
        self.hidden.extend(removed.map(|(file, _)| file).filter(|file| is_hidden(file)).cloned());
        self.changes.retain(|file, _| !self.hidden.contains(file));
    }

    /// Counts the hidden files as removed, so that they are downloaded again.
    pub(crate) fn miss_what_is_hidden(&mut self) {
        self.changes.extend(self.hidden.iter().map(|path| (path.clone(), Change::Removed)));
    }
}

/// Lists the entries of a folder.
fn list(folder: &Path) -> Scan {
    let mut scan = Scan::default();
    for found in walk(folder, &Selection { ignore_files: true, ..Selection::default() }) {
        match found {
            WalkedEntry::File(path, _)
            | WalkedEntry::Skipped { path, .. }
            | WalkedEntry::Unfit { path, .. }
                if is_of_a_tool(&path) => {}
            WalkedEntry::Skipped { path, reason: Omission::Own(owned) } => match owned.kind {
                Own::Unfinished => scan.leftovers.push(path),
                kind if kind.is_folder() => {
                    scan.own_folders.insert(path.clone());
                    scan.unfit.push((path, owned.to_string()));
                }
                _ => {}
            },
            WalkedEntry::Skipped { path, reason: Omission::Held(list) } => {
                scan.held.entry(list).or_default().insert(path);
            }
            WalkedEntry::File(path, file) => match fs::symlink_metadata(&file.path) {
                Ok(metadata) => drop(scan.files.insert(path, Stamp::of(&metadata))),
                // It has just been deleted.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => scan.unfit.push((path, error.to_string())),
            },
            WalkedEntry::Skipped { path, reason: Omission::Symlink } => {
                scan.unfit.push((path, "it is a symlink".to_owned()));
            }
            WalkedEntry::Unfit { path, reason } if [IGNORE_FILE, HELD_FILE].contains(&file_name(&path)) => {
                scan.faulty_ignore_file = Some((path, reason));
            }
            WalkedEntry::Unfit { path, reason } => scan.unfit.push((path, reason)),
        }
    }
    scan
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;
    use crate::working_copy::index::Row;
    use crate::working_copy::version::Version;

    const ABC: &str = "900150983cd24fb0d6963f7d28e17f72";
    const LATER: Time = Time::from_seconds(8_000_000_000);

    fn rows(paths: &[&str]) -> BTreeMap<String, Row> {
        let version =
            Version { size: 3, checksum: ABC.to_owned(), modified: 5, erased: None, is_symlink: false };
        paths.iter().map(|path| (path.to_string(), Row { version: version.clone(), seen: None })).collect()
    }

    async fn changed(folder: &Path, rows: &mut BTreeMap<String, Row>, now: Time) -> Vec<String> {
        let scanner = Scanner { folder, ignores_case: true, comparer: Comparer::new(folder, None), now };
        let scan = scanner.scan(rows, &mut false, |_| Meter::hidden()).await.unwrap();
        scan.changes.into_keys().collect()
    }

    #[tokio::test]
    async fn a_rename_in_letter_case_removes_the_old_name() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("readme"), "abc").unwrap();
        assert_eq!(changed(folder.path(), &mut rows(&["README"]), LATER).await, ["README", "readme"]);
    }

    #[tokio::test]
    async fn reading_is_shown_and_only_what_is_unknown_is_read() {
        let temporary = tempfile::tempdir().unwrap();
        let (folder, mut rows) = (temporary.path(), rows(&["a", "b", "c"]));
        for (file, text) in [("a", "abc"), ("b", "abd"), ("c", "longer"), ("new", "abc")] {
            fs::write(folder.join(file), text).unwrap();
        }
        let scanner =
            Scanner { folder, ignores_case: false, comparer: Comparer::new(folder, None), now: LATER };
        for expected in [Some(6), None] {
            let mut total = None;
            let meter = |bytes| {
                total = Some(bytes);
                Meter::hidden()
            };
            scanner.scan(&mut rows, &mut false, meter).await.unwrap();
            assert_eq!(total, expected);
        }
    }

    #[tokio::test]
    async fn files_of_one_size_are_read_until_they_are_known() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a");
        let mut rows = rows(&["a"]);
        fs::write(&file, "abc").unwrap();
        assert_eq!(changed(folder.path(), &mut rows, LATER).await, [""; 0]);
        assert!(rows["a"].seen.is_some());
        fs::write(&file, "abd").unwrap();
        assert_eq!(changed(folder.path(), &mut rows, LATER).await, ["a"]);
        assert!(rows["a"].seen.is_some_and(|seen| !seen.is_same));
    }

    #[tokio::test]
    async fn a_file_changed_within_a_step_of_the_clock_is_read_again() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a");
        let write = |text: &str| {
            fs::write(&file, text).unwrap();
            let time = UNIX_EPOCH + Duration::from_millis(100_500);
            fs::File::options().write(true).open(&file).unwrap().set_modified(time).unwrap();
        };
        let mut rows = rows(&["a"]);
        write("abc");
        assert_eq!(changed(folder.path(), &mut rows, Time::from_seconds(101)).await, [""; 0]);
        assert_eq!(rows["a"].seen, None, "another change may leave the same stamp");
        write("abd");
        assert_eq!(changed(folder.path(), &mut rows, Time::from_seconds(101)).await, ["a"]);
    }

    #[tokio::test]
    async fn what_cannot_be_seen_is_not_deleted() {
        let folder = tempfile::tempdir().unwrap();
        symlink("nowhere", folder.path().join("a")).unwrap();
        let mut rows = rows(&["a", "a/b", "a-b", "c"]);
        assert_eq!(changed(folder.path(), &mut rows, LATER).await, ["a-b", "c"]);
    }

    #[tokio::test]
    async fn ignore_files_are_about_new_files() {
        let folder = tempfile::tempdir().unwrap();
        for file in ["a.log", "b.log", "c"] {
            fs::write(folder.path().join(file), "abc").unwrap();
        }
        fs::write(folder.path().join(".braidignore"), "*.log").unwrap();
        let mut rows = rows(&["a.log"]);
        assert_eq!(changed(folder.path(), &mut rows, LATER).await, [".braidignore", "c"]);
        fs::remove_file(folder.path().join("a.log")).unwrap();
        assert_eq!(changed(folder.path(), &mut rows, LATER).await, [".braidignore", "a.log", "c"]);
    }
}
