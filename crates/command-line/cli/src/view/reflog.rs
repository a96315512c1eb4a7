//! Entries of the reflog.

use std::fmt;

use braid_client::ReflogEntry;
use braid_types::{RefKind, Time};
use serde::Serialize;

use crate::text::Plain;

/// An entry, on one line.
#[derive(Serialize)]
pub(crate) struct ReflogLine {
    /// With fractions of a second, so that it names the entry's commit in a ref expression.
    time: String,
    #[serde(skip)]
    whole_seconds: Time,
    name: String,
    kind: &'static str,
    action: String,
    user: String,
    old_commit_id: Option<String>,
    commit_id: Option<String>,
}

impl From<ReflogEntry> for ReflogLine {
    fn from(entry: ReflogEntry) -> Self {
        Self {
            time: entry.time.to_string(),
            whole_seconds: entry.time.whole_seconds(),
            name: entry.name,
            kind: if entry.kind == RefKind::Tag { "tag" } else { "branch" },
            action: entry.action,
            user: entry.user,
            old_commit_id: entry.old_commit_id.map(|id| id.to_hex()),
            commit_id: entry.commit_id.map(|id| id.to_hex()),
        }
    }
}

impl fmt::Display for ReflogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let before = self.old_commit_id.as_deref().unwrap_or("-");
        let after = self.commit_id.as_deref().unwrap_or("-");
        write!(f, "{}  {before:<12.12}  {after:<12.12}  ", self.whole_seconds)?;
        write!(f, "{} {}: {}", self.kind, Plain(&self.name), Plain(&self.action))?;
        if self.user.is_empty() { Ok(()) } else { write!(f, " by {}", Plain(&self.user)) }
    }
}
