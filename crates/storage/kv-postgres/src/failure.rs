//! What an error of PostgreSQL means: for the operator, for the connection, and for a write.

use braid_kv::KvError;
use std::error::Error as _;
use tokio_postgres::error::{DbError, Severity, SqlState};

/// A statement that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) error: KvError,
    /// Whether the server has said that it rolled the statement back. After any other failure, a write may have happened.
    pub(crate) is_rolled_back: bool,
}

impl Failure {
    /// Returns the failure of a statement whose fate is not known.
    pub(crate) fn lost(cause: String) -> Self {
        Self { error: KvError::Unavailable { cause }, is_rolled_back: false }
    }

    /// Returns the failure of a write that was never sent to be committed.
    pub(crate) fn refused(error: KvError) -> Self {
        Self { error, is_rolled_back: true }
    }

    /// Classifies the error of a statement on the server `server`.
    pub(crate) fn of(server: &str, error: &tokio_postgres::Error) -> Self {
        let Some(said) = error.as_db_error() else {
            return Self::lost(format!("PostgreSQL at {server}: {}", with_causes(error)));
        };
        // Poolers report lost servers in class 08, and class 57 can interrupt a commit.
        let is_rolled_back =
            said.parsed_severity() == Some(Severity::Error) && !matches!(class(said), "08" | "57");
        Self { error: reported(server, said), is_rolled_back }
    }
}

fn reported(server: &str, said: &DbError) -> KvError {
    let cause = format!("PostgreSQL at {server}: {}", said.message());
    match (said.code(), class(said)) {
        (&SqlState::DISK_FULL, _) => KvError::DiskFull { cause },
        (&SqlState::READ_ONLY_SQL_TRANSACTION, _) => KvError::Unavailable {
            cause: format!(
                "{cause}; it is a standby, or was made read-only, as some services do when the disk is full"
            ),
        },
        (&SqlState::LOCK_NOT_AVAILABLE, _) => KvError::Unavailable {
            cause: format!(
                "{cause}; an earlier commit may be waiting for a synchronous standby, or a table of Braid is locked"
            ),
        },
        (&SqlState::UNDEFINED_TABLE | &SqlState::UNDEFINED_FUNCTION | &SqlState::INVALID_SCHEMA_NAME, _) => {
            KvError::Unavailable {
                cause: format!("{cause}; Braid's tables were dropped, or are being replaced"),
            }
        }
        // Connections, conflicts, resources, the operator, and the server's machine.
        (_, "08" | "40" | "53" | "55" | "57" | "58") => KvError::Unavailable { cause },
        _ => KvError::Cluster { cause },
    }
}

fn class(said: &DbError) -> &str {
    said.code().code().get(..2).unwrap_or_default()
}

fn with_causes(error: &tokio_postgres::Error) -> String {
    match error.source() {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    }
}
