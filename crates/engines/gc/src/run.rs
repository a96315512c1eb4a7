//! Sorted runs: rows in key order, in blocks below a tree of index blocks. A run never changes.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::fmt::Debug;
use std::mem::take;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_files::{FileStore, Part, PartsWriter};
use braid_types::{Random, Result};
use bytes::Bytes;
use futures::future::BoxFuture;
use prost::Message;

/// A row of a run. Rows with the same key add up, in any order.
pub(crate) trait Row: Message + Debug + Default + Clone + 'static {
    /// It sorts as its bytes do.
    type Key: AsRef<[u8]> + Ord + Copy + Send + Sync;

    fn key(&self) -> Self::Key;

    fn references(&self) -> i64;

    fn add(&mut self, other: Self);
}

/// The location of a run, which has at least one row, and each key at most once.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Run {
    /// The top block, which is written last.
    #[prost(message, required, tag = "1")]
    pub(crate) root: Part,
    #[prost(uint64, tag = "2")]
    pub(crate) rows: u64,
    /// Files are named `STEM-NUMBER.zst`. The run begins so many numbers before its root's file.
    #[prost(uint32, tag = "3")]
    pub(crate) earlier_files: u32,
    /// The offset of its first block in its first file.
    #[prost(uint64, tag = "4")]
    pub(crate) start: u64,
}

impl Run {
    /// Returns the names of the files that have its blocks.
    pub(crate) fn files(&self) -> Vec<String> {
        let mut names = vec![self.root.name.clone()];
        if let Some((stem, last)) = self.root.name.trim_end_matches(".zst").rsplit_once('-')
            && let Ok(last) = last.parse::<u32>()
        {
            let earlier = last.saturating_sub(self.earlier_files)..last;
            names.extend(earlier.map(|number| format!("{stem}-{number}.zst")));
        }
        names
    }
}

/// It has either rows or children.
#[derive(Message)]
struct Block<R: Row> {
    #[prost(message, repeated, tag = "1")]
    rows: Vec<R>,
    #[prost(message, repeated, tag = "2")]
    children: Vec<Child>,
}

#[derive(Clone, PartialEq, Message)]
struct Child {
    #[prost(message, required, tag = "1")]
    part: Part,
    /// The greatest key below it; empty for a root.
    #[prost(bytes = "vec", tag = "2")]
    last_key: Vec<u8>,
}

// Reading runs in key order: one run, the sum of several, and the sums at single keys.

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

// Reading blocks, with one request for many that are next to each other.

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

struct BlockReader {
    store: Arc<dyn FileStore>,
    /// For a scan, the offsets that are worth reading. Lookups read ahead only while they follow each other.
    scanned: Option<Range<u64>>,
    /// The last two reads, so that an index block does not displace the rows.
    windows: VecDeque<Window>,
}

impl BlockReader {
    fn new(store: &Arc<dyn FileStore>, scanned: Option<Range<u64>>) -> Self {
        Self { store: Arc::clone(store), scanned, windows: VecDeque::new() }
    }

    async fn read<M: Message + Default>(&mut self, part: &Part) -> Result<M> {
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

// Writing runs. Small runs share a file, and a large one has many.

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
