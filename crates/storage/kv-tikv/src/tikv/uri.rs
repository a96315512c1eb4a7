//! Cluster URIs, such as `tikv://pd1:2379,pd2:2379?keyspace=lake&ca=/etc/braid/ca.pem`.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

/// The default port of PD.
const PD_PORT: u16 = 2379;

/// Maximum length of a keyspace or prefix name. PD may enforce a lower limit for keyspaces.
const NAME_BYTES: usize = 64;

/// The address and connection settings of a cluster:
///
/// ```text
/// tikv://HOST[:PORT][,HOST[:PORT]]…[?NAME=VALUE[&NAME=VALUE]…]
/// ```
///
/// The hosts are PD servers. The settings are `keyspace`; `prefix`, a name with which all keys begin; the switches
/// `async-commit`, `batch-commands` and `spread`, each `on` or `off`; and for
/// TLS `ca` (a PEM file of certificate authorities), `cert` and `key` (this process's certificate and key,
/// PEM) and `server-name` (the name in the cluster's certificates, if it differs from the host). Values are
/// taken literally, up to the next `&`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TikvUri {
    endpoints: Vec<String>,
    keyspace: Option<String>,
    prefix: Option<String>,
    async_commit: Option<bool>,
    batch_commands: Option<bool>,
    spread: Option<bool>,
    tls: Option<TikvTls>,
}

/// TLS settings for connections to a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TikvTls {
    /// File of certificate authorities, PEM.
    pub authorities: PathBuf,
    /// Files of this process's certificate and its key, PEM.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// The name in the cluster's certificates.
    pub server_name: Option<String>,
}

/// An error from parsing a cluster URI.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidTikvUri {
    /// The text is not a TiKV URI.
    #[error("'{text}' does not start with 'tikv://'")]
    Scheme {
        /// The text.
        text: String,
    },
    /// A host is empty.
    #[error("'{text}' has no host name")]
    NoHost {
        /// The text.
        text: String,
    },
    /// A host is invalid.
    #[error(
        "'{host}' is not a valid host: use letters, digits, '.', '-' and '_', or an IPv6 address in brackets"
    )]
    Host {
        /// The invalid host.
        host: String,
    },
    /// A port is invalid.
    #[error("'{port}' of '{endpoint}' is not a port: it must be 1 to 65535")]
    Port {
        /// The host and its port.
        endpoint: String,
        /// The invalid port.
        port: String,
    },
    /// There is no such setting.
    #[error(
        "unknown cluster setting '{name}': expected keyspace, prefix, async-commit, batch-commands, spread, ca, cert, key or server-name"
    )]
    UnknownSetting {
        /// Its name.
        name: String,
    },
    /// A setting is given twice.
    #[error("the setting '{name}' is given twice")]
    Twice {
        /// Its name.
        name: String,
    },
    /// A setting has no value.
    #[error("the setting '{name}' has no value")]
    NoValue {
        /// Its name.
        name: String,
    },
    /// The name of a keyspace or prefix is invalid.
    #[error("'{name}' is not {what}: use 1 to {NAME_BYTES} letters, digits, '-' and '_'")]
    Name {
        /// The name.
        name: String,
        /// The expected kind of name.
        what: &'static str,
    },
    /// A switch has another value than `on` or `off`.
    #[error("the setting '{name}' is '{value}': expected on or off")]
    Switch {
        /// Its name.
        name: &'static str,
        /// Its value.
        value: String,
    },
    /// A setting requires another.
    #[error("the setting '{name}' requires the setting '{needs}'")]
    Lacks {
        /// The setting given.
        name: &'static str,
        /// The setting missing.
        needs: &'static str,
    },
}

impl TikvUri {
    /// Returns the PD servers, each `host:port`; at least one.
    pub fn endpoints(&self) -> &[String] {
        &self.endpoints
    }

    /// Returns the keyspace; `None` for a cluster without keyspaces.
    pub fn keyspace(&self) -> Option<&str> {
        self.keyspace.as_deref()
    }

    /// Returns the name with which all keys begin.
    pub fn prefix(&self) -> Option<&str> {
        self.prefix.as_deref()
    }

    /// Returns whether small transactions are acknowledged once their keys are locked.
    pub fn async_commit(&self) -> bool {
        self.async_commit.unwrap_or(true)
    }

    /// Returns whether the calls to a store share `BatchCommands` streams.
    pub fn batch_commands(&self) -> bool {
        self.batch_commands.unwrap_or(false)
    }

    /// Returns whether the store must have its hot keys spread; `None` accepts either layout. The layout is
    /// [applied](braid_kv::open_spread) on top of this backend.
    pub fn spread(&self) -> Option<bool> {
        self.spread
    }

    /// Returns the same URI with another prefix.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub fn with_prefix(&self, name: String) -> Self {
        Self { prefix: Some(name), ..self.clone() }
    }

    /// Returns the TLS settings; `None` for plain text.
    pub fn tls(&self) -> Option<&TikvTls> {
        self.tls.as_ref()
    }
}

impl FromStr for TikvUri {
    type Err = InvalidTikvUri;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let rest =
            text.strip_prefix("tikv://").ok_or_else(|| InvalidTikvUri::Scheme { text: text.to_owned() })?;
        let (hosts, query) = rest.split_once('?').map_or((rest, None), |(hosts, query)| (hosts, Some(query)));
        let hosts = hosts.strip_suffix('/').unwrap_or(hosts);
        let endpoints = hosts.split(',').map(|host| endpoint(text, host)).collect::<Result<_, _>>()?;
        let settings = query.map_or(Ok(Query::default()), Query::parse)?;
        let (keyspace, prefix) = (settings.keyspace.clone(), settings.prefix.clone());
        Ok(Self {
            endpoints,
            keyspace,
            prefix,
            async_commit: switch("async-commit", settings.async_commit.as_deref())?,
            batch_commands: switch("batch-commands", settings.batch_commands.as_deref())?,
            spread: switch("spread", settings.spread.as_deref())?,
            tls: settings.tls()?,
        })
    }
}

impl fmt::Display for TikvUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "tikv://{}", self.endpoints.join(","))?;
        let word = |switch: Option<bool>| switch.map(|is_on| if is_on { "on" } else { "off" });
        let settings = [
            ("keyspace", self.keyspace()),
            ("prefix", self.prefix()),
            ("batch-commands", word(self.batch_commands)),
            ("spread", word(self.spread)),
        ];
        let given = settings.into_iter().filter_map(|(name, value)| Some((name, value?)));
        for (index, (name, value)) in given.enumerate() {
            write!(f, "{}{name}={value}", if index == 0 { '?' } else { '&' })?;
        }
        Ok(())
    }
}

/// Parses a PD server into `host:port`.
fn endpoint(text: &str, endpoint: &str) -> Result<String, InvalidTikvUri> {
    // The colons of an IPv6 address are inside brackets.
    let after_host = endpoint.rfind(']').map_or(0, |bracket| bracket + 1);
    let (host, port) = match endpoint[after_host..].split_once(':') {
        Some((rest, port)) => (&endpoint[..after_host + rest.len()], Some(port)),
        None => (endpoint, None),
    };
    if host.is_empty() {
        return Err(InvalidTikvUri::NoHost { text: text.to_owned() });
    }
    if !is_host(host) {
        return Err(InvalidTikvUri::Host { host: host.to_owned() });
    }
    let bad_port = |port: &str| InvalidTikvUri::Port { endpoint: endpoint.to_owned(), port: port.to_owned() };
    let port = match port {
        None => PD_PORT,
        Some(port) => port.parse().ok().filter(|port| *port > 0).ok_or_else(|| bad_port(port))?,
    };
    Ok(format!("{host}:{port}"))
}

fn is_host(host: &str) -> bool {
    if let Some(address) = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        return address.parse::<std::net::Ipv6Addr>().is_ok();
    }
    host.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_'))
}

/// The settings in the query string, not yet validated.
#[derive(Default)]
struct Query {
    keyspace: Option<String>,
    prefix: Option<String>,
    async_commit: Option<String>,
    batch_commands: Option<String>,
    spread: Option<String>,
    ca: Option<String>,
    cert: Option<String>,
    key: Option<String>,
    server_name: Option<String>,
}

impl Query {
    fn parse(text: &str) -> Result<Self, InvalidTikvUri> {
        let mut query = Self::default();
        for setting in text.split('&') {
            let (name, value) = setting.split_once('=').unwrap_or((setting, ""));
            let place = query.place(name)?;
            if value.is_empty() {
                return Err(InvalidTikvUri::NoValue { name: name.to_owned() });
            }
            if place.replace(value.to_owned()).is_some() {
                return Err(InvalidTikvUri::Twice { name: name.to_owned() });
            }
        }
        for (name, what) in [(&query.keyspace, "a valid keyspace name"), (&query.prefix, "a prefix")] {
            if let Some(name) = name.clone().filter(|name| !is_name(name)) {
                return Err(InvalidTikvUri::Name { name, what });
            }
        }
        Ok(query)
    }

    fn place(&mut self, name: &str) -> Result<&mut Option<String>, InvalidTikvUri> {
        Ok(match name {
            "keyspace" => &mut self.keyspace,
            "prefix" => &mut self.prefix,
            "async-commit" => &mut self.async_commit,
            "batch-commands" => &mut self.batch_commands,
            "spread" => &mut self.spread,
            "ca" => &mut self.ca,
            "cert" => &mut self.cert,
            "key" => &mut self.key,
            "server-name" => &mut self.server_name,
            _ => return Err(InvalidTikvUri::UnknownSetting { name: name.to_owned() }),
        })
    }

    fn tls(self) -> Result<Option<TikvTls>, InvalidTikvUri> {
        let lacks = |name, needs| Err(InvalidTikvUri::Lacks { name, needs });
        let identity = match (self.cert, self.key) {
            (Some(certificate), Some(key)) => Some((certificate.into(), key.into())),
            (None, None) => None,
            (Some(_), None) => return lacks("cert", "key"),
            (None, Some(_)) => return lacks("key", "cert"),
        };
        match (self.ca, &identity, &self.server_name) {
            (Some(authorities), ..) => {
                let authorities = authorities.into();
                Ok(Some(TikvTls { authorities, identity, server_name: self.server_name }))
            }
            (None, Some(_), _) => lacks("cert", "ca"),
            (None, None, Some(_)) => lacks("server-name", "ca"),
            (None, None, None) => Ok(None),
        }
    }
}

fn switch(name: &'static str, value: Option<&str>) -> Result<Option<bool>, InvalidTikvUri> {
    match value {
        None => Ok(None),
        Some("on") => Ok(Some(true)),
        Some("off") => Ok(Some(false)),
        Some(value) => Err(InvalidTikvUri::Switch { name, value: value.to_owned() }),
    }
}

fn is_name(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    (1..=NAME_BYTES).contains(&name.len()) && name.chars().all(allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<TikvUri, InvalidTikvUri> {
        text.parse()
    }

    #[test]
    fn hosts_have_ports_given_or_not() {
        for (text, endpoints) in [
            ("tikv://pd1", vec!["pd1:2379"]),
            ("tikv://pd1:1/", vec!["pd1:1"]),
            ("tikv://pd1:2379,pd-2.lake_net:65535", vec!["pd1:2379", "pd-2.lake_net:65535"]),
            ("tikv://[::1],[fe80::1]:7", vec!["[::1]:2379", "[fe80::1]:7"]),
        ] {
            let uri = parse(text).unwrap();
            assert_eq!(uri.endpoints(), endpoints);
            assert_eq!((uri.keyspace(), uri.tls()), (None, None));
            assert_eq!(parse(&uri.to_string()).unwrap(), uri);
        }
    }

    #[test]
    fn settings_are_read_and_secrets_are_not_among_them() {
        let text =
            "tikv://pd?keyspace=lake-1&prefix=a&ca=/a b/ca.pem&cert=c.pem&key=k=1.pem&server-name=tikv.local";
        let uri = parse(text).unwrap();
        let tls = TikvTls {
            authorities: "/a b/ca.pem".into(),
            identity: Some(("c.pem".into(), "k=1.pem".into())),
            server_name: Some("tikv.local".into()),
        };
        assert_eq!((uri.keyspace(), uri.prefix(), uri.tls()), (Some("lake-1"), Some("a"), Some(&tls)));
        assert_eq!(uri.to_string(), "tikv://pd:2379?keyspace=lake-1&prefix=a");
        assert_eq!(parse("tikv://pd?prefix=a").unwrap().to_string(), "tikv://pd:2379?prefix=a");
        assert!(parse("tikv://pd?async-commit=on").unwrap().async_commit());
        assert!(!parse("tikv://pd?async-commit=off").unwrap().async_commit());
        let authorities_alone = parse("tikv://pd?ca=ca.pem").unwrap().tls().cloned();
        let tls = TikvTls { authorities: "ca.pem".into(), identity: None, server_name: None };
        assert_eq!(authorities_alone, Some(tls));
    }

    #[test]
    fn batching_and_spreading_must_be_asked_for() {
        for (query, expected) in [
            ("", (false, None)),
            ("?batch-commands=on&spread=off", (true, Some(false))),
            ("?batch-commands=off&spread=on", (false, Some(true))),
        ] {
            let uri = parse(&format!("tikv://pd{query}")).unwrap();
            assert_eq!((uri.batch_commands(), uri.spread()), expected);
            assert_eq!(parse(&uri.to_string()), Ok(uri));
        }
    }

    #[test]
    fn each_mistake_is_named() {
        for (text, said) in [
            ("pd:2379", "'pd:2379' does not start with 'tikv://'"),
            ("http://pd", "does not start with 'tikv://'"),
            ("tikv://", "'tikv://' has no host name"),
            ("tikv://pd,", "has no host name"),
            ("tikv://:2379", "has no host name"),
            ("tikv://p d", "'p d' is not a valid host"),
            ("tikv://user@pd", "'user@pd' is not a valid host"),
            ("tikv://pd/prefix", "'pd/prefix' is not a valid host"),
            ("tikv://[::g]", "'[::g]' is not a valid host"),
            ("tikv://pd:", "'' of 'pd:' is not a port"),
            ("tikv://pd:0", "'0' of 'pd:0' is not a port"),
            ("tikv://pd:65536", "'65536' of 'pd:65536' is not a port"),
            ("tikv://pd:1:2", "'1:2' of 'pd:1:2' is not a port"),
            ("tikv://pd?tls=yes", "unknown cluster setting 'tls'"),
            ("tikv://pd?", "unknown cluster setting ''"),
            ("tikv://pd?keyspace", "the setting 'keyspace' has no value"),
            ("tikv://pd?ca=", "the setting 'ca' has no value"),
            ("tikv://pd?ca=a&ca=b", "the setting 'ca' is given twice"),
            ("tikv://pd?async-commit=1", "the setting 'async-commit' is '1': expected on or off"),
            ("tikv://pd?spread=8", "the setting 'spread' is '8': expected on or off"),
            ("tikv://pd?keyspace=a.b", "'a.b' is not a valid keyspace name"),
            ("tikv://pd?prefix=a/b", "'a/b' is not a prefix"),
            ("tikv://pd?ca=a&cert=c", "the setting 'cert' requires the setting 'key'"),
            ("tikv://pd?ca=a&key=k", "the setting 'key' requires the setting 'cert'"),
            ("tikv://pd?cert=c&key=k", "the setting 'cert' requires the setting 'ca'"),
            ("tikv://pd?server-name=s", "the setting 'server-name' requires the setting 'ca'"),
        ] {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains(said), "{text}: {error}");
        }
        assert!(parse(&format!("tikv://pd?keyspace={}", "k".repeat(65))).is_err());
    }
}
