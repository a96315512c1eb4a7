//! Users, groups, grants, tokens and signing in.

mod authentication;
pub(crate) mod bindings;
pub(crate) mod grants;
pub(crate) mod groups;
mod kept_answers;
pub(crate) mod login;
pub(crate) mod own_loss;
pub(crate) mod tokens;
pub(crate) mod upgrade;
pub(crate) mod users;
