//! Building and parsing keys.

use bytes::{BufMut, Bytes, BytesMut};

/// The first byte of every key of one table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Table {
    Backup = b'B',
    Erased = b'D',
    Visit = b'E',
    CheckedRepository = b'H',
    ImportProgress = b'I',
    CommitJob = b'J',
    Check = b'K',
    UploadNote = b'M',
    Ownership = b'O',
    Reflog = b'R',
    BranchOwner = b'T',
    Erasure = b'X',
    Branch = b'b',
    Commit = b'c',
    PendingCopy = b'd',
    Feed = b'e',
    RepositoryFence = b'f',
    Gc = b'g',
    Webhook = b'h',
    PendingDeletion = b'i',
    Import = b'j',
    Packs = b'k',
    Lease = b'l',
    Upload = b'm',
    Namespace = b'n',
    Setting = b'o',
    PathChange = b'p',
    Request = b'q',
    Repository = b'r',
    Staging = b's',
    Tag = b't',
    Pull = b'u',
    RefChange = b'w',
    GcRun = b'x',
    PendingChanges = b'y',
    Attributes = b'z',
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
