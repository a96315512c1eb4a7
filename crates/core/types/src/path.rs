//! Object paths and path prefixes.

use std::borrow::Cow;
use std::fmt;

use crate::{Code, Error, limits};

/// A path inside a repository: 1 to 1,024 bytes of any UTF-8 (4,096 where a directory move made it longer).
///
/// No character has a special meaning; `/` is the delimiter by convention only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectPath(String);

impl ObjectPath {
    /// Validates `path` as a path that a caller may write.
    pub fn new(path: impl Into<String>) -> Result<Self, Error> {
        let path = path.into();
        check_length(&path, limits::PATH_BYTES)?;
        Ok(Self(path))
    }

    /// Validates `path` as a path that may already exist. The limit is higher, because directory moves can
    /// lengthen paths.
    pub fn existing(path: impl Into<String>) -> Result<Self, Error> {
        let path = path.into();
        check_length(&path, limits::MOVED_PATH_BYTES)?;
        Ok(Self(path))
    }

    /// Creates a path from the raw bytes of a stored key.
    ///
    /// lakeFS stores any bytes as a path. As it does, this shows those that are not UTF-8 as U+FFFD, so that one such object does not
    /// end every listing and diff. It cannot be read by that name.
    pub fn from_key(key: &[u8]) -> Self {
        Self(Self::text_of_key(key).into_owned())
    }

    /// Returns whether readers are shown a stored key. lakeFS imports the marker of a folder into the root under the empty key, and
    /// never shows that.
    #[inline]
    pub fn is_shown(key: &[u8]) -> bool {
        !key.is_empty()
    }

    /// As [`from_key`](Self::from_key), without a copy.
    #[inline]
    pub fn text_of_key(key: &[u8]) -> Cow<'_, str> {
        // The strict check is much faster for ASCII.
        str::from_utf8(key).map_or_else(|_| String::from_utf8_lossy(key), Cow::Borrowed)
    }

    /// Returns the path as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the path as a key of a tree or a staging area.
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

impl From<ObjectPath> for String {
    fn from(path: ObjectPath) -> Self {
        path.0
    }
}

impl fmt::Display for ObjectPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn check_length(path: &str, most: usize) -> Result<(), Error> {
    if path.is_empty() {
        return Err(Error::new(Code::InvalidPath, "", "a path must not be empty"));
    }
    if path.len() > most {
        let start: String = path.chars().take(60).collect();
        let message =
            format!("path '{}…' has {} bytes; the limit is {most}", start.escape_debug(), path.len());
        return Err(Error::new(Code::InvalidPath, path, message));
    }
    Ok(())
}

/// A prefix of paths: any UTF-8, possibly empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct PathPrefix(String);

impl PathPrefix {
    /// Validates `prefix`: it must be no longer than a path that may exist.
    pub fn new(prefix: impl Into<String>) -> Result<Self, Error> {
        let prefix = prefix.into();
        if !prefix.is_empty() {
            check_length(&prefix, limits::MOVED_PATH_BYTES)?;
        }
        Ok(Self(prefix))
    }

    /// Returns the prefix as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the prefix as a key prefix.
    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }

    /// Returns whether the prefix is empty, and so matches every path.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Display for PathPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_counted_in_bytes() {
        assert!(ObjectPath::new("é".repeat(512)).is_ok());
        let error = ObjectPath::new("é".repeat(513)).unwrap_err();
        assert_eq!(error.code(), Code::InvalidPath);
        assert!(error.message().contains("1026 bytes; the limit is 1024"), "{error}");
        assert!(ObjectPath::existing("x".repeat(4096)).is_ok());
        assert!(ObjectPath::existing("x".repeat(4097)).is_err());
        assert!(ObjectPath::new("").is_err());
    }

    #[test]
    fn stored_keys_that_are_not_utf8_are_shown_as_by_lakefs() {
        assert_eq!(ObjectPath::from_key(b"caf\xe9.csv").as_str(), "caf\u{fffd}.csv");
    }
}
