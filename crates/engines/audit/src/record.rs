//! Records and their stored form.
//!
//! A batch is a format byte, then protobuf compressed with Snappy.

use braid_types::{Code, Error, Time};
use bytes::Bytes;
use prost::Message;

const FORMAT: u8 = 1;

/// Maximum time between the records of one batch, in microseconds.
pub(crate) const BATCH_MICROS: u64 = 10_000_000;

/// The result of a request that was recorded before it ran, and whose end is not recorded.
pub const STARTED: &str = "started";

/// The verbs of the operations that only read. An operation with another verb counts as a change, so a new one is never hidden by mistake.
const READING_VERBS: [&str; 22] = [
    "blame", "check", "compare", "count", "diff", "find", "fsck", "get", "list", "load", "measure", "open",
    "plan", "presign", "preview", "read", "resolve", "search", "stat", "stream", "verify", "watch",
];

/// Returns whether an operation, such as `erasure.list_erasures`, only reads. Its permissions do not tell: listing erasures takes that to erase.
pub fn is_read(operation: &str) -> bool {
    let method = operation.rsplit('.').next().unwrap_or_default();
    method == "log" || method.split('_').next().is_some_and(|verb| READING_VERBS.contains(&verb))
}

/// One request.
#[derive(Clone, PartialEq, Message)]
pub struct Record {
    /// When it ended, in microseconds since the epoch.
    #[prost(uint64, tag = "1")]
    pub micros: u64,
    /// The user; empty if the caller was not authenticated.
    #[prost(string, tag = "2")]
    pub user: String,
    /// The access key that was used, or from which a token was made.
    #[prost(string, tag = "3")]
    pub key_id: String,
    /// The caller's IP address.
    #[prost(string, tag = "4")]
    pub address: String,
    /// The request, such as `commit.merge`.
    #[prost(string, tag = "5")]
    pub operation: String,
    /// `ok`, or the code of its error.
    #[prost(string, tag = "6")]
    pub result: String,
    /// Its request id, if it has one.
    #[prost(string, tag = "7")]
    pub request_id: String,
    /// What the targets do not say, or the reason of a refusal.
    #[prost(string, tag = "8")]
    pub detail: String,
    /// What it did.
    #[prost(message, repeated, tag = "9")]
    pub targets: Vec<Target>,
    /// Joins a record with the result [`STARTED`] to the one that replaces it; otherwise 0.
    #[prost(fixed64, tag = "10")]
    pub pair: u64,
    /// The id of the session or token that was used.
    #[prost(string, tag = "11")]
    pub token_id: String,
    /// Whether a required check or a hook has refused it. The result does not tell that from other failed preconditions.
    #[prost(bool, tag = "12")]
    pub has_failed_check: bool,
    /// Whether other records have more of its targets.
    #[prost(bool, tag = "13")]
    pub is_split: bool,
}

/// An action on a resource. Fields that do not apply are empty.
#[derive(Clone, PartialEq, Message)]
pub struct Target {
    /// The action, such as `fs:WriteObject`.
    #[prost(string, tag = "1")]
    pub action: String,
    /// The repository.
    #[prost(string, tag = "2")]
    pub repository: String,
    /// The ref.
    #[prost(string, tag = "3")]
    pub reference: String,
    /// The path.
    #[prost(string, tag = "4")]
    pub path: String,
    /// Whether all paths that begin with `path` are meant.
    #[prost(bool, tag = "5")]
    pub is_prefix: bool,
    /// A resource outside of repositories, such as `user 'ada'`.
    #[prost(string, tag = "6")]
    pub other: String,
}

impl Target {
    /// Returns its repository, ref, path and other resource, as far as it has them, with slashes between them.
    pub(crate) fn join_names(&self) -> String {
        let names = [&*self.repository, &self.reference, &self.path, &self.other];
        names.into_iter().filter(|name| !name.is_empty()).collect::<Vec<_>>().join("/")
    }
}

impl Record {
    /// Returns when the request ended.
    pub fn time(&self) -> Time {
        Time::default().plus(std::time::Duration::from_micros(self.micros))
    }

    /// Returns whether it lacked credentials or permissions, or was refused by protection, read-only or a check.
    pub fn is_refused(&self) -> bool {
        let refusals = [Code::Unauthenticated, Code::PermissionDenied, Code::ProtectedBranch, Code::ReadOnly];
        self.has_failed_check || refusals.iter().any(|code| code.name() == self.result)
    }
}

pub(crate) fn micros(time: Time) -> u64 {
    u64::try_from(time.since(Time::default()).as_micros()).unwrap_or(u64::MAX)
}

#[derive(Message)]
struct Batch {
    #[prost(message, repeated, tag = "1")]
    records: Vec<Record>,
}

pub(crate) fn encode(records: Vec<Record>) -> Bytes {
    let compressed = snap::raw::Encoder::new().compress_vec(&Batch { records }.encode_to_vec());
    [&[FORMAT][..], &compressed.expect("a batch is far below Snappy's limit")].concat().into()
}

pub(crate) fn decode(value: &[u8]) -> Result<Vec<Record>, Error> {
    let unreadable =
        |code, reason: &str| Error::new(code, "audit log", format!("a batch of the audit log {reason}"));
    let Some((&FORMAT, compressed)) = value.split_first() else {
        return Err(unreadable(Code::UnsupportedFormat, "was written by a newer version"));
    };
    let bytes = snap::raw::Decoder::new().decompress_vec(compressed).ok();
    let batch = bytes.and_then(|bytes| Batch::decode(&bytes[..]).ok());
    Ok(batch.ok_or_else(|| unreadable(Code::Corrupt, "is damaged"))?.records)
}
