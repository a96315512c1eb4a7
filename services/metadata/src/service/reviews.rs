//! Approvals of pull requests, and statuses of commits.

use braid_catalog::{Approval, CommitStatus, PullState, RequestContext};
use braid_types::{Code, CommitId, Error, PullId, RepositoryName, Time};
use braid_wire as wire;

use super::Service;
use super::call::{Reply, call};
use crate::caller::Caller;

const STATES: [&str; 3] = ["pending", "success", "failure"];
/// Maximum sizes of a status's name and description.
const NAME_BYTES: usize = 256;
const DESCRIPTION_BYTES: usize = 2048;

impl Service {
    /// Approves a pull request, or withdraws the caller's approval.
    pub fn approve_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ApprovePullRequest,
    ) -> Reply<'a, Vec<wire::Approval>> {
        let verb = if request.withdraw { "withdrawn from" } else { "of" };
        let call = call!("grpc.check.approve_pull_request", request.repository)
            .about(format!("{verb} pull request {}", request.id));
        let handle = move |wire::ApprovePullRequest { repository, id, commit_id, withdraw, .. },
                           by: RequestContext| async move {
            self.catalog.approve_pull(&repository, id, (commit_id, withdraw), &by).await?;
            self.shown_approvals(&repository, id).await.map_err(Error::that_may_have_happened)
        };
        self.write(caller, call, request, handle)
    }

    /// Lists the approvals of a pull request.
    pub fn list_approvals<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListApprovals,
    ) -> Reply<'a, Vec<wire::Approval>> {
        let call = call!("grpc.check.list_approvals", request.repository);
        self.read(caller, call, request, move |request: wire::ListApprovals| async move {
            self.shown_approvals(&request.repository, request.id).await
        })
    }

    /// Sets the caller's status on a commit.
    pub fn report_status<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ReportStatus,
    ) -> Reply<'a, wire::Statuses> {
        let call = call!("grpc.check.report_status", request.repository);
        let handle = move |wire::ReportStatus { repository, reference, name, state, description, .. },
                           by: RequestContext| async move {
            if !STATES.contains(&state.as_str()) {
                return Err(Error::new(
                    Code::InvalidArgument,
                    "state",
                    format!("a state is pending, success or failure, not '{state}'"),
                ));
            }
            if name.is_empty()
                || name.len() > NAME_BYTES
                || name.contains(char::is_control)
                || description.len() > DESCRIPTION_BYTES
            {
                let message = format!(
                    "a status has a name of 1 to {NAME_BYTES} bytes on one line, and a description of up to {DESCRIPTION_BYTES}"
                );
                return Err(Error::new(Code::InvalidArgument, "name", message));
            }
            let commit = self
                .catalog
                .report_status(&repository, &reference, [&name, &state, &description], &by)
                .await?;
            self.shown_statuses(&repository, commit).await.map_err(Error::that_may_have_happened)
        };
        self.write(caller, call, request, handle)
    }

    /// Lists the statuses of a commit.
    pub fn list_statuses<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListStatuses,
    ) -> Reply<'a, wire::Statuses> {
        let call = call!("grpc.check.list_statuses", request.repository);
        self.read(caller, call, request, move |wire::ListStatuses { repository, reference, .. }| async move {
            self.shown_statuses(&repository, self.catalog.commit_at(&repository, &reference).await?.0).await
        })
    }

    async fn shown_approvals(
        &self,
        repository: &RepositoryName,
        id: PullId,
    ) -> Result<Vec<wire::Approval>, Error> {
        let pull = self.catalog.pull(repository, id).await?;
        let merged = match pull.state {
            PullState::Merged { commit, .. } => {
                self.catalog.created_commit(repository, commit).await?.parents.get(1).copied()
            }
            _ => None,
        };
        let head = match self.catalog.branch(repository, &pull.source).await {
            Err(deleted) if deleted.code() == Code::BranchNotFound => merged,
            branch => merged.or(Some(branch?.head)),
        };
        let shown = |Approval { user, commit, time }| {
            let commit: CommitId = commit.parse()?;
            Ok(wire::Approval::new(user, commit, Time::from_seconds(time), Some(commit) == head))
        };
        self.catalog.approvals(repository, id).await?.into_iter().map(shown).collect()
    }

    async fn shown_statuses(
        &self,
        repository: &RepositoryName,
        commit: CommitId,
    ) -> Result<wire::Statuses, Error> {
        let shown = |CommitStatus { name, state, description, user, time }| {
            wire::CommitStatus::new(name, state, description, user, Time::from_seconds(time))
        };
        let statuses: Vec<_> =
            self.catalog.statuses(repository, commit).await?.into_iter().map(shown).collect();
        Ok(wire::Statuses::new(commit, statuses))
    }
}
