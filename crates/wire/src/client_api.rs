//! What `braid-client` exports of this crate: everything except the names below.

pub use crate::*;
#[expect(
    hidden_glob_reexports,
    unused_imports,
    reason = "a private import keeps a name out of the export above"
)]
use crate::{
    AbortMultipartUpload, AddCoordinator, CACHED_DOWNLOAD, CACHED_OPEN, Call, CancelImport, CreateAccessKey,
    CreateUpload, CreateUploads, CreateUser, DeleteAccessKey, DeleteBranch, DeleteObject, DeleteObjects,
    DeleteRetention, DeleteTag, DeleteUser, DiffBatch, DiffItemEncoder, EncodedDiffItem, FindMergeBase,
    GetAccessKey, GetBranch, GetBranchProtection, GetCommit, GetCommitJob, GetDownloadUrl, GetImport,
    GetMultipartUpload, GetPullRequest, GetRepository, GetRepositoryMetadata, GetRetention, GetTag, GetUser,
    ID_PREFIX_HEADER, LinkAnswer, LinkUpload, LinkUploads, ListBatch, MAX_LOOKUPS, MeasureRepositoryData,
    Mutation, PREFER_CACHE_HEADER, PresignParts, RemoveCoordinator, RepositoryMetadata, RequestIds,
    ResetBranch, ResolveRef, Retries, SetDefaultBranch, SetObjectMetadata, SetReadOnly, SetRetention,
    SetWorkerDraining, StatObject, StatObjects, TransferLeadership, UpgradeRepository, WARNING_HEADER,
    ZONE_HEADER, client_api, encoded_link_bytes, error_from_status, event_id, methods, page_items, proto,
    remote_exception, rpc, status_from_error, warning_text, with_requests,
};
