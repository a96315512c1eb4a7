//! The table of requests: the handler of each, and how it is run.

use std::collections::HashMap;

use braid_service::extend::Permissions;
use braid_service::{call, requests};
use braid_types::PullId;
use braid_wire as wire;

use crate::pulls::handlers::branches::ListOpenPulls;
use crate::pulls::handlers::of_runs::ListPullsOfRuns;
use crate::secrets::{self, about_secret};
use crate::{checks, publish, pulls};

requests! {
    trait ReviewRequests;

    get_checks(request: wire::GetChecks) -> wire::Checks = checks::handlers::get_checks,
        read(call!(GET_CHECKS, request.repository));
    set_checks(request: wire::SetChecks) -> wire::Checks = checks::handlers::set_checks;
    list_check_runs(request: wire::ListCheckRuns) -> wire::Page<wire::CheckRun> = checks::handlers::list_check_runs,
        read(call!(LIST_CHECK_RUNS, request.repository));
    get_check_run(request: wire::GetCheckRun) -> wire::CheckRun = checks::handlers::get_check_run,
        read(call!(GET_CHECK_RUN, request.repository));
    try_checks(request: wire::TryChecks) -> wire::CheckRun = checks::handlers::try_checks,
        read(call!(TRY_CHECKS, request.repository).unrepeated());

    publish(request: wire::Publish) -> wire::CommitInfo = publish::publish;
    publish_set(request: wire::PublishSet) -> Vec<wire::CommitInfo> = publish::publish_set;
    preview(request: wire::Preview) -> wire::CommitInfo = publish::preview,
        read(call!(PREVIEW, request.repository()));
    compare_refs(request: wire::CompareRefs) -> wire::Comparison = publish::compare_refs,
        read(call!(COMPARE_REFS, request.repository).scan());
    get_changes_digest(request: wire::GetChangesDigest) -> wire::ChangesDigest = publish::get_changes_digest,
        read(call!(GET_CHANGES_DIGEST, request.repository).scan());

    create_pull_request(request: wire::CreatePullRequest) -> wire::PullRequest = pulls::handlers::create_pull_request,
        write(call!(CREATE_PULL_REQUEST, request.repository).about(format!("'{}' into '{}'", request.source, request.destination)));
    get_pull_request(request: wire::GetPullRequest) -> wire::PullRequest = pulls::handlers::get_pull_request,
        read(call!(GET_PULL_REQUEST, request.repository));
    list_pull_requests(request: wire::ListPullRequests) -> wire::Page<wire::PullRequest> = pulls::handlers::list_pull_requests,
        read(call!(LIST_PULL_REQUESTS, request.repository));
    update_pull_request(request: wire::UpdatePullRequest) -> wire::PullRequest = pulls::handlers::update_pull_request,
        write(call!(UPDATE_PULL_REQUEST, request.repository).about(format!("pull request {}", request.id)));
    merge_pull_request(request: wire::MergePullRequest) -> wire::PullRequest = pulls::handlers::merge_pull_request;

    list_open_pulls(request: ListOpenPulls) -> Vec<wire::PullRequest> = pulls::handlers::branches::list_open_pulls,
        read(call!(LIST_PULL_REQUESTS, request.repository));

    list_pull_request_checks(request: wire::ListPullRequestChecks) -> wire::PullRequestChecks = pulls::handlers::checks::list_pull_request_checks,
        read(call!(LIST_PULL_REQUEST_CHECKS, request.repository));

    add_comment(request: wire::AddComment) -> wire::Comment = pulls::handlers::comments::add_comment,
        write(call!(ADD_COMMENT, request.repository).about(format!("pull request {}", request.pull_request_id)));
    delete_comment(request: wire::DeleteComment) -> () = pulls::handlers::comments::delete_comment,
        write(call!(DELETE_COMMENT, request.repository).about(format!("pull request {}", request.pull_request_id)));
    list_comments(request: wire::ListComments) -> wire::Page<wire::Comment> = pulls::handlers::comments::list_comments,
        read(call!(LIST_COMMENTS, request.repository));

    list_pull_request_commits(request: wire::ListPullRequestCommits) -> wire::PullRequestCommits = pulls::handlers::commits::list_pull_request_commits,
        read(call!(LIST_PULL_REQUEST_COMMITS, request.repository));

    get_pull_of_run(request: wire::GetCheckRun) -> Option<PullId> = pulls::handlers::of_runs::get_pull_of_run,
        read(call!(GET_CHECK_RUN, request.repository));
    list_pulls_of_runs(request: ListPullsOfRuns) -> HashMap<String, PullId> = pulls::handlers::of_runs::list_pulls_of_runs,
        read(call!(LIST_CHECK_RUNS, request.repository));

    approve_pull_request(request: wire::ApprovePullRequest) -> Vec<wire::Approval> = pulls::handlers::reviews::approve_pull_request;
    list_approvals(request: wire::ListApprovals) -> Vec<wire::Approval> = pulls::handlers::reviews::list_approvals,
        read(call!(LIST_APPROVALS, request.repository));
    report_status(request: wire::ReportStatus) -> wire::Statuses = pulls::handlers::reviews::report_status,
        write(call!(REPORT_STATUS, request.repository));
    list_statuses(request: wire::ListStatuses) -> wire::Statuses = pulls::handlers::reviews::list_statuses,
        read(call!(LIST_STATUSES, request.repository));

    list_secrets(request: wire::ListSecrets) -> wire::Secrets = secrets::list_secrets,
        read(call!(LIST_SECRETS, request.repository));
    set_secret(request: wire::SetSecret) -> wire::Secrets = secrets::set_secret,
        manage(call!(SET_SECRET, request.repository).about(about_secret(&request.name)));
    delete_secret(request: wire::DeleteSecret) -> wire::Secrets = secrets::delete_secret,
        manage(call!(DELETE_SECRET, request.repository).about(about_secret(&request.name)));
    list_server_bindings(request: wire::ListServerBindings) -> wire::ServerBindings = secrets::list_server_bindings,
        read(call!(LIST_SERVER_BINDINGS));
    change_server_binding(request: wire::ChangeServerBinding) -> wire::ServerBindings = secrets::change_server_binding;
}
