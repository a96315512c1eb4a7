//! Client configuration.

use std::path::Path;
use std::time::Duration;

use braid_types::{Code, Error};
use braid_wire::RetryPolicy;
use braid_wire::rpc::TimeLimit;

use crate::credentials::{Credentials, CredentialsFileError};

/// The endpoint of a server on this machine with default settings.
pub const DEFAULT_ENDPOINT: &str = "http://127.0.0.1:8001";

/// How users give [`TlsOptions::ca_certificates`].
pub(crate) const CA_OPTION: &str = "--ca-file or BRAID_CA_FILE";

/// Endpoints, credentials and call settings of a client.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientConfig {
    /// The nodes of the service, one or more: `http://host:port`, or `https://host:port` for TLS. Calls are
    /// spread over those that answer. Of several nodes, each is probed before its first call, and again after a failure.
    pub endpoints: Vec<String>,
    /// The credentials to call with; `None` is anonymous. Over plain HTTP they are sent only to this machine.
    pub credentials: Option<Credentials>,
    /// The timeouts.
    pub timeouts: Timeouts,
    /// The retry policy.
    pub retry: RetryPolicy,
    /// The TLS options.
    pub tls: TlsOptions,
}

impl ClientConfig {
    /// Creates a configuration for anonymous calls to the comma-separated `endpoints`, with defaults for
    /// everything else.
    pub fn new(endpoints: impl AsRef<str>) -> Self {
        Self {
            endpoints: endpoints.as_ref().split(',').map(|endpoint| endpoint.trim().to_owned()).collect(),
            credentials: None,
            timeouts: Timeouts::default(),
            retry: RetryPolicy::default(),
            tls: TlsOptions::default(),
        }
    }

    /// Reads the configuration from the command line's environment variables: `BRAID_ENDPOINT` (default:
    /// [`DEFAULT_ENDPOINT`]), `BRAID_ACCESS_KEY_ID`, `BRAID_SECRET_ACCESS_KEY` and `BRAID_CA_FILE`. In place
    /// of the key, there can be `BRAID_TOKEN` or `BRAID_TOKEN_FILE`, or `BRAID_CLIENT_CERT` and `BRAID_CLIENT_KEY`; a token
    /// takes precedence. [`Credentials`] from files follow them when they are renewed.
    ///
    /// # Errors
    /// `invalid_argument` names the variable that is missing or invalid.
    pub fn from_env() -> Result<Self, Error> {
        Self::from_variables(|name| std::env::var(name).ok())
    }

    fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Result<Self, Error> {
        let set = |name| variable(name).filter(|value| !value.is_empty());
        let mut config = Self::new(set("BRAID_ENDPOINT").as_deref().unwrap_or(DEFAULT_ENDPOINT));
        let (id, secret) = ("BRAID_ACCESS_KEY_ID", "BRAID_SECRET_ACCESS_KEY");
        let (certificate, key) = ("BRAID_CLIENT_CERT", "BRAID_CLIENT_KEY");
        config.credentials = match (set(id), set(secret)) {
            _ if let Some(token) = set("BRAID_TOKEN") => Some(Credentials::token(&token)?),
            _ if let Some(file) = set("BRAID_TOKEN_FILE") => Some(
                Credentials::from_token_file(file).map_err(|error| unusable("BRAID_TOKEN_FILE", &error))?,
            ),
            (Some(id), Some(secret)) => Some(Credentials::new(id, secret)?),
            (None, None) => match (set(certificate), set(key)) {
                (Some(chain), Some(private)) => Some(
                    Credentials::from_certificate_files(&chain, private).map_err(|error| match &error {
                        CredentialsFileError::Unreadable { path, .. } if path == Path::new(&chain) => {
                            unusable(certificate, &error)
                        }
                        _ => unusable(key, &error),
                    })?,
                ),
                (None, None) => None,
                _ => return Err(invalid(certificate, "and BRAID_CLIENT_KEY must both be set")),
            },
            (Some(_), None) => return Err(invalid(secret, "is not set, but BRAID_ACCESS_KEY_ID is")),
            (None, Some(_)) => return Err(invalid(id, "is not set, but BRAID_SECRET_ACCESS_KEY is")),
        };
        config.tls.ca_certificates =
            set("BRAID_CA_FILE").map(|file| read("BRAID_CA_FILE", &file)).transpose()?;
        Ok(config)
    }
}

fn read(variable: &str, file: &str) -> Result<Vec<u8>, Error> {
    std::fs::read(Path::new(file))
        .map_err(|error| invalid(variable, &format!("names '{file}', which cannot be read: {error}")))
}

fn unusable(variable: &str, error: &CredentialsFileError) -> Error {
    invalid(variable, &format!("cannot be used: {error}"))
}

fn invalid(variable: &str, reason: &str) -> Error {
    Error::new(Code::InvalidArgument, variable, format!("{variable} {reason}"))
}

/// Timeouts of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timeouts {
    /// Timeout for connecting. A call does not wait for it while another node answers.
    pub connect: Duration,
    /// Timeout for one attempt of a call.
    ///
    /// While it has its default of 60 seconds, calls that can wait for hooks or for the object store get 15 minutes: creating or
    /// deleting a branch or a tag, deleting a backup, and taking over. Any other value applies to them too.
    pub call: Duration,
    /// Timeout for one attempt of a call whose work grows with the branch: commit, merge, revert,
    /// cherry-pick, a page of a diff, usage under a prefix.
    pub commit: Duration,
    /// Timeout for the next message of a stream, and for the next bytes of a transfer.
    pub idle: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(10),
            call: TimeLimit::Short.duration(),
            commit: TimeLimit::Long.duration(),
            idle: Duration::from_secs(60),
        }
    }
}

impl Timeouts {
    /// Returns the timeout for one attempt of a call, or for one message of a stream.
    pub(crate) fn of(&self, limit: TimeLimit) -> Duration {
        match limit {
            TimeLimit::Waiting if self.call == Self::default().call => limit.duration(),
            TimeLimit::Short | TimeLimit::Waiting => self.call,
            TimeLimit::Long => self.commit,
            TimeLimit::Stream => self.idle,
        }
    }
}

/// TLS trust settings, in addition to the system's certificate authorities. A system without any needs only these.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsOptions {
    /// Additional certificate authorities, as PEM, for the server and for the object store.
    pub ca_certificates: Option<Vec<u8>>,
    /// The name in the server's certificate, if it is not the endpoint's host.
    pub domain_name: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(variables: &[(&str, &str)]) -> Result<ClientConfig, Error> {
        let value = |name: &str| variables.iter().find(|(given, _)| *given == name).map(|(_, value)| value);
        ClientConfig::from_variables(|name| value(name).map(|value| (*value).to_owned()))
    }

    #[test]
    fn the_environment_says_where_the_service_is_and_with_which_key_to_call() {
        assert_eq!(config(&[]).unwrap(), ClientConfig::new(DEFAULT_ENDPOINT));
        let key = [("BRAID_ACCESS_KEY_ID", "id"), ("BRAID_SECRET_ACCESS_KEY", "secret")];
        let cluster = config(&[&[("BRAID_ENDPOINT", "http://a:1, http://b:1")], &key[..]].concat()).unwrap();
        assert_eq!(cluster.endpoints, ["http://a:1", "http://b:1"]);
        assert_eq!(cluster.credentials, Some(Credentials::new("id", "secret").unwrap()));
    }

    #[test]
    fn a_file_with_a_token_is_followed_and_goes_between_a_token_and_a_key() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "of-file\n").unwrap();
        let named = ("BRAID_TOKEN_FILE", file.path().to_str().unwrap());
        let key = [("BRAID_ACCESS_KEY_ID", "id"), ("BRAID_SECRET_ACCESS_KEY", "secret")];
        let of_file = config(&[named, key[0], key[1]]).unwrap().credentials.unwrap();
        assert!(of_file == Credentials::token("of-file").unwrap() && !of_file.is_fixed());
        let of_variable = config(&[named, ("BRAID_TOKEN", "given")]).unwrap().credentials;
        assert_eq!(of_variable, Credentials::token("given").ok());
    }

    #[test]
    fn half_a_key_and_unreadable_files_are_refused_by_the_name_of_the_variable() {
        let file = tempfile::tempdir().unwrap().path().join("missing").display().to_string();
        for (given, value, named) in [
            ("BRAID_ACCESS_KEY_ID", "id", "BRAID_SECRET_ACCESS_KEY"),
            ("BRAID_SECRET_ACCESS_KEY", "secret", "BRAID_ACCESS_KEY_ID"),
            ("BRAID_CA_FILE", &*file, "BRAID_CA_FILE"),
            ("BRAID_TOKEN_FILE", &*file, "BRAID_TOKEN_FILE"),
        ] {
            let error = config(&[(given, value)]).unwrap_err();
            assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, named));
            assert!(!error.message().contains("'secret'"), "{error}");
        }
    }
}
