//! Users, groups, policies, access keys and tokens: how they are stored, and who a caller is.

mod access;
mod administrators;
mod attempts;
mod authenticate;
mod basic;
mod cache;
mod change;
mod error;
mod external;
pub mod installation;
mod key_ring;
mod keys;
mod last_use;
mod loader;
mod master_key;
mod principal;
mod record;
mod seal;
mod secret;
mod tokens;
mod users;

#[cfg(test)]
mod tests;

pub use access::{Access, AccessChange, Group, Policy, Subject};
pub use authenticate::{Freshness, SigningKey};
pub use basic::basic_credentials;
pub use error::AuthError;
pub use external::ExternalUser;
pub use keys::{Keys, NewKey};
pub use master_key::{DerivedKeys, InvalidMasterKey, MasterKey};
pub use principal::{Author, Principal, Proof};
pub use secret::Secret;
pub use tokens::{Session, TemporaryCredentials};
pub use users::{KeyInfo, MOST_LISTED, Part, Span, User};
