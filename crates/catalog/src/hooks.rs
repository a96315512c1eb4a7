//! Hooks that run before and after a branch gets a new commit.
//!
//! Each hook is called once before and once after a request, however often the publish loses a race and is
//! replanned. The first call follows the check for a duplicate request and precedes planning. The second
//! precedes the response. If the node crashes in between, the second call never happens.
//!
//! Hooks block the branch's queue, so they must be fast.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use braid_types::{BranchName, Code, CommitId, Error, RefExpression, RepositoryName, Result};

use crate::commit_text::CommitText;
use crate::request_context::RequestContext;

/// A pending or completed change to a branch.
#[derive(Debug, Clone, Copy)]
pub struct HookEvent<'a> {
    /// The kind of change.
    pub change: HookedChange,
    /// The repository.
    pub repository: &'a RepositoryName,
    /// The branch that gets the commit.
    pub branch: &'a BranchName,
    /// The ref that is merged, reverted or cherry-picked.
    pub source: Option<&'a RefExpression>,
    /// The caller and the request id.
    pub by: &'a RequestContext,
    /// The commit's text, as requested.
    pub text: &'a CommitText,
}

/// The kind of operation that creates a commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HookedChange {
    /// A commit of what is staged.
    Commit,
    /// A merge.
    Merge,
    /// A revert.
    Revert,
    /// A cherry-pick.
    CherryPick,
}

/// A hook that can reject a commit and is notified after it. The callbacks do nothing by default.
#[async_trait]
pub trait Hook: Send + Sync {
    /// Returns the name used in rejection errors.
    fn name(&self) -> &str;

    /// Called before a commit, a revert or a cherry-pick. To reject it, return the reason.
    async fn before_commit(&self, _event: &HookEvent<'_>) -> std::result::Result<(), String> {
        Ok(())
    }

    /// Called after a commit, a revert or a cherry-pick.
    async fn after_commit(&self, _event: &HookEvent<'_>, _commit: CommitId) {}

    /// Called before a merge. To reject it, return the reason.
    async fn before_merge(&self, _event: &HookEvent<'_>) -> std::result::Result<(), String> {
        Ok(())
    }

    /// Called after a merge.
    async fn after_merge(&self, _event: &HookEvent<'_>, _commit: CommitId) {}
}

/// All hooks of a catalog, in call order.
#[derive(Clone, Default)]
pub(crate) struct Hooks(Arc<[Arc<dyn Hook>]>);

impl Hooks {
    pub(crate) fn new(hooks: Vec<Arc<dyn Hook>>) -> Self {
        Self(hooks.into())
    }

    /// Calls each hook in order before the change.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] names the first hook that rejects the change, and its reason.
    pub(crate) async fn ask(&self, event: &HookEvent<'_>) -> Result<()> {
        for hook in &*self.0 {
            let answer = match event.change {
                HookedChange::Merge => hook.before_merge(event).await,
                HookedChange::Commit | HookedChange::Revert | HookedChange::CherryPick => {
                    hook.before_commit(event).await
                }
            };
            answer.map_err(|reason| refused(hook.name(), event, &reason))?;
        }
        Ok(())
    }

    /// Notifies each hook in order of the new commit.
    pub(crate) async fn tell(&self, event: &HookEvent<'_>, commit: CommitId) {
        for hook in &*self.0 {
            match event.change {
                HookedChange::Merge => hook.after_merge(event, commit).await,
                HookedChange::Commit | HookedChange::Revert | HookedChange::CherryPick => {
                    hook.after_commit(event, commit).await;
                }
            }
        }
    }
}

impl fmt::Debug for Hooks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|hook| hook.name())).finish()
    }
}

impl HookedChange {
    /// Returns the user-facing name of the change.
    pub fn name(self) -> &'static str {
        match self {
            Self::Commit => "commit",
            Self::Merge => "merge",
            Self::Revert => "revert",
            Self::CherryPick => "cherry-pick",
        }
    }
}

fn refused(hook: &str, event: &HookEvent<'_>, reason: &str) -> Error {
    let HookEvent { change, repository, branch, .. } = event;
    let change = change.name();
    let message =
        format!("hook '{hook}' refuses the {change} to branch '{branch}' of '{repository}': {reason}");
    Error::new(Code::PreconditionFailed, hook, message)
}
