//! The part of the page of conflicts in which the rows of files are combined, and their conflicts decided one by one.

use std::collections::BTreeMap;

use askama::Template;
use braid_preview::one_line;
use braid_types::RowKeys;
use braid_wire::{MergeConflict, RowConflict, RowConflictKind, RowConflicts};

use super::merge::Proposal;
use super::row_choices::{RowRequests, name_stored_key, name_typed_key};
use crate::fields::Fields;
use crate::format::counted;
use crate::problem::capitalized;

/// Maximum number of conflicts of rows on the page. With the choices for paths, they stay below the limit of a merge's choices.
const MAX_SHOWN_CONFLICTS: usize = 300;

#[derive(Template)]
#[template(path = "row_conflicts.html")]
pub(super) struct RowFiles {
    source: String,
    destination: String,
    files: Vec<RowFile>,
}

struct RowFile {
    name: String,
    key_field: String,
    typed_key: String,
    stored_key: Option<StoredKeyBox>,
    /// What has become of the request to combine its rows; empty if there was none.
    outcome: String,
    decisions: Vec<RowDecision>,
}

/// The box that asks for the repository's key.
struct StoredKeyBox {
    field: String,
    value: String,
    columns: String,
    is_checked: bool,
}

/// The radio buttons of one conflict, or of all that have no decision of their own.
struct RowDecision {
    field: String,
    legend: String,
    /// `None` for the rest of the file.
    sides: Option<RowValues>,
    keeps_destination: bool,
    takes_source: bool,
}

struct RowValues {
    base: Option<String>,
    destination: Option<String>,
    source: Option<String>,
}

/// What the page knows about rows.
pub(super) struct RowFacts<'a> {
    pub(super) form: &'a Fields,
    pub(super) asked: &'a RowRequests,
    pub(super) stored: &'a RowKeys,
    /// The conflicts of the merge with the keys of the form.
    pub(super) remaining: &'a [MergeConflict],
}

impl RowFiles {
    /// Takes the conflicts that the page lists by path, and keeps those of files with rows.
    pub(super) fn new(proposal: &Proposal, listed: &[&MergeConflict], facts: &RowFacts<'_>) -> Self {
        let remaining: BTreeMap<_, _> =
            facts.remaining.iter().map(|conflict| (conflict.path.as_str(), conflict.rows.as_ref())).collect();
        let (mut files, mut room) = (Vec::new(), MAX_SHOWN_CONFLICTS);
        for conflict in listed.iter().filter(|conflict| conflict.rows.is_some()) {
            let path = conflict.path.as_str();
            let mut file = RowFile::new(path, facts);
            match remaining.get(path) {
                None => file.outcome = "The rows of both sides combine without a conflict.".to_owned(),
                Some(Some(rows)) => room -= file.add_conflicts(path, rows, room, facts),
                Some(None) => {}
            }
            files.push(file);
        }
        Self { source: proposal.source.to_string(), destination: proposal.destination.to_string(), files }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }
}

impl RowFile {
    fn new(path: &str, facts: &RowFacts<'_>) -> Self {
        let key_field = name_typed_key(path);
        let stored_key = facts.stored.columns_of(path).map(|columns| {
            let (field, value) = name_stored_key(path, columns);
            StoredKeyBox { is_checked: facts.form.get(&field) == value, columns: join(columns), field, value }
        });
        let typed_key = facts.form.text(&key_field);
        Self {
            name: one_line(path),
            key_field,
            typed_key,
            stored_key,
            outcome: String::new(),
            decisions: Vec::new(),
        }
    }

    /// Adds up to `room` conflicts, and returns their number.
    fn add_conflicts(&mut self, path: &str, rows: &RowConflicts, room: usize, facts: &RowFacts<'_>) -> usize {
        if !rows.reason.is_empty() {
            // A reason that only names the command line's option gives way to the page's fields.
            if facts.asked.list_paths().contains(path) || !rows.reason.contains("--") {
                self.outcome = format!("{}.", capitalized(rows.reason.trim_end_matches('.')));
            }
            return 0;
        }
        let shown = &rows.conflicts[..rows.conflicts.len().min(room)];
        let count = counted(rows.total, "conflict");
        self.outcome = format!(
            "Matched by {}, the rows have {count}. All other changes are combined.",
            join(&rows.key_columns)
        );
        for conflict in shown {
            self.decisions.push(RowDecision::new(
                path,
                Some(conflict),
                describe(conflict, &rows.key_columns),
                facts,
            ));
        }
        let unlisted = rows.total.saturating_sub(shown.len() as u64);
        if rows.total > 1 || unlisted > 0 {
            let legend = match unlisted {
                0 => "All conflicts of this file that are left open".to_owned(),
                _ => format!(
                    "All conflicts of this file that are left open, with {} not listed",
                    counted(unlisted, "conflict")
                ),
            };
            self.decisions.push(RowDecision::new(path, None, legend, facts));
        }
        shown.len()
    }
}

impl RowDecision {
    fn new(path: &str, conflict: Option<&RowConflict>, legend: String, facts: &RowFacts<'_>) -> Self {
        let field = facts.asked.name_decision(path, conflict);
        let chosen = facts.form.get(&field);
        let sides = conflict.map(|RowConflict { base, destination, source, .. }| RowValues {
            base: base.clone(),
            destination: destination.clone(),
            source: source.clone(),
        });
        Self {
            keeps_destination: chosen == "destination",
            takes_source: chosen == "source",
            field,
            legend,
            sides,
        }
    }
}

fn join(columns: &[String]) -> String {
    one_line(&columns.join(", "))
}

fn describe(conflict: &RowConflict, key_columns: &[String]) -> String {
    let key = key_columns.iter().zip(&conflict.key).map(|(name, value)| format!("{name} “{value}”"));
    let column = conflict.column.iter().map(|name| format!("column “{name}”"));
    let what = match conflict.kind {
        RowConflictKind::Cell => "both sides changed this cell",
        RowConflictKind::DeletedRow => "one side deleted this row, and the other edited it",
        RowConflictKind::DeletedColumn if conflict.source.is_none() => {
            "the source deleted or renamed this column, and the destination changed it, first in the row below"
        }
        RowConflictKind::DeletedColumn => {
            "the destination deleted or renamed this column, and the source changed it, first in the row below"
        }
        RowConflictKind::RepeatedKey => "several rows have this key",
    };
    format!("{}: {what}", join(&Vec::from_iter(key.chain(column))))
}
