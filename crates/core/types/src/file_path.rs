//! Paths of files and directories, for the view of a ref as a file system.

use std::fmt;

use crate::{Code, Error, PathPrefix};

/// The path of a file or a directory: names with `/` between them. The empty path is the root.
///
/// A file is the object at its path. A directory exists if the path of any object begins with its [prefix](Self::prefix).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct FilePath(String);

/// What a rename does with a destination that exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RenameMode {
    /// It is refused.
    NoReplace,
    /// A file replaces a file, and a directory an empty directory.
    Replace,
    /// The source moves into a directory, under its own name. A file is refused.
    IntoDirectory,
}

impl FilePath {
    /// Validates a path. A final `/` is dropped.
    pub fn new(path: impl Into<String>) -> Result<Self, Error> {
        let mut path = path.into();
        path.truncate(path.strip_suffix('/').map_or(path.len(), str::len));
        PathPrefix::new([&path, "/"].concat())?;
        if !path.is_empty() && !path.split('/').all(Self::is_name) {
            let message =
                format!("'{path}' is not the path of a file: no name in it may be empty, '.' or '..'");
            return Err(Error::new(Code::InvalidPath, path, message));
        }
        Ok(Self(path))
    }

    /// Returns whether a file can have this name.
    pub fn is_name(name: &str) -> bool {
        !matches!(name, "" | "." | "..")
    }

    /// Returns the path as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether it is the root.
    pub fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the last name.
    pub fn name(&self) -> &str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    /// Returns the directory that holds it; the root for the root.
    pub fn parent(&self) -> Self {
        Self(self.0.rsplit_once('/').map_or("", |(parent, _)| parent).to_owned())
    }

    /// Returns the directories around it, the outermost first, without the root.
    pub fn ancestors(&self) -> impl Iterator<Item = &str> {
        self.0.match_indices('/').map(|(slash, _)| &self.0[..slash])
    }

    /// Returns the path of an entry of this directory.
    pub fn child(&self, name: &str) -> Result<Self, Error> {
        Self::new(self.prefix() + name)
    }

    /// Returns what all paths in this directory begin with. An object with exactly that path is the directory's *marker*.
    pub fn prefix(&self) -> String {
        if self.is_root() { String::new() } else { [&self.0, "/"].concat() }
    }
}

impl fmt::Display for FilePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_names_between_slashes() {
        let path = FilePath::new("a/b c/d/").unwrap();
        assert_eq!((path.name(), path.parent().as_str(), &*path.prefix()), ("d", "a/b c", "a/b c/d/"));
        assert_eq!(path.ancestors().collect::<Vec<_>>(), ["a", "a/b c"]);
        assert_eq!(FilePath::new("/").unwrap().child("a").unwrap().as_str(), "a");
        for wrong in ["/a", "a//b", "a//", "a/./b", "..", &"a".repeat(4096)] {
            assert_eq!(FilePath::new(wrong).unwrap_err().code(), Code::InvalidPath, "{wrong}");
        }
    }
}
