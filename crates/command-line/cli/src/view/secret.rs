//! The secrets, variables and hosts of hooks.

use std::fmt;

use braid_client::{SecretInfo, ServerBinding};
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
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

impl TableRow for SecretLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let author = self.user.as_ref().zip(self.set_at.as_ref());
        let author = author.map(|(user, time)| format!(" by {user} at {time}")).unwrap_or_default();
        vec![
            TableCell::new("NAME", &self.name).padded(32),
            TableCell::new("SOURCE", format!("{}{author}", self.source)),
        ]
    }
}

impl fmt::Display for SecretLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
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

impl TableRow for ServerBindingLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let repositories = match &self.repositories[..] {
            _ if self.server_wide => "all repositories".to_owned(),
            _ if self.unbound => "only hooks that administrators wrote".to_owned(),
            [] => "no repository".to_owned(),
            names => format!("only {}", names.join(", ")),
        };
        let missing = if self.configured { "" } else { " (the server does not have it)" };
        vec![
            TableCell::new("NAME", &self.name).padded(32),
            TableCell::new("AVAILABLE TO", format!("{repositories}{missing}")),
        ]
    }
}

impl fmt::Display for ServerBindingLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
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
