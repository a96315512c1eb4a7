//! A set of rows about objects that may exceed the memory. It is read shard by shard, so that the rows of one object come together.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::mem::take;

use braid_files::Part;
use braid_types::Result;
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message;

use crate::ledger::Ledger;
use crate::tree_reader::READ_AHEAD;

/// A row that sorts by its digest first.
pub(crate) trait DigestRow: Message + Debug + Default + Ord + 'static {
    /// Returns the hash that identifies its object.
    fn digest(&self) -> u64;
}

#[derive(Message)]
struct SpilledRows<R: DigestRow> {
    #[prost(message, repeated, tag = "1")]
    rows: Vec<R>,
}

/// What exceeds the ledger's buffer is spilled to new files of it.
pub(crate) struct ShardedRows<'a, R> {
    ledger: &'a Ledger,
    buffer: BTreeMap<u8, Vec<R>>,
    buffered_rows: usize,
    spilled: BTreeMap<u8, Vec<Part>>,
}

impl<'a, R: DigestRow> ShardedRows<'a, R> {
    pub(crate) fn new(ledger: &'a Ledger) -> Self {
        Self { ledger, buffer: BTreeMap::new(), buffered_rows: 0, spilled: BTreeMap::new() }
    }

    pub(crate) async fn add(&mut self, rows: Vec<R>) -> Result<()> {
        self.buffered_rows += rows.len();
        for row in rows {
            self.buffer.entry(row.digest() as u8).or_default().push(row);
        }
        let most_rows = self.ledger.files.buffer_rows;
        if self.buffered_rows < most_rows {
            return Ok(());
        }
        // The versions of a range have mostly the same objects.
        self.buffer.values_mut().for_each(sort_distinct);
        self.buffered_rows = self.buffer.values().map(Vec::len).sum();
        if 2 * self.buffered_rows < most_rows {
            return Ok(());
        }
        let mut file = self.ledger.new_file();
        for (shard, rows) in take(&mut self.buffer) {
            self.spilled.entry(shard).or_default().push(file.add(&SpilledRows { rows }));
        }
        self.buffered_rows = 0;
        file.finish(&*self.ledger.files.store).await
    }

    /// Returns all rows, unless some were spilled.
    pub(crate) fn list_if_in_memory(&self) -> Option<impl Iterator<Item = &R>> {
        self.spilled.is_empty().then(|| self.buffer.values().flatten())
    }

    /// Removes the rows of a shard, and returns them in order.
    pub(crate) async fn take_shard(&mut self, shard: u8) -> Result<Vec<R>> {
        let mut rows = self.buffer.remove(&shard).unwrap_or_default();
        let store = &*self.ledger.files.store;
        let read = |part: Part| async move { part.message::<SpilledRows<R>>(store).await };
        let mut reads =
            stream::iter(self.spilled.remove(&shard).unwrap_or_default()).map(read).buffered(READ_AHEAD);
        let mut distinct_rows = 0;
        while let Some(mut spilled) = reads.try_next().await? {
            rows.append(&mut spilled.rows);
            if rows.len() > 2 * distinct_rows {
                sort_distinct(&mut rows);
                distinct_rows = rows.len();
            }
        }
        sort_distinct(&mut rows);
        Ok(rows)
    }
}

fn sort_distinct<R: Ord>(rows: &mut Vec<R>) {
    rows.sort_unstable();
    rows.dedup();
}
