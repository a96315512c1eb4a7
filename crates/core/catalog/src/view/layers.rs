//! Cursors over the staged layers and the deltas of an interval. For each path, the newest layer wins.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_kv::{ScanOptions, Snapshot};
use braid_tree::{Cursor, RangeStore, TreeCursor, Value, Wanted, key_after};
use braid_types::{Result, StagingToken};
use bytes::Bytes;
use futures::future::try_join_all;

use super::path_interval::{LayerInterval, PathInterval};
use crate::record::staged;

/// Size of the first page of staged entries. It is small, for listings that end early.
pub(crate) const FIRST_PAGE: usize = 64;
const LARGEST_PAGE: usize = 4096;

/// A path's entry in one layer: the value that was put, or `None` for a delete.
pub(crate) type Staged = (Bytes, Option<Value>);

/// The staged entries of one layer in an interval, in path order. Paths are as readers see them, except in
/// reads of the store.
struct LayerCursor {
    source: Source,
    shift: LayerInterval,
    buffered: VecDeque<Staged>,
    /// The path at which reading last began. Nothing before it was read.
    begun: Bytes,
    /// The greatest path that was returned or skipped since the last page began.
    passed: Option<Bytes>,
    /// The start of the next page; `None` when the layer has been read to its end.
    next_page: Option<Bytes>,
    page: usize,
}

/// Where a layer's entries are stored.
enum Source {
    Rows(Arc<dyn Snapshot>, StagingToken),
    Delta(Box<TreeCursor>),
}

impl Source {
    /// Reads the first `most` entries in `from..until`.
    async fn read(&mut self, from: &[u8], until: Option<&Bytes>, most: usize) -> Result<Vec<Staged>> {
        let mut page = Vec::new();
        match self {
            _ if until.is_some_and(|until| &until[..] <= from) => {}
            Self::Rows(snapshot, token) => {
                let range = staged::range_between(token, from, until.map(|until| &until[..]));
                for (key, value) in snapshot.scan(&range, ScanOptions::first(most)).await? {
                    page.push((staged::parse_key(token, &key)?, staged::decode(&value)?));
                }
            }
            Self::Delta(cursor) => {
                cursor.expect(Wanted { end: until.cloned(), first: most as u64, ..Wanted::default() });
                cursor.seek(from).await?;
                while page.len() < most
                    && let Some(record) = cursor.next().await?
                    && until.is_none_or(|until| record.key < until)
                {
                    page.push((record.key, record.value.unless_tombstone()));
                }
            }
        }
        Ok(page)
    }
}

impl LayerCursor {
    fn new(source: Source, shift: LayerInterval) -> Self {
        let start = Some(Bytes::new());
        let buffered = VecDeque::new();
        Self {
            source,
            shift,
            buffered,
            begun: Bytes::new(),
            passed: None,
            next_page: start,
            page: FIRST_PAGE,
        }
    }

    /// Moves to the first entry at or after `path`, forwards or backwards.
    fn seek(&mut self, path: &[u8]) {
        if path < &self.begun[..] || self.passed.as_ref().is_some_and(|passed| &passed[..] >= path) {
            return self.restart(path);
        }
        while self.buffered.front().is_some_and(|(found, _)| &found[..] < path) {
            self.take();
        }
        if self.buffered.is_empty() && self.next_page.as_ref().is_some_and(|next| &next[..] < path) {
            self.restart(path);
        }
    }

    fn restart(&mut self, path: &[u8]) {
        self.buffered.clear();
        self.passed = None;
        self.begun = Bytes::copy_from_slice(path);
        self.next_page = Some(self.begun.clone());
        self.page = FIRST_PAGE;
    }

    fn take(&mut self) -> Option<Staged> {
        let staged = self.buffered.pop_front()?;
        self.passed = Some(staged.0.clone());
        Some(staged)
    }

    fn needs_page(&self) -> bool {
        self.buffered.is_empty() && self.next_page.is_some()
    }

    async fn read_page(&mut self) -> Result<()> {
        let Some(start) = self.next_page.take() else {
            return Ok(());
        };
        let page = self.source.read(&self.shift.down(&start), self.shift.until(), self.page).await?;
        let full = page.len() == self.page;
        self.buffered.extend(page.into_iter().map(|(path, value)| (self.shift.up(path), value)));
        if full {
            self.next_page = self.buffered.back().map(|(path, _)| key_after(path));
        }
        self.page = (self.page * 4).min(LARGEST_PAGE);
        Ok(())
    }
}

/// A merged cursor over several layers, which yields the newest entry for each path in an interval.
pub(crate) struct Layers {
    /// The newest first.
    cursors: Vec<LayerCursor>,
}

impl Layers {
    /// Creates a cursor over the staged layers and the deltas of an interval.
    pub(crate) fn new(
        snapshot: &Arc<dyn Snapshot>,
        ranges: &Arc<dyn RangeStore>,
        piece: &PathInterval,
    ) -> Self {
        let rows = piece
            .staged()
            .map(|(token, shift)| LayerCursor::new(Source::Rows(Arc::clone(snapshot), token), shift));
        let deltas = piece.deltas().map(|(tree, shift)| {
            LayerCursor::new(Source::Delta(Box::new(TreeCursor::new(Arc::clone(ranges), Some(tree)))), shift)
        });
        Self { cursors: rows.chain(deltas).collect() }
    }

    /// Moves to the first path at or after `path`.
    pub(crate) fn seek(&mut self, path: &[u8]) {
        for cursor in &mut self.cursors {
            cursor.seek(path);
        }
    }

    /// Returns whether all remaining entries come after `path`, as far as that is known without a read.
    pub(crate) fn are_known_after(&self, path: &[u8]) -> bool {
        self.cursors.iter().all(|cursor| match cursor.buffered.front() {
            Some((next, _)) => path < &next[..],
            None => cursor.next_page.is_none(),
        })
    }

    /// Returns the path that [`Layers::next`] will return.
    pub(crate) async fn peek(&mut self) -> Result<Option<Bytes>> {
        let reads: Vec<_> = self
            .cursors
            .iter_mut()
            .filter(|cursor| cursor.needs_page())
            .map(LayerCursor::read_page)
            .collect();
        try_join_all(reads).await?;
        Ok(self
            .cursors
            .iter()
            .filter_map(|cursor| cursor.buffered.front())
            .map(|(path, _)| path)
            .min()
            .cloned())
    }

    /// Returns the next path with its newest entry.
    pub(crate) async fn next(&mut self) -> Result<Option<Staged>> {
        let Some(path) = self.peek().await? else {
            return Ok(None);
        };
        let mut newest = None;
        for cursor in &mut self.cursors {
            if cursor.buffered.front().is_some_and(|(found, _)| *found == path) {
                let staged = cursor.take();
                newest = newest.or(staged);
            }
        }
        Ok(newest)
    }
}
