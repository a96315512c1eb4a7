//! Conversion of the errors of object stores and tasks to tree errors.

use braid_objects::ObjectError;
use braid_tree::{FileId, TreeError};
use braid_types::{Code, Error};
use tokio::task::JoinError;

/// Converts the error of a request for a file. Writing a file is idempotent, so a lost response is retryable.
pub(crate) fn tree_error(file: FileId, error: &ObjectError) -> TreeError {
    let code = match error {
        ObjectError::NotFound { .. } => return TreeError::Missing { file },
        ObjectError::Damaged { reason, offset, .. } => {
            return TreeError::Corrupt { file, what: reason.clone(), offset: *offset };
        }
        ObjectError::NoSpace { .. } => Code::StorageFull,
        ObjectError::Timeout { .. } => Code::DeadlineExceeded,
        ObjectError::Unavailable { .. } | ObjectError::WriteConflict { .. } | ObjectError::Unknown { .. } => {
            Code::Unavailable
        }
        _ => Code::Internal,
    };
    let reason = match error {
        ObjectError::Unavailable { reason, .. }
        | ObjectError::WriteConflict { reason, .. }
        | ObjectError::Unknown { reason, .. } => reason.clone(),
        other => other.to_string(),
    };
    TreeError::Store { file, code, reason }
}

/// Returns the error for a read that panicked or whose runtime shut down.
pub(crate) fn interrupted(failure: &JoinError) -> TreeError {
    let code = if failure.is_panic() { Code::Internal } else { Code::Unavailable };
    Error::new(code, "range cache", format!("a file read was interrupted: {failure}")).into()
}

#[cfg(test)]
mod tests {
    use braid_types::RangeId;

    use super::*;

    #[tokio::test]
    async fn a_read_that_panics_is_an_internal_error() {
        let failure = tokio::spawn(async { panic!("on purpose") }).await.unwrap_err();
        assert!(matches!(interrupted(&failure), TreeError::Source(error) if error.code() == Code::Internal));
    }

    #[test]
    fn a_failure_can_be_retried_if_the_object_stores_can() {
        let file = FileId::Range(RangeId::from_bytes([1; 32]));
        let key = || "k".to_owned();
        let reason = || "r".to_owned();
        for error in [
            ObjectError::Timeout { key: key() },
            ObjectError::Unavailable { key: key(), reason: reason() },
            ObjectError::WriteConflict { key: key(), reason: reason() },
            ObjectError::Unknown { key: key(), reason: reason() },
            ObjectError::NotFound { key: key() },
            ObjectError::Damaged { key: key(), reason: reason(), offset: None },
            ObjectError::Denied { key: key(), reason: reason() },
            ObjectError::Io { key: key(), reason: reason() },
        ] {
            assert_eq!(tree_error(file, &error).is_retryable(), error.is_retryable(), "{error}");
        }
    }
}
