//! Scans of all entries in order, including decoding, on one core.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::CacheOptions;
use braid_tree::{Bounds, Cursor, EntryView, FileId, RangeStore, TreeCursor, TreeId, ranges_within};

use super::env::{BenchEnv, Cores, small_cache};
use super::lake::Lake;
use super::settings::Settings;
use crate::figures::Figures;
use crate::timing::{median, median_of, timed};

/// Number of rounds; each takes seconds.
const ROUNDS: usize = 3;

/// Number of entries scanned from the caches, which can hold them all.
const IN_MEMORY: usize = 1_000_000;

pub(super) fn measure(settings: &Settings, figures: &mut Figures) -> anyhow::Result<()> {
    let lake = Lake::open(settings)?;
    let env = BenchEnv::over(&lake, settings, Cores::One)?;
    let scan = |store: &Arc<dyn RangeStore>, most: usize| {
        timed(|| env.runtime.block_on(scan(store, lake.tree, most)))
    };

    let store = env.store(small_cache());
    let mut reads = Vec::new();
    let scanned = median_of(ROUNDS, |_| {
        let (took, found) = scan(&store, usize::MAX)?;
        anyhow::ensure!(found == lake.entries, "{found} entries were scanned");
        reads.push(timed(|| env.runtime.block_on(read(&store, lake.tree)))?.0);
        Ok(took)
    })?;
    let rate = figures.rate("scan_entries_per_s", lake.entries, scanned, "entries/s")?;
    let read = crate::timing::middle(reads);
    let floor = figures.rate("scan_floor_read_entries_per_s", lake.entries, read, "entries/s")?;
    figures.ratio("scan_of_read", rate, floor)?;

    let store = env.store(CacheOptions::default());
    let most = IN_MEMORY.min(lake.entries);
    scan(&store, most)?;
    let (scanned, _): (Duration, _) = median(|| scan(&store, most))?;
    figures.rate("scan_in_memory_entries_per_s", most, scanned, "entries/s").map(drop)
}

/// Decodes at most `most` entries from the start and returns the count.
pub(super) async fn scan(store: &Arc<dyn RangeStore>, tree: TreeId, most: usize) -> anyhow::Result<usize> {
    let mut cursor = TreeCursor::new(Arc::clone(store), tree);
    let mut count = 0;
    while count < most
        && let Some(record) = cursor.next().await?
    {
        std::hint::black_box(EntryView::parse(record.value.data())?);
        count += 1;
    }
    Ok(count)
}

/// Reads and discards the bytes of every range.
async fn read(store: &Arc<dyn RangeStore>, tree: TreeId) -> anyhow::Result<()> {
    for range in ranges_within(&**store, tree, Bounds::default()).await? {
        std::hint::black_box(store.file(FileId::from(range.id)).await?);
    }
    Ok(())
}
