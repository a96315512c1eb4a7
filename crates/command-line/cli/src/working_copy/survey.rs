//! Deciding which files of a folder an update can use again, and which it gives up.

use std::collections::HashMap;

use crate::working_copy::index::Rows;
use crate::working_copy::plan::Plan;
use crate::working_copy::scan::Scan;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::ContentKey;

/// A file of the folder, with the key of the data that it is believed to have.
#[derive(Debug, Clone)]
pub(crate) struct FolderFile {
    pub(crate) path: String,
    pub(crate) stamp: Stamp,
    pub(crate) key: ContentKey,
}

/// The folder's files, by their use for a plan.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    /// The number of files to write with each key.
    pub(crate) wanted: HashMap<ContentKey, usize>,
    /// The size of all files to write.
    pub(crate) wanted_bytes: u64,
    /// For each wanted key, at most one unchanged file that the plan leaves alone.
    pub(crate) staying: HashMap<ContentKey, FolderFile>,
    /// Unchanged files that the plan deletes, but wants under another name.
    pub(crate) moved: Vec<FolderFile>,
    /// All other unchanged files that the plan deletes or replaces.
    pub(crate) leaving: Vec<FolderFile>,
    /// Files that the user has added or changed, with the size and the time of a wanted one, as after a rename.
    pub(crate) guessed: Vec<FolderFile>,
}

impl Survey {
    pub(crate) fn new(rows: &Rows, scan: &Scan, plan: &Plan) -> Self {
        let mut survey = Self::default();
        let is_planned = |path: &String| plan.delete.contains(path) || plan.fetch.contains_key(path);
        let changed = scan.changes.iter().filter_map(|(path, change)| Some((path, change.stamp()?)));
        let changed: HashMap<_, _> = changed
            .filter(|(path, _)| !is_planned(path))
            .map(|(path, stamp)| ((stamp.size, stamp.modified_seconds()), (path, stamp)))
            .collect();
        for version in plan.fetch.values() {
            let key = version.compute_key();
            *survey.wanted.entry(key).or_default() += 1;
            survey.wanted_bytes += version.size;
            if let Some(&(path, stamp)) = changed.get(&(version.size, version.modified)) {
                survey.guessed.push(FolderFile { path: path.clone(), stamp, key });
            }
        }
        let mut moves = HashMap::<ContentKey, usize>::new();
        for (path, row) in rows {
            let is_unchanged = !scan.changes.contains_key(path) && !scan.hidden.contains(path);
            let Some(&stamp) = scan.files.get(path).filter(|_| is_unchanged) else { continue };
            let key = row.version.compute_key();
            let (file, wanted) =
                (|| FolderFile { path: path.clone(), stamp, key }, survey.wanted.get(&key).copied());
            if plan.delete.contains(path) && wanted.unwrap_or(0) > moves.get(&key).copied().unwrap_or(0) {
                *moves.entry(key).or_default() += 1;
                survey.moved.push(file());
            } else if is_planned(path) {
                survey.leaving.push(file());
            } else if wanted.is_some() {
                survey.staying.entry(key).or_insert_with(file);
            }
        }
        survey
    }
}
