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
        Self::of_size(FULL_BYTES, first, events.into_iter().map(StoredEvent::from))
    }

    pub(crate) fn of_size(full: usize, first: u64, rows: impl Iterator<Item = StoredEvent>) -> Vec<Self> {
        let (mut batches, mut bytes) = (Vec::<Self>::new(), 0);
        for (first, row) in (first..).zip(rows) {
            let size = row.encoded_len();
            match batches.last_mut() {
                Some(batch) if bytes < full => batch.rows.push(row),
                _ => {
                    batches.push(Self { first, rows: vec![row] });
                    bytes = 0;
                }
            }
            bytes += size;
        }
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

    /// Appends the batch that follows this one.
    pub fn append(&mut self, next: Self) {
        assert_eq!(self.end(), next.first, "a feed has no gaps");
        self.rows.extend(next.rows);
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
