//! The reflog: every creation, move and deletion of a branch or a tag.
//!
//! | key | value |
//! |---|---|
//! | `R` | when the store began to record every move; absent if it always has |
//! | `R`, repository id, `0` | when this repository's reflog begins, if it was restored or has lost old entries |
//! | `R`, repository id, `1`, name, `0`, era, position | an entry, among those of its ref |
//! | `R`, repository id, `2`, shard, position, name | the same entry, among those of the repository |
//!
//! A position is the entry's time, the read timestamp of its transaction, and its index there. Eras and positions are big
//! endian and inverted, so the newest entry comes first. The shard depends on the name, which spreads a repository's
//! writes over several key ranges.

use braid_kv::{KeyRange, Timestamp};
use braid_types::{CommitId, RefKind, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::attributes::AttributesRecord;
use super::branch::BranchOrigin;
use super::key::{self, Table};
use super::value::{self, Row, StoredTime};

const WHAT: &str = "reflog entry";
const START: u8 = 0;
const BY_REF: u8 = 1;
const BY_TIME: u8 = 2;
const SHARDS: u8 = 8;
const TIME_BYTES: usize = 12;
const POSITION_BYTES: usize = TIME_BYTES + 10;
/// The length of a shard's prefix: the table, the repository id, the kind of row and the shard.
const SHARD_PREFIX_BYTES: usize = 19;

/// The operation that created, moved or deleted a ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum ReflogAction {
    /// The ref was created.
    Create = 1,
    /// A deleted branch was restored.
    Restore = 2,
    /// A commit.
    Commit = 3,
    /// A merge.
    Merge = 4,
    /// A revert.
    Revert = 5,
    /// A cherry-pick.
    CherryPick = 6,
    /// The commit of an import.
    Import = 7,
    /// A hard reset.
    Reset = 8,
    /// The ref was deleted.
    Delete = 9,
    /// The branch was deleted because it was idle.
    Expire = 10,
    /// A rollback. Before data format 6, it was recorded as a revert.
    Rollback = 11,
}

impl ReflogAction {
    /// Returns the user-facing name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Restore => "restore",
            Self::Commit => "commit",
            Self::Merge => "merge",
            Self::Revert => "revert",
            Self::CherryPick => "cherry-pick",
            Self::Import => "import",
            Self::Reset => "reset",
            Self::Delete => "delete",
            Self::Expire => "expire",
            Self::Rollback => "rollback",
        }
    }
}

/// One creation, move or deletion of a branch or a tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReflogEntry {
    /// The name of the ref.
    pub name: String,
    /// Whether it is a branch or a tag.
    pub kind: RefKind,
    /// The operation.
    pub action: ReflogAction,
    /// When it happened.
    pub time: Time,
    /// Who asked for it.
    pub user: String,
    /// The ref's commit before; `None` if it did not exist.
    pub before: Option<CommitId>,
    /// Its commit after; `None` if it was deleted.
    pub after: Option<CommitId>,
    /// Whether it is a hidden branch.
    pub is_hidden: bool,
}

/// The date of an entry. The dates of one ref never decrease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReflogDate {
    /// Counts how often the ref's entries have gone back in time, because a clock was wrong.
    pub(crate) era: u32,
    pub(crate) time: Time,
}

/// What a deleted branch needs, beside its head, to be restored.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct BranchRemains {
    #[prost(message, optional, tag = "1")]
    pub(crate) origin: Option<BranchOrigin>,
    #[prost(message, optional, tag = "2")]
    pub(crate) attributes: Option<AttributesRecord>,
}

/// An entry as it is stored.
#[derive(Debug, Clone, PartialEq)]
pub struct ReflogRecord {
    /// The part that readers of the reflog see.
    pub entry: ReflogEntry,
    pub(crate) era: u32,
    /// Only the deletion of a branch has them, and only among the entries of its ref.
    pub(crate) remains: Option<BranchRemains>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredEntry {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bool, tag = "2")]
    is_tag: bool,
    #[prost(enumeration = "ReflogAction", tag = "3")]
    action: i32,
    #[prost(message, optional, tag = "4")]
    time: Option<StoredTime>,
    #[prost(uint32, tag = "5")]
    era: u32,
    #[prost(string, tag = "6")]
    user: String,
    #[prost(bytes = "vec", optional, tag = "7")]
    before: Option<Vec<u8>>,
    #[prost(bytes = "vec", optional, tag = "8")]
    after: Option<Vec<u8>>,
    #[prost(bool, tag = "9")]
    is_hidden: bool,
    #[prost(message, optional, tag = "10")]
    remains: Option<BranchRemains>,
}

/// The time from which every move is recorded.
#[derive(Clone, PartialEq, Message)]
pub struct ReflogStart {
    #[prost(message, optional, tag = "1")]
    time: Option<StoredTime>,
}

impl Row for ReflogStart {
    const WHAT: &str = "start of the reflog";
}

impl ReflogStart {
    pub(crate) fn at(time: Time) -> Self {
        Self { time: Some(time.into()) }
    }

    /// Returns the time from which the reflog has every move.
    pub fn since(&self) -> Time {
        value::time(self.time)
    }
}

impl ReflogRecord {
    pub(crate) fn date(&self) -> ReflogDate {
        ReflogDate { era: self.era, time: self.entry.time }
    }

    /// Returns the two rows of an entry that has this index in the transaction with the read timestamp `stamp`.
    pub(crate) fn rows(
        &self,
        repository: &RepositoryId,
        stamp: Timestamp,
        index: u16,
    ) -> [(Bytes, Bytes); 2] {
        let name = self.entry.name.as_bytes();
        let tie_breaker = [&(!u64::from(stamp)).to_be_bytes()[..], &(!index).to_be_bytes()].concat();
        let position = [&time_bytes(self.entry.time)[..], &tie_breaker].concat();
        let shard = name.iter().fold(0_u8, |sum, byte| sum.wrapping_add(*byte)) % SHARDS;
        let by_time = key::key(Table::Reflog, &[repository.as_bytes(), &[BY_TIME, shard], &position, name]);
        let by_ref = ref_key(repository, &self.entry.name, self.era, &position);
        [(by_ref, self.encode(self.remains.clone())), (by_time, self.encode(None))]
    }

    /// Returns the key among the entries of its ref, given that among those of the repository.
    pub fn key_by_ref(&self, repository: &RepositoryId, by_time: &[u8]) -> Result<Bytes> {
        let position = order_in_repository(by_time).get(..POSITION_BYTES);
        let position = position.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))?;
        Ok(ref_key(repository, &self.entry.name, self.era, position))
    }

    fn encode(&self, remains: Option<BranchRemains>) -> Bytes {
        let entry = &self.entry;
        value::encode(&StoredEntry {
            name: entry.name.clone(),
            is_tag: entry.kind == RefKind::Tag,
            action: entry.action.into(),
            time: Some(entry.time.into()),
            era: self.era,
            user: entry.user.clone(),
            before: entry.before.map(|id| id.as_bytes().to_vec()),
            after: entry.after.map(|id| id.as_bytes().to_vec()),
            is_hidden: entry.is_hidden,
            remains,
        })
    }

    /// Decodes the value of an entry's row. Fails if it is corrupt or has a newer format.
    pub fn decode(row: &[u8]) -> Result<Self> {
        let stored: StoredEntry = value::decode(row, WHAT)?;
        let commit = |id: Option<Vec<u8>>| id.map(|id| value::commit_id(&id, WHAT)).transpose();
        let action = ReflogAction::try_from(stored.action);
        let entry = ReflogEntry {
            name: stored.name,
            kind: if stored.is_tag { RefKind::Tag } else { RefKind::Branch },
            action: action.map_err(|_| value::corrupt(WHAT, "its action is not known"))?,
            time: value::time(stored.time),
            user: stored.user,
            before: commit(stored.before)?,
            after: commit(stored.after)?,
            is_hidden: stored.is_hidden,
        };
        Ok(Self { entry, era: stored.era, remains: stored.remains })
    }
}

/// Encodes a time so that a later one sorts first.
fn time_bytes(time: Time) -> [u8; TIME_BYTES] {
    let mut bytes = [0; TIME_BYTES];
    bytes[..8].copy_from_slice(&(time.seconds ^ i64::MAX).to_be_bytes());
    bytes[8..].copy_from_slice(&(!time.nanos).to_be_bytes());
    bytes
}

fn ref_key(repository: &RepositoryId, name: &str, era: u32, position: &[u8]) -> Bytes {
    let era = (!era).to_be_bytes();
    key::key(Table::Reflog, &[repository.as_bytes(), &[BY_REF], name.as_bytes(), &[0], &era, position])
}

/// Returns the key of the time from which the store records every move.
pub(crate) fn store_start_key() -> Bytes {
    key::key(Table::Reflog, &[])
}

/// Returns the key of the time at which a repository's reflog begins.
pub fn start_key(repository: &RepositoryId) -> Bytes {
    key::key(Table::Reflog, &[repository.as_bytes(), &[START]])
}

/// Returns the key range of all rows of a repository.
pub fn range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Reflog, &[repository.as_bytes()]))
}

/// Returns the key range of a repository's entries, ordered by ref.
pub fn all_refs_range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Reflog, &[repository.as_bytes(), &[BY_REF]]))
}

/// Returns the key range of a ref's entries, newest first.
pub fn ref_range(repository: &RepositoryId, name: &str) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Reflog, &[repository.as_bytes(), &[BY_REF], name.as_bytes(), &[0]]))
}

/// Returns the key range of a ref's entries that have this date or an earlier one, newest first.
pub(crate) fn ref_range_until(repository: &RepositoryId, name: &str, date: ReflogDate) -> KeyRange {
    KeyRange::new(
        ref_key(repository, name, date.era, &time_bytes(date.time)),
        ref_range(repository, name).end,
    )
}

/// Parses the name from a key in [`all_refs_range`].
pub fn parse_name<'k>(repository: &RepositoryId, key: &'k [u8]) -> Result<&'k str> {
    let rest =
        key::rest(key, Table::Reflog, repository.as_bytes()).and_then(|rest| rest.strip_prefix(&[BY_REF]));
    let name = rest.and_then(|rest| rest.split(|byte| *byte == 0).next());
    name.and_then(|name| str::from_utf8(name).ok())
        .ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
}

/// One of the key ranges that hold a repository's entries, each newest first.
pub struct ReflogShard(Bytes);

impl ReflogShard {
    /// Returns all shards of a repository. A reader merges them to get the entries of all refs by time.
    pub fn all(repository: &RepositoryId) -> Vec<Self> {
        let prefix = |shard| key::key(Table::Reflog, &[repository.as_bytes(), &[BY_TIME, shard]]);
        (0..SHARDS).map(prefix).map(Self).collect()
    }

    pub(crate) fn range(&self) -> KeyRange {
        KeyRange::prefix(&self.0)
    }

    /// Returns the range of the entries that are later than `time`.
    pub fn after(&self, time: Time) -> KeyRange {
        KeyRange::new(self.0.clone(), self.until(time).start)
    }

    /// Returns the range of the entries that are not later than `time`.
    pub fn until(&self, time: Time) -> KeyRange {
        KeyRange::new([&self.0[..], &time_bytes(time)].concat(), self.range().end)
    }

    /// Returns the range of the entries that a listing has after the one with this key, which may be in any shard.
    pub(crate) fn following(&self, key: &[u8]) -> KeyRange {
        self.range().after(&[&self.0[..], order_in_repository(key)].concat())
    }
}

/// Returns the part of a key in a shard that orders the entries of all shards.
pub(crate) fn order_in_repository(key: &[u8]) -> &[u8] {
    key.get(SHARD_PREFIX_BYTES..).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn record(name: &str, (era, seconds, nanos): (u32, i64, u32)) -> ReflogRecord {
        let entry = ReflogEntry {
            name: name.to_owned(),
            kind: RefKind::Branch,
            action: ReflogAction::Delete,
            time: Time { seconds, nanos },
            user: "ada".to_owned(),
            before: Some(CommitId::from_bytes([1; 32])),
            after: None,
            is_hidden: true,
        };
        ReflogRecord { entry, era, remains: Some(BranchRemains::default()) }
    }

    proptest! {
        #[test]
        fn entries_round_trip_and_later_ones_sort_first(
            dates in proptest::array::uniform2((0..2_u32, -2..2_i64, 0..2_u32)),
            places in proptest::array::uniform2((0..2_u64, 0..2_u16)),
        ) {
            let id = RepositoryId::from_bytes([7; 16]);
            let rows = [0, 1].map(|at| record("main", dates[at]).rows(&id, places[at].0.into(), places[at].1));
            let [(by_ref, row), (by_time, short_row)] = &rows[0];
            let written = record("main", dates[0]);
            prop_assert_eq!(&ReflogRecord::decode(row)?, &written);
            prop_assert_eq!(&ReflogRecord::decode(short_row)?.entry, &written.entry);
            prop_assert_eq!(&written.key_by_ref(&id, by_time)?, by_ref);
            prop_assert_eq!(parse_name(&id, by_ref)?, "main");
            prop_assert!(!ref_range(&id, "mai").contains(by_ref));
            prop_assert_eq!(by_ref.cmp(&rows[1][0].0), (dates[1], places[1]).cmp(&(dates[0], places[0])));
            let until = ref_range_until(&id, "main", record("main", dates[1]).date());
            prop_assert_eq!(until.contains(by_ref), dates[0] <= dates[1]);
        }
    }
}
