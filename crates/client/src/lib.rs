//! Braid's Rust client: typed calls over gRPC, and direct data transfer to and from the object store.
//!
//! # Upload a file and commit it
//!
//! ```no_run
//! use braid_client::types::{BranchName, ObjectPath, RepositoryName};
//! use braid_client::{Body, Client, ClientConfig, CommitBranch, UploadOptions};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! // Reads BRAID_ENDPOINT, BRAID_ACCESS_KEY_ID and BRAID_SECRET_ACCESS_KEY.
//! let client = Client::new(&ClientConfig::from_env()?)?;
//! let (repository, branch) = (RepositoryName::new("photos")?, BranchName::new("main")?);
//! let (path, body) = (ObjectPath::new("2026/beach.png")?, Body::open("beach.png").await?);
//! client.upload(&repository, &branch, &path, &body, &UploadOptions::default()).await?;
//! let commit = client.commit(CommitBranch::new(repository, branch, "Add the beach")).await?;
//! println!("committed {}", commit.id);
//! # Ok(())
//! # }
//! ```
//!
//! # Handle an error
//!
//! Calls are retried for you. An error has a [code](types::Code), and says whether a write may have happened.
//!
//! ```no_run
//! use braid_client::types::{Code, Error};
//! use braid_client::{Client, CommitBranch};
//!
//! async fn commit_if_changed(client: &Client, request: CommitBranch) -> Result<(), Error> {
//!     match client.commit(request).await {
//!         Ok(commit) => println!("committed {}", commit.id),
//!         Err(error) if error.code() == Code::NothingToCommit => println!("nothing changed"),
//!         Err(error) if error.may_have_happened() => println!("look at the log before you try again"),
//!         Err(error) => return Err(error),
//!     }
//!     Ok(())
//! }
//! ```

mod access;
mod attributes;
mod audit;
mod auth;
mod backups;
mod call;
mod channel;
mod checks;
mod client;
mod cluster;
mod commits;
mod config;
mod connecting;
mod continuation;
mod credentials;
mod data_cache;
mod deprecated;
mod encoded;
mod feed;
mod file_system;
mod gather;
mod gc;
mod history;
mod imports;
mod liveness;
mod login;
mod multipart;
mod nodes;
mod objects;
mod publish;
mod pull_reviews;
mod pulls;
mod references;
mod repositories;
mod restart;
mod resume;
mod rotation;
mod rows;
mod search;
mod server;
mod settings;
mod stat_objects;
mod transfer;
mod transport;
mod warnings;

#[cfg(test)]
mod tests;

pub use braid_types as types;
pub use braid_types::PackProgress;
pub use braid_wire::{
    Access, AccessDecision, AccessKey, AccessKeyInfo, AccessKeyInfos, AccessKeys, AccessMatch, AddGrant,
    AddGroupMember, Apply, ApplyOperation, ApplyResult, ApplyStep, ApplyWithAttributes, Approval,
    ApprovePullRequest, AttachPolicy, AuditRecord, Backup, Backups, Blame, BlameLine, Branch,
    BranchProtection, BranchRetention, CancelCommitJob, CheckAccess, CheckResult, CheckRun, Checks,
    CherryPick, CherryPickWithOptions, ClusterCoordinator, ClusterCoordinators, ClusterWorker,
    ClusterWorkers, CommitBranch, CommitInfo, CommitJob, CommitPaths, CommitSet, CommitStatus, CommitTree,
    CompleteMultipartUpload, CompletedPart, ConflictChoice, CoordinatorRole, Copy, CopyObject, CountFiles,
    CreateBranch, CreateExpiringAccessKey, CreateFile, CreateGroup, CreateMultipartUpload, CreatePolicy,
    CreatePullRequest, CreateRepository, CreateTag, CreateToken, CreateUserWithGrants, CreateWebhook,
    DeleteBackup, DeleteConsumer, DeleteGroup, DeletePath, DeletePolicy, DeletePrefix, DeleteWebhook,
    DetachPolicy, DeviceLogin, DeviceLoginState, Diff, DiffBranch, DiffEntry, DiffItem, DiffKind, DiffMode,
    DiffSummary, DirectUpload, Download, DumpEvent, DumpRefs, DumpedRefs, EditAttributes, EditRefAttributes,
    EncodedListItem, Event, ExchangeToken, ExportGcRoots, FaultSubject, FileCounts, FileStatus, Fsck,
    FsckEvent, FsckFault, FsckProgress, GcExport, GetAccess, GetCheckRun, GetChecks, GetFileStatus,
    GetGcStatus, GetGroup, GetOptions, GetPolicy, GetRefAttributes, GetUsage, GetWebhookSecret, Grant, Group,
    Groups, HardResetBranch, Identity, Import, ImportCommit, ImportSource, ImportSourceKind, ImportStatus,
    IssuedAccessKey, Limits, Link, LinkObject, ListAccessKeys, ListApprovals, ListBranches, ListCheckRuns,
    ListCommitsContaining, ListConflicts, ListConsumers, ListDiff, ListDirectory, ListGroupMembers,
    ListGroups, ListImports, ListItem, ListItemEncoder, ListItemView, ListItems, ListMergeConflicts,
    ListMultipartUploads, ListObjects, ListPage, ListParts, ListPolicies, ListPullRequests, ListRepositories,
    ListStatuses, ListTags, ListUsers, ListWebhooks, Log, Login, MakeDirectory, Merge, MergeBase,
    MergeConflict, MergePullRequest, MergePullRequestWithChoices, MergeSide, MergeStrategy, MergeWithChoices,
    MoveDirectory, MoveObject, MultipartUpload, MultipartUploads, NewAccessKey, Object, ObjectMetadata,
    ObjectSummary, ObjectView, Operation, Pack, Page, Part, PartTarget, PartUpload, Parts, PauseGc,
    PickOptions, PlanGc, Policies, Policy, PollDeviceLogin, Precondition, PrefixChanges, PrefixUsage,
    PullRequest, PullRequestFilter, PullRequestStatus, QueryCondition, ReadAudit, ReadDeadLetters, RefKind,
    RefsManifest, RefsProgress, Removal, RemoveGrant, RemoveGroupMember, RenamePath, ReportStatus,
    Repository, RepositoryDataProgress, ResetScope, ResolvedRef, RestoreEvent, RestoreRefs, RestoredCommits,
    RestoredRefs, Retention, RetryPolicy, Revert, RevertWithOptions, Rule, Search, SearchHit, SearchResults,
    Secret, ServerInfo, SetBranchProtection, SetChecks, SetConsumer, SetMember, StartDeviceLogin, StartGc,
    StartImport, StartImportWithOptions, Statuses, StreamDownloads, StreamObjects, StreamUsage, Subject,
    SubjectGrant, Tag, TakeOverReport, TemporaryCredentials, TryChecks, UndoGc, UpdateOptions, UpdatePolicy,
    UpdatePullRequest, UpdateRepositoryMetadata, Upload, UploadAddress, UploadTarget, Usage, User, Users,
    Warm, Warmed, Watch, WebhookSecret, WorkerFigures, WorkerState, cloud_event, gather_pages,
};
pub use braid_wire::{
    AddComment, Comment, DeleteComment, ListComments, ListPullRequestChecks, ListPullRequestCommits,
    PullRequestCheck, PullRequestChecks, PullRequestCommits,
};
pub use braid_wire::{ApplyFiles, AssembleMultipartUpload, PrepareAppend, PresignFile};
pub use braid_wire::{
    BindGroup, GroupBinding, GroupBindings, ListGroupBindings, RebindUser, UnbindGroup, UnbindUser,
};
pub use braid_wire::{
    ChangesDigest, CompareRefs, Comparison, ExpectedState, GetChangesDigest, HeadChange, Preview, Publish,
    PublishSet,
};
pub use braid_wire::{
    ColumnDiff, ColumnSummary, DiffRows, ReadOptions, Row, RowChange, RowDiff, RowDiffProgress, RowSource,
};
pub use braid_wire::{
    ListRepositoryGrants, ListTokens, RequireRoles, ResumeUser, RevokeAllTokens, RevokeToken, RoleChanges,
    SignOut, SuspendUser, TokenInfo, TokenInfos, UnrestrictedUsers, UserInfo, UserInfos,
};
pub use braid_wire::{WarmData, WarmDataProgress};
pub use call::Entries;
pub use client::Client;
pub use config::{ClientConfig, DEFAULT_ENDPOINT, Timeouts, TlsOptions};
pub use credentials::Credentials;
pub use resume::resumed;
pub use transfer::{Body, IN_PARTS_ABOVE, Progress, SentParts, TransferError, UploadOptions};
pub use warnings::Warnings;
