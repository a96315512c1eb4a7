//! Users and their access keys.

use std::fmt;

use braid_client::{AccessKey, NewAccessKey, User};
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, WholeSeconds};

/// A user, on one line.
#[derive(Serialize)]
pub(crate) struct UserLine {
    name: String,
    created_at: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    suspended: bool,
}

impl From<User> for UserLine {
    fn from(user: User) -> Self {
        Self { name: user.name, created_at: user.created_at.to_string(), suspended: user.suspended }
    }
}

impl TableRow for UserLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("CREATED", WholeSeconds(&self.created_at)),
            TableCell::new("USER", &self.name),
            TableCell::optional("NOTE", self.suspended.then_some("(suspended)")),
        ]
    }
}

impl fmt::Display for UserLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
    }
}

/// The start or the end of a suspension.
#[derive(Serialize)]
pub(crate) struct SuspendedView {
    pub(crate) user: String,
    pub(crate) suspended: bool,
}

impl fmt::Display for SuspendedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "user {} is {}", Plain(&self.user), if self.suspended { "suspended" } else { "active" })
    }
}

/// A key, on one line.
#[derive(Serialize)]
pub(crate) struct KeyLine {
    id: String,
    user: String,
    created_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_used_at: Option<String>,
}

impl From<AccessKey> for KeyLine {
    fn from(key: AccessKey) -> Self {
        let [expires_at, last_used_at] =
            [key.expires_at, key.last_used_at].map(|time| time.map(|time| time.to_string()));
        Self { id: key.id, user: key.user, created_at: key.created_at.to_string(), expires_at, last_used_at }
    }
}

impl TableRow for KeyLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("CREATED", WholeSeconds(&self.created_at)),
            TableCell::new("ACCESS KEY", &self.id),
            TableCell::optional("EXPIRES", self.expires_at.as_ref().map(WholeSeconds)).labelled("expires"),
            TableCell::optional("LAST USED", self.last_used_at.as_ref().map(WholeSeconds))
                .labelled("last used"),
        ]
    }
}

/// A new key, as lines for a shell.
#[derive(Serialize)]
pub(crate) struct NewKeyView {
    access_key_id: String,
    secret_access_key: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<String>,
}

impl From<NewAccessKey> for NewKeyView {
    fn from(made: NewAccessKey) -> Self {
        Self {
            access_key_id: made.key.id,
            secret_access_key: made.secret.expose().to_owned(),
            expires_at: made.key.expires_at.map(|time| time.to_string()),
        }
    }
}

impl fmt::Display for NewKeyView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "export BRAID_ACCESS_KEY_ID={}", Plain(&self.access_key_id))?;
        write!(f, "export BRAID_SECRET_ACCESS_KEY={}", Plain(&self.secret_access_key))
    }
}
