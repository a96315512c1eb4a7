//! The requests about legal holds and approvals.

use braid_auth::Principal;
use braid_catalog::extend::{ErasureRules, LegalHold};
use braid_policy::{Action, Resource};
use braid_service::{Caller, Service};
use braid_types::{Code, Error, RepositoryName, Result, Time, limits};
use braid_wire as wire;

use crate::held_paths::check_held_path;
use crate::rules::change_erasure_rules;

/// Returns whether a repository demands approvals, and its legal holds.
pub(crate) async fn get_erasure_rules(
    service: &Service,
    caller: &Caller,
    wire::GetErasureRules { repository, .. }: wire::GetErasureRules,
) -> Result<wire::ErasureRules> {
    let rules = crate::rules::get_erasure_rules(&service.catalog, &repository).await?;
    if !rules.holds.is_empty() {
        require_sight_of_holds(service, &caller.principal, &repository)?;
    }
    Ok(shown(rules))
}

/// Demands approvals, or asks to end that.
pub(crate) async fn set_erasure_approval(
    service: &Service,
    caller: &Caller,
    request: wire::SetErasureApproval,
) -> Result<wire::ErasureRules> {
    let change = |rules: &mut ErasureRules| {
        rules.set_approval(request.needs_approval, &caller.principal.user);
        Ok(())
    };
    change_erasure_rules(&service.catalog, &request.repository, &change).await.map(shown)
}

/// Sets a legal hold.
pub(crate) async fn add_legal_hold(
    service: &Service,
    caller: &Caller,
    wire::AddLegalHold { repository, path, reason, allow_unmatched }: wire::AddLegalHold,
) -> Result<wire::ErasureRules> {
    check_reason(&reason)?;
    if !crate::rules::get_erasure_rules(&service.catalog, &repository).await?.holds.contains_key(&path) {
        check_held_path(&service.catalog, caller, &repository, &path, allow_unmatched).await?;
    }
    let hold =
        LegalHold { reason, user: caller.principal.user.clone(), created: service.clock.now().seconds };
    let change = |rules: &mut ErasureRules| {
        let found = rules.holds.entry(path.clone()).or_insert_with(|| hold.clone());
        if found.reason == hold.reason {
            return Ok(());
        }
        let message = format!("'{path}' has a legal hold already, for another reason: {}", found.reason);
        Err(Error::new(Code::PreconditionFailed, &path, message))
    };
    change_erasure_rules(&service.catalog, &repository, &change).await.map(shown)
}

/// Releases a legal hold.
pub(crate) async fn release_legal_hold(
    service: &Service,
    _: &Caller,
    wire::ReleaseLegalHold { repository, path, .. }: wire::ReleaseLegalHold,
) -> Result<wire::ErasureRules> {
    let message = format!("'{path}' has no legal hold: see `braid erase hold list {repository}`");
    let missing = Error::new(Code::SettingNotFound, &path, message);
    let change =
        |rules: &mut ErasureRules| rules.holds.remove(&path).map(drop).ok_or_else(|| missing.clone());
    change_erasure_rules(&service.catalog, &repository, &change).await.map(shown)
}

/// Holds name paths and legal matters, so only those see them who set them or whom they stop.
fn require_sight_of_holds(
    service: &Service,
    principal: &Principal,
    repository: &RepositoryName,
) -> Result<()> {
    let whole = Resource::Repository(repository.as_str());
    if principal.rights.allows(&Action::EraseData.on(whole)) {
        return Ok(());
    }
    service.require(principal, wire::rpc::GET_ERASURE_RULES.name, &[Action::ManageErasureRules.on(whole)])
}

pub(super) fn check_reason(reason: &str) -> Result<()> {
    if !reason.trim().is_empty() && reason.len() <= limits::ERASURE_REASON_BYTES {
        return Ok(());
    }
    let message = format!("a reason is needed, of at most {} bytes", limits::ERASURE_REASON_BYTES);
    Err(Error::new(Code::InvalidArgument, "reason", message))
}

fn shown(rules: ErasureRules) -> wire::ErasureRules {
    let hold = |(path, LegalHold { reason, user, created })| wire::LegalHold {
        path,
        reason,
        user,
        created_at: Some(Time::from_seconds(created)),
    };
    wire::ErasureRules {
        needs_approval: rules.needs_approval,
        waiver_requested_by: rules.waiver_requested_by,
        holds: rules.holds.into_iter().map(hold).collect(),
    }
}
