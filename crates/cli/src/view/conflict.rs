//! Output of merge conflicts.

use std::fmt;

use braid_client::{MergeConflict, Object};
use serde::Serialize;

use crate::text::Plain;
use crate::view::ObjectJson;

/// A path that both sides changed, with each side's change.
#[derive(Serialize)]
pub(crate) struct ConflictView {
    path: String,
    source_did: &'static str,
    destination_did: &'static str,
    base: Option<ObjectJson>,
    source: Option<ObjectJson>,
    destination: Option<ObjectJson>,
    /// Origin of the incoming change.
    #[serde(skip)]
    incoming: &'static str,
}

impl ConflictView {
    /// Creates the view. `incoming` describes the origin of the incoming change, such as "in the source".
    pub(crate) fn new(conflict: MergeConflict, incoming: &'static str) -> Self {
        Self {
            path: conflict.path.as_str().to_owned(),
            source_did: what_was_done(conflict.base.as_ref(), conflict.source.as_ref()),
            destination_did: what_was_done(conflict.base.as_ref(), conflict.destination.as_ref()),
            base: conflict.base.map(Into::into),
            source: conflict.source.map(Into::into),
            destination: conflict.destination.map(Into::into),
            incoming,
        }
    }
}

/// Describes one side's change. Both sides of a conflict differ from the base.
fn what_was_done(base: Option<&Object>, side: Option<&Object>) -> &'static str {
    match (base, side) {
        (None, Some(_)) => "added",
        (Some(_), Some(_)) => "changed",
        (_, None) => "removed",
    }
}

impl fmt::Display for ConflictView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (source, destination, incoming) = (self.source_did, self.destination_did, self.incoming);
        write!(f, "conflict: {} ({source} {incoming}, {destination} in the branch)", Plain(&self.path))
    }
}
