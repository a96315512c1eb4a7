//! Garbage collection state of a repository: `g | repository id | kind | subject`. Times are Unix seconds.

use braid_gc::Manifest;
use braid_kv::KeyRange;
use braid_types::{RepositoryId, Result};
use bytes::Bytes;
use prost::Message;

use super::fate::row_kinds;
use super::gc_run::GcRun;
use super::key::{self, Table};
use super::value::{self, Row};

row_kinds! {
    /// A kind of row. Rows `i` are ignored: they stood for `BorrowedComplete` even after a partial read.
    #[derive(Debug, Clone, Copy)]
    pub enum GcKey {
        /// Id of a deleted repository → [`FormerBorrower`]. These rows belong to [`NO_REPOSITORY`].
        FormerBorrower = b'd' => { deletion: Unowned, restore: Omitted, dump: Omitted },
        /// Commit id → [`CommitExpiry`].
        /// `Supplement::of` dumps the final ones.
        Expiry = b'e' => { deletion: Removed, restore: Copied, dump: Special },
        /// File id → [`Condemnation`], while files are being deleted.
        Condemnation = b'f' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// External address prefix that the repository may refer to → [`GcDeadline`] until which a link or an import may have
        /// begun to use it.
        Borrowed = b'h' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// Present once the `Borrowed` rows cover the repository's whole history.
        BorrowedComplete = b'j' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Id of a tree without a commit, and a unique number → nothing. The next mark removes it.
        UncommittedTree = b'l' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Present if the storage namespace had a dump when the repository was created.
        Predecessor = b'o' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// Partition with uploads → [`GcDeadline`] after which it receives no more.
        Partition = b'p' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// [`PullsRevision`].
        PullsRevision = b'q' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Name of a table's folder → [`GcDeadline`] until which garbage in it may have been registered again.
        RevivedTable = b'r' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// [`GcRecord`].
        State = b's' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Key of a table's file in the storage namespace → [`TableClaim`].
        TableClaim = b't' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// Key of a pack or a feed segment in the storage namespace → [`UsePeriod`].
        UsePeriod = b'u' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// [`GcDeadline`] by which the repository was restored.
        /// `note_restore` writes it.
        Restored = b'v' => { deletion: Removed, restore: Special, dump: Omitted },
    }
}

/// The owner of rows that outlive their repository.
pub const NO_REPOSITORY: RepositoryId = RepositoryId::from_bytes([0; 16]);

impl GcKey {
    /// Returns the key of the row of this kind about `subject`, which is empty for the kinds that have one row.
    pub fn key(self, repository: &RepositoryId, subject: &[u8]) -> Bytes {
        key::key(Table::Gc, &[repository.as_bytes(), &[self as u8], subject])
    }

    /// Returns the key range of a repository's rows of this kind.
    pub fn range(self, repository: &RepositoryId) -> KeyRange {
        KeyRange::prefix(&self.key(repository, &[]))
    }
}

/// Parses the subject of a key.
pub fn parse_subject<'a, T: TryFrom<&'a [u8]>>(key: &'a [u8]) -> Result<T> {
    let subject = key.get(size_of::<RepositoryId>() + 2..).and_then(|subject| subject.try_into().ok());
    subject.ok_or_else(|| value::corrupt(GcRecord::WHAT, "its key is malformed"))
}

/// What the collections of a repository keep from one run to the next.
#[derive(Clone, PartialEq, Message)]
pub struct GcRecord {
    /// The manifest that names the files of the current version of the repository's ledger.
    #[prost(message, required, tag = "1")]
    pub ledger: Manifest,
    /// Commits in quarantine.
    #[prost(uint64, tag = "2")]
    pub quarantined: u64,
    /// The last collection that has ended.
    #[prost(message, optional, tag = "3")]
    pub last_run: Option<GcRun>,
    /// Bytes of tree files that were deleted since the packs were last shrunk.
    #[prost(uint64, tag = "4")]
    pub freed_tree_bytes: u64,
}

/// Records that a commit has expired.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct CommitExpiry {
    /// When the commit expired, in Unix seconds.
    #[prost(int64, tag = "1")]
    pub since: i64,
    /// Whether its quarantine is over, so that its tree may be gone.
    #[prost(bool, tag = "2")]
    pub is_final: bool,
    /// Whether a restore found its tree missing, which does not prove that it was collected.
    #[prost(bool, tag = "3")]
    pub is_presumed: bool,
}

/// Records that a file is about to be deleted.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct Condemnation {
    /// The deadline of the deletion, set once it has begun.
    #[prost(int64, optional, tag = "1")]
    pub deleted_by: Option<i64>,
}

impl Condemnation {
    /// The deadline of a deletion that is known to have ended. Writers need not wait for it, nor trust a clock.
    pub const ENDED: i64 = 0;
}

/// A point in time, whose meaning the row's [`GcKey`] gives.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct GcDeadline {
    /// In Unix seconds.
    #[prost(int64, tag = "1")]
    pub time: i64,
}

/// Changes with every change of a pull request, so that the expiry of branches need not read them all for each branch.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct PullsRevision {
    #[prost(fixed64, tag = "1")]
    pub(crate) stamp: u64,
}

/// A deleted repository that may have used the data of others.
#[derive(Clone, PartialEq, Message)]
pub struct FormerBorrower {
    /// When the repository was created, in Unix seconds.
    #[prost(int64, tag = "1")]
    pub created: i64,
    /// When the repository was deleted, in Unix seconds.
    #[prost(int64, tag = "2")]
    pub deleted: i64,
    /// The addresses that it may have used begin with one of these.
    #[prost(string, repeated, tag = "3")]
    pub prefixes: Vec<String>,
}

/// The period in which rows may have named a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Message)]
pub struct UsePeriod {
    /// `None` if it is unknown.
    #[prost(int64, optional, tag = "1")]
    pub(crate) from: Option<i64>,
    /// `None` while the file is in use.
    #[prost(int64, optional, tag = "2")]
    pub(crate) until: Option<i64>,
}

/// Records that the name of a table's file is taken.
#[derive(Clone, PartialEq, Message)]
pub struct TableClaim {
    /// When the name was claimed, in Unix seconds.
    #[prost(int64, tag = "1")]
    pub time: i64,
    /// Empty if the writer is unknown.
    #[prost(bytes = "vec", tag = "2")]
    pub writer: Vec<u8>,
}

impl Row for TableClaim {
    const WHAT: &str = "claim on a table's file";
}

impl Row for FormerBorrower {
    const WHAT: &str = "record of a deleted repository's links";
}

impl Row for PullsRevision {
    const WHAT: &str = "revision of pull requests";
}

impl Row for UsePeriod {
    const WHAT: &str = "record of a file's use";
}

impl Row for GcRecord {
    const WHAT: &str = "record of garbage collections";
}

impl Row for CommitExpiry {
    const WHAT: &str = "expiry of a commit";
}

impl Row for Condemnation {
    const WHAT: &str = "condemnation of a file";
}

impl Row for GcDeadline {
    const WHAT: &str = "deadline";
}
