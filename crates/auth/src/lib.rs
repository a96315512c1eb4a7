//! Authentication: users, access keys with secrets sealed under a master key, and login sessions.

mod basic;
mod cache;
mod change;
mod error;
mod key_ring;
mod keys;
mod master_key;
mod record;
mod seal;
mod secret;
mod session;
mod users;

pub use basic::basic_credentials;
pub use error::AuthError;
pub use keys::{Keys, NewKey, Principal, SigningKey};
pub use master_key::{DerivedKeys, InvalidMasterKey, MasterKey};
pub use secret::Secret;
pub use session::{Session, Sessions};
pub use users::{KeyInfo, MOST_LISTED, Part, Span, User};
