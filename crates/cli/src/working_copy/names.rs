//! Rules for which objects become files of a working copy, and which files are ignored.

use std::collections::BTreeMap;

use crate::transfer::LocalName;
use crate::working_copy::index::Row;
use crate::working_copy::link::LINK_FILE;
use crate::working_copy::remote::Targets;

/// File names that are never committed, in any folder. `lakectl local` ignores them too.
const PASSED_OVER: [&str; 2] = [LINK_FILE, ".DS_Store"];

/// The local form of an object.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// A file.
    File(LocalName),
    /// Silently omitted: a directory marker or an ignored name.
    Nowhere,
    /// A folder cannot hold it, for this reason.
    Unfit(String),
}

/// Returns the local form of the object at `path`, relative to the directory.
pub(crate) fn place(path: &str, size: u64) -> Place {
    let is_marker = path.is_empty() || (path.ends_with('/') && size == 0);
    if is_marker || is_passed_over(path) {
        return Place::Nowhere;
    }
    match LocalName::new(path) {
        Ok(name) => Place::File(name),
        Err(refusal) => Place::Unfit(refusal.to_string()),
    }
}

/// Returns whether the file at `path`, relative to the folder, belongs to a tool and not to the user's data.
pub(crate) fn is_passed_over(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    PASSED_OVER.contains(&name) || path.split('/').any(|part| part == ".git")
}

/// Removes from `targets` the paths that a folder with these `rows` cannot hold, and returns them with the
/// reasons. If both `a` and `a/b` are objects, `a` becomes the file.
pub(crate) fn leave_out(rows: &BTreeMap<String, Row>, targets: &mut Targets) -> Vec<(String, String)> {
    let is_file = |path: &str| match targets.get(path) {
        Some(target) => target.is_some(),
        None => rows.contains_key(path),
    };
    let mut left_out = Vec::new();
    for (path, target) in targets.iter().filter_map(|(path, target)| Some((path, target.as_ref()?))) {
        let above = path.match_indices('/').map(|(at, _)| &path[..at]).find(|above| is_file(above));
        match (place(path, target.size), above) {
            (Place::Unfit(reason), _) => left_out.push((path.clone(), reason)),
            (Place::Nowhere, _) => left_out.push((path.clone(), String::new())),
            (Place::File(_), Some(above)) => left_out.push((path.clone(), under_file(above))),
            (Place::File(_), None) => {
                let below = format!("{path}/");
                let rows = rows.range(below.clone()..).map(|(row, _)| row);
                let rows =
                    rows.take_while(|row| row.starts_with(&below)).filter(|row| !targets.contains_key(*row));
                left_out.extend(rows.map(|row| (row.clone(), under_file(path))));
            }
        }
    }
    for (path, _) in &left_out {
        targets.insert(path.clone(), None);
    }
    left_out.retain(|(_, reason)| !reason.is_empty());
    left_out
}

fn under_file(file: &str) -> String {
    format!("'{file}' is an object too, and cannot be both a file and a folder")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markers_and_files_of_tools_are_not_missed() {
        for (path, size) in [("", 0), ("a/", 0), (LINK_FILE, 9), ("a/.DS_Store", 9), (".git/config", 9)] {
            assert_eq!(place(path, size), Place::Nowhere, "{path}");
        }
        for path in ["a/b", ".hidden", ".gitignore", "a.git/b"] {
            assert!(matches!(place(path, 0), Place::File(_)), "{path}");
        }
        for path in ["a/", "/a", "../a", "a//b"] {
            assert!(matches!(place(path, 1), Place::Unfit(_)), "{path}");
        }
    }
}
