//! An ordered cursor over one interval of a stack: staged layers on top of a tree.

use std::sync::Arc;

use braid_tree::{Cursor, Record, TreeCursor, TreeError, TreeId, Wanted};
use bytes::Bytes;

use super::Layers;
use super::path_interval::LayerInterval;

/// The records of a tree in an interval, under the paths that readers see.
pub(crate) struct TreePiece {
    pub(crate) tree: TreeId,
    cursor: TreeCursor,
    shift: LayerInterval,
}

/// Tells when a cursor spends most of its time on uncommitted deletions.
#[derive(Clone)]
pub(crate) struct DeletionAlarm {
    /// The number of deletions that a cursor may skip beyond the records that it returns.
    pub(crate) limit: u64,
    pub(crate) raise: Arc<dyn Fn() + Send + Sync>,
}

/// The tree's records with the layers' puts and deletes applied.
pub(crate) struct Overlay {
    layers: Layers,
    /// The tree below the layers, if any.
    tree: Option<TreePiece>,
    /// The tree's next record, read ahead to be compared with the layers'.
    ahead: Option<Record>,
    /// Whether the tree has no further record, until the next seek or hint.
    is_tree_done: bool,
    /// No path from here on is wanted.
    end: Option<Bytes>,
    /// It is raised at most once.
    alarm: Option<DeletionAlarm>,
    /// The deletions that were skipped, less the records that were returned after them.
    skipped: u64,
}

impl TreePiece {
    /// Wraps a tree's cursor so that it reads only the interval `shift`.
    pub(crate) fn new(tree: TreeId, cursor: TreeCursor, shift: LayerInterval) -> Self {
        Self { tree, cursor, shift }
    }

    pub(crate) fn into_cursor(self) -> (TreeId, TreeCursor) {
        (self.tree, self.cursor)
    }

    pub(crate) async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError> {
        self.cursor.seek(&self.shift.down(key)).await
    }

    pub(crate) fn expect(&mut self, wanted: &Wanted) {
        let end = wanted.end.as_ref().map(|end| self.shift.down(end));
        let end = match (end, self.shift.until()) {
            (Some(end), Some(until)) => Some(end.min(until.clone())),
            (end, until) => end.or_else(|| until.cloned()),
        };
        self.cursor.expect(Wanted { end, ..wanted.clone() });
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Record>, TreeError> {
        Ok(self.cursor.next().await?.and_then(|record| self.shifted(record)))
    }

    /// Returns a record under the path that readers see; `None` if it is beyond the interval.
    fn shifted(&self, record: Record) -> Option<Record> {
        let is_inside = self.shift.ends_after(&record.key);
        is_inside.then(|| Record { key: self.shift.up(record.key), value: record.value })
    }

    /// As [`Cursor::take_ready`].
    fn take_ready(&mut self, mut take: impl FnMut(&[u8], &[u8]) -> bool) {
        let (shift, mut moved) = (&self.shift, Vec::new());
        self.cursor
            .take_ready(&mut |key, value| shift.ends_after(key) && take(shift.up_in(key, &mut moved), value));
    }
}

impl Overlay {
    pub(crate) fn new(layers: Layers, tree: Option<TreePiece>, alarm: Option<DeletionAlarm>) -> Self {
        Self { layers, tree, ahead: None, is_tree_done: false, end: None, alarm, skipped: 0 }
    }

    pub(crate) fn into_tree(self) -> Option<TreePiece> {
        self.tree
    }

    pub(crate) async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError> {
        self.layers.seek(key);
        (self.ahead, self.is_tree_done) = (None, false);
        match &mut self.tree {
            Some(tree) => tree.seek(key).await,
            None => Ok(()),
        }
    }

    pub(crate) fn expect(&mut self, wanted: &Wanted) {
        self.is_tree_done = false;
        self.end.clone_from(&wanted.end);
        if let Some(tree) = &mut self.tree {
            tree.expect(wanted);
        }
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Record>, TreeError> {
        self.skipped = self.skipped.saturating_sub(1);
        loop {
            let staged = self.layers.peek().await?;
            let tree = self.tree_peek().await?;
            let Some(path) = staged else {
                return Ok(self.ahead.take());
            };
            if tree.as_ref().is_some_and(|tree| *tree < path) {
                return Ok(self.ahead.take());
            }
            if tree.is_some_and(|tree| tree == path) {
                self.ahead = None;
            }
            match self.layers.next().await? {
                Some((key, Some(value))) => return Ok(Some(Record { key, value })),
                // Any number of deleted paths may follow.
                Some((key, None)) if self.end.as_ref().is_some_and(|end| key >= *end) => return Ok(None),
                _ => self.count_deletion(),
            }
        }
    }

    fn count_deletion(&mut self) {
        self.skipped += 1;
        if let Some(alarm) = self.alarm.take_if(|alarm| self.skipped >= alarm.limit) {
            (alarm.raise)();
        }
    }

    /// As [`Cursor::take_ready`], for the tree's records that are known to come before all staged ones.
    pub(crate) fn take_ready(&mut self, take: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        let (None, Some(tree), false) = (&self.ahead, &mut self.tree, self.is_tree_done) else { return };
        tree.take_ready(|path, value| self.layers.are_known_after(path) && take(path, value));
    }

    async fn tree_peek(&mut self) -> Result<Option<Bytes>, TreeError> {
        if let (None, Some(tree), false) = (&self.ahead, &mut self.tree, self.is_tree_done) {
            self.ahead = tree.next().await?;
            self.is_tree_done = self.ahead.is_none();
        }
        Ok(self.ahead.as_ref().map(|record| record.key.clone()))
    }
}
