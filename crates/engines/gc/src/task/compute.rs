//! Computing tasks, on a worker or in the collection's own process.

use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::EntryView;
use braid_types::{Code, Error, RangeId, Result};
use futures::{StreamExt, TryStreamExt, stream};

use super::count_shard::count_shard;
use super::{ListUploads, Outcome, RangeChange, ShardRuns, Sources, Work};
use crate::object_rows::{ObjectRow, Origins, Sums};
use crate::run::{LedgerFiles, Merged, RunWriter};
use crate::tree_reader::READ_AHEAD;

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
