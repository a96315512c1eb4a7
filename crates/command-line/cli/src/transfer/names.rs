//! Validation of object names as names of local files and folders.
//!
//! Object names are arbitrary text, chosen by any writer of the repository. A name is accepted if each of its
//! components stays below the download folder, and if a file system can hold it next to the names accepted
//! before. Other names are rejected, never changed.

use std::ffi::OsString;

use braid_ignores::Own;
use braid_types::{Entry, NameFault, Random};

/// Metadata key under which lakectl stores the target of a symlink, with an empty object.
pub(crate) const SYMLINK_KEY: &str = "::lakefs::symlink-target";

const FINDER_FILE: &str = ".DS_Store";

/// A path relative to a folder: subfolders, then a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LocalName {
    /// Names of folders, each a single component.
    pub(crate) folders: Vec<OsString>,
    /// The file's name, a single component.
    pub(crate) file: OsString,
}

/// The reason an object cannot be stored as a file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("it has the same name as the folder, and is not empty")]
    Folder,
    #[error(transparent)]
    Name(#[from] NameFault),
    #[error("'{0}' is an object too, and cannot be both a file and a folder")]
    UnderFile(String),
    #[error("it stands for a symlink, which Braid does not create: `braid stat` shows its target")]
    Symlink,
}

impl LocalName {
    /// Validates `relative`, an object's path relative to the downloaded prefix.
    pub(crate) fn new(relative: &str) -> Result<Self, Refusal> {
        if relative.is_empty() {
            return Err(Refusal::Folder);
        }
        let mut folders = relative.split('/').map(component).collect::<Result<Vec<_>, _>>()?;
        let file = folders.pop().expect("splitting gives at least one part");
        Ok(Self { folders, file })
    }
}

fn component(text: &str) -> Result<OsString, Refusal> {
    NameFault::check(text)?;
    Ok(text.into())
}

/// Returns the folders above `path`, from the top: `a` and `a/b` for `a/b/c`.
pub(crate) fn folders_above(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.match_indices('/').map(|(at, _)| &path[..at])
}

/// Returns the last component of `path`.
pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Returns a name for a file that is being written. It is [`Own::Unfinished`].
pub(crate) fn temporary_name(random: &dyn Random) -> String {
    format!(".braid-{}.part", hex::encode(random.bytes::<8>()))
}

/// Returns whether an object stands for a symlink. As a file, it would pass for empty data.
pub(crate) fn is_symlink(entry: &Entry) -> bool {
    entry.size == 0 && entry.metadata.contains_key(SYMLINK_KEY)
}

/// Returns whether nothing is lost with the file at `path`, once the other files of its folder are gone.
pub(crate) fn is_disposable(path: &str) -> bool {
    let name = file_name(path);
    name == FINDER_FILE || matches!(Own::of_name(name), Some(Own::Unfinished | Own::HeldList))
}

/// Returns whether `path` is in a Git repository's own folder.
pub(crate) fn is_of_git(path: &str) -> bool {
    path.split('/').any(|part| part.eq_ignore_ascii_case(".git"))
}

/// Returns whether the file at `path` belongs to Git or to the Finder. `put` uploads such files, and working copies do not.
pub(crate) fn is_of_a_tool(path: &str) -> bool {
    file_name(path) == FINDER_FILE || is_of_git(path)
}

/// Accepts names that come in byte order; refuses those below a name that was accepted as a file.
#[derive(Debug, Default)]
pub(crate) struct Names {
    /// Accepted file names that are prefixes of the current name. Names with a common prefix are adjacent, so
    /// the others can be dropped.
    files: Vec<String>,
}

impl Names {
    /// Accepts the next name as a file.
    pub(crate) fn accept(&mut self, relative: &str) -> Result<LocalName, Refusal> {
        let name = LocalName::new(relative)?;
        self.refuse_below_a_file(relative)?;
        self.files.push(relative.to_owned());
        Ok(name)
    }

    /// Accepts the next name, which ends in a slash or is empty, as a folder. Returns its components.
    pub(crate) fn accept_folder(&mut self, relative: &str) -> Result<Vec<OsString>, Refusal> {
        let Some(name) = relative.strip_suffix('/') else { return Ok(Vec::new()) };
        let folders = name.split('/').map(component).collect::<Result<_, _>>()?;
        self.refuse_below_a_file(relative)?;
        Ok(folders)
    }

    fn refuse_below_a_file(&mut self, relative: &str) -> Result<(), Refusal> {
        self.files.retain(|file| relative.starts_with(file.as_str()));
        let is_above = |file: &&String| relative.as_bytes().get(file.len()) == Some(&b'/');
        match self.files.iter().find(is_above) {
            Some(file) => Err(Refusal::UnderFile(file.clone())),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::{Component, Path, PathBuf};

    use proptest::prelude::*;

    use super::*;

    fn joined(name: &LocalName) -> PathBuf {
        name.folders.iter().chain([&name.file]).collect()
    }

    #[test]
    fn hostile_names_are_refused() {
        let relative = |text: &str| Refusal::Name(NameFault::Relative(text.to_owned()));
        for (name, refusal) in [
            ("", Refusal::Folder),
            ("../x", relative("..")),
            ("a/../../x", relative("..")),
            ("..", relative("..")),
            ("./x", relative(".")),
            ("/etc/x", NameFault::Empty.into()),
            ("a//b", NameFault::Empty.into()),
            ("a/", NameFault::Empty.into()),
            ("/", NameFault::Empty.into()),
            ("a\0b", NameFault::Nul.into()),
            (&format!("a/{}", "x".repeat(256)), NameFault::Long(256).into()),
        ] {
            assert_eq!(LocalName::new(name), Err(refusal), "{name:?}");
        }
    }

    #[test]
    fn odd_names_are_kept() {
        for name in ["...", "..a", "a b", "a\\..\\b", "-rf", "~", "é\n", "C:", &"x".repeat(255), "a/.b/c"] {
            assert_eq!(joined(&LocalName::new(name).unwrap()), Path::new(name));
        }
    }

    #[test]
    fn a_file_has_nothing_under_it() {
        let mut names = Names::default();
        for name in ["a", "a-b", "a-b/c", "a.b", "a/b", "ab", "ab/c", "b/c", "b/c/d"] {
            let accepted = names.accept(name).is_ok();
            assert_eq!(accepted, !["a-b/c", "a/b", "ab/c", "b/c/d"].contains(&name), "{name}");
        }
        assert_eq!(names.accept("b/c/e"), Err(Refusal::UnderFile("b/c".into())));
    }

    #[test]
    fn folders_are_accepted_unless_a_file_has_their_name() {
        let mut names = Names::default();
        assert_eq!(names.accept_folder(""), Ok(vec![]));
        assert_eq!(names.accept_folder("a/b/"), Ok(vec!["a".into(), "b".into()]));
        names.accept("f").unwrap();
        assert_eq!(names.accept_folder("f/"), Err(Refusal::UnderFile("f".into())));
        for hostile in ["/", "../", "a/../", "a//", "\0/"] {
            assert!(names.accept_folder(hostile).is_err(), "{hostile:?}");
        }
    }

    proptest! {
        #[test]
        fn no_accepted_name_leaves_its_folder(name in "([./a\\\\\0é]|\\.\\.|//){0,12}") {
            if let Ok(accepted) = LocalName::new(&name) {
                let path = joined(&accepted);
                prop_assert!(path.components().all(|part| matches!(part, Component::Normal(_))));
                prop_assert_eq!(path.components().count(), accepted.folders.len() + 1);
                prop_assert_eq!(path.as_os_str(), name.as_str(), "it is kept as it is");
            }
        }

        #[test]
        fn accepted_names_can_be_files_together(names in proptest::collection::btree_set("[ab/!-]{1,6}", 0..40)) {
            let mut accept = Names::default();
            let accepted: BTreeSet<&String> = names.iter().filter(|name| accept.accept(name).is_ok()).collect();
            let folders: BTreeSet<String> = accepted.iter().flat_map(|name| folders(name)).collect();
            prop_assert!(accepted.iter().all(|name| !folders.contains(*name)));
            for name in names.iter().filter(|name| LocalName::new(name).is_ok() && !accepted.contains(name)) {
                prop_assert!(folders_of(name).any(|folder| accepted.contains(&folder)), "{} is refused in vain", name);
            }
        }
    }

    fn folders(name: &str) -> Vec<String> {
        folders_of(name).collect()
    }

    fn folders_of(name: &str) -> impl Iterator<Item = String> + '_ {
        name.match_indices('/').map(|(at, _)| name[..at].to_owned())
    }
}
