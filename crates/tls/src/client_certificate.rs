//! The certificate that a client presented.

use parking_lot::Mutex;
use rustls::CertificateError;
use rustls::pki_types::{CertificateDer, UnixTime};
use tokio::time::Instant;
use webpki::EndEntityCert;
use yasna::models::TaggedDerValue;
use yasna::tags::TAG_SEQUENCE;
use yasna::{BERReader, PCBit};

use crate::reloading::INTERVAL;
use crate::server::ServerTls;

const COMMON_NAME: [u64; 4] = [2, 5, 4, 3];

/// A certificate whose key the client has. Nothing else is known of it until it is verified.
#[derive(Debug)]
pub struct ClientCertificate {
    tls: ServerTls,
    chain: Vec<CertificateDer<'static>>,
    verdict: Mutex<Option<(Instant, Result<String, RefusedCertificate>)>>,
}

/// Why a client's certificate is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the client certificate {0}")]
pub struct RefusedCertificate(String);

impl ClientCertificate {
    pub(crate) fn new(tls: ServerTls, chain: Vec<CertificateDer<'static>>) -> Self {
        Self { tls, chain, verdict: Mutex::default() }
    }

    /// Checks the chain against the present authorities and revocation lists, at most once a second. Returns
    /// the client's name: its URI, else its common name, else its DNS name.
    pub fn verify(&self) -> Result<String, RefusedCertificate> {
        let mut verdict = self.verdict.lock();
        verdict.take_if(|(checked, _)| checked.elapsed() >= INTERVAL);
        verdict.get_or_insert_with(|| (Instant::now(), self.check().map_err(RefusedCertificate))).1.clone()
    }

    fn check(&self) -> Result<String, String> {
        let (own, intermediates) = self.chain.split_first().ok_or("is missing")?;
        self.tls
            .0
            .current()
            .clients
            .verify_client_cert(own, intermediates, UnixTime::now())
            .map_err(reason)?;
        let parsed = EndEntityCert::try_from(own).map_err(|error| format!("cannot be read: {error}"))?;
        let name =
            parsed.valid_uri_names().next().map(str::to_owned).or_else(|| common_name(parsed.subject()));
        let name = name.or_else(|| parsed.valid_dns_names().next().map(str::to_owned));
        Ok(name.ok_or("names nobody: it has no URI, common name or DNS name")?)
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

/// Returns the last common name in the content of a subject, which is the most specific.
fn common_name(subject: &[u8]) -> Option<String> {
    let subject = TaggedDerValue::from_tag_pc_and_bytes(TAG_SEQUENCE, PCBit::Constructed, subject.to_vec());
    let mut name = None;
    let mut attribute = |reader: BERReader<'_, '_>| {
        let (kind, value) =
            reader.read_sequence(|pair| Ok((pair.next().read_oid()?, pair.next().read_tagged_der()?)))?;
        if kind.components()[..] == COMMON_NAME {
            name = String::from_utf8(value.value().to_vec()).ok();
        }
        Ok(())
    };
    let der = yasna::construct_der(|writer| writer.write_tagged_der(&subject));
    yasna::parse_ber(&der, |reader| reader.read_sequence_of(|part| part.read_set_of(&mut attribute))).ok()?;
    name.filter(|name| !name.is_empty())
}
