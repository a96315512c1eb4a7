//! Runs of sorted rows: writing, reading and merging them, a row group at a time.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_files::{FileStore, FileWriter, Footer, Group, GroupWriter};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use parquet::errors::ParquetError;

use crate::Position;
use crate::manifest::{PackFile, Run, file_name};

/// The stored bytes that a merge reads of a run in one request.
const READ_BYTES: u64 = 2 << 20;

/// A kind of row.
pub(crate) trait Row: Sized + Send + Sync {
    const FOLDER: &str;
    const SCHEMA: &str;

    /// Returns the sort key.
    fn key(&self) -> (&[u8], Position);

    /// Returns the approximate size in memory, in bytes.
    fn weight(&self) -> usize;

    fn write(rows: &[Self], group: &mut GroupWriter<'_>) -> Result<(), ParquetError>;

    fn read(group: Group) -> Result<Vec<Self>>;
}

/// Target sizes of the parts of packs, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct Sizes {
    /// Size of a decoded row group, the unit that a lookup reads.
    pub group: usize,
    /// Size of a file.
    pub file: usize,
    /// Size of the buffer in which changes are sorted in memory.
    pub buffer: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { group: 2 << 20, file: 16 << 20, buffer: 64 << 20 }
    }
}

/// Writes the files of one builder.
pub(crate) struct Output {
    pub(crate) store: Arc<dyn FileStore>,
    pub(crate) sizes: Sizes,
    /// The version of the manifest that the files belong to.
    pub(crate) version: u64,
    pub(crate) builder: u128,
    pub(crate) files: u32,
}

impl Output {
    /// Adds sorted rows to `runs`. They are merged with the newest runs until each run has more than twice
    /// the rows of the next, so the number of runs, and of rewrites of a row, is logarithmic in the number of
    /// rows.
    pub(crate) async fn append<R: Row>(&mut self, runs: &mut Vec<Run>, rows: Vec<R>) -> Result<()> {
        if rows.is_empty() {
            return Ok(());
        }
        let mut total = rows.len() as u64;
        let mut sources = vec![RunReader { rows: rows.into(), ..RunReader::new(Run::default()) }];
        while let Some(run) = runs.pop_if(|run| run.rows() <= 2 * total) {
            total += run.rows();
            sources.push(RunReader::new(run));
        }
        let mut run = Run::default();
        while let Some(file) = self.write_file(&mut sources).await? {
            run.files.push(file);
        }
        runs.push(run);
        Ok(())
    }

    /// Replaces `runs` with one run of their rows. `change` gets all rows of one path at a time, and rows without a path in any groups.
    pub(crate) async fn rewrite<R: Row>(
        &mut self,
        runs: &mut Vec<Run>,
        change: impl Fn(&mut [R]),
    ) -> Result<()> {
        let mut sources: Vec<_> = runs.drain(..).map(RunReader::new).collect();
        let (mut run, mut rows, mut weight) = (Run::default(), Vec::<R>::new(), 0);
        loop {
            let group = self.next_group::<R>(&mut sources).await?;
            let is_end = group.is_empty();
            weight += group.iter().map(R::weight).sum::<usize>();
            rows.extend(group);
            if weight < self.sizes.buffer && !is_end {
                continue;
            }
            // The last path may go on in the next group.
            let whole = match rows.last() {
                Some(last) if !is_end && !last.key().0.is_empty() => {
                    rows.partition_point(|row| row.key().0 < last.key().0)
                }
                _ => rows.len(),
            };
            rows[..whole].chunk_by_mut(|one, other| one.key().0 == other.key().0).for_each(&change);
            let mut ready =
                [RunReader { rows: rows.drain(..whole).collect(), ..RunReader::new(Run::default()) }];
            while let Some(file) = self.write_file(&mut ready).await? {
                run.files.push(file);
            }
            weight = 0;
            if is_end {
                runs.extend((run.rows() > 0).then_some(run));
                return Ok(());
            }
        }
    }

    async fn write_file<R: Row>(&mut self, sources: &mut [RunReader<R>]) -> Result<Option<PackFile>> {
        let failed = |error| Error::new(Code::Internal, R::FOLDER, format!("cannot encode a pack: {error}"));
        let (mut writer, mut file) = (FileWriter::new(R::SCHEMA).map_err(failed)?, PackFile::default());
        while writer.bytes() < self.sizes.file {
            let rows = self.next_group(sources).await?;
            let Some(last) = rows.last() else { break };
            if file.rows == 0 {
                file.first_path = Bytes::copy_from_slice(rows[0].key().0);
            }
            file.last_path = Bytes::copy_from_slice(last.key().0);
            file.rows += rows.len() as u64;
            writer.add_group(|group| R::write(&rows, group)).map_err(failed)?;
            tokio::task::yield_now().await;
        }
        if file.rows == 0 {
            return Ok(None);
        }
        self.files += 1;
        file.name = file_name(R::FOLDER, self.version, self.builder, self.files);
        let (content, footer) = writer.finish(&file.name).map_err(failed)?;
        (file.footer_start, file.bytes, file.footer_checksum) = (footer.start, footer.end, footer.checksum);
        self.store.write(&file.name, content).await?;
        Ok(Some(file))
    }

    /// Takes the smallest rows of all sources.
    async fn next_group<R: Row>(&self, sources: &mut [RunReader<R>]) -> Result<Vec<R>> {
        let (mut rows, mut weight) = (Vec::new(), 0);
        while weight < self.sizes.group {
            for source in &mut *sources {
                source.fill(&*self.store).await?;
            }
            let left = sources.iter_mut().map(|source| &mut source.rows).filter(|rows| !rows.is_empty());
            let smallest = left.min_by(|one, other| one[0].key().cmp(&other[0].key()));
            let Some(row) = smallest.and_then(VecDeque::pop_front) else { break };
            weight += row.weight();
            rows.push(row);
        }
        Ok(rows)
    }
}

struct RunReader<R> {
    files: VecDeque<PackFile>,
    /// The open file, and the first of its row groups that is not read yet.
    unread: Option<(Arc<Footer>, usize)>,
    groups: VecDeque<Group>,
    rows: VecDeque<R>,
}

impl<R: Row> RunReader<R> {
    fn new(run: Run) -> Self {
        Self { files: run.files.into(), unread: None, groups: VecDeque::new(), rows: VecDeque::new() }
    }

    /// Leaves `rows` empty only at the end of the run.
    async fn fill(&mut self, store: &dyn FileStore) -> Result<()> {
        while self.rows.is_empty() {
            if let Some(group) = self.groups.pop_front() {
                self.rows = R::read(group)?.into();
            } else if let Some((footer, next)) = &mut self.unread
                && footer.groups().contains(next)
            {
                self.groups = Arc::clone(footer).groups_from(store, *next, READ_BYTES).await?.into();
                *next += self.groups.len();
            } else if let Some(file) = self.files.pop_front() {
                self.unread = Some((file.footer(store).await?, 0));
            } else {
                break;
            }
        }
        Ok(())
    }
}
