//! The entries of a large moved directory, whose ranges are read concurrently.

use std::collections::VecDeque;
use std::sync::Arc;

use async_stream::try_stream;
use braid_stopwatch::Stopwatch;
use braid_tree::{Change, Pool, RangeStore, Ranges, Record, TreeError, TreeId, read_renamed};
use futures::FutureExt;
use futures::future::RemoteHandle;
use tracing::Instrument;

use super::path_interval::LayerInterval;
use super::{Changes, Layers};

/// Limits on the ranges that are read ahead: their number, and the bytes of their records.
const RANGES_AHEAD: usize = 16;
const BYTES_AHEAD: u64 = 32 << 20;

type Read = RemoteHandle<Result<Vec<Record>, TreeError>>;

/// Returns the records of a moved part of a tree as puts, with the changes of the `layers` above it.
pub(super) fn moved_changes(
    store: Arc<dyn RangeStore>,
    pool: Pool,
    (tree, shift): (TreeId, LayerInterval),
    mut layers: Layers,
) -> Changes {
    Box::pin(try_stream! {
        let unread = Ranges::open(&*store, tree, shift.bounds()).await?;
        let mut moved = MovedRanges { store, pool, shift, unread, reads: VecDeque::new() };
        let mut staged = layers.next().await?;
        while let Some(records) = moved.next().await? {
            for record in records {
                let mut is_hidden = false;
                while let Some((key, value)) = staged.take_if(|(key, _)| *key <= record.key) {
                    is_hidden = key == record.key;
                    yield Change { key, value };
                    staged = layers.next().await?;
                }
                if !is_hidden {
                    yield Change::from(record);
                }
            }
        }
        while let Some((key, value)) = staged {
            yield Change { key, value };
            staged = layers.next().await?;
        }
    })
}

struct MovedRanges {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    shift: LayerInterval,
    unread: Ranges,
    /// Each with the size of its range. They are tasks, so that they go on while the fold waits for something else.
    reads: VecDeque<(u64, Read)>,
}

impl MovedRanges {
    /// Returns the records of the next range, under the paths that readers see.
    async fn next(&mut self) -> Result<Option<Vec<Record>>, TreeError> {
        while self.has_room()
            && let Some(range) = self.unread.next(&*self.store).await?
        {
            let (store, pool, size) = (Arc::clone(&self.store), self.pool.clone(), range.size);
            let (bounds, prefixes) = (self.shift.bounds(), self.shift.prefixes());
            let read = async move { read_renamed(&*store, &pool, range, bounds, prefixes).await };
            let (task, read) = Stopwatch::current().scope(read).in_current_span().remote_handle();
            tokio::spawn(task);
            self.reads.push_back((size, read));
        }
        match self.reads.pop_front() {
            Some((_, read)) => read.await.map(Some),
            None => Ok(None),
        }
    }

    fn has_room(&self) -> bool {
        self.reads.len() < RANGES_AHEAD && self.reads.iter().map(|(size, _)| size).sum::<u64>() < BYTES_AHEAD
    }
}
