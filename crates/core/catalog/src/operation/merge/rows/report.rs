//! Telling why the rows of a file were not merged.
//!
//! Errors reach logs, so they have no cell, no key of a row and no name of a column. Those are only in the list of conflicts.

use std::sync::Arc;

use braid_policy::{Action, PathFilter};
use braid_tree::Conflict;
use braid_types::{Code, Error, Reason, Result, RowConflicts, ShellWord};

use super::{RowDecisions, RowFiles};
use crate::model::choices::RowChoice;
use crate::model::table::literal_pattern;
use crate::operation::merge::sides::Landing;

/// Maximum number of files that an error or a preview explains.
pub(crate) const EXPLAINED_FILES: usize = 3;

impl RowFiles {
    /// Returns how a merge of the rows of a file without a key is asked for; `None` if it has no rows. The reason calls it `file`.
    fn suggest_merge(&self, conflict: &Conflict, file: &str) -> Option<RowConflicts> {
        let path = self.find_path_with_rows(conflict)?;
        let advise = |option: &str| format!("merge its rows with `{option}`, or take it whole with `--take`");
        let Some(columns) = self.repository_keys.columns_of(path) else {
            let key = format!("{}=COLUMN", literal_pattern(path));
            let reason = format!("no key matches {file}: {}", advise(&format!("--key {}", ShellWord(&key))));
            return Some(RowConflicts { reason, ..RowConflicts::default() });
        };
        Some(RowConflicts {
            reason: format!(
                "only the repository's key matches {file}, and the merge does not use it: {}",
                advise("--tables combine")
            ),
            key_columns: if self.request.readable.contains(path) { columns.to_vec() } else { Vec::new() },
            ..RowConflicts::default()
        })
    }
}

impl RowDecisions {
    /// Returns what is known about the rows of a conflicting path; `None` if it has none.
    pub(crate) fn describe(&self, conflict: &Conflict) -> Option<RowConflicts> {
        let Some(mut rows) = self.unmerged.get(str::from_utf8(&conflict.key).ok()?).cloned() else {
            return self.files.as_ref()?.suggest_merge(conflict, "this file");
        };
        if !rows.reason.is_empty() {
            rows.reason.insert_str(0, "this file cannot be merged by rows: ");
        }
        Some(rows)
    }

    /// Returns that as a clause of an error.
    pub(crate) fn explain(&self, conflict: &Conflict) -> Option<String> {
        let path = str::from_utf8(&conflict.key).ok()?;
        if let Some(rows) = self.unmerged.get(path) {
            return Some(explain_file(path, rows));
        }
        Some(self.files.as_ref()?.suggest_merge(conflict, &format!("'{path}'"))?.reason)
    }

    /// Returns such clauses for the first keyed files that stay conflicts.
    pub(crate) fn explain_unmerged(&self, visible: &PathFilter) -> Vec<String> {
        let named = self.unmerged.iter().filter(|(path, _)| visible.contains(path)).take(EXPLAINED_FILES);
        named.map(|(path, rows)| explain_file(path, rows)).collect()
    }

    /// Refuses a choice that has decided nothing, because its row or its column is probably misspelt.
    pub(super) fn refuse_unused_choices(&self, choices: &[Arc<RowChoice>]) -> Result<()> {
        let Some(at) = (0..choices.len()).find(|at| !self.used_choices.contains(at)) else { return Ok(()) };
        let pattern = &choices[at].pattern;
        let is_readable =
            |path: &str| self.files.as_ref().is_some_and(|files| files.request.readable.contains(path));
        let refused = self
            .unmerged
            .iter()
            .find(|(path, rows)| !rows.reason.is_empty() && pattern.matches(path) && is_readable(path));
        let way_out = match refused {
            Some((_, rows)) => {
                format!("the rows of such a file are not merged: {}", cut_at_quotation(&rows.reason))
            }
            None => {
                "list the conflicts with the same keys, and name a row and a column as they do".to_owned()
            }
        };
        let message = format!("choice {} of rows, for '{pattern}', matches no conflict: {way_out}", at + 1);
        Err(Error::new(Code::InvalidArgument, "choices", message))
    }
}

fn explain_file(path: &str, rows: &RowConflicts) -> String {
    match rows.total {
        0 => format!("the rows of '{path}' are not merged: {}", cut_at_quotation(&rows.reason)),
        1 => format!("the rows of '{path}' have 1 conflict: decide it with `--take-row`"),
        total => format!("the rows of '{path}' have {total} conflicts: decide them with `--take-row`"),
    }
}

/// Returns a reason without what it quotes from the file.
fn cut_at_quotation(reason: &str) -> String {
    match reason.split_once(['\'', '"']) {
        Some((start, _)) => format!("{start}… (see the list of conflicts)"),
        None => reason.to_owned(),
    }
}

/// Returns the error for a caller who may not read a keyed file. It names the file only if the caller may list it.
pub(super) fn build_unreadable_error(path: &str, landing: Landing<'_>) -> Error {
    let file = match landing.visible().contains(path) {
        true => format!("'{path}'"),
        false => "a file that the user may not list".to_owned(),
    };
    let action = Action::ReadObject.name();
    let message = format!("merging the rows of {file} needs the permission {action} on it at both refs");
    Error::new(Code::PermissionDenied, action, message).with_reason(Reason::MissingPermission)
}
