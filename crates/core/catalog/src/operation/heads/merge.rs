//! Merging a commit into a branch.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_packs::{Link, LinkKind, STRATEGY_KEY};
use braid_policy::PathFilter;
use braid_tree::{Strategy, TreeId};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, RefExpression, RepositoryName, Result, upload_branch,
};

use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::context::Context;
use crate::graph::Commits;
use crate::guards::gc::refuse_expired;
use crate::guards::resolution::{resolve, resolve_source};
use crate::model::choices::Choices;
use crate::model::commit_text::{CommitText, LINKS_KEY};
use crate::model::restriction::ChangeGuard;
use crate::model::table::{asks_to_combine, check_table_options};
use crate::operation::history::merge_base::{BaseBuilder, MergeBase, no_base};
use crate::operation::merge::followed_moves::asks_to_follow_moves;
use crate::operation::merge::rows::RowRequest;
use crate::operation::merge::sides::{MergeRules, Sides};
use crate::operation::merge::warnings::Warnings;
use crate::operation::merge::{FinishedMerge, Merger};
use crate::ports::checker::ChangeKind;
use crate::record::RepositoryRecord;
use crate::scope::SystemScope;
use crate::transaction::load::load_writable;
use crate::view::Reads;

/// The memory of the files that are read ahead for one source.
const WARMING_BYTES: u64 = 4 << 20;

/// A request to merge a ref into a branch.
#[derive(Debug, Clone)]
pub struct MergeRequest {
    /// The ref to merge.
    pub source: RefExpression,
    /// The branch to merge into.
    pub destination: BranchName,
    /// The strategy for conflicts that no choice resolves.
    pub strategy: Strategy,
    /// Conflict resolutions by path.
    pub choices: Choices,
    /// The commit's text.
    pub text: CommitText,
    /// Create a commit with the destination as its only parent.
    pub squash: bool,
    /// Merge even if the source has nothing that the destination lacks.
    pub allow_empty: bool,
}

/// Reads into memory what a merge of `source` is likely to need.
pub(crate) async fn warm_source(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryName,
    source: &RefExpression,
) -> Result<()> {
    let repository = load_writable(context, reads, repository).await?;
    let found = resolve(context, &SystemScope, reads, &repository, source).await?;
    let merged = context.load_commit(reads, &repository, &found.commit).await?;
    // Data that it shares with its parent is usually in the base too.
    let Some(parent) = merged.parents.first() else {
        return Ok(());
    };
    let parent = context.load_commit(reads, &repository, parent).await?;
    let ranges = context.ranges(&repository).await?;
    let Some(_memory) = context.merge_memory().try_small(WARMING_BYTES) else { return Ok(()) };
    Ok(braid_tree::warm(&*ranges, context.pool(), merged.metarange, parent.metarange).await?)
}

#[boxed]
impl HeadUpdate for MergeRequest {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.destination)
    }

    /// Rejects an oversized text, and a merge of a branch into itself.
    fn check(&self) -> Result<()> {
        self.text.check()?;
        self.choices.check()?;
        check_table_options(&self.text.metadata)?;
        refuse_same_branch(&self.source, &self.destination)
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["merge", repository.as_str(), self.source.text(), self.destination.as_str()];
        let texts = [get_strategy_name(self.strategy), &self.text.committer, &self.text.message];
        let flags = i64::from(self.squash) * 2 + i64::from(self.allow_empty);
        let hasher =
            IdentityHasher::new().strings(&names).strings(&texts).map(&self.text.metadata).int64(flags);
        self.choices.identify(self.text.identify_time(hasher))
    }

    /// Merges a commit into a clean branch.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let branch = plan.require_clean_branch(step.repository, &self.destination).await?;
        let source =
            resolve_source(plan.context, step.scope, &plan.draft, step.repository, &self.source).await?;
        let source = source.published(&self.source)?;
        // A branch's base has the content of its head, and the addresses of repairs since.
        let (repaired, source) = (source.staged_branch().map(|branch| branch.base), source.commit);
        refuse_expired(&plan.draft, step.repository, &source).await?;
        let fork = plan.fork(step.repository, &self.destination, source).await?;
        // After a squash, a merge still has something to add: the source as a parent.
        let merged_before = if self.squash { &fork.bases } else { &fork.common_ancestors };
        if *merged_before == [source] && !self.allow_empty {
            let visible = PathFilter::ALL;
            let mut clauses = Warnings::new(&visible, &step.repository.name, &self.destination);
            clauses
                .texts
                .push(format!("branch '{}' already has all changes of '{}'", self.destination, self.source));
            fork.undone.into_iter().for_each(|undone| clauses.of_undone(undone));
            return Err(Error::new(Code::NothingToMerge, self.source.text(), clauses.texts.join("; but ")));
        }
        if fork.bases.is_empty() {
            return Err(no_base(branch.head, source));
        }
        let [destination_has_links, source_has_links] = fork.has_links;
        let squashed_writers = match self.squash {
            true => plan.writers_between(step.repository, &fork.bases, source).await?,
            false => BTreeSet::new(),
        };
        let commits = plan.commits_of(step.repository);
        let (head, merged) = (commits.commit(&branch.head).await?, commits.commit(&source).await?);
        let rows = self.ask_for_rows(step.guard, &step.repository.name)?.in_round(&plan.row_round);
        let merger = plan.merger(step.repository).await?.with_metadata(&self.text.metadata).with_rows(rows);
        let base = merger.base(fork).await?;
        let sides =
            Sides::over(&base, [branch.head, source], [branch.base, repaired.unwrap_or(merged.metarange)]);
        let mut text = self.commit_text();
        let landing = step.landing(&self.destination);
        let FinishedMerge { tree, decided_files } =
            merger.merge(sides, &base, self.rules()?, landing, &mut text).await?;
        plan.await_uploads_of(&merger).await;
        let mut parents = vec![(branch.head, head.generation)];
        if !self.squash {
            parents.push((source, merged.generation));
        }
        let mut made = text.commit(plan.context.now(), &parents, tree, squashed_writers);
        if self.squash && upload_branch::is_one(self.source.text()) {
            Link::mark_working_copy(&mut made);
        } else if self.squash {
            Link { kind: LinkKind::Squash, target: source }.add_to(&mut made);
        }
        if source_has_links || destination_has_links && !self.squash {
            made.metadata.insert(LINKS_KEY.to_owned(), "true".to_owned());
        }
        // After a squash, the changes of others would count as the branch's own.
        let is_update = match plan.ref_guard(step).filter(|_| !self.squash) {
            Some(guard) => {
                let base = (merger.bases.scratch.reader(), base.tree);
                Box::pin(guard.is_update((&self.destination, &branch), source, base)).await?
            }
            None => false,
        };
        drop(merger);
        let step = StepContext { guard: step.guard.filter(|_| !is_update), ..step };
        let made = plan.advance(step, &self.destination, made, ReaderView::Changed).await?;
        let logged = plan.log.last_mut().expect("the commit was planned");
        logged.merged = Some(source);
        logged.decided_files = decided_files;
        if self.squash {
            logged.what.squashed = Some(self.source.text().to_owned());
        }
        Ok(made)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Merge
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.text)
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.source)
    }
}

impl PublishPlan<'_> {
    async fn merger<'a>(&'a self, repository: &'a RepositoryRecord) -> Result<Merger<'a>> {
        let ranges = self.ranges(repository).await?;
        Ok(Merger::new(BaseBuilder::new(self.context, &self.draft, repository, ranges, true), false))
    }

    /// Merges trees over the tree of one commit, as a revert and a cherry-pick do.
    pub(crate) async fn merge_trees(
        &self,
        step: StepContext<'_>,
        branch: &BranchName,
        sides: Sides,
        rules: MergeRules<'_>,
        rows: Option<RowRequest>,
        text: &mut CommitText,
    ) -> Result<TreeId> {
        let mut merger = self.merger(step.repository).await?;
        if let Some(rows) = rows {
            merger = merger.with_rows(rows.in_round(&self.row_round));
        }
        let merged = merger.merge(sides, &MergeBase::default(), rules, step.landing(branch), text).await?;
        self.await_uploads_of(&merger).await;
        Ok(merged.tree)
    }

    /// The files of a large merge count as its memory until they are uploaded.
    async fn await_uploads_of(&self, merger: &Merger<'_>) {
        if merger.bases.memory.is_large() {
            self.uploads.idle().await;
        }
    }
}

impl MergeRequest {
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
        RowRequest::new(
            &self.text.metadata,
            guard,
            repository,
            [self.destination.as_str(), self.source.base()],
        )
    }

    /// Returns the text of the merge commit, which also names the strategy.
    fn commit_text(&self) -> CommitText {
        let mut text = self.text.clone();
        if text.message.is_empty() {
            text.message = format!("Merge '{}' into '{}'", self.source, self.destination);
        }
        text.metadata.insert(STRATEGY_KEY.to_owned(), get_strategy_name(self.strategy).to_owned());
        text
    }
}

/// Returns the strategy's name in commit metadata.
pub fn get_strategy_name(strategy: Strategy) -> &'static str {
    match strategy {
        Strategy::Refuse => "default",
        Strategy::SourceWins => "source-wins",
        Strategy::DestWins => "dest-wins",
    }
}

/// Rejects a merge of a branch into itself.
pub fn refuse_same_branch(source: &RefExpression, destination: &BranchName) -> Result<()> {
    if source.base() != destination.as_str() || !source.is_at_head() {
        return Ok(());
    }
    let message = format!("branch '{destination}' cannot be merged into itself");
    Err(Error::new(Code::SameBranch, destination.as_str(), message))
}
