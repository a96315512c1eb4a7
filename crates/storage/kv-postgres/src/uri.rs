//! Database URIs as libpq writes them, such as `postgres://braid@db1,db2/lake?sslmode=verify-full&password-file=/run/password`.
//!
//! A URI may have a password, so neither its `Display`, nor its `Debug`, nor an error shows text that could be a part of one.

#[cfg(test)]
mod tests;

use percent_encoding::percent_decode_str;
use std::{collections::HashSet, fmt, net::IpAddr, path::PathBuf, str::FromStr, time::Duration};

const DEFAULT_PORT: u16 = 5432;
const DEFAULT_SCHEMA: &str = "braid";
const SETTINGS: &str = "schema, password-file, connections, sslmode, sslrootcert, sslcert, sslkey, channel_binding, connect_timeout, \
                        application_name, host or target_session_attrs";

/// The address and connection settings of a database:
///
/// ```text
/// postgres://USER[:PASSWORD]@HOST[:PORT][,HOST[:PORT]]…[/DATABASE][?NAME=VALUE[&NAME=VALUE]…]
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresUri {
    pub(crate) servers: Vec<Server>,
    pub(crate) user: String,
    pub(crate) password: Option<Password>,
    pub(crate) database: String,
    /// Lower-case letters, digits and `_`, so it can stand in a statement.
    pub(crate) schema: String,
    pub(crate) tls: TlsOptions,
    /// The number of connections beside the one for commits.
    pub(crate) connections: usize,
    pub(crate) connect_timeout: Duration,
    pub(crate) application_name: String,
}

/// A host, or the folder of a Unix socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Server {
    pub(crate) host: String,
    pub(crate) port: u16,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Password {
    Given(String),
    File(PathBuf),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TlsOptions {
    pub(crate) mode: Option<SslMode>,
    /// Without it, the system's authorities count.
    pub(crate) authorities: Option<PathBuf>,
    pub(crate) certificate: Option<PathBuf>,
    pub(crate) key: Option<PathBuf>,
    pub(crate) channel_binding: Option<tokio_postgres::config::ChannelBinding>,
}

/// libpq's modes, from the weakest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SslMode {
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

/// An error from parsing a database URI.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidPostgresUri(String);

type Parsed<T> = Result<T, InvalidPostgresUri>;

fn invalid<T>(message: impl Into<String>) -> Parsed<T> {
    Err(InvalidPostgresUri(message.into()))
}

impl PostgresUri {
    /// Returns whether a text has the scheme of such a URI.
    pub fn has_scheme(text: &str) -> bool {
        after_scheme(text).is_some()
    }

    /// Returns the servers, each `host:port`. One behind a Unix socket is on the loopback address.
    pub fn endpoints(&self) -> Vec<String> {
        let endpoint = |server: &Server| match server.is_socket() {
            true => format!("127.0.0.1:{}", server.port),
            false => server.to_string(),
        };
        self.servers.iter().map(endpoint).collect()
    }

    /// Unlike libpq, the default verifies the server, unless that is on this machine.
    pub(crate) fn ssl_mode(&self, server: &Server) -> SslMode {
        let has_files = self.tls.authorities.is_some() || self.tls.certificate.is_some();
        match self.tls.mode {
            _ if server.is_socket() => SslMode::Disable,
            Some(mode) => mode,
            None if server.is_loopback() && !has_files => SslMode::Prefer,
            None => SslMode::VerifyFull,
        }
    }

    fn set(&mut self, name: &str, value: String) -> Parsed<()> {
        match name {
            "schema" => self.schema = schema(value)?,
            "password-file" if self.password.is_some() => {
                return invalid("the address has a password and a 'password-file': remove one of them");
            }
            "password-file" => self.password = Some(Password::File(value.into())),
            "connections" => self.connections = number(name, &value, 256)?,
            "connect_timeout" => {
                self.connect_timeout = Duration::from_secs(number(name, &value, 600)? as u64);
            }
            "application_name" => self.application_name = value,
            "host" if self.servers.is_empty() => {
                self.servers = vec![Server { host: value, port: DEFAULT_PORT }];
            }
            "host" => return invalid("the address has a host and the setting 'host': remove one of them"),
            "target_session_attrs" if matches!(&*value, "read-write" | "primary") => {}
            "target_session_attrs" => {
                return invalid("Braid uses only the primary: remove 'target_session_attrs'");
            }
            "sslmode" => self.tls.mode = Some(ssl_mode(&value)?),
            "sslrootcert" if value == "system" => {
                self.tls.mode.get_or_insert(SslMode::VerifyFull);
            }
            "sslrootcert" => self.tls.authorities = Some(value.into()),
            "sslcert" => self.tls.certificate = Some(value.into()),
            "sslkey" => self.tls.key = Some(value.into()),
            "channel_binding" => self.tls.channel_binding = Some(channel_binding(&value)?),
            "password" | "passfile" => {
                return invalid(format!(
                    "'{name}' is not supported: put the password alone into a file, and give 'password-file=FILE'"
                ));
            }
            _ => return invalid(format!("unknown setting '{name}': expected {SETTINGS}")),
        }
        Ok(())
    }

    fn set_all(&mut self, query: &str) -> Parsed<()> {
        let mut seen = HashSet::new();
        for setting in query.split('&').filter(|setting| !setting.is_empty()) {
            let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
            if !seen.insert(name) {
                return invalid(format!("the setting '{name}' is given twice"));
            }
            if value.is_empty() {
                return invalid(format!("the setting '{name}' has no value"));
            }
            self.set(name, decoded(value)?)?;
        }
        let has_files = self.tls.authorities.is_some() || self.tls.certificate.is_some();
        let trusts_system = seen.contains("sslrootcert") && self.tls.authorities.is_none();
        if self.tls.certificate.is_some() != self.tls.key.is_some() {
            invalid("give both 'sslcert' and 'sslkey', or neither")
        } else if has_files && self.tls.mode == Some(SslMode::Disable) {
            invalid("'sslmode=disable' uses no certificates: remove either them or that setting")
        } else if trusts_system && self.tls.mode != Some(SslMode::VerifyFull) {
            invalid("'sslrootcert=system' needs 'sslmode=verify-full'")
        } else if self.tls.authorities.is_none() && self.tls.mode == Some(SslMode::VerifyCa) {
            invalid(
                "'sslmode=verify-ca' needs 'sslrootcert=FILE', because anyone can get a certificate from a public authority",
            )
        } else {
            Ok(())
        }
    }
}

impl FromStr for PostgresUri {
    type Err = InvalidPostgresUri;

    fn from_str(text: &str) -> Parsed<Self> {
        let Some(rest) = after_scheme(text) else {
            return invalid("the address does not start with 'postgres://'");
        };
        let (authority, rest) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if rest.contains('@') {
            return invalid(
                "the address is ambiguous: in a password write '/' as %2F and '?' as %3F, and after the host '@' as %40",
            );
        }
        let (login, hosts) = authority.rsplit_once('@').unwrap_or(("", authority));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        if user.is_empty() {
            return invalid("the address has no user: write postgres://USER@HOST/DATABASE");
        }
        let (database, query) = rest.split_once('?').unwrap_or((rest, ""));
        let database = database.strip_prefix('/').filter(|name| !name.is_empty()).unwrap_or(user);
        let mut uri = Self {
            servers: hosts.split_terminator(',').map(Server::parse).collect::<Parsed<_>>()?,
            user: decoded(user)?,
            password: Some(decoded(password)?).filter(|password| !password.is_empty()).map(Password::Given),
            database: decoded(database)?,
            schema: DEFAULT_SCHEMA.to_owned(),
            tls: TlsOptions::default(),
            connections: 8,
            connect_timeout: Duration::from_secs(5),
            application_name: "braid".to_owned(),
        };
        uri.set_all(query)?;
        if uri.servers.is_empty() {
            return invalid("the address has no host: write postgres://USER@HOST/DATABASE");
        }
        Ok(uri)
    }
}

impl fmt::Display for PostgresUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let servers: Vec<_> =
            self.servers.iter().map(|server| server.to_string().replace('/', "%2F")).collect();
        write!(f, "postgres://{}@{}/{}", self.user, servers.join(","), self.database)?;
        if self.schema == DEFAULT_SCHEMA { Ok(()) } else { write!(f, "?schema={}", self.schema) }
    }
}

impl fmt::Debug for PostgresUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Server {
    fn parse(text: &str) -> Parsed<Self> {
        // The colons of an IPv6 address are inside brackets.
        let (host, port) = match text.rsplit_once(':').filter(|(_, port)| !port.contains(']')) {
            Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)),
            None => (text, Some(DEFAULT_PORT)),
        };
        let Some(port) = port else {
            return invalid("a port of the address is not a number from 1 to 65535");
        };
        let inner = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
        let server = Self { host: decoded(inner.unwrap_or(host))?, port };
        let is_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
        let is_valid = match inner {
            Some(address) => address.parse::<IpAddr>().is_ok(),
            None => server.is_socket() || (!host.is_empty() && host.chars().all(is_name)),
        };
        if !is_valid {
            return invalid(
                "a host of the address is not valid: use letters, digits, '.', '-' and '_', or an IPv6 address in brackets",
            );
        }
        Ok(server)
    }

    fn is_socket(&self) -> bool {
        self.host.starts_with('/')
    }

    fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') && !self.is_socket() {
            write!(f, "[{host}]:{port}")
        } else {
            write!(f, "{host}:{port}")
        }
    }
}

fn after_scheme(text: &str) -> Option<&str> {
    text.strip_prefix("postgres://").or_else(|| text.strip_prefix("postgresql://"))
}

fn decoded(text: &str) -> Parsed<String> {
    match percent_decode_str(text).decode_utf8() {
        Ok(text) if !text.contains('\0') => Ok(text.into_owned()),
        _ => invalid("the address has a percent escape that is not text: write '%' as %25"),
    }
}

fn schema(name: String) -> Parsed<String> {
    let is_plain = name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_');
    if !is_plain || name.len() > 63 || name.starts_with("pg_") {
        return invalid(format!(
            "'{name}' cannot be the schema: use up to 63 lower-case letters, digits and '_', without 'pg_' at the start"
        ));
    }
    Ok(name)
}

fn number(name: &str, value: &str, most: usize) -> Parsed<usize> {
    match value.parse() {
        Ok(number) if (1..=most).contains(&number) => Ok(number),
        _ => invalid(format!("the setting '{name}' is '{value}': expected 1 to {most}")),
    }
}

fn ssl_mode(value: &str) -> Parsed<SslMode> {
    Ok(match value {
        "disable" => SslMode::Disable,
        "allow" => SslMode::Allow,
        "prefer" => SslMode::Prefer,
        "require" => SslMode::Require,
        "verify-ca" => SslMode::VerifyCa,
        "verify-full" => SslMode::VerifyFull,
        _ => {
            return invalid(format!(
                "the setting 'sslmode' is '{value}': expected disable, allow, prefer, require, verify-ca or verify-full"
            ));
        }
    })
}

fn channel_binding(value: &str) -> Parsed<tokio_postgres::config::ChannelBinding> {
    use tokio_postgres::config::ChannelBinding;
    Ok(match value {
        "disable" => ChannelBinding::Disable,
        "prefer" => ChannelBinding::Prefer,
        "require" => ChannelBinding::Require,
        _ => {
            return invalid(format!(
                "the setting 'channel_binding' is '{value}': expected disable, prefer or require"
            ));
        }
    })
}
