//! The handlers of the requests about collections and the expiry of branches.

use braid_audit::{AuditLog, Priority, Record};
use braid_auth::Principal;
use braid_catalog::{BranchExpiry, BranchExpiryRule, RequestContext};
use braid_policy::{Action, Resource, Rights};
use braid_resources::shares::Tenant;
use braid_service::extend::{
    accept_retention, add_result, record, require_everywhere, warn_of_branches, warn_of_versions,
};
use braid_service::{Caller, Reply, Service, call};
use braid_types::{Error, GcPlan, RefKind, RepositoryName};
use braid_wire as wire;
use futures::{Stream, TryStreamExt};

use crate::control::{insert_gc_run, load_gc_status, set_gc_paused, undo_expiry};
use crate::idle_branches::{IdleBranch, load_branch_expiry, store_branch_expiry};
use crate::plan::{GcPlanOptions, GcPlanReport, compute_gc_plan};
use crate::ref_shares::RefShare;
use crate::runner::spawn_collection;
use crate::space::SpaceMeasurements;

/// Starts a garbage collection.
pub(crate) async fn start_gc(
    service: &Service,
    caller: &Caller,
    request: wire::StartGc,
    by: RequestContext,
) -> Result<braid_types::GcStatus, Error> {
    insert_gc_run(&service.catalog, caller, &request.repository, &request.options, &by).await?;
    spawn_collection(service, request.repository.clone());
    warn_of_versions(service, caller, &request.repository).await;
    load_gc_status(&service.catalog, &request.repository).await
}

/// Returns the state of the latest garbage collection.
pub(crate) async fn get_gc_status(
    service: &Service,
    caller: &Caller,
    request: wire::GetGcStatus,
) -> Result<braid_types::GcStatus, Error> {
    warn_of_versions(service, caller, &request.repository).await;
    load_gc_status(&service.catalog, &request.repository).await
}

/// Pauses a garbage collection.
pub(crate) async fn pause_gc(
    service: &Service,
    _: &Caller,
    request: wire::PauseGc,
    by: RequestContext,
) -> Result<braid_types::GcStatus, Error> {
    set_gc_paused(&service.catalog, &request.repository, &by).await?;
    load_gc_status(&service.catalog, &request.repository).await
}

/// Restores the expired commits whose data is still there.
pub(crate) async fn undo_gc(
    service: &Service,
    _: &Caller,
    request: wire::UndoGc,
) -> Result<wire::RestoredCommits, Error> {
    Ok(wire::RestoredCommits { commits: undo_expiry(&service.catalog, &request.repository).await? })
}

/// Returns the rules by which idle branches expire.
pub(crate) async fn get_branch_expiry(
    service: &Service,
    _: &Caller,
    request: wire::GetBranchExpiry,
) -> Result<wire::BranchExpiry, Error> {
    let rules = load_branch_expiry(&service.catalog, &request.repository).await?.rules.into_iter();
    let rules: Vec<_> = rules.map(|rule| wire::BranchExpiryRule::new(rule.pattern, rule.days)).collect();
    Ok(wire::BranchExpiry::new(rules))
}

/// Replaces the rules by which idle branches expire.
pub(crate) fn set_branch_expiry<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::SetBranchExpiry,
) -> Reply<'a, wire::BranchExpiry> {
    let texts: Vec<_> = request.rules.iter().map(|rule| format!("{}={}", rule.pattern, rule.days)).collect();
    let call = call!(SET_BRANCH_EXPIRY, request.repository).about(texts.join(" "));
    let handle = move |request: wire::SetBranchExpiry, by: RequestContext| async move {
        let rule = |rule: &wire::BranchExpiryRule| BranchExpiryRule {
            pattern: rule.pattern.clone(),
            days: rule.days,
        };
        let expiry = BranchExpiry { rules: request.rules.iter().map(rule).collect() };
        let expected =
            request.expected.map(|seen| BranchExpiry { rules: seen.rules.iter().map(rule).collect() });
        store_branch_expiry(&service.catalog, &request.repository, &expiry, expected.as_ref(), &by).await?;
        Ok(wire::BranchExpiry::new(request.rules))
    };
    service.write(caller, call, request, handle)
}

/// Records that a collection has deleted an idle branch.
pub(super) fn audit_expiry(
    log: &AuditLog,
    repository: &RepositoryName,
    branch: &IdleBranch,
    by: &RequestContext,
) {
    let deletion = Action::DeleteBranch.on(Resource::Ref(repository.as_str(), branch.name.as_str()));
    let expiry = Record {
        request_id: by.request.to_string(),
        detail: format!("idle at commit {} since {}", branch.head, branch.idle_since.whole_seconds()),
        ..record(&Principal::in_process(&by.principal, Rights::new([])), "gc.expire_branch", &[deletion])
    };
    log.add(add_result(expiry, None), Priority::High);
}

/// Maximum number of refs whose shares a plan has.
const REF_SHARES: usize = 100;
/// Maximum number of idle branches that a plan names.
const IDLE_BRANCHES: usize = 1000;

/// Computes what a garbage collection would delete.
pub(crate) async fn plan_gc(
    service: &Service,
    caller: &Caller,
    request: wire::PlanGc,
) -> Result<impl Stream<Item = Result<wire::GcPlan, Error>> + Send + use<>, Error> {
    warn_of_versions(service, caller, &request.repository).await;
    let tried_retention = request.tried_retention.as_ref().map(accept_retention).transpose()?;
    if let Some(tried) = &request.tried_retention {
        let branches = tried.branches.iter().map(|rule| rule.branch.as_str()).collect();
        warn_of_branches(service, caller, &request.repository, branches).await;
    }
    if !may_see_shares(&caller.principal.rights, &request) {
        caller.warnings.add("the plan has only totals: its parts need fs:ListObjects on all paths and refs");
    }
    let options = GcPlanOptions { full: request.full, by_ref: request.by_ref, tried_retention };
    let reports =
        compute_gc_plan(&service.catalog, request.repository.clone(), options, service.namespaces.clone());
    let rights = caller.principal.rights.clone();
    Ok(reports.map_ok(move |report| shown(report, &request, &rights)))
}

/// The shares of a plan name folders, and a small one gives the size of a single object.
fn may_see_shares(rights: &Rights, request: &wire::PlanGc) -> bool {
    rights.allows(&require_everywhere(Action::ListObjects, &request.repository))
}

/// Converts a report, without the shares and refs that the caller may not list.
fn shown(mut report: GcPlanReport, request: &wire::PlanGc, rights: &Rights) -> wire::GcPlan {
    if !may_see_shares(rights, request) {
        (report.plan.by_prefix, report.plan.by_commit, report.by_ref) = Default::default();
    }
    let may_list = |kind, name: &str| {
        let action = if kind == RefKind::Tag { Action::ListTags } else { Action::ListBranches };
        rights.allows(&action.on(Resource::Ref(request.repository.as_str(), name)))
    };
    let shares = report.by_ref.into_iter().filter(|share| may_list(share.kind, &share.name));
    let share = |RefShare { name, kind, objects, bytes }| wire::RefShare::new(name, kind, objects, bytes);
    let by_ref = shares.take(REF_SHARES).map(share).collect();
    let idle_branch_count = report.idle_branches.len() as u64;
    let branches =
        report.idle_branches.into_iter().filter(|branch| may_list(RefKind::Branch, branch.name.as_str()));
    let branch = |IdleBranch { name, head, idle_since }| wire::IdleBranch::new(name, head, idle_since);
    let idle_branches = branches.take(IDLE_BRANCHES).map(branch).collect();
    let GcPlan { files_read, total, uncommitted, by_commit, by_prefix, recent } = report.plan;
    wire::GcPlan {
        files_read,
        total,
        uncommitted,
        by_commit,
        by_prefix,
        by_ref,
        idle_branches,
        idle_branch_count,
        is_held: report.is_held,
        recent,
        keeps_all_commits: report.keeps_all_commits,
        tried_retention: request.tried_retention.clone(),
    }
}

/// Measures what takes the space of a repository.
pub(crate) async fn measure_space(
    service: &Service,
    caller: &Caller,
    request: wire::MeasureSpace,
) -> Result<impl Stream<Item = Result<wire::RepositorySpace, Error>> + Send + use<>, Error> {
    warn_of_versions(service, caller, &request.repository).await;
    let tenant = Tenant::new(&caller.principal.user, Some(request.repository.as_str()));
    let measurements = service.features.get::<SpaceMeasurements>();
    Ok(measurements.measure(&service.catalog, tenant, request.repository, service.namespaces.clone()))
}
