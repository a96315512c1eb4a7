//! Pull requests: `u | repository id | pull request id` → source, destination and state. Ids are stored as
//! text in the key, so that a listing can start at any id prefix.

use braid_catalog::Creator;
use braid_catalog::extend::record::key;
use braid_catalog::extend::{StoredTime, Table, value};
use braid_kv::KeyRange;
use braid_types::{BranchName, CommitId, PullId, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

const WHAT: &str = "pull request record";

/// The state of a pull request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PullState {
    /// It can be merged.
    Open,
    /// It was closed without being merged. It can be reopened.
    Closed {
        /// The time of closing.
        at: Time,
    },
    /// It was merged. This state is final.
    Merged {
        /// The time of the merge.
        at: Time,
        /// The merge commit.
        commit: CommitId,
    },
}

/// A pull request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PullRecord {
    /// Its id.
    pub id: PullId,
    /// Its number, which is stored apart. `None` if an earlier release created it, until it gets one.
    pub number: Option<u32>,
    /// Its title.
    pub title: String,
    /// Its description.
    pub description: String,
    /// Its author.
    pub author: String,
    /// Tells the author from others that had the name.
    pub author_id: Option<u64>,
    /// The branch to merge. It may have been deleted.
    pub source: BranchName,
    /// The branch to merge into. It may have been deleted.
    pub destination: BranchName,
    /// Its creation time.
    pub created: Time,
    /// Its state.
    pub state: PullState,
    /// The head of the source when it was closed or merged. `None` while it is open, if the branch was gone, or if an earlier
    /// release wrote the record.
    pub source_head: Option<CommitId>,
    /// The head of the destination when it was closed without a merge; `None` in the same cases.
    pub destination_head: Option<CommitId>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredPull {
    #[prost(string, tag = "1")]
    title: String,
    #[prost(string, tag = "2")]
    description: String,
    #[prost(string, tag = "3")]
    author: String,
    #[prost(string, tag = "4")]
    source: String,
    #[prost(string, tag = "5")]
    destination: String,
    #[prost(message, optional, tag = "6")]
    created: Option<StoredTime>,
    /// The time at which it was closed or merged; absent while it is open.
    #[prost(message, optional, tag = "7")]
    closed: Option<StoredTime>,
    /// The merge commit, if it was merged.
    #[prost(bytes = "vec", tag = "8")]
    merged: Vec<u8>,
    #[prost(fixed64, optional, tag = "9")]
    author_id: Option<u64>,
    #[prost(bytes = "vec", optional, tag = "10")]
    source_head: Option<Vec<u8>>,
    #[prost(bytes = "vec", optional, tag = "11")]
    destination_head: Option<Vec<u8>>,
}

impl PullRecord {
    /// Returns who opened it.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.author, id: self.author_id, time: Some(self.created.seconds) }
    }

    /// Returns what messages call it: `#12`, or its id while it has no number.
    pub fn label(&self) -> String {
        self.number.map_or_else(|| self.id.to_string(), |number| format!("#{number}"))
    }

    /// Returns the value of the pull request's row.
    pub fn encode(&self) -> Bytes {
        let (closed, merged) = match &self.state {
            PullState::Open => (None, Vec::new()),
            PullState::Closed { at } => (Some(*at), Vec::new()),
            PullState::Merged { at, commit } => (Some(*at), commit.as_bytes().to_vec()),
        };
        value::encode(&StoredPull {
            title: self.title.clone(),
            description: self.description.clone(),
            author: self.author.clone(),
            author_id: self.author_id,
            source: self.source.to_string(),
            destination: self.destination.to_string(),
            created: Some(self.created.into()),
            closed: closed.map(Into::into),
            merged,
            source_head: self.source_head.map(|id| id.as_bytes().to_vec()),
            destination_head: self.destination_head.map(|id| id.as_bytes().to_vec()),
        })
    }

    /// Reads the value of a pull request's row. The id comes from the row's key.
    pub fn decode(id: PullId, bytes: &[u8]) -> Result<Self> {
        let stored: StoredPull = value::decode(bytes, WHAT)?;
        let state = match (stored.closed, &stored.merged[..]) {
            (None, _) => PullState::Open,
            (Some(at), []) => PullState::Closed { at: at.into() },
            (Some(at), commit) => {
                PullState::Merged { at: at.into(), commit: value::commit_id(commit, WHAT)? }
            }
        };
        Ok(Self {
            id,
            number: None,
            title: stored.title,
            description: stored.description,
            author: stored.author,
            author_id: stored.author_id,
            source: BranchName::new(stored.source)?,
            destination: BranchName::new(stored.destination)?,
            created: value::time(stored.created),
            state,
            source_head: stored.source_head.map(|id| value::commit_id(&id, WHAT)).transpose()?,
            destination_head: stored.destination_head.map(|id| value::commit_id(&id, WHAT)).transpose()?,
        })
    }
}

/// Returns the key of a pull request's row.
pub fn key(repository: &RepositoryId, id: PullId) -> Bytes {
    key_of(repository, &id.to_string())
}

/// Returns the key for a pull request of this id, which need not be valid.
pub(crate) fn key_of(repository: &RepositoryId, id: &str) -> Bytes {
    key::key(Table::Pull, &[repository.as_bytes(), id.as_bytes()])
}

/// Returns the key range of a repository's pull requests whose ids begin with `prefix`.
pub fn range(repository: &RepositoryId, prefix: &str) -> KeyRange {
    KeyRange::prefix(&key_of(repository, prefix))
}

/// Returns the id in the key of a pull request's row. A malformed key is reported as corruption.
pub fn parse_key(repository: &RepositoryId, key: &[u8]) -> Result<PullId> {
    let text = key::rest(key, Table::Pull, repository.as_bytes()).and_then(|id| std::str::from_utf8(id).ok());
    text.and_then(|id| id.parse().ok()).ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn pull_requests_round_trip(
            ids: ([u8; 16], [u8; 12]), commit: [u8; 32], texts: [String; 3], at: i64, state in 0..3usize,
        ) {
            let (repository, id) = (RepositoryId::from_bytes(ids.0), PullId::from_bytes(ids.1));
            let at = Time::from_seconds(at);
            let commit = CommitId::from_bytes(commit);
            let [title, description, author] = texts;
            let record = PullRecord {
                id,
                number: None,
                title,
                description,
                author,
                author_id: Some(7),
                source: BranchName::new("side").unwrap(),
                destination: BranchName::new("main").unwrap(),
                created: at,
                state: [PullState::Open, PullState::Closed { at }, PullState::Merged { at, commit }][state],
                source_head: (state > 0).then_some(commit),
                destination_head: (state == 1).then_some(commit),
            };
            prop_assert_eq!(PullRecord::decode(id, &record.encode()).unwrap(), record);
            let key = key(&repository, id);
            prop_assert_eq!(parse_key(&repository, &key).unwrap(), id);
            prop_assert!(range(&repository, &id.to_string()[..3]).contains(&key));
        }
    }
}
