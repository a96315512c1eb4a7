//! The doubts of a pull: files that the user deleted while the branch moved them, and directories that both rewrote.
//!
//! As in a merge, a doubt is a guess, so it only refuses the pull or warns of it. A working copy knows no addresses, so a file counts
//! as moved if the target lacks its path and has its data at a new one.

use std::collections::BTreeMap;

use braid_types::partition::{Rewrite, is_data_file, parent_of};

use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::index::Rows;
use crate::working_copy::remote::Targets;
use crate::working_copy::version::Version;

/// Why a file that the target has added is in doubt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// It seems to be the file that the user has deleted at this path.
    Move(String),
    /// The user has rewritten its directory too.
    Rewrite,
}

impl Doubt {
    /// Returns a clause about the file at `path`, which `reference` has.
    pub(crate) fn describe(&self, path: &str, reference: &str) -> String {
        match self {
            Self::Move(old) => {
                format!("it looks as if '{reference}' moved '{old}' to '{path}', and you deleted or moved it")
            }
            Self::Rewrite => {
                format!(
                    "both you and '{reference}' rewrote '{}', and the new files of both may double its rows",
                    if path.contains('/') { parent_of(path) } else { "./" }
                )
            }
        }
    }
}

/// Returns the doubts by path.
pub(super) fn doubts(rows: &Rows, changes: &Changes, targets: &Targets) -> BTreeMap<String, Doubt> {
    let rewritten = rewritten_directories(rows, changes, targets);
    let added = targets.iter().filter(|(path, target)| target.is_some() && !rows.contains_key(*path));
    let in_rewritten = added.filter(|(path, _)| {
        rewritten.get(parent_of(path)).is_some_and(|rewrite| rewrite.is_suspected() && rewrite.covers(path))
    });
    let moves =
        deleted_and_moved(rows, changes, targets).into_iter().map(|(new, old)| (new, Doubt::Move(old)));
    in_rewritten.map(|(path, _)| (path.clone(), Doubt::Rewrite)).chain(moves).collect()
}

/// Returns what the user and the target did to the directories from which both have removed the same file.
fn rewritten_directories<'a>(
    rows: &Rows,
    changes: &Changes,
    targets: &'a Targets,
) -> BTreeMap<&'a str, Rewrite> {
    let are_removed =
        |path: &str| [changes.get(path) == Some(&Change::Removed), targets.get(path) == Some(&None)];
    let mut found = BTreeMap::<_, Rewrite>::new();
    for path in targets.keys().filter(|path| is_data_file(path) && are_removed(path) == [true; 2]) {
        found.entry(parent_of(path)).or_default().add_shared_removal(path);
    }
    for path in rows.keys().filter(|path| is_data_file(path)) {
        let Some(rewrite) = found.get_mut(parent_of(path)) else { continue };
        rewrite.former_files += 1;
        for (count, is_removed) in rewrite.removed_files.iter_mut().zip(are_removed(path)) {
            *count += usize::from(is_removed);
        }
    }
    for path in
        changes.keys().chain(targets.keys()).filter(|path| is_data_file(path) && !rows.contains_key(*path))
    {
        let Some(rewrite) = found.get_mut(parent_of(path)).filter(|rewrite| rewrite.covers(path)) else {
            continue;
        };
        rewrite.has_own_file[0] |= !targets.contains_key(path);
        rewrite.has_own_file[1] |= !changes.contains_key(path);
    }
    found
}

/// The paths with the same data that the target has lost and gained, in order.
#[derive(Default)]
struct Paths<'a> {
    lost: Vec<&'a str>,
    gained: Vec<&'a str>,
}

/// Returns the new path of each such file, with its former path.
fn deleted_and_moved(rows: &Rows, changes: &Changes, targets: &Targets) -> BTreeMap<String, String> {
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
