//! The conflicts of merges, cherry-picks and reverts.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Conflict, Conflicts, LISTED_CONFLICTS, Record, Strategy};
use braid_types::{BranchName, Code, Error, ObjectPath, RefExpression, RepositoryName, Result};

use super::conflict_pages::ConflictPages;
use super::decisions::Merger;
use super::head_update::HeadUpdate;
use super::merge::{MergeRequest, Rules, Sides};
use super::pick::{Direction, PickRequest, sides};
use crate::context::Context;
use crate::context::merge_memory::MergeMemory;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{MergeBase, is_disputed};
use crate::transaction::load::{load_branch, load_repository};
use crate::transaction::resolve::resolve;
use crate::view::Object;

/// Maximum number of conflicting paths named in an error.
const NAMED_CONFLICTS: usize = 5;

/// A path that both sides changed differently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergeConflict {
    /// The path.
    pub path: ObjectPath,
    /// The object in the merge base. `None` also if the path is disputed, as when several bases disagree.
    pub base: Option<Object>,
    /// The object in the source.
    pub source: Option<Object>,
    /// The object in the destination.
    pub destination: Option<Object>,
}

/// The conflicts that a request would fail with, in order of paths.
pub struct MergeConflicts {
    /// `None` at their end, or if a strategy resolves all of them.
    conflicts: Option<ConflictPages>,
    /// Counts `in_tables` until the list ends.
    memory: Arc<MergeMemory>,
    choices: Choices,
    /// The next of them that no choice resolves, if it was read.
    unresolved: Option<Conflict>,
    /// The disputed paths of tables for which no single side was chosen.
    in_tables: VecDeque<Conflict>,
    namespace: Arc<str>,
}

impl MergeConflicts {
    /// Returns the next conflict.
    pub async fn next(&mut self) -> Result<Option<MergeConflict>> {
        if self.unresolved.is_none() {
            self.unresolved = self.next_unresolved().await?;
        }
        let in_table = self.in_tables.front().map(|conflict| &conflict.key);
        let first = self.unresolved.take_if(|next| in_table.is_none_or(|key| next.key <= *key));
        let in_table =
            self.in_tables.pop_front_if(|next| first.as_ref().is_none_or(|first| first.key == next.key));
        let Some(conflict) = first.or(in_table) else { return Ok(None) };
        let object = |record: Option<Record>| {
            record.map(|record| Object::from_record(&record, &self.namespace)).transpose()
        };
        Ok(Some(MergeConflict {
            path: ObjectPath::from_key(&conflict.key)?,
            base: object(conflict.base.filter(|base| !is_disputed(base)))?,
            source: object(conflict.source)?,
            destination: object(conflict.dest)?,
        }))
    }

    async fn next_unresolved(&mut self) -> Result<Option<Conflict>> {
        while let Some(conflicts) = &mut self.conflicts {
            match conflicts.next(&self.memory).await? {
                None => self.conflicts = None,
                Some(conflict) if self.choices.side(&String::from_utf8_lossy(&conflict.key)).is_some() => {}
                unresolved => return Ok(unresolved),
            }
        }
        Ok(None)
    }
}

impl Context {
    /// Lists the conflicts of merging `source` into `destination`.
    #[boxed]
    pub async fn ref_conflicts(
        &self,
        repository: &RepositoryName,
        source: &RefExpression,
        destination: &RefExpression,
    ) -> Result<MergeConflicts> {
        let rules = Rules { strategy: Strategy::Refuse, choices: &Choices::default(), combines: None };
        self.conflicts_of_refs(repository, [destination, source], rules, None).await
    }

    /// Lists the paths for which [`Catalog::merge`](crate::Catalog::merge) would fail with
    /// [`Code::MergeConflict`].
    #[boxed]
    pub async fn merge_conflicts(
        &self,
        repository: &RepositoryName,
        merge: &MergeRequest,
    ) -> Result<MergeConflicts> {
        merge.check()?;
        let destination = RefExpression::parse(merge.destination.as_str())?;
        let refs = [&destination, &merge.source];
        self.conflicts_of_refs(repository, refs, merge.rules()?, Some(&merge.text.metadata)).await
    }

    /// Lists the conflicts of [`Catalog::cherry_pick`](crate::Catalog::cherry_pick).
    #[boxed]
    pub async fn cherry_pick_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
    ) -> Result<MergeConflicts> {
        self.pick_conflicts(repository, pick, Direction::CherryPick).await
    }

    /// Lists the conflicts of [`Catalog::revert`](crate::Catalog::revert).
    #[boxed]
    pub async fn revert_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
    ) -> Result<MergeConflicts> {
        self.pick_conflicts(repository, pick, Direction::Revert).await
    }

    /// `metadata` is that of the merge, if a whole request is asked about.
    async fn conflicts_of_refs(
        &self,
        repository: &RepositoryName,
        refs: [&RefExpression; 2],
        rules: Rules<'_>,
        metadata: Option<&BTreeMap<String, String>>,
    ) -> Result<MergeConflicts> {
        let snapshot = self.stream_snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let mut commits = Vec::new();
        for side in refs {
            commits.push(resolve(self, &snapshot, &repository, side).await?.committed(side)?.commit);
        }
        let mut merger = Merger::new(self.base_builder(&snapshot, &repository).await?, true);
        if let Some(metadata) = metadata {
            merger = merger.with_metadata(metadata);
        }
        let base =
            merger.base(self.shared_fork(&snapshot, &repository, commits[0], commits[1]).await?).await?;
        let destination = self.live_tree(&snapshot, &repository, &commits[0]).await?;
        let source = self.live_tree(&snapshot, &repository, &commits[1]).await?;
        let commits = [base.commit, Some(commits[0]), Some(commits[1])];
        let sides = Sides { base: base.tree, destination, source, commits, pick: None };
        self.conflicts(&merger, sides, &base, rules).await
    }

    async fn pick_conflicts(
        &self,
        repository: &RepositoryName,
        pick: &PickRequest,
        direction: Direction,
    ) -> Result<MergeConflicts> {
        pick.choices.check()?;
        let snapshot = self.stream_snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let branch = load_branch(&snapshot, &repository, &pick.branch).await?;
        let picked = resolve(self, &snapshot, &repository, &pick.commit).await?.committed(&pick.commit)?;
        let destination = self.live_tree(&snapshot, &repository, &branch.head).await?;
        let sides =
            sides(self, &snapshot, &repository, pick, picked.commit, (branch.head, destination), direction)
                .await?;
        let merger = Merger::new(self.base_builder(&snapshot, &repository).await?, true);
        self.conflicts(&merger, sides, &MergeBase::default(), pick.rules()?).await
    }

    async fn conflicts(
        &self,
        merger: &Merger<'_>,
        sides: Sides,
        base: &MergeBase,
        rules @ Rules { strategy, choices, .. }: Rules<'_>,
    ) -> Result<MergeConflicts> {
        let (decisions, Sides { base, destination, source, .. }) = merger.prepare(sides, base, rules).await?;
        let tables = decisions.tables;
        let ranges = merger.bases.scratch.reader();
        let conflicts = (strategy == Strategy::Refuse).then(|| {
            ConflictPages::new(ranges, &self.merge_pool, [base, destination, source], decisions.read_bytes)
        });
        let memory = Arc::clone(&merger.bases.memory);
        memory.release();
        Ok(MergeConflicts {
            conflicts,
            memory,
            choices: tables.outcomes.choices(choices)?,
            unresolved: None,
            in_tables: tables.into_refused_paths().into(),
            namespace: Arc::clone(&merger.bases.repository.storage_namespace),
        })
    }
}

/// The conflicts of a failed merge that its caller may see.
#[derive(Default)]
pub(super) struct ConflictSummary {
    /// The first of them.
    pub(super) paths: Vec<String>,
    count: usize,
}

impl ConflictSummary {
    /// If the merge has stopped after `listed`, the rest is counted from `all`.
    #[boxed]
    pub(super) async fn new(
        listed: Vec<Conflict>,
        all: Conflicts,
        choices: &Choices,
        visible: &PathFilter,
    ) -> Result<Self> {
        let mut summary = Self::default();
        for conflict in &listed {
            summary.add(&String::from_utf8_lossy(&conflict.key), visible);
        }
        let Some(last) = listed.get(LISTED_CONFLICTS - 1) else { return Ok(summary) };
        let mut rest = all.after(&last.key);
        while let Some(conflict) = rest.next().await? {
            let path = String::from_utf8_lossy(&conflict.key);
            if choices.side(&path).is_none() {
                summary.add(&path, visible);
            }
        }
        Ok(summary)
    }

    fn add(&mut self, path: &str, visible: &PathFilter) {
        if visible.contains(path) {
            self.count += 1;
            self.paths.extend((self.count <= LISTED_CONFLICTS).then(|| path.to_owned()));
        }
    }

    pub(super) fn error(&self, branch: &BranchName) -> Error {
        let paths = &self.paths;
        let named: Vec<String> = paths.iter().take(NAMED_CONFLICTS).map(|path| format!("'{path}'")).collect();
        let more = match self.count.saturating_sub(NAMED_CONFLICTS) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let count = match self.count {
            1 => "1 path conflicts".to_owned(),
            count => format!("{count} paths conflict"),
        };
        let message = format!("{count} on branch '{branch}': {}{more}", named.join(", "));
        Error::new(Code::MergeConflict, paths.first().cloned().unwrap_or_default(), message)
    }
}
