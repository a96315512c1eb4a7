//! The requests about legal holds and approvals.

use braid_auth::Principal;
use braid_catalog::{ErasureRules, LegalHold};
use braid_policy::{Action, Resource};
use braid_types::{Code, Error, RepositoryName, Result, Time, limits};
use braid_wire as wire;

use super::held_paths::check_held_path;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Returns whether a repository demands approvals, and its legal holds.
    pub fn get_erasure_rules<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetErasureRules,
    ) -> Reply<'a, wire::ErasureRules> {
        let call = call!(GET_ERASURE_RULES, request.repository);
        let handle = move |wire::GetErasureRules { repository, .. }| async move {
            let rules = self.catalog.erasure_rules(&repository).await?;
            if !rules.holds.is_empty() {
                self.require_sight_of_holds(&caller.principal, &repository)?;
            }
            Ok(shown(rules))
        };
        self.read(caller, call, request, handle)
    }

    /// Demands approvals, or asks to end that.
    pub fn set_erasure_approval<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetErasureApproval,
    ) -> Reply<'a, wire::ErasureRules> {
        let call = call!(SET_ERASURE_APPROVAL, request.repository)
            .about(if request.needs_approval { "on" } else { "off" }.to_owned());
        let handle = move |request: wire::SetErasureApproval| async move {
            let change = |rules: &mut ErasureRules| {
                rules.set_approval(request.needs_approval, &caller.principal.user);
                Ok(())
            };
            self.catalog.change_erasure_rules(&request.repository, &change).await.map(shown)
        };
        self.change(caller, call, request, handle)
    }

    /// Sets a legal hold.
    pub fn add_legal_hold<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::AddLegalHold,
    ) -> Reply<'a, wire::ErasureRules> {
        let call = call!(ADD_LEGAL_HOLD, request.repository).at_path(request.path.clone());
        let handle = move |wire::AddLegalHold { repository, path, reason, allow_unmatched }| async move {
            check_reason(&reason)?;
            if !self.catalog.erasure_rules(&repository).await?.holds.contains_key(&path) {
                check_held_path(&self.catalog, caller, &repository, &path, allow_unmatched).await?;
            }
            let hold =
                LegalHold { reason, user: caller.principal.user.clone(), created: self.clock.now().seconds };
            let change = |rules: &mut ErasureRules| {
                let found = rules.holds.entry(path.clone()).or_insert_with(|| hold.clone());
                if found.reason == hold.reason {
                    return Ok(());
                }
                let message =
                    format!("'{path}' has a legal hold already, for another reason: {}", found.reason);
                Err(Error::new(Code::PreconditionFailed, &path, message))
            };
            self.catalog.change_erasure_rules(&repository, &change).await.map(shown)
        };
        self.change(caller, call, request, handle)
    }

    /// Releases a legal hold.
    pub fn release_legal_hold<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ReleaseLegalHold,
    ) -> Reply<'a, wire::ErasureRules> {
        let call = call!(RELEASE_LEGAL_HOLD, request.repository).at_path(request.path.clone());
        let handle = move |wire::ReleaseLegalHold { repository, path, .. }| async move {
            let message = format!("'{path}' has no legal hold: see `braid erase hold list {repository}`");
            let missing = Error::new(Code::SettingNotFound, &path, message);
            let change =
                |rules: &mut ErasureRules| rules.holds.remove(&path).map(drop).ok_or_else(|| missing.clone());
            self.catalog.change_erasure_rules(&repository, &change).await.map(shown)
        };
        self.change(caller, call, request, handle)
    }

    /// Holds name paths and legal matters, so only those see them who set them or whom they stop.
    fn require_sight_of_holds(&self, principal: &Principal, repository: &RepositoryName) -> Result<()> {
        let whole = Resource::Repository(repository.as_str());
        if principal.rights.allows(&Action::EraseData.on(whole)) {
            return Ok(());
        }
        self.require(principal, wire::rpc::GET_ERASURE_RULES.name, &[Action::ManageErasureRules.on(whole)])
    }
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
