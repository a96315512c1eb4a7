//! The issuers that an installation trusts.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Clock, Code, Error, Reason, Time};
use serde_json::Value;

use crate::claims::check_client;
use crate::config::IssuerConfig;
use crate::discovery::Known;
use crate::http;
use crate::verify::{not_a_jwt, unverified};

/// One entry of an issuer. Nothing is asked of the issuer before the first sign-in.
pub struct Issuer {
    pub(crate) config: IssuerConfig,
    pub(crate) http: reqwest::Client,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) known: tokio::sync::Mutex<Known>,
}

/// A user for whom an issuer vouches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The name for a new user: that of the issuer, `:`, and the user's.
    pub name: String,
    /// The issuer's URL.
    pub issuer: String,
    /// The token's `sub`, which at that issuer never means anybody else.
    pub subject: String,
    /// The groups that the token claims, as it spells them; `None` if it lacks the claim that the entry names.
    pub groups: Option<Vec<String>>,
    /// When the token was issued, if it says so.
    pub issued: Option<Time>,
    /// From when the token is refused.
    pub expires: Time,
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
            let invalid = |reason: String| {
                Error::new(
                    Code::InvalidArgument,
                    &config.url,
                    format!("invalid OIDC issuer {}: {reason}", config.url),
                )
            };
            for other in &configs[..index] {
                config.check_beside(other).map_err(|reason| invalid(reason.to_owned()))?;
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

    /// Returns the URL of the issuer that is listed first.
    pub fn first_url(&self) -> Option<&str> {
        self.0.first().map(|issuer| issuer.config.url.as_str())
    }

    /// Returns the issuer with this name or URL.
    pub fn find(&self, name_or_url: &str) -> Option<&Issuer> {
        self.0.iter().find(|issuer| issuer.name() == name_or_url || issuer.url() == name_or_url)
    }

    /// Returns the names of all issuers.
    pub fn names(&self) -> Vec<&str> {
        self.names_of(|_| true)
    }

    /// Returns the names of the issuers at which people sign in.
    pub fn names_for_people(&self) -> Vec<&str> {
        self.names_of(|config| config.client_id.is_some())
    }

    /// Returns an issuer's entry for the code flow: the first with a redirect URI. An empty name stands for the only issuer.
    pub fn for_browsers(&self, name: &str) -> Result<&Issuer, Error> {
        self.for_people(name, true)
    }

    /// Returns an issuer's entry for the device flow: the first without a redirect URI, or else the first with a client.
    pub fn for_devices(&self, name: &str) -> Result<&Issuer, Error> {
        self.for_people(name, false)
    }

    /// Returns whether a token says that it is from one of the issuers.
    pub fn is_named_in(&self, token: &str) -> bool {
        unverified(token, 1)
            .is_some_and(|claims| self.0.iter().any(|issuer| issuer.config.is_named_in(&claims)))
    }

    /// Verifies a token of any of the issuers. The first entry that admits it names its user.
    ///
    /// # Errors
    /// [`Reason::TokenRefused`] says why; [`Code::Unavailable`] if the issuer's keys cannot be read.
    #[boxed]
    pub async fn verify(&self, token: &str) -> Result<Identity, Error> {
        let token = token.trim();
        let claims = unverified(token, 1).ok_or_else(|| refused(not_a_jwt()))?;
        let (entries, mut refusal) = (self.entries_for(&claims)?, None);
        for entry in entries {
            let verified = entry.verify(token).await?;
            match self.admit(&entry.config, &verified) {
                Ok(identity) => return Ok(identity),
                Err(reason) => refusal = refusal.or(Some(reason)),
            }
        }
        Err(refused(refusal.unwrap_or_default()))
    }

    /// Returns the entries with a token's issuer and audience; at least one.
    fn entries_for(&self, claims: &Value) -> Result<Vec<&Issuer>, Error> {
        let mut entries: Vec<&Issuer> =
            self.0.iter().filter(|issuer| issuer.config.is_named_in(claims)).collect();
        if entries.is_empty() {
            let named: String = claims["iss"].to_string().chars().take(200).collect();
            return Err(refused(format!(
                "the token's issuer {named} is not among the server's --oidc-issuers"
            )));
        }
        if !entries.iter().any(|entry| entry.config.is_audience_of(claims)) {
            let audiences = entries.iter().flat_map(|entry| entry.config.traded_audiences());
            let audiences: Vec<&str> = audiences.map(String::as_str).collect();
            return Err(refused(format!("the token is not for the audience '{}'", audiences.join("' or '"))));
        }
        entries.retain(|entry| entry.config.is_audience_of(claims));
        Ok(entries)
    }

    /// An audience is there for the tokens of other clients. Without one, an entry takes only Braid's own ID tokens.
    fn admit(&self, config: &IssuerConfig, claims: &Value) -> Result<Identity, String> {
        if let Some(client) = config.client_id.as_deref().filter(|_| config.audiences.is_empty()) {
            let entries = self.0.iter().filter(|issuer| issuer.url() == config.url);
            let own: Vec<&str> = entries.filter_map(|issuer| issuer.config.client_id.as_deref()).collect();
            check_client(claims, client, &own)?;
        }
        config.identity(claims)
    }

    fn names_of(&self, is_wanted: fn(&IssuerConfig) -> bool) -> Vec<&str> {
        let mut names = Vec::new();
        for issuer in &self.0 {
            if is_wanted(&issuer.config) && !names.contains(&issuer.name()) {
                names.push(issuer.name());
            }
        }
        names
    }

    fn for_people(&self, name: &str, redirects: bool) -> Result<&Issuer, Error> {
        let names = self.names_for_people();
        let name = if name.is_empty() && names.len() == 1 { names[0] } else { name };
        let clients =
            self.0.iter().filter(|issuer| issuer.name() == name && issuer.config.client_id.is_some());
        if let Some(entry) = clients.min_by_key(|issuer| issuer.config.redirect_uri.is_some() != redirects) {
            return Ok(entry);
        }
        let message = match names.is_empty() {
            true => "nobody can sign in here by OIDC: start the server with --oidc-issuers and a client-id"
                .to_owned(),
            false => format!("name one of the issuers: {}", names.join(", ")),
        };
        Err(Error::new(Code::InvalidArgument, "issuer", message))
    }
}

impl Issuer {
    /// Returns its name.
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// Returns its URL.
    pub fn url(&self) -> &str {
        &self.config.url
    }

    /// Returns whether the groups in its tokens are read.
    pub fn has_groups(&self) -> bool {
        self.config.groups_claim.is_some()
    }

    pub(crate) fn client_id(&self) -> Result<&str, Error> {
        self.config.client_id.as_deref().ok_or_else(|| self.unavailable("it has no client-id"))
    }
}
