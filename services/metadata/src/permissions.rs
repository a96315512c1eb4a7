//! What requests need: actions on resources.

mod of_requests;
mod vocabulary;

use std::fmt::Debug;

use braid_auth::Principal;

pub(crate) use of_requests::Permissions;
pub use vocabulary::{Action, Permission, Resource};

/// Decides who may do what.
pub trait Policy: Debug + Send + Sync {
    /// Returns whether `principal` has a permission.
    fn allows(&self, principal: &Principal, permission: &Permission<'_>) -> bool;
}

/// The policy under which every user may do everything.
#[derive(Debug, Clone, Copy)]
pub struct AllowAll;

impl Policy for AllowAll {
    fn allows(&self, _: &Principal, _: &Permission<'_>) -> bool {
        true
    }
}
