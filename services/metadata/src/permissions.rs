//! What requests need, and the one place where that is compared with a caller's rights.

mod of_access_requests;
mod of_file_requests;
mod of_requests;
mod of_table_requests;
mod paths;

use braid_auth::Principal;
use braid_policy::Permission;
use braid_types::{Code, Error, Reason};

pub(crate) use of_requests::{Permissions, storage};
pub(crate) use paths::{Sight, VisibleEvents, withhold};

/// Returns the first of the permissions that a caller lacks.
pub(crate) fn missing<'a, 'b>(
    principal: &Principal,
    needed: &'a [Permission<'b>],
) -> Option<&'a Permission<'b>> {
    needed.iter().find(|needed| !principal.rights.allows(needed))
}

/// Refuses a caller that lacks one of the permissions.
pub(crate) fn authorize(principal: &Principal, needed: &[Permission<'_>]) -> Result<(), Error> {
    missing(principal, needed).map_or(Ok(()), |missing| Err(refusal(principal, missing)))
}

pub(crate) fn refusal(principal: &Principal, missing: &Permission<'_>) -> Error {
    let denied = principal.rights.explain(missing).into_iter().find(|found| found.is_deny);
    let cause = match denied {
        Some(found) => format!(": {} denies it", found.source),
        None if principal.rights.unscoped().allows(missing) && !principal.rights.allows(missing) => {
            ": the token's scope does not include it".to_owned()
        }
        None => String::new(),
    };
    let message = format!("user '{}' lacks the permission {missing}{cause}", principal.user);
    Error::new(Code::PermissionDenied, missing.action.name(), message).with_reason(Reason::MissingPermission)
}
