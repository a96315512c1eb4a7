//! Rollback: one new commit that gives a branch the content of another ref.
//!
//! It is a revert of everything by which the branch differs from that ref. So it passes the rules, checks and hooks of a revert,
//! and a table gets its former rows in a new version.

use std::sync::OnceLock;

use braid_boxed::boxed;
use braid_packs::{Link, LinkKind};
use braid_tree::{Strategy, TreeId};
use braid_types::{BranchName, Code, CommitId, Error, IdentityHasher, RefExpression, RepositoryName, Result};

use super::head_update::HeadUpdate;
use super::merge::get_strategy_name;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::graph::Commits;
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve_source;
use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::operation::merge::sides::{Direction, MergeRules, Sides};
use crate::ports::checker::ChangeKind;
use crate::ports::table_merge::Trees;
use crate::record::BranchRecord;
use crate::record::reflog::ReflogAction;

/// A request to give a branch the content of another ref.
#[derive(Debug, Clone)]
pub struct RollbackRequest {
    /// The branch that gets the new commit.
    pub branch: BranchName,
    /// The ref whose content it gets.
    pub target: RefExpression,
    /// The commit's text.
    pub text: CommitText,
    /// The strategy for tables that cannot get their former rows. Nothing else can conflict.
    pub strategy: Strategy,
}

/// A rollback, as a step of a plan.
#[derive(Debug)]
pub struct Rollback {
    request: RollbackRequest,
    /// Resolved only once, because the expression may name the branch that is about to move.
    target: OnceLock<CommitId>,
}

impl Rollback {
    /// Creates the step. Its target is resolved when it is first planned.
    pub fn new(request: RollbackRequest) -> Self {
        Self { request, target: OnceLock::new() }
    }

    async fn target(&self, plan: &PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        if let Some(commit) = self.target.get() {
            return Ok(*commit);
        }
        let expression = &self.request.target;
        let found =
            resolve_source(plan.context, step.scope, &plan.draft, step.repository, expression).await?;
        let commit = found.published(expression)?.commit;
        Ok(*self.target.get_or_init(|| commit))
    }

    /// Returns the branch's next tree. The branch is both the base and the destination of the merge, so no path conflicts.
    async fn tree(
        &self,
        plan: &PublishPlan<'_>,
        step: StepContext<'_>,
        branch: &BranchRecord,
        target: CommitId,
        text: &mut CommitText,
    ) -> Result<TreeId> {
        let source = load_live_tree(plan.context, &plan.draft, step.repository, &target).await?;
        let sides = Sides {
            trees: Trees { base: branch.base, destination: branch.base, source },
            commits: [branch.head, branch.head, target].map(Some),
            pick: Some(Direction::Revert),
        };
        let sides = Box::pin(plan.without_relocations(step.repository, sides)).await?;
        let choices = Choices::default();
        let rules = MergeRules {
            strategy: self.request.strategy,
            choices: &choices,
            combines: None,
            follows_moves: false,
        };
        plan.merge_trees(step, &self.request.branch, sides, rules, None, text).await
    }
}

#[boxed]
impl HeadUpdate for Rollback {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.request.branch)
    }

    fn check(&self) -> Result<()> {
        self.request.text.check()
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let RollbackRequest { branch, target, text, strategy } = &self.request;
        let names = ["rollback", repository.as_str(), branch.as_str(), target.text()];
        let texts = [get_strategy_name(*strategy), &text.committer, &text.message];
        text.identify_time(IdentityHasher::new().strings(&names).strings(&texts).map(&text.metadata))
    }

    /// Commits the target's content onto a clean branch.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let request = &self.request;
        let target = self.target(plan, step).await?;
        let branch = plan.require_clean_branch(step.repository, &request.branch).await?;
        let mut text = request.commit_text();
        let tree = self.tree(plan, step, &branch, target, &mut text).await?;
        if !plan.differs(step.repository, branch.base, tree).await? {
            return Err(nothing_to_roll_back(request));
        }
        let head = plan.commits_of(step.repository).commit(&branch.head).await?;
        let writers = plan.writers_beyond(step.repository, branch.head, target).await?;
        let mut made = text.commit(plan.context.now(), &[(branch.head, head.generation)], tree, writers);
        Link { kind: LinkKind::Rollback, target }.add_to(&mut made);
        let id = plan.advance(step, &request.branch, made, ReaderView::Changed).await?;
        plan.log.last_mut().expect("the commit was planned").action = ReflogAction::Rollback;
        Ok(id)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Revert
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.request.text)
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.request.target)
    }
}

impl RollbackRequest {
    fn commit_text(&self) -> CommitText {
        let mut text = self.text.clone();
        if text.message.is_empty() {
            text.message = format!("Roll back '{}' to '{}'", self.branch, self.target);
        }
        text
    }
}

fn nothing_to_roll_back(RollbackRequest { branch, target, .. }: &RollbackRequest) -> Error {
    let message = format!("a rollback to '{target}' changes nothing on branch '{branch}'");
    Error::new(Code::NothingToCommit, target.text(), message)
}
