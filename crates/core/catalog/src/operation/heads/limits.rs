//! Holding a step to the state that its caller expects, to the paths that it may change and see, and to readable tables.

use std::sync::Arc;

use braid_tree::{Diff, TreeId};
use braid_types::{BranchName, Code, Error, Reason, Result};

use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::guards::refs::{RefGuard, is_safe_source};
use crate::guards::resolution::resolve;
use crate::model::expected::{ChangeDigest, ExpectedBranchState, check_unmoved};
use crate::model::restriction::ChangeCheck;
use crate::operation::merge::disputes::erased_data::ErasedRecords;
use crate::operation::merge::sides::Landing;
use crate::operation::read::erased_needs::find_new_erased_needs;
use crate::record;

impl PublishPlan<'_> {
    pub(crate) fn ref_guard<'a>(&'a self, step: StepContext<'a>) -> Option<RefGuard<'a>> {
        Some(RefGuard {
            context: self.context,
            reads: &self.draft,
            repository: step.repository,
            guard: step.guard?,
        })
    }

    /// Refuses a step whose refs are not as expected, or whose source the caller may not use. The step reads both from the same
    /// state, and is published only on that head.
    pub(crate) async fn check_refs(&mut self, step: StepContext<'_>, update: &dyn HeadUpdate) -> Result<()> {
        let ExpectedBranchState { head, source, changes } = step.expected.cloned().unwrap_or_default();
        let lacking = [
            (head.is_some() && update.branch().is_none(), "head"),
            (source.is_some() && update.source().is_none(), "source"),
            (changes.is_some() && !update.commits_layers(), "uncommitted changes"),
        ];
        if let Some((_, what)) = lacking.into_iter().find(|(is_lacking, _)| *is_lacking) {
            let message = format!("a {} has no {what} to expect", update.kind().name());
            return Err(Error::new(Code::InvalidArgument, "expected", message));
        }
        let Some(branch) = update.branch() else { return Ok(()) };
        if let Some(head) = head {
            check_unmoved(branch.as_str(), self.branch(step.repository, branch).await?.head, head)?;
        }
        let Some(named) = update.source() else { return Ok(()) };
        let guard = self
            .ref_guard(step)
            .filter(|guard| !is_safe_source(guard.guard, &step.repository.name, named, branch));
        if source.is_none() && guard.is_none() {
            return Ok(());
        }
        let commit = resolve(self.context, step.scope, &self.draft, step.repository, named).await?.commit;
        if let Some(guard) = guard {
            guard.check_source(named, commit, branch.as_str()).await?;
        }
        source.map_or(Ok(()), |source| check_unmoved(named.text(), commit, source))
    }

    /// Refuses a step from one tree to another unless the changes that its caller sees have the expected digest.
    pub(crate) async fn check_digest(
        &self,
        step: StepContext<'_>,
        name: &BranchName,
        [before, after]: [TreeId; 2],
        expected: &str,
    ) -> Result<()> {
        let (mut visible, mut digest) = (step.landing(name).visible().scan(), ChangeDigest::default());
        let mut diff = Diff::new(self.ranges(step.repository).await?, self.context.pool(), before, after);
        while let Some(difference) = Box::pin(diff.next()).await? {
            if visible.test(&difference.key).is_member {
                let identity =
                    difference.right.map(|record| record.entry()).transpose()?.map(|entry| entry.identity());
                digest.add(&difference.key, identity.as_ref().map_or(&[], |identity| identity));
            }
        }
        if digest.to_hex() == expected {
            return Ok(());
        }
        let message = format!(
            "the uncommitted changes of branch '{name}' are not the expected ones: review them again, and then commit"
        );
        Err(Error::new(Code::PreconditionFailed, name.as_str(), message).with_reason(Reason::UnexpectedState))
    }

    /// Refuses to replace the tree of a branch by one that differs where the caller may change nothing, or in which a table needs
    /// an erased file. A plan is published only on the head that it was made for, so this judges exactly what lands.
    pub(crate) async fn check_changes(
        &self,
        step: StepContext<'_>,
        name: &BranchName,
        tree: TreeId,
        view: ReaderView,
    ) -> Result<()> {
        let StepContext { repository, .. } = step;
        // What readers see already was permitted when it was written.
        let changes =
            ChangeCheck::new(step.guard, &repository.name, name).filter(|_| view == ReaderView::Changed);
        if changes.is_none() && ErasedRecords::of(self.context, repository).is_empty() {
            return Ok(());
        }
        let before = self.updates[&record::branch::key(&repository.id, name)].planned.base;
        let ranges = self.ranges(repository).await?;
        if let Some(changes) = changes {
            Box::pin(changes.check_diff(Diff::new(Arc::clone(&ranges), self.context.pool(), before, tree)))
                .await??;
        }
        let needs =
            find_new_erased_needs(self.context, &self.draft, repository, &ranges, [before, tree]).await?;
        needs.first().map_or(Ok(()), |need| Err(need.refusal(name, &step.landing(name).visible())))
    }
}

impl<'a> StepContext<'a> {
    pub(crate) fn landing(self, branch: &'a BranchName) -> Landing<'a> {
        Landing { repository: &self.repository.name, branch, guard: self.guard }
    }
}
