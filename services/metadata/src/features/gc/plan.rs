//! Plans of garbage collections.

use braid_catalog::{GcPlanOptions, GcPlanReport, IdleBranch, RefShare};
use braid_policy::{Action, Resource, Rights};
use braid_types::{Error, GcPlan, RefKind, RepositoryName};
use braid_wire as wire;
use futures::{Stream, TryStreamExt};

use crate::call::stream::Batches;
use crate::call::{Reply, call};
use crate::operation::buckets::warn_of_versions;
use crate::service::Service;
use crate::service::caller::Caller;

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
    let options = GcPlanOptions { full: request.full, by_ref: request.by_ref };
    let reports = braid_catalog::plan_gc(
        &service.catalog,
        request.repository.clone(),
        options,
        service.namespaces.clone(),
    );
    let rights = caller.principal.rights.clone();
    Ok(reports.map_ok(move |report| shown(report, &request.repository, &rights)))
}

/// Converts a report, without the refs that the caller may not list.
fn shown(report: GcPlanReport, repository: &RepositoryName, rights: &Rights) -> wire::GcPlan {
    let may_list = |kind, name: &str| {
        let action = if kind == RefKind::Tag { Action::ListTags } else { Action::ListBranches };
        rights.allows(&action.on(Resource::Ref(repository.as_str(), name)))
    };
    let shares = report.by_ref.into_iter().filter(|share| may_list(share.kind, &share.name));
    let share = |RefShare { name, kind, objects, bytes }| wire::RefShare::new(name, kind, objects, bytes);
    let by_ref = shares.take(REF_SHARES).map(share).collect();
    let idle_branch_count = report.idle_branches.len() as u64;
    let branches =
        report.idle_branches.into_iter().filter(|branch| may_list(RefKind::Branch, branch.name.as_str()));
    let branch = |IdleBranch { name, head, idle_since }| wire::IdleBranch::new(name, head, idle_since);
    let idle_branches = branches.take(IDLE_BRANCHES).map(branch).collect();
    let GcPlan { files_read, total, uncommitted, by_commit, by_prefix } = report.plan;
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
    }
}
