//! Batches of consecutive events.

use braid_types::{Event, Result, Time};
use prost::Message;

use crate::stored_event::StoredEvent;

/// Size at which a batch accepts no more events.
const FULL_BYTES: usize = 256 << 10;

/// Consecutive events of a feed.
#[derive(Clone, PartialEq, Message)]
pub struct Batch {
    /// The offset of the first event.
    #[prost(uint64, tag = "1")]
    pub first: u64,
    #[prost(message, repeated, tag = "2")]
    pub(crate) rows: Vec<StoredEvent>,
}

impl Batch {
    /// Numbers events starting at `first`, and splits them into batches that each fit one value of the
    /// key-value store.
    pub fn split(first: u64, events: Vec<Event>) -> Vec<Self> {
        let mut batcher = Batcher::new(FULL_BYTES, first);
        let mut batches: Vec<_> = events.into_iter().filter_map(|event| batcher.push(event.into())).collect();
        batches.extend(batcher.finish());
        batches
    }

    /// Returns the offset after the last event.
    pub fn end(&self) -> u64 {
        self.first + self.rows.len() as u64
    }

    /// Returns the time of the newest event.
    pub fn time(&self) -> Time {
        self.rows.iter().map(StoredEvent::time).max().unwrap_or_default()
    }

    /// Decodes the events from an offset on.
    pub fn events_from(self, offset: u64) -> Result<Vec<Event>> {
        self.rows
            .into_iter()
            .skip(offset.saturating_sub(self.first) as usize)
            .map(StoredEvent::into_event)
            .collect()
    }
}

/// Collects consecutive events into batches of a given size.
pub(crate) struct Batcher {
    /// Size in bytes at which a batch accepts no more events.
    full: usize,
    open: Batch,
    bytes: usize,
}

impl Batcher {
    pub(crate) fn new(full: usize, first: u64) -> Self {
        Self { full, open: Batch { first, rows: Vec::new() }, bytes: 0 }
    }

    /// Returns the offset of the next event.
    pub(crate) fn end(&self) -> u64 {
        self.open.end()
    }

    /// Adds an event. If that begins a new batch, returns the full one.
    pub(crate) fn push(&mut self, row: StoredEvent) -> Option<Batch> {
        let next = Self::new(self.full, self.end());
        let full = (self.bytes >= self.full).then(|| std::mem::replace(self, next).open);
        self.bytes += row.encoded_len();
        self.open.rows.push(row);
        full
    }

    /// Returns the last batch, unless there was no event.
    pub(crate) fn finish(self) -> Option<Batch> {
        Some(self.open).filter(|open| !open.rows.is_empty())
    }
}
