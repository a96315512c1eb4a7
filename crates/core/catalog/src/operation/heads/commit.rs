//! Commits: seal, fold, publish. Writers are never blocked, and a retry repeats only the necessary work.
//!
//! A commit takes only the paths that it names, and only changes that its user may make. It gets all other paths from the head. The
//! folded tree then replaces the layers, as after a flattening, so readers see no change.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::Coverage;
use braid_types::{BranchName, Code, CommitId, Error, IdentityHasher, PathPrefix, RepositoryName, Result};
use futures::try_join;

use super::commit_paths::{refuse_unknown_paths, refuse_unwritable_paths};
use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::model::commit_text::CommitText;
use crate::model::path_set::PathSet;
use crate::model::protection::DirectChange;
use crate::operation::layers::flatten::whole;
use crate::operation::layers::seal::create_sealed_layer;
use crate::operation::merge::take_paths::{Addresses, take_paths};
use crate::ports::checker::ChangeKind;
use crate::record::ref_change::{CommittedPaths, UnwritablePaths};
use crate::record::stager::Stager;
use crate::record::{self, SealedLayer};
use crate::transaction::stagers::load_stagers;

/// A request to commit a branch.
#[derive(Debug, Clone)]
pub struct CommitRequest {
    /// The branch.
    pub branch: BranchName,
    /// The commit's text.
    pub text: CommitText,
    /// Commit even if nothing differs from the head.
    pub allow_empty: bool,
}

#[boxed]
impl HeadUpdate for CommitRequest {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.branch)
    }

    fn check(&self) -> Result<()> {
        self.text.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let CommitText { committer, message, metadata, .. } = &self.text;
        let names = ["commit", repository.as_str(), self.branch.as_str(), committer, message];
        let hasher = IdentityHasher::new().strings(&names).map(metadata).int64(i64::from(self.allow_empty));
        self.text.identify_time(hasher)
    }

    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        self.plan_paths(plan, step, &[]).await
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Commit
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.text)
    }

    fn commits_layers(&self) -> bool {
        true
    }

    fn can_defer_seal(&self) -> bool {
        true
    }
}

impl CommitRequest {
    /// Folds a branch's sealed layers, and commits the `named` paths, or all if there are none. Layers that change nothing are dropped.
    #[boxed]
    pub(super) async fn plan_paths(
        &self,
        plan: &mut PublishPlan<'_>,
        mut step: StepContext<'_>,
        named: &[PathPrefix],
    ) -> Result<CommitId> {
        let context = plan.context;
        let repository = step.repository;
        let name = &self.branch;
        repository.protection.check(&repository.name, name, DirectChange::Commit)?;
        let layers = plan.branch(repository, name).await?.sealed;
        let snapshot = Arc::clone(plan.draft.snapshot());
        let ((branch, folded), stagers) =
            try_join!(plan.fold_own_layers(step, name), Box::pin(load_stagers(&snapshot, &layers)))?;
        let head = context.load_commit(&plan.draft, repository, &branch.head).await?;
        let mut selection = Selection::of(named);
        let (ranges, mut asked) = (plan.ranges(repository).await?, folded.tree);
        let take = async |onto, from, paths: &PathSet| {
            take_paths(context, repository, &ranges, onto, from, paths, Addresses::Taken).await
        };
        if !named.is_empty() {
            refuse_unwritable_paths(step, name, named)?;
            refuse_unknown_paths(name, named, &ranges, [asked, branch.base], &step.landing(name).visible())
                .await?;
            asked = take(branch.base, asked, &selection.paths).await?;
        }
        selection.unwritable = plan.unwritable_paths(step, name, [branch.base, asked]).await?;
        let tree = take(asked, branch.base, &selection.left()).await?;
        let is_whole = tree == folded.tree;
        if !self.allow_empty && !is_whole && !plan.differs(repository, branch.base, tree).await? {
            return Err(selection.nothing_to_commit(name, false));
        }
        if !self.allow_empty && is_whole && !plan.has_changes(repository, &branch, &folded).await? {
            plan.settle_layers(repository, name, &branch, tree).await?;
            return Err(selection.nothing_to_commit(name, tree != head.metarange));
        }
        // The caller has reviewed all the changes that it sees, also those that it may not commit.
        if let Some(expected) = step.expected.take().and_then(|expected| expected.changes.as_deref()) {
            Box::pin(plan.check_digest(step, name, [branch.base, asked], expected)).await?;
        }
        let limits = step.guard.filter(|_| !is_whole).map(|guard| guard.limits(&repository.name, name));
        let may_be_taken = |stager: &&Stager| {
            selection.may_have_changes_of(stager, &stagers)
                && limits.as_ref().is_none_or(|limits| limits.coverage(&stager.directory) != Coverage::None)
        };
        let writers = stagers.iter().filter(may_be_taken).map(|stager| stager.user.clone()).collect();
        let made = self.text.clone().commit(context.now(), &[(branch.head, head.generation)], tree, writers);
        let made = plan.advance(step, name, made, ReaderView::Unchanged).await?;
        if !is_whole {
            let stagers = selection.remaining(stagers);
            let kept = SealedLayer { stagers, ..create_sealed_layer(context, whole(folded.tree)) };
            self.keep_the_rest(plan, step, kept, selection);
        }
        Ok(made)
    }

    /// Amends the commit that was planned last: the branch goes on showing `kept`, and the feed is told that
    /// the layers do not end.
    fn keep_the_rest(
        &self,
        plan: &mut PublishPlan<'_>,
        step: StepContext<'_>,
        kept: SealedLayer,
        taken: Selection<'_>,
    ) {
        let key = record::branch::key(&step.repository.id, &self.branch);
        plan.updates.get_mut(&key).expect("the commit was planned").kept = Some(kept);
        let logged = &mut plan.log.last_mut().expect("the commit was planned").what;
        let paths = names_or_all(taken.named).map(str::to_owned).collect();
        let unwritable = taken.unwritable;
        logged.committed_paths =
            logged.layer_number.take().map(|layer| CommittedPaths { layer, paths, unwritable });
    }
}

/// The paths that a commit takes.
struct Selection<'a> {
    named: &'a [PathPrefix],
    paths: PathSet,
    /// What it leaves out among those.
    unwritable: Option<UnwritablePaths>,
}

fn names_or_all(named: &[PathPrefix]) -> impl Iterator<Item = &str> {
    named.iter().map(PathPrefix::as_str).chain(named.is_empty().then_some(""))
}

impl<'a> Selection<'a> {
    fn of(named: &'a [PathPrefix]) -> Self {
        Self { named, paths: PathSet::new(names_or_all(named)), unwritable: None }
    }

    fn left(&self) -> PathSet {
        self.unwritable.as_ref().map(UnwritablePaths::to_set).unwrap_or_default()
    }

    /// Returns whether it meets a stager's directory, or that of another who could have moved the changes from there.
    fn may_have_changes_of(&self, stager: &Stager, all: &[Stager]) -> bool {
        let mut overlapping = all.iter().filter(|other| {
            stager.directory.starts_with(&other.directory) || other.directory.starts_with(&stager.directory)
        });
        overlapping.any(|other| self.paths.meets_prefix(&other.directory))
    }

    /// Returns the stagers that may have changes outside of it.
    fn remaining(&self, mut stagers: Vec<Stager>) -> Vec<Stager> {
        let left = self.left();
        stagers.retain(|Stager { directory, .. }| {
            !self.paths.contains_prefix(directory) || left.meets_prefix(directory)
        });
        stagers
    }

    fn nothing_to_commit(&self, branch: &BranchName, has_new_addresses: bool) -> Error {
        let mut message = format!("branch '{branch}' has no changes to commit");
        if !self.named.is_empty() {
            message += " at the named paths";
        } else if has_new_addresses {
            message += "; equal content is read from its newest upload, which an empty commit would record";
        }
        Error::new(Code::NothingToCommit, branch.as_str(), message)
    }
}
