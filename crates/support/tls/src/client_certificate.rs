//! The certificate that a client presented.

use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use rustls::CertificateError;
use rustls::pki_types::{CertificateDer, UnixTime};
use tokio::time::Instant;

use crate::holder::Holder;
use crate::reloading::INTERVAL;
use crate::server::ServerTls;

type Verdict = Result<Arc<Holder>, RefusedCertificate>;

/// A certificate whose key the client has. Nothing else is known of it until it is verified.
#[derive(Debug)]
pub struct ClientCertificate {
    tls: ServerTls,
    chain: Vec<CertificateDer<'static>>,
    verdict: Mutex<Option<(Instant, Verdict)>>,
    holder: OnceLock<Arc<Holder>>,
}

/// Why a client's certificate is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the client certificate {0}")]
pub struct RefusedCertificate(String);

impl ClientCertificate {
    pub(crate) fn new(tls: ServerTls, chain: Vec<CertificateDer<'static>>) -> Self {
        Self { tls, chain, verdict: Mutex::default(), holder: OnceLock::new() }
    }

    /// Checks the chain against the present authorities and revocation lists, at most once a second.
    pub fn verify(&self) -> Result<Arc<Holder>, RefusedCertificate> {
        let mut verdict = self.verdict.lock();
        verdict.take_if(|(checked, _)| checked.elapsed() >= INTERVAL);
        verdict.get_or_insert_with(|| (Instant::now(), self.check().map_err(RefusedCertificate))).1.clone()
    }

    fn check(&self) -> Result<Arc<Holder>, String> {
        let (own, intermediates) = self.chain.split_first().ok_or("is missing")?;
        let (loaded, now) = (self.tls.0.current(), UnixTime::now());
        loaded.clients.verify_client_cert(own, intermediates, now).map_err(reason)?;
        if let Some(holder) = self.holder.get() {
            return Ok(Arc::clone(holder));
        }
        let holder = Holder::read(own, intermediates, &loaded.authorities, now)?;
        Ok(Arc::clone(self.holder.get_or_init(|| Arc::new(holder))))
    }
}

fn reason(error: rustls::Error) -> String {
    use CertificateError::*;
    match error {
        rustls::Error::InvalidCertificate(Expired | ExpiredContext { .. }) => "has expired",
        rustls::Error::InvalidCertificate(NotValidYet | NotValidYetContext { .. }) => "is not valid yet",
        rustls::Error::InvalidCertificate(Revoked) => "is revoked",
        rustls::Error::InvalidCertificate(UnknownIssuer | BadSignature) => {
            "is not signed by an authority in --client-ca"
        }
        rustls::Error::InvalidCertificate(
            UnknownRevocationStatus | ExpiredRevocationList | ExpiredRevocationListContext { .. },
        ) => "cannot be checked: --client-crl has no current list of its authority",
        other => return format!("is refused: {other}"),
    }
    .to_owned()
}
