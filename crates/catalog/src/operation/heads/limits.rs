//! Holding a step to the paths that its caller may change and see.

use braid_policy::PathFilter;
use braid_tree::{Diff, TreeId, prefix_end};
use braid_types::{BranchName, Code, Error, Result};

use super::plan::{Plan, StepContext};
use crate::record;
use crate::restriction::ChangeCheck;

impl Plan<'_> {
    /// Refuses to replace the tree of a branch by one that differs where the caller may change nothing. A plan is
    /// published only on the head that it was made for, so this judges exactly what lands.
    pub(crate) async fn check_changes(
        &self,
        step: StepContext<'_>,
        name: &BranchName,
        tree: TreeId,
    ) -> Result<()> {
        let Some(mut changes) = ChangeCheck::new(step.guard, &step.repository.name, name) else {
            return Ok(());
        };
        let before = self.updates[&record::branch::key(&step.repository.id, name)].planned.base;
        let mut diff = Diff::new(self.ranges(step.repository).await?, self.context.pool(), before, tree);
        while let Some(difference) = Box::pin(diff.next()).await? {
            match changes.check(&difference.key, difference.right.is_none())?.map(prefix_end) {
                Some(Some(end)) => diff.seek(&end),
                Some(None) => break,
                None => {}
            }
        }
        Ok(())
    }
}

impl StepContext<'_> {
    /// Returns the paths of a branch that errors may name.
    pub(crate) fn visible(&self, branch: &BranchName) -> PathFilter {
        self.guard.map_or(PathFilter::ALL, |guard| guard.limits(&self.repository.name, branch).visible)
    }
}

/// Returns the error for conflicts that cannot be named.
pub(crate) fn hidden_conflict(branch: &BranchName) -> Error {
    Error::new(
        Code::MergeConflict,
        "",
        format!("paths conflict on branch '{branch}' that the user may not list"),
    )
}
