//! Object store errors, each with the affected key.

use braid_types::{Code, Error};

/// Error from a request to an object store.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ObjectError {
    /// There is no such object.
    #[error("no object \"{key}\"")]
    NotFound {
        /// The requested key.
        key: String,
    },
    /// The key exists, and the write must not overwrite it.
    #[error("object \"{key}\" already exists")]
    AlreadyExists {
        /// The key to be written.
        key: String,
    },
    /// The object is not the version that the write expected to replace or copy.
    #[error("object \"{key}\" is not the one expected: it has etag {found:?}")]
    Changed {
        /// The key to be written.
        key: String,
        /// The current entity tag; `None` if there is no such object, or the store did not say.
        found: Option<String>,
    },
    /// The store rejects the credentials, or they lack permission.
    #[error("access to \"{key}\" denied: {reason}")]
    Denied {
        /// The requested key.
        key: String,
        /// The store's message.
        reason: String,
    },
    /// The key is invalid.
    #[error("invalid key \"{key}\": {rule}")]
    InvalidKey {
        /// The requested key.
        key: String,
        /// The violated rule.
        rule: String,
    },
    /// No byte of the object is in the range.
    #[error("the requested range is outside object \"{key}\"")]
    InvalidRange {
        /// The requested key.
        key: String,
    },
    /// There is no such multipart upload: it was completed, aborted or never created.
    #[error("no such upload of \"{key}\"")]
    NoSuchUpload {
        /// The key of the upload.
        key: String,
    },
    /// An upload cannot be completed with these parts.
    #[error("invalid parts for \"{key}\": {rule}")]
    InvalidPart {
        /// The key of the upload.
        key: String,
        /// The violated rule.
        rule: String,
    },
    /// The source of the content failed before its end; nothing was written.
    #[error("the transfer of \"{key}\" was interrupted: {reason}")]
    BrokenOff {
        /// The key to be written.
        key: String,
        /// The source's error message.
        reason: String,
    },
    /// The request is invalid for another reason.
    #[error("invalid request for \"{key}\": {rule}")]
    InvalidRequest {
        /// The requested key.
        key: String,
        /// The violated rule.
        rule: String,
    },
    /// The store does not support the operation.
    #[error("cannot {what} \"{key}\" here")]
    Unsupported {
        /// The requested key.
        key: String,
        /// The unsupported operation, as a verb phrase.
        what: String,
    },
    /// No response arrived in time; the request may still take effect.
    #[error("request for \"{key}\" timed out")]
    Timeout {
        /// The requested key.
        key: String,
    },
    /// The store is temporarily unavailable; the request had no effect.
    #[error("store unavailable for \"{key}\": {reason}")]
    Unavailable {
        /// The requested key.
        key: String,
        /// The store's message.
        reason: String,
    },
    /// A conditional write met a concurrent write of its key; it had no effect.
    #[error("concurrent write of \"{key}\": {reason}")]
    WriteConflict {
        /// The key to be written.
        key: String,
        /// The store's message.
        reason: String,
    },
    /// The response was lost; the request may or may not have taken effect.
    #[error("no response for \"{key}\": {reason}")]
    Unknown {
        /// The requested key.
        key: String,
        /// The cause of the loss.
        reason: String,
    },
    /// The disk is full; nothing was written.
    #[error("no space left for \"{key}\"")]
    NoSpace {
        /// The key to be written.
        key: String,
    },
    /// The stored data is corrupt.
    #[error("object \"{key}\" is damaged: {reason}")]
    Damaged {
        /// The requested key.
        key: String,
        /// A description of the corruption.
        reason: String,
        /// Byte offset of the corrupt part in the object, if known.
        offset: Option<u64>,
    },
    /// The disk or the store failed before the request had any visible effect.
    #[error("request for \"{key}\" failed: {reason}")]
    Io {
        /// The requested key.
        key: String,
        /// The system's error message.
        reason: String,
    },
}

impl ObjectError {
    /// Converts this to a user-facing error about `subject`: the path, address or namespace that the caller
    /// knows.
    #[must_use]
    pub fn about(&self, subject: &str) -> Error {
        let code = match self {
            Self::NotFound { .. } => Code::DataNotFound,
            Self::AlreadyExists { .. } | Self::Changed { .. } => Code::Conflict,
            Self::NoSuchUpload { .. } => Code::UploadNotFound,
            Self::InvalidPart { .. } => Code::InvalidParts,
            Self::InvalidKey { .. }
            | Self::BrokenOff { .. }
            | Self::InvalidRequest { .. }
            | Self::Unsupported { .. } => Code::InvalidArgument,
            Self::Timeout { .. }
            | Self::Unavailable { .. }
            | Self::WriteConflict { .. }
            | Self::Unknown { .. } => Code::Unavailable,
            Self::NoSpace { .. } => Code::StorageFull,
            Self::Damaged { .. } => Code::Corrupt,
            Self::Denied { .. } | Self::InvalidRange { .. } | Self::Io { .. } => Code::Internal,
        };
        let message = match self {
            Self::Timeout { .. } => format!("the object store did not answer in time for '{subject}'"),
            Self::Unavailable { reason, .. }
            | Self::WriteConflict { reason, .. }
            | Self::Unknown { reason, .. } => {
                format!("the object store is not available for '{subject}': {reason}")
            }
            Self::NoSpace { .. } => format!("the object store has no space left for '{subject}'"),
            other => format!("the object store failed for '{subject}': {other}"),
        };
        Error::new(code, subject, message)
    }

    /// Returns the key of the failed request.
    #[must_use]
    pub fn key(&self) -> &str {
        match self {
            Self::NotFound { key }
            | Self::AlreadyExists { key }
            | Self::Changed { key, .. }
            | Self::Denied { key, .. }
            | Self::InvalidKey { key, .. }
            | Self::InvalidRange { key }
            | Self::NoSuchUpload { key }
            | Self::InvalidPart { key, .. }
            | Self::BrokenOff { key, .. }
            | Self::InvalidRequest { key, .. }
            | Self::Unsupported { key, .. }
            | Self::Timeout { key }
            | Self::Unavailable { key, .. }
            | Self::WriteConflict { key, .. }
            | Self::Unknown { key, .. }
            | Self::NoSpace { key }
            | Self::Damaged { key, .. }
            | Self::Io { key, .. } => key,
        }
    }

    /// Returns whether the fault lies with the store or its operator, not with the request.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        self.is_retryable()
            || matches!(
                self,
                Self::Denied { .. } | Self::NoSpace { .. } | Self::Damaged { .. } | Self::Io { .. }
            )
    }

    /// Returns whether a retry may succeed. Before retrying a conditional write that [may have
    /// happened](Self::may_have_happened), check the object's current state.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(
            self,
            Self::Timeout { .. }
                | Self::Unavailable { .. }
                | Self::WriteConflict { .. }
                | Self::Unknown { .. }
        )
    }

    /// Returns whether a write that failed with this error may have taken effect, or may still do so.
    #[must_use]
    pub fn may_have_happened(&self) -> bool {
        matches!(self, Self::Timeout { .. } | Self::Unknown { .. })
    }

    /// Replaces the key in the error, so that wrappers that map keys can report the caller's key.
    #[must_use]
    pub fn renamed(mut self, name: &str) -> Self {
        match &mut self {
            Self::NotFound { key }
            | Self::AlreadyExists { key }
            | Self::Changed { key, .. }
            | Self::Denied { key, .. }
            | Self::InvalidKey { key, .. }
            | Self::InvalidRange { key }
            | Self::NoSuchUpload { key }
            | Self::InvalidPart { key, .. }
            | Self::BrokenOff { key, .. }
            | Self::InvalidRequest { key, .. }
            | Self::Unsupported { key, .. }
            | Self::Timeout { key }
            | Self::Unavailable { key, .. }
            | Self::WriteConflict { key, .. }
            | Self::Unknown { key, .. }
            | Self::NoSpace { key }
            | Self::Damaged { key, .. }
            | Self::Io { key, .. } => name.clone_into(key),
        }
        self
    }
}
