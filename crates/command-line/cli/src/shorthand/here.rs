//! The working copy in which a command is typed, and the addresses that its words stand for there.

use std::path::{Path, PathBuf};

use braid_types::{RefExpression, content_type};

use super::call::Call;
use crate::address::SCHEME;
use crate::failure::Failure;
use crate::working_copy::{Link, folder_around, relative};

/// A working copy, seen from the current folder.
#[derive(Debug)]
pub(super) struct Here {
    /// The canonical path of the working copy.
    pub(super) folder: PathBuf,
    pub(super) link: Link,
    pub(super) current: PathBuf,
}

impl Here {
    /// Returns the working copy around the folder `current`. As for `status`, a path given to `diff` may lead into one.
    pub(super) fn of(call: &Call, current: &Path) -> Result<Option<Self>, Failure> {
        let mut found = Link::around(current)?;
        if let (None, "diff", [first, ..]) = (&found, call.command.as_str(), call.positionals().as_slice()) {
            found = Link::around(folder_around(&current.join(first)))?;
        }
        Ok(found.map(|(folder, link)| Self { folder, link, current: current.to_owned() }))
    }

    /// Returns the address of the repository.
    pub(super) fn repository(&self) -> String {
        format!("{SCHEME}{}", self.link.source.repository)
    }

    /// Returns the ref that the folder follows.
    pub(super) fn own(&self) -> &str {
        self.link.source.reference.text()
    }

    /// Returns a typed ref. As in Git, `HEAD` is the one that the folder follows.
    pub(super) fn reference(&self, word: &str) -> String {
        match word.strip_prefix("HEAD") {
            Some(rest) if rest.is_empty() || rest.starts_with(['~', '^', '@', '$']) => {
                format!("{}{rest}", self.own())
            }
            _ => word.to_owned(),
        }
    }

    /// Returns the address of a ref or a pull request.
    pub(super) fn address(&self, word: &str) -> String {
        match word.contains("://") {
            true => word.to_owned(),
            false => format!("{}/{}", self.repository(), self.reference(word)),
        }
    }

    /// Returns the path in the repository of a local file or folder, which need not exist.
    ///
    /// # Errors
    /// It is empty, or outside of the working copy.
    pub(super) fn path(&self, word: &str) -> Result<String, Failure> {
        if word.is_empty() {
            return Err(Failure::Usage("a path must not be empty: `.` is the current folder".to_owned()));
        }
        let local = self.current.join(word);
        let below = relative(&self.folder, &local)?;
        let slash = if !below.is_empty() && (local.is_dir() || word.ends_with('/')) { "/" } else { "" };
        Ok(format!("{}{below}{slash}", self.link.source.prefix))
    }

    /// Returns the address of a local file or folder, at the ref that the folder follows.
    pub(super) fn object(&self, word: &str) -> Result<String, Failure> {
        Ok(format!("{}/{}", self.address(self.own()), self.path(word)?))
    }

    /// Returns whether a word that may be a ref or a path is a path. A name such as `old.csv` is one even if the file was deleted.
    pub(super) fn is_path(&self, word: &str) -> bool {
        !word.contains("://") && (is_only_a_path(word) || self.current.join(word).symlink_metadata().is_ok())
    }
}

/// Returns whether a word is one that nobody would take for a ref.
fn is_only_a_path(word: &str) -> bool {
    word.contains('/') || word.starts_with('.') || content_type::by_path(word).is_some()
}

/// Returns whether a path has a name that a branch or a tag could have too.
pub(super) fn may_be_a_ref(word: &str) -> bool {
    !is_only_a_path(word) && RefExpression::parse(word).is_ok()
}
