//! A certificate authority for a test cluster's servers and clients.

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};

use super::TlsIdentity;

/// A self-signed certificate authority, trusted only where it is configured.
pub struct Authority(CertifiedIssuer<'static, KeyPair>);

/// A certificate and its key, both in PEM.
pub struct Certified {
    /// The certificate.
    pub certificate: String,
    /// Its private key.
    pub key: String,
}

impl Authority {
    /// Creates an authority with a fresh key.
    #[must_use]
    pub fn generate() -> Self {
        let mut params = params(&[]);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let issuer = CertifiedIssuer::self_signed(params, fresh_key());
        Self(issuer.expect("an authority signs its own certificate"))
    }

    /// Returns its certificate, in PEM.
    #[must_use]
    pub fn pem(&self) -> String {
        self.0.pem()
    }

    /// Issues a certificate with a fresh key for a host name, an address, or any client name.
    #[must_use]
    pub fn issue(&self, name: &str) -> Certified {
        let key = fresh_key();
        let signed = params(&[name]).signed_by(&key, &self.0).expect("an authority signs certificates");
        Certified { certificate: signed.pem(), key: key.serialize_pem() }
    }

    /// Returns the TLS identity for servers of this name. If `client_ca` is given, clients need a certificate
    /// signed by it.
    #[must_use]
    pub fn server(&self, name: &str, client_ca: Option<&Self>) -> TlsIdentity {
        let Certified { certificate, key } = self.issue(name);
        TlsIdentity { certificate, key, client_ca: client_ca.map(Self::pem) }
    }
}

fn params(names: &[&str]) -> CertificateParams {
    let names: Vec<String> = names.iter().map(|&name| name.to_owned()).collect();
    CertificateParams::new(names).expect("names of tests are names or addresses")
}

fn fresh_key() -> KeyPair {
    KeyPair::generate().expect("a key can be made")
}
