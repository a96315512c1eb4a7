//! The address of a key-value store that several servers share. It may have a password, which no output shows.

use std::ffi::OsStr;
use std::fmt;
use std::str::FromStr;

use braid_kv_postgres::PostgresUri;
use braid_kv_tikv::TikvUri;
use clap::builder::{TypedValueParser, ValueParserFactory};
use clap::{Arg, Command};

/// The help of `--kv` that explains both forms.
pub(crate) const FORMS: &str = "PostgreSQL or TiKV, which all servers of a cluster share: \
    postgres://USER@HOST:PORT,HOST:PORT…/DATABASE?password-file=FILE&schema=NAME&sslmode=MODE&sslrootcert=FILE&sslcert=FILE&sslkey=FILE&connections=N or \
    tikv://PD:PORT,PD:PORT…?keyspace=NAME&prefix=NAME&async-commit=on|off&batch-commands=on|off&spread=on|off&ca=FILE&cert=FILE&key=FILE&server-name=NAME. \
    The ports and everything after the question mark are optional";

/// The address of a key-value store that several servers share.
#[derive(Debug, Clone)]
pub enum KvUri {
    /// A schema in a PostgreSQL database.
    Postgres(Box<PostgresUri>),
    /// A TiKV cluster.
    Tikv(Box<TikvUri>),
}

impl KvUri {
    /// Returns the store's servers, each `host:port`.
    pub(crate) fn endpoints(&self) -> Vec<String> {
        match self {
            Self::Postgres(uri) => uri.endpoints(),
            Self::Tikv(uri) => uri.endpoints().to_vec(),
        }
    }

    /// Returns whether the store must be spread; `None` accepts either layout.
    pub(crate) fn spread(&self) -> Option<bool> {
        match self {
            Self::Postgres(_) => None,
            Self::Tikv(uri) => uri.spread(),
        }
    }
}

impl From<TikvUri> for KvUri {
    fn from(uri: TikvUri) -> Self {
        Self::Tikv(Box::new(uri))
    }
}

impl FromStr for KvUri {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if PostgresUri::has_scheme(text) {
            PostgresUri::from_str(text)
                .map(|uri| Self::Postgres(Box::new(uri)))
                .map_err(|error| error.to_string())
        } else if text.starts_with("tikv://") {
            TikvUri::from_str(text).map(Self::from).map_err(|error| error.to_string())
        } else {
            Err("the address does not start with 'postgres://' or 'tikv://'".to_owned())
        }
    }
}

impl fmt::Display for KvUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Postgres(uri) => uri.fmt(f),
            Self::Tikv(uri) => uri.fmt(f),
        }
    }
}

impl ValueParserFactory for KvUri {
    type Parser = Discreet<Self>;

    fn value_parser() -> Discreet<Self> {
        Discreet(Self::from_str)
    }
}

/// A parser of options whose error does not repeat a password.
#[derive(Debug, Clone)]
pub struct Discreet<T>(pub(crate) fn(&str) -> Result<T, String>);

impl<T: Clone + Send + Sync + 'static> TypedValueParser for Discreet<T> {
    type Value = T;

    fn parse_ref(&self, command: &Command, option: Option<&Arg>, value: &OsStr) -> Result<T, clap::Error> {
        let Some(text) = value.to_str() else { return self.0.parse_ref(command, option, value) };
        self.0(text).or_else(|reason| {
            // In an address that cannot be read, any part may be the password.
            let shown = match text.split_once("://") {
                Some(("tikv", _)) => text.to_owned(),
                Some((scheme, _)) => format!("{scheme}://…"),
                None if text.contains(['@', '=']) => "…".to_owned(),
                None => text.to_owned(),
            };
            (move |_: &str| Err::<T, _>(reason.clone())).parse_ref(command, option, shown.as_ref())
        })
    }
}

/// Returns the value of an option with `***` for the password, if it is the address of a database.
pub(crate) fn without_password(value: &str) -> String {
    let parts = value.rsplit_once('@').filter(|_| PostgresUri::has_scheme(value));
    let masked = parts.and_then(|(login, rest)| {
        let (end_of_user, _) = login.match_indices(':').nth(1)?;
        Some(format!("{}:***@{rest}", &login[..end_of_user]))
    });
    masked.unwrap_or_else(|| value.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Braid;

    #[test]
    fn a_password_is_not_shown() {
        assert_eq!(
            without_password("postgres://u:a:b@c@db:1/d?schema=s"),
            "postgres://u:***@db:1/d?schema=s"
        );
        assert_eq!(without_password("postgres://u@db:1/d"), "postgres://u@db:1/d");
        for address in [
            "postgres://u:secret@db:x/d",
            "postgress://u:secret@db",
            "u:secret@db",
            "host=db password=secret",
        ] {
            for words in [["check", "--kv"], ["move", "--from"]] {
                let line = ["braid", "kv", words[0], words[1], address];
                let error = Braid::definition().try_get_matches_from(line).unwrap_err().to_string();
                assert!(error.contains("invalid value") && !error.contains("secret"), "{error}");
            }
        }
    }
}
