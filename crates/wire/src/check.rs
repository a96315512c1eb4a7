//! Required checks and hooks, approvals and statuses.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, PullId, RefExpression, RepositoryName, Time};

use crate::field::record;
use crate::page::{batch, page};

record! {
    /// The checks of a repository.
    Checks = Checks {
        /// The required checks, in YAML.
        document: String,
        /// Whether the files in `_lakefs_actions/` run: `on`, `off`, or `auto` until the first is committed.
        hooks: String,
        /// Differs for different checks.
        revision: String,
    } with new
}

record! {
    /// Returns a repository's checks.
    GetChecks = GetChecksRequest {
        /// The repository.
        repository: RepositoryName,
    } with new
}

record! {
    /// Changes a repository's checks.
    SetChecks = SetChecksRequest {
        /// The repository.
        repository: RepositoryName,
        /// Whether `document` replaces the required checks.
        replace_document: bool,
        /// The required checks, in YAML; empty for none.
        document: String,
        /// `on` or `off`.
        hooks: Option<String>,
        /// The revision that the checks must have now.
        expected_revision: Option<String>,
    } mutation, new(repository: RepositoryName) without replace_document, document, hooks, expected_revision
}

record! {
    /// All checks of one event.
    #[derive(Default)]
    CheckRun = CheckRun {
        /// Its id. Later runs have lower ids.
        id: String,
        /// Such as `pre-merge`.
        event: String,
        /// The branch; empty for a tag.
        branch: String,
        /// The tag.
        tag: String,
        /// The commit that was checked.
        commit_id: Option<CommitId>,
        /// The user who asked for the change.
        user: String,
        /// When it began.
        started_at: Time as required,
        /// When it ended.
        ended_at: Time as required,
        /// Whether no check has failed.
        passed: bool,
        /// The result of each check.
        results: Vec<CheckResult>,
    }
}

record! {
    /// The result of one required check or hook.
    #[derive(Default)]
    CheckResult = CheckResult {
        /// Its id in the run, such as `0000_0001`.
        id: String,
        /// The action of a hook; empty for a required check.
        action: String,
        /// The name of the check, or the id of the hook.
        name: String,
        /// `passed`, `failed` or `skipped`.
        status: String,
        /// Why it failed.
        failure: String,
        /// When it began.
        started_at: Time as required,
        /// When it ended.
        ended_at: Time as required,
        /// Its output.
        log: String,
    }
}

record! {
    /// Lists runs without their logs, the newest first.
    ListCheckRuns = ListCheckRunsRequest {
        /// The repository.
        repository: RepositoryName,
        /// Only the runs of this branch.
        branch: Option<BranchName>,
        /// Only those that checked this commit. It cannot be given with `branch`.
        reference: Option<RefExpression>,
        /// Maximum number of runs in a page.
        page_size: Option<u32>,
        /// The id of the run after which the page begins.
        page_token: Option<String>,
    }, new(repository: RepositoryName) without branch, reference, page_size, page_token
}

record! {
    /// Returns a run with its logs.
    GetCheckRun = GetCheckRunRequest {
        /// The repository.
        repository: RepositoryName,
        /// The run.
        id: String,
    } with new
}

record! {
    /// Runs the checks of a commit or a merge without making it.
    TryChecks = TryChecksRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch that would change.
        branch: BranchName,
        /// The ref that would be merged. Without it, what is staged would be committed.
        source: Option<RefExpression>,
        /// The pull request into `branch` that would be merged, in place of `source`.
        pull_request_id: Option<PullId>,
        /// The commit's message.
        message: String,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Required checks to try in place of the repository's.
        document: Option<String>,
        /// Runs hooks even if they are off.
        with_hooks: bool,
    }, new(repository: RepositoryName, branch: BranchName) without source, pull_request_id, message, metadata, document, with_hooks
}

record! {
    /// A user's approval of a pull request.
    Approval = Approval {
        /// The user.
        user: String,
        /// The head of the source branch that was approved.
        commit_id: CommitId,
        /// When it was given.
        approved_at: Time as required,
        /// Whether that is still the branch's head and, in an open pull request, the approval counts.
        current: bool,
    } with new
}

record! {
    /// Approves the head of a pull request's source branch.
    ApprovePullRequest = ApprovePullRequestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        id: PullId,
        /// The commit that the head must be.
        commit_id: Option<CommitId>,
        /// Withdraws the caller's approval instead.
        withdraw: bool,
    } mutation, new(repository: RepositoryName, id: PullId) without commit_id, withdraw
}

record! {
    /// Lists the approvals of a pull request.
    ListApprovals = ListApprovalsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        id: PullId,
    } with new
}

record! {
    /// What a user, such as a CI system, reports about a commit.
    CommitStatus = CommitStatus {
        /// What was tested.
        name: String,
        /// `pending`, `success` or `failure`.
        state: String,
        /// Details, such as a link.
        description: String,
        /// The user.
        user: String,
        /// When it was reported.
        reported_at: Time as required,
    } with new
}

record! {
    /// The statuses of a commit.
    Statuses = Statuses {
        /// The commit.
        commit_id: CommitId,
        /// Its statuses, by name and user.
        statuses: Vec<CommitStatus>,
    } with new
}

record! {
    /// Sets the caller's status of one name on a commit.
    ReportStatus = ReportStatusRequest {
        /// The repository.
        repository: RepositoryName,
        /// The commit.
        reference: RefExpression,
        /// What was tested.
        name: String,
        /// `pending`, `success` or `failure`.
        state: String,
        /// Details, such as a link.
        description: String,
    } mutation, new(repository: RepositoryName, reference: RefExpression, name: String, state: String) without description
}

record! {
    /// Lists the statuses of a commit.
    ListStatuses = ListStatusesRequest {
        /// The repository.
        repository: RepositoryName,
        /// The commit.
        reference: RefExpression,
    } with new
}

page!(CheckRun = ListCheckRunsResponse.runs);
batch!(Approval = Approvals.approvals);
