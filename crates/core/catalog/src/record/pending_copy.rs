//! Files of committed trees that are in the fast store and not durable yet.
//!
//! | key | value |
//! |---|---|
//! | `d \| 16 zeros \| stamp \| random` | the files of a publish, in the queue of all repositories |
//! | `d \| repository id \| time \| random` | files that were not found; also the rows of format 2 |
//! | `l \| "copies floor"` | the stamp before which the queue has no rows |

use braid_kv::{KeyRange, Timestamp};
use braid_tree::FileId;
use braid_types::{CommitId, MetarangeId, RangeId, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};

const WHAT: &str = "pending copy";
const QUEUE: [u8; 16] = [0; 16];
const RANGE: u8 = b'r';
const METARANGE: u8 = b'm';

/// The files of one publish that still have to be copied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingCopy {
    /// The storage namespace that the files are in.
    pub namespace: String,
    /// The publish time.
    pub published: Time,
    /// The commits that were published with them.
    pub commits: Vec<CommitId>,
    /// The ranges and metaranges that are to be copied.
    pub files: Vec<FileId>,
    /// `None` in format 2, where only the key has it.
    pub repository: Option<RepositoryId>,
    /// Whether one of the files was in neither store.
    pub is_lost: bool,
}

/// The stamp at which scans of the queue begin.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct QueueFloor {
    #[prost(uint64, tag = "1")]
    pub(crate) stamp: u64,
}

impl value::Row for QueueFloor {
    const WHAT: &str = "floor of pending copies";
}

#[derive(Clone, PartialEq, Message)]
struct StoredPendingCopy {
    #[prost(string, tag = "1")]
    namespace: String,
    #[prost(message, optional, tag = "2")]
    published: Option<StoredTime>,
    #[prost(bytes = "vec", repeated, tag = "3")]
    commits: Vec<Vec<u8>>,
    /// Each file is encoded as a letter and an id.
    #[prost(bytes = "vec", repeated, tag = "4")]
    files: Vec<Vec<u8>>,
    #[prost(bytes = "vec", tag = "5")]
    repository: Vec<u8>,
    #[prost(bool, tag = "6")]
    is_lost: bool,
}

impl PendingCopy {
    /// Returns the key of a new row outside the queue. `random` distinguishes rows published at the same time.
    pub(crate) fn key(&self, repository: &RepositoryId, random: [u8; 8]) -> Bytes {
        let seconds = self.published.seconds.max(0).to_be_bytes();
        key::key(Table::PendingCopy, &[repository.as_bytes(), &seconds, &random])
    }

    /// Encodes the record as the value of its row.
    pub fn encode(&self) -> Bytes {
        let file = |file: &FileId| match file {
            FileId::Range(id) => [&[RANGE], &id.as_bytes()[..]].concat(),
            FileId::Metarange(id) => [&[METARANGE], &id.as_bytes()[..]].concat(),
        };
        value::encode(&StoredPendingCopy {
            namespace: self.namespace.clone(),
            published: Some(self.published.into()),
            commits: self.commits.iter().map(|commit| commit.as_bytes().to_vec()).collect(),
            files: self.files.iter().map(file).collect(),
            repository: self.repository.map(|id| id.as_bytes().to_vec()).unwrap_or_default(),
            is_lost: self.is_lost,
        })
    }

    /// Decodes the value of a row. Fails if it is corrupt or has a newer format.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredPendingCopy = value::decode(bytes, WHAT)?;
        let file = |bytes: &Vec<u8>| {
            let (kind, id) = bytes.split_first()?;
            let id = <[u8; 32]>::try_from(id).ok()?;
            match *kind {
                RANGE => Some(FileId::Range(RangeId::from_bytes(id))),
                METARANGE => Some(FileId::Metarange(MetarangeId::from_bytes(id))),
                _ => None,
            }
        };
        let files: Option<Vec<FileId>> = stored.files.iter().map(file).collect();
        Ok(Self {
            namespace: stored.namespace,
            repository: RepositoryId::from_slice(&stored.repository),
            is_lost: stored.is_lost,
            published: value::time(stored.published),
            commits: stored.commits.iter().map(|id| value::commit_id(id, WHAT)).collect::<Result<_>>()?,
            files: files.ok_or_else(|| value::corrupt(WHAT, "it names a file of an unknown kind"))?,
        })
    }
}

pub(crate) fn floor_key() -> Bytes {
    super::lease::key("copies floor")
}

/// Returns the key of a new row in the queue.
pub fn queue_key(stamp: Timestamp, random: [u8; 8]) -> Bytes {
    key::key(Table::PendingCopy, &[&QUEUE, &u64::from(stamp).to_be_bytes(), &random])
}

pub(crate) fn stamp(key: &[u8]) -> Result<Timestamp> {
    let stamp = key::rest(key, Table::PendingCopy, &QUEUE).and_then(<[u8]>::first_chunk);
    Ok(u64::from_be_bytes(*stamp.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?).into())
}

/// Returns the key range of the queue from a stamp on.
pub(crate) fn queue(floor: Timestamp) -> KeyRange {
    KeyRange::new(queue_key(floor, [0; 8]), queue_end())
}

fn queue_end() -> Bytes {
    key::key(Table::PendingCopy, &[&QUEUE, &[0xff; 17]])
}

/// Returns the key range of the rows outside the queue: of one repository, or of all.
pub fn range(repository: Option<&RepositoryId>) -> KeyRange {
    let repository = repository.map(|id| &id.as_bytes()[..]).unwrap_or_default();
    let rows = KeyRange::prefix(&key::key(Table::PendingCopy, &[repository]));
    if repository.is_empty() { rows.after(&queue_end()) } else { rows }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
            #[test]
            fn pending_copies_round_trip(id: [u8; 16], ids: Vec<([u8; 32], bool)>, seconds in 0i64..1 << 40) {
                let file = |(id, is_range): &([u8; 32], bool)| match is_range {
                    true => FileId::Range(RangeId::from_bytes(*id)),
                    false => FileId::Metarange(MetarangeId::from_bytes(*id)),
                };
                let pending = PendingCopy {
    repository: Some(RepositoryId::from_bytes([7; 16])), is_lost: true,
                    namespace: "s3://lake/a".to_owned(),
                    published: Time::from_seconds(seconds),
                    commits: ids.iter().map(|(id, _)| CommitId::from_bytes(*id)).collect(),
                    files: ids.iter().map(file).collect(),
                };
                prop_assert_eq!(PendingCopy::decode(&pending.encode()).unwrap(), pending.clone());
                let repository = RepositoryId::from_bytes(id);
                let key = pending.key(&repository, [7; 8]);
                prop_assert!(range(Some(&repository)).contains(&key) && range(None).contains(&key));
            }
        }
}
