//! Which messages get a checked struct, and what it is named and derives. All entries are names in the contract.

/// Returns the name of a message's or an enum's checked type: its own without `Request`, unless [`RUST_NAMES`] has another.
pub(crate) fn to_rust_name(name: &str) -> &str {
    let listed = RUST_NAMES.iter().find(|(message, _)| *message == name).map(|(_, rust_name)| *rust_name);
    listed.or(name.strip_suffix("Request")).unwrap_or(name)
}

/// Types with another name than their message. A response that is listed here always gets a struct.
pub(crate) const RUST_NAMES: &[(&str, &str)] = &[
    ("CancelJobResponse", "JobCancellation"),
    ("Commit", "CommitInfo"),
    ("CommitRequest", "CommitBranch"),
    ("CommitSetMember", "SetMember"),
    ("DumpRefsEvent", "DumpEvent"),
    ("FsckEvent", "FsckReport"),
    ("ListAccessKeysResponse", "AccessKeys"),
    ("ListBackupsResponse", "Backups"),
    ("ListCoordinatorsResponse", "ClusterCoordinators"),
    ("ListGroupBindingsResponse", "GroupBindings"),
    ("ListGroupsResponse", "Groups"),
    ("ListMultipartUploadsResponse", "MultipartUploads"),
    ("ListNodesResponse", "ClusterNodes"),
    ("ListPartsResponse", "Parts"),
    ("ListPoliciesResponse", "Policies"),
    ("ListTokensResponse", "TokenInfos"),
    ("ListUsersResponse", "Users"),
    ("ListWorkersResponse", "ClusterWorkers"),
    ("PullRequest", "PullRequest"),
    ("RestoreRefsEvent", "RestoreEvent"),
    ("TakeOverResponse", "TakeOverReport"),
    ("WarmResponse", "Warmed"),
];

/// Messages whose checked form is written by hand in `src/`, or that have none. Those with a `oneof` need no entry.
pub(crate) const NOT_GENERATED: &[&str] = &[
    "Approvals",
    "Cell",
    "Commit",
    "CommitPathsRequest",
    "ConflictChoice",
    "DiffResponse",
    "Durability",
    "ErrorDetail",
    "GetServerInfoRequest",
    "LinkEachRequest",
    "ListBackupsRequest",
    "ListCoordinatorsRequest",
    "ListGrantsRequest",
    "ListObjectsResponse",
    "ListWorkersRequest",
    "Lookup",
    "Object",
    "ResetAll",
    "Row",
    "StartBackupRequest",
    "StatObjectsRequest",
    "StatObjectsResponse",
    "StreamObjectsResponse",
    "TakeOverRequest",
    "WhoAmIRequest",
];

/// Messages whose struct is in `braid-types`, with the same names of fields. Only their conversions are generated.
pub(crate) const DEFINED_IN_TYPES: &[&str] = &[
    "AttributeEdit",
    "Consumer",
    "DeadLetter",
    "Event",
    "EventFilter",
    "FsckProgress",
    "Garbage",
    "GcOptions",
    "GcShare",
    "GcStatus",
    "PackProgress",
    "PrefixChanges",
    "RecentGarbage",
    "RefsProgress",
    "RepositoryOptions",
    "RowConflict",
    "RowConflicts",
    "Webhook",
    "WebhookStatus",
];

/// Messages whose struct derives `Copy`.
pub(crate) const COPY: &[&str] =
    &["RefsManifest", "RepositoryDataProgress", "SpaceAmount", "Usage", "WarmResponse", "WorkerFigures"];

/// Messages whose struct derives `Default`.
pub(crate) const DEFAULT: &[&str] = &[
    "AuditFinding",
    "AuditRecord",
    "AuditReport",
    "AuditSummary",
    "Backup",
    "ChangesDigest",
    "CheckResult",
    "CheckRun",
    "ClusterNode",
    "ErasureFinding",
    "ErasureObject",
    "ErasureRef",
    "ErasureRemnant",
    "ErasureReport",
    "ErasureRules",
    "ErasureSelection",
    "ErasureSummary",
    "ExpectedState",
    "FileStatus",
    "GcPlan",
    "ImportCommit",
    "LegalHold",
    "ListAccessKeysRequest",
    "ListCoordinatorsResponse",
    "ListGroupMembersRequest",
    "ListGroupsRequest",
    "ListJobsRequest",
    "ListNodesRequest",
    "ListNodesResponse",
    "ListPoliciesRequest",
    "ListRepositoriesRequest",
    "ListServerBindingsRequest",
    "ListTokensRequest",
    "ListUsersRequest",
    "ListWorkersResponse",
    "ObjectMetadata",
    "ObjectSummary",
    "ReadAuditRequest",
    "ReadOptions",
    "ReceiptPart",
    "RepositoryDataProgress",
    "RepositoryMetadata",
    "RepositorySpace",
    "RowChoice",
    "RowDiff",
    "RowDiffProgress",
    "SpaceAmount",
    "TokenInfo",
    "Usage",
    "VerifyAuditRequest",
    "WarmDataProgress",
    "WarmResponse",
    "WorkerFigures",
];

/// Fields that a struct has in another place than its message: the message, the field, and the field that it comes before.
/// Fields are checked in the struct's order, so it decides which of two errors is reported.
pub(crate) const MOVED_FIELDS: &[(&str, &str, &str)] = &[
    ("CherryPickRequest", "allow_empty", "strategy"),
    ("CopyObjectRequest", "metadata", "if_absent"),
    ("Erasure", "verdict", "error"),
    ("LogRequest", "after", "paths"),
];
