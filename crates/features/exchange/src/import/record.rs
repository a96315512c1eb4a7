//! Imports: `j | repository id | import id` → sources, progress and lease.
//!
//! The lease is part of the row. Only the run with the row's latest number may write it.

mod stored;

use braid_catalog::extend::record::key;
use braid_catalog::extend::{LeaseRecord, Table, value};
use braid_catalog::{CommitText, Creator, ImportSource, RequestContext};
use braid_gc::Address;
use braid_kv::KeyRange;
use braid_types::{BranchName, CommitId, Error, ImportId, MetarangeId, RepositoryId, Result, Time};
use bytes::Bytes;

const WHAT: &str = "import record";

/// The state of an import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportState {
    /// Objects are being listed, or the result is being published.
    Running,
    /// The import was published to the branch.
    Finished {
        /// The tree of the imported objects, keyed by destination path; `None` if there were none.
        tree: Option<MetarangeId>,
        /// The new commit, if one was requested. It is the branch's head if the import was skipped.
        commit: Option<CommitId>,
        /// Number of objects that the destinations had before; `None` if not counted, as in earlier versions.
        replaced: Option<u64>,
        /// What became of those objects; `None` if an earlier version has replaced them all.
        changes: Option<ImportChanges>,
    },
    /// It failed without changing anything.
    Failed(Error),
    /// It was cancelled before it changed anything.
    Cancelled,
}

/// What an import did to the objects that its destinations had.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportChanges {
    /// Number of objects that kept their entries, because their address, size and checksum were the same.
    pub kept: u64,
    /// Number of objects that had attributes, and were replaced by other data.
    pub losing_attributes: u64,
    /// Whether the import neither changed the branch nor made a commit, because there was nothing to change.
    pub is_skipped: bool,
}

/// An import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportRecord {
    /// Its id.
    pub id: ImportId,
    /// The branch.
    pub branch: BranchName,
    /// The sources.
    pub sources: Vec<ImportSource>,
    /// Text of the commit to create; with `None`, the objects stay uncommitted.
    pub commit: Option<CommitText>,
    /// Whether a prefix without objects may empty its destination.
    pub allow_empty: bool,
    /// The manifest of the inventory that is read instead of a listing.
    pub inventory: Option<String>,
    /// The request that started it.
    pub by: RequestContext,
    /// The time of that request.
    pub started: Time,
    /// The time of its last update.
    pub updated: Time,
    /// Number of objects found so far, and finally the number imported. A new run goes back to what was stored.
    pub objects: u64,
    /// The error of the last run, while a retry is pending.
    pub trouble: Option<Error>,
    /// Its state.
    pub state: ImportState,
    /// The lease of the current run.
    pub(crate) lease: Option<LeaseRecord>,
    /// The [credentials](braid_catalog::JobCaller::credentials) of that request.
    pub(crate) credentials: Bytes,
    /// What the current run waits for, in words for people.
    pub waits_for: Option<String>,
    /// The number of runs before the last one that has stored a result.
    pub(crate) runs_before_progress: u64,
}

impl ImportRecord {
    /// Returns who started it.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.by.principal, id: self.by.user_number(), time: Some(self.started.seconds) }
    }

    /// Returns the address prefixes of the sources that may hold a repository's uploads.
    pub fn collectable_sources(&self) -> Vec<&str> {
        let sources = self.sources.iter().filter_map(|source| match source {
            ImportSource::Prefix { uri, .. } => Some(uri.as_str()),
            ImportSource::Object { uri, .. } => Address::parse(uri).map(|_| uri.as_str()),
        });
        sources.collect()
    }

    /// Returns whether it has not ended yet.
    pub fn is_running(&self) -> bool {
        self.state == ImportState::Running
    }
}

/// Returns the key of an import's row.
pub fn key(repository: &RepositoryId, id: &ImportId) -> Bytes {
    key::key(Table::Import, &[repository.as_bytes(), id.as_bytes()])
}

/// Parses the repository id and the import id from a key.
pub fn parse_key(key: &[u8]) -> Result<(RepositoryId, ImportId)> {
    let parsed = || {
        let (repository, id) = key::rest(key, Table::Import, &[])?.split_first_chunk::<16>()?;
        Some((RepositoryId::from_bytes(*repository), ImportId::from_slice(id)?))
    };
    parsed().ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
}

/// Returns the key range of one repository's imports, or of all.
pub fn range(repository: Option<&RepositoryId>) -> KeyRange {
    KeyRange::prefix(&match repository {
        Some(id) => key::key(Table::Import, &[id.as_bytes()]),
        None => key::key(Table::Import, &[]),
    })
}

#[cfg(test)]
mod tests {
    use braid_types::{Code, ObjectPath, PathPrefix, RequestId};
    use proptest::prelude::*;

    use super::*;
    use braid_catalog::extend::LeaseHolder;

    fn states(id: [u8; 32], text: String) -> [ImportState; 4] {
        let (tree, commit) = (Some(MetarangeId::from_bytes(id)), Some(CommitId::from_bytes(id)));
        let changes = Some(ImportChanges { kept: 5, losing_attributes: 1, is_skipped: id[0] < 128 });
        [
            ImportState::Running,
            ImportState::Cancelled,
            ImportState::Finished { tree, commit, replaced: Some(7), changes },
            ImportState::Failed(Error::new(Code::DirtyBranch, text.clone(), text)),
        ]
    }

    proptest! {
            #[test]
            fn imports_round_trip(
                ids: [[u8; 16]; 2], tree: [u8; 32], text in ".{1,9}", objects: u64, state in 0..4usize, seed: u64,
            ) {
                let (repository, id) = (RepositoryId::from_bytes(ids[0]), ImportId::from_bytes(ids[1]));
                let holder = LeaseHolder::random(&braid_types::SeededRandom::new(seed));
                let commit = CommitText {
                    committer: text.clone(),
                    message: text.clone(),
                    metadata: [(text.clone(), text.clone())].into(),
                    time: (seed % 2 == 0).then(|| Time::from_seconds(6)),
                };
                let text_bytes = text.clone().into_bytes();
                let record = ImportRecord {
                    id,
                    branch: BranchName::new("main").unwrap(),
                    sources: vec![
                        ImportSource::Prefix { uri: text.clone(), destination: PathPrefix::new("a/").unwrap() },
                        ImportSource::Object { uri: text.clone(), destination: ObjectPath::new("b").unwrap() },
                    ],
                    commit: (objects % 2 == 0).then_some(commit),
                    allow_empty: objects % 3 == 0,
    inventory: (objects % 5 == 0).then(|| text.clone()),
                    by: RequestContext {
                        principal: text.clone(),
                        request: RequestId::new("r").unwrap(),
                        user_id: Some(braid_catalog::UserId { number: seed, created: 6, is_scoped: true }), id_use: None },
                    started: Time::from_seconds(7),
                    updated: Time::from_seconds(8),
                    objects,
                    trouble: (state == 0).then(|| Error::new(Code::Unavailable, text.clone(), text.clone())),
                    waits_for: (state == 0).then(|| text.clone()),
                    runs_before_progress: seed / 2,
                    state: states(tree, text)[state].clone(),
                    lease: Some(LeaseRecord { holder, fence: seed, expires: Time::from_seconds(9) }),
                    credentials: Bytes::from(text_bytes),
                };
                prop_assert_eq!(ImportRecord::decode(id, &record.encode()).unwrap(), record);
                let key = key(&repository, &id);
                prop_assert!(range(Some(&repository)).contains(&key) && range(None).contains(&key));
                prop_assert_eq!(parse_key(&key).unwrap(), (repository, id));
            }
        }
}
