//! An ordered cursor over a whole stack. It opens each interval lazily.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{Cursor, RangeStore, Record, TreeCursor, TreeError, TreeId, Wanted};
use bytes::Bytes;

use super::Layers;
use super::overlay::{DeletionAlarm, Overlay, TreePiece};
use super::path_interval::PathInterval;

/// A cursor over all visible entries of a stack.
pub(crate) struct Composed {
    pieces: Arc<[PathInterval]>,
    sources: Sources,
    wanted: Wanted,
    /// The index of the current or next interval.
    at: usize,
    entered: Option<Overlay>,
    /// The start position in that interval once it is opened; `None` for its beginning.
    from: Option<Bytes>,
}

/// The sources from which intervals are read.
struct Sources {
    snapshot: Arc<dyn Snapshot>,
    ranges: Arc<dyn RangeStore>,
    /// Tree cursors that no interval is using, kept for the data that they have cached.
    idle: Vec<(TreeId, TreeCursor)>,
    alarm: Option<DeletionAlarm>,
}

impl Composed {
    /// Creates a cursor over `pieces`, which must be in order.
    pub(crate) fn new(
        snapshot: Arc<dyn Snapshot>,
        ranges: Arc<dyn RangeStore>,
        pieces: impl Into<Arc<[PathInterval]>>,
    ) -> Self {
        let sources = Sources { snapshot, ranges, idle: Vec::new(), alarm: None };
        let wanted = Wanted::default();
        Self { pieces: pieces.into(), sources, wanted, at: 0, entered: None, from: None }
    }

    pub(crate) fn with_alarm(mut self, alarm: Option<DeletionAlarm>) -> Self {
        self.sources.alarm = alarm;
        self
    }

    fn leave(&mut self) {
        if let Some(tree) = self.entered.take().and_then(Overlay::into_tree) {
            self.sources.idle.push(tree.into_cursor());
        }
    }

    /// Returns whether `piece` and all later intervals are outside the requested range.
    fn is_beyond(&self, piece: &PathInterval) -> bool {
        self.wanted.end.as_ref().is_some_and(|end| piece.start() >= *end)
    }
}

impl Sources {
    async fn enter(
        &mut self,
        piece: &PathInterval,
        from: &[u8],
        wanted: &Wanted,
    ) -> Result<Overlay, TreeError> {
        let tree = piece.tree().map(|(tree, shift)| TreePiece::new(tree, self.cursor(tree), shift));
        let mut overlay =
            Overlay::new(Layers::new(&self.snapshot, &self.ranges, piece), tree, self.alarm.clone());
        overlay.expect(wanted);
        overlay.seek(from).await?;
        Ok(overlay)
    }

    fn cursor(&mut self, tree: TreeId) -> TreeCursor {
        match self.idle.iter().position(|(idle, _)| *idle == tree) {
            Some(index) => self.idle.swap_remove(index).1,
            None => TreeCursor::new(Arc::clone(&self.ranges), tree),
        }
    }
}

#[boxed]
impl Cursor for Composed {
    async fn seek(&mut self, key: &[u8]) -> Result<(), TreeError> {
        let at = self.pieces.partition_point(|piece| piece.end().is_some_and(|end| end <= key));
        if at == self.at
            && let Some(entered) = &mut self.entered
        {
            return entered.seek(key).await;
        }
        self.leave();
        (self.at, self.from) = (at, Some(Bytes::copy_from_slice(key)));
        Ok(())
    }

    fn expect(&mut self, wanted: Wanted) {
        if let Some(entered) = &mut self.entered {
            entered.expect(&wanted);
        }
        self.wanted = wanted;
    }

    fn take_ready(&mut self, take: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        if let Some(entered) = &mut self.entered {
            entered.take_ready(take);
        }
    }

    async fn next(&mut self) -> Result<Option<Record>, TreeError> {
        let pieces = Arc::clone(&self.pieces);
        while let Some(piece) = pieces.get(self.at) {
            if self.entered.is_none() {
                if self.is_beyond(piece) {
                    return Ok(None);
                }
                let from = self.from.take().unwrap_or_else(|| piece.start());
                self.entered = Some(self.sources.enter(piece, &from, &self.wanted).await?);
            }
            let entered = self.entered.as_mut().expect("it was entered if it was not");
            if let Some(record) = entered.next().await? {
                return Ok(Some(record));
            }
            self.leave();
            self.at += 1;
        }
        Ok(None)
    }
}
