//! Tables that need erased files. No change of a head may give a branch one.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Cursor, Diff, RangeStore, TreeCursor, TreeId, Wanted};
use braid_types::erasure::Tombstone;
use braid_types::integrity::StorageHistory;
use braid_types::partition::parent_of;
use braid_types::{BranchName, Code, Error, Reason, RepositoryName, Result};
use bytes::Bytes;

use super::table_directories::{DirectoryFormat, tables_around};
use crate::context::Context;
use crate::model::table::{DELTA_LOG, list_possible_logs};
use crate::model::unit::directories_around;
use crate::operation::merge::disputes::erased_data::ErasedRecords;
use crate::ports::table_store::TABLE_ENTRIES;
use crate::record::RepositoryRecord;
use crate::transaction::load::{load_branch, load_metadata, load_repository};
use crate::view::Reads;
use crate::view::commit_files::CommitFiles;

/// After this many removed paths in a row, the rest of them are skipped.
const REMOVALS_BEFORE_SKIP: usize = 8;

/// A table that cannot be read, because it needs an erased file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ErasedNeed {
    /// The path of its entry, or its directory.
    pub table: String,
    /// One such file.
    pub file: String,
    /// Its erasure.
    pub tombstone: Tombstone,
}

impl fmt::Display for ErasedNeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { table, file, tombstone: Tombstone { time, erasure } } = self;
        let table = if table.is_empty() { "/" } else { table };
        write!(f, "table '{table}' needs '{file}', which was erased on {time} (receipt {erasure})")
    }
}

impl ErasedNeed {
    /// Describes it without a path that is hidden.
    pub fn describe(&self, visible: &PathFilter) -> String {
        let is_visible =
            visible.contains(if self.table.starts_with(TABLE_ENTRIES) { &self.table } else { &self.file });
        if is_visible { self.to_string() } else { "a table needs a file that was erased".to_owned() }
    }

    /// Returns the error for a change that would cause it.
    pub fn refusal(&self, branch: &BranchName, visible: &PathFilter) -> Error {
        let message = format!(
            "the change of branch '{branch}' is refused, because after it {}: write the rows that you want with the table's engine instead",
            self.describe(visible)
        );
        Error::new(Code::PreconditionFailed, branch.as_str(), message).with_reason(Reason::Erased)
    }
}

/// Returns the next path after a removed one whose change can matter; `None` if there is none. Up to the tree's next path all
/// changes are removals, and those matter only in a Delta log of which something is left.
#[boxed]
async fn end_of_removals(
    ranges: &Arc<dyn RangeStore>,
    tree: TreeId,
    removed: &Bytes,
) -> Result<Option<Bytes>> {
    let mut cursor = TreeCursor::new(Arc::clone(ranges), tree);
    cursor.expect(Wanted::one_before(None));
    cursor.seek(removed).await?;
    let Some(next) = cursor.next().await? else { return Ok(None) };
    let path = String::from_utf8_lossy(&next.key).into_owned();
    let log = list_possible_logs(&path).map(|table| Bytes::from(table.log)).find(|log| log > removed);
    Ok(Some(log.unwrap_or(next.key)))
}

/// Returns the tables that need an erased file in the second tree, and did not need it in the first. A repository without
/// erased data reads nothing for this, and any other reads what differs, except for large removals.
#[boxed]
pub(crate) async fn find_new_erased_needs(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    ranges: &Arc<dyn RangeStore>,
    [before, after]: [TreeId; 2],
) -> Result<Vec<ErasedNeed>> {
    let erased = ErasedRecords::of(context, repository);
    let Some(store) = context.parts.tables.as_deref().filter(|_| !erased.is_empty()) else {
        return Ok(Vec::new());
    };
    // One erased file of each directory that gets some.
    let (mut tables, mut arrivals) = (BTreeSet::new(), BTreeMap::new());
    let mut diff = Diff::with_relocations(Arc::clone(ranges), context.pool(), before, after);
    let mut removals = 0;
    while let Some(change) = diff.next().await? {
        let path = String::from_utf8_lossy(&change.key);
        let logs =
            directories_around(&path).filter(|directory| path[directory.len()..].starts_with(DELTA_LOG));
        tables.extend(logs.map(str::to_owned));
        let is_entry = path.starts_with(TABLE_ENTRIES) && !path.ends_with('/') && change.right.is_some();
        tables.extend(is_entry.then(|| path.to_string()));
        if let Some(tombstone) = erased.find(change.right.as_ref())
            && erased.find(change.left.as_ref()).is_none()
        {
            arrivals.insert(parent_of(&path).to_owned(), (path.to_string(), tombstone));
        }
        removals = if change.right.is_none() { removals + 1 } else { 0 };
        if removals == REMOVALS_BEFORE_SKIP {
            let Some(end) = end_of_removals(ranges, after, &change.key).await? else { break };
            diff.seek(&end);
            removals = 0;
        }
    }
    let paths: Vec<_> = arrivals.values().map(|(path, _)| path.as_str()).collect();
    let mut needs = Vec::new();
    for (table, format) in tables_around(Box::new(TreeCursor::new(Arc::clone(ranges), after)), &paths).await?
    {
        if format == DirectoryFormat::Delta {
            tables.insert(table);
        } else if let Some((_, (file, tombstone))) = arrivals.range(table.clone()..).next() {
            // Braid does not read this format, so any file in its directory may be needed.
            needs.push(ErasedNeed { table, file: file.clone(), tombstone: *tombstone });
        }
    }
    if tables.is_empty() {
        return Ok(needs);
    }
    let history = StorageHistory::new(repository.created, &load_metadata(reads, repository).await?);
    let trees = [before, after].map(|tree| CommitFiles {
        ranges: Arc::clone(ranges),
        pool: context.pool().clone(),
        tree,
        namespace: Arc::clone(&repository.storage_namespace),
    });
    for table in tables {
        let found = store.new_erased_need(&table, trees.each_ref(), history).await?;
        needs.extend(found.map(|(file, tombstone)| ErasedNeed { table, file, tombstone }));
    }
    Ok(needs)
}

/// Returns the tables that need erased files in the last commit of a branch. What the default branch needs too is reported only
/// for that, so any other branch costs what it has changed.
#[boxed]
pub async fn find_erased_needs(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
) -> Result<Vec<ErasedNeed>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let own = load_branch(&snapshot, &repository, branch).await?.base;
    let known = match *branch == repository.default_branch {
        true => None,
        false => load_branch(&snapshot, &repository, &repository.default_branch).await?.base,
    };
    find_new_erased_needs(context, &snapshot, &repository, &context.ranges(&repository).await?, [known, own])
        .await
}

/// Returns whether a repository may have erased data, without a read if this process knows the repository.
pub fn may_have_erased_data(context: &Context, name: &RepositoryName) -> bool {
    let erased = context.parts.storage.erased_data();
    context
        .known_repository(name)
        .map_or(!erased.is_empty(), |known| erased.concerns(&known.storage_namespace))
}
