//! Finding the files that the user deleted while the branch moved them.
//!
//! Path by path, such a file would come back at its new path. A working copy knows no addresses, so a file counts as moved if the
//! target lacks its path and has its data at a new one.

use std::collections::BTreeMap;

use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::index::Rows;
use crate::working_copy::remote::Targets;
use crate::working_copy::version::Version;

/// The paths with the same data that the target has lost and gained, in order.
#[derive(Default)]
struct Paths<'a> {
    lost: Vec<&'a str>,
    gained: Vec<&'a str>,
}

/// Returns the new path of each such file, with its former path.
pub(super) fn deleted_and_moved(
    rows: &Rows,
    changes: &Changes,
    targets: &Targets,
) -> BTreeMap<String, String> {
    let is_deleted = |path: &str| changes.get(path) == Some(&Change::Removed);
    let mut by_data: BTreeMap<(u64, &str), Paths<'_>> = BTreeMap::new();
    for (path, target) in targets {
        match (rows.get(path), target) {
            (Some(row), None) => by_data.entry(data(&row.version)).or_default().lost.push(path),
            (None, Some(version)) => by_data.entry(data(version)).or_default().gained.push(path),
            _ => {}
        }
    }
    // Empty files, such as the markers of jobs, are alike without being related.
    let with_data = by_data.iter().filter(|((size, _), _)| *size > 0);
    let moves = with_data.flat_map(|(_, paths)| paths.moves(&is_deleted));
    moves.map(|(old, new)| (new.to_owned(), old.to_owned())).collect()
}

impl<'a> Paths<'a> {
    /// Returns the former and the new path of each deleted file. Moving a directory keeps the order and the names of its files.
    fn moves(&self, is_deleted: &dyn Fn(&str) -> bool) -> Vec<(&'a str, &'a str)> {
        let lost = self.lost.iter().copied();
        let gained = self.gained.iter().copied();
        if self.lost.len() == self.gained.len() {
            return lost.zip(gained).filter(|(old, _)| is_deleted(old)).collect();
        }
        let by_name: BTreeMap<&str, &str> =
            lost.filter(|old| is_deleted(old)).map(|old| (name(old), old)).collect();
        gained.filter_map(|new| Some((*by_name.get(name(new))?, new))).collect()
    }
}

fn data(version: &Version) -> (u64, &str) {
    (version.size, version.checksum.as_str())
}

fn name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}
