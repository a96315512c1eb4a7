//! What `--delete` deletes: the objects or files that the source of a transfer lacks.
//!
//! What the transfer leaves out is never deleted: Braid's own files, paths that patterns or ignore files exclude, and
//! paths at or below symlinks, special files and folders that cannot be read.

use std::collections::BTreeSet;
use std::path::Path;

use braid_client::{Client, ListItem, StreamObjects};
use braid_types::{Error, PathPrefix, RefExpression, RepositoryName};
use futures::TryStreamExt;

use crate::transfer::{
    Filter, IGNORE_FILE, Omission, OwnFiles, Selection, WalkedEntry, file_name, folders_above, is_of_a_tool,
    walk,
};

/// Returns the paths of the objects under `prefix`, relative to it.
pub(crate) async fn object_paths(
    client: &Client,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
) -> Result<BTreeSet<String>, Error> {
    let (repository, reference) = (repository.clone(), reference.clone());
    let request =
        StreamObjects { repository, reference, prefix: prefix.clone(), delimiter: None, after: None };
    let (mut items, mut paths) = (client.stream_objects(request), BTreeSet::new());
    while let Some(item) = items.try_next().await? {
        if let ListItem::Object(object) = item {
            paths.extend(object.path.as_str().strip_prefix(prefix.as_str()).map(str::to_owned));
        }
    }
    Ok(paths)
}

/// Returns those of `objects` that have no file in `folder`.
pub(crate) fn surplus_objects(
    folder: &Path,
    selection: &Selection,
    mut objects: BTreeSet<String>,
) -> BTreeSet<String> {
    // Without the patterns, which may hide a symlink or an unreadable folder and still select paths below it.
    let mut entries = walk(folder, &Selection { filter: Filter::default(), ..selection.clone() });
    let mut unseen = BTreeSet::new();
    for found in entries.by_ref() {
        match found {
            WalkedEntry::File(path, _) => drop(objects.remove(&path)),
            WalkedEntry::Skipped { path, .. } | WalkedEntry::Unfit { path, .. } => drop(unseen.insert(path)),
        }
    }
    let mut own = OwnFiles::below(folder);
    objects.retain(|path| {
        let is_unseen =
            ["", path.as_str()].into_iter().chain(folders_above(path)).any(|at| unseen.contains(at));
        let marks_a_folder = (path.is_empty() || path.ends_with('/')) && folder.join(path).is_dir();
        selection.filter.accepts(path)
            && !is_unseen
            && !marks_a_folder
            && !entries.leaves_out(path)
            && own.judge(path).is_none()
    });
    objects
}

/// Returns whether `folder` holds nothing but folders, Braid's own files, and files that are ignored or held back.
pub(crate) fn has_no_files(folder: &Path, selection: &Selection) -> bool {
    walk(folder, &Selection { filter: Filter::default(), ..selection.clone() }).all(|found| {
        matches!(found, WalkedEntry::Skipped { reason: Omission::Own(_) | Omission::Held(_), .. })
    })
}

/// Returns the files of `folder` that are none of `objects`, with Braid's own folders and what cannot be read.
/// Files of Git are not data, and stay.
pub(crate) fn surplus_files(
    folder: &Path,
    selection: &Selection,
    objects: &BTreeSet<String>,
) -> Vec<WalkedEntry> {
    let surplus = walk(folder, selection).filter(|found| match found {
        // Without its ignore file, the next run would delete what this one spares.
        WalkedEntry::File(path, _) if file_name(path) == IGNORE_FILE => false,
        WalkedEntry::File(path, _) => !objects.contains(path) && !is_of_a_tool(path),
        WalkedEntry::Unfit { path, .. } => !is_of_a_tool(path),
        WalkedEntry::Skipped { reason: Omission::Own(owned), .. } => owned.kind.is_folder(),
        WalkedEntry::Skipped { .. } => false,
    });
    surplus.collect()
}
