//! Error messages for failed connections to a node.

use std::error::Error as StdError;
use std::io;

use braid_types::{Code, Error};
use rustls::CertificateError::{Expired, ExpiredContext, NotValidYet, NotValidYetContext, UnknownIssuer};
use tonic::ConnectError;
use tonic::transport;

/// Returns the error for a call that failed to connect to `endpoint`, or `None` if it did connect.
pub(crate) fn connect_error(endpoint: &str, error: &transport::Error) -> Option<Error> {
    causes(error).any(<dyn StdError>::is::<ConnectError>).then(|| unreachable(endpoint, error))
}

/// Returns the error for a call that was not sent, because `endpoint` could not be reached.
pub(crate) fn unreachable(endpoint: &str, error: &(dyn StdError + 'static)) -> Error {
    let reason = match causes(error).find_map(tls_error) {
        Some(error) => tls_reason(error),
        None => causes(error).last().map(ToString::to_string).unwrap_or_default(),
    };
    Error::new(Code::Unavailable, "server", format!("cannot connect to {endpoint}: {reason}"))
}

/// Returns why certificates or a key cannot be used.
pub(crate) fn options_reason(error: &transport::Error) -> String {
    let reason = causes(error).last().map(ToString::to_string).unwrap_or_default();
    // Neither has a variant of its own.
    if reason.contains("UnsupportedCertVersion") {
        "the client certificate is not of X.509 version 3; have it issued with an extension, such as extendedKeyUsage=clientAuth".to_owned()
    } else if reason.contains("failed to parse private key") {
        "the key of the client certificate must be RSA with 2048 to 4096 bits, P-256, P-384 or Ed25519"
            .to_owned()
    } else {
        reason
    }
}

fn causes<'a>(error: &'a (dyn StdError + 'static)) -> impl Iterator<Item = &'a (dyn StdError + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

fn tls_error<'a>(cause: &'a (dyn StdError + 'static)) -> Option<&'a rustls::Error> {
    let inner = cause.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
    inner.and_then(|inner| inner.downcast_ref()).or_else(|| cause.downcast_ref())
}

fn tls_reason(error: &rustls::Error) -> String {
    match error {
        rustls::Error::InvalidMessage(_) => "it does not use TLS; try http:// instead of https://".to_owned(),
        rustls::Error::InvalidCertificate(UnknownIssuer) => {
            "its certificate is signed by an authority that is not trusted here".to_owned()
        }
        rustls::Error::InvalidCertificate(
            Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. },
        ) => {
            "its certificate has expired or is not valid yet; is the clock of this machine right?".to_owned()
        }
        // The verifier has no variant of its own for it.
        other if other.to_string().contains("CaUsedAsEndEntity") => {
            "its certificate is a CA certificate (CA:TRUE), not a server certificate".to_owned()
        }
        other => other.to_string(),
    }
}
