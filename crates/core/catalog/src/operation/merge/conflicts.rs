//! The conflicts of a merge: as a list, and as the error with which it fails.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_resources::shares::Tenant;
use braid_stopwatch::Stopwatch;
use braid_tree::{Conflict, Conflicts, LISTED_CONFLICTS, Pool, RangeStore, Record, Strategy};
use braid_types::{BranchName, Code, Error, ObjectPath, Result, RowConflicts};
use bytes::Bytes;
use tokio::task::JoinSet;
use tracing::Instrument;

use super::rows::{EXPLAINED_FILES, RowDecisions};
use super::sides::{Landing, MergeRules, Sides};
use super::{Decisions, Merger};
use crate::context::merge_memory::MergeMemory;
use crate::model::choices::Choices;
use crate::operation::history::merge_base::{MergeBase, is_disputed};
use crate::ports::table_merge::Trees;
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
    /// Set for a file of rows that both sides have.
    pub rows: Option<RowConflicts>,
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
    /// The disputed paths of tables for which no single side was chosen, and the files whose rows were to be merged.
    in_tables: VecDeque<Conflict>,
    rows: RowDecisions,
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
            path: ObjectPath::from_key(&conflict.key),
            rows: self.rows.describe(&conflict),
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
        rules @ MergeRules { strategy, choices, .. }: MergeRules<'_>,
    ) -> Result<MergeConflicts> {
        let (mut decisions, trees) = self.decide(sides, base, rules, false).await?;
        let mut rows = self.merge_rows(&mut decisions, trees, base, rules, None).await?;
        let Decisions { tables, found, .. } = decisions;
        let pages =
            || ConflictPages::new(self.ranges(), &self.bases.context.merge_pool, trees, found.read_bytes);
        let conflicts = (strategy == Strategy::Refuse).then(pages);
        let memory = Arc::clone(&self.bases.memory);
        memory.release();
        let choices = tables.outcomes.choices(choices)?;
        let mut in_tables = tables.into_refused_paths();
        in_tables.append(&mut rows.blocking);
        in_tables.sort_by(|left, right| left.key.cmp(&right.key));
        Ok(MergeConflicts {
            conflicts,
            memory,
            choices,
            unresolved: None,
            in_tables: in_tables.into(),
            rows,
            namespace: Arc::clone(&self.bases.repository.storage_namespace),
        })
    }

    /// Counts the conflicts of a merge that has stopped after `listed`.
    #[boxed]
    pub(super) async fn summarize(
        &self,
        listed: Vec<Conflict>,
        trees: Trees,
        choices: &Choices,
        rows: &RowDecisions,
        landing: Landing<'_>,
    ) -> Result<ConflictSummary> {
        let visible = landing.visible();
        let mut summary = ConflictSummary::new(&listed, rows, &visible);
        let Some(last) = listed.get(LISTED_CONFLICTS - 1) else { return Ok(summary) };
        let mut rest = self.conflicts_of(trees).after(&last.key);
        while let Some(conflict) = rest.next().await? {
            let path = String::from_utf8_lossy(&conflict.key);
            if choices.side(&path).is_none() {
                summary.add(&path, &visible);
            }
        }
        Ok(summary)
    }
}

/// Returns the error for conflicts that cannot be named.
pub(super) fn hidden_conflict(branch: &BranchName) -> Error {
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
    /// Why the first files of rows among them were not merged.
    about_rows: Vec<String>,
}

impl ConflictSummary {
    fn new(conflicts: &[Conflict], rows: &RowDecisions, visible: &PathFilter) -> Self {
        let mut summary = Self::default();
        for conflict in conflicts {
            summary.add(&String::from_utf8_lossy(&conflict.key), visible);
        }
        let named =
            conflicts.iter().filter(|conflict| visible.contains(&String::from_utf8_lossy(&conflict.key)));
        let explained = named.take(NAMED_CONFLICTS).filter_map(|conflict| rows.explain(conflict));
        summary.about_rows.extend(explained.take(EXPLAINED_FILES));
        summary
    }

    /// Returns the files that fail a merge with a strategy, because their rows are not merged.
    pub(super) fn of_blocking_files(rows: &RowDecisions, landing: Landing<'_>) -> Self {
        let mut summary = Self::new(&rows.blocking, rows, &landing.visible());
        let way_out = "in a merge with keys, a strategy never takes a file of rows whole: choose a side with `--take`, \
                       or merge with `--tables refuse` and without keys";
        summary.about_rows.push(way_out.to_owned());
        summary
    }

    fn add(&mut self, path: &str, visible: &PathFilter) {
        if visible.contains(path) {
            self.count += 1;
            self.paths.extend((self.count <= LISTED_CONFLICTS).then(|| path.to_owned()));
        }
    }

    /// Returns the error that names the conflicts, with the reasons of disputed paths and of tables.
    pub(super) fn error(&self, decisions: &Decisions, base: &MergeBase, landing: Landing<'_>) -> Error {
        let (paths, branch) = (&self.paths, landing.branch);
        let Some(first) = paths.first() else { return hidden_conflict(branch) };
        let named: Vec<String> = paths.iter().take(NAMED_CONFLICTS).map(|path| format!("'{path}'")).collect();
        let more = match self.count.saturating_sub(NAMED_CONFLICTS) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let count = match self.count {
            1 => "1 path conflicts".to_owned(),
            count => format!("{count} paths conflict"),
        };
        let mut clauses = decisions.reasons(paths.iter(), &base.disputed, &landing.visible());
        clauses.insert(0, format!("{count} on branch '{branch}': {}{more}", named.join(", ")));
        clauses.extend_from_slice(&self.about_rows);
        let is_named = |table: &str| {
            paths
                .iter()
                .any(|path| path == table || table == "/" || table.ends_with('/') && path.starts_with(table))
        };
        decisions
            .tables
            .outcomes
            .explain(&Error::new(Code::MergeConflict, first, clauses.join("; ")), is_named)
    }
}

// Conflicts for a reader that may pause. They are found a page at a time, so that it holds no working memory in between.

/// Size at which a page ends.
const PAGE_BYTES: usize = 3 << 20;

struct ConflictPages {
    ranges: Arc<dyn RangeStore>,
    pool: Pool,
    trees: Trees,
    /// The size of the records that all pages read.
    read_bytes: u64,
    page: VecDeque<Conflict>,
    /// The last path of the last page.
    after: Option<Bytes>,
    has_more: bool,
    tenant: Tenant,
}

impl ConflictPages {
    fn new(ranges: Arc<dyn RangeStore>, pool: &Pool, trees: Trees, read_bytes: u64) -> Self {
        Self {
            ranges,
            pool: pool.clone(),
            trees,
            read_bytes,
            page: VecDeque::new(),
            after: None,
            has_more: true,
            tenant: Tenant::current(),
        }
    }

    async fn next(&mut self, memory: &Arc<MergeMemory>) -> Result<Option<Conflict>> {
        if self.page.is_empty() && self.has_more {
            self.tenant.scope(self.turn_page(memory)).await?;
        }
        Ok(self.page.pop_front())
    }

    #[boxed]
    async fn turn_page(&mut self, memory: &Arc<MergeMemory>) -> Result<()> {
        let Trees { base, destination, source } = self.trees;
        let mut conflicts = Conflicts::new(Arc::clone(&self.ranges), &self.pool, base, destination, source);
        if let Some(after) = &self.after {
            conflicts = conflicts.after(after);
        }
        // A task of its own finishes the page even if the reader stops polling.
        let mut task = JoinSet::new();
        let read = self.tenant.scope(read_page(conflicts, Arc::clone(memory), self.read_bytes));
        task.spawn(Stopwatch::current().scope(read).in_current_span());
        self.page = task.join_all().await.remove(0)?;
        let bytes = self.page.iter().map(Conflict::memory_bytes).sum();
        // Later pages take the place of the first.
        if self.after.is_none() {
            memory.keep(1, bytes)?;
        }
        self.after = self.page.back().map(|last| last.key.clone());
        self.has_more = bytes >= PAGE_BYTES;
        Ok(())
    }
}

async fn read_page(
    mut conflicts: Conflicts,
    memory: Arc<MergeMemory>,
    read_bytes: u64,
) -> Result<VecDeque<Conflict>> {
    memory.admit(0, read_bytes).await?;
    let mut page = VecDeque::new();
    let mut bytes = 0;
    while bytes < PAGE_BYTES
        && let Some(conflict) = conflicts.next().await.inspect_err(|_| memory.release())?
    {
        bytes += conflict.memory_bytes();
        page.push_back(conflict);
    }
    memory.release();
    Ok(page)
}
