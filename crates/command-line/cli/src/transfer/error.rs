//! Errors of a transfer: of one file, or of all.

use std::io;

use braid_client::TransferError as ClientError;
use braid_types::{Code, Error};

use crate::failure::Failure;

/// The operation that fails for a name which the file system does not take.
const USE_NAME: &str = "use its name on this disk";

/// The error of a file transfer.
#[derive(Debug)]
pub(crate) enum TransferError {
    /// Affects only this file: the others continue.
    File(Failure),
    /// Affects all files: the command ends.
    All(Failure),
}

impl TransferError {
    /// Creates an error that affects only this file.
    pub(crate) fn file(reason: impl std::fmt::Display) -> Self {
        Self::File(Failure::Unfit(reason.to_string()))
    }

    /// Creates the error for data that could not be written to its file.
    pub(crate) fn unwritable(cause: io::Error) -> Self {
        if is_fatal(cause.kind()) {
            cause.into()
        } else {
            Self::file(format_args!("it cannot be written: {cause}"))
        }
    }

    /// Returns whether the file system does not take the file's name, so that no retry can succeed.
    pub(crate) fn is_about_the_name(&self) -> bool {
        matches!(self, Self::File(Failure::Local { what, .. }) if what == USE_NAME)
    }

    /// Converts the error into the failure of a single-file command. `action` describes what failed: "upload
    /// 'a'".
    pub(crate) fn into_failure(self, action: &str) -> Failure {
        match self {
            Self::File(Failure::Unfit(reason)) => Failure::Unfit(format!("cannot {action}: {reason}")),
            Self::File(failure) | Self::All(failure) => failure,
        }
    }
}

impl From<io::Error> for TransferError {
    fn from(error: io::Error) -> Self {
        if is_fatal(error.kind()) {
            return Self::All(Failure::Local { what: "go on".into(), source: error });
        }
        if matches!(error.kind(), io::ErrorKind::InvalidInput | io::ErrorKind::InvalidFilename) {
            return Self::File(Failure::Local { what: USE_NAME.into(), source: error });
        }
        Self::file(error)
    }
}

impl From<Error> for TransferError {
    /// The client has retried already: a server that is unreachable now is unreachable for the next file too.
    fn from(error: Error) -> Self {
        let unreachable = error.is_retryable() && error.code() != Code::Conflict;
        if unreachable || error.may_have_happened() || error.code() == Code::Unauthenticated {
            return Self::All(error.into());
        }
        Self::File(error.into())
    }
}

impl From<ClientError> for TransferError {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Service(error) => error.into(),
            ClientError::Source { source, .. } => Self::file(format_args!("it cannot be read: {source}")),
            ClientError::Sink { source, .. } => Self::unwritable(source),
        }
    }
}

fn is_fatal(kind: io::ErrorKind) -> bool {
    use io::ErrorKind::{QuotaExceeded, ReadOnlyFilesystem, StorageFull};
    matches!(kind, StorageFull | QuotaExceeded | ReadOnlyFilesystem)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fails_all(error: impl Into<TransferError>) -> bool {
        matches!(error.into(), TransferError::All(_))
    }

    #[test]
    fn an_unreachable_server_fails_all_files() {
        for code in [Code::Unavailable, Code::Busy, Code::Unauthenticated, Code::OutcomeUnknown] {
            assert!(fails_all(Error::new(code, "", "")), "{code}");
        }
        for code in [Code::Conflict, Code::Corrupt, Code::DataNotFound, Code::InvalidPath] {
            assert!(!fails_all(Error::new(code, "", "")), "{code}");
        }
        assert!(fails_all(Error::new(Code::Internal, "", "").that_may_have_happened()));
    }

    #[test]
    fn a_name_that_the_disk_refuses_is_told_from_other_failures() {
        let is_name =
            |errno: rustix::io::Errno| TransferError::from(io::Error::from(errno)).is_about_the_name();
        assert!(is_name(rustix::io::Errno::INVAL) && is_name(rustix::io::Errno::NAMETOOLONG));
        assert!(!is_name(rustix::io::Errno::ACCESS));
    }

    #[test]
    fn a_full_disk_fails_all_files() {
        let sink = |kind| ClientError::Sink { path: "p".into(), source: io::Error::from(kind) };
        assert!(fails_all(sink(io::ErrorKind::StorageFull)));
        assert!(!fails_all(sink(io::ErrorKind::PermissionDenied)));
        assert!(fails_all(io::Error::from(io::ErrorKind::ReadOnlyFilesystem)));
        assert!(!fails_all(io::Error::from(io::ErrorKind::NotFound)));
    }
}
