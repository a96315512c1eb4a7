//! An observer of commits, for logs and metrics.
//!
//! It is called once before and once after a request, however often the publish loses a race and is replanned. If the node
//! crashes in between, the second call never happens.

use braid_types::{BranchName, CommitId, RefExpression, RepositoryName};

use crate::model::request_context::RequestContext;
use crate::ports::checker::ChangeKind;

/// A request for a commit, a merge, a revert or a cherry-pick.
#[derive(Debug, Clone, Copy)]
pub struct Observed<'a> {
    /// The kind of change.
    pub change: ChangeKind,
    /// The repository.
    pub repository: &'a RepositoryName,
    /// The branch that gets the commit.
    pub branch: &'a BranchName,
    /// The ref that is merged, reverted or cherry-picked.
    pub source: Option<&'a RefExpression>,
    /// The caller and the request id.
    pub by: &'a RequestContext,
}

/// Is told of requests that make commits. It blocks the branch's queue, so it must be fast.
pub trait Observer: Send + Sync {
    /// Called before a request is planned, unless it has already completed.
    fn asked(&self, request: &Observed<'_>);

    /// Called before the response.
    fn made(&self, request: &Observed<'_>, commit: CommitId);
}
