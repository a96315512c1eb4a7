//! Users, groups, policies, access keys, tokens and the secrets of hooks: how they are stored, and who a caller is.

mod access;
mod administrators;
mod attempts;
mod authenticate;
mod basic;
mod bindings;
mod cache;
mod change;
mod default_access;
mod error;
mod external;
mod identities;
pub mod installation;
mod job_credentials;
mod kept_answers;
mod key_ring;
mod keys;
mod last_use;
mod loader;
mod machine_expiry;
mod master_key;
mod moment;
mod principal;
mod provisional;
mod record;
mod repository_secrets;
mod seal;
mod secret;
mod server_bindings;
mod signatures;
mod suspension;
mod tokens;
mod upgrade;
mod users;

#[cfg(test)]
mod tests;

pub use access::{Access, AccessChange, Group, Policy, Subject};
pub use authenticate::{Freshness, SigningKey};
pub use basic::basic_credentials;
pub use bindings::Binding;
pub use error::AuthError;
pub use external::{ExternalIdentity, ExternalUser, MembershipChange, SignIn};
pub use kept_answers::{AnswerTicket, MAX_KEPT_ANSWER_BYTES};
pub use keys::{FIRST_ADMIN_USER, Keys, NewKey};
pub use master_key::{DerivedKeys, InvalidMasterKey, MasterKey};
pub use principal::{Author, Principal, Proof};
pub use provisional::ProvisionalAccounts;
pub use repository_secrets::{SecretInfo, SecretOwner};
pub use secret::Secret;
pub use server_bindings::{Bindable, BindingChange, FileDigest, Scope, ServerBindings};
pub use signatures::{PublicKey, Signer};
pub use tokens::{Session, TemporaryCredentials, TokenInfo};
pub use upgrade::Upgraded;
pub use users::{KeyInfo, MAX_LISTED, Part, Span, User};
