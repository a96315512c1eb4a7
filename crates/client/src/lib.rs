//! Braid's Rust client: typed calls over gRPC, and direct data transfer to and from the object store.

mod attributes;
mod auth;
mod call;
mod channel;
mod client;
mod cluster;
mod commits;
mod config;
mod connecting;
mod credentials;
mod direct;
mod encoded;
mod feed;
mod gather;
mod gc;
mod history;
mod imports;
mod liveness;
mod multipart;
mod nodes;
mod objects;
mod pages;
mod pulls;
mod references;
mod repositories;
mod request_ids;
mod resume;
mod retry;
mod rotation;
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
    AccessKey, AccessKeys, Apply, ApplyOperation, ApplyResult, ApplyStep, ApplyWithAttributes, Blame,
    BlameLine, Branch, BranchProtection, BranchRetention, CherryPick, CherryPickWithOptions,
    ClusterCoordinator, ClusterCoordinators, ClusterWorker, ClusterWorkers, CommitBranch, CommitInfo,
    CommitPaths, CommitSet, CommitTree, CompleteMultipartUpload, CompletedPart, ConflictChoice,
    CoordinatorRole, Copy, CopyObject, CreateBranch, CreateMultipartUpload, CreatePullRequest,
    CreateRepository, CreateTag, CreateWebhook, DeleteConsumer, DeletePrefix, DeleteWebhook, Diff,
    DiffBranch, DiffEntry, DiffItem, DiffKind, DiffMode, DiffSummary, DirectUpload, Download, DumpEvent,
    DumpRefs, DumpedRefs, EditAttributes, EditRefAttributes, EncodedListItem, Event, ExportGcRoots,
    FaultSubject, Fsck, FsckEvent, FsckFault, FsckProgress, GcExport, GetGcStatus, GetOptions,
    GetRefAttributes, GetUsage, GetWebhookSecret, HardResetBranch, Identity, Import, ImportCommit,
    ImportSource, ImportSourceKind, ImportStatus, Limits, Link, LinkObject, ListAccessKeys, ListBranches,
    ListCommitsContaining, ListConflicts, ListConsumers, ListDiff, ListImports, ListItem, ListItemEncoder,
    ListItemView, ListItems, ListMergeConflicts, ListMultipartUploads, ListObjects, ListPage, ListParts,
    ListPullRequests, ListRepositories, ListTags, ListUsers, ListWebhooks, Log, Merge, MergeBase,
    MergeConflict, MergePullRequest, MergePullRequestWithChoices, MergeSide, MergeStrategy, MergeWithChoices,
    MoveDirectory, MoveObject, MultipartUpload, MultipartUploads, NewAccessKey, Object, ObjectMetadata,
    ObjectSummary, ObjectView, Operation, Pack, Page, Part, PartTarget, PartUpload, Parts, PauseGc,
    PickOptions, PlanGc, Precondition, PrefixChanges, PrefixUsage, PullRequest, PullRequestFilter,
    PullRequestStatus, QueryCondition, ReadDeadLetters, RefKind, RefsManifest, RefsProgress, Removal,
    Repository, RepositoryDataProgress, ResetScope, ResolvedRef, RestoreEvent, RestoreRefs, RestoredCommits,
    RestoredRefs, Retention, Revert, RevertWithOptions, Rule, Search, SearchHit, SearchResults, ServerInfo,
    SetBranchProtection, SetConsumer, SetMember, StartGc, StartImport, StartImportWithOptions,
    StreamDownloads, StreamObjects, StreamUsage, Tag, UndoGc, UpdateOptions, UpdatePullRequest,
    UpdateRepositoryMetadata, Upload, UploadAddress, UploadTarget, Usage, User, Users, Warm, Warmed, Watch,
    WebhookSecret, WorkerFigures, WorkerState, cloud_event,
};
pub use call::Entries;
pub use client::Client;
pub use config::{ClientConfig, DEFAULT_ENDPOINT, Timeouts, TlsOptions};
pub use credentials::Credentials;
pub use pages::gather_pages;
pub use resume::resumed;
pub use retry::RetryPolicy;
pub use transfer::{Body, IN_PARTS_ABOVE, Progress, SentParts, TransferError, UploadOptions};
pub use warnings::Warnings;
