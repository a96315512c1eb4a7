//! How people sign in: the device flow (RFC 8628), and the code flow with PKCE (RFC 7636). Neither keeps state here.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_boxed::boxed;
use braid_types::{Code, Error, Random};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::claims::{add_user_info, check_client};
use crate::config::secure_url;
use crate::discovery::Endpoints;
use crate::http::{Refusal, SecretPlace};
use crate::issuer::{Identity, Issuer, refused};

const DEFAULT_SCOPES: &str = "openid profile email";

/// What a device code begins with that carries its verifier: `pkce.VERIFIER.CODE`.
const WITH_VERIFIER: &str = "pkce.";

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
    access_token: Option<String>,
}

impl Issuer {
    /// Begins a device flow.
    #[boxed]
    pub async fn start_device_flow(&self, random: &dyn Random) -> Result<DeviceAuthorization, Error> {
        let url = self.endpoint("device flow", |all| &all.device_authorization_endpoint).await?;
        let discovered = self.discover(|_| true).await?;
        let (has_pkce, place) = (discovered.endpoints.has_pkce(), discovered.endpoints.secret_place());
        let verifier = new_secret(random);
        let (challenge, mut fields) = (challenge(&verifier), vec![("scope", self.scopes())]);
        if has_pkce {
            fields.extend([("code_challenge", challenge.as_str()), ("code_challenge_method", "S256")]);
        }
        let mut answer = self.post::<DeviceAuthorization>(&url, &fields, place).await?;
        // Google wants the client's id in the body here, whatever its token endpoint takes.
        if place == SecretPlace::Header
            && self.config.client_secret_file.is_some()
            && answer
                .as_ref()
                .is_err_and(|refusal| matches!(refusal.error.as_str(), "invalid_request" | "invalid_client"))
        {
            answer = self.post(&url, &fields, SecretPlace::Body).await?;
        }
        let mut begun = answer.map_err(|refusal| self.denied(&refusal))?;
        if has_pkce {
            begun.device_code = format!("{WITH_VERIFIER}{verifier}.{}", begun.device_code);
        }
        Ok(begun)
    }

    /// Asks once for the result of a device flow.
    #[boxed]
    pub async fn poll_device_flow(&self, device_code: &str) -> Result<DevicePoll, Error> {
        let mut fields = vec![("grant_type", "urn:ietf:params:oauth:grant-type:device_code")];
        match device_code.strip_prefix(WITH_VERIFIER).and_then(|rest| rest.split_once('.')) {
            Some((verifier, code)) => fields.extend([("device_code", code), ("code_verifier", verifier)]),
            None => fields.push(("device_code", device_code)),
        }
        match self.redeem(&fields, None).await? {
            Ok(identity) => Ok(DevicePoll::Done(identity)),
            Err(refusal) if refusal.error == "authorization_pending" => Ok(DevicePoll::Pending),
            Err(refusal) if refusal.error == "slow_down" => Ok(DevicePoll::SlowDown),
            Err(refusal) => Err(self.denied(&refusal)),
        }
    }

    /// Begins a code flow. Returns the URL to send the browser to.
    #[boxed]
    pub async fn start_code_flow(&self, random: &dyn Random) -> Result<(String, Authorization), Error> {
        let redirect_uri = self.redirect_uri()?;
        let url = self.endpoint("code flow", |all| &all.authorization_endpoint).await?;
        let mut url = secure_url(&url).map_err(|reason| self.unavailable(reason))?;
        let [state, nonce, verifier] = [(); 3].map(|()| new_secret(random));
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", self.client_id()?),
            ("redirect_uri", redirect_uri),
            ("scope", self.scopes()),
            ("state", &state),
            ("nonce", &nonce),
            ("code_challenge", &challenge(&verifier)),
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
        self.redeem(&fields, Some(&begun.nonce)).await?.map_err(|refusal| self.denied(&refusal))
    }

    /// Returns the error for a browser that came back with an error of the issuer, in place of a code.
    pub fn refused_code_flow(&self, error: String, error_description: Option<String>) -> Error {
        self.denied(&Refusal { error, error_description })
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
    ) -> Result<Result<Identity, Refusal>, Error> {
        let url = self.endpoint("tokens", |all| &all.token_endpoint).await?;
        let discovered = self.discover(|_| true).await?;
        let tokens = match self.post::<Tokens>(&url, fields, discovered.endpoints.secret_place()).await? {
            Ok(tokens) => tokens,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let (mut claims, client) = (self.verify(&tokens.id_token).await?, self.client_id()?);
        check_client(&claims, client, &[client]).map_err(refused)?;
        if nonce.is_some_and(|nonce| claims["nonce"] != nonce) {
            return Err(refused("the token belongs to another sign-in"));
        }
        if self.config.lacks_claims(&claims)
            && let (Some(url), Some(access_token)) =
                (&discovered.endpoints.userinfo_endpoint, &tokens.access_token)
        {
            let info = self.user_info(url, access_token).await?;
            add_user_info(&mut claims, info).map_err(refused)?;
        }
        self.config.identity(&claims).map(Ok).map_err(refused)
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

fn new_secret(random: &dyn Random) -> String {
    URL_SAFE_NO_PAD.encode(random.bytes::<32>())
}

fn challenge(verifier: &str) -> String {
    URL_SAFE_NO_PAD.encode(Sha256::digest(verifier))
}
