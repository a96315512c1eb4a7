//! Reading blocks, with one request for many that are next to each other.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use braid_files::{FileStore, Part};
use braid_types::Result;
use bytes::Bytes;
use prost::Message;

/// The size of a read, unless a block crosses its end.
const WINDOW_BYTES: u64 = 256 << 10;

/// Bytes of a file, which have not been verified.
struct Window {
    name: String,
    start: u64,
    bytes: Bytes,
}

impl Window {
    fn get(&self, part: &Part) -> Option<&[u8]> {
        let start = part.start.checked_sub(self.start).filter(|_| part.name == self.name)?;
        self.bytes.get(start as usize..(part.end - self.start) as usize)
    }
}

pub(super) struct BlockReader {
    store: Arc<dyn FileStore>,
    /// For a scan, the offsets that are worth reading. Lookups read ahead only while they follow each other.
    scanned: Option<Range<u64>>,
    /// The last two reads, so that an index block does not displace the rows.
    windows: VecDeque<Window>,
}

impl BlockReader {
    pub(super) fn new(store: &Arc<dyn FileStore>, scanned: Option<Range<u64>>) -> Self {
        Self { store: Arc::clone(store), scanned, windows: VecDeque::new() }
    }

    pub(super) async fn read<M: Message + Default>(&mut self, part: &Part) -> Result<M> {
        if self.cached(part).is_none() {
            let span = self.span_around(part);
            self.windows.truncate(1);
            let bytes = self.store.read(&part.name, span.clone()).await?;
            self.windows.push_front(Window { name: part.name.clone(), start: span.start, bytes });
        }
        if let Some(Ok(block)) = self.cached(part).map(|bytes| part.message_in(bytes)) {
            return Ok(block);
        }
        // The damage may have happened on the way.
        part.message(&*self.store).await
    }

    fn cached(&self, part: &Part) -> Option<&[u8]> {
        self.windows.iter().find_map(|window| window.get(part))
    }

    fn span_around(&self, part: &Part) -> Range<u64> {
        if let Some(scanned) = &self.scanned {
            let start = part.start / WINDOW_BYTES * WINDOW_BYTES;
            return start.max(scanned.start)..part.end.next_multiple_of(WINDOW_BYTES).min(scanned.end);
        }
        let leads_here = |window: &&Window| {
            let span = window.start..=window.start + window.bytes.len() as u64;
            window.name == part.name && span.contains(&part.start)
        };
        let ahead = self.windows.iter().find(leads_here).map_or(0, |window| 2 * window.bytes.len() as u64);
        part.start..part.end + ahead.min(WINDOW_BYTES)
    }
}
