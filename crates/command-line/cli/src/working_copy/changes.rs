//! Differences between a folder and its recorded commit.

use std::collections::BTreeMap;

use crate::working_copy::index::{Row, Rows};
use crate::working_copy::stamp::Stamp;

/// A file's difference from the recorded commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Change {
    /// The commit has no object at this path.
    Added(Stamp),
    /// The commit has different data at this path.
    Modified(Stamp),
    /// The commit has an object, but the file is missing.
    Removed,
}

impl Change {
    /// Returns the stamp of the file, if it exists.
    pub(crate) fn stamp(&self) -> Option<Stamp> {
        match self {
            Self::Added(stamp) | Self::Modified(stamp) => Some(*stamp),
            Self::Removed => None,
        }
    }
}

/// Changes by path.
pub(crate) type Changes = BTreeMap<String, Change>;

/// Result of comparing a file's stamp with its row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Same,
    Other,
    /// Its data has to be compared.
    Unclear,
}

/// Result of comparing files with the rows of an index.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Compared {
    /// Definite changes.
    pub(crate) changes: Changes,
    /// Files whose data has to be compared.
    pub(crate) unclear: Vec<(String, Stamp)>,
}

/// Compares `files` with `rows` by their stamps.
pub(crate) fn compare(rows: &Rows, files: &BTreeMap<String, Stamp>) -> Compared {
    let mut compared = Compared::default();
    let mut rows = rows.iter().peekable();
    for (path, &stamp) in files {
        while let Some((gone, _)) = rows.next_if(|(row, _)| *row < path) {
            compared.changes.insert(gone.clone(), Change::Removed);
        }
        match rows.next_if(|(row, _)| *row == path).map(|(_, row)| judge(row, &stamp)) {
            None => drop(compared.changes.insert(path.clone(), Change::Added(stamp))),
            Some(Verdict::Same) => {}
            Some(Verdict::Other) => drop(compared.changes.insert(path.clone(), Change::Modified(stamp))),
            Some(Verdict::Unclear) => compared.unclear.push((path.clone(), stamp)),
        }
    }
    compared.changes.extend(rows.map(|(gone, _)| (gone.clone(), Change::Removed)));
    compared
}

/// Classifies a file by its stamp. A known stamp keeps its earlier verdict. The object's size and time prove
/// nothing: a rename keeps them, and so do some editors.
pub(crate) fn judge(row: &Row, stamp: &Stamp) -> Verdict {
    match row.seen.filter(|seen| seen.stamp == *stamp) {
        _ if stamp.size != row.version.size => Verdict::Other,
        Some(seen) if seen.is_same => Verdict::Same,
        Some(_) => Verdict::Other,
        None => Verdict::Unclear,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::working_copy::index::Seen;
    use crate::working_copy::version::Version;

    const SECOND: i64 = 1_000_000_000;

    fn stamp(size: u64, modified: i64) -> Stamp {
        Stamp { size, modified, touched: 0, inode: 1 }
    }

    fn row(seen: Option<(Stamp, bool)>) -> Row {
        let seen = seen.map(|(stamp, is_same)| Seen { stamp, is_same });
        Row {
            version: Version {
                size: 3,
                checksum: "a".to_owned(),
                modified: 5,
                erased: None,
                is_symlink: false,
            },
            seen,
        }
    }

    #[test]
    fn only_a_size_or_a_known_stamp_spares_the_reading() {
        let (known, other_time) = (stamp(3, 7 * SECOND + 1), stamp(3, 8 * SECOND + 1));
        for (row, stamp, verdict) in [
            (row(Some((known, true))), known, Verdict::Same),
            (row(Some((known, false))), known, Verdict::Other),
            (row(Some((known, true))), stamp(4, 7 * SECOND + 1), Verdict::Other),
            (row(Some((known, true))), other_time, Verdict::Unclear),
            (row(Some((known, true))), Stamp { touched: 1, ..known }, Verdict::Unclear),
            (row(Some((known, true))), Stamp { inode: 2, ..known }, Verdict::Unclear),
            (row(None), stamp(3, 5 * SECOND), Verdict::Unclear),
            (row(None), stamp(3, 5 * SECOND + 1), Verdict::Unclear),
            (row(None), stamp(3, 6 * SECOND), Verdict::Unclear),
            (row(None), stamp(2, 5 * SECOND), Verdict::Other),
        ] {
            assert_eq!(judge(&row, &stamp), verdict, "{row:?} {stamp:?}");
        }
    }

    #[test]
    fn paths_on_one_side_are_added_or_removed() {
        let rows = ["a", "c", "d", "f"].map(|path| (path.to_owned(), row(None)));
        let known = stamp(3, 5 * SECOND);
        let files = [("b", known), ("c", known), ("d", stamp(4, 0)), ("e", known)];
        let files = files.map(|(path, stamp)| (path.to_owned(), stamp));
        let compared = compare(&BTreeMap::from(rows), &files.into());
        let changes = [
            ("a", Change::Removed),
            ("b", Change::Added(known)),
            ("d", Change::Modified(stamp(4, 0))),
            ("e", Change::Added(known)),
            ("f", Change::Removed),
        ];
        assert_eq!(compared.changes, changes.map(|(path, change)| (path.to_owned(), change)).into());
        assert_eq!(compared.unclear, [("c".to_owned(), known)]);
    }
}
