//! Users, groups, policies, grants, tokens and signing in. The service itself authenticates callers and checks their permissions.

mod bindings;
mod grants;
mod groups;
mod login;
mod own_loss;
mod requests;
mod tokens;
mod upgrade;
mod users;

pub use groups::action;
pub use login::{BrowserLogin, BrowserRedirect, issuers_for_people};
pub use own_loss::{OwnLoss, RightsChange};
pub use requests::AccessRequests;
pub use tokens::expire_tokens;
pub use upgrade::convert_access;
