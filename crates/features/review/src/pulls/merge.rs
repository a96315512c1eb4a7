//! Merges of pull requests. The merge is a step in the destination's queue, and the transaction that
//! publishes it also marks the pull request as merged, so the two always agree.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    ChangeKind, CheckSettings, Context, HeadUpdate, PlannedRow, ProposedChange, PublishPlan, Reads,
    StepContext, get_strategy_name, load_branch, load_repository,
};
use braid_catalog::{Catalog, Choices, CommitText, MergeRequest, RequestContext, Scope};
use braid_tree::Strategy;
use braid_types::{BranchName, CommitId, IdentityHasher, PullId, RefExpression, RepositoryName, Result};

use super::record::{self, PullRecord, PullState};
use super::{load_pull, no_pull, not_open};

/// A request to merge a pull request.
#[derive(Debug, Clone)]
pub struct MergePull {
    /// The pull request.
    pub id: PullId,
    /// The strategy for conflicts that no choice resolves.
    pub strategy: Strategy,
    /// Conflict resolutions by path.
    pub choices: Choices,
    /// The merge commit's text.
    pub text: CommitText,
    /// Create a commit with the destination as its only parent.
    pub squash: bool,
}

/// The merge of a pull request, as a step in its destination's queue.
#[derive(Debug)]
pub(crate) struct PullStep {
    /// The request, with the pull request's id in place of a number.
    merge: MergePull,
    number: Option<u32>,
    /// The branch that is merged.
    source: RefExpression,
    /// The branch that it is merged into.
    destination: BranchName,
}

/// Returns the step that merges a pull request.
pub(crate) async fn build_pull_step(
    context: &Context,
    repository: &RepositoryName,
    merge: &MergePull,
) -> Result<PullStep> {
    merge.check()?;
    let snapshot = context.snapshot().await?;
    let found = load_pull(&snapshot, &load_repository(&snapshot, repository).await?, merge.id).await?;
    // The step checks that it is open, so that a retry of a completed merge gets its stored result first.
    let source = RefExpression::parse(found.source.as_str())?;
    let merge = MergePull { id: found.id, ..merge.clone() };
    Ok(PullStep { merge, number: found.number, source, destination: found.destination })
}

impl MergePull {
    fn check(&self) -> Result<()> {
        self.text.check()?;
        self.choices.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["merge pull request", repository.as_str(), &self.id.to_string()];
        let texts = [get_strategy_name(self.strategy), &self.text.committer, &self.text.message];
        let hasher = IdentityHasher::new().strings(&names).strings(&texts).map(&self.text.metadata);
        self.choices.identify(self.text.identify_time(hasher.int64(self.squash.into())))
    }

    /// Returns the corresponding merge request.
    fn request(&self, source: &RefExpression, found: &PullRecord) -> MergeRequest {
        MergeRequest {
            source: source.clone(),
            destination: found.destination.clone(),
            strategy: self.strategy,
            choices: self.choices.clone(),
            text: self.text.clone(),
            squash: self.squash,
            allow_empty: false,
        }
    }
}

#[boxed]
impl HeadUpdate for PullStep {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.destination)
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        self.merge.identity(repository)
    }

    /// Merges the pull request, and marks it as merged.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let (repository, id) = (step.repository, self.merge.id);
        let key = record::key(&repository.id, id);
        // Read from the draft, not the snapshot: an earlier step may have merged it.
        let found = plan.draft.get(&key).await?.ok_or_else(|| no_pull(repository, id))?;
        let record = PullRecord { number: self.number, ..PullRecord::decode(id, &found)? };
        if record.state != PullState::Open {
            return Err(not_open(&record));
        }
        // A tag may have taken the name of a deleted branch.
        let source_head = Some(load_branch(&plan.draft, repository, &record.source).await?.head);
        let commit = self.merge.request(&self.source, &record).plan(plan, step).await?;
        let state = PullState::Merged { at: plan.context.now(), commit };
        let merged = PullRecord { state, source_head, ..record }.encode();
        plan.draft.put(key.clone(), merged.clone());
        let row =
            PlannedRow::new(id.to_string(), move |current| (current == Some(&found)).then(|| merged.clone()));
        plan.rows.insert(key, row);
        Ok(commit)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Merge
    }

    fn pull(&self) -> Option<PullId> {
        Some(self.merge.id)
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.merge.text)
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.source)
    }
}

/// Merges an open pull request and returns the merge commit.
///
/// # Errors
/// Those of [`Catalog::merge`]; [`Code::PullRequestNotOpen`](braid_types::Code::PullRequestNotOpen),
/// [`Code::PullRequestNotFound`](braid_types::Code::PullRequestNotFound),
/// [`Code::BranchNotFound`](braid_types::Code::BranchNotFound) if a branch of it was deleted.
#[boxed]
pub(crate) async fn publish_pull_merge(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    merge: &MergePull,
    by: &RequestContext,
) -> Result<CommitId> {
    let step = build_pull_step(catalog, repository, merge).await?;
    catalog.heads.update(scope, repository, Box::new(step), by).await
}

/// Like [`Catalog::try_merge`], for a pull request.
#[boxed]
pub(crate) async fn try_merge_pull(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    merge: &MergePull,
    settings: &Arc<CheckSettings>,
    by: &RequestContext,
) -> Result<Option<ProposedChange>> {
    let step = build_pull_step(catalog, repository, merge).await?;
    Box::pin(catalog.heads.prepare_trial(scope, repository, Box::new(step), settings, by)).await
}
