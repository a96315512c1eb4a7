//! What an error of PostgreSQL means: for the operator, for the connection, and for a write.

use braid_kv::KvError;
use rustls::CertificateError;
use std::{error::Error as _, io};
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

/// Classifies an error from opening a connection.
pub(crate) fn of_connecting(server: &str, error: &tokio_postgres::Error) -> KvError {
    if let Some(said) = error.as_db_error() {
        return reported(server, said);
    }
    let cause = format!("PostgreSQL at {server}: {}", with_causes(error));
    let network = error.source().and_then(|source| source.downcast_ref::<io::Error>());
    let tls = network.and_then(io::Error::get_ref).and_then(|inner| inner.downcast_ref::<rustls::Error>());
    let advice = match tls {
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "; give the authority that signed its certificate with 'sslrootcert=FILE'"
        }
        Some(rustls::Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        )) => "; use a host name that its certificate has, or 'sslmode=verify-ca'",
        Some(_) => "",
        None if network.is_some() || error.is_closed() => return KvError::Unavailable { cause },
        None if cause.contains("does not support TLS") => {
            "; turn on its 'ssl', or add 'sslmode=disable' on a trusted network"
        }
        None if cause.contains("password missing") => "; add 'password-file=FILE' to the address",
        None => "",
    };
    KvError::Cluster { cause: cause + advice }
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
