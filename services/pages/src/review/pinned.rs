//! The commit that a review shows. Its links and forms name it, so the review stays there when its source moves on.

use askama::Template;
use braid_types::{CommitId, DiffMode, RefExpression};

use super::changes::Sides;
use crate::format::short;
use crate::link::Link;
use crate::visit::Visit;

#[derive(Template)]
#[template(path = "pinned.html")]
pub(super) struct Pinned {
    pub(super) commit: CommitId,
    short: String,
    /// The ref under review; empty if that is the commit's id.
    source: String,
    newer: Option<Newer>,
}

/// The commit that the source has moved on to.
struct Newer {
    short: String,
    review: Link,
    since: Link,
}

impl Pinned {
    /// Pins the review of `source`, which is at `newest`, to the commit that its address has `named`. `unpinned` is the
    /// address without one.
    pub(super) fn new(
        visit: &Visit,
        source: &RefExpression,
        newest: CommitId,
        named: Option<CommitId>,
        unpinned: &Link,
    ) -> Self {
        let commit = named.unwrap_or(newest);
        let newer = (commit != newest).then(|| Newer {
            short: short(&newest),
            review: unpinned.clone(),
            since: visit.link("compare").with("base", commit).with("ref", source),
        });
        let source = if source.text() == commit.to_hex() { String::new() } else { source.to_string() };
        Self { commit, short: short(&commit), source, newer }
    }

    pub(super) fn is_newest(&self) -> bool {
        self.newer.is_none()
    }

    /// Returns the sides that compare another commit with this one.
    pub(super) fn sides(&self, other: CommitId, mode: DiffMode) -> Sides {
        Sides { source: self.source.clone(), ..Sides::between(other, self.commit, mode) }
    }
}
