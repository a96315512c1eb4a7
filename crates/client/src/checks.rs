//! Required checks and hooks, approvals and statuses.

use braid_types::Error;
use braid_wire::rpc::check_service;
use braid_wire::{
    Approval, ApprovePullRequest, CheckRun, Checks, GetCheckRun, GetChecks, ListApprovals, ListCheckRuns,
    ListStatuses, ReportStatus, SetChecks, Statuses, TryChecks, proto,
};

use crate::call::{answer, done};
use crate::{Client, Entries};

impl Client {
    /// Returns a repository's checks.
    pub async fn get_checks(&self, request: GetChecks) -> Result<Checks, Error> {
        answer(self.read(proto::GetChecksRequest::from(request), check_service::GET_CHECKS).await?)
    }

    /// Changes a repository's checks.
    pub async fn set_checks(&self, request: SetChecks) -> Result<Checks, Error> {
        done(self.mutate_long(proto::SetChecksRequest::from(request), check_service::SET_CHECKS).await?)
    }

    /// Streams runs without their logs, the newest first.
    pub fn check_runs(&self, request: ListCheckRuns) -> Entries<CheckRun> {
        self.pages(move |client, token| {
            let mut request = request.clone();
            request.page_token = token.or(request.page_token);
            async move {
                answer(
                    client
                        .read(proto::ListCheckRunsRequest::from(request), check_service::LIST_CHECK_RUNS)
                        .await?,
                )
            }
        })
    }

    /// Returns a run with its logs.
    pub async fn get_check_run(&self, request: GetCheckRun) -> Result<CheckRun, Error> {
        answer(self.read(proto::GetCheckRunRequest::from(request), check_service::GET_CHECK_RUN).await?)
    }

    /// Runs the checks of a commit or a merge without making it.
    pub async fn try_checks(&self, request: TryChecks) -> Result<CheckRun, Error> {
        answer(self.read_long(proto::TryChecksRequest::from(request), check_service::TRY_CHECKS).await?)
    }

    /// Approves a pull request, and returns all its approvals.
    pub async fn approve_pull_request(&self, request: ApprovePullRequest) -> Result<Vec<Approval>, Error> {
        done(
            self.mutate(proto::ApprovePullRequestRequest::from(request), check_service::APPROVE_PULL_REQUEST)
                .await?,
        )
    }

    /// Lists the approvals of a pull request.
    pub async fn list_approvals(&self, request: ListApprovals) -> Result<Vec<Approval>, Error> {
        answer(self.read(proto::ListApprovalsRequest::from(request), check_service::LIST_APPROVALS).await?)
    }

    /// Sets the caller's status on a commit, and returns all its statuses.
    pub async fn report_status(&self, request: ReportStatus) -> Result<Statuses, Error> {
        done(self.mutate(proto::ReportStatusRequest::from(request), check_service::REPORT_STATUS).await?)
    }

    /// Lists the statuses of a commit.
    pub async fn list_statuses(&self, request: ListStatuses) -> Result<Statuses, Error> {
        answer(self.read(proto::ListStatusesRequest::from(request), check_service::LIST_STATUSES).await?)
    }
}
