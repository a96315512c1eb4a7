//! The kinds of files that are Braid's own, and never data.

use std::fmt;

/// Name of the file that marks a folder as a working copy.
pub const LINK_FILE: &str = ".lakefs_ref.yaml";
/// Name of the file that says which files a partial working copy has.
pub const SELECTION_FILE: &str = ".braid-selection";
/// Name of the list of files that stay out of uploads, although a download has removed the rule that ignored them.
pub const HELD_FILE: &str = ".braid-held-back";
/// Name of the file that marks a data folder, if it begins with [`DATA_FOLDER_TITLE`].
pub const DATA_FOLDER_FILE: &str = "FORMAT";
/// The first line of that file.
pub const DATA_FOLDER_TITLE: &str = "braid data folder\n";
/// Name of the folder with the file cache of working copies, in Braid's cache folder.
pub const CACHED_FILES_FOLDER: &str = "cached-files";

/// A kind of file or folder that no transfer reads, writes or deletes. It is displayed as a noun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Own {
    /// A [`LINK_FILE`].
    Link,
    /// A [`SELECTION_FILE`].
    Selection,
    /// A file that is being written, or that a killed process has left.
    Unfinished,
    /// A [`HELD_FILE`].
    HeldList,
    /// The index of a working copy, in the user's cache.
    Index,
    /// A folder of files that a working copy has given up, in the user's cache.
    CachedFiles,
    /// The token of a login, among the user's settings.
    Session,
    /// The folder with a server's database and master key.
    DataFolder,
    /// A working copy below the folder of a transfer.
    WorkingCopy,
}

impl Own {
    /// Returns the kind that a name tells by itself. Letter case does not count, because some disks ignore it.
    pub fn of_name(name: &str) -> Option<Self> {
        let digits = name.strip_prefix(".braid-").and_then(|rest| rest.strip_suffix(".part"));
        match name {
            _ if name.eq_ignore_ascii_case(LINK_FILE) => Some(Self::Link),
            _ if name.eq_ignore_ascii_case(SELECTION_FILE) => Some(Self::Selection),
            _ if name.eq_ignore_ascii_case(HELD_FILE) => Some(Self::HeldList),
            _ => digits.is_some_and(|digits| is_hex(digits, 16)).then_some(Self::Unfinished),
        }
    }

    /// Returns the kind of an entry in `folder`, which is in a folder named `braid`.
    pub fn of_state(folder: &str, name: &str) -> Option<Self> {
        match folder {
            "working-copies" if is_hex(name, 64) => Some(Self::Index),
            CACHED_FILES_FOLDER if is_hex(name, 64) => Some(Self::CachedFiles),
            "sessions" if is_hex(name, 32) => Some(Self::Session),
            _ => None,
        }
    }

    /// Returns whether it is a folder, whose files may have any names.
    pub fn is_folder(self) -> bool {
        matches!(self, Self::DataFolder | Self::WorkingCopy)
    }
}

fn is_hex(text: &str, length: usize) -> bool {
    text.len() == length && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl fmt::Display for Own {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Link => "the link file of a working copy",
            Self::Selection => "the selection of a working copy",
            Self::Unfinished => "an unfinished download",
            Self::HeldList => "the list of files that are held back",
            Self::Index => "the index of a working copy",
            Self::CachedFiles => "a part of the cache of working copies",
            Self::Session => "the session of a login",
            Self::DataFolder => "the data folder of a Braid server",
            Self::WorkingCopy => "another working copy",
        })
    }
}
