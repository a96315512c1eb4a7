//! Why TLS has failed, in words for the operator.

use rustls::{AlertDescription, CertificateError, Error, OtherError};
use std::sync::Arc;

pub(super) const SUPPORTED_KEYS: &str = "RSA with at least 2048 bits, ECDSA with P-256 or P-384, or Ed25519";

/// Why the server's certificate is refused. Certificates are named by their subjects.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error("its certificate is not valid X.509: issue it again")]
    Malformed,
    #[error(
        "the certificate '{subject}' is signed by an unknown authority, '{issuer}': give that with 'sslrootcert=FILE', \
         and let the server send any intermediate certificates"
    )]
    UnknownAuthority { subject: String, issuer: String },
    #[error(
        "the certificate '{subject}' is not signed by the key of the authority '{issuer}': give the authority that signed it \
         with 'sslrootcert=FILE'"
    )]
    OtherKey { subject: String, issuer: String },
    #[error(
        "the certificate '{0}' has a weak or unsupported signature: sign it with SHA-256 or SHA-384, and {SUPPORTED_KEYS}"
    )]
    WeakSignature(String),
    #[error("the certificate '{subject}' expired on {end}: renew it")]
    Expired { subject: String, end: String },
    #[error("the certificate '{subject}' is not valid before {start}: check this machine's clock")]
    NotYetValid { subject: String, start: String },
    #[error(
        "the certificate '{0}' has signed another, but is not an authority: issue it with 'basicConstraints=CA:TRUE', \
         and with 'keyCertSign' in any 'keyUsage'"
    )]
    NoAuthority(String),
    #[error("the certificate '{0}' allows fewer authorities below it: issue it with a greater 'pathlen'")]
    PathTooLong(String),
    #[error(
        "the certificate '{0}' is not for servers: issue it with 'serverAuth' in any 'extendedKeyUsage', and with \
         'digitalSignature' in any 'keyUsage'"
    )]
    OtherPurpose(String),
    #[error(
        "the certificate '{subject}' has an unknown critical, a repeated or a malformed extension, {oid}: issue it without that"
    )]
    Extension { subject: String, oid: String },
    #[error(
        "the certificate '{0}' has name constraints: give the server a certificate of version 3 whose 'subjectAltName' has the \
         host, and only names that they permit"
    )]
    Constrained(String),
    #[error(
        "its certificate lacks what those of the system's authorities need, such as the host in 'subjectAltName': issue it again, \
         or give its authority with 'sslrootcert=FILE'"
    )]
    NotForTheWeb,
    #[error(
        "its certificate does not have the name '{host}', but {names}: use a host name that it has, or 'sslmode=verify-ca'"
    )]
    OtherHost { host: String, names: String },
    #[error(
        "it has not proved that it has the key of its certificate, or that key is not {SUPPORTED_KEYS}: give it a new certificate"
    )]
    UnprovenKey,
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        CertificateError::Other(OtherError(Arc::new(refusal))).into()
    }
}

/// Returns what went wrong and what to do, as a sentence about the server.
pub(crate) fn in_words(error: &Error) -> String {
    use AlertDescription as Alert;
    match error {
        Error::InvalidCertificate(CertificateError::Other(refusal)) => refusal.to_string(),
        Error::AlertReceived(Alert::CertificateExpired) => {
            "it refuses the certificate in 'sslcert' as expired: renew it".to_owned()
        }
        Error::AlertReceived(
            Alert::UnknownCA
            | Alert::BadCertificate
            | Alert::UnsupportedCertificate
            | Alert::CertificateRevoked
            | Alert::CertificateUnknown
            | Alert::CertificateRequired
            | Alert::DecryptError,
        ) => "it refuses the client's certificate: give one with 'sslcert' that an authority in its 'ssl_ca_file' has signed"
            .to_owned(),
        Error::PeerIncompatible(_)
        | Error::AlertReceived(Alert::HandshakeFailure | Alert::ProtocolVersion | Alert::InsufficientSecurity) => {
            format!(
                "it has no version of TLS, cipher or kind of key in common with Braid: let it offer TLS 1.2 or newer, ECDHE, \
                 AES-GCM or ChaCha20, and {SUPPORTED_KEYS}"
            )
        }
        other => format!("TLS has failed ({other}): see the server's log"),
    }
}
