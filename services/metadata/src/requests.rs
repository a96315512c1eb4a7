//! The table of requests: the handler of each, and how it is run.

use std::collections::{BTreeMap, HashMap};

use braid_preview::Table;
use braid_tables::{Namespace, TableSummary};
use braid_types::{CommitId, PullId};
use braid_wire as wire;
use bytes::Bytes;
use serde_json::json;

use crate::access::bindings::described;
use crate::access::grants::{only_repository, role};
use crate::access::groups::statements;
use crate::access::login::{BrowserLogin, BrowserRedirect};
use crate::access::own_loss::{OwnLoss, RightsChange};
use crate::call::call;
use crate::call::stream::{Batches, Messages};
use crate::call::table::requests;
use crate::data::{ObjectData, OpenMultipartUpload, PendingUpload, TreeFile};
use crate::features::pulls::branches::ListOpenPulls;
use crate::features::pulls::of_runs::ListPullsOfRuns;
use crate::features::rows::ReadRows;
use crate::features::secrets::about_secret;
use crate::features::tables::TableObject;
use crate::features::tables::requests::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    LoadedTable, OpenTableFile, RenameTable, WriteNamespace,
};
use crate::operation::data::ListedDownload;
use crate::operation::lookups::{StatBatch, StatResults};
use crate::operation::objects::LINK_UPLOAD;
use crate::operation::settings::{described_options, described_retention};
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::file_requests::{EditFile, FileAddress, ReadVersion, ReopenFile, WriteFile};
use crate::service::requests::{
    BeginUpload, CopyData, FindIntent, FinishBrowserLogin, GetOwnUser, GetPolicyHolders, GetServerInfo,
    LinkDatedUpload, LinkEach, ListBackups, ListCoordinators, ListDownloads, ListGrants, ListWorkers, LogIn,
    PolicyHolders, ReadTreeFile, ResetPaths, StartBackup, StartBrowserLogin, TakeOver, UploadedPart,
    UploadedParts, WhoAmI, WithChecksums,
};

requests! {
    impl Service;

    bind_group(request: wire::BindGroup) -> () = crate::access::bindings::bind_group,
        manage(call!(BIND_GROUP).about(described(&request.binding)));
    unbind_group(request: wire::UnbindGroup) -> () = crate::access::bindings::unbind_group,
        manage(call!(UNBIND_GROUP).about(described(&request.binding)));
    list_group_bindings(request: wire::ListGroupBindings) -> wire::GroupBindings = crate::access::bindings::list_group_bindings,
        manage(call!(LIST_GROUP_BINDINGS));
    unbind_user(request: wire::UnbindUser) -> () = crate::access::bindings::unbind_user,
        manage(call!(UNBIND_USER));
    rebind_user(request: wire::RebindUser) -> () = crate::access::bindings::rebind_user;

    create_user_with_grants(request: wire::CreateUserWithGrants) -> wire::User = crate::access::grants::create_user_with_grants,
        manage(call!(CREATE_USER_WITH_GRANTS).about(request.grants.iter().map(role).collect::<Vec<_>>().join("; ")).concerning(only_repository(&request.grants)));
    add_grant(request: wire::AddGrant) -> () = crate::access::grants::add_grant;
    remove_grant(request: wire::RemoveGrant) -> () = crate::access::grants::remove_grant;
    list_grants(request: ListGrants) -> Batches<wire::SubjectGrant> = crate::access::grants::list_grants;
    list_repository_grants(request: wire::ListRepositoryGrants) -> Batches<wire::SubjectGrant> = crate::access::grants::list_repository_grants;

    create_group(request: wire::CreateGroup) -> wire::Group = crate::access::groups::create_group,
        manage(call!(CREATE_GROUP));
    get_group(request: wire::GetGroup) -> wire::Group = crate::access::groups::get_group,
        manage(call!(GET_GROUP));
    list_groups(request: wire::ListGroups) -> wire::Groups = crate::access::groups::list_groups,
        manage(call!(LIST_GROUPS));
    delete_group(request: wire::DeleteGroup) -> () = crate::access::groups::delete_group,
        manage(call!(DELETE_GROUP));
    add_group_member(request: wire::AddGroupMember) -> () = crate::access::groups::add_group_member,
        manage(call!(ADD_GROUP_MEMBER).about(format!("user '{}'", request.user)));
    remove_group_member(request: wire::RemoveGroupMember) -> () = crate::access::groups::remove_group_member,
        manage(call!(REMOVE_GROUP_MEMBER).about(format!("user '{}'", request.user)));
    list_group_members(request: wire::ListGroupMembers) -> wire::Users = crate::access::groups::list_group_members,
        manage(call!(LIST_GROUP_MEMBERS));
    create_policy(request: wire::CreatePolicy) -> wire::Policy = crate::access::groups::create_policy,
        manage(call!(CREATE_POLICY).about(statements(&request.document)));
    update_policy(request: wire::UpdatePolicy) -> wire::Policy = crate::access::groups::update_policy,
        manage(call!(UPDATE_POLICY).about(statements(&request.document)));
    get_policy(request: wire::GetPolicy) -> wire::Policy = crate::access::groups::get_policy,
        manage(call!(GET_POLICY));
    get_policy_holders(request: GetPolicyHolders) -> PolicyHolders = crate::access::groups::get_policy_holders,
        manage(call!(GET_POLICY));
    list_policies(request: wire::ListPolicies) -> wire::Policies = crate::access::groups::list_policies,
        manage(call!(LIST_POLICIES));
    delete_policy(request: wire::DeletePolicy) -> () = crate::access::groups::delete_policy,
        manage(call!(DELETE_POLICY));
    attach_policy(request: wire::AttachPolicy) -> () = crate::access::groups::attach_policy,
        manage(call!(ATTACH_POLICY).about(format!("policy '{}'", request.policy)));
    detach_policy(request: wire::DetachPolicy) -> () = crate::access::groups::detach_policy,
        manage(call!(DETACH_POLICY).about(format!("policy '{}'", request.policy)));
    get_access(request: wire::GetAccess) -> wire::Access = crate::access::groups::get_access,
        manage(call!(GET_ACCESS));
    check_access(request: wire::CheckAccess) -> wire::AccessDecision = crate::access::groups::check_access,
        manage(call!(CHECK_ACCESS));

    log_in(request: LogIn) -> wire::Login = crate::access::login::log_in;
    exchange_token(request: wire::ExchangeToken) -> wire::Login = crate::access::login::exchange_token;
    start_device_login(request: wire::StartDeviceLogin) -> wire::DeviceLogin = crate::access::login::start_device_login;
    poll_device_login(request: wire::PollDeviceLogin) -> wire::DeviceLoginState = crate::access::login::poll_device_login;
    start_browser_login(request: StartBrowserLogin) -> BrowserRedirect = crate::access::login::start_browser_login;
    finish_browser_login(request: FinishBrowserLogin) -> BrowserLogin = crate::access::login::finish_browser_login;
    sign_out(request: wire::SignOut) -> bool = crate::access::login::sign_out;

    foresee_own_loss(request: RightsChange) -> Option<OwnLoss> = crate::access::own_loss::foresee_own_loss;

    create_token(request: wire::CreateToken) -> wire::TemporaryCredentials = crate::access::tokens::create_token;
    list_tokens(request: wire::ListTokens) -> wire::TokenInfos = crate::access::tokens::list_tokens;
    revoke_token(request: wire::RevokeToken) -> () = crate::access::tokens::revoke_token;
    revoke_all_tokens(request: wire::RevokeAllTokens) -> () = crate::access::tokens::revoke_all_tokens;

    create_user(request: wire::CreateUser) -> wire::User = crate::access::users::create_user,
        manage(call!(CREATE_USER));
    get_user(request: wire::GetUser) -> wire::User = crate::access::users::get_user,
        manage(call!(GET_USER));
    get_own_user(request: GetOwnUser) -> wire::User = crate::access::users::get_own_user,
        read(call!(GET_USER));
    list_users(request: wire::ListUsers) -> wire::Users = crate::access::users::list_users,
        manage(call!(LIST_USERS));
    suspend_user(request: wire::SuspendUser) -> () = crate::access::users::suspend_user,
        manage(call!(SUSPEND_USER));
    resume_user(request: wire::ResumeUser) -> () = crate::access::users::resume_user,
        manage(call!(RESUME_USER));
    delete_user(request: wire::DeleteUser) -> () = crate::access::users::delete_user,
        manage(call!(DELETE_USER));
    create_access_key(request: wire::CreateAccessKey) -> wire::NewAccessKey = crate::access::users::create_access_key;
    create_expiring_access_key(request: wire::CreateExpiringAccessKey) -> wire::NewAccessKey = crate::access::users::create_expiring_access_key;
    get_access_key(request: wire::GetAccessKey) -> wire::AccessKey = crate::access::users::get_access_key,
        manage(call!(GET_ACCESS_KEY));
    list_access_keys(request: wire::ListAccessKeys) -> wire::AccessKeys = crate::access::users::list_access_keys,
        manage(call!(LIST_ACCESS_KEYS));
    delete_access_key(request: wire::DeleteAccessKey) -> () = crate::access::users::delete_access_key;

    read_audit(request: wire::ReadAudit) -> Batches<wire::AuditRecord> = crate::features::audit::read_audit,
        stream(call!(READ_AUDIT).scan());

    verify_audit(request: wire::VerifyAudit) -> Batches<wire::AuditReport> = crate::features::audit::verification::verify_audit,
        stream(call!(VERIFY_AUDIT).scan().cpu_bound());

    start_backup(request: StartBackup) -> wire::Backup = crate::features::backups::start_backup,
        change(call!(START_BACKUP));
    list_backups(request: ListBackups) -> wire::Backups = crate::features::backups::list_backups,
        read(call!(LIST_BACKUPS));
    delete_backup(request: wire::DeleteBackup) -> () = crate::features::backups::delete_backup,
        change(call!(DELETE_BACKUP).about(format!("backup '{}'", request.name)));
    take_over(request: TakeOver) -> wire::TakeOverReport = crate::features::backups::take_over,
        change(call!(TAKE_OVER));

    get_checks(request: wire::GetChecks) -> wire::Checks = crate::features::checks::service::get_checks,
        read(call!(GET_CHECKS, request.repository));
    set_checks(request: wire::SetChecks) -> wire::Checks = crate::features::checks::service::set_checks;
    list_check_runs(request: wire::ListCheckRuns) -> wire::Page<wire::CheckRun> = crate::features::checks::service::list_check_runs,
        read(call!(LIST_CHECK_RUNS, request.repository));
    get_check_run(request: wire::GetCheckRun) -> wire::CheckRun = crate::features::checks::service::get_check_run,
        read(call!(GET_CHECK_RUN, request.repository));
    try_checks(request: wire::TryChecks) -> wire::CheckRun = crate::features::checks::service::try_checks,
        read(call!(TRY_CHECKS, request.repository).unrepeated());

    list_workers(request: ListWorkers) -> wire::ClusterWorkers = crate::features::cluster::list_workers,
        read(call!(LIST_WORKERS));
    set_worker_draining(request: wire::SetWorkerDraining) -> () = crate::features::cluster::set_worker_draining;
    list_coordinators(request: ListCoordinators) -> wire::ClusterCoordinators = crate::features::cluster::list_coordinators,
        read(call!(LIST_COORDINATORS));
    add_coordinator(request: wire::AddCoordinator) -> () = crate::features::cluster::add_coordinator,
        change(call!(ADD_COORDINATOR));
    remove_coordinator(request: wire::RemoveCoordinator) -> () = crate::features::cluster::remove_coordinator,
        change(call!(REMOVE_COORDINATOR));
    transfer_leadership(request: wire::TransferLeadership) -> () = crate::features::cluster::transfer_leadership,
        change(call!(TRANSFER_LEADERSHIP));

    warm_data(request: wire::WarmData) -> Batches<wire::WarmDataProgress> = crate::features::data_cache::warm_data,
        stream(call!(WARM_DATA, request.repository));

    plan_erasure(request: wire::PlanErasure) -> Batches<wire::ErasureReport> = crate::features::erasure::requests::plan_erasure;
    start_erasure(request: wire::StartErasure) -> Batches<wire::ErasureReport> = crate::features::erasure::requests::start_erasure;
    approve_erasure(request: wire::ApproveErasure) -> Batches<wire::ErasureReport> = crate::features::erasure::requests::approve_erasure;
    read_erasure(request: wire::ReadErasure) -> Batches<wire::ErasureReport> = crate::features::erasure::requests::read_erasure;
    verify_erasure(request: wire::VerifyErasure) -> Batches<wire::ErasureReport> = crate::features::erasure::requests::verify_erasure;
    get_erasure(request: wire::GetErasure) -> wire::Erasure = crate::features::erasure::requests::get_erasure,
        read(call!(GET_ERASURE, request.repository).acknowledging());
    list_erasures(request: wire::ListErasures) -> wire::Page<wire::Erasure> = crate::features::erasure::requests::list_erasures,
        read(call!(LIST_ERASURES, request.repository).scan());
    get_erasure_receipt(request: wire::GetErasureReceipt) -> Batches<wire::ReceiptPart> = crate::features::erasure::requests::get_erasure_receipt,
        stream(call!(GET_ERASURE_RECEIPT, request.repository).acknowledging().cpu_bound());

    get_erasure_rules(request: wire::GetErasureRules) -> wire::ErasureRules = crate::features::erasure::rules::get_erasure_rules,
        read(call!(GET_ERASURE_RULES, request.repository));
    set_erasure_approval(request: wire::SetErasureApproval) -> wire::ErasureRules = crate::features::erasure::rules::set_erasure_approval,
        change(call!(SET_ERASURE_APPROVAL, request.repository).about(if request.needs_approval { "on" } else { "off" }.to_owned()));
    add_legal_hold(request: wire::AddLegalHold) -> wire::ErasureRules = crate::features::erasure::rules::add_legal_hold,
        change(call!(ADD_LEGAL_HOLD, request.repository).at_path(request.path.clone()));
    release_legal_hold(request: wire::ReleaseLegalHold) -> wire::ErasureRules = crate::features::erasure::rules::release_legal_hold,
        change(call!(RELEASE_LEGAL_HOLD, request.repository).at_path(request.path.clone()));

    dump_refs(request: wire::DumpRefs) -> Batches<wire::DumpEvent> = crate::features::exchange::dumps::dump_refs,
        stream(call!(DUMP_REFS, request.repository));
    restore_refs(request: wire::RestoreRefs) -> Batches<wire::RestoreEvent> = crate::features::exchange::dumps::restore_refs;

    start_import(request: wire::StartImport) -> wire::Import = crate::features::exchange::imports::start_import;
    start_prefix_import(request: wire::StartImport) -> wire::Import = crate::features::exchange::imports::start_prefix_import;
    start_inventory_import(request: wire::StartInventoryImport) -> wire::Import = crate::features::exchange::imports::start_inventory_import;
    get_import(request: wire::GetImport) -> wire::Import = crate::features::exchange::imports::get_import,
        read(call!(GET_IMPORT, request.repository).acknowledging());
    list_imports(request: wire::ListImports) -> wire::Page<wire::Import> = crate::features::exchange::imports::list_imports,
        read(call!(LIST_IMPORTS, request.repository));
    cancel_import(request: wire::CancelImport) -> wire::Import = crate::features::exchange::imports::cancel_import,
        write(call!(CANCEL_IMPORT, request.repository));

    watch(request: wire::Watch) -> Batches<wire::Event> = crate::features::feed::watch,
        stream(call!(WATCH, request.repository));
    set_consumer(request: wire::SetConsumer) -> () = crate::features::feed::set_consumer,
        write(call!(SET_CONSUMER, request.repository).about(format!("consumer '{}'", request.name)));
    delete_consumer(request: wire::DeleteConsumer) -> () = crate::features::feed::delete_consumer,
        write(call!(DELETE_CONSUMER, request.repository).about(format!("consumer '{}'", request.name)));
    list_consumers(request: wire::ListConsumers) -> Batches<braid_types::Consumer> = crate::features::feed::list_consumers,
        stream(call!(LIST_CONSUMERS, request.repository));
    create_webhook(request: wire::CreateWebhook) -> wire::WebhookSecret = crate::features::feed::create_webhook,
        write(call!(CREATE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.webhook.name)));
    get_webhook_secret(request: wire::GetWebhookSecret) -> wire::WebhookSecret = crate::features::feed::get_webhook_secret,
        read(call!(GET_WEBHOOK_SECRET, request.repository).about(format!("webhook '{}'", request.name)));
    delete_webhook(request: wire::DeleteWebhook) -> () = crate::features::feed::delete_webhook,
        write(call!(DELETE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.name)));
    list_webhooks(request: wire::ListWebhooks) -> Batches<braid_types::WebhookStatus> = crate::features::feed::list_webhooks,
        stream(call!(LIST_WEBHOOKS, request.repository));
    read_dead_letters(request: wire::ReadDeadLetters) -> Batches<braid_types::DeadLetter> = crate::features::feed::read_dead_letters,
        stream(call!(READ_DEAD_LETTERS, request.repository).about(format!("webhook '{}'", request.name)));

    fsck(request: wire::Fsck) -> Batches<wire::FsckReport> = crate::features::fsck::fsck,
        stream(call!(FSCK, request.repository));

    start_gc(request: wire::StartGc) -> braid_types::GcStatus = crate::features::gc::start_gc,
        write(call!(START_GC, request.repository));
    get_gc_status(request: wire::GetGcStatus) -> braid_types::GcStatus = crate::features::gc::get_gc_status,
        read(call!(GET_GC_STATUS, request.repository).acknowledging());
    pause_gc(request: wire::PauseGc) -> braid_types::GcStatus = crate::features::gc::pause_gc,
        write(call!(PAUSE_GC, request.repository));
    undo_gc(request: wire::UndoGc) -> wire::RestoredCommits = crate::features::gc::undo_gc,
        change(call!(UNDO_GC, request.repository));

    get_branch_expiry(request: wire::GetBranchExpiry) -> wire::BranchExpiry = crate::features::gc::idle_branches::get_branch_expiry,
        read(call!(GET_BRANCH_EXPIRY, request.repository));
    set_branch_expiry(request: wire::SetBranchExpiry) -> wire::BranchExpiry = crate::features::gc::idle_branches::set_branch_expiry;

    plan_gc(request: wire::PlanGc) -> Batches<wire::GcPlan> = crate::features::gc::plan::plan_gc,
        stream(call!(PLAN_GC, request.repository));

    list_jobs(request: wire::ListJobs) -> wire::Page<wire::Job> = crate::features::jobs::list_jobs,
        read(call!(LIST_JOBS).scan());
    get_job(request: wire::GetJob) -> wire::Job = crate::features::jobs::get_job;
    cancel_job(request: wire::CancelJob) -> wire::JobCancellation = crate::features::jobs::cancel_job;

    publish(request: wire::Publish) -> wire::CommitInfo = crate::features::publish::publish;
    publish_set(request: wire::PublishSet) -> Vec<wire::CommitInfo> = crate::features::publish::publish_set;
    preview(request: wire::Preview) -> wire::CommitInfo = crate::features::publish::preview,
        read(call!(PREVIEW, request.repository()));
    compare_refs(request: wire::CompareRefs) -> wire::Comparison = crate::features::publish::compare_refs,
        read(call!(COMPARE_REFS, request.repository).scan());
    get_changes_digest(request: wire::GetChangesDigest) -> wire::ChangesDigest = crate::features::publish::get_changes_digest,
        read(call!(GET_CHANGES_DIGEST, request.repository).scan());

    create_pull_request(request: wire::CreatePullRequest) -> wire::PullRequest = crate::features::pulls::create_pull_request,
        write(call!(CREATE_PULL_REQUEST, request.repository).about(format!("'{}' into '{}'", request.source, request.destination)));
    get_pull_request(request: wire::GetPullRequest) -> wire::PullRequest = crate::features::pulls::get_pull_request,
        read(call!(GET_PULL_REQUEST, request.repository));
    list_pull_requests(request: wire::ListPullRequests) -> wire::Page<wire::PullRequest> = crate::features::pulls::list_pull_requests,
        read(call!(LIST_PULL_REQUESTS, request.repository));
    update_pull_request(request: wire::UpdatePullRequest) -> wire::PullRequest = crate::features::pulls::update_pull_request,
        write(call!(UPDATE_PULL_REQUEST, request.repository).about(format!("pull request {}", request.id)));
    merge_pull_request(request: wire::MergePullRequest) -> wire::PullRequest = crate::features::pulls::merge_pull_request;

    list_open_pulls(request: ListOpenPulls) -> Vec<wire::PullRequest> = crate::features::pulls::branches::list_open_pulls,
        read(call!(LIST_PULL_REQUESTS, request.repository));

    list_pull_request_checks(request: wire::ListPullRequestChecks) -> wire::PullRequestChecks = crate::features::pulls::checks::list_pull_request_checks,
        read(call!(LIST_PULL_REQUEST_CHECKS, request.repository));

    add_comment(request: wire::AddComment) -> wire::Comment = crate::features::pulls::comments::add_comment,
        write(call!(ADD_COMMENT, request.repository).about(format!("pull request {}", request.pull_request_id)));
    delete_comment(request: wire::DeleteComment) -> () = crate::features::pulls::comments::delete_comment,
        write(call!(DELETE_COMMENT, request.repository).about(format!("pull request {}", request.pull_request_id)));
    list_comments(request: wire::ListComments) -> wire::Page<wire::Comment> = crate::features::pulls::comments::list_comments,
        read(call!(LIST_COMMENTS, request.repository));

    list_pull_request_commits(request: wire::ListPullRequestCommits) -> wire::PullRequestCommits = crate::features::pulls::commits::list_pull_request_commits,
        read(call!(LIST_PULL_REQUEST_COMMITS, request.repository));

    get_pull_of_run(request: wire::GetCheckRun) -> Option<PullId> = crate::features::pulls::of_runs::get_pull_of_run,
        read(call!(GET_CHECK_RUN, request.repository));
    list_pulls_of_runs(request: ListPullsOfRuns) -> HashMap<String, PullId> = crate::features::pulls::of_runs::list_pulls_of_runs,
        read(call!(LIST_CHECK_RUNS, request.repository));

    approve_pull_request(request: wire::ApprovePullRequest) -> Vec<wire::Approval> = crate::features::pulls::reviews::approve_pull_request;
    list_approvals(request: wire::ListApprovals) -> Vec<wire::Approval> = crate::features::pulls::reviews::list_approvals,
        read(call!(LIST_APPROVALS, request.repository));
    report_status(request: wire::ReportStatus) -> wire::Statuses = crate::features::pulls::reviews::report_status,
        write(call!(REPORT_STATUS, request.repository));
    list_statuses(request: wire::ListStatuses) -> wire::Statuses = crate::features::pulls::reviews::list_statuses,
        read(call!(LIST_STATUSES, request.repository));

    diff_rows(request: wire::DiffRows) -> Batches<wire::RowDiffProgress> = crate::features::rows::service::diff_rows,
        stream_messages(call!(DIFF_ROWS, request.repository));
    read_rows(request: ReadRows) -> Table = crate::features::rows::service::read_rows,
        read(call!("grpc.row.read_rows", request.repository).unrepeated().cpu_bound());
    read_pdf(request: wire::StatObject) -> Bytes = crate::features::rows::service::read_pdf,
        read(call!("grpc.row.read_pdf", request.repository).unrepeated().cpu_bound());

    search(request: wire::Search) -> wire::SearchResults = crate::features::search::search,
        read(call!(SEARCH, request.repository).scan().cpu_bound());

    list_secrets(request: wire::ListSecrets) -> wire::Secrets = crate::features::secrets::list_secrets,
        read(call!(LIST_SECRETS, request.repository));
    set_secret(request: wire::SetSecret) -> wire::Secrets = crate::features::secrets::set_secret,
        manage(call!(SET_SECRET, request.repository).about(about_secret(&request.name)));
    delete_secret(request: wire::DeleteSecret) -> wire::Secrets = crate::features::secrets::delete_secret,
        manage(call!(DELETE_SECRET, request.repository).about(about_secret(&request.name)));
    list_server_bindings(request: wire::ListServerBindings) -> wire::ServerBindings = crate::features::secrets::list_server_bindings,
        read(call!(LIST_SERVER_BINDINGS));
    change_server_binding(request: wire::ChangeServerBinding) -> wire::ServerBindings = crate::features::secrets::change_server_binding;

    commit_tables(request: CommitTables) -> Vec<LoadedTable> = crate::features::tables::commits::commit_tables,
        change(call!("grpc.table.commit_tables", request.repository()).long().cpu_bound());
    drop_table(request: DropTable) -> () = crate::features::tables::commits::drop_table,
        change(call!("grpc.table.drop_table", request.repository()));
    rename_table(request: RenameTable) -> () = crate::features::tables::commits::rename_table,
        change(call!("grpc.table.rename_table", request.repository()));

    create_table(request: CreateTable) -> LoadedTable = crate::features::tables::creation::create_table,
        change(call!("grpc.table.create_table", request.repository()).long().cpu_bound());

    list_namespaces(request: ListTables) -> Vec<Namespace> = crate::features::tables::namespaces::list_namespaces,
        read(call!("grpc.table.list_namespaces", request.at.warehouse.repository).scan());
    get_namespace(request: GetNamespace) -> BTreeMap<String, String> = crate::features::tables::namespaces::get_namespace,
        read(call!("grpc.table.get_namespace", request.warehouse.repository));
    create_namespace(request: WriteNamespace) -> () = crate::features::tables::namespaces::create_namespace,
        change(call!("grpc.table.create_namespace", request.at.warehouse.repository));
    update_namespace(request: WriteNamespace) -> Vec<String> = crate::features::tables::namespaces::update_namespace,
        change(call!("grpc.table.update_namespace", request.at.warehouse.repository));
    drop_namespace(request: DropNamespace) -> () = crate::features::tables::namespaces::drop_namespace,
        change(call!("grpc.table.drop_namespace", request.0.warehouse.repository));

    list_tables(request: ListTables) -> Vec<TableSummary> = crate::features::tables::reads::list_tables,
        read(call!("grpc.table.list_tables", request.at.warehouse.repository).scan());
    get_table(request: GetTable) -> TableSummary = crate::features::tables::reads::get_table,
        read(call!("grpc.table.get_table", request.warehouse.repository));
    load_table(request: GetTable) -> LoadedTable = crate::features::tables::reads::load_table,
        read(call!("grpc.table.load_table", request.warehouse.repository));
    open_table_file(request: OpenTableFile) -> TableObject = crate::features::tables::reads::open_table_file;

    get_usage(request: wire::GetUsage) -> wire::Usage = crate::features::usage::get_usage,
        read(call!(GET_USAGE, request.repository).scan());
    stream_usage(request: wire::StreamUsage) -> Batches<wire::PrefixUsage> = crate::features::usage::stream_usage,
        stream(call!(STREAM_USAGE, request.repository).scan());

    apply_with_attributes(request: wire::ApplyWithAttributes) -> Vec<wire::ApplyResult> = crate::operation::attributes::apply_with_attributes,
        write(call!(APPLY_WITH_ATTRIBUTES, request.repository()));
    get_ref_attributes(request: wire::GetRefAttributes) -> wire::ObjectMetadata = crate::operation::attributes::get_ref_attributes,
        read(call!(GET_REF_ATTRIBUTES, request.repository));
    edit_ref_attributes(request: wire::EditRefAttributes) -> wire::ObjectMetadata = crate::operation::attributes::edit_ref_attributes,
        write(call!(EDIT_REF_ATTRIBUTES, request.repository));

    get_commit_job(request: wire::GetCommitJob) -> Option<wire::CommitJob> = crate::operation::commit_jobs::get_commit_job,
        read(call!(GET_COMMIT_JOB, request.repository));
    cancel_commit_job(request: wire::CancelCommitJob) -> bool = crate::operation::commit_jobs::cancel_commit_job,
        change(call!(CANCEL_COMMIT_JOB, request.repository));

    commit(request: wire::CommitBranch) -> wire::CommitInfo = crate::operation::commits::commit,
        write_self_confirming(call!(COMMIT, request.repository).revocable());
    commit_paths(request: wire::CommitPaths) -> wire::CommitInfo = crate::operation::commits::commit_paths,
        write_self_confirming(call!(COMMIT_PATHS, request.repository()).revocable());
    commit_tree(request: wire::CommitTree) -> wire::CommitInfo = crate::operation::commits::commit_tree,
        write_self_confirming(call!(COMMIT_TREE, request.repository).revocable());
    get_commit(request: wire::GetCommit) -> wire::CommitInfo = crate::operation::commits::get_commit,
        read(call!(GET_COMMIT, request.repository));
    get_durability(request: wire::GetCommit) -> bool = crate::operation::commits::get_durability,
        read(call!(GET_DURABILITY, request.repository));
    log(request: wire::Log) -> Batches<wire::CommitInfo> = crate::operation::commits::log,
        stream(call!(LOG, request.repository).scan());
    diff(request: wire::Diff) -> Batches<wire::EncodedDiffItem> = crate::operation::commits::diff,
        stream(call!(DIFF, request.repository).scan());
    list_diff(request: wire::ListDiff) -> wire::Page<wire::DiffItem> = crate::operation::commits::list_diff;
    list_diff_summaries(request: wire::ListDiff) -> wire::Page<wire::DiffSummary> = crate::operation::commits::list_diff_summaries,
        read(call!(LIST_DIFF, request.repository).scan());
    diff_branch(request: wire::DiffBranch) -> Batches<wire::EncodedDiffItem> = crate::operation::commits::diff_branch,
        stream(call!(DIFF_BRANCH, request.repository).scan());
    merge(request: wire::Merge) -> wire::CommitInfo = crate::operation::commits::merge,
        write_self_confirming(call!(MERGE, request.repository).revocable().about(format!("from '{}'", request.source)));
    promote(request: wire::Promote) -> wire::CommitInfo = crate::operation::commits::promote;
    list_merge_conflicts(request: wire::ListMergeConflicts) -> Batches<wire::MergeConflict> = crate::operation::commits::list_merge_conflicts,
        stream(call!(LIST_MERGE_CONFLICTS, request.repository).scan());
    list_conflicts(request: wire::ListConflicts) -> Batches<wire::MergeConflict> = crate::operation::commits::list_conflicts,
        stream(call!(LIST_CONFLICTS, request.repository()));
    revert(request: wire::Revert) -> wire::CommitInfo = crate::operation::commits::revert,
        write_self_confirming(call!(REVERT, request.repository).revocable().about(format!("of '{}'", request.reference)));
    cherry_pick(request: wire::CherryPick) -> wire::CommitInfo = crate::operation::commits::cherry_pick,
        write_self_confirming(call!(CHERRY_PICK, request.repository).revocable());
    commit_set(request: wire::CommitSet) -> Vec<wire::CommitInfo> = crate::operation::commits::commit_set,
        write_self_confirming(call!(COMMIT_SET, request.repository()).revocable());

    read_object(request: wire::StatObject) -> ObjectData = crate::operation::data::read_object,
        read(call!(STAT_OBJECT, request.repository));
    list_downloads(request: ListDownloads) -> wire::Page<ListedDownload> = crate::operation::data::list_downloads;
    read_tree_file(request: ReadTreeFile) -> TreeFile = crate::operation::data::read_tree_file,
        read(call!("grpc.repository.read_tree_file", request.repository));
    begin_upload(request: BeginUpload) -> PendingUpload = crate::operation::data::begin_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    copy_data(request: CopyData) -> wire::Object = crate::operation::data::copy_data,
        write_self_confirming(call!(COPY_OBJECT, request.copy.repository));
    create_multipart_upload_with_checksums(request: WithChecksums<wire::CreateMultipartUpload>) -> wire::MultipartUpload = crate::operation::data::create_multipart_upload_with_checksums,
        read(call!(CREATE_MULTIPART_UPLOAD, request.0.repository));
    open_multipart_upload(request: wire::UploadAddress) -> OpenMultipartUpload = crate::operation::data::open_multipart_upload,
        read(call!(GET_MULTIPART_UPLOAD, request.repository));
    put_part_checksums(request: WithChecksums<UploadedPart>) -> () = crate::operation::data::put_part_checksums,
        read(call!("grpc.multipart.put_part_checksums", request.0.upload.repository));
    get_part_checksums(request: UploadedParts) -> (Bytes, Vec<Bytes>) = crate::operation::data::get_part_checksums,
        read(call!("grpc.multipart.part_checksums", request.upload.repository));
    complete_multipart_upload_with_checksums(request: WithChecksums<wire::CompleteMultipartUpload>) -> wire::Object = crate::operation::data::complete_multipart_upload_with_checksums,
        write_self_confirming(call!(COMPLETE_MULTIPART_UPLOAD, request.0.upload.repository));

    check_write_file(request: WriteFile) -> () = crate::operation::file_data::check_write_file,
        read(call!("grpc.file_system.check_write_file", request.at.repository));
    reopen_file(request: ReopenFile) -> ObjectData = crate::operation::file_data::reopen_file,
        read(call!("grpc.file_system.reopen_file", request.0.repository).scan());
    read_version(request: ReadVersion) -> ObjectData = crate::operation::file_data::read_version,
        read(call!("grpc.file_system.read_version", request.0.repository));

    apply_files(request: wire::ApplyFiles) -> Vec<wire::ApplyResult> = crate::operation::file_uploads::apply_files,
        write_self_confirming(call!(APPLY_FILES, request.repository()));
    prepare_append(request: wire::PrepareAppend) -> wire::Link = crate::operation::file_uploads::prepare_append;
    presign_file(request: wire::PresignFile) -> wire::Download = crate::operation::file_uploads::presign_file,
        read(call!(PRESIGN_FILE, request.repository));

    get_file_status(request: wire::GetFileStatus) -> wire::FileStatus = crate::operation::files::get_file_status,
        read(call!(GET_FILE_STATUS, request.repository));
    get_file_status_with_arrival(request: wire::GetFileStatus) -> wire::FileStatus = crate::operation::files::get_file_status_with_arrival,
        read(call!(GET_FILE_STATUS, request.repository));
    list_directory(request: wire::ListDirectory) -> Batches<wire::FileStatus> = crate::operation::files::list_directory,
        stream(call!(LIST_DIRECTORY, request.repository).scan());
    count_files(request: wire::CountFiles) -> wire::FileCounts = crate::operation::files::count_files,
        read(call!(COUNT_FILES, request.repository).scan());
    create_file(request: wire::CreateFile) -> wire::Object = crate::operation::files::create_file,
        write_self_confirming(call!(CREATE_FILE, request.repository));
    make_directory(request: wire::MakeDirectory) -> () = crate::operation::files::make_directory,
        write_self_confirming(call!(MAKE_DIRECTORY, request.repository));
    rename_path(request: wire::RenamePath) -> () = crate::operation::files::rename_path,
        write_self_confirming(call!(RENAME_PATH, request.repository));
    delete_path(request: wire::DeletePath) -> bool = crate::operation::files::delete_path,
        write_self_confirming(call!(DELETE_PATH, request.repository));
    edit_file(request: EditFile) -> () = crate::operation::files::edit_file,
        write_self_confirming(call!("grpc.file_system.edit_file", request.at.repository));
    check_file_access(request: FileAddress) -> () = crate::operation::files::check_file_access,
        read(call!("grpc.file_system.check_file_access", request.repository));

    blame(request: wire::Blame) -> Batches<wire::BlameLine> = crate::operation::history::blame,
        stream(call!(BLAME, request.repository).scan());
    list_commits_containing(request: wire::ListCommitsContaining) -> Batches<wire::CommitInfo> = crate::operation::history::list_commits_containing,
        stream(call!(LIST_COMMITS_CONTAINING, request.repository).scan());
    pack(request: wire::Pack) -> Batches<braid_types::PackProgress> = crate::operation::history::pack,
        stream(call!(PACK, request.repository));

    stat_batch(request: StatBatch) -> StatResults = crate::operation::lookups::stat_batch;

    create_multipart_upload(request: wire::CreateMultipartUpload) -> wire::MultipartUpload = crate::operation::multipart::create_multipart_upload;
    get_multipart_upload(request: wire::GetMultipartUpload) -> wire::MultipartUpload = crate::operation::multipart::get_multipart_upload,
        read(call!(GET_MULTIPART_UPLOAD, request.upload.repository));
    list_multipart_uploads(request: wire::ListMultipartUploads) -> wire::MultipartUploads = crate::operation::multipart::list_multipart_uploads,
        read(call!(LIST_MULTIPART_UPLOADS, request.repository));
    presign_parts(request: wire::PresignParts) -> Vec<wire::PartUpload> = crate::operation::multipart::presign_parts,
        read(call!(PRESIGN_PARTS, request.upload.repository));
    list_parts(request: wire::ListParts) -> wire::Parts = crate::operation::multipart::list_parts,
        read(call!(LIST_PARTS, request.upload.repository));
    complete_multipart_upload(request: wire::CompleteMultipartUpload) -> wire::Object = crate::operation::multipart::complete_multipart_upload;
    assemble_multipart_upload(request: wire::AssembleMultipartUpload) -> wire::Link = crate::operation::multipart::assemble_multipart_upload,
        read(call!(ASSEMBLE_MULTIPART_UPLOAD, request.upload.repository));
    abort_multipart_upload(request: wire::AbortMultipartUpload) -> () = crate::operation::multipart::abort_multipart_upload,
        read(call!(ABORT_MULTIPART_UPLOAD, request.upload.repository));

    stat_object(request: wire::StatObject) -> wire::Object = crate::operation::objects::stat_object,
        read(call!(STAT_OBJECT, request.repository));
    stat_objects(request: wire::StatObjects) -> Vec<wire::ObjectSummary> = crate::operation::objects::stat_objects,
        read(call!(STAT_OBJECTS, request.repository).scan());
    list_objects(request: wire::ListObjects) -> wire::Page<wire::EncodedListItem> = crate::operation::objects::list_objects;
    list_objects_in_place(request: wire::ListObjects) -> wire::ListPage = crate::operation::objects::list_objects_in_place;
    stream_objects(request: wire::StreamObjects) -> Messages<wire::ListBatch> = crate::operation::objects::stream_objects;
    warm(request: wire::Warm) -> wire::Warmed = crate::operation::objects::warm,
        read(call!(WARM, request.repository));
    create_upload(request: wire::CreateUpload) -> wire::Upload = crate::operation::objects::create_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    create_uploads(request: wire::CreateUploads) -> Vec<wire::Upload> = crate::operation::objects::create_uploads,
        read(call!(CREATE_UPLOADS, request.repository));
    link_upload(request: wire::LinkUpload) -> wire::Object = crate::operation::objects::link_upload,
        write_self_confirming(call!(LINK_UPLOAD, request.repository));
    link_uploads(request: wire::LinkUploads) -> Vec<wire::Object> = crate::operation::objects::link_uploads,
        write_self_confirming(call!(LINK_UPLOADS, request.repository));
    link_each(request: LinkEach) -> Vec<wire::LinkAnswer> = crate::operation::objects::link_each,
        change(call!(LINK_EACH));
    link_object(request: wire::LinkObject) -> wire::Object = crate::operation::objects::link_object;
    get_download_url(request: wire::GetDownloadUrl) -> wire::Download = crate::operation::objects::get_download_url,
        read(call!(GET_DOWNLOAD_URL, request.repository));
    stream_downloads(request: wire::StreamDownloads) -> Batches<wire::Download> = crate::operation::objects::stream_downloads,
        stream(call!(STREAM_DOWNLOADS, request.repository).scan());
    delete_object(request: wire::DeleteObject) -> bool = crate::operation::objects::delete_object,
        write_self_confirming(call!(DELETE_OBJECT, request.repository));
    copy_object(request: wire::CopyObject) -> wire::Object = crate::operation::objects::copy_object,
        write_self_confirming(call!(COPY_OBJECT, request.repository));
    set_object_metadata(request: wire::SetObjectMetadata) -> wire::Object = crate::operation::objects::set_object_metadata,
        write_self_confirming(call!(SET_OBJECT_METADATA, request.repository));
    delete_objects(request: wire::DeleteObjects) -> Vec<bool> = crate::operation::objects::delete_objects,
        write_self_confirming(call!(DELETE_OBJECTS, request.repository));
    delete_prefix(request: wire::DeletePrefix) -> bool = crate::operation::objects::delete_prefix,
        write_self_confirming(call!(DELETE_PREFIX, request.repository));
    move_object(request: wire::MoveObject) -> () = crate::operation::objects::move_object,
        write_self_confirming(call!(MOVE_OBJECT, request.repository));
    move_directory(request: wire::MoveDirectory) -> () = crate::operation::objects::move_directory,
        write_self_confirming(call!(MOVE_DIRECTORY, request.repository));
    apply(request: wire::Apply) -> Vec<wire::ApplyResult> = crate::operation::objects::apply,
        write_self_confirming(call!(APPLY, request.repository()));

    create_branch(request: wire::CreateBranch) -> wire::Branch = crate::operation::references::create_branch;
    get_branch(request: wire::GetBranch) -> wire::Branch = crate::operation::references::get_branch,
        read(call!(GET_BRANCH, request.repository));
    list_branches(request: wire::ListBranches) -> wire::Page<wire::Branch> = crate::operation::references::list_branches,
        read(call!(LIST_BRANCHES, request.repository));
    delete_branch(request: wire::DeleteBranch) -> Option<CommitId> = crate::operation::references::delete_branch,
        write_self_confirming(call!(DELETE_BRANCH, request.repository).revocable());
    reset_branch(request: wire::ResetBranch) -> wire::Branch = crate::operation::references::reset_branch,
        write_self_confirming(call!(RESET_BRANCH, request.repository));
    reset_paths(request: ResetPaths) -> () = crate::operation::references::reset_paths,
        write_self_confirming(call!(RESET_BRANCH, request.repository));
    hard_reset_branch(request: wire::HardResetBranch) -> wire::Branch = crate::operation::references::hard_reset_branch,
        write_self_confirming(call!(HARD_RESET_BRANCH, request.repository).revocable().about(format!("to '{}'", request.reference)));
    create_tag(request: wire::CreateTag) -> wire::Tag = crate::operation::references::create_tag,
        write_self_confirming(call!(CREATE_TAG, request.repository).revocable().about(format!("at '{}'", request.reference)));
    get_tag(request: wire::GetTag) -> wire::Tag = crate::operation::references::get_tag,
        read(call!(GET_TAG, request.repository));
    list_tags(request: wire::ListTags) -> wire::Page<wire::Tag> = crate::operation::references::list_tags,
        read(call!(LIST_TAGS, request.repository));
    delete_tag(request: wire::DeleteTag) -> Option<CommitId> = crate::operation::references::delete_tag,
        write_self_confirming(call!(DELETE_TAG, request.repository).revocable());
    resolve_ref(request: wire::ResolveRef) -> wire::ResolvedRef = crate::operation::references::resolve_ref,
        read(call!(RESOLVE_REF, request.repository));
    find_merge_base(request: wire::FindMergeBase) -> wire::MergeBase = crate::operation::references::find_merge_base,
        read(call!(FIND_MERGE_BASE, request.repository));

    create_repository(request: wire::CreateRepository) -> wire::Repository = crate::operation::repositories::create_repository;
    get_repository(request: wire::GetRepository) -> wire::Repository = crate::operation::repositories::get_repository,
        read(call!(GET_REPOSITORY, request.repository));
    list_repositories(request: wire::ListRepositories) -> wire::Page<wire::Repository> = crate::operation::repositories::list_repositories,
        read(call!(LIST_REPOSITORIES));
    delete_repository(request: wire::DeleteRepository) -> () = crate::operation::repositories::delete_repository,
        write(call!(DELETE_REPOSITORY, request.repository));
    measure_repository_data(request: wire::MeasureRepositoryData) -> Batches<wire::RepositoryDataProgress> = crate::operation::repositories::measure_repository_data,
        stream(call!(MEASURE_REPOSITORY_DATA, request.repository));
    delete_repository_data(request: wire::DeleteRepositoryData) -> Batches<wire::RepositoryDataProgress> = crate::operation::repositories::delete_repository_data,
        write_with_progress(call!(DELETE_REPOSITORY_DATA, request.repository));

    get_server_info(request: GetServerInfo) -> wire::ServerInfo = crate::operation::server::get_server_info,
        read(call!(GET_SERVER_INFO));
    who_am_i(request: WhoAmI) -> wire::Identity = crate::operation::server::who_am_i;

    set_read_only(request: wire::SetReadOnly) -> wire::Repository = crate::operation::settings::set_read_only,
        write(call!(SET_READ_ONLY, request.repository).about(if request.read_only { "read-only" } else { "writable" }.to_owned()));
    upgrade_repository(request: wire::UpgradeRepository) -> wire::Repository = crate::operation::settings::upgrade_repository,
        write(call!(UPGRADE_REPOSITORY, request.repository));
    set_default_branch(request: wire::SetDefaultBranch) -> wire::Repository = crate::operation::settings::set_default_branch,
        write(call!(SET_DEFAULT_BRANCH, request.repository).about(format!("default branch '{}'", request.branch)));
    get_repository_metadata(request: wire::GetRepositoryMetadata) -> wire::RepositoryMetadata = crate::operation::settings::get_repository_metadata,
        read(call!(GET_REPOSITORY_METADATA, request.repository));
    update_repository_metadata(request: wire::UpdateRepositoryMetadata) -> wire::RepositoryMetadata = crate::operation::settings::update_repository_metadata,
        write(call!(UPDATE_REPOSITORY_METADATA, request.repository).about(json!({"set": request.set, "remove": request.remove}).to_string()));
    swap_repository_metadata(request: wire::SwapRepositoryMetadata) -> wire::RepositoryMetadata = crate::operation::settings::swap_repository_metadata,
        write(call!(SWAP_REPOSITORY_METADATA, request.repository).about(json!({"set": request.set, "remove": request.remove}).to_string()));
    get_branch_protection(request: wire::GetBranchProtection) -> wire::BranchProtection = crate::operation::settings::get_branch_protection,
        read(call!(GET_BRANCH_PROTECTION, request.repository));
    set_branch_protection(request: wire::SetBranchProtection) -> wire::BranchProtection = crate::operation::settings::set_branch_protection,
        write(call!(SET_BRANCH_PROTECTION, request.repository).about(json!({"patterns": request.patterns}).to_string()));
    get_retention(request: wire::GetRetention) -> wire::Retention = crate::operation::settings::get_retention,
        read(call!(GET_RETENTION, request.repository));
    set_retention(request: wire::SetRetention) -> wire::Retention = crate::operation::settings::set_retention,
        write(call!(SET_RETENTION, request.repository).about(described_retention(&request.retention)));
    delete_retention(request: wire::DeleteRetention) -> () = crate::operation::settings::delete_retention,
        write(call!(DELETE_RETENTION, request.repository));
    swap_retention(request: wire::SwapRetention) -> () = crate::operation::settings::swap_retention;
    get_options(request: wire::GetOptions) -> braid_types::RepositoryOptions = crate::operation::settings::get_options,
        read(call!(GET_OPTIONS, request.repository));
    update_options(request: wire::UpdateOptions) -> braid_types::RepositoryOptions = crate::operation::settings::update_options,
        write(call!(UPDATE_OPTIONS, request.repository).about(described_options(request.options)));

    list_reflog(request: wire::ListReflog) -> wire::Page<wire::ReflogEntry> = crate::operation::undo::list_reflog,
        read(call!(LIST_REFLOG, request.repository).scan());
    restore_branch(request: wire::RestoreBranch) -> wire::Branch = crate::operation::undo::restore_branch,
        write(call!(RESTORE_BRANCH, request.repository).revocable());
    rollback(request: wire::Rollback) -> wire::CommitInfo = crate::operation::undo::rollback,
        write(call!(ROLLBACK, request.repository).revocable().about(format!("to '{}'", request.reference)));

    link_dated_upload(request: LinkDatedUpload) -> wire::Object = crate::uploads::dated::link_dated_upload,
        write_self_confirming(call!(LINK_UPLOAD, request.upload.repository));

    create_direct_upload(request: wire::CreateUpload) -> wire::Upload = crate::uploads::direct::create_direct_upload,
        read(call!(CREATE_UPLOAD, request.repository));
    find_intent(request: FindIntent) -> Option<String> = crate::uploads::direct::find_intent,
        read(call!("grpc.object.find_intent", request.repository));
}
