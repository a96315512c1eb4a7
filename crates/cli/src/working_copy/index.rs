//! The index of a working copy: for each path, the version in the recorded commit and the file's stamp at the
//! last comparison. It makes a scan of 100,000 files fast, and is rebuilt if lost.
//!
//! It is stored in the user's cache folder, not next to the files, where `lakectl local` would treat it as
//! data.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, BufWriter, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use braid_types::{CommitId, IdentityHasher, PathPrefix, RepositoryName};
use serde::{Deserialize, Serialize};

use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;

/// Version of the file layout. An index of another version is rebuilt.
const FORMAT: u32 = 1;

/// The index entry of a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Row {
    /// The version in the commit.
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
    /// The tree that the rows describe.
    pub(crate) tree: Tree,
    /// Rows by path, relative to the folder.
    pub(crate) rows: BTreeMap<String, Row>,
    /// The target commit of an update in progress.
    pub(crate) toward: Option<String>,
    /// The hidden branch of an unfinished commit.
    pub(crate) upload: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Header {
    format: u32,
    tree: Tree,
    toward: Option<String>,
    upload: Option<String>,
    rows: usize,
}

/// Path, size, checksum and time of the object; stamp of the file, and whether it has the object's data.
#[derive(Serialize, Deserialize)]
struct Line(String, u64, String, i64, Option<(Stamp, bool)>);

impl Tree {
    pub(crate) fn new(repository: &RepositoryName, commit: &CommitId, prefix: &PathPrefix) -> Self {
        Self {
            repository: repository.as_str().to_owned(),
            commit: commit.to_hex(),
            prefix: prefix.as_str().to_owned(),
        }
    }
}

/// Returns the path, below the cache folder, of the index of the working copy in `folder`.
pub(crate) fn place(cache: &Path, folder: &Path) -> PathBuf {
    let name = IdentityHasher::new().string(&hex::encode(folder.as_os_str().as_bytes())).finish();
    cache.join("working-copies").join(hex::encode(name))
}

impl Index {
    /// Creates an empty index for `tree`.
    pub(crate) fn new(tree: Tree) -> Self {
        Self { tree, rows: BTreeMap::new(), toward: None, upload: None }
    }

    /// Reads the index at `place`. Returns `None` if it is missing or invalid.
    pub(crate) fn load(place: &Path) -> Option<Self> {
        let text = fs::read_to_string(place).ok()?;
        let (header, lines) = text.split_once('\n')?;
        let header: Header = serde_json::from_str(header).ok()?;
        let rows: BTreeMap<String, Row> = lines.lines().map(read).collect::<Option<_>>()?;
        // A crash may have truncated it.
        let is_whole = header.format == FORMAT && rows.len() == header.rows;
        let Header { tree, toward, upload, .. } = header;
        is_whole.then_some(Self { tree, rows, toward, upload })
    }

    /// Writes the index to `place`.
    pub(crate) fn save(&self, place: &Path) -> io::Result<()> {
        let folder = place.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let mut writer = BufWriter::new(tempfile::NamedTempFile::new_in(folder)?);
        serde_json::to_writer(&mut writer, &self.header())?;
        writer.write_all(b"\n")?;
        for (path, row) in &self.rows {
            serde_json::to_writer(&mut writer, &line(path, row))?;
            writer.write_all(b"\n")?;
        }
        writer.into_inner().map_err(io::IntoInnerError::into_error)?.persist(place)?;
        Ok(())
    }
}

impl Index {
    fn header(&self) -> Header {
        let (tree, toward, upload) = (self.tree.clone(), self.toward.clone(), self.upload.clone());
        Header { format: FORMAT, tree, toward, upload, rows: self.rows.len() }
    }
}

fn line(path: &str, row: &Row) -> Line {
    let Version { size, checksum, modified } = row.version.clone();
    Line(path.to_owned(), size, checksum, modified, row.seen.map(|seen| (seen.stamp, seen.is_same)))
}

fn read(line: &str) -> Option<(String, Row)> {
    let Line(path, size, checksum, modified, seen) = serde_json::from_str(line).ok()?;
    let seen = seen.map(|(stamp, is_same)| Seen { stamp, is_same });
    Some((path, Row { version: Version { size, checksum, modified }, seen }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(checksum: &str, seen: Option<bool>) -> Row {
        let stamp = Stamp { size: 1, modified: -2, touched: 3, inode: u64::MAX };
        let seen = seen.map(|is_same| Seen { stamp, is_same });
        Row { version: Version { size: 1, checksum: checksum.to_owned(), modified: 5 }, seen }
    }

    fn index() -> Index {
        let (repository, prefix) = (RepositoryName::new("lake").unwrap(), PathPrefix::new("a/").unwrap());
        let tree = Tree::new(&repository, &CommitId::from_bytes([1; 32]), &prefix);
        let rows = [("a\n\"é", row("1", None)), ("b", row("1", Some(true))), ("c", row("1", Some(false)))];
        let rows = rows.into_iter().map(|(path, row)| (path.to_owned(), row)).collect();
        Index { tree, rows, toward: Some("c".to_owned()), upload: Some("b".to_owned()) }
    }

    #[test]
    fn what_is_saved_is_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let place = place(folder.path(), Path::new("/data"));
        assert_eq!(Index::load(&place), None);
        index().save(&place).unwrap();
        assert_eq!(Index::load(&place), Some(index()));
    }

    #[test]
    fn a_part_of_an_index_is_none() {
        let folder = tempfile::tempdir().unwrap();
        let place = folder.path().join("index");
        index().save(&place).unwrap();
        let text = fs::read_to_string(&place).unwrap();
        let (rest, _) = text.trim_end().rsplit_once('\n').unwrap();
        for part in [rest, &text[..text.len() - 2], "", "\0\0\0"] {
            fs::write(&place, part).unwrap();
            assert_eq!(Index::load(&place), None, "{part}");
        }
    }
}
