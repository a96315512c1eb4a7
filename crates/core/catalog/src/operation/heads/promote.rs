//! Promotion: one commit that gives a branch the source's version of a directory.
//!
//! It passes the rules, checks and hooks of a merge. The rest of the source is not merged, so the source is no parent. Later merges
//! take the commit for a squash of an unknown source, and notice if a side takes back what it brought.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_packs::STRATEGY_KEY;
use braid_policy::PathFilter;
use braid_tree::{RangeStore, Strategy, TreeId, has_prefixes, lookup};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, ObjectPath, RefExpression, RepositoryName, Result,
};
use bytes::Bytes;

use super::head_update::HeadUpdate;
use super::merge::{get_strategy_name, refuse_same_branch};
use super::plan::{PublishPlan, ReaderView, StepContext};
use crate::graph::Commits;
use crate::guards::gc::refuse_expired;
use crate::guards::resolution::resolve_source;
use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::model::path_set::PathSet;
use crate::model::table::DELTA_LOG;
use crate::model::unit::{UNIT_FORMATS, UnitPatterns, directories_around};
use crate::operation::merge::sides::{Direction, MergeRules, Sides};
use crate::operation::merge::take_paths::{Addresses, take_paths};
use crate::ports::checker::ChangeKind;
use crate::ports::table_merge::Trees;
use crate::transaction::load::load_metadata;

/// Metadata key for the commit that a directory was taken from.
const SOURCE_KEY: &str = ".braid.merge.promoted";

/// Number of files in the place of a table's log that are looked at to tell whether it is one.
const LOG_SAMPLES: usize = 1_000;

/// A request to give a branch the source's version of a directory.
#[derive(Debug, Clone)]
pub struct PromoteRequest {
    /// The ref to take it from.
    pub source: RefExpression,
    /// The branch that gets the new commit.
    pub destination: BranchName,
    /// `a/` is a directory, and `a` is an object and the directory `a/`.
    pub path: ObjectPath,
    /// The commit's text.
    pub text: CommitText,
    /// Commit even if nothing changes, or if the source has nothing at the path.
    pub allow_empty: bool,
}

#[boxed]
impl HeadUpdate for PromoteRequest {
    fn branch(&self) -> Option<&BranchName> {
        Some(&self.destination)
    }

    fn check(&self) -> Result<()> {
        self.text.check()?;
        refuse_same_branch(&self.source, &self.destination)
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let Self { source, destination, path, text, allow_empty } = self;
        let names = ["promote", repository.as_str(), source.text(), destination.as_str(), path.as_str()];
        let hasher = IdentityHasher::new().strings(&names).strings(&[&text.committer, &text.message]);
        text.identify_time(hasher.map(&text.metadata).int64(i64::from(*allow_empty)))
    }

    /// Commits the source's directory onto a clean branch.
    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let repository = step.repository;
        self.refuse_hidden_path(&step.landing(&self.destination).visible())?;
        let branch = plan.require_clean_branch(repository, &self.destination).await?;
        let source = resolve_source(plan.context, step.scope, &plan.draft, repository, &self.source).await?;
        let source = source.published(&self.source)?;
        let (repaired, source) = (source.staged_branch().map(|branch| branch.base), source.commit);
        refuse_expired(&plan.draft, repository, &source).await?;
        let fork = plan.fork(repository, &self.destination, source).await?;
        let commits = plan.commits_of(repository);
        let (head, theirs) = (commits.commit(&branch.head).await?, commits.commit(&source).await?);
        let (ranges, theirs) = (plan.ranges(repository).await?, repaired.unwrap_or(theirs.metarange));
        self.refuse_missing_path(&*ranges, theirs).await?;
        self.refuse_part_of_table(plan, step, &ranges, [branch.base, theirs]).await?;
        let paths = PathSet::new([self.path.as_str()]);
        let taken =
            take_paths(plan.context, repository, &ranges, branch.base, theirs, &paths, Addresses::Taken);
        // As in a rollback, no path conflicts, and a table gets the source's rows without losing its own versions.
        let sides = Sides {
            trees: Trees { base: branch.base, destination: branch.base, source: Box::pin(taken).await? },
            commits: [branch.head, branch.head, source].map(Some),
            pick: Some(Direction::Revert),
        };
        let rules = MergeRules {
            strategy: Strategy::Refuse,
            choices: &Choices::default(),
            combines: None,
            follows_moves: false,
        };
        let mut text = self.commit_text(source);
        let tree = plan.merge_trees(step, &self.destination, sides, rules, None, &mut text).await?;
        if !self.allow_empty && !plan.differs(repository, branch.base, tree).await? {
            let message = format!(
                "branch '{}' already has '{}' as '{}' has it",
                self.destination, self.path, self.source
            );
            return Err(Error::new(Code::NothingToMerge, self.source.text(), message));
        }
        let writers = plan.writers_between(repository, &fork.bases, source).await?;
        let made = text.commit(plan.context.now(), &[(branch.head, head.generation)], tree, writers);
        let made = plan.advance(step, &self.destination, made, ReaderView::Changed).await?;
        let logged = plan.log.last_mut().expect("the commit was planned");
        logged.merged = Some(source);
        logged.what.squashed = Some(self.source.text().to_owned());
        Ok(made)
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::Merge
    }

    fn is_promotion(&self) -> bool {
        true
    }

    fn text(&self) -> Option<&CommitText> {
        Some(&self.text)
    }

    fn source(&self) -> Option<&RefExpression> {
        Some(&self.source)
    }
}

#[boxed]
impl PromoteRequest {
    /// A path that only the destination has would be deleted, which a wrong source must not cause.
    async fn refuse_missing_path(&self, ranges: &dyn RangeStore, source: TreeId) -> Result<()> {
        let Self { path, source: name, .. } = self;
        if self.allow_empty
            || has_prefixes(ranges, source, &[Bytes::from(self.directory())]).await?[0]
            || lookup(ranges, source, path.as_bytes()).await?.is_some()
        {
            return Ok(());
        }
        let message = format!(
            "'{name}' has nothing committed at '{path}': commit it there, check the path, or allow an empty commit to delete it on the destination"
        );
        Err(Error::new(Code::ObjectNotFound, path.as_str(), message))
    }

    /// A part of a table or a unit would give that a state which neither side had.
    async fn refuse_part_of_table(
        &self,
        plan: &PublishPlan<'_>,
        step: StepContext<'_>,
        ranges: &Arc<dyn RangeStore>,
        trees: [TreeId; 2],
    ) -> Result<()> {
        let units = UnitPatterns::of(&load_metadata(&plan.draft, step.repository).await?)?;
        let path = self.path.as_str();
        let logs = UNIT_FORMATS.iter().map(|format| format.logs[0].prefix).chain([DELTA_LOG]);
        let logs: Vec<_> = logs.flat_map(|log| trees.map(|tree| (tree, log))).collect();
        for directory in directories_around(path.strip_suffix('/').unwrap_or(path)) {
            let mut is_whole = units.names(directory);
            for &(tree, log) in &logs {
                let files = braid_tree::Diff::new(Arc::clone(ranges), plan.context.pool(), None, tree);
                let mut files = files.under([directory, log].concat().as_bytes());
                for _ in 0..LOG_SAMPLES {
                    let Some(file) = files.next().await?.filter(|_| !is_whole) else { break };
                    is_whole =
                        units.whole_directory_of(&String::from_utf8_lossy(&file.key)) == Some(directory);
                }
            }
            if is_whole {
                let table = if directory.is_empty() { "/" } else { directory };
                let message = format!(
                    "'{path}' is a part of the table or unit '{table}', which can only be taken whole"
                );
                return Err(Error::new(Code::InvalidArgument, path, message));
            }
        }
        Ok(())
    }
}

impl PromoteRequest {
    fn directory(&self) -> String {
        format!("{}/", self.path.as_str().strip_suffix('/').unwrap_or(self.path.as_str()))
    }

    /// Every other answer would tell what is there.
    fn refuse_hidden_path(&self, visible: &PathFilter) -> Result<()> {
        if visible.contains(self.path.as_str()) || visible.shows_directory(&self.directory()) {
            return Ok(());
        }
        let message = format!("the user may not list '{}' on branch '{}'", self.path, self.destination);
        Err(Error::new(Code::PermissionDenied, self.path.as_str(), message))
    }

    fn commit_text(&self, source: CommitId) -> CommitText {
        let mut text = self.text.clone();
        if text.message.is_empty() {
            text.message =
                format!("Promote '{}' from '{}' to '{}'", self.path, self.source, self.destination);
        }
        text.metadata.insert(STRATEGY_KEY.to_owned(), get_strategy_name(Strategy::SourceWins).to_owned());
        text.metadata.insert(SOURCE_KEY.to_owned(), source.to_hex());
        text
    }
}
