//! The stored form of an import.

use braid_catalog::extend::{LeaseRecord, StoredMap, StoredTime, value};
use braid_catalog::{CommitText, ImportSource, RequestContext, UserId};
use braid_types::{BranchName, Code, Error, ImportId, ObjectPath, PathPrefix, RequestId, Result};
use bytes::Bytes;
use prost::Message;

use super::{ImportChanges, ImportRecord, ImportState, WHAT};

#[derive(Clone, PartialEq, Message)]
struct StoredImport {
    #[prost(string, tag = "1")]
    branch: String,
    #[prost(message, repeated, tag = "2")]
    sources: Vec<StoredSource>,
    #[prost(message, optional, tag = "3")]
    commit: Option<StoredCommit>,
    #[prost(string, tag = "4")]
    principal: String,
    #[prost(string, tag = "5")]
    request: String,
    #[prost(message, optional, tag = "6")]
    started: Option<StoredTime>,
    #[prost(message, optional, tag = "7")]
    updated: Option<StoredTime>,
    #[prost(uint64, tag = "8")]
    objects: u64,
    #[prost(enumeration = "Phase", tag = "9")]
    phase: i32,
    #[prost(bytes = "vec", tag = "10")]
    tree: Vec<u8>,
    #[prost(bytes = "vec", tag = "11")]
    made: Vec<u8>,
    #[prost(string, tag = "12")]
    code: String,
    #[prost(string, tag = "13")]
    subject: String,
    #[prost(string, tag = "14")]
    message: String,
    #[prost(bytes = "vec", tag = "15")]
    lease: Vec<u8>,
    #[prost(bool, tag = "16")]
    allow_empty: bool,
    #[prost(uint64, optional, tag = "17")]
    replaced: Option<u64>,
    #[prost(message, optional, tag = "18")]
    user_id: Option<UserId>,
    #[prost(uint64, optional, tag = "19")]
    kept: Option<u64>,
    #[prost(uint64, tag = "20")]
    losing_attributes: u64,
    #[prost(bool, tag = "21")]
    is_skipped: bool,
    #[prost(bytes = "bytes", tag = "22")]
    credentials: Bytes,
    #[prost(string, optional, tag = "23")]
    inventory: Option<String>,
    #[prost(uint64, tag = "24")]
    runs_before_progress: u64,
    #[prost(string, optional, tag = "25")]
    waits_for: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
enum Phase {
    Unknown = 0,
    Running = 1,
    Finished = 2,
    Failed = 3,
    Cancelled = 4,
}

#[derive(Clone, PartialEq, Message)]
struct StoredSource {
    #[prost(bool, tag = "1")]
    is_object: bool,
    #[prost(string, tag = "2")]
    uri: String,
    #[prost(string, tag = "3")]
    destination: String,
}

#[derive(Clone, PartialEq, Message)]
struct StoredCommit {
    #[prost(string, tag = "1")]
    committer: String,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(btree_map = "string, string", tag = "3")]
    metadata: StoredMap,
    #[prost(message, optional, tag = "4")]
    time: Option<StoredTime>,
}

impl ImportRecord {
    pub(crate) fn encode(&self) -> Bytes {
        let commit = self.commit.clone().map(|commit| StoredCommit {
            committer: commit.committer,
            message: commit.message,
            metadata: commit.metadata,
            time: commit.time.map(Into::into),
        });
        let mut stored = StoredImport {
            branch: self.branch.to_string(),
            sources: self.sources.iter().map(StoredSource::from).collect(),
            commit,
            principal: self.by.principal.clone(),
            request: self.by.request.to_string(),
            user_id: self.by.user_id,
            started: Some(self.started.into()),
            updated: Some(self.updated.into()),
            objects: self.objects,
            allow_empty: self.allow_empty,
            inventory: self.inventory.clone(),
            lease: self.lease.map(|lease| lease.encode().to_vec()).unwrap_or_default(),
            credentials: self.credentials.clone(),
            runs_before_progress: self.runs_before_progress,
            waits_for: self.waits_for.clone(),
            ..StoredImport::default()
        };
        if let Some(trouble) = &self.trouble {
            stored.set_error(trouble);
        }
        stored.set_state(&self.state);
        value::encode(&stored)
    }

    /// Reads the value of an import's row. The id comes from the row's key.
    pub fn decode(id: ImportId, bytes: &[u8]) -> Result<Self> {
        let stored: StoredImport = value::decode(bytes, WHAT)?;
        let state = stored.state()?;
        let trouble = (state == ImportState::Running && !stored.code.is_empty()).then(|| stored.error());
        let lease = match &stored.lease[..] {
            [] => None,
            bytes => Some(LeaseRecord::decode(bytes)?),
        };
        Ok(Self {
            id,
            branch: BranchName::new(stored.branch)?,
            sources: stored.sources.into_iter().map(StoredSource::source).collect::<Result<_>>()?,
            commit: stored.commit.map(|commit| CommitText {
                committer: commit.committer,
                message: commit.message,
                metadata: commit.metadata,
                time: commit.time.map(Into::into),
            }),
            allow_empty: stored.allow_empty,
            inventory: stored.inventory,
            by: RequestContext {
                principal: stored.principal,
                request: RequestId::new(stored.request)?,
                user_id: stored.user_id,
                id_use: None,
            },
            started: value::time(stored.started),
            updated: value::time(stored.updated),
            objects: stored.objects,
            trouble,
            state,
            lease,
            credentials: stored.credentials,
            runs_before_progress: stored.runs_before_progress,
            waits_for: stored.waits_for,
        })
    }
}

impl StoredImport {
    fn set_state(&mut self, state: &ImportState) {
        let phase = match state {
            ImportState::Running => Phase::Running,
            ImportState::Cancelled => Phase::Cancelled,
            ImportState::Finished { tree, commit, replaced, changes } => {
                if let Some(changes) = changes {
                    self.kept = Some(changes.kept);
                    self.losing_attributes = changes.losing_attributes;
                    self.is_skipped = changes.is_skipped;
                }
                self.replaced = *replaced;
                self.tree = value::tree_bytes(*tree);
                self.made = commit.map(|id| id.as_bytes().to_vec()).unwrap_or_default();
                Phase::Finished
            }
            ImportState::Failed(error) => {
                self.set_error(error);
                Phase::Failed
            }
        };
        self.set_phase(phase);
    }

    fn set_error(&mut self, error: &Error) {
        self.code = error.code().name().to_owned();
        self.subject = error.subject().to_owned();
        self.message = error.message().to_owned();
    }

    fn error(&self) -> Error {
        // A newer version may have error codes that this one does not know.
        let code = Code::from_name(&self.code).unwrap_or(Code::Internal);
        Error::new(code, self.subject.clone(), self.message.clone())
    }

    fn state(&self) -> Result<ImportState> {
        Ok(match self.phase() {
            Phase::Unknown => return Err(value::corrupt(WHAT, "its progress is missing")),
            Phase::Running => ImportState::Running,
            Phase::Cancelled => ImportState::Cancelled,
            Phase::Finished => ImportState::Finished {
                tree: value::tree(&self.tree, WHAT)?,
                commit: match &self.made[..] {
                    [] => None,
                    bytes => Some(value::commit_id(bytes, WHAT)?),
                },
                replaced: self.replaced,
                changes: self.kept.map(|kept| ImportChanges {
                    kept,
                    losing_attributes: self.losing_attributes,
                    is_skipped: self.is_skipped,
                }),
            },
            Phase::Failed => ImportState::Failed(self.error()),
        })
    }
}

impl From<&ImportSource> for StoredSource {
    fn from(source: &ImportSource) -> Self {
        let (is_object, uri, destination) = match source {
            ImportSource::Prefix { uri, destination } => (false, uri, destination.to_string()),
            ImportSource::Object { uri, destination } => (true, uri, destination.to_string()),
        };
        Self { is_object, uri: uri.clone(), destination }
    }
}

impl StoredSource {
    fn source(self) -> Result<ImportSource> {
        let Self { is_object, uri, destination } = self;
        Ok(match is_object {
            true => ImportSource::Object { uri, destination: ObjectPath::existing(destination)? },
            false => ImportSource::Prefix { uri, destination: PathPrefix::new(destination)? },
        })
    }
}
