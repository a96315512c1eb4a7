//! Changing an ignore file on the disk without letting the files that it left out into the next upload.

use std::collections::HashSet;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::{fs, io};

use braid_ignores::{Fault, Ignores};
use braid_types::text_file::text_of;
use walkdir::WalkDir;

use crate::transfer::held::edit_list;
use crate::transfer::ignores::{find_project, has_ignore_file, read_ignore_file};
use crate::transfer::{IGNORE_FILE, judge_entry};

/// Two ignore files that changed at once could each seem to leave the other's rule in force.
static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());

/// Runs `change`, which gives the ignore file of the real path `folder` the content `new`, or deletes it. The files that this
/// uncovers are held back first, so a kill at any point leaves them out.
pub(super) fn change_rules(
    folder: &Path,
    new: Option<&[u8]>,
    change: impl FnOnce() -> io::Result<()>,
) -> io::Result<()> {
    let _turn = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    if may_uncover(folder, new) {
        let new = new.and_then(|bytes| text_of(bytes).ok()).unwrap_or_default();
        // An upload of the folder obeys no ignore file above it, and one of its project obeys all.
        let project = find_project(folder).unwrap_or(Path::new("/"));
        let tops = HashSet::from([folder, project]);
        let uncovered = tops.into_iter().flat_map(|top| find_uncovered(top, folder, &new));
        edit_list(folder, |held| held.extend(uncovered))?;
    }
    change()?;
    // A longer list holds back nothing that would be uploaded.
    let _ = drop_needless(folder);
    Ok(())
}

fn may_uncover(folder: &Path, new: Option<&[u8]>) -> bool {
    let old = folder.join(IGNORE_FILE);
    match has_ignore_file(folder, IGNORE_FILE) {
        true => new.is_none() || !old.is_file() || fs::read(old).ok().as_deref() != new,
        false => new.is_some_and(|new| new.contains(&b'!')),
    }
}

/// Returns the files below `folder` that the ignore files from `top` down leave out, and would not if that of `folder` had the text
/// `new`. A folder that cannot be read stands for its files.
fn find_uncovered(top: &Path, folder: &Path, new: &str) -> Vec<String> {
    let from_top = |path: &Path| path.strip_prefix(top).unwrap_or(path).to_owned();
    let (inner, mut rules) = (from_top(folder), [Ignores::default(), Ignores::default()]);
    let read_for_both = |rules: &mut [Ignores; 2], folder: &Path| {
        for ignores in rules {
            let _ = read_ignore_file(ignores, top, folder, IGNORE_FILE);
        }
    };
    inner.ancestors().skip(1).for_each(|above| read_for_both(&mut rules, above));
    if top != folder && rules[0].is_empty() {
        return Vec::new();
    }
    let old = read_ignore_file(&mut rules[0], top, &inner, IGNORE_FILE);
    let left_out_all = matches!(old, Err(Fault::Unusable(_)));
    let _ = rules[1].add(&inner, new);
    let (mut entries, mut uncovered) = (WalkDir::new(folder).min_depth(1).into_iter(), Vec::new());
    while let Some(entry) = entries.next() {
        let (path, depth, is_folder) = match &entry {
            Ok(entry) => (entry.path(), entry.depth(), entry.file_type().is_dir()),
            Err(error) => (error.path().unwrap_or(folder), error.depth(), true),
        };
        let (relative, is_entered) = (from_top(path), is_folder && entry.is_ok());
        if rules[1].matches(&relative, is_folder) || judge_entry(path, is_folder).is_some() {
            if is_entered {
                entries.skip_current_dir();
            }
        } else if is_entered {
            read_for_both(&mut rules, &relative);
        } else {
            let mut steps = relative.ancestors().take(depth).enumerate();
            if left_out_all || steps.any(|(up, step)| rules[0].matches(step, is_folder || up > 0)) {
                let name = path.strip_prefix(folder).ok().and_then(Path::to_str);
                uncovered.extend(name.filter(|name| !["", IGNORE_FILE].contains(name)).map(str::to_owned));
            }
        }
    }
    uncovered
}

/// Takes the files that are gone, or are ignored again, off the list of `folder`.
fn drop_needless(folder: &Path) -> io::Result<()> {
    let (mut ignores, mut read) = (Ignores::default(), HashSet::new());
    let is_needed = |path: &String| {
        let path = Path::new(path);
        for above in path.ancestors().skip(1).filter(|above| read.insert(above.to_path_buf())) {
            let _ = read_ignore_file(&mut ignores, folder, above, IGNORE_FILE);
        }
        !is_missing(&folder.join(path)) && !ignores.covers(path)
    };
    edit_list(folder, |held| held.retain(is_needed)).map(drop)
}

/// Returns whether it is certain that nothing is at `path`.
pub(crate) fn is_missing(path: &Path) -> bool {
    use io::ErrorKind::{NotADirectory, NotFound};
    fs::symlink_metadata(path).is_err_and(|error| matches!(error.kind(), NotFound | NotADirectory))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_held_back_before_their_rule_goes() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path().canonicalize().unwrap();
        for (name, text) in [(IGNORE_FILE, ".env"), (".env", ""), ("a", "")] {
            fs::write(folder.join(name), text).unwrap();
        }
        let killed = change_rules(&folder, None, || Err(io::Error::other("killed")));
        assert!(killed.is_err() && edit_list(&folder, |_| {}).unwrap().iter().eq([".env"]));
    }

    #[test]
    fn a_rule_stays_if_its_files_cannot_be_listed() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path().canonicalize().unwrap();
        for name in [IGNORE_FILE, ".env", braid_ignores::HELD_FILE] {
            fs::write(folder.join(name), ".env").unwrap();
        }
        let refused = change_rules(&folder, None, || panic!("the rule is removed")).unwrap_err();
        assert!(refused.to_string().contains("line 1"), "{refused}");
    }
}
