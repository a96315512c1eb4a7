//! The issuers that an installation trusts.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_boxed::boxed;
use braid_types::{Clock, Code, Error, Reason};
use serde_json::Value;

use crate::config::IssuerConfig;
use crate::discovery::Known;
use crate::http;

/// Maximum size of a token, in bytes.
const TOKEN_BYTES: usize = 64 << 10;

/// One issuer. Nothing is asked of it before the first sign-in.
pub struct Issuer {
    pub(crate) config: IssuerConfig,
    pub(crate) http: reqwest::Client,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) known: tokio::sync::Mutex<Known>,
}

/// A user for whom an issuer vouches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The name in Braid: that of the issuer, `:`, and the user's.
    pub name: String,
    /// The issuer's URL and the subject, which together never mean anybody else.
    pub origin: String,
    /// The groups that the token claims.
    pub groups: Vec<String>,
}

/// All issuers.
pub struct Issuers(Vec<Issuer>);

pub(crate) fn refused(reason: impl std::fmt::Display) -> Error {
    Error::new(Code::Unauthenticated, "token", format!("the sign-in is refused: {reason}"))
        .with_reason(Reason::TokenRefused)
}

impl Issuers {
    /// Checks the settings and their files.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the issuer and what is wrong.
    pub fn new(configs: &[IssuerConfig], clock: &Arc<dyn Clock>) -> Result<Self, Error> {
        let issuer = |(index, config): (usize, &IssuerConfig)| {
            let invalid = |reason| {
                Error::new(
                    Code::InvalidArgument,
                    &config.url,
                    format!("invalid OIDC issuer {}: {reason}", config.url),
                )
            };
            if configs[..index].iter().any(|other| other.name == config.name || other.url == config.url) {
                return Err(invalid("its name or its URL is given twice".to_owned()));
            }
            for file in config.client_secret_file.iter().chain(&config.token_file) {
                http::read(file).map_err(invalid)?;
            }
            let http = http::client(config).map_err(invalid)?;
            Ok(Issuer {
                config: config.clone(),
                http,
                clock: Arc::clone(clock),
                known: tokio::sync::Mutex::default(),
            })
        };
        configs.iter().enumerate().map(issuer).collect::<Result<_, _>>().map(Self)
    }

    /// Returns the issuers at which people sign in.
    pub fn all_for_people(&self) -> impl Iterator<Item = &Issuer> {
        self.0.iter().filter(|issuer| issuer.config.client_id.is_some())
    }

    /// Returns the issuer with this name at which people sign in; with an empty name, the only one.
    pub fn for_people(&self, name: &str) -> Result<&Issuer, Error> {
        let all = || self.all_for_people();
        let named: Vec<&Issuer> =
            all().filter(|issuer| name.is_empty() || issuer.config.name == name).collect();
        if let [only] = named[..] {
            return Ok(only);
        }
        let message = match all().map(Issuer::name).collect::<Vec<_>>().join(", ") {
            names if names.is_empty() => {
                "nobody can sign in here by OIDC: start the server with --oidc-issuers and a client-id"
                    .to_owned()
            }
            names => format!("name one of the issuers: {names}"),
        };
        Err(Error::new(Code::InvalidArgument, "issuer", message))
    }

    /// Verifies a token of any of the issuers.
    ///
    /// # Errors
    /// [`Reason::TokenRefused`] says why; [`Code::Unavailable`] if the issuer's keys cannot be read.
    #[boxed]
    pub async fn verify(&self, token: &str) -> Result<Identity, Error> {
        let token = token.trim();
        let payload = token.split('.').nth(1).filter(|_| token.len() <= TOKEN_BYTES);
        let claims = payload
            .and_then(|payload| serde_json::from_slice::<Value>(&URL_SAFE_NO_PAD.decode(payload).ok()?).ok());
        let claims =
            claims.ok_or_else(|| refused(format!("the token is not a JWT of up to {TOKEN_BYTES} bytes")))?;
        let Some(issuer) = self.0.iter().find(|issuer| claims["iss"] == issuer.config.url.as_str()) else {
            let named: String = claims["iss"].to_string().chars().take(200).collect();
            return Err(refused(format!(
                "the token's issuer {named} is not among the server's --oidc-issuers"
            )));
        };
        let audience = issuer.config.audience.as_deref().map_or_else(|| issuer.client_id(), Ok)?;
        issuer.verify(token, audience, None).await
    }
}

impl Issuer {
    /// Returns its name.
    pub fn name(&self) -> &str {
        &self.config.name
    }

    pub(crate) fn client_id(&self) -> Result<&str, Error> {
        self.config.client_id.as_deref().ok_or_else(|| self.unavailable("it has no client-id"))
    }
}
