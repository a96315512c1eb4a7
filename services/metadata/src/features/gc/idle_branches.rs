//! The rules by which idle branches expire, and the audit of their deletion.

use braid_audit::{AuditLog, Priority, Record};
use braid_auth::Principal;
use braid_catalog::{BranchExpiry, BranchExpiryRule, IdleBranch, RequestContext};
use braid_policy::{Action, Resource, Rights};
use braid_types::{Error, RepositoryName};
use braid_wire as wire;

use crate::call::audit::{ended, record};
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;

/// Returns the rules by which idle branches expire.
pub(crate) async fn get_branch_expiry(
    service: &Service,
    _: &Caller,
    request: wire::GetBranchExpiry,
) -> Result<wire::BranchExpiry, Error> {
    let rules =
        braid_catalog::get_branch_expiry(&service.catalog, &request.repository).await?.rules.into_iter();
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
        braid_catalog::set_branch_expiry(
            &service.catalog,
            &request.repository,
            &expiry,
            expected.as_ref(),
            &by,
        )
        .await?;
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
    log.add(ended(expiry, None), Priority::High);
}
