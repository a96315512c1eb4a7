//! Sessions and credentials for jobs.

use std::fmt;

use braid_client::{Login, TemporaryCredentials, TokenInfo};
use serde::Serialize;

use super::access::GrantView;
use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, WholeSeconds};

/// Writes a line for a shell.
fn export(f: &mut fmt::Formatter<'_>, variable: &str, value: &str) -> fmt::Result {
    write!(f, "export {variable}={}", Plain(&shlex::try_quote(value).map_err(|_| fmt::Error)?))
}

/// A session; its token only if that was asked for.
#[derive(Serialize)]
pub(crate) struct LoginView {
    user: String,
    expires_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
}

impl LoginView {
    pub(crate) fn new(login: Login, shows_token: bool) -> Self {
        let token = shows_token.then(|| login.token.expose().to_owned());
        Self { user: login.user, expires_at: login.expires_at.to_string(), token }
    }
}

impl fmt::Display for LoginView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.token {
            Some(token) => export(f, "BRAID_TOKEN", token),
            None => write!(f, "signed in as {} until {}", Plain(&self.user), WholeSeconds(&self.expires_at)),
        }
    }
}

/// Temporary credentials, as lines for a shell.
#[derive(Serialize)]
pub(crate) struct TokenView {
    token: String,
    access_key_id: String,
    secret_access_key: String,
    session_token: String,
    expires_at: String,
    id: String,
}

impl From<TemporaryCredentials> for TokenView {
    fn from(made: TemporaryCredentials) -> Self {
        let [token, secret_access_key, session_token] =
            [made.token, made.secret_access_key, made.session_token].map(|secret| secret.expose().to_owned());
        Self {
            token,
            access_key_id: made.access_key_id,
            secret_access_key,
            session_token,
            expires_at: made.expires_at.to_string(),
            id: made.id,
        }
    }
}

impl fmt::Display for TokenView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let variables = [
            ("BRAID_TOKEN", &self.token),
            ("AWS_ACCESS_KEY_ID", &self.access_key_id),
            ("AWS_SECRET_ACCESS_KEY", &self.secret_access_key),
            ("AWS_SESSION_TOKEN", &self.session_token),
        ];
        variables
            .into_iter()
            .try_for_each(|(variable, value)| export(f, variable, value).and_then(|()| writeln!(f)))?;
        if !self.id.is_empty() {
            writeln!(f, "# id {}", Plain(&self.id))?;
        }
        write!(f, "# valid until {}", WholeSeconds(&self.expires_at))
    }
}

/// The value of `HADOOP_TOKEN`.
#[derive(Serialize)]
pub(crate) struct HadoopTokenView {
    pub(crate) token: String,
    pub(crate) expires_at: String,
    pub(crate) id: String,
}

impl fmt::Display for HadoopTokenView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.token)
    }
}

/// A session or a token, on one line.
#[derive(Serialize)]
pub(crate) struct TokenLine {
    id: String,
    user: String,
    created_at: String,
    expires_at: String,
    access_key_id: String,
    parent_id: String,
    scopes: Vec<GrantView>,
    address: String,
    current: bool,
}

impl From<TokenInfo> for TokenLine {
    fn from(token: TokenInfo) -> Self {
        Self {
            id: token.id,
            user: token.user,
            created_at: token.created_at.to_string(),
            expires_at: token.expires_at.to_string(),
            access_key_id: token.access_key_id,
            parent_id: token.parent_id,
            scopes: token.scopes.into_iter().map(GrantView::from).collect(),
            address: token.address,
            current: token.current,
        }
    }
}

impl TableRow for TokenLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let scope = self.scopes.last().map_or_else(|| "session".to_owned(), ToString::to_string);
        let maker = if self.parent_id.is_empty() { &self.access_key_id } else { &self.parent_id };
        vec![
            TableCell::new("CREATED", WholeSeconds(&self.created_at)),
            TableCell::new("ID", &self.id),
            TableCell::new("EXPIRES", WholeSeconds(&self.expires_at)).labelled("expires"),
            TableCell::new("SCOPE", scope),
            TableCell::new("MADE FROM", maker).labelled("made from"),
            TableCell::new("ADDRESS", &self.address).labelled("at"),
            TableCell::optional("NOTE", self.current.then_some("(this one)")),
        ]
    }
}

/// The end of sessions or tokens.
#[derive(Serialize)]
pub(crate) struct RevokedView {
    /// An id, or [`Self::ALL`].
    pub(crate) revoked: String,
}

impl RevokedView {
    pub(crate) const ALL: &'static str = "all";
}

impl fmt::Display for RevokedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.revoked.as_str() {
            Self::ALL => f.write_str("revoked all sessions and tokens"),
            id => write!(f, "revoked {}", Plain(id)),
        }
    }
}
