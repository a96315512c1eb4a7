//! The table of requests: the handler of each, and how it is run.

use braid_types::CommitId;
use braid_wire as wire;
use bytes::Bytes;
use serde_json::json;

use crate::call::call;
use crate::call::stream::{Batches, Messages};
use crate::call::table::requests;
use crate::data::{ObjectData, OpenMultipartUpload, PendingUpload, TreeFile};
use crate::operation::data::ListedDownload;
use crate::operation::lookups::{StatBatch, StatResults};
use crate::operation::settings::{described_options, described_retention};
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::requests::{
    BeginUpload, CopyData, FindIntent, GetServerInfo, LinkDatedUpload, LinkEach, ListDownloads, ReadTreeFile,
    ResetPaths, UploadedPart, UploadedParts, WhoAmI, WithChecksums,
};
use crate::{operation, uploads};

requests! {
    impl Service;

    apply_with_attributes(request: wire::ApplyWithAttributes) -> Vec<wire::ApplyResult> = operation::attributes::apply_with_attributes,
        write(call!(APPLY_WITH_ATTRIBUTES, request.repository()));
    get_ref_attributes(request: wire::GetRefAttributes) -> wire::ObjectMetadata = operation::attributes::get_ref_attributes,
        read(call!(GET_REF_ATTRIBUTES, request.repository));
    edit_ref_attributes(request: wire::EditRefAttributes) -> wire::ObjectMetadata = operation::attributes::edit_ref_attributes,
        write(call!(EDIT_REF_ATTRIBUTES, request.repository));

    get_commit_job(request: wire::GetCommitJob) -> Option<wire::CommitJob> = operation::commit_jobs::get_commit_job,
        read(call!(GET_COMMIT_JOB, request.repository));
    cancel_commit_job(request: wire::CancelCommitJob) -> bool = operation::commit_jobs::cancel_commit_job,
        change(call!(CANCEL_COMMIT_JOB, request.repository));

    commit(request: wire::CommitBranch) -> wire::CommitInfo = operation::commits::commit,
        write_self_confirming(call!(COMMIT, request.repository).revocable());
    commit_paths(request: wire::CommitPaths) -> wire::CommitInfo = operation::commits::commit_paths,
        write_self_confirming(call!(COMMIT_PATHS, request.repository()).revocable());
    commit_tree(request: wire::CommitTree) -> wire::CommitInfo = operation::commits::commit_tree,
        write_self_confirming(call!(COMMIT_TREE, request.repository).revocable());
    get_commit(request: wire::GetCommit) -> wire::CommitInfo = operation::commits::get_commit,
        read(call!(GET_COMMIT, request.repository));
    get_durability(request: wire::GetCommit) -> bool = operation::commits::get_durability,
        read(call!(GET_DURABILITY, request.repository));
    log(request: wire::Log) -> Batches<wire::CommitInfo> = operation::commits::log,
        stream(call!(LOG, request.repository).scan());
    diff(request: wire::Diff) -> Batches<wire::EncodedDiffItem> = operation::commits::diff,
        stream(call!(DIFF, request.repository).scan());
    list_diff(request: wire::ListDiff) -> wire::Page<wire::DiffItem> = operation::commits::list_diff;
    list_diff_summaries(request: wire::ListDiff) -> wire::Page<wire::DiffSummary> = operation::commits::list_diff_summaries,
        read(call!(LIST_DIFF, request.repository).scan());
    diff_branch(request: wire::DiffBranch) -> Batches<wire::EncodedDiffItem> = operation::commits::diff_branch,
        stream(call!(DIFF_BRANCH, request.repository).scan());
    merge(request: wire::Merge) -> wire::CommitInfo = operation::commits::merge,
        write_self_confirming(call!(MERGE, request.repository).revocable().about(format!("from '{}'", request.source)));
    promote(request: wire::Promote) -> wire::CommitInfo = operation::commits::promote;
    list_merge_conflicts(request: wire::ListMergeConflicts) -> Batches<wire::MergeConflict> = operation::commits::list_merge_conflicts,
        stream(call!(LIST_MERGE_CONFLICTS, request.repository).scan());
    list_conflicts(request: wire::ListConflicts) -> Batches<wire::MergeConflict> = operation::commits::list_conflicts,
        stream(call!(LIST_CONFLICTS, request.repository()));
    revert(request: wire::Revert) -> wire::CommitInfo = operation::commits::revert,
        write_self_confirming(call!(REVERT, request.repository).revocable().about(format!("of '{}'", request.reference)));
    cherry_pick(request: wire::CherryPick) -> wire::CommitInfo = operation::commits::cherry_pick,
        write_self_confirming(call!(CHERRY_PICK, request.repository).revocable());
    commit_set(request: wire::CommitSet) -> Vec<wire::CommitInfo> = operation::commits::commit_set,
        write_self_confirming(call!(COMMIT_SET, request.repository()).revocable());

    read_object(request: wire::StatObject) -> ObjectData = operation::data::read_object,
        read(call!(STAT_OBJECT, request.repository));
    list_downloads(request: ListDownloads) -> wire::Page<ListedDownload> = operation::data::list_downloads;
    read_tree_file(request: ReadTreeFile) -> TreeFile = operation::data::read_tree_file,
        read(call!("grpc.repository.read_tree_file", request.repository));
    copy_data(request: CopyData) -> wire::Object = operation::data::copy_data,
        write_self_confirming(call!(COPY_OBJECT, request.copy.repository));

    blame(request: wire::Blame) -> Batches<wire::BlameLine> = operation::history::blame,
        stream(call!(BLAME, request.repository).scan());
    list_commits_containing(request: wire::ListCommitsContaining) -> Batches<wire::CommitInfo> = operation::history::list_commits_containing,
        stream(call!(LIST_COMMITS_CONTAINING, request.repository).scan());
    pack(request: wire::Pack) -> Batches<braid_types::PackProgress> = operation::history::pack,
        stream(call!(PACK, request.repository));

    stat_batch(request: StatBatch) -> StatResults = operation::lookups::stat_batch;

    stat_object(request: wire::StatObject) -> wire::Object = operation::objects::stat_object,
        read(call!(STAT_OBJECT, request.repository));
    stat_objects(request: wire::StatObjects) -> Vec<wire::ObjectSummary> = operation::objects::stat_objects,
        read(call!(STAT_OBJECTS, request.repository).scan());
    list_objects(request: wire::ListObjects) -> wire::Page<wire::EncodedListItem> = operation::objects::list_objects;
    list_objects_in_place(request: wire::ListObjects) -> wire::ListPage = operation::objects::list_objects_in_place;
    stream_objects(request: wire::StreamObjects) -> Messages<wire::ListBatch> = operation::objects::stream_objects;
    warm(request: wire::Warm) -> wire::Warmed = operation::objects::warm,
        read(call!(WARM, request.repository));
    get_download_url(request: wire::GetDownloadUrl) -> wire::Download = operation::objects::get_download_url,
        read(call!(GET_DOWNLOAD_URL, request.repository));
    stream_downloads(request: wire::StreamDownloads) -> Batches<wire::Download> = operation::objects::stream_downloads,
        stream(call!(STREAM_DOWNLOADS, request.repository).scan());
    delete_object(request: wire::DeleteObject) -> bool = operation::objects::delete_object,
        write_self_confirming(call!(DELETE_OBJECT, request.repository));
    copy_object(request: wire::CopyObject) -> wire::Object = operation::objects::copy_object,
        write_self_confirming(call!(COPY_OBJECT, request.repository));
    set_object_metadata(request: wire::SetObjectMetadata) -> wire::Object = operation::objects::set_object_metadata,
        write_self_confirming(call!(SET_OBJECT_METADATA, request.repository));
    delete_objects(request: wire::DeleteObjects) -> Vec<bool> = operation::objects::delete_objects,
        write_self_confirming(call!(DELETE_OBJECTS, request.repository));
    delete_prefix(request: wire::DeletePrefix) -> bool = operation::objects::delete_prefix,
        write_self_confirming(call!(DELETE_PREFIX, request.repository));
    move_object(request: wire::MoveObject) -> () = operation::objects::move_object,
        write_self_confirming(call!(MOVE_OBJECT, request.repository));
    move_directory(request: wire::MoveDirectory) -> () = operation::objects::move_directory,
        write_self_confirming(call!(MOVE_DIRECTORY, request.repository));
    apply(request: wire::Apply) -> Vec<wire::ApplyResult> = operation::objects::apply,
        write_self_confirming(call!(APPLY, request.repository()));

    create_branch(request: wire::CreateBranch) -> wire::Branch = operation::references::create_branch;
    get_branch(request: wire::GetBranch) -> wire::Branch = operation::references::get_branch,
        read(call!(GET_BRANCH, request.repository));
    list_branches(request: wire::ListBranches) -> wire::Page<wire::Branch> = operation::references::list_branches,
        read(call!(LIST_BRANCHES, request.repository));
    delete_branch(request: wire::DeleteBranch) -> Option<CommitId> = operation::references::delete_branch,
        write_self_confirming(call!(DELETE_BRANCH, request.repository).revocable());
    reset_branch(request: wire::ResetBranch) -> wire::Branch = operation::references::reset_branch,
        write_self_confirming(call!(RESET_BRANCH, request.repository));
    reset_paths(request: ResetPaths) -> () = operation::references::reset_paths,
        write_self_confirming(call!(RESET_BRANCH, request.repository));
    hard_reset_branch(request: wire::HardResetBranch) -> wire::Branch = operation::references::hard_reset_branch,
        write_self_confirming(call!(HARD_RESET_BRANCH, request.repository).revocable().about(format!("to '{}'", request.reference)));
    create_tag(request: wire::CreateTag) -> wire::Tag = operation::references::create_tag,
        write_self_confirming(call!(CREATE_TAG, request.repository).revocable().about(format!("at '{}'", request.reference)));
    get_tag(request: wire::GetTag) -> wire::Tag = operation::references::get_tag,
        read(call!(GET_TAG, request.repository));
    list_tags(request: wire::ListTags) -> wire::Page<wire::Tag> = operation::references::list_tags,
        read(call!(LIST_TAGS, request.repository));
    delete_tag(request: wire::DeleteTag) -> Option<CommitId> = operation::references::delete_tag,
        write_self_confirming(call!(DELETE_TAG, request.repository).revocable());
    resolve_ref(request: wire::ResolveRef) -> wire::ResolvedRef = operation::references::resolve_ref,
        read(call!(RESOLVE_REF, request.repository));
    find_merge_base(request: wire::FindMergeBase) -> wire::MergeBase = operation::references::find_merge_base,
        read(call!(FIND_MERGE_BASE, request.repository));

    create_repository(request: wire::CreateRepository) -> wire::Repository = operation::repositories::create_repository;
    get_repository(request: wire::GetRepository) -> wire::Repository = operation::repositories::get_repository,
        read(call!(GET_REPOSITORY, request.repository));
    list_repositories(request: wire::ListRepositories) -> wire::Page<wire::Repository> = operation::repositories::list_repositories,
        read(call!(LIST_REPOSITORIES));
    delete_repository(request: wire::DeleteRepository) -> () = operation::repositories::delete_repository,
        write(call!(DELETE_REPOSITORY, request.repository));

    search(request: wire::Search) -> wire::SearchResults = operation::search::search,
        read(call!(SEARCH, request.repository).scan().cpu_bound());

    get_server_info(request: GetServerInfo) -> wire::ServerInfo = operation::server::get_server_info,
        read(call!(GET_SERVER_INFO));
    who_am_i(request: WhoAmI) -> wire::Identity = operation::server::who_am_i;

    set_read_only(request: wire::SetReadOnly) -> wire::Repository = operation::settings::set_read_only,
        write(call!(SET_READ_ONLY, request.repository).about(if request.read_only { "read-only" } else { "writable" }.to_owned()));
    upgrade_repository(request: wire::UpgradeRepository) -> wire::Repository = operation::settings::upgrade_repository,
        write(call!(UPGRADE_REPOSITORY, request.repository));
    set_default_branch(request: wire::SetDefaultBranch) -> wire::Repository = operation::settings::set_default_branch,
        write(call!(SET_DEFAULT_BRANCH, request.repository).about(format!("default branch '{}'", request.branch)));
    get_repository_metadata(request: wire::GetRepositoryMetadata) -> wire::RepositoryMetadata = operation::settings::get_repository_metadata,
        read(call!(GET_REPOSITORY_METADATA, request.repository));
    update_repository_metadata(request: wire::UpdateRepositoryMetadata) -> wire::RepositoryMetadata = operation::settings::update_repository_metadata,
        write(call!(UPDATE_REPOSITORY_METADATA, request.repository).about(json!({"set": request.set, "remove": request.remove}).to_string()));
    swap_repository_metadata(request: wire::SwapRepositoryMetadata) -> wire::RepositoryMetadata = operation::settings::swap_repository_metadata,
        write(call!(SWAP_REPOSITORY_METADATA, request.repository).about(json!({"set": request.set, "remove": request.remove}).to_string()));
    get_branch_protection(request: wire::GetBranchProtection) -> wire::BranchProtection = operation::settings::get_branch_protection,
        read(call!(GET_BRANCH_PROTECTION, request.repository));
    set_branch_protection(request: wire::SetBranchProtection) -> wire::BranchProtection = operation::settings::set_branch_protection,
        write(call!(SET_BRANCH_PROTECTION, request.repository).about(json!({"patterns": request.patterns}).to_string()));
    get_retention(request: wire::GetRetention) -> wire::Retention = operation::settings::get_retention,
        read(call!(GET_RETENTION, request.repository));
    set_retention(request: wire::SetRetention) -> wire::Retention = operation::settings::set_retention,
        write(call!(SET_RETENTION, request.repository).about(described_retention(&request.retention)));
    delete_retention(request: wire::DeleteRetention) -> () = operation::settings::delete_retention,
        write(call!(DELETE_RETENTION, request.repository));
    swap_retention(request: wire::SwapRetention) -> () = operation::settings::swap_retention;
    get_options(request: wire::GetOptions) -> braid_types::RepositoryOptions = operation::settings::get_options,
        read(call!(GET_OPTIONS, request.repository));
    update_options(request: wire::UpdateOptions) -> braid_types::RepositoryOptions = operation::settings::update_options,
        write(call!(UPDATE_OPTIONS, request.repository).about(described_options(request.options)));

    list_reflog(request: wire::ListReflog) -> wire::Page<wire::ReflogEntry> = operation::undo::list_reflog,
        read(call!(LIST_REFLOG, request.repository).scan());
    restore_branch(request: wire::RestoreBranch) -> wire::Branch = operation::undo::restore_branch,
        write(call!(RESTORE_BRANCH, request.repository).revocable());
    rollback(request: wire::Rollback) -> wire::CommitInfo = operation::undo::rollback,
        write(call!(ROLLBACK, request.repository).revocable().about(format!("to '{}'", request.reference)));

    link_dated_upload(request: LinkDatedUpload) -> wire::Object = uploads::dated::link_dated_upload,
        write_self_confirming(call!(LINK_UPLOAD, request.upload.repository));

    create_direct_upload(request: wire::CreateUpload) -> wire::Upload = uploads::direct::create_direct_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    find_intent(request: FindIntent) -> Option<String> = uploads::direct::find_intent,
        read(call!("grpc.object.find_intent", request.repository));

    begin_upload(request: BeginUpload) -> PendingUpload = uploads::handlers::begin_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    create_upload(request: wire::CreateUpload) -> wire::Upload = uploads::handlers::create_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    create_uploads(request: wire::CreateUploads) -> Vec<wire::Upload> = uploads::handlers::create_uploads,
        read(call!(CREATE_UPLOADS, request.repository));
    link_upload(request: wire::LinkUpload) -> wire::Object = uploads::handlers::link_upload,
        write_self_confirming(call!(LINK_UPLOAD, request.repository));
    link_uploads(request: wire::LinkUploads) -> Vec<wire::Object> = uploads::handlers::link_uploads,
        write_self_confirming(call!(LINK_UPLOADS, request.repository));
    link_each(request: LinkEach) -> Vec<wire::LinkAnswer> = uploads::handlers::link_each,
        change(call!(LINK_EACH));
    link_object(request: wire::LinkObject) -> wire::Object = uploads::handlers::link_object;

    create_multipart_upload_with_checksums(request: WithChecksums<wire::CreateMultipartUpload>) -> wire::MultipartUpload = uploads::multipart::handlers::create_multipart_upload_with_checksums,
        read(call!(CREATE_MULTIPART_UPLOAD, request.0.repository));
    open_multipart_upload(request: wire::UploadAddress) -> OpenMultipartUpload = uploads::multipart::handlers::open_multipart_upload,
        read(call!(GET_MULTIPART_UPLOAD, request.repository));
    put_part_checksums(request: WithChecksums<UploadedPart>) -> () = uploads::multipart::handlers::put_part_checksums,
        read(call!("grpc.multipart.put_part_checksums", request.0.upload.repository));
    get_part_checksums(request: UploadedParts) -> (Bytes, Vec<Bytes>) = uploads::multipart::handlers::get_part_checksums,
        read(call!("grpc.multipart.part_checksums", request.upload.repository));
    complete_multipart_upload_with_checksums(request: WithChecksums<wire::CompleteMultipartUpload>) -> wire::Object = uploads::multipart::handlers::complete_multipart_upload_with_checksums,
        write_self_confirming(call!(COMPLETE_MULTIPART_UPLOAD, request.0.upload.repository));
    create_multipart_upload(request: wire::CreateMultipartUpload) -> wire::MultipartUpload = uploads::multipart::handlers::create_multipart_upload;
    get_multipart_upload(request: wire::GetMultipartUpload) -> wire::MultipartUpload = uploads::multipart::handlers::get_multipart_upload,
        read(call!(GET_MULTIPART_UPLOAD, request.upload.repository));
    list_multipart_uploads(request: wire::ListMultipartUploads) -> wire::MultipartUploads = uploads::multipart::handlers::list_multipart_uploads,
        read(call!(LIST_MULTIPART_UPLOADS, request.repository));
    presign_parts(request: wire::PresignParts) -> Vec<wire::PartUpload> = uploads::multipart::handlers::presign_parts,
        read(call!(PRESIGN_PARTS, request.upload.repository));
    list_parts(request: wire::ListParts) -> wire::Parts = uploads::multipart::handlers::list_parts,
        read(call!(LIST_PARTS, request.upload.repository));
    complete_multipart_upload(request: wire::CompleteMultipartUpload) -> wire::Object = uploads::multipart::handlers::complete_multipart_upload;
    assemble_multipart_upload(request: wire::AssembleMultipartUpload) -> wire::Link = uploads::multipart::handlers::assemble_multipart_upload,
        read(call!(ASSEMBLE_MULTIPART_UPLOAD, request.upload.repository));
    abort_multipart_upload(request: wire::AbortMultipartUpload) -> () = uploads::multipart::handlers::abort_multipart_upload,
        read(call!(ABORT_MULTIPART_UPLOAD, request.upload.repository));
}
