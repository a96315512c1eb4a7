//! The commit that a review shows. Its links and forms name it, so the review stays there when its source moves on.

use askama::Template;
use axum::response::Response;
use braid_policy::{Action, Resource};
use braid_types::{CommitId, DiffMode, PathPrefix, RefExpression, Result};
use http::HeaderMap;

use super::changes::Sides;
use crate::format::short;
use crate::link::Link;
use crate::place::by_id;
use crate::visit::{Visit, redirect};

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

/// Leads to this page with a commit in its address, so that a reload or a shared address shows the same one.
pub(super) fn redirect_to_commit(visit: &Visit, commit: CommitId) -> Response {
    // That page causes the same warnings again.
    visit.service.caller.warnings.pass_on(&mut HeaderMap::new());
    redirect(&visit.here_without(&["head"]).with("head", commit))
}

/// Has the service warn of the uncommitted changes that a review of `source`, which is at `newest`, leaves out. It does that
/// for a diff that names a branch, and the diffs of a review name commits.
pub(super) async fn warn_of_uncommitted(
    visit: &Visit,
    source: &RefExpression,
    newest: CommitId,
) -> Result<()> {
    let within = Resource::Within(visit.repository().as_str(), source.base(), "");
    if source.is_plain() && source.text() != newest.to_hex() && visit.may(Action::ListObjects, within) {
        let same = Sides {
            left: by_id(newest),
            right: source.clone(),
            mode: DiffMode::TwoDot,
            source: String::new(),
        };
        same.paths(visit, &PathPrefix::default(), None, 1).await?;
    }
    Ok(())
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
