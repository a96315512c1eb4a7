//! Views of branches and commits: layers composed over a tree.

mod changes;
pub(crate) mod commit_files;
mod composed;
mod directories;
mod fold_cost;
mod fold_plan;
mod layers;
pub(crate) mod lookup;
mod moved;
mod overlay;
mod path_interval;
pub(crate) mod reads;
pub(crate) mod sealed_rows;
pub(crate) mod snapshot_overlay;
mod stack;
mod usage;

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Cursor, RangeStore, Record, TreeCursor, TreeId};
use braid_types::{Entry, ObjectPath, Result};
use bytes::Bytes;

use crate::record::{BranchRecord, staged};
pub(crate) use changes::{Changes, staged_changes};
pub(crate) use composed::Composed;
pub(crate) use directories::{add_directories, first_under};
pub(crate) use fold_plan::FoldPlan;
pub(crate) use layers::{FIRST_PAGE, Layers, Staged};
pub(crate) use lookup::look_up_value;
pub(crate) use overlay::DeletionAlarm;
pub(crate) use path_interval::{LayerInterval, PathInterval};
pub(crate) use reads::{Reads, impl_reads, scan_all, scan_rows};
pub(crate) use stack::{Stack, Trace};

/// An object as a reader sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// Its path.
    pub path: ObjectPath,
    /// Its entry.
    pub entry: Entry,
    /// The storage namespace against which a relative address is resolved. It comes from the same snapshot as
    /// the object: a repository of the same name may have another namespace a moment later.
    pub namespace: Arc<str>,
}

impl Object {
    /// Decodes the object in `record`, for a repository with this storage namespace.
    pub(crate) fn from_record(record: &Record, namespace: &Arc<str>) -> Result<Self> {
        let path = ObjectPath::from_key(&record.key);
        Ok(Self { path, entry: record.entry()?, namespace: Arc::clone(namespace) })
    }
}

/// One state of a branch or a commit. Cheap to clone.
#[derive(Clone)]
pub struct View {
    /// The layers and the tree.
    pub stack: Stack,
    /// The store of the trees' ranges.
    pub ranges: Arc<dyn RangeStore>,
    /// Raised by its cursors.
    alarm: Option<DeletionAlarm>,
}

impl View {
    /// Creates a view of any stack.
    pub(crate) fn new(stack: Stack, ranges: Arc<dyn RangeStore>) -> Self {
        Self { stack, ranges, alarm: None }
    }

    /// Returns the same view, whose cursors raise an alarm if deletions slow them down.
    pub(crate) fn with_alarm(self, alarm: DeletionAlarm) -> Self {
        Self { alarm: Some(alarm), ..self }
    }

    /// Creates a view of a branch with its uncommitted changes.
    pub fn staged(branch: &BranchRecord, ranges: Arc<dyn RangeStore>) -> Self {
        Self::new(Stack::staged(branch), ranges)
    }

    /// Creates a view of a branch with only its sealed, immutable layers.
    pub(crate) fn sealed(branch: &BranchRecord, ranges: Arc<dyn RangeStore>) -> Self {
        Self::new(Stack::sealed(branch), ranges)
    }

    /// Creates a view of a committed tree.
    pub fn committed(tree: TreeId, ranges: Arc<dyn RangeStore>) -> Self {
        Self::new(Stack::committed(tree), ranges)
    }

    /// Returns the keys of the staged entries that may determine the value of `path`.
    pub(crate) fn staged_keys(&self, path: &[u8]) -> Vec<Bytes> {
        self.stack.trace(path).staged.iter().map(|(token, path)| staged::key(token, path)).collect()
    }

    /// Looks up `path`. Costs one read of the key-value store if there are layers, and at most one range of each tree.
    pub async fn get(&self, reads: &dyn Reads, path: &[u8]) -> Result<Option<Record>> {
        Ok(self.find(reads, path).await?.0)
    }

    /// Like [`get`](Self::get), and returns whether a staged row had the answer.
    pub(crate) async fn find(&self, reads: &dyn Reads, path: &[u8]) -> Result<(Option<Record>, bool)> {
        let trace = self.stack.trace(path);
        let record = |value| Record { key: path.to_vec().into(), value };
        if !trace.staged.is_empty() {
            let keys: Vec<_> = trace.staged.iter().map(|(token, path)| staged::key(token, path)).collect();
            if let Some(newest) = reads.get_many(&keys).await?.into_iter().flatten().next() {
                return Ok((staged::decode(&newest)?.map(record), true));
            }
        }
        Ok((look_up_value(&*self.ranges, path, &trace.below_staged(path)).await?.map(record), false))
    }

    /// Returns a cursor over all visible entries, in path order.
    pub fn cursor(&self, snapshot: &Arc<dyn Snapshot>) -> Box<dyn Cursor> {
        self.cursor_under(snapshot, &[])
    }

    /// Like [`cursor`](Self::cursor), but may leave out the entries that are not under `prefix`. It reads no staged rows of
    /// those, and so does not wait for their writers.
    pub fn cursor_under(&self, snapshot: &Arc<dyn Snapshot>, prefix: &[u8]) -> Box<dyn Cursor> {
        if self.stack.is_plain_tree() {
            return Box::new(TreeCursor::new(Arc::clone(&self.ranges), self.stack.base));
        }
        let pieces = self.stack.pieces_under(prefix);
        Box::new(
            Composed::new(Arc::clone(snapshot), Arc::clone(&self.ranges), pieces)
                .with_alarm(self.alarm.clone()),
        )
    }
}

#[cfg(test)]
mod tests;
