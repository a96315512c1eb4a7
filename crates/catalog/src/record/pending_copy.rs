//! Files of committed trees that are in the fast store and not durable yet: `d | repository id | time |
//! random` → the files.

use braid_kv::KeyRange;
use braid_tree::FileId;
use braid_types::{CommitId, MetarangeId, RangeId, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};

const WHAT: &str = "pending copy";
const RANGE: u8 = b'r';
const METARANGE: u8 = b'm';

/// The files of one publish that still have to be copied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PendingCopy {
    /// The storage namespace that the files are in.
    pub(crate) namespace: String,
    /// The publish time.
    pub(crate) published: Time,
    /// The commits that were published with them.
    pub(crate) commits: Vec<CommitId>,
    pub(crate) files: Vec<FileId>,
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
}

impl PendingCopy {
    /// Returns the key of a new row. `random` distinguishes rows published at the same time.
    pub(crate) fn key(&self, repository: &RepositoryId, random: [u8; 8]) -> Bytes {
        let seconds = self.published.seconds.max(0).to_be_bytes();
        key::key(Table::PendingCopy, &[repository.as_bytes(), &seconds, &random])
    }

    pub(crate) fn encode(&self) -> Bytes {
        let file = |file: &FileId| match file {
            FileId::Range(id) => [&[RANGE], &id.as_bytes()[..]].concat(),
            FileId::Metarange(id) => [&[METARANGE], &id.as_bytes()[..]].concat(),
        };
        value::encode(&StoredPendingCopy {
            namespace: self.namespace.clone(),
            published: Some(self.published.into()),
            commits: self.commits.iter().map(|commit| commit.as_bytes().to_vec()).collect(),
            files: self.files.iter().map(file).collect(),
        })
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self> {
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
            published: value::time(stored.published),
            commits: stored.commits.iter().map(|id| value::commit_id(id, WHAT)).collect::<Result<_>>()?,
            files: files.ok_or_else(|| value::corrupt(WHAT, "it names a file of an unknown kind"))?,
        })
    }
}

/// Returns the key range of one repository's pending copies, or of all; oldest first within each repository.
pub(crate) fn range(repository: Option<&RepositoryId>) -> KeyRange {
    let repository = repository.map(|id| &id.as_bytes()[..]).unwrap_or_default();
    KeyRange::prefix(&key::key(Table::PendingCopy, &[repository]))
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
