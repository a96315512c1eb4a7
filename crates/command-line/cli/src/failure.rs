//! Errors of commands.

use std::io;
use std::path::PathBuf;

use braid_client::{CredentialsFileError, TransferError};
use braid_types::{Code, Error, Reason};
use serde::Serialize;

use crate::exit::Exit;
use crate::remedies::Remedies;

/// The error of a command.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// The server or the object store refused, or could not be reached.
    #[error(transparent)]
    Service(#[from] Error),
    /// The server refused a merge for its conflicts.
    #[error("{error}")]
    Conflicts {
        /// The server's error.
        error: Box<Error>,
        /// What would resolve them.
        remedies: Remedies,
    },
    /// A local I/O operation failed.
    #[error("cannot {what}: {source}")]
    Local {
        /// The operation and its target.
        what: String,
        /// The cause.
        source: io::Error,
    },
    /// A local file or folder is unsuitable for the operation.
    #[error("{0}")]
    Unfit(String),
    /// A setting is invalid.
    #[error("{0}")]
    Setting(String),
    /// The configuration file is invalid.
    #[error("configuration file '{}' cannot be used: {reason}", path.display())]
    ConfigFile {
        /// The file.
        path: PathBuf,
        /// The reason.
        reason: String,
    },
    /// The arguments conflict, or one is missing.
    #[error("{0}")]
    Usage(String),
    /// Results can no longer be written.
    #[error("cannot write results: {0}")]
    Output(io::Error),
    /// The user answered no.
    #[error("nothing was changed")]
    Declined,
    /// The user interrupted the command.
    #[error("interrupted")]
    Interrupted,
}

impl Failure {
    /// Returns a function that wraps an I/O error of the local operation `what`.
    pub(crate) fn local(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        let what = what.into();
        move |source| Self::Local { what, source }
    }

    /// Returns the failure for a response that ended without the result of `what`.
    pub(crate) fn cut_off(what: &str) -> Self {
        let message = format!("the connection ended before the {what} was finished");
        Self::Service(Error::new(Code::Internal, "server", message).that_may_have_happened())
    }

    /// Returns the exit code for this failure.
    pub(crate) fn exit(&self) -> Exit {
        match self {
            Self::Usage(_) | Self::Setting(_) | Self::ConfigFile { .. } => Exit::Usage,
            // The reader closed the pipe because it has read enough.
            Self::Output(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Done,
            Self::Service(_)
            | Self::Conflicts { .. }
            | Self::Local { .. }
            | Self::Unfit(_)
            | Self::Output(_)
            | Self::Declined => Exit::Refused,
            Self::Interrupted => Exit::Interrupted,
        }
    }

    /// Returns the error code: one of the server's, or one of a few local ones.
    fn code(&self) -> &'static str {
        match self {
            Self::Service(error) => error.code().name(),
            Self::Conflicts { error, .. } => error.code().name(),
            Self::Local { .. } | Self::Unfit(_) | Self::Output(_) => "local_failure",
            Self::Usage(_) | Self::Setting(_) | Self::ConfigFile { .. } => "usage",
            Self::Declined => "declined",
            Self::Interrupted => "interrupted",
        }
    }

    /// Returns the failure as JSON.
    pub(crate) fn to_json(&self) -> String {
        let service = match self {
            Self::Service(error) => Some(error),
            Self::Conflicts { error, .. } => Some(&**error),
            _ => None,
        };
        let facts = Facts {
            code: self.code(),
            reason: service.and_then(Error::reason).map(Reason::name),
            subject: service.map(Error::subject).unwrap_or_default(),
            message: &self.to_string(),
            retryable: service.is_some_and(Error::is_retryable),
            may_have_happened: service.is_some_and(Error::may_have_happened),
        };
        serde_json::to_string(&Document { error: facts }).expect("strings and booleans are JSON")
    }
}

impl From<CredentialsFileError> for Failure {
    fn from(error: CredentialsFileError) -> Self {
        match error {
            CredentialsFileError::Unreadable { path, source } => {
                Self::Local { what: format!("read '{}'", path.display()), source }
            }
            CredentialsFileError::NoText { .. } => Self::Setting(error.to_string()),
            CredentialsFileError::Invalid(error) => Self::Service(error),
        }
    }
}

impl From<TransferError> for Failure {
    fn from(error: TransferError) -> Self {
        match error {
            TransferError::Service(error) => Self::Service(error),
            TransferError::Source { path, source } => {
                Self::Local { what: format!("read the data to upload to '{path}'"), source }
            }
            TransferError::Sink { path, source } => {
                Self::Local { what: format!("write the data of '{path}'"), source }
            }
        }
    }
}

#[derive(Serialize)]
struct Document<'a> {
    error: Facts<'a>,
}

#[derive(Serialize)]
struct Facts<'a> {
    code: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    subject: &'a str,
    message: &'a str,
    retryable: bool,
    may_have_happened: bool,
}

#[cfg(test)]
mod tests {
    use braid_types::Code;

    use super::*;

    #[test]
    fn programs_get_every_fact() {
        let error = Error::new(Code::Unavailable, "main", "it is \"gone\"").that_may_have_happened();
        let document: serde_json::Value = serde_json::from_str(&Failure::from(error).to_json()).unwrap();
        let expected = serde_json::json!({"error": {
            "code": "unavailable", "subject": "main", "message": "it is \"gone\"",
            "retryable": true, "may_have_happened": true,
        }});
        assert_eq!(document, expected);
        let full = Failure::from(Error::new(Code::Busy, "", "").with_reason(Reason::QueueFull));
        assert!(full.to_json().contains(r#""code":"busy","reason":"queue_full""#));
        let declined: serde_json::Value = serde_json::from_str(&Failure::Declined.to_json()).unwrap();
        assert_eq!(declined["error"]["code"], "declined");
        assert_eq!(declined["error"]["may_have_happened"], false);
    }

    #[test]
    fn a_reader_that_has_enough_is_no_failure() {
        let output = |kind| Failure::Output(io::Error::from(kind)).exit();
        assert_eq!(output(io::ErrorKind::BrokenPipe), Exit::Done);
        assert_eq!(output(io::ErrorKind::StorageFull), Exit::Refused);
    }
}
