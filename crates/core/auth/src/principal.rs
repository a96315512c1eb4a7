//! Authenticated callers.

use std::fmt::Debug;
use std::sync::Arc;

use braid_policy::{Grant, Rights};
use braid_types::{Error, Time};

use crate::cache::Account;

/// An authenticated caller.
#[derive(Debug, Clone)]
pub struct Principal {
    /// The user's name: 1 to 255 bytes without control characters. Empty for nobody.
    pub user: String,
    /// The access key that was used, or from which a token was made; empty if there is none.
    pub key_id: String,
    /// What the caller could do when it was authenticated.
    pub rights: Rights,
    /// When its credentials expire.
    pub expires: Option<Time>,
    /// `None` for a caller that is not a stored user.
    pub(crate) user_id: Option<u64>,
    pub(crate) user_created: Time,
    pub(crate) key_expires: Option<Time>,
    pub(crate) machine_expiry: Option<crate::machine_expiry::MachineExpiry>,
    pub(crate) scopes: Vec<Grant>,
    pub(crate) proof: Option<Arc<dyn Proof>>,
    /// The ids of the tokens that its own was made from, and then that of its own. Empty if it has none.
    pub(crate) tokens: Vec<String>,
    /// The epoch of its token, and of those that it makes.
    pub(crate) epoch: u64,
    /// The identity that its certificate or its issuer's token has.
    pub(crate) identity: Option<Arc<str>>,
}

/// Credentials that can be revoked elsewhere, such as a certificate.
pub trait Proof: Debug + Send + Sync {
    /// Checks that they still hold.
    fn confirm(&self) -> Result<(), Error>;
}

/// The user on whose behalf something goes on after a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Author {
    /// The name.
    pub user: String,
    /// Tells the user from others that had the name.
    pub id: u64,
    /// The end of the credentials with which it was begun, if they limit what they create.
    pub expires: Option<Time>,
}

impl Principal {
    /// Returns a caller in this process. It is not a stored user, and keeps these rights.
    pub fn in_process(user: &str, rights: Rights) -> Self {
        Self {
            user: user.to_owned(),
            key_id: String::new(),
            rights,
            expires: None,
            user_id: None,
            user_created: Time::default(),
            key_expires: None,
            machine_expiry: None,
            scopes: Vec::new(),
            proof: None,
            tokens: Vec::new(),
            epoch: 0,
            identity: None,
        }
    }

    /// Returns a stored user with all its rights, and without credentials.
    pub(crate) fn of_account(user: &str, account: &Account) -> Self {
        Self {
            user_id: Some(account.id),
            user_created: account.created,
            epoch: account.revocations.epoch,
            ..Self::in_process(user, account.rights.clone())
        }
    }

    /// Returns a caller that has not signed in.
    pub fn anonymous() -> Self {
        Self::in_process("", Rights::new([]))
    }

    /// Returns the time beyond which no access key may last that this caller creates for `user`. Who signs in
    /// through an issuer cannot outlast that with a key.
    pub fn key_limit(&self, user: &str) -> Option<Time> {
        if self.key_id.is_empty() && self.user == user { self.expires } else { self.key_expires }
    }

    /// Returns what tells its user from others that had the name; `None` if it is not a stored user.
    pub fn id(&self) -> Option<u64> {
        self.user_id
    }

    /// Returns when its user was created; the Unix epoch if it is not a stored user.
    pub fn user_created(&self) -> Time {
        self.user_created
    }

    /// Returns the caller as an author; `None` if it is not a stored user.
    pub fn author(&self) -> Option<Author> {
        Some(Author { user: self.user.clone(), id: self.user_id?, expires: self.key_expires })
    }

    /// Returns the id of its session or token; empty if it has none.
    pub fn token_id(&self) -> &str {
        self.tokens.last().map_or("", String::as_str)
    }

    /// Returns whether a token limits it to a part of its user's rights.
    pub fn is_scoped(&self) -> bool {
        !self.scopes.is_empty()
    }
}
