//! The methods of the contract. Each parses its request, calls the service's method of the same name, and
//! renders the response.

use braid_wire::{proto, rpc};
use tonic::Response;

use super::parse::{download, link_each, parse, search, stat_batch, write};
use super::render::{batches, batches_with_warning, empty, fitted, message, messages, stat_results};
use super::router::{Method, streaming, unary};
use crate::service::Service;

/// Returns the methods of all services.
pub(super) fn methods() -> impl Iterator<Item = Method> {
    let services = [
        repository_service(),
        ref_service(),
        object_service(),
        multipart_service(),
        commit_service(),
        history_service(),
        row_service(),
        search_service(),
        attribute_service(),
        file_system_service(),
        feed_service(),
        gc_service(),
        import_service(),
        pull_request_service(),
        publish_service(),
        server_service(),
        settings_service(),
        check_service(),
        auth_service(),
        access_service(),
        login_services(),
        cluster_service(),
    ];
    services.into_iter().flatten()
}

fn repository_service() -> Vec<Method> {
    use rpc::repository_service::*;
    vec![
        unary(CREATE_REPOSITORY, write, Service::create_repository, message),
        unary(GET_REPOSITORY, parse, Service::get_repository, message),
        unary(LIST_REPOSITORIES, parse, Service::list_repositories, message),
        unary(DELETE_REPOSITORY, write, Service::delete_repository, empty),
        streaming(MEASURE_REPOSITORY_DATA, parse, Service::measure_repository_data, batches),
        streaming(DELETE_REPOSITORY_DATA, write, Service::delete_repository_data, batches),
        streaming(FSCK, parse, Service::fsck, batches),
        streaming(DUMP_REFS, parse, Service::dump_refs, batches),
        streaming(RESTORE_REFS, write, Service::restore_refs, batches_with_warning),
    ]
}

fn ref_service() -> Vec<Method> {
    use rpc::ref_service::*;
    vec![
        unary(CREATE_BRANCH, write, Service::create_branch, message),
        unary(GET_BRANCH, parse, Service::get_branch, message),
        unary(LIST_BRANCHES, parse, Service::list_branches, message),
        unary(DELETE_BRANCH, write, Service::delete_branch, empty),
        unary(RESET_BRANCH, write, Service::reset_branch, message),
        unary(HARD_RESET_BRANCH, write, Service::hard_reset_branch, message),
        unary(CREATE_TAG, write, Service::create_tag, message),
        unary(GET_TAG, parse, Service::get_tag, message),
        unary(LIST_TAGS, parse, Service::list_tags, message),
        unary(DELETE_TAG, write, Service::delete_tag, empty),
        unary(RESOLVE_REF, parse, Service::resolve_ref, message),
        unary(FIND_MERGE_BASE, parse, Service::find_merge_base, message),
    ]
}

fn object_service() -> Vec<Method> {
    use rpc::object_service::*;
    vec![
        unary(STAT_OBJECT, parse, Service::stat_object, message),
        unary(STAT_OBJECTS, stat_batch, Service::stat_batch, stat_results),
        unary(LIST_OBJECTS, parse, Service::list_objects, message),
        streaming(STREAM_OBJECTS, parse, Service::stream_objects, messages),
        unary(GET_USAGE, parse, Service::get_usage, message),
        unary(WARM, parse, Service::warm, message),
        streaming(WARM_DATA, parse, Service::warm_data, batches),
        streaming(STREAM_USAGE, parse, Service::stream_usage, batches),
        unary(CREATE_UPLOAD, parse, Service::create_upload, message),
        unary(CREATE_UPLOADS, parse, Service::create_uploads, |caller, uploads| {
            caller.check("uploads", message(caller, uploads)?)
        }),
        unary(LINK_UPLOAD, write, Service::link_upload, message),
        unary(LINK_UPLOADS, write, Service::link_uploads, fitted),
        unary(LINK_EACH, link_each, Service::link_each, fitted),
        unary(LINK_OBJECT, write, Service::link_object, message),
        unary(GET_DOWNLOAD_URL, download, Service::get_download_url_with_origin, message),
        streaming(STREAM_DOWNLOADS, parse, Service::stream_downloads, batches),
        unary(DELETE_OBJECT, write, Service::delete_object, |_, existed| {
            Ok(Response::new(proto::DeleteObjectResponse { existed }))
        }),
        unary(COPY_OBJECT, write, Service::copy_object, message),
        unary(SET_OBJECT_METADATA, write, Service::set_object_metadata, message),
        unary(DELETE_OBJECTS, write, Service::delete_objects, message),
        unary(DELETE_PREFIX, write, Service::delete_prefix, |_, existed| {
            Ok(Response::new(proto::DeletePrefixResponse { existed }))
        }),
        unary(MOVE_OBJECT, write, Service::move_object, empty),
        unary(MOVE_DIRECTORY, write, Service::move_directory, empty),
        unary(APPLY, write, Service::apply, fitted),
    ]
}

fn multipart_service() -> Vec<Method> {
    use rpc::multipart_service::*;
    vec![
        unary(CREATE_MULTIPART_UPLOAD, parse, Service::create_multipart_upload, message),
        unary(GET_MULTIPART_UPLOAD, parse, Service::get_multipart_upload, message),
        unary(LIST_MULTIPART_UPLOADS, parse, Service::list_multipart_uploads, message),
        unary(PRESIGN_PARTS, parse, Service::presign_parts, |caller, parts| {
            caller.check("parts", message(caller, parts)?)
        }),
        unary(LIST_PARTS, parse, Service::list_parts, message),
        unary(COMPLETE_MULTIPART_UPLOAD, write, Service::complete_multipart_upload, message),
        unary(ASSEMBLE_MULTIPART_UPLOAD, parse, Service::assemble_multipart_upload, message),
        unary(ABORT_MULTIPART_UPLOAD, parse, Service::abort_multipart_upload, empty),
    ]
}

fn commit_service() -> Vec<Method> {
    use rpc::commit_service::*;
    vec![
        unary(COMMIT, write, Service::commit, message),
        unary(COMMIT_PATHS, write, Service::commit_paths, message),
        unary(COMMIT_TREE, write, Service::commit_tree, message),
        unary(GET_COMMIT_JOB, parse, Service::get_commit_job, |_, job| {
            Ok(Response::new(proto::GetCommitJobResponse { job: job.map(Into::into) }))
        }),
        unary(CANCEL_COMMIT_JOB, parse, Service::cancel_commit_job, |_, cancelled| {
            Ok(Response::new(proto::CancelCommitJobResponse { cancelled }))
        }),
        unary(GET_COMMIT, parse, Service::get_commit, message),
        unary(GET_DURABILITY, parse, Service::get_durability, |_, durable| {
            Ok(Response::new(proto::Durability { durable }))
        }),
        streaming(LOG, parse, Service::log, batches),
        streaming(DIFF, parse, Service::diff, batches),
        unary(LIST_DIFF, parse, Service::list_diff, message),
        streaming(DIFF_BRANCH, parse, Service::diff_branch, batches),
        unary(MERGE, write, Service::merge, message),
        streaming(LIST_MERGE_CONFLICTS, parse, Service::list_merge_conflicts, batches),
        streaming(LIST_CONFLICTS, parse, Service::list_conflicts, batches),
        unary(REVERT, write, Service::revert, message),
        unary(CHERRY_PICK, write, Service::cherry_pick, message),
        unary(COMMIT_SET, write, Service::commit_set, fitted),
    ]
}

fn history_service() -> Vec<Method> {
    use rpc::history_service::*;
    vec![
        streaming(BLAME, parse, Service::blame, batches),
        streaming(LIST_COMMITS_CONTAINING, parse, Service::list_commits_containing, batches),
        streaming(PACK, parse, Service::pack, batches),
    ]
}

fn row_service() -> Vec<Method> {
    vec![streaming(rpc::row_service::DIFF_ROWS, parse, Service::diff_rows, batches)]
}

fn search_service() -> Vec<Method> {
    use rpc::search_service::*;
    vec![unary(SEARCH, search, Service::search, message)]
}

fn file_system_service() -> Vec<Method> {
    use rpc::file_system_service::*;
    vec![
        unary(GET_FILE_STATUS, parse, Service::get_file_status, message),
        streaming(LIST_DIRECTORY, parse, Service::list_directory, batches),
        unary(COUNT_FILES, parse, Service::count_files, message),
        unary(CREATE_FILE, write, Service::create_file, message),
        unary(MAKE_DIRECTORY, write, Service::make_directory, empty),
        unary(APPLY_FILES, write, Service::apply_files, fitted),
        unary(PREPARE_APPEND, parse, Service::prepare_append, message),
        unary(PRESIGN_FILE, parse, Service::presign_file, message),
        unary(RENAME_PATH, write, Service::rename_path, empty),
        unary(DELETE_PATH, write, Service::delete_path, |_, existed| {
            Ok(Response::new(proto::DeletePathResponse { existed }))
        }),
    ]
}

fn attribute_service() -> Vec<Method> {
    use rpc::attribute_service::*;
    vec![
        unary(APPLY_WITH_ATTRIBUTES, write, Service::apply_with_attributes, fitted),
        unary(GET_REF_ATTRIBUTES, parse, Service::get_ref_attributes, message),
        unary(EDIT_REF_ATTRIBUTES, write, Service::edit_ref_attributes, message),
    ]
}

fn feed_service() -> Vec<Method> {
    use rpc::feed_service::*;
    vec![
        streaming(WATCH, parse, Service::watch, batches),
        unary(SET_CONSUMER, write, Service::set_consumer, empty),
        unary(DELETE_CONSUMER, write, Service::delete_consumer, empty),
        streaming(LIST_CONSUMERS, parse, Service::list_consumers, batches),
        unary(CREATE_WEBHOOK, write, Service::create_webhook, message),
        unary(GET_WEBHOOK_SECRET, parse, Service::get_webhook_secret, message),
        unary(DELETE_WEBHOOK, write, Service::delete_webhook, empty),
        streaming(LIST_WEBHOOKS, parse, Service::list_webhooks, batches),
        streaming(READ_DEAD_LETTERS, parse, Service::read_dead_letters, batches),
    ]
}

fn gc_service() -> Vec<Method> {
    use rpc::gc_service::*;
    vec![
        streaming(PLAN_GC, parse, Service::plan_gc, batches),
        unary(START_GC, write, Service::start_gc, message),
        unary(GET_GC_STATUS, parse, Service::get_gc_status, message),
        unary(PAUSE_GC, write, Service::pause_gc, message),
        unary(UNDO_GC, parse, Service::undo_gc, message),
        unary(EXPORT_GC_ROOTS, parse, Service::export_gc_roots, message),
    ]
}

fn import_service() -> Vec<Method> {
    use rpc::import_service::*;
    vec![
        unary(START_IMPORT, write, Service::start_import, message),
        unary(GET_IMPORT, parse, Service::get_import, message),
        unary(LIST_IMPORTS, parse, Service::list_imports, message),
        unary(CANCEL_IMPORT, write, Service::cancel_import, message),
    ]
}

fn pull_request_service() -> Vec<Method> {
    use rpc::pull_request_service::*;
    vec![
        unary(CREATE_PULL_REQUEST, write, Service::create_pull_request, message),
        unary(GET_PULL_REQUEST, parse, Service::get_pull_request, message),
        unary(LIST_PULL_REQUESTS, parse, Service::list_pull_requests, message),
        unary(UPDATE_PULL_REQUEST, write, Service::update_pull_request, message),
        unary(MERGE_PULL_REQUEST, write, Service::merge_pull_request, message),
        unary(LIST_PULL_REQUEST_COMMITS, parse, Service::list_pull_request_commits, message),
        unary(LIST_PULL_REQUEST_CHECKS, parse, Service::list_pull_request_checks, message),
        unary(ADD_COMMENT, write, Service::add_comment, message),
        unary(LIST_COMMENTS, parse, Service::list_comments, message),
        unary(DELETE_COMMENT, write, Service::delete_comment, empty),
    ]
}

fn server_service() -> Vec<Method> {
    use rpc::server_service::*;
    vec![
        unary(GET_SERVER_INFO, parse, Service::get_server_info, message),
        unary(WHO_AM_I, parse, Service::who_am_i, message),
    ]
}

fn settings_service() -> Vec<Method> {
    use rpc::settings_service::*;
    vec![
        unary(UPGRADE_REPOSITORY, write, Service::upgrade_repository, message),
        unary(SET_READ_ONLY, write, Service::set_read_only, message),
        unary(SET_DEFAULT_BRANCH, write, Service::set_default_branch, message),
        unary(GET_REPOSITORY_METADATA, parse, Service::get_repository_metadata, message),
        unary(UPDATE_REPOSITORY_METADATA, write, Service::update_repository_metadata, message),
        unary(GET_BRANCH_PROTECTION, parse, Service::get_branch_protection, message),
        unary(SET_BRANCH_PROTECTION, write, Service::set_branch_protection, message),
        unary(GET_RETENTION, parse, Service::get_retention, message),
        unary(SET_RETENTION, write, Service::set_retention, message),
        unary(DELETE_RETENTION, write, Service::delete_retention, empty),
        unary(GET_OPTIONS, parse, Service::get_options, message),
        unary(UPDATE_OPTIONS, write, Service::update_options, message),
    ]
}

fn auth_service() -> Vec<Method> {
    use rpc::auth_service::*;
    vec![
        unary(CREATE_USER, parse, Service::create_user, message),
        unary(GET_USER, parse, Service::get_user, message),
        unary(LIST_USERS, parse, Service::list_user_infos, message),
        unary(SUSPEND_USER, parse, Service::suspend_user, empty),
        unary(RESUME_USER, parse, Service::resume_user, empty),
        unary(LIST_UNRESTRICTED_USERS, parse, Service::list_unrestricted_users, message),
        unary(REQUIRE_ROLES, parse, Service::require_roles, message),
        unary(DELETE_USER, parse, Service::delete_user, empty),
        unary(CREATE_ACCESS_KEY, parse, Service::create_access_key, message),
        unary(CREATE_EXPIRING_ACCESS_KEY, parse, Service::create_expiring_access_key, message),
        unary(GET_ACCESS_KEY, parse, Service::get_access_key, message),
        unary(LIST_ACCESS_KEYS, parse, Service::list_access_keys, message),
        unary(DELETE_ACCESS_KEY, parse, Service::delete_access_key, empty),
    ]
}

fn access_service() -> Vec<Method> {
    use rpc::access_service::*;
    vec![
        unary(CREATE_USER_WITH_GRANTS, parse, Service::create_user_with_grants, message),
        unary(CREATE_GROUP, parse, Service::create_group, message),
        unary(GET_GROUP, parse, Service::get_group, message),
        unary(LIST_GROUPS, parse, Service::list_groups, message),
        unary(DELETE_GROUP, parse, Service::delete_group, empty),
        unary(ADD_GROUP_MEMBER, parse, Service::add_group_member, empty),
        unary(REMOVE_GROUP_MEMBER, parse, Service::remove_group_member, empty),
        unary(LIST_GROUP_MEMBERS, parse, Service::list_group_members, message),
        unary(BIND_GROUP, parse, Service::bind_group, empty),
        unary(UNBIND_GROUP, parse, Service::unbind_group, empty),
        unary(LIST_GROUP_BINDINGS, parse, Service::list_group_bindings, message),
        unary(UNBIND_USER, parse, Service::unbind_user, empty),
        unary(REBIND_USER, parse, Service::rebind_user, empty),
        unary(CREATE_POLICY, parse, Service::create_policy, message),
        unary(UPDATE_POLICY, parse, Service::update_policy, message),
        unary(GET_POLICY, parse, Service::get_policy, message),
        unary(LIST_POLICIES, parse, Service::list_policies, message),
        unary(DELETE_POLICY, parse, Service::delete_policy, empty),
        unary(ATTACH_POLICY, parse, Service::attach_policy, empty),
        unary(DETACH_POLICY, parse, Service::detach_policy, empty),
        unary(ADD_GRANT, parse, Service::add_grant, empty),
        unary(REMOVE_GRANT, parse, Service::remove_grant, empty),
        streaming(LIST_GRANTS, parse, Service::list_grants, batches),
        streaming(LIST_REPOSITORY_GRANTS, parse, Service::list_repository_grants, batches),
        unary(GET_ACCESS, parse, Service::get_access, message),
        unary(CHECK_ACCESS, parse, Service::check_access, message),
        streaming(rpc::audit_service::READ_AUDIT, parse, Service::read_audit, batches),
        unary(rpc::backup_service::START_BACKUP, parse, Service::start_backup, message),
        unary(rpc::backup_service::LIST_BACKUPS, parse, Service::list_backups, message),
        unary(rpc::backup_service::DELETE_BACKUP, parse, Service::delete_backup, empty),
        unary(rpc::backup_service::TAKE_OVER, parse, Service::take_over, message),
    ]
}

fn publish_service() -> Vec<Method> {
    use rpc::publish_service::*;
    vec![
        unary(PUBLISH, write, Service::publish, message),
        unary(PUBLISH_SET, write, Service::publish_set, message),
        unary(PREVIEW, parse, Service::preview, message),
        unary(COMPARE_REFS, parse, Service::compare_refs, message),
        unary(GET_CHANGES_DIGEST, parse, Service::get_changes_digest, message),
    ]
}

fn check_service() -> Vec<Method> {
    use rpc::check_service::*;
    vec![
        unary(GET_CHECKS, parse, Service::get_checks, message),
        unary(SET_CHECKS, write, Service::set_checks, message),
        unary(LIST_CHECK_RUNS, parse, Service::list_check_runs, message),
        unary(GET_CHECK_RUN, parse, Service::get_check_run, message),
        unary(TRY_CHECKS, parse, Service::try_checks, message),
        unary(APPROVE_PULL_REQUEST, write, Service::approve_pull_request, message),
        unary(LIST_APPROVALS, parse, Service::list_approvals, message),
        unary(REPORT_STATUS, write, Service::report_status, message),
        unary(LIST_STATUSES, parse, Service::list_statuses, message),
    ]
}

fn login_services() -> Vec<Method> {
    use rpc::login_service::*;
    vec![
        unary(EXCHANGE_TOKEN, parse, Service::exchange_token, message),
        unary(START_DEVICE_LOGIN, parse, Service::start_device_login, message),
        unary(POLL_DEVICE_LOGIN, parse, Service::poll_device_login, message),
        unary(SIGN_OUT, parse, Service::sign_out, |_, ended| {
            Ok(Response::new(proto::SignOutResponse { ended }))
        }),
        unary(rpc::token_service::CREATE_TOKEN, parse, Service::create_token, message),
        unary(rpc::token_service::LIST_TOKENS, parse, Service::list_tokens, message),
        unary(rpc::token_service::REVOKE_TOKEN, parse, Service::revoke_token, empty),
        unary(rpc::token_service::REVOKE_ALL_TOKENS, parse, Service::revoke_all_tokens, empty),
    ]
}

fn cluster_service() -> Vec<Method> {
    use rpc::cluster_service::*;
    vec![
        unary(LIST_WORKERS, parse, Service::list_workers, message),
        unary(SET_WORKER_DRAINING, parse, Service::set_worker_draining, empty),
        unary(LIST_COORDINATORS, parse, Service::list_coordinators, message),
        unary(ADD_COORDINATOR, parse, Service::add_coordinator, empty),
        unary(REMOVE_COORDINATOR, parse, Service::remove_coordinator, empty),
        unary(TRANSFER_LEADERSHIP, parse, Service::transfer_leadership, empty),
    ]
}
