//! What commands do to a working copy, on maps.

use std::collections::{BTreeMap, BTreeSet};

/// Data by path.
pub(super) type Files = BTreeMap<String, String>;

/// The side that wins in an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Neither,
    Mine,
    Theirs,
    /// Theirs, also where only the folder changed a committed file.
    AllTheirs,
}

fn is_below(path: &str, folder: &str) -> bool {
    path.starts_with(&format!("{folder}/"))
}

fn is_ignored(path: &str) -> bool {
    path.contains(".log")
}

/// Returns whether a folder cannot have files at both paths.
pub(super) fn clashes(one: &str, other: &str) -> bool {
    is_below(one, other) || is_below(other, one)
}

/// Returns the changes that `braid status` shows.
pub(super) fn changes(base: &Files, folder: &Files) -> BTreeMap<String, String> {
    let change = |path: &String| match (base.get(path), folder.get(path)) {
        (old, new) if old == new => None,
        (None, _) if is_ignored(path) => None,
        (None, _) => Some("added"),
        (_, None) => Some("removed"),
        _ => Some("modified"),
    };
    base.keys()
        .chain(folder.keys())
        .filter_map(|path| Some((path.clone(), change(path)?.to_owned())))
        .collect()
}

/// Returns the folder after an update to `head`, or `None` for a conflict.
pub(super) fn updated(base: &Files, folder: &Files, head: &Files, side: Side) -> Option<Files> {
    let (mut after, mut incoming) = (folder.clone(), Vec::new());
    for path in base.keys().chain(head.keys()).collect::<BTreeSet<_>>() {
        let (old, mine, theirs) = (base.get(path), folder.get(path), head.get(path));
        let takes_theirs = match side {
            _ if mine == theirs => false,
            _ if mine == old => true,
            Side::AllTheirs => true,
            _ if theirs == old => false,
            Side::Neither => return None,
            Side::Mine if old.is_none() && is_ignored(path) => return None,
            Side::Mine => false,
            Side::Theirs => true,
        };
        match theirs {
            Some(text) if takes_theirs => incoming.push((path, text)),
            None if takes_theirs => drop(after.remove(path)),
            _ => {}
        }
    }
    for (path, text) in incoming {
        match side {
            _ if !after.keys().any(|file| clashes(file, path)) => {}
            Side::Neither => return None,
            Side::Mine => continue,
            Side::Theirs | Side::AllTheirs => after.retain(|file, _| !clashes(file, path)),
        }
        after.insert(path.clone(), text.clone());
    }
    Some(after)
}

/// Returns the branch after a commit of a folder that is up to date, or of `only` one path of it.
pub(super) fn committed(head: &Files, folder: &Files, only: Option<&str>) -> Files {
    let mut after = head.clone();
    for path in changes(head, folder).into_keys() {
        if only.is_none_or(|only| path == only || is_below(&path, only)) {
            after.retain(|file, _| *file != path && !(folder.contains_key(&path) && is_below(&path, file)));
            after.extend(folder.get(&path).map(|text| (path.clone(), text.clone())));
        }
    }
    after
}
