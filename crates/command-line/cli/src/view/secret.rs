//! The secrets, variables and hosts of hooks.

use std::fmt;

use braid_client::{SecretInfo, ServerBinding};
use serde::Serialize;

use crate::text::Plain;

/// A secret, a variable or a host that a repository gets.
#[derive(Serialize)]
pub(crate) struct SecretLine {
    name: String,
    source: String,
    user: Option<String>,
    set_at: Option<String>,
}

impl From<SecretInfo> for SecretLine {
    fn from(SecretInfo { name, source, user, set_at, .. }: SecretInfo) -> Self {
        Self { name, source, user, set_at: set_at.map(|time| time.whole_seconds().to_string()) }
    }
}

impl fmt::Display for SecretLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<32}  {}", Plain(&self.name).to_string(), Plain(&self.source))?;
        match self.user.as_ref().zip(self.set_at.as_ref()) {
            Some((user, time)) => write!(f, " by {} at {time}", Plain(user)),
            None => Ok(()),
        }
    }
}

/// A variable or a host of the server, with the repositories that get it.
#[derive(Serialize)]
pub(crate) struct ServerBindingLine {
    name: String,
    server_wide: bool,
    repositories: Vec<String>,
    configured: bool,
    unbound: bool,
}

impl From<ServerBinding> for ServerBindingLine {
    fn from(
        ServerBinding { name, server_wide, repositories, configured, unbound, .. }: ServerBinding,
    ) -> Self {
        Self { name, server_wide, repositories, configured, unbound }
    }
}

impl fmt::Display for ServerBindingLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let repositories = match &self.repositories[..] {
            _ if self.server_wide => "all repositories".to_owned(),
            _ if self.unbound => "only hooks that administrators wrote".to_owned(),
            [] => "no repository".to_owned(),
            names => format!("only {}", names.join(", ")),
        };
        let missing = if self.configured { "" } else { " (the server does not have it)" };
        write!(f, "{:<32}  {}{missing}", Plain(&self.name).to_string(), Plain(&repositories))
    }
}

/// A secret that was deleted.
#[derive(Serialize)]
pub(crate) struct DeletedSecretView {
    pub(crate) deleted: String,
}

impl fmt::Display for DeletedSecretView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "deleted secret {}", Plain(&self.deleted))
    }
}
