//! Users and their access keys.

use std::fmt;

use braid_client::{AccessKey, NewAccessKey, RoleChanges, User};
use serde::Serialize;

use crate::text::Plain;

/// A user, on one line.
#[derive(Serialize)]
pub(crate) struct UserLine {
    name: String,
    created_at: String,
}

impl From<User> for UserLine {
    fn from(user: User) -> Self {
        Self { name: user.name, created_at: user.created_at.to_string() }
    }
}

impl fmt::Display for UserLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}", self.created_at, Plain(&self.name))
    }
}

/// A user with its state, on one line.
#[derive(Serialize)]
pub(crate) struct UserInfoLine {
    #[serde(flatten)]
    user: UserLine,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unrestricted: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    suspended: bool,
    /// Implicit full access is worth a mark only where others have roles.
    #[serde(skip)]
    are_roles_in_use: bool,
}

impl UserInfoLine {
    pub(crate) fn new(info: User, are_roles_in_use: bool) -> Self {
        let user = UserLine { name: info.name, created_at: info.created_at.to_string() };
        Self { user, unrestricted: info.unrestricted, suspended: info.suspended, are_roles_in_use }
    }

    /// Returns whether the line points at implicit full access.
    pub(crate) fn is_marked(&self) -> bool {
        self.unrestricted && self.are_roles_in_use
    }
}

impl fmt::Display for UserInfoLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let full = if self.is_marked() { "  (full access without a role)" } else { "" };
        write!(f, "{}{full}{}", self.user, if self.suspended { "  (suspended)" } else { "" })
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

/// Whether roles are required, and what became of the users without one.
#[derive(Serialize)]
pub(crate) struct RoleChangesView {
    roles_required: bool,
    administrators: Vec<String>,
    restricted: Vec<String>,
}

impl RoleChangesView {
    pub(crate) fn new(roles_required: bool, changes: RoleChanges) -> Self {
        Self { roles_required, administrators: changes.administrators, restricted: changes.restricted }
    }
}

impl fmt::Display for RoleChangesView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.administrators
            .iter()
            .try_for_each(|name| writeln!(f, "user {} now has the role admin", Plain(name)))?;
        self.restricted
            .iter()
            .try_for_each(|name| writeln!(f, "user {} now has no permissions", Plain(name)))?;
        f.write_str(match self.roles_required {
            true => "roles are required: a user without one has no permissions",
            false => "roles are not required: a new user without one can get full access",
        })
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

impl fmt::Display for KeyLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}", self.created_at, Plain(&self.id))?;
        self.expires_at.iter().try_for_each(|time| write!(f, "  expires {time}"))?;
        self.last_used_at.iter().try_for_each(|time| write!(f, "  last used {time}"))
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
