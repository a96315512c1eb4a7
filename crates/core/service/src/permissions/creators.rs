//! Telling a caller's own records from those of others.

use braid_auth::Principal;
use braid_catalog::{Creator, UserId};
use braid_types::IdentityHasher;

pub(crate) fn user_id(principal: &Principal) -> Option<UserId> {
    Some(UserId {
        number: principal.id()?,
        created: principal.user_created().seconds,
        is_scoped: principal.is_scoped(),
    })
}

/// Returns whether a caller is the user who created a record, and not only has its name.
pub fn is_creator(principal: &Principal, creator: Creator<'_>) -> bool {
    creator.is(&principal.user, user_id(principal))
}

/// Begins a digest that no other user gets, even with the same name.
pub fn begin_user_digest(principal: &Principal) -> IdentityHasher {
    IdentityHasher::new().string(&principal.user).int64(principal.id().unwrap_or_default().cast_signed())
}
