//! Hard reset: a branch's head moves to another commit.

use braid_boxed::boxed;
use braid_types::{BranchName, CommitId, IdentityHasher, RefExpression, RepositoryName, Result};

use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve_source;
use crate::model::protection::DirectChange;
use crate::ports::checker::ChangeKind;

/// A branch and the commit that it moves to.
#[derive(Debug)]
pub(crate) struct HardReset {
    pub(crate) branch: BranchName,
    pub(crate) to: RefExpression,
}

#[boxed]
impl HeadUpdate for HardReset {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.branch)
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["hard reset", repository.as_str(), self.branch.as_str(), self.to.text()];
        IdentityHasher::new().strings(&names)
    }

    /// Moves a clean branch to another commit.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let repository = step.repository;
        repository.protection.check(&repository.name, &self.branch, DirectChange::Write)?;
        plan.require_clean_branch(repository, &self.branch).await?;
        let found = resolve_source(plan.context, step.scope, &plan.draft, repository, &self.to).await?;
        let head = found.published(&self.to)?.commit;
        let tree = load_live_tree(plan.context, &plan.draft, repository, &head).await?;
        plan.check_changes(step, &self.branch, tree, ReaderView::Changed).await?;
        plan.jump(step, &self.branch, head, tree);
        Ok(head)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Reset
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.to)
    }
}
