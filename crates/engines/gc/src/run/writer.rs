//! Writing runs. Small runs share a file, and a large one has many.

use std::mem::take;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_files::{FileStore, Part, PartsWriter};
use braid_types::{Random, Result};
use prost::Message;

use super::{Block, Child, Row, Run};

/// A lookup reads this many rows at most.
const BLOCK_ROWS: usize = 512;

/// The folder of a ledger, as one collection or task writes to it. No name is ever used twice.
#[derive(Clone)]
pub(crate) struct LedgerFiles {
    pub(crate) store: Arc<dyn FileStore>,
    /// The beginning of the names of all new files.
    pub(crate) stem: String,
    /// Maximum number of object rows in memory. All other sizes follow from it.
    pub(crate) buffer_rows: usize,
    names: Arc<AtomicU64>,
}

impl LedgerFiles {
    pub(crate) fn new(
        store: Arc<dyn FileStore>,
        prefix: &str,
        random: &dyn Random,
        buffer_rows: usize,
    ) -> Self {
        let stem = format!("{prefix}{:016x}-", u64::from_be_bytes(random.bytes()));
        Self { store, stem, buffer_rows: buffer_rows.max(1), names: Arc::default() }
    }

    pub(crate) fn new_stem(&self) -> String {
        format!("{}{}", self.stem, self.names.fetch_add(1, Ordering::Relaxed))
    }

    /// Returns the number of stems that were given out.
    pub(crate) fn stems(&self) -> u64 {
        self.names.load(Ordering::Relaxed)
    }

    pub(crate) fn block_rows(&self) -> usize {
        (self.buffer_rows / 2).clamp(2, BLOCK_ROWS)
    }

    /// Returns how many changes of tree files are kept in memory.
    pub(crate) fn buffered_files(&self) -> usize {
        self.buffer_rows.div_ceil(4)
    }

    pub(crate) fn output(&self) -> Output {
        Output { files: self.clone(), stem: None, number: 0, open: None }
    }
}

/// A series of files. Its runs can be read once it is [flushed](Self::flush).
pub(crate) struct Output {
    files: LedgerFiles,
    stem: Option<String>,
    number: u32,
    open: Option<PartsWriter>,
}

impl Output {
    /// Returns the block's place, and the number of its file.
    async fn add(&mut self, block: &impl Message) -> Result<(Part, u32)> {
        let stem = self.stem.get_or_insert_with(|| self.files.new_stem());
        let number = self.number;
        let part = self.open.get_or_insert_with(|| PartsWriter::new(&format!("{stem}-{number}"))).add(block);
        // With whole blocks, these are 4 MiB.
        if part.end >= 16 * self.files.block_rows().max(10).pow(2) as u64 {
            self.flush().await?;
        }
        // A run renews its lease only while the work waits.
        tokio::task::yield_now().await;
        Ok((part, number))
    }

    pub(crate) async fn flush(&mut self) -> Result<()> {
        let Some(file) = self.open.take() else { return Ok(()) };
        self.number += 1;
        file.finish(&*self.files.store).await
    }
}

/// Writes one run, from rows in key order.
pub(crate) struct RunWriter<R: Row> {
    rows: Vec<R>,
    /// The blocks that no index block lists yet, from the lowest level up.
    levels: Vec<Vec<Child>>,
    last_key: Option<R::Key>,
    first_file: Option<u32>,
    run: Run,
}

impl<R: Row> RunWriter<R> {
    pub(crate) fn new() -> Self {
        Self { rows: Vec::new(), levels: Vec::new(), last_key: None, first_file: None, run: Run::default() }
    }

    pub(crate) async fn push(&mut self, output: &mut Output, row: R) -> Result<()> {
        let key = row.key();
        // A lookup would miss a row that is out of order, and with it a reference.
        assert!(self.last_key.replace(key) < Some(key), "the keys of a run ascend");
        self.rows.push(row);
        self.run.rows += 1;
        if self.rows.len() < output.files.block_rows() {
            return Ok(());
        }
        self.write_block(output, 0).await?;
        let mut level = 0;
        while self.levels[level].len() >= (output.files.block_rows() / 4).max(2) {
            level += 1;
            self.write_block(output, level).await?;
        }
        Ok(())
    }

    /// Writes what waits below a level as a block of that level.
    async fn write_block(&mut self, output: &mut Output, level: usize) -> Result<()> {
        let children = level.checked_sub(1).map(|below| take(&mut self.levels[below])).unwrap_or_default();
        let block = Block { rows: take(&mut self.rows), children };
        if block.rows.is_empty() && block.children.is_empty() {
            return Ok(());
        }
        let (part, file) = output.add(&block).await?;
        if self.first_file.is_none() {
            self.run.start = part.start;
        }
        self.run.earlier_files = file - *self.first_file.get_or_insert(file);
        self.run.root = part.clone();
        if self.levels.len() == level {
            self.levels.push(Vec::new());
        }
        let last_key = self.last_key.expect("a block has rows below it").as_ref().to_vec();
        self.levels[level].push(Child { part, last_key });
        Ok(())
    }

    /// Returns the run; `None` if it has no rows.
    pub(crate) async fn finish(mut self, output: &mut Output) -> Result<Option<Run>> {
        self.write_block(output, 0).await?;
        let mut level = 0;
        while self.levels.iter().map(Vec::len).sum::<usize>() > 1 {
            level += 1;
            self.write_block(output, level).await?;
        }
        Ok((self.run.rows > 0).then_some(self.run))
    }
}
