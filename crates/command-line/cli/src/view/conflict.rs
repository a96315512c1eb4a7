//! Output of merge conflicts.

use std::fmt;

use braid_client::{MergeConflict, Object};
use serde::Serialize;

use crate::text::Plain;
use crate::view::{ObjectJson, RowConflictsView};

/// A path that both sides changed, with each side's change.
#[derive(Serialize)]
pub(crate) struct ConflictView {
    path: String,
    source_did: &'static str,
    destination_did: &'static str,
    base: Option<ObjectJson>,
    source: Option<ObjectJson>,
    destination: Option<ObjectJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<RowConflictsView>,
    /// Origin of the incoming change.
    #[serde(skip)]
    incoming: &'static str,
    /// The changes of the source and of the destination, for a human reader.
    #[serde(skip)]
    in_words: [&'static str; 2],
}

impl ConflictView {
    /// Creates the view. `incoming` describes the origin of the incoming change, such as "in the source".
    pub(crate) fn new(conflict: MergeConflict, incoming: &'static str) -> Self {
        Self {
            in_words: [&conflict.source, &conflict.destination]
                .map(|side| in_words(conflict.base.as_ref(), side.as_ref())),
            path: conflict.path.as_str().to_owned(),
            source_did: what_was_done(conflict.base.as_ref(), conflict.source.as_ref()),
            destination_did: what_was_done(conflict.base.as_ref(), conflict.destination.as_ref()),
            base: conflict.base.map(Into::into),
            source: conflict.source.map(Into::into),
            destination: conflict.destination.map(Into::into),
            rows: conflict.rows.map(|rows| RowConflictsView::new(conflict.path.as_str(), rows)),
            incoming,
        }
    }
}

/// A path of a table is listed even if one side has left it alone.
fn in_words(base: Option<&Object>, side: Option<&Object>) -> &'static str {
    match side {
        _ if side != base => what_was_done(base, side),
        Some(_) => "unchanged",
        None => "absent",
    }
}

/// Describes the change of a side that differs from the base.
fn what_was_done(base: Option<&Object>, side: Option<&Object>) -> &'static str {
    match (base, side) {
        (None, Some(_)) => "added",
        (Some(_), Some(_)) => "changed",
        (_, None) => "removed",
    }
}

impl fmt::Display for ConflictView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { in_words: [source, destination], incoming, .. } = self;
        write!(f, "conflict: {} ({source} {incoming}, {destination} in the branch)", Plain(&self.path))?;
        self.rows.iter().try_for_each(|rows| write!(f, "{rows}"))
    }
}
