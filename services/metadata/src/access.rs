//! Users, groups, grants, tokens and signing in.

mod authentication;
mod bindings;
pub(crate) mod grants;
pub(crate) mod groups;
mod kept_answers;
pub(crate) mod login;
pub(crate) mod own_loss;
mod tokens;
mod upgrade;
mod users;
