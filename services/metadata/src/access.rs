//! Users, groups, grants, tokens and signing in.

mod authentication;
mod bindings;
pub(crate) mod grants;
pub(crate) mod groups;
pub(crate) mod login;
mod tokens;
mod upgrade;
mod users;
