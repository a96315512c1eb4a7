//! The methods of the contract. Each parses its request, calls the service's method of the same name, and
//! renders the response.

use std::sync::Arc;

use braid_wire::proto::attribute_service_server::AttributeService;
use braid_wire::proto::auth_service_server::AuthService;
use braid_wire::proto::cluster_service_server::ClusterService;
use braid_wire::proto::commit_service_server::CommitService;
use braid_wire::proto::feed_service_server::FeedService;
use braid_wire::proto::gc_service_server::GcService;
use braid_wire::proto::history_service_server::HistoryService;
use braid_wire::proto::import_service_server::ImportService;
use braid_wire::proto::multipart_service_server::MultipartService;
use braid_wire::proto::object_service_server::ObjectService;
use braid_wire::proto::pull_request_service_server::PullRequestService;
use braid_wire::proto::ref_service_server::RefService;
use braid_wire::proto::repository_service_server::RepositoryService;
use braid_wire::proto::search_service_server::SearchService;
use braid_wire::proto::server_service_server::ServerService;
use braid_wire::proto::settings_service_server::SettingsService;
use braid_wire::{self as wire, proto, status_from_error};
use tonic::{Request, Response};

use super::parse::{link_each, parse, write};
use super::render::{
    Answer, Answers, batches, batches_with_warning, empty, fitted, message, messages, with_warning,
};
use crate::caller::Caller;
use crate::service::Service;

/// The gRPC services.
pub(super) struct Handlers(pub(super) Arc<Service>);

macro_rules! handlers {
    (
        $service:ident [$($stream:ident: $message:ty),* $(,)?]
        $($method:ident($request:ident) -> $response:ty = $parse:ident, $render:expr;)*
    ) => {
        #[tonic::async_trait]
        impl $service for Handlers {
            $(type $stream = Answers<$message>;)*

            $(async fn $method(&self, request: Request<proto::$request>) -> Answer<$response> {
                let (caller, request) = $parse(request).map_err(|error| status_from_error(&error))?;
                let result = self.0.$method(&caller, request).await;
                let response = result.map_err(|error| status_from_error(&error))?;
                let render: fn(&Caller, _) -> Answer<$response> = $render;
                Ok(with_warning(&caller, render(&caller, response)?))
            })*
        }
    };
}

handlers! { RepositoryService [
        FsckStream: proto::FsckResponse,
        MeasureRepositoryDataStream: proto::RepositoryDataResponse,
        DeleteRepositoryDataStream: proto::RepositoryDataResponse,
        DumpRefsStream: proto::DumpRefsResponse,
        RestoreRefsStream: proto::RestoreRefsResponse,
    ]
    create_repository(CreateRepositoryRequest) -> proto::Repository = write, message;
    get_repository(GetRepositoryRequest) -> proto::Repository = parse, message;
    list_repositories(ListRepositoriesRequest) -> proto::ListRepositoriesResponse = parse, message;
    delete_repository(DeleteRepositoryRequest) -> proto::DeleteRepositoryResponse = write, empty;
    measure_repository_data(MeasureRepositoryDataRequest) -> Answers<proto::RepositoryDataResponse> =
        parse, batches;
    delete_repository_data(DeleteRepositoryDataRequest) -> Answers<proto::RepositoryDataResponse> =
        write, batches;
    fsck(FsckRequest) -> Answers<proto::FsckResponse> = parse, batches;
    dump_refs(DumpRefsRequest) -> Answers<proto::DumpRefsResponse> = parse, batches;
    restore_refs(RestoreRefsRequest) -> Answers<proto::RestoreRefsResponse> = write, batches_with_warning;
}

handlers! { RefService []
    create_branch(CreateBranchRequest) -> proto::Branch = write, message;
    get_branch(GetBranchRequest) -> proto::Branch = parse, message;
    list_branches(ListBranchesRequest) -> proto::ListBranchesResponse = parse, message;
    delete_branch(DeleteBranchRequest) -> proto::DeleteBranchResponse = write, empty;
    reset_branch(ResetBranchRequest) -> proto::Branch = write, message;
    hard_reset_branch(HardResetBranchRequest) -> proto::Branch = write, message;
    create_tag(CreateTagRequest) -> proto::Tag = write, message;
    get_tag(GetTagRequest) -> proto::Tag = parse, message;
    list_tags(ListTagsRequest) -> proto::ListTagsResponse = parse, message;
    delete_tag(DeleteTagRequest) -> proto::DeleteTagResponse = write, empty;
    resolve_ref(ResolveRefRequest) -> proto::ResolvedRef = parse, message;
    find_merge_base(FindMergeBaseRequest) -> proto::MergeBase = parse, message;
}

handlers! { ObjectService [
        StreamObjectsStream: wire::ListBatch,
        StreamDownloadsStream: proto::StreamDownloadsResponse,
        StreamUsageStream: proto::StreamUsageResponse,
    ]
    stat_object(StatObjectRequest) -> proto::Object = parse, message;
    stat_objects(StatObjectsRequest) -> proto::StatObjectsResponse = parse, message;
    list_objects(ListObjectsRequest) -> proto::ListObjectsResponse = parse, message;
    stream_objects(StreamObjectsRequest) -> Answers<wire::ListBatch> = parse, messages;
    get_usage(GetUsageRequest) -> proto::Usage = parse, message;
    warm(WarmRequest) -> proto::WarmResponse = parse, message;
    stream_usage(StreamUsageRequest) -> Answers<proto::StreamUsageResponse> = parse, batches;
    create_upload(CreateUploadRequest) -> proto::Upload = parse, message;
    create_uploads(CreateUploadsRequest) -> proto::CreateUploadsResponse =
        parse, |caller, uploads| caller.check("uploads", message(caller, uploads)?);
    link_upload(LinkUploadRequest) -> proto::Object = write, message;
    link_uploads(LinkUploadsRequest) -> proto::LinkUploadsResponse = write, fitted;
    link_each(LinkEachRequest) -> proto::LinkEachResponse = link_each, fitted;
    link_object(LinkObjectRequest) -> proto::Object = write, message;
    get_download_url(GetDownloadUrlRequest) -> proto::Download = parse, message;
    stream_downloads(StreamDownloadsRequest) -> Answers<proto::StreamDownloadsResponse> = parse, batches;
    delete_object(DeleteObjectRequest) -> proto::DeleteObjectResponse =
        write, |_, existed| Ok(Response::new(proto::DeleteObjectResponse { existed }));
    copy_object(CopyObjectRequest) -> proto::Object = write, message;
    set_object_metadata(SetObjectMetadataRequest) -> proto::Object = write, message;
    delete_objects(DeleteObjectsRequest) -> proto::DeleteObjectsResponse = write, message;
    delete_prefix(DeletePrefixRequest) -> proto::DeletePrefixResponse =
        write, |_, existed| Ok(Response::new(proto::DeletePrefixResponse { existed }));
    move_object(MoveObjectRequest) -> proto::MoveObjectResponse = write, empty;
    move_directory(MoveDirectoryRequest) -> proto::MoveDirectoryResponse = write, empty;
    apply(ApplyRequest) -> proto::ApplyResponse = write, fitted;
}

handlers! { MultipartService []
    create_multipart_upload(CreateMultipartUploadRequest) -> proto::MultipartUpload = parse, message;
    get_multipart_upload(GetMultipartUploadRequest) -> proto::MultipartUpload = parse, message;
    list_multipart_uploads(ListMultipartUploadsRequest) -> proto::ListMultipartUploadsResponse =
        parse, message;
    presign_parts(PresignPartsRequest) -> proto::PresignPartsResponse =
        parse, |caller, parts| caller.check("parts", message(caller, parts)?);
    list_parts(ListPartsRequest) -> proto::ListPartsResponse = parse, message;
    complete_multipart_upload(CompleteMultipartUploadRequest) -> proto::Object = write, message;
    abort_multipart_upload(AbortMultipartUploadRequest) -> proto::AbortMultipartUploadResponse = parse, empty;
}

handlers! { CommitService [
        LogStream: proto::LogResponse,
        DiffStream: proto::DiffResponse,
        DiffBranchStream: proto::DiffResponse,
        ListMergeConflictsStream: proto::ListMergeConflictsResponse,
        ListConflictsStream: proto::ListMergeConflictsResponse,
    ]
    commit(CommitRequest) -> proto::Commit = write, message;
    commit_paths(CommitPathsRequest) -> proto::Commit = write, message;
    commit_tree(CommitTreeRequest) -> proto::Commit = write, message;
    get_commit(GetCommitRequest) -> proto::Commit = parse, message;
    get_durability(GetCommitRequest) -> proto::Durability =
        parse, |_, durable| Ok(Response::new(proto::Durability { durable }));
    log(LogRequest) -> Answers<proto::LogResponse> = parse, batches;
    diff(DiffRequest) -> Answers<proto::DiffResponse> = parse, batches;
    list_diff(ListDiffRequest) -> proto::ListDiffResponse = parse, message;
    diff_branch(DiffBranchRequest) -> Answers<proto::DiffResponse> = parse, batches;
    merge(MergeRequest) -> proto::Commit = write, message;
    list_merge_conflicts(ListMergeConflictsRequest) -> Answers<proto::ListMergeConflictsResponse> =
        parse, batches;
    list_conflicts(ListConflictsRequest) -> Answers<proto::ListMergeConflictsResponse> = parse, batches;
    revert(RevertRequest) -> proto::Commit = write, message;
    cherry_pick(CherryPickRequest) -> proto::Commit = write, message;
    commit_set(CommitSetRequest) -> proto::CommitSetResponse = write, fitted;
}

handlers! { HistoryService [
        BlameStream: proto::BlameResponse,
        ListCommitsContainingStream: proto::LogResponse,
        PackStream: proto::PackResponse,
    ]
    blame(BlameRequest) -> Answers<proto::BlameResponse> = parse, batches;
    list_commits_containing(ListCommitsContainingRequest) -> Answers<proto::LogResponse> = parse, batches;
    pack(PackRequest) -> Answers<proto::PackResponse> = parse, batches;
}

handlers! { SearchService []
    search(SearchRequest) -> proto::SearchResults = parse, message;
}

handlers! { AttributeService []
    apply_with_attributes(ApplyWithAttributesRequest) -> proto::ApplyResponse = write, fitted;
    get_ref_attributes(GetRefAttributesRequest) -> proto::ObjectMetadata = parse, message;
    edit_ref_attributes(EditRefAttributesRequest) -> proto::ObjectMetadata = write, message;
}

handlers! { FeedService [
        WatchStream: proto::WatchResponse,
        ListConsumersStream: proto::ListConsumersResponse,
        ListWebhooksStream: proto::ListWebhooksResponse,
        ReadDeadLettersStream: proto::ReadDeadLettersResponse,
    ]
    watch(WatchRequest) -> Answers<proto::WatchResponse> = parse, batches;
    set_consumer(SetConsumerRequest) -> proto::SetConsumerResponse = write, empty;
    delete_consumer(DeleteConsumerRequest) -> proto::DeleteConsumerResponse = write, empty;
    list_consumers(ListConsumersRequest) -> Answers<proto::ListConsumersResponse> = parse, batches;
    create_webhook(CreateWebhookRequest) -> proto::WebhookSecret = write, message;
    get_webhook_secret(GetWebhookSecretRequest) -> proto::WebhookSecret = parse, message;
    delete_webhook(DeleteWebhookRequest) -> proto::DeleteWebhookResponse = write, empty;
    list_webhooks(ListWebhooksRequest) -> Answers<proto::ListWebhooksResponse> = parse, batches;
    read_dead_letters(ReadDeadLettersRequest) -> Answers<proto::ReadDeadLettersResponse> = parse, batches;
}

handlers! { GcService [PlanGcStream: proto::PlanGcResponse]
    plan_gc(PlanGcRequest) -> Answers<proto::PlanGcResponse> = parse, batches;
    start_gc(StartGcRequest) -> proto::GcStatus = write, message;
    get_gc_status(GetGcStatusRequest) -> proto::GcStatus = parse, message;
    pause_gc(PauseGcRequest) -> proto::GcStatus = write, message;
    undo_gc(UndoGcRequest) -> proto::RestoredCommits = parse, message;
    export_gc_roots(ExportGcRootsRequest) -> proto::GcExport = parse, message;
}

handlers! { ImportService []
    start_import(StartImportRequest) -> proto::Import = write, message;
    get_import(GetImportRequest) -> proto::Import = parse, message;
    list_imports(ListImportsRequest) -> proto::ListImportsResponse = parse, message;
    cancel_import(CancelImportRequest) -> proto::Import = write, message;
}

handlers! { PullRequestService []
    create_pull_request(CreatePullRequestRequest) -> proto::PullRequest = write, message;
    get_pull_request(GetPullRequestRequest) -> proto::PullRequest = parse, message;
    list_pull_requests(ListPullRequestsRequest) -> proto::ListPullRequestsResponse = parse, message;
    update_pull_request(UpdatePullRequestRequest) -> proto::PullRequest = write, message;
    merge_pull_request(MergePullRequestRequest) -> proto::PullRequest = write, message;
}

handlers! { ServerService []
    get_server_info(GetServerInfoRequest) -> proto::ServerInfo = parse, message;
    who_am_i(WhoAmIRequest) -> proto::Identity = parse, message;
}

handlers! { SettingsService []
    set_read_only(SetReadOnlyRequest) -> proto::Repository = write, message;
    set_default_branch(SetDefaultBranchRequest) -> proto::Repository = write, message;
    get_repository_metadata(GetRepositoryMetadataRequest) -> proto::RepositoryMetadata = parse, message;
    update_repository_metadata(UpdateRepositoryMetadataRequest) -> proto::RepositoryMetadata = write, message;
    get_branch_protection(GetBranchProtectionRequest) -> proto::BranchProtection = parse, message;
    set_branch_protection(SetBranchProtectionRequest) -> proto::BranchProtection = write, message;
    get_retention(GetRetentionRequest) -> proto::Retention = parse, message;
    set_retention(SetRetentionRequest) -> proto::Retention = write, message;
    delete_retention(DeleteRetentionRequest) -> proto::DeleteRetentionResponse = write, empty;
    get_options(GetOptionsRequest) -> proto::RepositoryOptions = parse, message;
    update_options(UpdateOptionsRequest) -> proto::RepositoryOptions = write, message;
}

handlers! { AuthService []
    create_user(CreateUserRequest) -> proto::User = parse, message;
    get_user(GetUserRequest) -> proto::User = parse, message;
    list_users(ListUsersRequest) -> proto::ListUsersResponse = parse, message;
    delete_user(DeleteUserRequest) -> proto::DeleteUserResponse = parse, empty;
    create_access_key(CreateAccessKeyRequest) -> proto::NewAccessKey = parse, message;
    get_access_key(GetAccessKeyRequest) -> proto::AccessKey = parse, message;
    list_access_keys(ListAccessKeysRequest) -> proto::ListAccessKeysResponse = parse, message;
    delete_access_key(DeleteAccessKeyRequest) -> proto::DeleteAccessKeyResponse = parse, empty;
}

handlers! { ClusterService []
    list_workers(ListWorkersRequest) -> proto::ListWorkersResponse = parse, message;
    set_worker_draining(SetWorkerDrainingRequest) -> proto::SetWorkerDrainingResponse = parse, empty;
    list_coordinators(ListCoordinatorsRequest) -> proto::ListCoordinatorsResponse = parse, message;
    add_coordinator(AddCoordinatorRequest) -> proto::AddCoordinatorResponse = parse, empty;
    remove_coordinator(RemoveCoordinatorRequest) -> proto::RemoveCoordinatorResponse = parse, empty;
    transfer_leadership(TransferLeadershipRequest) -> proto::TransferLeadershipResponse = parse, empty;
}
