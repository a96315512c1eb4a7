//! Revert and cherry-pick: three-way merges with other bases.

use std::sync::OnceLock;

use braid_boxed::boxed;
use braid_packs::{Link, LinkKind};
use braid_tree::{Strategy, TreeId};
use braid_types::{
    BranchName, Code, Commit, CommitId, Error, IdentityHasher, RefExpression, RepositoryName, Result,
};

use super::head_update::HeadUpdate;
use super::merge::get_strategy_name;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::context::Context;
use crate::graph::Commits;
use crate::guards::gc::{load_live_tree, refuse_expired};
use crate::guards::resolution::resolve_source;
use crate::model::choices::Choices;
use crate::model::commit_text::{CommitText, ORIGIN_KEY};
use crate::model::restriction::ChangeGuard;
use crate::model::table::{asks_to_combine, check_table_options};
use crate::operation::merge::followed_moves::asks_to_follow_moves;
use crate::operation::merge::rows::RowRequest;
use crate::operation::merge::sides::{Direction, MergeRules, Sides};
use crate::ports::checker::ChangeKind;
use crate::ports::table_merge::Trees;
use crate::record::RepositoryRecord;
use crate::view::Reads;

/// Metadata key for the committer of a cherry-picked commit, as in lakeFS.
const ORIGIN_COMMITTER_KEY: &str = "cherry-pick-committer";

/// A request to revert or cherry-pick a commit.
#[derive(Debug, Clone)]
pub struct PickRequest {
    /// The branch that gets the new commit.
    pub branch: BranchName,
    /// The commit to revert or cherry-pick.
    pub commit: RefExpression,
    /// The parent to compare it with, counted from 1; 0 for the only one.
    pub parent_number: u32,
    /// The commit's text.
    pub text: CommitText,
    /// The strategy for conflicts that no choice resolves.
    pub strategy: Strategy,
    /// Conflict resolutions by path.
    pub choices: Choices,
    /// Commit even if nothing changes.
    pub allow_empty: bool,
}

/// A revert or a cherry-pick.
#[derive(Debug)]
pub struct Pick {
    request: PickRequest,
    direction: Direction,
    /// The picked commit. Resolved only once, because the expression may name the branch that is about to
    /// move.
    commit: OnceLock<CommitId>,
}

impl Pick {
    /// Returns the update that undoes the request's commit.
    pub fn revert(request: PickRequest) -> Self {
        Self { request, direction: Direction::Revert, commit: OnceLock::new() }
    }

    /// Returns the update that applies the changes of the request's commit.
    pub fn cherry_pick(request: PickRequest) -> Self {
        Self { request, direction: Direction::CherryPick, commit: OnceLock::new() }
    }

    async fn commit(&self, plan: &PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        if let Some(commit) = self.commit.get() {
            return Ok(*commit);
        }
        let expression = &self.request.commit;
        let found =
            resolve_source(plan.context, step.scope, &plan.draft, step.repository, expression).await?;
        let commit = found.committed(expression)?.commit;
        Ok(*self.commit.get_or_init(|| commit))
    }
}

#[boxed]
impl HeadUpdate for Pick {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.request.branch)
    }

    fn check(&self) -> Result<()> {
        self.request.text.check()?;
        check_table_options(&self.request.text.metadata)?;
        self.request.choices.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let (pick, direction) = (&self.request, self.direction);
        let names = [direction.name(), repository.as_str(), pick.branch.as_str(), pick.commit.text()];
        let flags = i64::from(pick.parent_number) * 2 + i64::from(pick.allow_empty);
        let CommitText { committer, message, metadata, .. } = &pick.text;
        let hasher = IdentityHasher::new().strings(&names).strings(&[committer, message]);
        let hasher = pick.text.identify_time(hasher.map(metadata).int64(flags));
        let hasher = match pick.strategy {
            Strategy::Refuse => hasher,
            strategy => hasher.string(get_strategy_name(strategy)),
        };
        pick.choices.identify(hasher)
    }

    /// Reverts or applies a commit's changes on a clean branch.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let (pick, direction) = (&self.request, self.direction);
        let picked = self.commit(plan, step).await?;
        let branch = plan.require_clean_branch(step.repository, &pick.branch).await?;
        let commits = plan.commits_of(step.repository);
        let (head, commit) = (commits.commit(&branch.head).await?, commits.commit(&picked).await?);
        let destination = branch.base;
        let mut sides = sides(
            plan.context,
            &plan.draft,
            step.repository,
            pick,
            picked,
            (branch.head, destination),
            direction,
        )
        .await?;
        if direction == Direction::Revert {
            sides = Box::pin(plan.without_relocations(step.repository, sides)).await?;
        }
        let mut text = pick.commit_text(picked, &commit, direction);
        let rows = pick.ask_for_rows(step.guard, &step.repository.name)?;
        let tree = plan.merge_trees(step, &pick.branch, sides, pick.rules()?, Some(rows), &mut text).await?;
        if tree == destination && !pick.allow_empty {
            let message = format!("'{}' changes nothing on branch '{}'", pick.commit, pick.branch);
            return Err(Error::new(Code::NothingToCommit, pick.commit.text(), message));
        }
        let writers = match (direction, parent_of(picked, &commit, pick.parent_number)?) {
            (Direction::CherryPick, parent) => {
                plan.writers_of_pick(step.repository, branch.head, picked, parent).await?
            }
            // A revert brings back what the parent had.
            (Direction::Revert, Some(parent)) => {
                plan.writers_beyond(step.repository, branch.head, parent).await?
            }
            (Direction::Revert, None) => [].into(),
        };
        let mut made = text.commit(plan.context.now(), &[(branch.head, head.generation)], tree, writers);
        let undoes_links = Link::of(&commit).is_some() || commit.parents.len() > 1 && pick.parent_number == 1;
        if direction == Direction::Revert && undoes_links {
            Link { kind: LinkKind::Revert, target: picked }.add_to(&mut made);
        }
        plan.advance(step, &pick.branch, made, ReaderView::Changed).await
    }

    fn kind(&self) -> ChangeKind {
        match self.direction {
            Direction::Revert => ChangeKind::Revert,
            Direction::CherryPick => ChangeKind::CherryPick,
        }
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.request.text)
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.request.commit)
    }
}

/// Returns the trees to merge in order to revert or apply the commit `picked`.
pub(crate) async fn sides(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    pick: &PickRequest,
    picked: CommitId,
    (head, destination): (CommitId, TreeId),
    direction: Direction,
) -> Result<Sides> {
    let commit = context.load_commit(reads, repository, &picked).await?;
    refuse_expired(reads, repository, &picked).await?;
    let parent_id = parent_of(picked, &commit, pick.parent_number)?;
    let parent = match parent_id {
        Some(parent) => load_live_tree(context, reads, repository, &parent).await?,
        None => None,
    };
    let (base, source, commits) = match direction {
        Direction::Revert => (commit.metarange, parent, [Some(picked), Some(head), parent_id]),
        Direction::CherryPick => (parent, commit.metarange, [parent_id, Some(head), Some(picked)]),
    };
    Ok(Sides { trees: Trees { base, destination, source }, commits, pick: Some(direction) })
}

/// Returns a commit's parent with this number.
fn parent_of(id: CommitId, commit: &Commit, number: u32) -> Result<Option<CommitId>> {
    let parent = match (number, &commit.parents[..]) {
        (0 | 1, []) => return Ok(None),
        (0, [only]) => only,
        (0, several) => return Err(parent_required(id, several.len())),
        (number, parents) => {
            let index = usize::try_from(number - 1).unwrap_or(usize::MAX);
            parents.get(index).ok_or_else(|| no_parent(id, number, parents.len()))?
        }
    };
    Ok(Some(*parent))
}

impl PickRequest {
    pub(crate) fn rules(&self) -> Result<MergeRules<'_>> {
        Ok(MergeRules {
            strategy: self.strategy,
            choices: &self.choices,
            combines: asks_to_combine(&self.text.metadata)?,
            follows_moves: asks_to_follow_moves(&self.text.metadata)?,
        })
    }

    pub(crate) fn ask_for_rows(
        &self,
        guard: Option<&dyn ChangeGuard>,
        repository: &RepositoryName,
    ) -> Result<RowRequest> {
        RowRequest::new(&self.text.metadata, guard, repository, [self.branch.as_str(), self.commit.base()])
    }

    /// Returns the text of the new commit. A cherry-pick also gets the metadata of the picked commit, and
    /// names its origin.
    fn commit_text(&self, id: CommitId, commit: &Commit, direction: Direction) -> CommitText {
        let mut text = self.text.clone();
        if direction == Direction::CherryPick {
            let mut metadata = commit.metadata.clone();
            metadata.insert(ORIGIN_KEY.to_owned(), id.to_hex());
            metadata.insert(ORIGIN_COMMITTER_KEY.to_owned(), commit.committer.clone());
            metadata.append(&mut text.metadata);
            text.metadata = metadata;
        }
        if text.message.is_empty() {
            text.message = match direction {
                Direction::Revert => format!("Revert {id}"),
                Direction::CherryPick => commit.message.clone(),
            };
        }
        text
    }
}

impl Direction {
    fn name(self) -> &'static str {
        match self {
            Self::Revert => "revert",
            Self::CherryPick => "cherry-pick",
        }
    }
}

fn parent_required(id: CommitId, parents: usize) -> Error {
    let message =
        format!("commit '{}' has {parents} parents: specify which one to compare it with", id.short());
    Error::new(Code::ParentRequired, id.to_hex(), message)
}

fn no_parent(id: CommitId, number: u32, parents: usize) -> Error {
    let message = format!("commit '{}' has {parents} parents, so there is no parent {number}", id.short());
    Error::new(Code::InvalidArgument, id.to_hex(), message)
}
