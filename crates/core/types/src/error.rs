//! One set of error codes for gRPC, REST and S3.
//!
//! The code determines what the caller can do; the message names the rejected item and the limit or rule.
//! Whether a failed write may still have happened is a field of the error, never guessed from its text.

use std::fmt;

use crate::Reason;

/// Result with Braid's error.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// A failure as a caller sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error(Box<Facts>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Facts {
    code: Code,
    reason: Option<Reason>,
    subject: String,
    message: String,
    may_have_happened: bool,
}

impl Error {
    /// Creates an error with `code` about `subject` (the rejected name, path or id). Unless the code implies
    /// otherwise, the operation had no effect.
    pub fn new(code: Code, subject: impl Into<String>, message: impl Into<String>) -> Self {
        let may_have_happened = code == Code::OutcomeUnknown;
        let (subject, message) = (subject.into(), message.into());
        Self(Box::new(Facts { code, reason: None, subject, message, may_have_happened }))
    }

    /// Says which of its code's causes the error has.
    pub fn with_reason(mut self, reason: Reason) -> Self {
        self.0.reason = Some(reason);
        self
    }

    /// Marks the error as that of a write whose outcome is unknown.
    pub fn that_may_have_happened(mut self) -> Self {
        self.0.may_have_happened = true;
        self
    }

    /// Returns the error code.
    pub fn code(&self) -> Code {
        self.0.code
    }

    /// Returns the cause, if one is known that is finer than the code.
    pub fn reason(&self) -> Option<Reason> {
        self.0.reason
    }

    /// Returns the rejected name, path or id.
    pub fn subject(&self) -> &str {
        &self.0.subject
    }

    /// Returns the human-readable message.
    pub fn message(&self) -> &str {
        &self.0.message
    }

    /// Returns whether the write may have taken effect despite the error.
    pub fn may_have_happened(&self) -> bool {
        self.0.may_have_happened
    }

    /// Returns whether a retry with the same request id may succeed.
    pub fn is_retryable(&self) -> bool {
        self.code().facts().retryable
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl std::error::Error for Error {}

/// A gRPC status by its number, so that this crate needs no gRPC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(i32)]
pub enum GrpcStatus {
    /// 3
    InvalidArgument = 3,
    /// 4
    DeadlineExceeded = 4,
    /// 5
    NotFound = 5,
    /// 6
    AlreadyExists = 6,
    /// 7
    PermissionDenied = 7,
    /// 8
    ResourceExhausted = 8,
    /// 9
    FailedPrecondition = 9,
    /// 10
    Aborted = 10,
    /// 11
    OutOfRange = 11,
    /// 12
    Unimplemented = 12,
    /// 13
    Internal = 13,
    /// 14
    Unavailable = 14,
    /// 15
    DataLoss = 15,
    /// 16
    Unauthenticated = 16,
}

/// The representation of a code in each protocol.
#[derive(Debug, Clone, Copy)]
struct CodeFacts {
    name: &'static str,
    retryable: bool,
    grpc: GrpcStatus,
    http: u16,
    s3: &'static str,
}

macro_rules! codes {
    ($($(#[$doc:meta])* $code:ident = $name:literal, $retry:ident, $grpc:ident, $http:literal, $s3:literal;)*) => {
        /// The kind of a failure.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Code { $($(#[$doc])* $code,)* }

        impl Code {
            /// Every code.
            pub const ALL: &'static [Code] = &[$(Code::$code,)*];

            fn facts(self) -> CodeFacts {
                match self {
                    $(Code::$code => CodeFacts {
                        name: $name,
                        retryable: codes!(@ $retry),
                        grpc: GrpcStatus::$grpc,
                        http: $http,
                        s3: $s3,
                    },)*
                }
            }
        }
    };
    (@ retry) => { true };
    (@ final_) => { false };
}

codes! {
    /// An argument is malformed.
    InvalidArgument = "invalid_argument", final_, InvalidArgument, 400, "InvalidArgument";
    /// A name breaks the rule for names.
    InvalidName = "invalid_name", final_, InvalidArgument, 400, "InvalidArgument";
    /// A path is empty, too long or not UTF-8.
    InvalidPath = "invalid_path", final_, InvalidArgument, 400, "KeyTooLongError";
    /// A limit other than a name's or a path's is exceeded.
    LimitExceeded = "limit_exceeded", final_, InvalidArgument, 400, "EntityTooLarge";
    /// A page token is malformed or belongs to another request.
    InvalidPageToken = "invalid_page_token", final_, InvalidArgument, 400, "InvalidArgument";
    /// The snapshot behind a page token or a long read is no longer held.
    SnapshotExpired = "snapshot_expired", final_, OutOfRange, 410, "InvalidArgument";
    /// No credentials, or wrong ones.
    Unauthenticated = "unauthenticated", final_, Unauthenticated, 401, "AccessDenied";
    /// The caller may not do this.
    PermissionDenied = "permission_denied", final_, PermissionDenied, 403, "AccessDenied";
    /// The repository is read-only.
    ReadOnly = "read_only", final_, PermissionDenied, 403, "AccessDenied";
    /// The branch is protected from direct changes.
    ProtectedBranch = "protected_branch", final_, PermissionDenied, 403, "AccessDenied";
    /// There is no such user.
    UserNotFound = "user_not_found", final_, NotFound, 404, "NoSuchKey";
    /// A user of that name exists.
    UserExists = "user_exists", final_, AlreadyExists, 409, "OperationAborted";
    /// There is no such access key.
    KeyNotFound = "key_not_found", final_, NotFound, 404, "NoSuchKey";
    /// The setting was never set.
    SettingNotFound = "setting_not_found", final_, NotFound, 404, "NoSuchKey";
    /// There is no such repository.
    RepositoryNotFound = "repository_not_found", final_, NotFound, 404, "NoSuchBucket";
    /// There is no such branch.
    BranchNotFound = "branch_not_found", final_, NotFound, 404, "NoSuchKey";
    /// There is no such tag.
    TagNotFound = "tag_not_found", final_, NotFound, 404, "NoSuchKey";
    /// There is no such commit.
    CommitNotFound = "commit_not_found", final_, NotFound, 404, "NoSuchKey";
    /// A ref expression names nothing.
    RefNotFound = "ref_not_found", final_, NotFound, 404, "NoSuchKey";
    /// There is no object at the path.
    ObjectNotFound = "object_not_found", final_, NotFound, 404, "NoSuchKey";
    /// The object's data is missing from the address in its entry.
    DataNotFound = "data_not_found", final_, NotFound, 410, "DataNotFound";
    /// A commit id prefix matches several commits.
    AmbiguousRef = "ambiguous_ref", final_, InvalidArgument, 400, "InvalidArgument";
    /// A repository of that name exists.
    RepositoryExists = "repository_exists", final_, AlreadyExists, 409, "BucketAlreadyExists";
    /// The storage namespace is in use by a repository.
    NamespaceInUse = "namespace_in_use", final_, AlreadyExists, 400, "InvalidBucketName";
    /// The repository has more than its first commit.
    RepositoryNotEmpty = "repository_not_empty", final_, FailedPrecondition, 409, "BucketNotEmpty";
    /// There is no dump of references in the storage namespace.
    DumpNotFound = "dump_not_found", final_, NotFound, 404, "NoSuchKey";
    /// A dump of references contains data that cannot be restored.
    InvalidDump = "invalid_dump", final_, FailedPrecondition, 400, "InvalidArgument";
    /// A branch of that name exists.
    BranchExists = "branch_exists", final_, AlreadyExists, 409, "OperationAborted";
    /// The destination of a move already has objects.
    DestinationExists = "destination_exists", final_, AlreadyExists, 409, "OperationAborted";
    /// A directory would be moved into itself, or over one of its parents.
    IntoItself = "into_itself", final_, InvalidArgument, 400, "InvalidArgument";
    /// A tag of that name exists.
    TagExists = "tag_exists", final_, AlreadyExists, 409, "OperationAborted";
    /// The name is taken by another kind of ref.
    RefNameTaken = "ref_name_taken", final_, AlreadyExists, 409, "OperationAborted";
    /// The default branch cannot be deleted.
    DefaultBranch = "default_branch", final_, FailedPrecondition, 400, "OperationAborted";
    /// Nothing differs from the head.
    NothingToCommit = "nothing_to_commit", final_, FailedPrecondition, 400, "OperationAborted";
    /// The branch has uncommitted changes.
    DirtyBranch = "dirty_branch", final_, FailedPrecondition, 400, "OperationAborted";
    /// Source and destination of a merge are the same branch.
    SameBranch = "same_branch", final_, InvalidArgument, 400, "InvalidArgument";
    /// Source has nothing that the destination lacks.
    NothingToMerge = "nothing_to_merge", final_, FailedPrecondition, 400, "OperationAborted";
    /// Both sides changed the same paths.
    MergeConflict = "merge_conflict", final_, Aborted, 409, "OperationAborted";
    /// The commits have no common ancestor.
    NoMergeBase = "no_merge_base", final_, FailedPrecondition, 400, "OperationAborted";
    /// The parent to compare a merge commit with must be specified.
    ParentRequired = "parent_required", final_, InvalidArgument, 400, "InvalidArgument";
    /// A precondition of the request does not hold.
    PreconditionFailed = "precondition_failed", final_, FailedPrecondition, 412, "PreconditionFailed";
    /// A request id was reused for a different request.
    RequestIdReused = "request_id_reused", final_, FailedPrecondition, 409, "OperationAborted";
    /// The uploaded data does not match the link.
    UploadMismatch = "upload_mismatch", final_, FailedPrecondition, 400, "BadDigest";
    /// An upload intent is forged, expired or belongs to another path.
    InvalidIntent = "invalid_intent", final_, InvalidArgument, 400, "InvalidArgument";
    /// There is no such multipart upload: it was completed, aborted or never started.
    UploadNotFound = "upload_not_found", final_, NotFound, 404, "NoSuchUpload";
    /// There is no such import, or it ended long ago.
    ImportNotFound = "import_not_found", final_, NotFound, 404, "NoSuchKey";
    /// The import has ended and can no longer be cancelled.
    ImportOver = "import_over", final_, FailedPrecondition, 409, "OperationAborted";
    /// The source of an import has no objects.
    NothingToImport = "nothing_to_import", final_, FailedPrecondition, 400, "OperationAborted";
    /// There is no such metarange.
    MetarangeNotFound = "metarange_not_found", final_, NotFound, 404, "NoSuchKey";
    /// There is no such pull request.
    PullRequestNotFound = "pull_request_not_found", final_, NotFound, 404, "NoSuchKey";
    /// The pull request is closed or merged.
    PullRequestNotOpen = "pull_request_not_open", final_, FailedPrecondition, 400, "OperationAborted";
    /// The listed parts do not form an object.
    InvalidParts = "invalid_parts", final_, FailedPrecondition, 400, "InvalidPart";
    /// The write conflicted with another one; nothing happened.
    Conflict = "conflict", retry, Aborted, 409, "OperationAborted";
    /// Too many requests are waiting; nothing happened.
    Busy = "busy", retry, ResourceExhausted, 503, "SlowDown";
    /// A part of the system cannot be reached.
    Unavailable = "unavailable", retry, Unavailable, 503, "ServiceUnavailable";
    /// The store is full; nothing happened.
    StorageFull = "storage_full", retry, ResourceExhausted, 507, "InternalError";
    /// The operation timed out.
    DeadlineExceeded = "deadline_exceeded", retry, DeadlineExceeded, 504, "RequestTimeout";
    /// The response to a write was lost: retry with the same request id.
    OutcomeUnknown = "outcome_unknown", retry, Unavailable, 503, "InternalError";
    /// Stored bytes are corrupt; they were not served.
    Corrupt = "corrupt", final_, DataLoss, 500, "InternalError";
    /// The data was written by a newer version.
    UnsupportedFormat = "unsupported_format", final_, FailedPrecondition, 500, "InternalError";
    /// Not implemented.
    Unimplemented = "unimplemented", final_, Unimplemented, 501, "NotImplemented";
    /// A fault in Braid itself.
    Internal = "internal", final_, Internal, 500, "InternalError";
}

impl Code {
    /// Returns the code's name on the wire.
    pub fn name(self) -> &'static str {
        self.facts().name
    }

    /// Returns the code with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.name() == name)
    }

    /// Returns the gRPC status.
    pub fn grpc(self) -> GrpcStatus {
        self.facts().grpc
    }

    /// Returns the HTTP status.
    pub fn http(self) -> u16 {
        self.facts().http
    }

    /// Returns the S3 error code.
    pub fn s3(self) -> &'static str {
        self.facts().s3
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_and_found_again() {
        let names: BTreeSet<_> = Code::ALL.iter().map(|code| code.name()).collect();
        assert_eq!(names.len(), Code::ALL.len());
        for &code in Code::ALL {
            assert_eq!(Code::from_name(code.name()), Some(code));
            assert!((400..600).contains(&code.http()), "{code}");
        }
    }

    #[test]
    fn only_an_unknown_outcome_may_have_happened_by_itself() {
        for &code in Code::ALL {
            assert_eq!(Error::new(code, "x", "m").may_have_happened(), code == Code::OutcomeUnknown);
        }
        assert!(Error::new(Code::Unavailable, "x", "m").that_may_have_happened().may_have_happened());
    }
}
