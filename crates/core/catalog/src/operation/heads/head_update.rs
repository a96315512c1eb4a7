//! The [`HeadUpdate`] trait, for operations that move a head or create a tag. Each is implemented in its own
//! file.

use std::fmt;

use braid_boxed::boxed;
use braid_types::{BranchName, CommitId, IdentityHasher, PullId, RefExpression, RepositoryName, Result};

use super::plan::{PublishPlan, StepContext};
use crate::model::commit_text::CommitText;
use crate::ports::checker::ChangeKind;

/// An update of a ref, as a step of a plan.
#[boxed]
pub trait HeadUpdate: fmt::Debug + Send + Sync {
    /// Returns the branch whose head moves, if any.
    fn branch(&self) -> Option<&BranchName>;

    /// Returns the request's identity.
    fn identity(&self, repository: &RepositoryName) -> IdentityHasher;

    /// Validates the request without reading the store.
    fn check(&self) -> Result<()> {
        Ok(())
    }

    /// Adds the update to a plan and returns the commit that it creates or names. Called again with a new
    /// plan after a lost race.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId>;

    /// Returns the kind of change.
    fn kind(&self) -> ChangeKind;

    /// Returns whether it takes only a part of the commit that it merges.
    fn is_promotion(&self) -> bool {
        false
    }

    /// Returns the pull request that it merges.
    fn pull(&self) -> Option<PullId> {
        None
    }

    /// Returns the requested commit text; `None` if no commit is created.
    fn text(&self) -> Option<&CommitText> {
        None
    }

    /// Returns the ref that it reads besides its branch.
    fn source(&self) -> Option<&RefExpression> {
        None
    }

    /// Returns whether it commits the branch's own layers, in which case the open one is sealed before
    /// planning.
    fn commits_layers(&self) -> bool {
        false
    }

    /// Returns whether that seal can be deferred.
    fn can_defer_seal(&self) -> bool {
        false
    }
}
