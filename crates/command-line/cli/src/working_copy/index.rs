//! The index of a working copy: for each path, the version that the file came from and its stamp at the last
//! comparison. It makes a scan of 100,000 files fast, and is rebuilt if lost.
//!
//! It is stored in the user's cache folder, not next to the files, where `lakectl local` would treat it as
//! data.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, BufWriter, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use braid_types::{CommitId, IdentityHasher, Random};
use serde::{Deserialize, Serialize};

use crate::transfer::temporary_name;
use crate::working_copy::changes::{Verdict, judge};
use crate::working_copy::link::Link;
use crate::working_copy::remote::{Files, Targets};
use crate::working_copy::replace::Replacement;
use crate::working_copy::selection::{FileSelection, SelectionRule};
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Version of the file layout. An index of an unknown version is rebuilt.
const FORMAT: u32 = 2;

/// The layout without pending steps, in which a file with its object's size and time passed for unchanged.
const OLD_FORMAT: u32 = 1;

/// Rows by path, relative to the folder.
pub(crate) type Rows = BTreeMap<String, Row>;

/// Inode and creation time of a folder, which tell it from another that had its path.
pub(crate) type Birth = (u64, u64);

/// The index entry of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Row {
    /// The version that the file came from.
    pub(crate) version: Version,
    /// Result of the last comparison of the file.
    pub(crate) seen: Option<Seen>,
}

/// Result of comparing a file that had this stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Seen {
    pub(crate) stamp: Stamp,
    /// Whether it has the data of the row's version.
    pub(crate) is_same: bool,
}

/// Identifies a directory of a commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tree {
    repository: String,
    commit: String,
    prefix: String,
}

/// The index of a working copy's files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Index {
    /// The tree of the link that the index belongs to.
    pub(crate) tree: Tree,
    /// The folder that the index belongs to.
    pub(crate) birth: Option<Birth>,
    /// The selection that the rows were made for.
    pub(crate) selection: FileSelection,
    pub(crate) rows: Rows,
    /// Whether no object of the tree was left out because the folder cannot hold it.
    pub(crate) is_complete: bool,
    /// The target commit of an unfinished update. Without one, the rows are those of the tree.
    pub(crate) toward: Option<CommitId>,
    /// Steps of that update that may have been taken, although the rows do not show it.
    pub(crate) pending: Targets,
    /// Files that it may have replaced with their merged rows.
    pub(crate) replacing: BTreeMap<String, Replacement>,
    /// The hidden branch of an unfinished commit.
    pub(crate) upload: Option<String>,
    /// Whether it was read from a file of [`OLD_FORMAT`].
    pub(crate) is_old_format: bool,
}

#[derive(Serialize, Deserialize)]
struct Header {
    format: u32,
    tree: Tree,
    toward: Option<String>,
    upload: Option<String>,
    rows: usize,
    #[serde(default)]
    birth: Option<Birth>,
    #[serde(default)]
    is_complete: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    selection: Option<Vec<SelectionRule>>,
    /// Size, checksum and time of the object to download; none for a file to delete.
    #[serde(default)]
    pending: BTreeMap<String, Option<(u64, String, i64)>>,
    #[serde(default)]
    replacing: BTreeMap<String, Replacement>,
}

/// Path, size, checksum and time of the object; stamp of the file, and whether it has the object's data.
#[derive(Serialize, Deserialize)]
struct Line(String, u64, String, i64, Option<(Stamp, bool)>);

impl Tree {
    /// Returns the tree that a link names.
    pub(crate) fn of(link: &Link) -> Self {
        Self {
            repository: link.source.repository.as_str().to_owned(),
            commit: link.commit.to_hex(),
            prefix: link.source.prefix.as_str().to_owned(),
        }
    }

    pub(crate) fn commit(&self) -> Option<CommitId> {
        self.commit.parse().ok()
    }

    /// Returns whether both are of one directory, in whichever commits.
    pub(crate) fn is_same_directory(&self, other: &Self) -> bool {
        (&self.repository, &self.prefix) == (&other.repository, &other.prefix)
    }
}

fn birth(folder: &Path) -> Option<Birth> {
    let found = fs::metadata(folder).ok()?;
    let created =
        found.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    Some((found.ino(), u64::try_from(created.as_nanos()).unwrap_or_default()))
}

/// Returns the path, below the cache folder, of the index of the working copy in `folder`.
pub(crate) fn place(cache: &Path, folder: &Path) -> PathBuf {
    let name = IdentityHasher::new().string(&hex::encode(folder.as_os_str().as_bytes())).finish();
    cache.join("working-copies").join(hex::encode(name))
}

impl Index {
    /// Creates an empty index for the working copy in `folder`.
    pub(crate) fn new(link: &Link, folder: &Path) -> Self {
        Self {
            tree: Tree::of(link),
            birth: birth(folder),
            selection: link.source.selection.clone(),
            rows: Rows::new(),
            is_complete: false,
            toward: None,
            pending: Targets::new(),
            replacing: BTreeMap::new(),
            upload: None,
            is_old_format: false,
        }
    }

    /// Returns the versions of the rows.
    pub(crate) fn files(&self) -> Files {
        self.rows.iter().map(|(path, row)| (path.clone(), row.version.clone())).collect()
    }

    /// Returns where `files` differ from the rows.
    pub(crate) fn differences(&self, files: Files) -> Targets {
        let gone = self.rows.keys().filter(|path| !files.contains_key(*path));
        let mut targets: Targets = gone.map(|path| (path.clone(), None)).collect();
        let differs = |(path, version): &(String, Version)| {
            self.rows.get(path).is_none_or(|row| row.version != *version)
        };
        targets.extend(files.into_iter().filter(differs).map(|(path, version)| (path, Some(version))));
        targets
    }

    /// Sets or removes the row of a path. What is known of the file stays if the data is the same.
    pub(crate) fn set(&mut self, path: String, version: Option<Version>) {
        let old = self.rows.remove(&path);
        if let Some(version) = version {
            let seen = old.filter(|old| old.version.is_same_data(&version)).and_then(|old| old.seen);
            self.rows.insert(path, Row { version, seen });
        }
    }

    /// Returns whether the file with this stamp has the data of `version`, if its row tells.
    pub(crate) fn knows(&self, path: &str, stamp: &Stamp, version: &Version) -> Option<bool> {
        let row = self.rows.get(path).filter(|row| judge(row, stamp) == Verdict::Same)?;
        Some(row.version.is_same_data(version))
    }

    /// Reads the index at `place`. Returns `None` if it is missing or invalid.
    pub(crate) fn load(place: &Path) -> Option<Self> {
        let text = fs::read_to_string(place).ok()?;
        let (header, lines) = text.split_once('\n')?;
        let Header {
            format,
            tree,
            toward,
            upload,
            rows: count,
            birth,
            is_complete,
            selection,
            pending,
            replacing,
        } = serde_json::from_str(header).ok()?;
        let mut rows: Rows = lines.lines().map(read).collect::<Option<_>>()?;
        // A crash may have truncated it.
        if ![FORMAT, OLD_FORMAT].contains(&format) || rows.len() != count {
            return None;
        }
        let is_old_format = format == OLD_FORMAT;
        if is_old_format {
            rows.values_mut()
                .for_each(|row| row.seen = row.seen.filter(|seen| !seen.stamp.is_whole_second()));
        }
        let toward = toward.map(|commit| commit.parse()).transpose().ok()?;
        let version = |(size, checksum, modified)| Version {
            size,
            checksum,
            modified,
            erased: None,
            is_symlink: false,
        };
        let pending = pending.into_iter().map(|(path, target)| (path, target.map(version))).collect();
        let selection = selection.map(FileSelection::new).transpose().ok()?.unwrap_or_default();
        Some(Self {
            tree,
            birth,
            selection,
            rows,
            is_complete,
            toward,
            pending,
            replacing,
            upload,
            is_old_format,
        })
    }

    /// Writes the index to `place`. One with pending steps survives a power cut.
    pub(crate) fn save(&self, place: &Path, random: &dyn Random) -> io::Result<()> {
        let folder = place.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let mut writer = BufWriter::new(
            tempfile::Builder::new().prefix(&temporary_name(random)).rand_bytes(0).tempfile_in(folder)?,
        );
        serde_json::to_writer(&mut writer, &self.header())?;
        writer.write_all(b"\n")?;
        for (path, row) in &self.rows {
            serde_json::to_writer(&mut writer, &line(path, row))?;
            writer.write_all(b"\n")?;
        }
        let file = writer.into_inner().map_err(io::IntoInnerError::into_error)?;
        if self.pending.is_empty() && self.replacing.is_empty() {
            return Ok(file.persist(place).map(drop)?);
        }
        file.as_file().sync_data()?;
        file.persist(place)?;
        fs::File::open(folder)?.sync_all()
    }

    fn header(&self) -> Header {
        let stored = |Version { size, checksum, modified, .. }| (size, checksum, modified);
        Header {
            format: FORMAT,
            tree: self.tree.clone(),
            toward: self.toward.map(|commit| commit.to_hex()),
            upload: self.upload.clone(),
            rows: self.rows.len(),
            birth: self.birth,
            is_complete: self.is_complete,
            selection: self.selection.rules().map(<[_]>::to_vec),
            pending: self
                .pending
                .iter()
                .map(|(path, target)| (path.clone(), target.clone().map(stored)))
                .collect(),
            replacing: self.replacing.clone(),
        }
    }
}

fn line(path: &str, row: &Row) -> Line {
    let Version { size, checksum, modified, .. } = row.version.clone();
    Line(path.to_owned(), size, checksum, modified, row.seen.map(|seen| (seen.stamp, seen.is_same)))
}

fn read(line: &str) -> Option<(String, Row)> {
    let Line(path, size, checksum, modified, seen) = serde_json::from_str(line).ok()?;
    let seen = seen.map(|(stamp, is_same)| Seen { stamp, is_same });
    Some((path, Row { version: Version { size, checksum, modified, erased: None, is_symlink: false }, seen }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(checksum: &str, seen: Option<bool>) -> Row {
        let stamp = Stamp { size: 1, modified: -2, touched: 3, inode: u64::MAX };
        let seen = seen.map(|is_same| Seen { stamp, is_same });
        Row {
            version: Version {
                size: 1,
                checksum: checksum.to_owned(),
                modified: 5,
                erased: None,
                is_symlink: false,
            },
            seen,
        }
    }

    fn index() -> Index {
        let commit = CommitId::from_bytes([1; 32]);
        let tree = Tree { repository: "lake".to_owned(), commit: commit.to_hex(), prefix: "a/".to_owned() };
        let rows = [("a\n\"é", row("1", None)), ("b", row("1", Some(true))), ("c", row("1", Some(false)))];
        let rows = rows.into_iter().map(|(path, row)| (path.to_owned(), row)).collect();
        let pending = [("b".to_owned(), None), ("d".to_owned(), Some(row("2", None).version))].into();
        let (toward, upload) = (Some(commit), Some("b".to_owned()));
        Index {
            tree,
            birth: Some((1, 2)),
            selection: crate::working_copy::selection::tests::select("-* +a"),
            rows,
            is_complete: true,
            toward,
            pending,
            replacing: BTreeMap::new(),
            upload,
            is_old_format: false,
        }
    }

    #[test]
    fn what_is_saved_is_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let place = place(folder.path(), Path::new("/data"));
        assert_eq!(Index::load(&place), None);
        index().save(&place, &braid_types::SeededRandom::new(1)).unwrap();
        assert_eq!(Index::load(&place), Some(index()));
    }

    /// The file is of a folder in which `a` and `b` were swapped, and `c` was committed.
    #[test]
    fn format_1_is_read_without_the_stamps_that_were_trusted_for_their_time() {
        let place = tempfile::NamedTempFile::new().unwrap();
        fs::write(&place, include_str!("index-format-1.jsonl")).unwrap();
        let index = Index::load(place.path()).unwrap();
        let known = index.rows.iter().map(|(path, row)| (path.as_str(), row.seen.is_some()));
        assert!(known.eq([("a", false), ("b", false), ("c", true)]), "{index:?}");
        assert_eq!(index.rows["a"].version.checksum, "c4ca4238a0b923820dcc509a6f75849b");
        assert!(index.is_old_format && !index.is_complete && index.toward.is_none());
    }

    #[test]
    fn a_part_of_an_index_is_none() {
        let folder = tempfile::tempdir().unwrap();
        let place = folder.path().join("index");
        index().save(&place, &braid_types::SeededRandom::new(1)).unwrap();
        let text = fs::read_to_string(&place).unwrap();
        let (rest, _) = text.trim_end().rsplit_once('\n').unwrap();
        for part in [rest, &text[..text.len() - 2], "", "\0\0\0"] {
            fs::write(&place, part).unwrap();
            assert_eq!(Index::load(&place), None, "{part}");
        }
    }
}
