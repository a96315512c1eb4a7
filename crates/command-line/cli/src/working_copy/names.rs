//! Rules for which objects become files of a working copy.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use crate::transfer::{LocalName, OwnFiles, Refusal, folders_above, is_of_a_tool};
use crate::working_copy::remote::Files;
use crate::working_copy::version::Version;

/// The local form of an object.
#[derive(Debug, PartialEq, Eq)]
enum LocalForm {
    /// A file.
    File,
    /// Silently omitted: a directory marker, or the name of a tool's file or of Braid's own.
    Nowhere,
    /// A folder cannot hold it, for this reason.
    Unfit(String),
}

/// Returns the local form of the object at `path`, relative to the directory.
fn place(path: &str, version: &Version, own: &mut OwnFiles) -> LocalForm {
    let is_marker = path.is_empty() || (path.ends_with('/') && version.size == 0);
    if is_marker || is_of_a_tool(path) {
        return LocalForm::Nowhere;
    }
    match LocalName::new(path).map(|_| own.judge(path)) {
        Ok(Some(owned)) if owned.kind.is_folder() => LocalForm::Unfit(owned.to_string()),
        Ok(Some(_)) => LocalForm::Nowhere,
        Ok(None) if version.is_symlink => LocalForm::Unfit(Refusal::Symlink.to_string()),
        Ok(None) => LocalForm::File,
        Err(refusal) => LocalForm::Unfit(refusal.to_string()),
    }
}

/// Removes from `files` those that `folder` cannot hold. Returns them with the reasons, except markers and
/// files of tools. Of two that cannot be in a folder together, the first in the order of paths stays.
pub(crate) fn leave_out(files: &mut Files, folder: &Path, ignores_case: bool) -> Vec<(String, String)> {
    let (mut taken, mut spellings) = (BTreeSet::new(), Spellings::default());
    let (mut left_out, mut own) = (Vec::new(), OwnFiles::below(folder));
    for (path, version) in files.iter() {
        let reason =
            match (place(path, version, &mut own), folders_above(path).find(|above| taken.contains(above))) {
                (LocalForm::Nowhere, _) => Some(String::new()),
                (LocalForm::Unfit(reason), _) => Some(reason),
                (LocalForm::File, Some(file)) => {
                    Some(format!("'{file}' is an object too, and cannot be both a file and a folder"))
                }
                (LocalForm::File, None) if ignores_case => spellings.take(path).map(|first| {
                    format!("this disk cannot tell it from '{first}', as it ignores letter case")
                }),
                (LocalForm::File, None) => None,
            };
        match reason {
            Some(reason) => left_out.push((path.clone(), reason)),
            None => drop(taken.insert(path.as_str())),
        }
    }
    left_out.retain(|(path, reason)| files.remove(path).is_some() && !reason.is_empty());
    left_out
}

/// Paths of files and folders, by their form in lower case.
#[derive(Default)]
struct Spellings<'a>(HashMap<String, &'a str>);

impl<'a> Spellings<'a> {
    /// Adds `path` and the folders above it, unless one of them is known in another spelling. Returns that.
    fn take(&mut self, path: &'a str) -> Option<&'a str> {
        let parts = folders_above(path).chain([path]);
        parts
            .map(|part| (*self.0.entry(part.to_lowercase()).or_insert(part), part))
            .find_map(|(first, part)| (first != part).then_some(first))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::LINK_FILE;

    fn place(path: &str, size: u64) -> LocalForm {
        let version = Version { size, checksum: String::new(), modified: 0, erased: None, is_symlink: false };
        super::place(path, &version, &mut OwnFiles::below(tempfile::tempdir().unwrap().path()))
    }

    fn left_out(paths: &[&str], ignores_case: bool) -> Vec<String> {
        let version =
            Version { size: 1, checksum: String::new(), modified: 0, erased: None, is_symlink: false };
        let mut files: Files = paths.iter().map(|path| (path.to_string(), version.clone())).collect();
        let left_out = leave_out(&mut files, tempfile::tempdir().unwrap().path(), ignores_case);
        assert_eq!(files.len() + left_out.len(), paths.len());
        left_out.into_iter().map(|(path, reason)| format!("{path}: {reason}")).collect()
    }

    #[test]
    fn twins_in_letter_case_are_left_out_where_the_disk_cannot_tell_them_apart() {
        let paths = ["Cats/a", "Cats/c", "FILE", "cats/b", "file", "file2", "\u{c9}", "\u{e9}/x"];
        assert_eq!(left_out(&paths, false), [""; 0]);
        let twins = [("cats/b", "Cats"), ("file", "FILE"), ("\u{e9}/x", "\u{c9}")];
        let twin = |(path, first)| {
            format!("{path}: this disk cannot tell it from '{first}', as it ignores letter case")
        };
        assert_eq!(left_out(&paths, true), twins.map(twin));
    }

    #[test]
    fn a_file_wins_over_a_folder() {
        let reason = "'a' is an object too, and cannot be both a file and a folder";
        assert_eq!(left_out(&["a", "a-b", "a/b/c"], false), [format!("a/b/c: {reason}")]);
    }

    #[test]
    fn markers_and_files_of_tools_are_not_missed() {
        for (path, size) in [("", 0), ("a/", 0), (LINK_FILE, 9), ("a/.DS_Store", 9), (".git/config", 9)] {
            assert_eq!(place(path, size), LocalForm::Nowhere, "{path}");
        }
        for path in ["a/b", ".hidden", ".gitignore", "a.git/b"] {
            assert!(place(path, 0) == LocalForm::File, "{path}");
        }
        for path in ["a/", "/a", "../a", "a//b"] {
            assert!(matches!(place(path, 1), LocalForm::Unfit(_)), "{path}");
        }
    }
}
