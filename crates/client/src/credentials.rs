//! The credentials that calls are made with.

mod files;
mod proof;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use braid_types::{Clock, Error};
use parking_lot::Mutex;

pub use self::files::CredentialsFileError;
use self::files::{CredentialFiles, FileFollower};
pub(crate) use self::proof::{CertificateAndKey, Proof};

/// An access key, a token or a client certificate. Secrets are never shown. Two are equal if they have the same secret now.
///
/// Those from files follow their files. A client reads the files again before a call, at most once a second, and whenever a server
/// refuses the credentials. While a file is missing, empty or invalid, the earlier credentials stay in use. A pipe is read only once.
#[derive(Clone)]
pub struct Credentials {
    access_key_id: String,
    source: ProofSource,
}

#[derive(Clone)]
enum ProofSource {
    Fixed(Proof),
    Files(Arc<FileFollower>),
    Renewable(Arc<Mutex<RenewedProof>>),
}

struct RenewedProof {
    access_key_id: String,
    proof: Proof,
}

impl Credentials {
    /// Creates an access key from its id and secret.
    ///
    /// # Errors
    /// `invalid_argument` if the id is empty or contains a `:`, which is the separator on the wire.
    pub fn new(access_key_id: impl Into<String>, secret: impl Into<String>) -> Result<Self, Error> {
        let (access_key_id, secret): (String, String) = (access_key_id.into(), secret.into());
        Ok(Self { source: ProofSource::Fixed(Proof::from_key(&access_key_id, &secret)?), access_key_id })
    }

    /// Creates credentials from a bearer token.
    ///
    /// # Errors
    /// `invalid_argument` if it is empty, or has characters that no token has.
    pub fn token(token: &str) -> Result<Self, Error> {
        Ok(Self { access_key_id: String::new(), source: ProofSource::Fixed(Proof::from_token(token)?) })
    }

    /// Creates credentials from a client certificate with its chain, and its private key, both in PEM.
    pub fn certificate(certificates: Vec<u8>, private_key: Vec<u8>) -> Self {
        let proof = Proof::from_certificate(certificates, private_key);
        Self { access_key_id: String::new(), source: ProofSource::Fixed(proof) }
    }

    /// Creates an access key that follows the file with its secret.
    ///
    /// # Errors
    /// If the file holds no secret now, or the id is invalid.
    pub fn from_secret_file(
        access_key_id: impl Into<String>,
        file: impl Into<PathBuf>,
    ) -> Result<Self, CredentialsFileError> {
        let access_key_id: String = access_key_id.into();
        let files = CredentialFiles::Secret { access_key_id: access_key_id.clone(), file: file.into() };
        Ok(Self { access_key_id, ..Self::follow(files)? })
    }

    /// Creates credentials that follow a file with a bearer token, such as that of a service account in Kubernetes.
    ///
    /// # Errors
    /// If the file holds no token now.
    pub fn from_token_file(file: impl Into<PathBuf>) -> Result<Self, CredentialsFileError> {
        Self::follow(CredentialFiles::Token(file.into()))
    }

    /// Creates credentials that follow the PEM files of a client certificate and its private key. A client opens new connections
    /// when they have changed and belong together.
    ///
    /// # Errors
    /// If a file cannot be read now.
    pub fn from_certificate_files(
        certificates: impl Into<PathBuf>,
        private_key: impl Into<PathBuf>,
    ) -> Result<Self, CredentialsFileError> {
        let (certificates, private_key) = (certificates.into(), private_key.into());
        Self::follow(CredentialFiles::Certificate { certificates, private_key })
    }

    fn follow(files: CredentialFiles) -> Result<Self, CredentialsFileError> {
        let first = files.read()?;
        let source = match FileFollower::new(files, first.clone()) {
            Some(follower) => ProofSource::Files(Arc::new(follower)),
            None => ProofSource::Fixed(first),
        };
        Ok(Self { access_key_id: String::new(), source })
    }

    /// Returns the key's id; empty for a token or a certificate.
    pub fn access_key_id(&self) -> &str {
        &self.access_key_id
    }

    /// Returns the proof for a new call.
    pub(crate) fn load_proof(&self, clock: &dyn Clock) -> Proof {
        if let ProofSource::Files(follower) = &self.source {
            follower.read_if_due(clock);
        }
        self.peek_proof()
    }

    /// Returns whether there is another proof by now than the one that a server has `refused`.
    pub(crate) fn is_renewed_since(&self, refused: &Proof) -> bool {
        if let ProofSource::Files(follower) = &self.source {
            follower.read_now();
        }
        self.peek_proof() != *refused
    }

    /// Returns the client certificate that was last seen.
    pub(crate) fn peek_certificate(&self) -> Option<Arc<CertificateAndKey>> {
        match self.peek_proof() {
            Proof::Certificate(certificate) => Some(certificate),
            Proof::Header(_) => None,
        }
    }

    pub(crate) fn is_fixed(&self) -> bool {
        matches!(self.source, ProofSource::Fixed(_))
    }

    fn peek_proof(&self) -> Proof {
        match &self.source {
            ProofSource::Fixed(proof) => proof.clone(),
            ProofSource::Files(follower) => follower.peek(),
            ProofSource::Renewable(renewed) => renewed.lock().proof.clone(),
        }
    }
}

impl PartialEq for Credentials {
    fn eq(&self, other: &Self) -> bool {
        self.peek_proof() == other.peek_proof()
    }
}

impl Eq for Credentials {}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("access_key_id", &self.access_key_id).finish_non_exhaustive()
    }
}

/// Credentials that a program renews itself while its clients run. Clones share them.
///
/// ```no_run
/// use braid_client::{Client, ClientConfig, Credentials, RenewableCredentials};
///
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let renewable = RenewableCredentials::new(Credentials::token("first")?);
/// let credentials = Some(renewable.credentials());
/// let client = Client::new(&ClientConfig { credentials, ..ClientConfig::new("https://lake.example:8001") })?;
/// renewable.renew(Credentials::token("second")?);
/// client.server_info().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct RenewableCredentials(Arc<Mutex<RenewedProof>>);

impl RenewableCredentials {
    /// Begins with the secret that `first` has now.
    pub fn new(first: Credentials) -> Self {
        Self(Arc::new(Mutex::new(RenewedProof::copy_from(first))))
    }

    /// Makes every client of these credentials use the secret that `next` has now, from its next call on.
    pub fn renew(&self, next: Credentials) {
        let next = RenewedProof::copy_from(next);
        *self.0.lock() = next;
    }

    /// Returns the credentials for [`ClientConfig`](crate::ClientConfig). They follow each renewal, except that their
    /// [`access_key_id`](Credentials::access_key_id) stays the present one.
    pub fn credentials(&self) -> Credentials {
        let access_key_id = self.0.lock().access_key_id.clone();
        Credentials { access_key_id, source: ProofSource::Renewable(Arc::clone(&self.0)) }
    }
}

impl fmt::Debug for RenewableCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RenewableCredentials").field(&self.credentials()).finish()
    }
}

impl RenewedProof {
    fn copy_from(credentials: Credentials) -> Self {
        Self { proof: credentials.peek_proof(), access_key_id: credentials.access_key_id }
    }
}

#[cfg(test)]
mod tests {
    use braid_types::Code;

    use super::*;

    #[test]
    fn the_header_is_basic_authentication_and_secrets_stay_hidden() {
        let key = Credentials::new("Aladdin", "open sesame").unwrap();
        let Proof::Header(header) = key.peek_proof() else { panic!("a key is sent in a header") };
        assert_eq!(header, "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        assert!(header.is_sensitive());
        assert_eq!(format!("{key:?}"), r#"Credentials { access_key_id: "Aladdin", .. }"#);
    }

    #[test]
    fn ids_that_would_be_read_otherwise_are_refused() {
        for id in ["", "a:b"] {
            assert_eq!(Credentials::new(id, "s").unwrap_err().code(), Code::InvalidArgument);
        }
    }

    #[test]
    fn a_device_is_not_read_again() {
        assert!(Credentials::from_certificate_files("/dev/null", "/dev/null").unwrap().is_fixed());
    }
}
