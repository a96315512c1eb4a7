//! Commit jobs: `J | repository id | branch` → the branch's latest job. Times are Unix seconds.
//!
//! The row names no file and holds no change, so a version that does not know it can ignore it.

use braid_kv::KeyRange;
use braid_types::{BranchName, Code, Error, RepositoryId};
use bytes::Bytes;
use prost::Message;

use super::BranchRecord;
use super::key::{self, Table};
use super::value::Row;

/// The progress, the lease and the outcome of a branch's latest commit job.
#[derive(Clone, PartialEq, Message)]
pub struct JobRecord {
    /// A random number that tells the job from others of its branch.
    #[prost(fixed64, tag = "1")]
    pub id: u64,
    /// The name of the repository.
    #[prost(string, tag = "2")]
    pub repository: String,
    /// The name of the branch whose layers it folds.
    #[prost(string, tag = "3")]
    pub branch: String,
    /// The id of the newest layer that it folds, which its result also gets.
    #[prost(bytes = "vec", tag = "4")]
    pub layer: Vec<u8>,
    /// The number of that layer.
    #[prost(uint64, tag = "15")]
    pub layer_number: u64,
    /// The user whose request started it.
    #[prost(string, tag = "5")]
    pub user: String,
    /// The id of the request that started it.
    #[prost(string, tag = "6")]
    pub request: String,
    /// When it began, in Unix seconds.
    #[prost(int64, tag = "7")]
    pub started: i64,
    /// The number of the run that holds the lease, counted from 1.
    #[prost(uint32, tag = "8")]
    pub run: u32,
    /// The end of the current run's lease, in Unix seconds.
    #[prost(int64, tag = "9")]
    pub leased_until: i64,
    /// The number of tree files that the fold has written so far.
    #[prost(uint64, tag = "10")]
    pub files_written: u64,
    /// The number of parts of the fold that workers have computed so far.
    #[prost(uint64, tag = "11")]
    pub worker_parts: u64,
    /// When it ended, in Unix seconds; `None` while it runs.
    #[prost(int64, optional, tag = "12")]
    pub ended: Option<i64>,
    /// The error that ended it, or else the last transient one.
    #[prost(message, optional, tag = "13")]
    pub failure: Option<Failure>,
    /// The id of the branch's last cancelled job. The next job keeps it, for the requests that have not seen it yet.
    #[prost(fixed64, optional, tag = "14")]
    pub cancelled: Option<u64>,
}

impl Row for JobRecord {
    const WHAT: &str = "record of a commit job";
}

impl JobRecord {
    /// Returns whether the job has not ended, even if no run has its lease.
    pub fn is_running(&self) -> bool {
        self.ended.is_none()
    }

    /// Returns the number of a branch's layers that it folds; `None` if they are gone.
    pub(crate) fn depth(&self, branch: &BranchRecord) -> Option<usize> {
        branch.sealed.iter().position(|layer| self.layer == layer.id.as_bytes()).map(|at| at + 1)
    }
}

/// The error that ended a job.
#[derive(Clone, PartialEq, Message)]
pub struct Failure {
    #[prost(string, tag = "1")]
    code: String,
    #[prost(string, tag = "2")]
    subject: String,
    #[prost(string, tag = "3")]
    message: String,
}

impl From<&Error> for Failure {
    fn from(error: &Error) -> Self {
        let (subject, message) = (error.subject().to_owned(), error.message().to_owned());
        Self { code: error.code().name().to_owned(), subject, message }
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        Self::new(Code::from_name(&failure.code).unwrap_or(Code::Internal), failure.subject, failure.message)
    }
}

/// Returns the key of a branch's latest job.
pub fn key(repository: &RepositoryId, branch: &BranchName) -> Bytes {
    key::key(Table::CommitJob, &[repository.as_bytes(), branch.as_str().as_bytes()])
}

/// Returns the key range of the jobs of one repository, or of all.
pub fn range(repository: Option<&RepositoryId>) -> KeyRange {
    KeyRange::prefix(&key::key(Table::CommitJob, &[repository.map_or(&[], |id| id.as_bytes())]))
}
