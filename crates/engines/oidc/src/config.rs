//! The settings of an issuer: its URL, with options in the query. An issuer can have several such entries.

use std::path::PathBuf;
use std::str::FromStr;

use reqwest::Url;

const OPTIONS: &str = "name, audience, client-id, client-secret-file, redirect-uri, scopes, username-claim, groups-claim, \
                       require, require-one-of, keys-url, ca and token-file";

/// The settings of an issuer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IssuerConfig {
    /// What its tokens have in `iss`.
    pub(crate) url: String,
    /// What the names of its users begin with.
    pub(crate) name: String,
    /// A token must have one of them in `aud` to be traded. Without any, it must have the client's id.
    pub(crate) audiences: Vec<String>,
    pub(crate) client_id: Option<String>,
    pub(crate) client_secret_file: Option<PathBuf>,
    pub(crate) redirect_uri: Option<String>,
    pub(crate) scopes: Option<String>,
    /// The first of them that a token has names a new user.
    pub(crate) username_claims: Vec<String>,
    pub(crate) groups_claim: Option<String>,
    /// Claims with the value that each must have. One that ends in `*` is a prefix.
    pub(crate) required: Vec<(String, String)>,
    /// The same, but one value is enough for each claim.
    pub(crate) required_one_of: Vec<(String, String)>,
    /// Where its keys are read, in place of the address that it publishes.
    pub(crate) keys_url: Option<String>,
    pub(crate) ca: Option<PathBuf>,
    /// A bearer token for reading its keys.
    pub(crate) token_file: Option<PathBuf>,
}

/// Parses a URL that secrets may be sent to and keys be taken from.
pub(crate) fn secure_url(text: &str) -> Result<Url, String> {
    let url = Url::parse(text).map_err(|error| format!("'{text}' is not a URL: {error}"))?;
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let is_local = host == "localhost" || host.parse().is_ok_and(|ip: std::net::IpAddr| ip.is_loopback());
    match url.scheme() {
        _ if !url.username().is_empty() || url.password().is_some() => {
            Err("a URL cannot have a user or a password".to_owned())
        }
        "https" => Ok(url),
        "http" if is_local => Ok(url),
        _ => Err(format!("'{text}' must begin with https://, unless it is on this machine")),
    }
}

impl FromStr for IssuerConfig {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (url, query) = text.trim().split_once('?').unwrap_or((text.trim(), ""));
        secure_url(url)?;
        let mut config = Self { url: url.to_owned(), ..Self::default() };
        for (option, value) in form_urlencoded::parse(query.as_bytes()) {
            config.set(&option, value.into_owned())?;
        }
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if config.name.is_empty() || config.name == "cert" || !config.name.chars().all(is_plain) {
            return Err("add ?name=NAME: lower-case letters, digits and '-', other than 'cert'".to_owned());
        }
        if config.client_id.is_some() {
            return Ok(config);
        }
        if config.audiences.is_empty() {
            return Err("add audience=AUDIENCE for tokens of jobs, or client-id=ID for people".to_owned());
        }
        if config.client_secret_file.is_some() || config.redirect_uri.is_some() || config.scopes.is_some() {
            return Err("client-secret-file, redirect-uri and scopes need client-id".to_owned());
        }
        Ok(config)
    }
}

impl IssuerConfig {
    /// Checks that two entries are of different issuers, or agree on what belongs to the issuer.
    pub(crate) fn check_beside(&self, other: &Self) -> Result<(), &'static str> {
        match (self.url == other.url, self.name == other.name) {
            (false, true) => Err("another issuer has its name"),
            (true, false) => Err("all its entries must have the same name"),
            // A sign-in through one of them would drop the groups, and with them their denies.
            (true, true) if self.groups_claim.is_some() != other.groups_claim.is_some() => {
                Err("either all its entries or none must have groups-claim")
            }
            _ => Ok(()),
        }
    }

    fn set(&mut self, option: &str, value: String) -> Result<(), String> {
        if value.is_empty() {
            return Err(format!("the option '{option}' has no value"));
        }
        let is_repeated = match option {
            "name" => !std::mem::replace(&mut self.name, value).is_empty(),
            "audience" => add(&mut self.audiences, value),
            "client-id" => self.client_id.replace(value).is_some(),
            "client-secret-file" => self.client_secret_file.replace(value.into()).is_some(),
            "redirect-uri" => secure_url(&value).map(|_| self.redirect_uri.replace(value).is_some())?,
            "scopes" => self.scopes.replace(value).is_some(),
            "username-claim" => add(&mut self.username_claims, value),
            "groups-claim" => self.groups_claim.replace(value).is_some(),
            "keys-url" => secure_url(&value).map(|_| self.keys_url.replace(value).is_some())?,
            "ca" => self.ca.replace(value.into()).is_some(),
            "token-file" => self.token_file.replace(value.into()).is_some(),
            "require" => {
                self.required.push(requirement(option, &value)?);
                false
            }
            "require-one-of" => {
                self.required_one_of.push(requirement(option, &value)?);
                false
            }
            _ => return Err(format!("an issuer has no option '{option}': there are {OPTIONS}")),
        };
        if is_repeated { Err(format!("the option '{option}' is given twice")) } else { Ok(()) }
    }
}

/// Returns whether the list had the value already.
fn add(list: &mut Vec<String>, value: String) -> bool {
    let is_repeated = list.contains(&value);
    list.push(value);
    is_repeated
}

fn requirement(option: &str, text: &str) -> Result<(String, String), String> {
    let (claim, wanted) = text.split_once(':').ok_or_else(|| format!("expected {option}=CLAIM:VALUE"))?;
    if wanted.trim_end_matches('*').contains('*') {
        return Err(format!("in {option}=CLAIM:VALUE, only the end of the value can be '*'"));
    }
    Ok((claim.to_owned(), wanted.to_owned()))
}
