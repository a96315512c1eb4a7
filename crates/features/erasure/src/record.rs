//! The row of an erasure.

use braid_catalog::JobCaller;
use braid_catalog::extend::Row;
use prost::Message;

/// The state of an erasure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum ErasureState {
    /// A second user must approve it.
    AwaitingApproval = 0,
    /// It has begun, and is tried again until it finishes.
    Running = 1,
    /// Its receipt is stored.
    Finished = 2,
    /// Another installation began it, and has not finished it.
    Failed = 3,
    /// Someone has ended it.
    Cancelled = 4,
}

/// An erasure. Its plan is in the bucket. Times are Unix seconds.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ErasureRecord {
    /// The name of the repository in which it was started.
    #[prost(string, tag = "1")]
    pub repository: String,
    /// Its [state](ErasureState).
    #[prost(enumeration = "ErasureState", tag = "2")]
    pub state: i32,
    /// Why the data is erased.
    #[prost(string, tag = "3")]
    pub reason: String,
    /// Who requested it.
    #[prost(message, required, tag = "4")]
    pub requester: JobCaller,
    /// When it was requested.
    #[prost(int64, tag = "5")]
    pub requested_at: i64,
    /// Who approved it.
    #[prost(string, optional, tag = "6")]
    pub approved_by: Option<String>,
    /// When it began.
    #[prost(int64, optional, tag = "7")]
    pub erased_at: Option<i64>,
    /// The SHA-256 of the plan's file, so that a writer of the bucket cannot change what is deleted. Empty if the erasure is
    /// known only from the bucket.
    #[prost(string, tag = "8")]
    pub plan_hash: String,
    /// The number of distinct pieces of data.
    #[prost(uint64, tag = "9")]
    pub files: u64,
    /// The number of those that it has dealt with.
    #[prost(uint64, tag = "10")]
    pub files_done: u64,
    /// The number of first uploads of which nothing is left. The next run begins after them.
    #[prost(uint64, tag = "11")]
    pub uploads_gone: u64,
    /// Whether its receipt says that content remains, or may.
    #[prost(bool, tag = "12")]
    pub content_remains: bool,
    /// The last error.
    #[prost(string, optional, tag = "13")]
    pub error: Option<String>,
    /// The number of runs that have begun, which is also the fence of its lease.
    #[prost(uint64, tag = "14")]
    pub runs: u64,
    /// The time from which another run may begin.
    #[prost(int64, tag = "15")]
    pub leased_until: i64,
    /// The SHA-256 of the receipt's file, if this installation wrote it.
    #[prost(string, tag = "16")]
    pub receipt_hash: String,
    /// That of its receipt. Release 0.5 gave none.
    #[prost(string, tag = "17")]
    pub verdict: String,
}

impl Row for ErasureRecord {
    const WHAT: &str = "record of an erasure";
}

impl ErasureRecord {
    /// One that has begun can be given up only after an error.
    pub fn can_be_cancelled(&self) -> bool {
        self.state() == ErasureState::AwaitingApproval
            || (self.state() == ErasureState::Running && self.error.is_some())
    }
}
