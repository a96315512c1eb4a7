//! Errors of operations on users and keys.

use braid_kv::{Conflict, KvError};
use braid_types::{Code, Error};

/// An error from creating or checking a key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    /// The key does not exist or the secret is wrong. The error does not reveal which.
    #[error("unknown access key or wrong secret")]
    Unauthenticated,
    /// The user name is invalid.
    #[error("'{}' is not a user name: 1 to {limit} bytes without control characters", name.escape_debug())]
    InvalidUser {
        /// The name.
        name: String,
        /// Maximum length, in bytes.
        limit: usize,
    },
    /// Braid itself acts under this name.
    #[error("no user can be named '{name}', because Braid itself acts under that name")]
    ReservedUser {
        /// The name.
        name: String,
    },
    /// There is no such user.
    #[error("there is no user '{name}'")]
    UserNotFound {
        /// The name.
        name: String,
    },
    /// The user is suspended.
    #[error("user '{name}' is suspended: an administrator can run `braid user resume`")]
    Suspended {
        /// The name.
        name: String,
    },
    /// A user of that name exists.
    #[error("user '{name}' already exists")]
    UserExists {
        /// The name.
        name: String,
    },
    /// The user has no such key.
    #[error("user '{user}' has no access key '{id}'")]
    KeyNotFound {
        /// The user.
        user: String,
        /// The key's id.
        id: String,
    },
    /// The user has reached the limit of keys.
    #[error("user '{user}' has {limit} access keys, which is the limit")]
    TooManyKeys {
        /// The user.
        user: String,
        /// The limit.
        limit: usize,
    },
    /// The given access key is invalid.
    #[error(
        "'{id}' is not a valid access key: its id has 3 to 20 letters or digits, its secret 8 to 255 characters"
    )]
    InvalidKey {
        /// The key's id.
        id: String,
    },
    /// The stored secrets were sealed under another master key.
    #[error("the master key does not match the one that sealed this store's secrets")]
    WrongMasterKey,
    /// A stored record is corrupt.
    #[error("the stored record '{record}' cannot be read: {reason}")]
    Corrupt {
        /// The record.
        record: String,
        /// Description of the corruption.
        reason: String,
    },
    /// A stored record was written by a newer version.
    #[error("the stored record '{record}' has format {found}; this version reads up to {supported}")]
    Format {
        /// The record.
        record: String,
        /// Its format.
        found: u8,
        /// The newest supported format.
        supported: u8,
    },
    /// Every attempt conflicted with another transaction; nothing was written.
    #[error("could not write '{record}': {conflict}")]
    Contended {
        /// The record.
        record: String,
        /// The last conflict.
        conflict: Conflict,
    },
    /// The outcome of the write is unknown.
    #[error("outcome unknown for '{record}': {reason}")]
    Unknown {
        /// The record.
        record: String,
        /// The cause.
        reason: String,
    },
    /// A change of rights, or a sign-in, is refused.
    #[error(transparent)]
    Refused(#[from] Error),
    /// The store failed.
    #[error(transparent)]
    Kv(#[from] KvError),
}

impl From<AuthError> for Error {
    fn from(error: AuthError) -> Self {
        let message = error.to_string();
        match error {
            AuthError::Unauthenticated => Error::new(Code::Unauthenticated, "access key", message),
            AuthError::InvalidUser { name, .. } | AuthError::ReservedUser { name } => {
                Error::new(Code::InvalidName, name, message)
            }
            AuthError::UserNotFound { name } => Error::new(Code::UserNotFound, name, message),
            AuthError::Suspended { name } => Error::new(Code::Unauthenticated, name, message)
                .with_reason(braid_types::Reason::UserSuspended),
            AuthError::UserExists { name } => Error::new(Code::UserExists, name, message),
            AuthError::KeyNotFound { id, .. } => Error::new(Code::KeyNotFound, id, message),
            AuthError::TooManyKeys { user, .. } => Error::new(Code::LimitExceeded, user, message),
            AuthError::InvalidKey { id } => Error::new(Code::InvalidArgument, id, message),
            AuthError::WrongMasterKey => Error::new(Code::PreconditionFailed, "master key", message),
            AuthError::Corrupt { record, .. } => Error::new(Code::Corrupt, record, message),
            AuthError::Format { record, .. } => Error::new(Code::UnsupportedFormat, record, message),
            AuthError::Contended { record, .. } => Error::new(Code::Conflict, record, message),
            AuthError::Unknown { record, .. } => Error::new(Code::OutcomeUnknown, record, message),
            AuthError::Refused(error) => error,
            AuthError::Kv(error) => error.into(),
        }
    }
}
