//! Paths that a user names in a working copy. Each stands for a file, or for a folder with everything in it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};

use crate::failure::Failure;
use crate::transfer::{OwnFiles, folders_above};
use crate::working_copy::changes::{Change, Changes};

/// Paths relative to a working copy; the empty one stands for all of it.
#[derive(Debug)]
pub(crate) struct Paths(BTreeSet<String>);

impl Paths {
    /// Resolves local paths, which need not exist, in the working copy with the canonical path `folder`.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if one is outside of it, or is Braid's own.
    pub(crate) fn new(folder: &Path, paths: impl IntoIterator<Item = PathBuf>) -> Result<Self, Failure> {
        let paths: BTreeSet<String> =
            paths.into_iter().map(|path| relative(folder, &path)).collect::<Result<_, _>>()?;
        let mut own = OwnFiles::below(folder);
        // With its slash, a path is judged as a folder too.
        let mut judge = |path: &str| own.judge(path).or_else(|| own.judge(&format!("{path}/")));
        match paths.iter().filter(|path| !path.is_empty()).find_map(|path| Some((path, judge(path)?.kind))) {
            Some((path, kind)) => Err(Failure::Unfit(format!(
                "'{path}' is not data of the working copy: it is, or is in, {kind}"
            ))),
            None => Ok(Self(paths)),
        }
    }

    /// Returns whether `file` itself is one of the paths.
    pub(crate) fn names(&self, file: &str) -> bool {
        self.0.contains(file)
    }

    /// Returns whether `file` is one of the paths, or below one.
    pub(crate) fn contains(&self, file: &str) -> bool {
        places(file).any(|place| self.0.contains(place))
    }

    /// Returns whether `entry` is one of the paths, or is below or above one.
    pub(crate) fn overlaps(&self, entry: &str) -> bool {
        self.contains(entry) || self.0.iter().flat_map(|path| places(path)).any(|place| place == entry)
    }

    /// Returns the topmost of the paths that is a folder above `file`.
    pub(crate) fn folder_of<'a>(&self, file: &'a str) -> Option<&'a str> {
        places(file).find(|place| *place != file && self.0.contains(*place))
    }

    /// Returns a path that stands for none of `files`.
    pub(crate) fn unmatched<'a>(&self, files: impl IntoIterator<Item = &'a String>) -> Option<&str> {
        let mut unmatched: BTreeSet<&str> =
            self.0.iter().map(String::as_str).filter(|path| !path.is_empty()).collect();
        for place in files.into_iter().flat_map(|file| places(file)) {
            unmatched.remove(place);
        }
        unmatched.pop_first()
    }

    /// Returns the changes at the paths. A file that gave way to a folder is removed with the first file that
    /// is committed in that folder.
    pub(crate) fn select(&self, changes: &Changes) -> Changes {
        let chosen = changes.keys().filter(|path| self.contains(path));
        let replaced = chosen.clone().flat_map(|path| folders_above(path));
        let replaced = replaced.filter(|above| changes.get(*above) == Some(&Change::Removed));
        chosen
            .map(String::as_str)
            .chain(replaced)
            .map(|path| (path.to_owned(), changes[path].clone()))
            .collect()
    }
}

/// Returns a local path, which need not exist, relative to the working copy with the canonical path `folder`.
///
/// # Errors
/// [`Failure::Unfit`] if it is outside of it.
pub(crate) fn relative(folder: &Path, path: &Path) -> Result<String, Failure> {
    let (shown, real) = (path.display(), real(path, folder)?);
    let outside = || Failure::Unfit(format!("'{shown}' is outside the working copy '{}'", folder.display()));
    let below = real.strip_prefix(folder).map_err(|_| outside())?.to_str();
    below.map(str::to_owned).ok_or_else(|| Failure::Unfit(format!("the name '{shown}' is not UTF-8")))
}

/// Returns the paths that stand for `file`.
fn places(file: &str) -> impl Iterator<Item = &str> {
    ["", file].into_iter().chain(folders_above(file))
}

/// Returns the nearest folder that exists at or above `path`.
pub(crate) fn folder_around(path: &Path) -> &Path {
    path.ancestors().find(|above| above.is_dir()).unwrap_or(Path::new("."))
}

/// Returns the absolute form of `path`. Symlinks are resolved until the path is in `folder`: those in a working
/// copy are not followed.
fn real(path: &Path, folder: &Path) -> Result<PathBuf, Failure> {
    let absolute = std::path::absolute(path).map_err(Failure::local(format!("find '{}'", path.display())))?;
    let mut real = PathBuf::new();
    for part in absolute.components() {
        match part {
            Component::ParentDir => drop(real.pop()),
            part => real.push(part),
        }
        if !real.starts_with(folder) {
            real = fs::canonicalize(&real).unwrap_or(real);
        }
    }
    Ok(real)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::working_copy::stamp::Stamp;

    fn paths(named: &[&str]) -> Result<Paths, Failure> {
        let above = tempfile::tempdir().unwrap();
        fs::create_dir(above.path().join("copy")).unwrap();
        std::os::unix::fs::symlink("copy", above.path().join("link")).unwrap();
        let folder = above.path().join("copy").canonicalize().unwrap();
        Paths::new(&folder, named.iter().map(|path| above.path().join(path)))
    }

    #[test]
    fn paths_need_not_exist_and_must_be_in_the_folder() {
        let found = paths(&["copy/a/./b/", "link/gone/../c"]).unwrap();
        assert!(found.0.iter().eq(["a/b", "c"]), "{found:?}");
        assert!(found.contains("a/b/c") && found.contains("c") && !found.contains("a/bc"));
        assert_eq!(found.unmatched(&["c/d".to_owned()]), Some("a/b"));
        assert!(paths(&["link"]).unwrap().contains("any/file"));
        assert!(paths(&["copy/../other"]).unwrap_err().to_string().contains("is outside the working copy"));
    }

    #[test]
    fn a_file_goes_with_the_first_file_of_the_folder_that_replaced_it() {
        let added = Change::Added(Stamp { size: 0, modified: 0, touched: 0, inode: 0 });
        let changes =
            [("a", Change::Removed), ("a/b", added.clone()), ("a/c", added), ("d", Change::Removed)];
        let changes = changes.map(|(path, change)| (path.to_owned(), change)).into();
        assert!(paths(&["copy/a/b"]).unwrap().select(&changes).keys().eq(["a", "a/b"]));
    }
}
