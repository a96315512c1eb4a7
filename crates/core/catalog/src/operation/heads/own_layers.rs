//! The fold of the layers that a plan commits. A long one goes on as a [job](crate::operation::heads::commit_job).

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{BranchName, Result};
use tokio::time::timeout;

use super::commit_job::{AwaitedJob, Folding, Handover, still_running};
use super::plan::{PublishPlan, StepContext};
use crate::context::fold_queue::NEARLY_FULL;
use crate::operation::heads::commit_job::hand_over_fold;
use crate::operation::layers::fold::FoldedLayers;
use crate::record::{self, BranchRecord};
use crate::view::Stack;

impl PublishPlan<'_> {
    /// Folds a branch's sealed layers, and returns the branch with the layers that were folded.
    ///
    /// # Errors
    /// If the fold takes long, the step fails, and its request must be planned again: after a real seal if that was
    /// deferred, and otherwise after the [job](Self::job).
    #[boxed]
    pub(super) async fn fold_own_layers(
        &mut self,
        step: StepContext<'_>,
        name: &BranchName,
    ) -> Result<(BranchRecord, FoldedLayers)> {
        let (context, repository) = (self.context, step.repository);
        let key = record::branch::key(&repository.id, name);
        loop {
            let (branch, snapshot) =
                (self.branch(repository, name).await?, Arc::clone(self.draft.snapshot()));
            let mut folding =
                Folding::new(context, &self.uploads, (repository, name), &branch, snapshot).await?;
            if Stack::sealed(&branch).is_plain_tree() {
                return Ok((branch, folding.work.await?));
            }
            if let Some(job) = AwaitedJob::find(&self.draft, (repository, name), step.by).await? {
                self.job = self.deferred_seal.is_none().then_some(job);
                break;
            }
            // The members of a set upload their files concurrently.
            if !self.cut.has(&key) {
                folding = folding.with_uploads();
            }
            // Only a job keeps the newest layers of a nearly full branch from being joined with later ones.
            let is_nearly_full = branch.sealed.len() > NEARLY_FULL;
            let longest = if is_nearly_full { Duration::ZERO } else { context.settings.commit_job_after };
            if let Ok(folded) = timeout(longest, &mut folding.work).await {
                return Ok((branch, folded?));
            }
            if self.deferred_seal.is_some() {
                break;
            }
            // A set's cut is one moment on all its branches, so it cannot be moved on one.
            match hand_over_fold(context, folding, step.by, !self.cut.has(&key)).await? {
                Handover::Wait(job) => {
                    self.job = Some(job);
                    break;
                }
                Handover::CommitUpTo(layer, number) => {
                    self.cut.set(&key, layer, number);
                    self.updates.remove(&key);
                }
            }
        }
        Err(still_running(name.as_str()))
    }
}
