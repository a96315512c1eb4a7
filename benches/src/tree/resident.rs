//! The memory that a tree needs to serve lookups: its metarange and the block indexes of its ranges.
//!
//! Measured in two ways: as the growth in resident memory after a lookup in every range, with no cache space
//! for blocks and files, and by the caches' own accounting.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::{CacheOptions, RangeMemory};
use braid_tree::{Bounds, RangeStore, TreeId, lookup, ranges_within};

use super::env::{BenchEnv, Cores};
use super::lake::Lake;
use super::settings::Settings;
use crate::figures::Figures;
use crate::machine;

/// The caches update their size after a delay, on a later access.
const COUNTED_AFTER: Duration = Duration::from_millis(500);

pub(super) fn measure(settings: &Settings, figures: &mut Figures) -> anyhow::Result<()> {
    let (lake, small) = (Lake::open(settings)?, Lake::open_small(settings)?);
    // Excludes the process's fixed overhead for lookups.
    let warm = BenchEnv::over(&small, settings, Cores::One)?;
    find_in_each_range(&warm, &warm.store(CacheOptions::default()), small.tree)?;
    drop(warm);
    let env = BenchEnv::over(&lake, settings, Cores::One)?;
    let memory =
        Arc::new(RangeMemory::new(CacheOptions { block_bytes: 0, file_bytes: 0, ..CacheOptions::default() }));
    let store = env.store_in(Arc::clone(&memory));
    let before = machine::resident_bytes()?;
    find_in_each_range(&env, &store, lake.tree)?;
    let resident = machine::resident_bytes()?.saturating_sub(before);
    let millions = lake.entries as f64 / 1e6;
    figures.kib("resident_kib_per_million", resident as f64 / millions)?;
    std::thread::sleep(COUNTED_AFTER);
    find_in_each_range(&env, &store, lake.tree)?;
    let counts = memory.counts();
    let counted = counts.metaranges.bytes_held + counts.indexes.bytes_held;
    figures.kib("resident_counted_kib_per_million", counted as f64 / millions)
}

fn find_in_each_range(env: &BenchEnv, store: &Arc<dyn RangeStore>, tree: TreeId) -> anyhow::Result<()> {
    env.runtime.block_on(async {
        for range in ranges_within(&**store, tree, Bounds::default()).await? {
            let found = lookup(&**store, tree, &range.min_key).await?;
            anyhow::ensure!(found.is_some(), "a range has its first key");
        }
        Ok(())
    })
}
