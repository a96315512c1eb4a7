//! The conflicts of a merge: as a list, and as the error with which it fails.

mod pages;

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Conflict, Conflicts, LISTED_CONFLICTS, Record, Strategy};
use braid_types::{BranchName, Code, Error, ObjectPath, Result};

use self::pages::ConflictPages;
use super::sides::{Landing, Rules, Sides};
use super::{Decisions, Merger};
use crate::context::merge_memory::MergeMemory;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{MergeBase, is_disputed};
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

impl Merger<'_> {
    /// Lists the paths for which [`merge`](Self::merge) would fail.
    pub(crate) async fn conflicts(
        &self,
        sides: Sides,
        base: &MergeBase,
        rules @ Rules { strategy, choices, .. }: Rules<'_>,
    ) -> Result<MergeConflicts> {
        let (decisions, Sides { base, destination, source, .. }) =
            self.decide(sides, base, rules, false).await?;
        let tables = decisions.tables;
        let (ranges, pool) = (self.bases.scratch.reader(), &self.bases.context.merge_pool);
        let conflicts = (strategy == Strategy::Refuse)
            .then(|| ConflictPages::new(ranges, pool, [base, destination, source], decisions.read_bytes));
        let memory = Arc::clone(&self.bases.memory);
        memory.release();
        Ok(MergeConflicts {
            conflicts,
            memory,
            choices: tables.outcomes.choices(choices)?,
            unresolved: None,
            in_tables: tables.into_refused_paths().into(),
            namespace: Arc::clone(&self.bases.repository.storage_namespace),
        })
    }

    /// Fails if a table has no side. The error names it only if the caller may see it.
    pub(super) fn refuse_undecided_tables(&self, decisions: &Decisions, landing: Landing<'_>) -> Result<()> {
        let Err(error) = decisions.tables.check(landing.branch) else { return Ok(()) };
        let (table, visible) = (error.subject(), self.visible(landing));
        let is_visible = match table {
            "/" => true,
            directory if directory.ends_with('/') => visible.shows_directory(directory),
            entry => visible.contains(entry),
        };
        Err(match is_visible {
            true => decisions.tables.outcomes.explain(&error, |named| named == table),
            false => hidden_conflict(landing.branch),
        })
    }

    /// Counts the conflicts of a merge that has stopped after `listed`.
    pub(super) async fn summarize(
        &self,
        listed: Vec<Conflict>,
        Sides { base, destination, source, .. }: Sides,
        choices: &Choices,
        landing: Landing<'_>,
    ) -> Result<ConflictSummary> {
        let (ranges, pool) = (self.bases.scratch.reader(), &self.bases.context.merge_pool);
        let all = Conflicts::new(ranges, pool, base, destination, source);
        ConflictSummary::new(listed, all, choices, &self.visible(landing)).await
    }

    /// Returns the error that names the conflicts, with the reasons of disputed paths and of tables.
    pub(super) fn conflict_error(
        &self,
        summary: &ConflictSummary,
        decisions: &Decisions,
        base: &MergeBase,
        landing: Landing<'_>,
    ) -> Error {
        let paths = &summary.paths;
        if paths.is_empty() {
            return hidden_conflict(landing.branch);
        }
        let is_named = |table: &str| {
            paths
                .iter()
                .any(|path| path == table || table == "/" || table.ends_with('/') && path.starts_with(table))
        };
        let error =
            decisions.explain(&summary.error(landing.branch), paths, &base.disputed, &self.visible(landing));
        decisions.tables.outcomes.explain(&error, is_named)
    }

    /// Returns the paths that errors may name.
    fn visible(&self, Landing { branch, guard }: Landing<'_>) -> PathFilter {
        guard.map_or(PathFilter::ALL, |guard| guard.limits(&self.bases.repository.name, branch).visible)
    }
}

/// Returns the error for conflicts that cannot be named.
fn hidden_conflict(branch: &BranchName) -> Error {
    Error::new(
        Code::MergeConflict,
        "",
        format!("paths conflict on branch '{branch}' that the user may not list"),
    )
}

/// The conflicts of a failed merge that its caller may see.
#[derive(Default)]
pub(super) struct ConflictSummary {
    /// The first of them.
    paths: Vec<String>,
    count: usize,
}

impl ConflictSummary {
    /// If the merge has stopped after `listed`, the rest is counted from `all`.
    #[boxed]
    async fn new(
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

    fn error(&self, branch: &BranchName) -> Error {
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
