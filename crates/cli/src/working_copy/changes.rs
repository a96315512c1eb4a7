//! Differences between a folder and its recorded commit.

use std::collections::BTreeMap;

use braid_types::Time;

use crate::working_copy::index::{Row, Seen};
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
    /// Unchanged files whose stamp is not in the index yet.
    pub(crate) fresh: Vec<(String, Stamp)>,
}

/// Compares `files` with `rows` by size and time. Files must come in order of paths.
pub(crate) fn compare(
    rows: &BTreeMap<String, Row>,
    files: impl IntoIterator<Item = (String, Stamp)>,
    now: Time,
) -> Compared {
    let mut compared = Compared::default();
    let mut rows = rows.iter().peekable();
    for (path, stamp) in files {
        while let Some((gone, _)) = rows.next_if(|(row, _)| **row < path) {
            compared.changes.insert(gone.clone(), Change::Removed);
        }
        let Some((_, row)) = rows.next_if(|(row, _)| **row == path) else {
            compared.changes.insert(path, Change::Added(stamp));
            continue;
        };
        match judge(row, &stamp, now) {
            Verdict::Same if row.seen.as_ref().is_some_and(|seen| seen.stamp == stamp) => {}
            Verdict::Same => compared.fresh.push((path, stamp)),
            Verdict::Other => drop(compared.changes.insert(path, Change::Modified(stamp))),
            Verdict::Unclear => compared.unclear.push((path, stamp)),
        }
    }
    compared.changes.extend(rows.map(|(gone, _)| (gone.clone(), Change::Removed)));
    compared
}

/// Classifies a file by its stamp. A known stamp keeps its earlier verdict. Otherwise the size decides, and
/// then the time, if it is a whole second: downloads set the object's time, and any later write sets a
/// different one.
pub(crate) fn judge(row: &Row, stamp: &Stamp, now: Time) -> Verdict {
    if stamp.size != row.version.size {
        return Verdict::Other;
    }
    match &row.seen {
        Some(Seen { stamp: seen, is_same }) if seen == stamp => {
            if *is_same {
                Verdict::Same
            } else {
                Verdict::Other
            }
        }
        _ => {
            let has_time = stamp.is_whole_second() && stamp.modified_seconds() == row.version.modified;
            if has_time && stamp.is_settled(now) { Verdict::Same } else { Verdict::Unclear }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::working_copy::version::Version;

    const SECOND: i64 = 1_000_000_000;

    fn stamp(size: u64, modified: i64) -> Stamp {
        Stamp { size, modified, touched: 0, inode: 1 }
    }

    fn row(seen: Option<(Stamp, bool)>) -> Row {
        let seen = seen.map(|(stamp, is_same)| Seen { stamp, is_same });
        Row { version: Version { size: 3, checksum: "a".to_owned(), modified: 5 }, seen }
    }

    #[test]
    fn sizes_and_times_come_before_data() {
        let now = Time::from_seconds(100);
        let (known, other_time) = (stamp(3, 7 * SECOND + 1), stamp(3, 8 * SECOND + 1));
        for (row, stamp, verdict) in [
            (row(Some((known, true))), known, Verdict::Same),
            (row(Some((known, false))), known, Verdict::Other),
            (row(Some((known, true))), stamp(4, 7 * SECOND + 1), Verdict::Other),
            (row(Some((known, true))), other_time, Verdict::Unclear),
            (row(Some((known, true))), Stamp { touched: 1, ..known }, Verdict::Unclear),
            (row(Some((known, true))), Stamp { inode: 2, ..known }, Verdict::Unclear),
            (row(None), stamp(3, 5 * SECOND), Verdict::Same),
            (row(None), stamp(3, 5 * SECOND + 1), Verdict::Unclear),
            (row(None), stamp(3, 6 * SECOND), Verdict::Unclear),
            (row(None), stamp(2, 5 * SECOND), Verdict::Other),
        ] {
            assert_eq!(judge(&row, &stamp, now), verdict, "{row:?} {stamp:?}");
        }
        let soon = Time::from_seconds(6);
        assert_eq!(judge(&row(None), &stamp(3, 5 * SECOND), soon), Verdict::Unclear, "it may change unseen");
    }

    #[test]
    fn paths_on_one_side_are_added_or_removed() {
        let rows = ["a", "c", "d", "f"].map(|path| (path.to_owned(), row(None)));
        let known = stamp(3, 5 * SECOND);
        let files = [("b", known), ("c", known), ("d", stamp(4, 0)), ("e", known)];
        let files = files.map(|(path, stamp)| (path.to_owned(), stamp));
        let compared = compare(&BTreeMap::from(rows), files, Time::from_seconds(100));
        let changes = [
            ("a", Change::Removed),
            ("b", Change::Added(known)),
            ("d", Change::Modified(stamp(4, 0))),
            ("e", Change::Added(known)),
            ("f", Change::Removed),
        ];
        assert_eq!(compared.changes, changes.map(|(path, change)| (path.to_owned(), change)).into());
        assert_eq!(compared.fresh, [("c".to_owned(), known)]);
        assert_eq!(compared.unclear, []);
    }
}
