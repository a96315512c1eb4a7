//! The state of a pull request's checks before its merge. Approvals and statuses are judged now. All other checks need the
//! merge's commit, so they are only looked up in the last attempt to merge.

use braid_catalog::{get_branch, get_repository};
use braid_checks::{Approvers, RequiredCheck, Rule};
use braid_policy::{Action, Resource};
use braid_service::extend::convert;
use braid_service::{Caller, Service};
use braid_types::{Code, CommitId, Error, RepositoryName, Result};
use braid_wire::{CheckResult, CheckRun, ListPullRequestChecks, PullRequestCheck, PullRequestChecks};

use super::{authorize_branches, visibility_of_pull};
use crate::checks::changed_files::open_proposed_files;
use crate::checks::handlers::visible_run;
use crate::checks::settings::read_check_settings;
use crate::checks::stored_runs::{RunFilter, scan_check_runs};
use crate::checks::{ReviewedChange, get_shared_checks};
use crate::pulls::get_pull;
use crate::pulls::record::{PullRecord, PullState};
use crate::pulls::reviews::load_reviews;

/// Number of the destination's latest runs among which the last attempt is looked for.
const RUNS: u32 = 100;

/// Returns the state of each check that the merge of an open pull request must pass.
pub(crate) async fn list_pull_request_checks(
    service: &Service,
    caller: &Caller,
    request: ListPullRequestChecks,
) -> Result<PullRequestChecks> {
    Box::pin(evaluate_pull_checks(service, caller, request)).await
}

async fn evaluate_pull_checks(
    service: &Service,
    caller: &Caller,
    request: ListPullRequestChecks,
) -> Result<PullRequestChecks> {
    let (name, id) = (&request.repository, request.id);
    let pull = get_pull(&service.catalog, name, id).await?;
    authorize_branches(caller, Action::ReadCommit, name, &pull)?;
    if pull.state != PullState::Open {
        let message = format!("pull request {} is not open, so no check waits for it", pull.label());
        return Err(Error::new(Code::PullRequestNotOpen, pull.id.to_string(), message));
    }
    let head = get_branch(&service.catalog, name, &pull.source).await?.head;
    let attempt = find_last_attempt(service, caller, name, &pull, head).await?.unwrap_or_default();
    let mut checks = Box::pin(evaluate_required_checks(service, caller, name, &pull, head, &attempt)).await?;
    let hooks = failures(&attempt).filter(|result| !result.action.is_empty());
    checks.extend(hooks.map(|hook| failed_in(&attempt, &format!("{}: {}", hook.action, hook.name), hook)));
    Ok(PullRequestChecks::new(head, checks))
}

async fn evaluate_required_checks(
    service: &Service,
    caller: &Caller,
    name: &RepositoryName,
    pull: &PullRecord,
    head: CommitId,
    attempt: &CheckRun,
) -> Result<Vec<PullRequestCheck>> {
    let all = get_shared_checks(service)
        .required(&read_check_settings(&service.catalog, name).await?.required.document)?;
    let required: Vec<_> = all.iter().filter(|check| check.guards(pull.destination.as_str())).collect();
    if required.is_empty() {
        return Ok(Vec::new());
    }
    let repository = get_repository(&service.catalog, name).await?;
    let onto = get_branch(&service.catalog, name, &pull.destination).await?.head;
    let files = open_proposed_files(service, &repository, onto, head).await?;
    let reviews = load_reviews(&service.catalog, &repository.id, Some(pull.id), Some(head)).await?;
    let change = ReviewedChange {
        service,
        repository: &repository,
        branch: pull.destination.as_str(),
        source: pull.source.as_str(),
        before: Some(onto),
        merged: Some(head),
        pull: Some(pull.id),
        files: &files,
        is_planned: false,
        is_promotion: false,
        decided_files: &[],
    };
    let visibility = visibility_of_pull(caller, name, pull);
    let sees_all = visibility.is_all() || files.are_shown_by(&visibility, None).await?;
    let mut states = Vec::new();
    for check in required {
        states.push(if !sees_all && has_hidden_paths(caller, name, pull, check) {
            at_merge(check, "it depends on paths that you may not list")
        } else if let Some(finding) = Box::pin(change.judge(check, &reviews)).await? {
            PullRequestCheck::new(&check.name, finding.state, finding.summary, None::<String>)
        } else {
            state_after(attempt, check)
        });
    }
    Ok(states)
}

/// Returns the run of the last attempt to merge this head, as far as the caller may see it.
async fn find_last_attempt(
    service: &Service,
    caller: &Caller,
    name: &RepositoryName,
    pull: &PullRecord,
    head: CommitId,
) -> Result<Option<CheckRun>> {
    if !caller.principal.rights.allows(&Action::ReadAction.on(Resource::Repository(name.as_str()))) {
        return Ok(None);
    }
    let (filter, page) =
        (RunFilter::Branch(pull.destination.clone()), convert::page_request(Some(RUNS), None));
    let runs = scan_check_runs(&service.catalog, name, &filter, &page).await?.items;
    let (id, head) = (pull.id.to_string(), head.to_hex());
    let last = runs.into_iter().find(|run| run.pull == id && run.pull_head == head);
    Ok(last.and_then(|run| visible_run(caller, name, run)))
}

/// Returns whether the state of a check would tell the caller that paths have changed which it may not list.
fn has_hidden_paths(
    caller: &Caller,
    name: &RepositoryName,
    pull: &PullRecord,
    check: &RequiredCheck,
) -> bool {
    let Rule::Approvals { approvers: Approvers { paths: Some(paths), .. }, .. } = &check.rule else {
        return false;
    };
    let may_list = |branch: &str, prefix: &str| {
        caller.principal.rights.allows(&Action::ListObjects.on(Resource::Prefix(
            name.as_str(),
            branch,
            prefix,
        )))
    };
    !paths
        .prefixes()
        .into_iter()
        .all(|prefix| may_list(pull.source.as_str(), prefix) && may_list(pull.destination.as_str(), prefix))
}

/// Returns the state of a check that needs the merge's commit. To have passed before says nothing of the next attempt.
fn state_after(attempt: &CheckRun, check: &RequiredCheck) -> PullRequestCheck {
    let failure = failures(attempt).find(|result| result.action.is_empty() && result.name == check.name);
    match (failure, &check.rule) {
        (Some(result), _) => failed_in(attempt, &check.name, result),
        (None, Rule::CommitMetadata(required)) => {
            at_merge(check, &format!("needs the metadata '{}'", required.keys().join("', '")))
        }
        (None, _) => at_merge(check, ""),
    }
}

fn failures(run: &CheckRun) -> impl Iterator<Item = &CheckResult> {
    run.results.iter().filter(|result| result.status == "failed")
}

fn failed_in(run: &CheckRun, name: &str, result: &CheckResult) -> PullRequestCheck {
    PullRequestCheck::new(name, "failed", &result.failure, Some(run.id.clone()))
}

fn at_merge(check: &RequiredCheck, detail: &str) -> PullRequestCheck {
    PullRequestCheck::new(&check.name, "at_merge", detail, None::<String>)
}
