//! Approvals of pull requests, and statuses of commits.

use braid_catalog::extend::{Approval, CommitStatus};
use braid_catalog::{RequestContext, get_branch, get_commit_at, load_created_commit};
use braid_checks::{Approvers, Rule};
use braid_policy::Action;
use braid_service::{Caller, Reply, Service, call};
use braid_types::{Code, CommitId, Error, PullId, Reason, RepositoryName, Time};
use braid_wire as wire;

use super::visibility_of_pull;
use crate::checks::settings::read_check_settings;
use crate::checks::{Proposal, get_shared_checks};
use crate::pulls::get_pull;
use crate::pulls::handlers::open_proposal;
use crate::pulls::record::{PullRecord, PullState};
use crate::pulls::reviews::{Review, approve_pull, load_approvals, load_statuses, store_commit_status};

const STATES: [&str; 3] = ["pending", "success", "failure"];
/// Maximum sizes of a status's name and description.
const NAME_BYTES: usize = 256;
const DESCRIPTION_BYTES: usize = 2048;

/// Approves a pull request, or withdraws the caller's approval.
pub(crate) fn approve_pull_request<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ApprovePullRequest,
) -> Reply<'a, Vec<wire::Approval>> {
    let verb = if request.withdraw { "withdrawn from" } else { "of" };
    let call =
        call!(APPROVE_PULL_REQUEST, request.repository).about(format!("{verb} pull request {}", request.id));
    let handle = move |wire::ApprovePullRequest { repository, id, commit_id, withdraw, .. },
                       by: RequestContext| async move {
        let review = match withdraw {
            true => Review::Withdraw,
            false => {
                Review::Approve(Box::pin(build_approval(service, caller, &repository, id, commit_id)).await?)
            }
        };
        approve_pull(&service.catalog, &repository, id, commit_id, &review, &by).await?;
        show_approvals(service, &repository, id).await.map_err(Error::that_may_have_happened)
    };
    service.write(caller, call, request, handle)
}

/// Lists the approvals of a pull request.
pub(crate) async fn list_approvals(
    service: &Service,
    _: &Caller,
    request: wire::ListApprovals,
) -> Result<Vec<wire::Approval>, Error> {
    show_approvals(service, &request.repository, request.id).await
}

/// Sets the caller's status on a commit.
pub(crate) async fn report_status(
    service: &Service,
    caller: &Caller,
    wire::ReportStatus { repository, reference, name, state, description, .. }: wire::ReportStatus,
    by: RequestContext,
) -> Result<wire::Statuses, Error> {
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
    let commit = store_commit_status(
        &service.catalog,
        caller,
        &repository,
        &reference,
        [&name, &state, &description],
        &by,
    )
    .await?;
    show_statuses(service, &repository, commit).await.map_err(Error::that_may_have_happened)
}

/// Lists the statuses of a commit.
pub(crate) async fn list_statuses(
    service: &Service,
    caller: &Caller,
    wire::ListStatuses { repository, reference, .. }: wire::ListStatuses,
) -> Result<wire::Statuses, Error> {
    show_statuses(
        service,
        &repository,
        get_commit_at(&service.catalog, caller, &repository, &reference).await?.0,
    )
    .await
}

/// Returns the caller's approval of a commit, or of the source's head, with how much of the change the caller can see.
async fn build_approval(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    id: PullId,
    named: Option<CommitId>,
) -> Result<Approval, Error> {
    let (principal, pull) = (&caller.principal, get_pull(&service.catalog, repository, id).await?);
    let mut approval = Approval {
        user: principal.user.clone(),
        time: service.clock.now().seconds,
        user_id: principal.id(),
        address: principal.rights.address().map(|address| address.to_string()).unwrap_or_default(),
        ..Approval::default()
    };
    // The operation refuses it, unless it has the result of an earlier attempt.
    if pull.state != PullState::Open {
        return Ok(approval);
    }
    let (head, files) = open_proposal(service, repository, &pull).await?;
    approval.commit = named.unwrap_or(head).to_hex();
    if named.is_some_and(|named| named != head) {
        return Ok(approval);
    }
    let visibility = visibility_of_pull(caller, repository, &pull);
    approval.saw_all = files.are_shown_by(&visibility, None).await?;
    if !approval.saw_all {
        let checks = get_shared_checks(service)
            .required(&read_check_settings(&service.catalog, repository).await?.required.document)?;
        for check in checks.iter().filter(|check| check.guards(pull.destination.as_str())) {
            if let Rule::Approvals { approvers: Approvers { paths: Some(paths), .. }, .. } = &check.rule
                && files.include(paths).await?
                && files.are_shown_by(&visibility, Some(paths)).await?
            {
                approval.saw_checks.push(check.name.clone());
            }
        }
        if approval.saw_checks.is_empty() {
            let message = format!(
                "pull request {id} changes paths that user '{}' may not read, so that user's approval would count for nothing",
                principal.user
            );
            let refusal = Error::new(Code::PermissionDenied, Action::ReadObject.name(), message);
            return Err(refusal.with_reason(Reason::MissingPermission));
        }
        caller.warnings.add(&format!(
            "pull request {id} also changes paths that you may not read: your approval counts only for the checks {}",
            approval.saw_checks.join(", ")
        ));
    }
    Ok(approval)
}

async fn show_approvals(
    service: &Service,
    repository: &RepositoryName,
    id: PullId,
) -> Result<Vec<wire::Approval>, Error> {
    let pull = get_pull(&service.catalog, repository, id).await?;
    let merged = match pull.state {
        PullState::Merged { commit, .. } => {
            load_created_commit(&service.catalog, repository, commit).await?.parents.get(1).copied()
        }
        _ => None,
    };
    let head = match get_branch(&service.catalog, repository, &pull.source).await {
        Err(deleted) if deleted.code() == Code::BranchNotFound => merged,
        branch => merged.or(Some(branch?.head)),
    };
    let (approvals, head) =
        (load_approvals(&service.catalog, repository, id).await?, head.map(|id| id.to_hex()));
    let mut current: Vec<_> = approvals.iter().map(|one| Some(&one.commit) == head.as_ref()).collect();
    if pull.state == PullState::Open && current.contains(&true) {
        current = Box::pin(find_counted_approvals(service, repository, &pull, &approvals)).await?;
    }
    let shown = |(Approval { user, commit, time, .. }, is_current): (Approval, bool)| {
        Ok(wire::Approval::new(user, commit.parse::<CommitId>()?, Time::from_seconds(time), is_current))
    };
    approvals.into_iter().zip(current).map(shown).collect()
}

/// Returns for each approval whether it counts. None does if a branch or the merge base is gone.
async fn find_counted_approvals(
    service: &Service,
    repository: &RepositoryName,
    pull: &PullRecord,
    approvals: &[Approval],
) -> Result<Vec<bool>, Error> {
    let (head, files) = match open_proposal(service, repository, pull).await {
        Err(error)
            if matches!(error.code(), Code::BranchNotFound | Code::NoMergeBase | Code::DataNotFound) =>
        {
            return Ok(vec![false; approvals.len()]);
        }
        proposed => proposed?,
    };
    let refs = [pull.source.as_str(), pull.destination.as_str()];
    Proposal::new(service, repository, refs, head, &files).await?.counted(approvals).await
}

async fn show_statuses(
    service: &Service,
    repository: &RepositoryName,
    commit: CommitId,
) -> Result<wire::Statuses, Error> {
    let shown = |CommitStatus { name, state, description, user, time, .. }| {
        wire::CommitStatus::new(name, state, description, user, Time::from_seconds(time))
    };
    let statuses: Vec<_> =
        load_statuses(&service.catalog, repository, commit).await?.into_iter().map(shown).collect();
    Ok(wire::Statuses::new(commit, statuses))
}
