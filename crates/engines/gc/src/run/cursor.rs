//! Reading runs in key order: one run, the sum of several, and the sums at single keys.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use braid_files::FileStore;
use braid_types::Result;
use futures::future::BoxFuture;

use super::reader::BlockReader;
use super::{Block, Child, Row, Run};

/// Reading such a run whole costs less than a request for its index.
const SMALL_RUN_BYTES: u64 = 16 << 10;

/// A position in a run, which only moves forward.
pub(crate) struct Cursor<R> {
    reader: BlockReader,
    /// The rest of the current block, and the unread blocks. In both, the next one is last.
    rows: Vec<R>,
    blocks: Vec<Child>,
}

impl<R: Row> Cursor<R> {
    fn new(reader: BlockReader, run: Option<&Run>) -> Self {
        let mut cursor = Self { reader, rows: Vec::new(), blocks: Vec::new() };
        run.into_iter().for_each(|run| cursor.open(run));
        cursor
    }

    /// For reading all rows.
    pub(crate) fn scan(store: &Arc<dyn FileStore>, run: &Run) -> Self {
        let span = if run.earlier_files == 0 { run.start..run.root.end } else { 0..u64::MAX };
        Self::new(BlockReader::new(store, Some(span)), Some(run))
    }

    /// For reading few rows.
    pub(crate) fn sparse(store: &Arc<dyn FileStore>, run: &Run) -> Self {
        if run.earlier_files == 0 && run.root.end - run.start <= SMALL_RUN_BYTES {
            return Self::scan(store, run);
        }
        Self::new(BlockReader::new(store, None), Some(run))
    }

    /// For [opening](Self::open) one run after another, which may share files.
    pub(crate) fn for_neighbours(store: &Arc<dyn FileStore>) -> Self {
        Self::new(BlockReader::new(store, Some(0..u64::MAX)), None)
    }

    /// For sorted rows that are in memory.
    pub(crate) fn of_rows(store: &Arc<dyn FileStore>, mut rows: Vec<R>) -> Self {
        rows.reverse();
        Self { rows, ..Self::for_neighbours(store) }
    }

    /// Moves to the beginning of a run.
    pub(crate) fn open(&mut self, run: &Run) {
        self.rows.clear();
        self.blocks = vec![Child { part: run.root.clone(), last_key: Vec::new() }];
    }

    /// Skips the rows before `key`, and returns the next one without passing it.
    pub(crate) async fn seek(&mut self, key: &[u8]) -> Result<Option<&R>> {
        loop {
            while self.rows.pop_if(|row| !key.is_empty() && row.key().as_ref() < key).is_some() {}
            if !self.rows.is_empty() {
                return Ok(self.rows.last());
            }
            let Some(child) = self.blocks.pop() else { return Ok(None) };
            if child.last_key.is_empty() || child.last_key.as_slice() >= key {
                self.load(child).await?;
            }
        }
    }

    fn load(&mut self, child: Child) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            let block: Block<R> = self.reader.read(&child.part).await?;
            self.rows = block.rows;
            self.rows.reverse();
            self.blocks.extend(block.children.into_iter().rev());
            Ok(())
        })
    }

    pub(crate) async fn next(&mut self) -> Result<Option<R>> {
        self.seek(&[]).await?;
        Ok(self.rows.pop())
    }
}

fn add<R: Row>(sum: &mut Option<R>, row: R) {
    match sum {
        Some(sum) => sum.add(row),
        None => *sum = Some(row),
    }
}

/// The sums of the rows of several runs, key by key.
pub(crate) struct Merged<R: Row> {
    cursors: Vec<Cursor<R>>,
    /// The next key of each cursor, except for those that have moved since.
    keys: BinaryHeap<Reverse<(R::Key, usize)>>,
    moved: Vec<usize>,
}

impl<R: Row> Merged<R> {
    pub(crate) fn new(cursors: Vec<Cursor<R>>) -> Self {
        Self { keys: BinaryHeap::new(), moved: (0..cursors.len()).collect(), cursors }
    }

    pub(crate) fn scan(store: &Arc<dyn FileStore>, runs: &[Run]) -> Self {
        Self::new(runs.iter().map(|run| Cursor::scan(store, run)).collect())
    }

    pub(crate) async fn next(&mut self) -> Result<Option<R>> {
        self.next_up_to(None).await
    }

    /// Returns the next row, unless its key is after `last`.
    pub(crate) async fn next_up_to(&mut self, mut last: Option<R::Key>) -> Result<Option<R>> {
        while let Some(index) = self.moved.pop() {
            if let Some(row) = self.cursors[index].seek(&[]).await? {
                self.keys.push(Reverse((row.key(), index)));
            }
        }
        let mut sum = None;
        while let Some(&Reverse((key, index))) = self.keys.peek()
            && last.is_none_or(|last| key <= last)
        {
            last = Some(key);
            self.keys.pop();
            self.moved.push(index);
            add(&mut sum, self.cursors[index].rows.pop().expect("the key is that of a row"));
        }
        Ok(sum)
    }
}

/// Finds the sums of several runs at ascending keys. It reads only the blocks that may have them.
pub(crate) struct Lookup<R>(Vec<Cursor<R>>);

impl<R: Row> Lookup<R> {
    pub(crate) fn new(store: &Arc<dyn FileStore>, runs: &[Run]) -> Self {
        Self(runs.iter().map(|run| Cursor::sparse(store, run)).collect())
    }

    pub(crate) async fn get(&mut self, key: R::Key) -> Result<Option<R>> {
        let mut sum = None;
        for cursor in &mut self.0 {
            if let Some(row) = cursor.seek(key.as_ref()).await?
                && row.key() == key
            {
                add(&mut sum, row.clone());
            }
        }
        Ok(sum)
    }
}
