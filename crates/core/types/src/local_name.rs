//! The names that a file or a folder on a disk can have.
//!
//! A server takes any path. Braid's clients neither download nor create a path with another name in it.

use crate::{Code, Error, FilePath};

/// Maximum length of a name on common file systems, in bytes.
const NAME_BYTES: usize = 255;

/// The reason why a component of a path cannot be the name of a file or a folder.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameFault {
    /// The path begins with a slash, or has two in a row.
    #[error("a name in it is empty: a file's path cannot begin or end with '/', or have two in a row")]
    Empty,
    /// It is `.` or `..`.
    #[error("'{0}' is not allowed as a path component")]
    Relative(String),
    /// It has a NUL.
    #[error("there is a NUL in its name")]
    Nul,
    /// It has this many bytes.
    #[error("a path component has {0} bytes; the file system limit is {NAME_BYTES}")]
    Long(usize),
}

impl NameFault {
    /// Checks one component of a path.
    pub fn check(name: &str) -> Result<(), Self> {
        match name {
            "" => Err(Self::Empty),
            _ if !FilePath::is_name(name) => Err(Self::Relative(name.to_owned())),
            _ if name.contains('\0') => Err(Self::Nul),
            _ if name.len() > NAME_BYTES => Err(Self::Long(name.len())),
            _ => Ok(()),
        }
    }
}

/// Checks the path of a new object or directory. A directory's may be empty, or end in one slash.
///
/// # Errors
/// [`Code::InvalidPath`] if what is stored there could not be downloaded as a file.
pub fn check_downloadable(path: &str) -> Result<(), Error> {
    let Err(fault) = path.split_terminator('/').try_for_each(NameFault::check) else { return Ok(()) };
    let advice = match (&fault, tidy(path)) {
        (NameFault::Nul | NameFault::Long(_), _) => "choose another name".to_owned(),
        (_, tidy) if tidy.is_empty() => "for the top of the branch, give no path".to_owned(),
        (_, tidy) => format!("did you mean '{}'?", tidy.escape_debug()),
    };
    let message = format!(
        "'{}' is refused, since no client could download it ({fault}): {advice}",
        path.escape_debug()
    );
    Err(Error::new(Code::InvalidPath, path, message))
}

/// Returns the path as a file system would read it.
fn tidy(path: &str) -> String {
    let mut names = Vec::new();
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            name => names.push(name),
        }
    }
    if !path.rsplit('/').next().is_some_and(FilePath::is_name) {
        names.push("");
    }
    names.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_shows_the_path_that_was_meant() {
        for (path, advice) in [
            (".", "give no path"),
            ("/", "give no path"),
            ("./sales/", "'sales/'?"),
            ("sales/.", "'sales/'?"),
            ("sales//a.csv", "'sales/a.csv'?"),
            ("a/../b", "'b'?"),
            ("a\0b", "choose another name"),
        ] {
            let error = check_downloadable(path).unwrap_err();
            assert!(error.code() == Code::InvalidPath && error.message().ends_with(advice), "{error}");
        }
        for path in ["", "a", "a/", "a/.../b"] {
            assert_eq!(check_downloadable(path), Ok(()));
        }
    }
}
