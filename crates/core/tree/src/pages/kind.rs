//! The kinds of metarange files. An id tells the kind, so that a reader knows the file's folder without a request, and GC knows
//! which files can list which.

use braid_types::MetarangeId;

/// The id of a root or a page is this many bytes of its hash, then [`MARKER`], then a byte with its level.
const HASH_BYTES: usize = 25;
const MARKER: [u8; 6] = *b"braid2";
/// Added to the level of a root.
const ROOT: u8 = 0x80;
const LEVELS: u8 = 32;

/// The kind of a metarange file. A file sorts after all that it can list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MetarangeKind {
    /// A part of a paged tree, with its level. At level 0 it lists ranges, otherwise pages of the level below.
    Page(u8),
    /// The top of a paged tree, with its level, which is at least 1.
    Root(u8),
    /// All ranges of a tree, in lakeFS's format.
    Flat,
}

impl MetarangeKind {
    /// Returns the kind of the file with this id.
    pub fn of(id: &MetarangeId) -> Self {
        match id.as_bytes()[HASH_BYTES..].strip_prefix(&MARKER) {
            Some(&[level]) if level < LEVELS => Self::Page(level),
            Some(&[level]) if (ROOT + 1..ROOT + LEVELS).contains(&level) => Self::Root(level - ROOT),
            _ => Self::Flat,
        }
    }

    /// Returns whether such a file stands for a whole tree, so that a commit can name it.
    pub fn is_tree(self) -> bool {
        !matches!(self, Self::Page(_))
    }

    /// Returns whether such a file is the top of a paged tree.
    pub fn is_root(self) -> bool {
        matches!(self, Self::Root(_))
    }

    pub(crate) fn level(self) -> u8 {
        match self {
            Self::Page(level) | Self::Root(level) => level,
            Self::Flat => 0,
        }
    }

    /// Returns the file's property `type`.
    pub(crate) fn file_type(self) -> String {
        match self {
            Self::Page(level) => format!("page_{level}"),
            Self::Root(level) => format!("root_{level}"),
            Self::Flat => "metaranges".to_owned(),
        }
    }

    /// Returns the id of a file of this kind, given the hash of its records.
    pub(crate) fn id(self, mut hash: [u8; 32]) -> MetarangeId {
        if self != Self::Flat {
            hash[HASH_BYTES..31].copy_from_slice(&MARKER);
            hash[31] = self.level() + if self.is_root() { ROOT } else { 0 };
        }
        MetarangeId::from_bytes(hash)
    }
}
