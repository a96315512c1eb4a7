//! Scanning a folder for files that differ from a commit. Data is read only if size and time are
//! inconclusive.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use braid_client::Body;
use braid_types::Time;
use futures::{StreamExt, TryStreamExt, stream};
use tokio::task::spawn_blocking;

use crate::failure::Failure;
use crate::transfer::{Found, Selection, walk};
use crate::working_copy::changes::{Change, Changes, Compared, Verdict, compare, judge};
use crate::working_copy::index::{Row, Seen};
use crate::working_copy::names::is_passed_over;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Number of files read concurrently.
const READ_AT_A_TIME: usize = 8;

/// Result of scanning a folder.
#[derive(Debug, Default)]
pub(crate) struct Scan {
    /// Differences from the rows.
    pub(crate) changes: Changes,
    /// Files that cannot be committed, with the reason.
    pub(crate) unfit: Vec<(String, String)>,
    /// Whether the rows were updated and should be saved.
    pub(crate) has_learned: bool,
}

/// Compares the files of `folder` with `rows`, and records their stamps in the rows.
///
/// # Errors
/// [`Failure::Local`] if a file that must be compared cannot be read.
pub(crate) async fn scan(
    folder: &Path,
    rows: &mut BTreeMap<String, Row>,
    now: Time,
) -> Result<Scan, Failure> {
    let listed = spawn_blocking({
        let folder = folder.to_owned();
        move || list(&folder)
    });
    let (mut files, unfit) = listed.await.map_err(io::Error::other).map_err(Failure::local("list files"))?;
    add_ignored(folder, rows, &mut files);
    let Compared { changes, unclear, fresh } = compare(rows, files, now);
    let mut scan = Scan { changes, unfit, has_learned: false };
    for (path, stamp) in fresh {
        scan.learn(rows, &path, Seen { stamp, is_same: true }, now);
    }
    let versions: Vec<(String, Stamp, Version)> =
        unclear.into_iter().map(|(path, stamp)| (path.clone(), stamp, rows[&path].version.clone())).collect();
    let read = versions.into_iter().map(|(path, stamp, version)| async move {
        let is_same = read(folder, &path, &version, &stamp).await?;
        Ok::<_, Failure>((path, stamp, is_same))
    });
    let mut read = stream::iter(read).buffer_unordered(READ_AT_A_TIME);
    while let Some((path, stamp, is_same)) = read.try_next().await? {
        if let Some(is_same) = is_same {
            scan.learn(rows, &path, Seen { stamp, is_same }, now);
        }
        match is_same {
            None => drop(scan.changes.insert(path, Change::Removed)),
            Some(false) => drop(scan.changes.insert(path, Change::Modified(stamp))),
            Some(true) => {}
        }
    }
    scan.spare_what_is_hidden();
    Ok(scan)
}

impl Scan {
    /// Records a comparison, unless the file was modified just now: it could change again without a new
    /// stamp, so it is compared again next time.
    fn learn(&mut self, rows: &mut BTreeMap<String, Row>, path: &str, seen: Seen, now: Time) {
        if seen.stamp.is_settled(now)
            && let Some(row) = rows.get_mut(path)
        {
            row.seen = Some(seen);
            self.has_learned = true;
        }
    }

    /// Drops apparent deletions at or below entries that are unreadable or are not files.
    fn spare_what_is_hidden(&mut self) {
        let unfit: BTreeSet<&str> = self.unfit.iter().map(|(path, _)| path.as_str()).collect();
        let is_hidden = |file: &str| {
            let mut above = file.match_indices('/').map(|(at, _)| &file[..at]);
            unfit.contains("") || unfit.contains(file) || above.any(|folder| unfit.contains(folder))
        };
        self.changes.retain(|file, change| *change != Change::Removed || !is_hidden(file));
    }
}

/// Returns whether the file at `path`, which has this stamp, has the data of the row's version.
pub(crate) async fn has_data(
    folder: &Path,
    path: &str,
    row: &Row,
    stamp: &Stamp,
    now: Time,
) -> Result<bool, Failure> {
    Ok(match judge(row, stamp, now) {
        Verdict::Same => true,
        Verdict::Other => false,
        Verdict::Unclear => read(folder, path, &row.version, stamp).await? == Some(true),
    })
}

/// Reads a file and returns whether it has the data of `version`, or `None` if it no longer exists.
async fn read(folder: &Path, path: &str, version: &Version, stamp: &Stamp) -> Result<Option<bool>, Failure> {
    let compared = async { Body::open(folder.join(path)).await?.has_checksum(&version.checksum).await };
    match compared.await {
        Ok(true) => Ok(Some(true)),
        // If the checksum is not an MD5 of the data, the modification time decides.
        Ok(false) => Ok(Some(!version.has_md5() && stamp.modified_seconds() == version.modified)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Failure::local(format!("read '{path}'"))(error)),
    }
}

type Listed = (Vec<(String, Stamp)>, Vec<(String, String)>);

/// Lists the files of a folder in path order, and the entries that are not files.
fn list(folder: &Path) -> Listed {
    let (mut files, mut unfit) = Listed::default();
    let selection = Selection { ignore_files: true, ..Selection::default() };
    for found in walk(folder, &selection) {
        match found {
            Found::File(path, _) if is_passed_over(&path) => {}
            Found::File(path, file) => match fs::symlink_metadata(&file.path) {
                Ok(metadata) => files.push((path, Stamp::of(&metadata))),
                // It has just been deleted.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => unfit.push((path, error.to_string())),
            },
            Found::Skipped { path, .. } => unfit.push((path, "it is a symlink".to_owned())),
            Found::Unfit { path, reason } => unfit.push((path, reason)),
        }
    }
    files.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    (files, unfit)
}

/// Adds ignored files that are in the commit: ignore files apply only to new files.
fn add_ignored(folder: &Path, rows: &BTreeMap<String, Row>, files: &mut Vec<(String, Stamp)>) {
    let is_listed = |path: &String| files.binary_search_by(|(file, _)| file.cmp(path)).is_ok();
    let missing = rows.keys().filter(|path| !is_listed(path));
    let found = missing.filter_map(|path| {
        let file: PathBuf = folder.join(path);
        let metadata = fs::symlink_metadata(file).ok().filter(fs::Metadata::is_file)?;
        Some((path.clone(), Stamp::of(&metadata)))
    });
    let found: Vec<_> = found.collect();
    if !found.is_empty() {
        files.extend(found);
        files.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;
    use crate::working_copy::version::Version;

    const ABC: &str = "900150983cd24fb0d6963f7d28e17f72";
    const LATER: Time = Time::from_seconds(8_000_000_000);

    fn rows(paths: &[&str]) -> BTreeMap<String, Row> {
        let version = Version { size: 3, checksum: ABC.to_owned(), modified: 5 };
        paths.iter().map(|path| (path.to_string(), Row { version: version.clone(), seen: None })).collect()
    }

    async fn changed(folder: &Path, rows: &mut BTreeMap<String, Row>, now: Time) -> Vec<String> {
        scan(folder, rows, now).await.unwrap().changes.into_keys().collect()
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
