//! The requests that manage users, groups, policies, grants and tokens, and those that sign people in and out.
//!
//! * **Rows:** `braid-auth` stores them. `upgrade.rs` converts the permissions of a store from before data format 6.
//! * **Requests:** `requests.rs` names their handlers, which are in `users.rs`, `groups.rs`, `bindings.rs`, `grants.rs`,
//!   `tokens.rs` and `login.rs`.
//! * **Rules:** `grants.rs` decides who may change a grant. `own_loss.rs` foresees that a change would cost its author the
//!   administration.
//! * **Jobs:** the scheduler calls `expire_tokens` in `tokens.rs`.
//! * **Tests** call the whole service, in `services/metadata/tests/`.
//!
//! The core never calls this crate: `braid-service` itself authenticates callers and checks their permissions.

mod bindings;
mod grants;
mod groups;
mod login;
mod own_loss;
mod requests;
mod tokens;
mod upgrade;
mod users;

pub use groups::parse_action_name;
pub use login::{BrowserLogin, BrowserRedirect, issuers_for_people};
pub use own_loss::{OwnLoss, RightsChange};
pub use requests::AccessRequests;
pub use tokens::expire_tokens;
pub use upgrade::convert_access;
