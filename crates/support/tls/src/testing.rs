//! A certificate authority for tests, with its files in a folder.

use std::path::{Path, PathBuf};

use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, CertifiedIssuer, DnType, IsCa,
    KeyIdMethod, KeyPair, RevokedCertParams, date_time_ymd,
};

use crate::{Clients, TlsFiles};

/// An authority. Its methods panic if a file cannot be written.
pub struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: PathBuf,
}

impl Authority {
    /// Creates an authority, and writes `ca.pem` and an empty `crl.pem`.
    pub fn new(folder: &Path) -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key can be made"));
        let authority =
            Self { issuer: issuer.expect("it signs its own certificate"), folder: folder.to_owned() };
        authority.write("ca.pem", &authority.issuer.pem());
        authority.revoke(&[]);
        authority
    }

    /// Returns the path of one of its files.
    pub fn file(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Returns the setting of a port that accepts its certificates.
    pub fn clients(&self) -> Clients {
        Clients::Optional { authorities: self.file("ca.pem"), revocations: Some(self.file("crl.pem")) }
    }

    /// Writes `NAME.pem` and `NAME.key`: a certificate with this common name, for this machine.
    pub fn issue(&self, name: &str) -> TlsFiles {
        self.issue_until(name, 4000)
    }

    /// The same, for a certificate that expires at the start of a year.
    pub fn issue_until(&self, name: &str, year: i32) -> TlsFiles {
        let mut params =
            CertificateParams::new(["localhost", "127.0.0.1"].map(str::to_owned)).expect("they are names");
        params.distinguished_name.push(DnType::CommonName, name);
        (params.serial_number, params.not_after) =
            (Some(name.as_bytes().to_vec().into()), date_time_ymd(year, 1, 1));
        let key = KeyPair::generate().expect("a key can be made");
        let certificate = params.signed_by(&key, &self.issuer).expect("an authority signs certificates");
        let certificates = self.write(&format!("{name}.pem"), &certificate.pem());
        TlsFiles {
            certificates,
            key: self.write(&format!("{name}.key"), &key.serialize_pem()),
            decode: |text| text,
        }
    }

    /// Writes `crl.pem` with the certificates of these names.
    pub fn revoke(&self, names: &[&str]) {
        let revoked = |name: &&str| RevokedCertParams {
            serial_number: name.as_bytes().to_vec().into(),
            revocation_time: date_time_ymd(2020, 1, 1),
            reason_code: None,
            invalidity_date: None,
        };
        let list = CertificateRevocationListParams {
            this_update: date_time_ymd(2020, 1, 1),
            next_update: date_time_ymd(4000, 1, 1),
            crl_number: 1.into(),
            issuing_distribution_point: None,
            revoked_certs: names.iter().map(revoked).collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        self.write(
            "crl.pem",
            &list.signed_by(&self.issuer).and_then(|list| list.pem()).expect("an authority signs lists"),
        );
    }

    fn write(&self, name: &str, text: &str) -> PathBuf {
        std::fs::write(self.file(name), text).expect("the folder can be written");
        self.file(name)
    }
}
