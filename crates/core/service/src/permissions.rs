//! What requests need, and the one place where that is compared with a caller's rights.

pub(crate) mod creators;
pub(crate) mod needs;
mod of_access_requests;
pub(crate) mod of_erasure_requests;
mod of_file_requests;
mod of_import_requests;
pub(crate) mod of_requests;
pub(crate) mod of_row_requests;
pub(crate) mod paths;
mod ref_facts;

use braid_auth::Principal;
use braid_checks::ACTIONS_DIRECTORY;
use braid_policy::{Action, Permission, Resource};
use braid_types::{Code, Error, Reason, RepositoryName};

pub(crate) use creators::{is_creator, user_id};
pub(crate) use needs::Permissions;

pub(crate) use of_requests::{build_storage_resource, require_everywhere};
pub(crate) use paths::PathVisibility;
pub(crate) use ref_facts::{begin_transaction, to_look_up};

/// Returns the first of the permissions that a caller lacks.
pub fn find_missing_permission<'a, 'b>(
    principal: &Principal,
    needed: &'a [Permission<'b>],
) -> Option<&'a Permission<'b>> {
    needed.iter().find(|needed| !principal.rights.allows(needed))
}

/// Refuses a caller that lacks one of the permissions.
pub fn authorize(principal: &Principal, needed: &[Permission<'_>]) -> Result<(), Error> {
    find_missing_permission(principal, needed)
        .map_or(Ok(()), |missing| Err(build_refusal(principal, missing)))
}

pub(crate) fn build_refusal(principal: &Principal, missing: &Permission<'_>) -> Error {
    let rights = &principal.rights;
    let denied = rights.explain(missing).into_iter().find(|found| found.is_deny);
    let is_narrowed = rights.unscoped().allows(missing) && !rights.allows(missing);
    let cause = match (rights.limit(missing).filter(|_| is_narrowed), denied) {
        (Some(limit), _) => format!(": {limit}"),
        (None, Some(found)) => format!(": {} denies it", found.source),
        (None, None) if is_narrowed => ": the token's scope does not include it".to_owned(),
        (None, None) => String::new(),
    };
    let message = format!("user '{}' lacks the permission {missing}{cause}", principal.user);
    Error::new(Code::PermissionDenied, missing.action.name(), message).with_reason(Reason::MissingPermission)
}

/// Returns a refusal with the reason why its permission is needed.
pub fn explain_refusal(reason: &str, refusal: &Error) -> Error {
    Error::new(refusal.code(), refusal.subject(), format!("{reason}, and {refusal}"))
        .with_reason(Reason::MissingPermission)
}

/// Returns the permission that a move of a directory needs if it goes among the hooks. Its files get no
/// [author](braid_catalog::extend::ScriptAuthor), so they would run with the permissions of whoever commits them.
pub fn find_hook_move_permission<'a>(
    repository: &'a RepositoryName,
    destination: &str,
) -> Option<Permission<'a>> {
    let needed = Action::SetBranchProtectionRules.on(Resource::Repository(repository.as_str()));
    destination.starts_with(ACTIONS_DIRECTORY).then_some(needed)
}
