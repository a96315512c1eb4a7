//! How people sign in: the device flow (RFC 8628), and the code flow with PKCE (RFC 7636). Neither keeps state here.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_boxed::boxed;
use braid_types::{Code, Error, Random};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::config::secure_url;
use crate::discovery::Endpoints;
use crate::issuer::{Identity, Issuer, refused};

const DEFAULT_SCOPES: &str = "openid profile email";

/// The start of a device flow.
#[derive(Deserialize)]
pub struct DeviceAuthorization {
    /// The secret with which the result is asked for.
    pub device_code: String,
    /// What the user types or compares.
    pub user_code: String,
    /// Where the user does that.
    #[serde(alias = "verification_url")]
    pub verification_uri: String,
    /// The same with the code in it.
    pub verification_uri_complete: Option<String>,
    /// Lifetime of the codes, in seconds.
    pub expires_in: u32,
    /// Time between two polls, in seconds.
    pub interval: Option<u32>,
}

/// The state of a device flow.
#[derive(Debug)]
pub enum DevicePoll {
    /// The user has not finished.
    Pending,
    /// The same, and polls come too often.
    SlowDown,
    /// The user has signed in.
    Done(Identity),
}

/// The secrets of one code flow, which only its browser may keep.
#[derive(Serialize, Deserialize)]
pub struct Authorization {
    /// Comes back with the code.
    pub state: String,
    nonce: String,
    verifier: String,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
}

impl Issuer {
    /// Begins a device flow.
    #[boxed]
    pub async fn start_device_flow(&self) -> Result<DeviceAuthorization, Error> {
        let url = self.endpoint("device flow", |all| &all.device_authorization_endpoint).await?;
        self.post(&url, &[("scope", self.scopes())]).await?.map_err(|code| denied(&code))
    }

    /// Asks once for the result of a device flow.
    #[boxed]
    pub async fn poll_device_flow(&self, device_code: &str) -> Result<DevicePoll, Error> {
        let fields =
            [("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), ("device_code", device_code)];
        match self.redeem(&fields, None).await? {
            Ok(identity) => Ok(DevicePoll::Done(identity)),
            Err(code) if code == "authorization_pending" => Ok(DevicePoll::Pending),
            Err(code) if code == "slow_down" => Ok(DevicePoll::SlowDown),
            Err(code) => Err(denied(&code)),
        }
    }

    /// Begins a code flow. Returns the URL to send the browser to.
    #[boxed]
    pub async fn start_code_flow(&self, random: &dyn Random) -> Result<(String, Authorization), Error> {
        let redirect_uri = self.redirect_uri()?;
        let url = self.endpoint("code flow", |all| &all.authorization_endpoint).await?;
        let mut url = secure_url(&url).map_err(|reason| self.unavailable(reason))?;
        let [state, nonce, verifier] = [(); 3].map(|()| URL_SAFE_NO_PAD.encode(random.bytes::<32>()));
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", self.client_id()?),
            ("redirect_uri", redirect_uri),
            ("scope", self.scopes()),
            ("state", &state),
            ("nonce", &nonce),
            ("code_challenge", &URL_SAFE_NO_PAD.encode(Sha256::digest(&verifier))),
            ("code_challenge_method", "S256"),
        ]);
        Ok((url.into(), Authorization { state, nonce, verifier }))
    }

    /// Ends a code flow, whose state the caller has compared.
    #[boxed]
    pub async fn finish_code_flow(&self, code: &str, begun: &Authorization) -> Result<Identity, Error> {
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", self.redirect_uri()?),
            ("code_verifier", &begun.verifier),
        ];
        self.redeem(&fields, Some(&begun.nonce)).await?.map_err(|code| denied(&code))
    }

    /// Returns the URL to which the issuer sends browsers back.
    pub fn redirect_uri(&self) -> Result<&str, Error> {
        self.config.redirect_uri.as_deref().ok_or_else(|| {
            let message =
                format!("browsers cannot sign in at the issuer '{}': it has no redirect-uri", self.name());
            Error::new(Code::InvalidArgument, "issuer", message)
        })
    }

    async fn redeem(
        &self,
        fields: &[(&str, &str)],
        nonce: Option<&str>,
    ) -> Result<Result<Identity, String>, Error> {
        match self.post::<Tokens>(&self.endpoint("tokens", |all| &all.token_endpoint).await?, fields).await? {
            Ok(tokens) => self.verify(&tokens.id_token, self.client_id()?, nonce).await.map(Ok),
            Err(code) => Ok(Err(code)),
        }
    }

    async fn endpoint(&self, what: &str, pick: fn(&Endpoints) -> &Option<String>) -> Result<String, Error> {
        let url = pick(&self.discover(|_| true).await?.endpoints).clone();
        url.ok_or_else(|| {
            Error::new(
                Code::InvalidArgument,
                "issuer",
                format!("the issuer '{}' offers no {what}", self.name()),
            )
        })
    }

    fn scopes(&self) -> &str {
        self.config.scopes.as_deref().unwrap_or(DEFAULT_SCOPES)
    }
}

fn denied(code: &str) -> Error {
    refused(format!("the issuer answers '{}'", code.chars().take(100).collect::<String>().escape_debug()))
}
