//! The messages between an origin and an owner. They are never stored.

use std::collections::BTreeMap;

use braid_types::{BranchName, Code, CommitId, Error, Reason, RepositoryName, RequestId, Result};
use bytes::Bytes;
use prost::{Message, Oneof};

use super::{Forwarded, build_declined_error, is_declined};
use crate::model::branch_address::BranchAddress;
use crate::model::creator::UserId;
use crate::model::request_context::RequestContext;

/// An owner declines other versions. Raise it with every new field that an owner must not ignore.
const VERSION: u32 = 1;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ForwardedCall {
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(string, tag = "2")]
    repository: String,
    #[prost(string, tag = "3")]
    branch: String,
    #[prost(fixed64, tag = "4")]
    pub(crate) term: u64,
    #[prost(message, optional, tag = "5")]
    caller: Option<Caller>,
    #[prost(oneof = "Work", tags = "6, 7, 8, 9")]
    pub(crate) work: Option<Work>,
}

#[derive(Clone, PartialEq, Message)]
struct Caller {
    #[prost(string, tag = "1")]
    principal: String,
    #[prost(string, tag = "2")]
    request: String,
    #[prost(message, optional, tag = "3")]
    user_id: Option<UserId>,
}

/// What an owner is asked to do.
#[derive(Clone, PartialEq, Oneof)]
pub(crate) enum Work {
    #[prost(message, boxed, tag = "6")]
    Merge(Box<Merge>),
    #[prost(message, boxed, tag = "7")]
    Restructure(Box<Restructure>),
    /// Pause for the turn with this id.
    #[prost(fixed64, tag = "8")]
    BeginTurn(u64),
    #[prost(fixed64, tag = "9")]
    EndTurn(u64),
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Merge {
    #[prost(string, tag = "1")]
    pub(crate) source: String,
    #[prost(string, tag = "2")]
    pub(crate) strategy: String,
    #[prost(string, tag = "3")]
    pub(crate) committer: String,
    #[prost(string, tag = "4")]
    pub(crate) message: String,
    #[prost(btree_map = "string, string", tag = "5")]
    pub(crate) metadata: BTreeMap<String, String>,
    #[prost(int64, optional, tag = "6")]
    pub(crate) seconds: Option<i64>,
    #[prost(bool, tag = "7")]
    pub(crate) squash: bool,
    #[prost(bool, tag = "8")]
    pub(crate) allow_empty: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Restructure {
    /// The fingerprint of the request, under which its result is stored.
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) fingerprint: Vec<u8>,
    #[prost(oneof = "ForwardedChange", tags = "2, 3, 4")]
    pub(crate) change: Option<ForwardedChange>,
}

/// A structural change, as it is sent to the owner of its branch.
#[derive(Clone, PartialEq, Oneof)]
pub enum ForwardedChange {
    /// Move a directory.
    #[prost(message, tag = "2")]
    Move(Move),
    /// Delete all under this prefix.
    #[prost(string, tag = "3")]
    Erase(String),
    /// Rename or delete under the rules of a file system.
    #[prost(message, tag = "4")]
    Files(Files),
}

/// The move of a directory from one prefix to another.
#[derive(Clone, PartialEq, Message)]
pub struct Move {
    #[prost(string, tag = "1")]
    pub(crate) source: String,
    #[prost(string, tag = "2")]
    pub(crate) destination: String,
    #[prost(bool, tag = "3")]
    pub(crate) overwrite: bool,
}

/// A rename or a deletion under the rules of a file system.
#[derive(Clone, PartialEq, Message)]
pub struct Files {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) repository_id: Vec<u8>,
    #[prost(string, tag = "2")]
    pub(crate) path: String,
    /// Without it, the path is deleted.
    #[prost(message, optional, tag = "3")]
    pub(crate) rename: Option<Rename>,
    #[prost(bool, tag = "4")]
    pub(crate) recursive: bool,
    #[prost(bytes = "bytes", tag = "5")]
    pub(crate) marker: Bytes,
    /// Without it, the caller may do everything.
    #[prost(message, optional, tag = "6")]
    pub(crate) allowed: Option<Allowed>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Rename {
    #[prost(string, tag = "1")]
    pub(crate) destination: String,
    #[prost(uint32, tag = "2")]
    pub(crate) mode: u32,
    #[prost(bool, tag = "3")]
    pub(crate) implied_parents: bool,
}

/// The checks that a caller has passed at the origin.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Allowed {
    #[prost(message, repeated, tag = "1")]
    pub(crate) checks: Vec<Check>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Check {
    #[prost(string, tag = "1")]
    pub(crate) action: String,
    #[prost(string, tag = "2")]
    pub(crate) path: String,
    #[prost(bool, tag = "3")]
    pub(crate) is_prefix: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Reply {
    /// Without it, the owner has failed, or its term is over.
    #[prost(oneof = "Verdict", tags = "1, 2, 3")]
    verdict: Option<Verdict>,
    #[prost(message, repeated, tag = "4")]
    commits: Vec<SentCommit>,
}

/// A commit that the origin would otherwise read to answer its caller.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct SentCommit {
    #[prost(bytes = "vec", tag = "1")]
    pub(super) repository_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) id: Vec<u8>,
    #[prost(bytes = "bytes", tag = "3")]
    pub(super) row: Bytes,
}

#[derive(Clone, PartialEq, Oneof)]
enum Verdict {
    #[prost(bytes, tag = "1")]
    Done(Vec<u8>),
    #[prost(message, tag = "2")]
    Refused(Refusal),
    #[prost(bool, tag = "3")]
    Declined(bool),
}

#[derive(Clone, PartialEq, Message)]
struct Refusal {
    #[prost(string, tag = "1")]
    code: String,
    #[prost(string, tag = "2")]
    reason: String,
    #[prost(string, tag = "3")]
    subject: String,
    #[prost(string, tag = "4")]
    message: String,
}

/// What a request returns.
pub(crate) trait Outcome: Sized {
    fn write(self) -> Vec<u8>;

    fn read(bytes: &[u8]) -> Option<Self>;
}

impl Outcome for CommitId {
    fn write(self) -> Vec<u8> {
        self.as_bytes().to_vec()
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        Self::from_slice(bytes)
    }
}

impl Outcome for bool {
    fn write(self) -> Vec<u8> {
        vec![u8::from(self)]
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        bytes.first().map(|byte| *byte != 0)
    }
}

impl Outcome for () {
    fn write(self) -> Vec<u8> {
        Vec::new()
    }

    fn read(_: &[u8]) -> Option<Self> {
        Some(())
    }
}

impl ForwardedCall {
    pub(crate) fn new(at: &BranchAddress, term: u64, by: Option<&RequestContext>, work: Work) -> Self {
        let caller = by.cloned().map(|RequestContext { principal, request, user_id, .. }| Caller {
            principal,
            request: request.to_string(),
            user_id,
        });
        Self {
            version: VERSION,
            repository: at.repository.to_string(),
            branch: at.branch.to_string(),
            term,
            caller,
            work: Some(work),
        }
    }

    /// Declines what this release cannot read.
    pub(crate) fn read(message: Bytes) -> Result<Self> {
        Self::decode(message).ok().filter(|call| call.version == VERSION).ok_or_else(build_declined_error)
    }

    pub(crate) fn branch(&self) -> Result<BranchAddress> {
        Ok(BranchAddress {
            repository: RepositoryName::new(self.repository.as_str())?,
            branch: BranchName::new(self.branch.as_str())?,
        })
    }

    pub(crate) fn by(&self) -> Result<RequestContext> {
        let Caller { principal, request, user_id } = self.caller.clone().ok_or_else(build_declined_error)?;
        Ok(RequestContext { principal, request: RequestId::new(request)?, user_id, id_use: None })
    }
}

impl Reply {
    /// Returns the reply for a result. Only a refusal that the origin would get too is passed on to the caller.
    pub(crate) fn write(result: Result<Vec<u8>>, commits: Vec<SentCommit>) -> Bytes {
        let verdict = match result {
            Ok(outcome) => Some(Verdict::Done(outcome)),
            Err(error) if error.may_have_happened() => None,
            Err(error) if is_declined(&error) || error.reason() == Some(Reason::QueueFull) => {
                Some(Verdict::Declined(true))
            }
            Err(error) if error.is_retryable() && error.code() != Code::Busy => None,
            Err(error) => Some(Verdict::Refused(Refusal {
                code: error.code().name().to_owned(),
                reason: error.reason().map(Reason::name).unwrap_or_default().to_owned(),
                subject: error.subject().to_owned(),
                message: error.message().to_owned(),
            })),
        };
        Self { verdict, commits }.encode_to_vec().into()
    }

    pub(super) fn read<T: Outcome>(reply: Bytes) -> (Forwarded<T>, Vec<SentCommit>) {
        let Self { verdict, commits } = Self::decode(reply).unwrap_or_default();
        let forwarded = match verdict {
            Some(Verdict::Done(outcome)) => {
                T::read(&outcome).map_or(Forwarded::Lost, |outcome| Forwarded::Answered(Ok(outcome)))
            }
            Some(Verdict::Refused(refusal)) => {
                refusal.error().map_or(Forwarded::Declined, |error| Forwarded::Answered(Err(error)))
            }
            Some(Verdict::Declined(_)) => Forwarded::Declined,
            None => Forwarded::Lost,
        };
        (forwarded, commits)
    }
}

impl Refusal {
    fn error(self) -> Option<Error> {
        let error = Error::new(Code::from_name(&self.code)?, self.subject, self.message);
        Some(Reason::from_name(&self.reason).into_iter().fold(error, Error::with_reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operation::forwarding::build_other_owner_error;

    fn passed_on(error: Error) -> Forwarded<bool> {
        Reply::read(Reply::write(Err(error), Vec::new())).0
    }

    #[test]
    fn only_certain_refusals_reach_the_caller() {
        let error = |code| Error::new(code, "subject", "message");
        for refusal in [error(Code::MergeConflict), error(Code::Busy).with_reason(Reason::TooManyLayers)] {
            assert!(matches!(passed_on(refusal.clone()), Forwarded::Answered(Err(got)) if got == refusal));
        }
        for unfit in [build_declined_error(), error(Code::Busy).with_reason(Reason::QueueFull)] {
            assert!(matches!(passed_on(unfit), Forwarded::Declined));
        }
        for failure in [
            build_other_owner_error(),
            error(Code::Unavailable),
            build_declined_error().that_may_have_happened(),
        ] {
            assert!(matches!(passed_on(failure), Forwarded::Lost));
        }
    }

    #[test]
    fn a_call_of_another_version_is_declined() {
        let read = |version| {
            ForwardedCall::read(ForwardedCall { version, ..ForwardedCall::default() }.encode_to_vec().into())
        };
        assert!(read(VERSION).is_ok());
        assert!(is_declined(&read(VERSION + 1).unwrap_err()));
        assert!(is_declined(&ForwardedCall::read(Bytes::from_static(b"\xff")).unwrap_err()));
    }
}
