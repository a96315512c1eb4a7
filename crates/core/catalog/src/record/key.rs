//! Building and parsing keys.

use bytes::{BufMut, Bytes, BytesMut};

use super::check::CheckKey;
use super::erasure::ErasedKey;
use super::fate::row_kinds;
use super::feed::FeedKey;
use super::gc::GcKey;
use super::setting::Setting;

row_kinds! {
    /// The first byte of every key of one table, and the [fate](crate::record::fate) of its rows.
    ///
    /// The clean-up of a deleted repository removes the tables in the order of this list.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Table {
        /// Branches. `remove_repository` drops their tokens with them, `copy_branches` gives them new ones, and a dump has a tree of them.
        Branch = b'b' => { deletion: Special, restore: Special, dump: Special },
        /// Committed files that are not durable yet. Some are in a queue of all repositories, where `remove_repository` searches them.
        PendingCopy = b'd' => { deletion: Special, restore: Omitted, dump: Omitted },
        /// Tags. A dump has a tree of them.
        Tag = b't' => { deletion: Removed, restore: Copied, dump: Special },
        /// Commits. A dump has a tree of them.
        Commit = b'c' => { deletion: Removed, restore: Copied, dump: Special },
        /// The fence of a repository's state.
        RepositoryFence = b'f' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The packs of a repository. `copy_without_feed_offsets` restores their manifest.
        Packs = b'k' => { deletion: Removed, restore: Special, dump: Omitted },
        /// A running garbage collection.
        GcRun = b'x' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// What garbage collections know of a repository.
        Gc = b'g' => { kind_after_id: GcKey },
        /// The settings of a repository.
        Setting = b'o' => { kind_after_id: Setting },
        /// Imports of objects.
        Import = b'j' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// What an import has built.
        ImportProgress = b'I' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The latest long commit of a branch.
        CommitJob = b'J' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Pull requests.
        Pull = b'u' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// The attributes of branches and commits.
        Attributes = b'z' => { deletion: Removed, restore: Copied, dump: Supplement(Attributes) },
        /// Erased data, and the copies that Braid has made.
        Erased = b'D' => { kind_before_id: ErasedKey },
        /// Webhooks. They follow the feed, which a restored repository starts anew.
        Webhook = b'h' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The records of checks and reviews.
        Check = b'K' => { kind_after_id: CheckKey },
        /// A repository that has or had checks. `copy_without_feed_offsets` and `Supplement::rows` write the row anew.
        CheckedRepository = b'H' => { deletion: Removed, restore: Special, dump: Special },
        /// The change log of a repository's refs.
        RefChange = b'w' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// Where branches and tags have been.
        Reflog = b'R' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// Staged changes that are not in the feed yet.
        PendingChanges = b'y' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The change feed and its consumers.
        Feed = b'e' => { kind_after_id: FeedKey },
        /// The change log of tokens that are gone, from before data format 6.
        PathChange = b'p' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// The leases of background tasks. `Task::removed_lease_ranges` returns those that go with a repository.
        Lease = b'l' => { deletion: Special, restore: Omitted, dump: Omitted },
        /// Repositories, by name. `delete_repository` removes the row, `UnpublishedRepository::insert` restores it, and
        /// `Supplement::of` dumps its options.
        Repository = b'r' => { deletion: Special, restore: Special, dump: Special },
        /// The storage namespaces that are taken. A row comes and goes with the repository's own.
        Namespace = b'n' => { deletion: Special, restore: Special, dump: Omitted },
        /// What is under a staging token. `remove_tokens` destroys it, and `copy_branches` restores it.
        Staging = b's' => { deletion: Special, restore: Special, dump: Omitted },
        /// What the clean-up has to do. `remove_repository` and `remove_tokens` delete a row when its work is done.
        PendingDeletion = b'i' => { deletion: Special, restore: Omitted, dump: Omitted },
        /// The repositories that background tasks are to visit. `find_visits` removes the marks of deleted ones.
        Visit = b'E' => { deletion: Special, restore: Omitted, dump: Omitted },
        /// Erasures. Their receipts outlive the repository.
        Erasure = b'X' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// Uploads in parts that are under way. They expire.
        Upload = b'm' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// Notes on uploads. They expire.
        UploadNote = b'M' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// The owners of busy branches, by the names of the repository and the branch.
        BranchOwner = b'T' => { deletion: Kept, restore: Omitted, dump: Omitted },
        /// Backups.
        Backup = b'B' => { deletion: Unowned, restore: Omitted, dump: Omitted },
        /// The nodes and gateways of a cluster.
        Node = b'P' => { deletion: Unowned, restore: Omitted, dump: Omitted },
        /// What tells a restored or copied installation from its original.
        Ownership = b'O' => { deletion: Unowned, restore: Omitted, dump: Omitted },
        /// The stored results of requests.
        Request = b'q' => { deletion: Unowned, restore: Omitted, dump: Omitted },
    }
}

/// Builds the key `table | fields` by concatenation.
pub fn key(table: Table, fields: &[&[u8]]) -> Bytes {
    let length = fields.iter().map(|field| field.len()).sum::<usize>() + 1;
    let mut key = BytesMut::with_capacity(length);
    key.put_u8(table as u8);
    for field in fields {
        key.put_slice(field);
    }
    key.freeze()
}

/// Replaces the repository id or the staging token that follows the table tag of a key.
pub fn with_owner(key: &[u8], owner: &[u8; 16]) -> Bytes {
    [&key[..1], &owner[..], &key[1 + owner.len()..]].concat().into()
}

/// Returns the part of a key after the table tag and `prefix`.
pub fn rest<'a>(key: &'a [u8], table: Table, prefix: &[u8]) -> Option<&'a [u8]> {
    key.strip_prefix(&[table as u8])?.strip_prefix(prefix)
}

/// Returns the layout that spreads the hot keys of a repository: the rows that every request reads, and the queues of its feed.
pub fn spread_layout() -> braid_kv::Layout {
    braid_kv::Layout {
        shards: 8,
        copied: vec![Table::Branch as u8, Table::Repository as u8],
        striped: vec![Table::RefChange as u8, Table::PendingChanges as u8],
    }
}
