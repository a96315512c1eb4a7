//! The parts of an update that any process can compute.
//!
//! A task writes files under new names, and changes nothing else. They count only if its outcome reaches the collection, which takes
//! one outcome for each task. So a task may be lost, repeated or late.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_tree::EntryView;
use braid_types::{Code, Error, Random, RangeId, Result};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message;

use crate::counts::{CountsWriter, checked_count};
use crate::object_rows::{ObjectRow, Origins, Sums};
use crate::run::{Cursor, LedgerFiles, Lookup, Merged, Row, Run, RunWriter};
use crate::tree_reader::{READ_AHEAD, TreeReader};

/// Other processes on the same stores.
#[boxed]
pub trait Workers: Send + Sync {
    /// Returns how many tasks they should have at once; 0 if there are none.
    fn slots(&self) -> usize;

    /// Has one of them call [`Sources::compute`]. `None` if that failed.
    async fn compute(&self, task: Bytes) -> Option<Bytes>;
}

/// The stored objects that may belong to the repository.
#[boxed]
pub trait Listing: Send + Sync {
    /// Returns the next objects whose addresses begin with `prefix`.
    async fn page(&self, prefix: &str, after: Option<&str>) -> Result<ListedPage>;
}

/// A page of a [`Listing`].
pub struct ListedPage {
    /// The address and the size of each object.
    pub objects: Vec<(String, u64)>,
    /// The address after which the next page begins; `None` at the end.
    pub next: Option<String>,
}

/// What an update reads of a repository.
#[derive(Clone, Copy)]
pub struct Sources<'a> {
    /// Its trees.
    pub reader: &'a TreeReader,
    /// Its uploads.
    pub listing: &'a dyn Listing,
}

impl Sources<'_> {
    /// Computes a task for another process. `store` is the ledger's folder.
    ///
    /// # Errors
    /// [`Code::UnsupportedFormat`] if this version does not know the task.
    #[boxed]
    pub async fn compute(
        &self,
        task: Bytes,
        store: Arc<dyn FileStore>,
        random: &dyn Random,
        buffer_rows: usize,
    ) -> Result<Bytes> {
        let Ok(Task { stem, places, now, work: Some(work) }) = Task::decode(task) else {
            let message = "a task of garbage collection was planned by another version of Braid";
            return Err(Error::new(Code::UnsupportedFormat, "task", message));
        };
        let files = LedgerFiles::new(store, &stem, random, buffer_rows);
        let computer = Computer { sources: *self, files, places: places.into(), now };
        Ok(Outcome { is_complete: true, ..computer.compute(&work).await? }.encode_to_vec().into())
    }
}

#[derive(Message)]
pub(crate) struct Task {
    #[prost(string, tag = "1")]
    pub(crate) stem: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) places: Vec<String>,
    #[prost(int64, tag = "3")]
    pub(crate) now: i64,
    #[prost(oneof = "Work", tags = "4, 5, 6, 7")]
    pub(crate) work: Option<Work>,
}

/// Work whose meaning changes needs a new tag, so that other versions refuse it.
#[derive(Clone, prost::Oneof)]
pub(crate) enum Work {
    #[prost(message, tag = "4")]
    Read(ReadRanges),
    #[prost(message, tag = "5")]
    List(ListUploads),
    /// Sums runs of changes into one.
    #[prost(message, tag = "6")]
    Merge(ShardRuns),
    #[prost(message, tag = "7")]
    Count(CountShard),
}

/// Turns changes of ranges into changes of their objects.
#[derive(Clone, Message)]
pub(crate) struct ReadRanges {
    #[prost(message, repeated, tag = "1")]
    pub(crate) ranges: Vec<RangeChange>,
}

#[derive(Clone, Message)]
pub(crate) struct RangeChange {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) id: Vec<u8>,
    /// 1 if it became live, -1 if it died, and 0 if it is condemned again.
    #[prost(sint64, tag = "2")]
    pub(crate) references: i64,
    /// The generation and id of the last commit that had it; empty if none is known.
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) commit: Vec<u8>,
}

/// Turns about one buffer of listed objects into changes of 0.
#[derive(Clone, Message)]
pub(crate) struct ListUploads {
    #[prost(string, tag = "1")]
    pub(crate) prefix: String,
    #[prost(string, optional, tag = "2")]
    pub(crate) after: Option<String>,
}

/// Changes of the objects of a shard.
#[derive(Clone, Message)]
pub(crate) struct ShardRuns {
    #[prost(uint32, tag = "1")]
    pub(crate) shard: u32,
    #[prost(message, repeated, tag = "2")]
    pub(crate) runs: Vec<Run>,
}

/// Applies all changes of a shard to its counts.
#[derive(Clone, Message)]
pub(crate) struct CountShard {
    #[prost(message, required, tag = "1")]
    pub(crate) changes: ShardRuns,
    /// Further changes, in key order.
    #[prost(message, repeated, tag = "2")]
    pub(crate) rows: Vec<ObjectRow>,
    #[prost(message, repeated, tag = "3")]
    pub(crate) counts: Vec<Run>,
    #[prost(message, optional, tag = "4")]
    pub(crate) unreferenced: Option<Run>,
}

#[derive(Message)]
pub(crate) struct Outcome {
    #[prost(message, repeated, tag = "1")]
    pub(crate) changes: Vec<ShardRuns>,
    /// The size of each range that was read; 0 if it is missing.
    #[prost(uint64, repeated, tag = "2")]
    pub(crate) sizes: Vec<u64>,
    /// What is left of a listing.
    #[prost(message, optional, tag = "3")]
    pub(crate) rest: Option<ListUploads>,
    /// The new counts of a shard.
    #[prost(message, repeated, tag = "4")]
    pub(crate) counts: Vec<Run>,
    /// The changes of its unreferenced rows. A row with a reference leaves them.
    #[prost(message, optional, tag = "5")]
    pub(crate) unreferenced: Option<Run>,
    /// Encoded last, because a response that was cut short may be a valid message that lacks references.
    #[prost(bool, tag = "15")]
    pub(crate) is_complete: bool,
}

// Computing tasks, on a worker or in the collection's own process.

/// Changes of objects. When memory is full, they become a run for each shard.
#[derive(Default)]
pub(crate) struct ChangeBuffer {
    pub(crate) sums: BTreeMap<u32, Sums>,
    rows: usize,
    pub(crate) spilled: Vec<ShardRuns>,
}

impl ChangeBuffer {
    async fn add(&mut self, files: &LedgerFiles, rows: Vec<ObjectRow>) -> Result<()> {
        for row in rows {
            self.rows += usize::from(self.sums.entry(row.address().shard()).or_default().add(row));
        }
        if self.rows < files.buffer_rows { Ok(()) } else { self.spill(files).await }
    }

    #[boxed]
    pub(crate) async fn spill(&mut self, files: &LedgerFiles) -> Result<()> {
        let mut output = files.output();
        for (shard, sums) in take(&mut self.sums) {
            let mut writer = RunWriter::new();
            for row in sums.into_rows() {
                writer.push(&mut output, row).await?;
            }
            let runs = Vec::from_iter(writer.finish(&mut output).await?);
            self.spilled.push(ShardRuns { shard, runs });
        }
        self.rows = 0;
        output.flush().await
    }
}

/// All that a task needs.
#[derive(Clone)]
pub(crate) struct Computer<'a> {
    pub(crate) sources: Sources<'a>,
    pub(crate) files: LedgerFiles,
    pub(crate) places: Arc<[String]>,
    pub(crate) now: i64,
}

impl RangeChange {
    pub(crate) fn id(&self) -> Result<RangeId> {
        RangeId::from_slice(&self.id)
            .ok_or_else(|| Error::new(Code::InvalidArgument, "task", "a range id must be 32 bytes"))
    }
}

impl Computer<'_> {
    #[boxed]
    pub(crate) async fn compute(&self, work: &Work) -> Result<Outcome> {
        let mut buffer = ChangeBuffer::default();
        let mut outcome = Outcome::default();
        match work {
            Work::Read(read) => outcome.sizes = self.read_ranges(&read.ranges, &mut buffer).await?,
            Work::List(list) => {
                outcome.rest = Some(list.clone());
                while buffer.spilled.is_empty()
                    && let Some(rest) = outcome.rest.take()
                {
                    outcome.rest = self.list_page(rest, &mut buffer).await?;
                }
            }
            Work::Merge(changes) => buffer.spilled = vec![self.merge(changes).await?],
            Work::Count(shard) => return count_shard(&self.files, shard).await,
        }
        buffer.spill(&self.files).await?;
        Ok(Outcome { changes: buffer.spilled, ..outcome })
    }

    /// Returns the size of each range; 0 if it is missing.
    #[boxed]
    pub(crate) async fn read_ranges(
        &self,
        ranges: &[RangeChange],
        buffer: &mut ChangeBuffer,
    ) -> Result<Vec<u64>> {
        let reads: Vec<_> = ranges.iter().map(|range| self.read_range(range)).collect();
        let mut reads = stream::iter(reads).buffered(READ_AHEAD);
        let mut sizes = Vec::new();
        while let Some((rows, bytes)) = reads.try_next().await? {
            sizes.push(bytes);
            buffer.add(&self.files, rows).await?;
        }
        Ok(sizes)
    }

    async fn read_range(&self, range: &RangeChange) -> Result<(Vec<ObjectRow>, u64)> {
        let change = object_change(range.clone(), Arc::clone(&self.places), self.now);
        Ok(self.sources.reader.entries(range.id()?, change).await?.unwrap_or_default())
    }

    /// Returns the rest of the listing.
    pub(crate) async fn list_page(
        &self,
        list: ListUploads,
        buffer: &mut ChangeBuffer,
    ) -> Result<Option<ListUploads>> {
        let page = self.sources.listing.page(&list.prefix, list.after.as_deref()).await?;
        let rows = page
            .objects
            .iter()
            .filter_map(|(address, bytes)| ObjectRow::new(address, *bytes, &self.places))
            .collect();
        buffer.add(&self.files, rows).await?;
        Ok(page.next.map(|after| ListUploads { prefix: list.prefix, after: Some(after) }))
    }

    async fn merge(&self, changes: &ShardRuns) -> Result<ShardRuns> {
        let mut rows = Merged::<ObjectRow>::scan(&self.files.store, &changes.runs);
        let mut output = self.files.output();
        let mut writer = RunWriter::new();
        while let Some(row) = rows.next().await? {
            writer.push(&mut output, row).await?;
        }
        let runs = Vec::from_iter(writer.finish(&mut output).await?);
        output.flush().await?;
        Ok(ShardRuns { shard: changes.shard, runs })
    }
}

/// Returns the difference that a change of a range makes for each of its entries.
fn object_change(
    change: RangeChange,
    places: Arc<[String]>,
    now: i64,
) -> impl FnMut(&[u8], &EntryView<'_>) -> Option<ObjectRow> {
    let RangeChange { references, commit, .. } = change;
    let mut origins = (!commit.is_empty()).then(|| Origins::new(commit));
    move |path, entry| {
        let mut row = ObjectRow::new(entry.address, entry.size, &places)?;
        row.references = references;
        row.is_live = references > 0;
        if !row.is_live {
            row.condemned = Some(now);
            row.origin = origins.as_mut().map(|origins| origins.of(path)).unwrap_or_default();
        }
        Some(row)
    }
}

// Applying changes to a shard's counts. Only an object that may have lost its last reference is looked up in them.

#[boxed]
async fn count_shard(files: &LedgerFiles, task: &CountShard) -> Result<Outcome> {
    let store = &files.store;
    let runs = &task.changes.runs;
    let mut cursors: Vec<_> = runs.iter().map(|run| Cursor::scan(store, run)).collect();
    cursors.push(Cursor::of_rows(store, task.rows.clone()));
    let mut changes = Merged::new(cursors);
    let mut old_counts = Lookup::<ObjectRow>::new(store, &task.counts);
    let mut old_unreferenced = Lookup::<ObjectRow>::new(store, task.unreferenced.as_slice());

    let rows = runs.iter().map(|run| run.rows).sum::<u64>() + task.rows.len() as u64;
    let mut output = files.output();
    let mut counts = CountsWriter::new(files, task.counts.clone(), rows);
    let mut unreferenced = RunWriter::new();
    while let Some(mut change) = changes.next().await? {
        let mut has_new_place = false;
        if !change.is_live {
            let old = old_counts.get(change.key()).await?.unwrap_or_default();
            change.is_live = checked_count(old.references + change.references)? > 0;
            has_new_place = change.is_live && change.place > old.place;
            change.place = change.place.max(old.place);
        }
        if !change.is_live {
            unreferenced.push(&mut output, change.without_references()).await?;
        } else if let Some(revived) = old_unreferenced.get(change.key()).await? {
            change.place = change.place.max(revived.place);
            unreferenced.push(&mut output, change.count(1)).await?;
        }
        if change.references != 0 || has_new_place {
            counts.push(&mut output, change.count(change.references)).await?;
        }
    }
    let counts = counts.finish(&mut output).await?;
    let unreferenced = unreferenced.finish(&mut output).await?;
    output.flush().await?;
    Ok(Outcome { counts, unreferenced, ..Outcome::default() })
}
