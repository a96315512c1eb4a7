//! Entries of the reflog.

use braid_client::ReflogEntry;
use braid_types::RefKind;
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{ShortId, WholeSeconds};

/// An entry, on one line.
#[derive(Serialize)]
pub(crate) struct ReflogLine {
    /// With fractions of a second, so that it names the entry's commit in a ref expression.
    time: String,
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
            name: entry.name,
            kind: if entry.kind == RefKind::Tag { "tag" } else { "branch" },
            action: entry.action,
            user: entry.user,
            old_commit_id: entry.old_commit_id.map(|id| id.to_hex()),
            commit_id: entry.commit_id.map(|id| id.to_hex()),
        }
    }
}

impl TableRow for ReflogLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let by = if self.user.is_empty() { "" } else { " by " };
        vec![
            TableCell::new("TIME", WholeSeconds(&self.time)),
            TableCell::new("FROM", ShortId(self.old_commit_id.as_deref().unwrap_or("-"))).padded(12),
            TableCell::new("TO", ShortId(self.commit_id.as_deref().unwrap_or("-"))).padded(12),
            TableCell::new(
                "CHANGE",
                format!("{} {}: {}{by}{}", self.kind, self.name, self.action, self.user),
            ),
        ]
    }
}
