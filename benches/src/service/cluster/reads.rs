//! Skewed reads of single objects. The worker's memory holds a tenth of the tree, and the node's little more
//! than the tree's metadata.

use std::time::{Duration, Instant};

use braid_cache::CacheOptions;
use braid_client::Warm;
use braid_types::{ObjectPath, PathPrefix, Random, RefExpression, SeededRandom};
use futures::{StreamExt, TryStreamExt, stream};

use crate::data;
use crate::figures::Figures;
use crate::service::express::{Installation, Lake, STANDARD};

/// Number of reads that warm the worker's cache, and of measured reads after them.
const FILLING: usize = 40_000;
const READS: usize = 20_000;
/// Number of nodes started for one read each.
const NEW_NODES: usize = 200;
/// Number of reads in flight.
const CLIENTS: usize = 32;

/// The node's cache: range metadata, but no entries.
const NODE: CacheOptions = CacheOptions {
    metarange_bytes: 64 << 20,
    index_bytes: 64 << 20,
    block_bytes: 0,
    file_bytes: 0,
    decoded_bytes: 0,
    change_bytes: 0,
};

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let installation = Installation::over(&STANDARD).await?;
    let lake = Lake::make(&installation).await?;
    let installation = installation.with_worker(usize::try_from(lake.bytes / 10)?, NODE).await?;
    installation.warm_up().await?;
    let (node, main) = (installation.new_node()?, RefExpression::parse("main")?);
    let random: &dyn Random = &SeededRandom::new(1);
    let read = async |entry: usize| {
        let path = ObjectPath::new(data::path(entry))?;
        let begun = Instant::now();
        node.stat_object(&lake.repository, &main, &path).await?;
        anyhow::Ok(begun.elapsed())
    };
    let read_all = async |reads: usize| {
        let chosen = (0..reads).map(|_| chosen(random, lake.entries));
        stream::iter(chosen).map(read).buffer_unordered(CLIENTS).try_collect::<Vec<Duration>>().await
    };
    read_all(FILLING).await?;
    installation.take_counts();
    let mut times = read_all(READS).await?;
    let counts = installation.take_counts();
    let requests: u64 = counts.operations.iter().map(|count| count.requests).sum();
    let bytes: u64 = counts.operations.iter().map(|count| count.bytes_out).sum();
    times.sort_unstable();
    figures.count("cluster_reads_entries", lake.entries as u64, "entries")?;
    figures.mib("cluster_reads_tree", lake.bytes)?;
    figures.per("cluster_reads_hits", 100.0 * (READS as f64 - requests as f64), READS as f64, "%")?;
    figures.mib("cluster_reads_from_store", bytes)?;
    figures.short_time("cluster_reads_median_us", times[READS / 2])?;
    figures.time("cluster_reads_p99_ms", times[READS * 99 / 100])?;
    from_cache(figures, installation.with_worker(usize::try_from(4 * lake.bytes)?, NODE).await?, &lake).await
}

/// Measures sequential reads anywhere in a tree that the worker has fully cached, from a node that knows the
/// ranges and from new nodes.
async fn from_cache(figures: &mut Figures, installation: Installation, lake: &Lake) -> anyhow::Result<()> {
    let (running, main) = (installation.new_node()?, RefExpression::parse("main")?);
    let (repository, reference) = (lake.repository.clone(), main.clone());
    running.warm(Warm { repository, reference, prefix: PathPrefix::default() }).await?;
    installation.take_counts();
    for (name, reads, is_new) in
        [("cluster_stat_from_worker_us", READS, false), ("cluster_stat_new_node_us", NEW_NODES, true)]
    {
        let mut times = Vec::with_capacity(reads);
        for number in 0..reads {
            let node = if is_new { installation.new_node()? } else { running.clone() };
            let path = ObjectPath::new(data::path(scattered(number, lake.entries)))?;
            let begun = Instant::now();
            node.stat_object(&lake.repository, &main, &path).await?;
            times.push(begun.elapsed());
        }
        times.sort_unstable();
        figures.short_time(name, times[reads / 2])?;
    }
    let requests = installation.take_counts().operations.iter().map(|count| count.requests).sum();
    figures.count("cluster_stat_store_requests", requests, "requests")
}

/// Picks an entry by Zipf's law: rank n is chosen 1/n as often as the first. Ranks are scattered over the
/// tree.
fn chosen(random: &dyn Random, entries: usize) -> usize {
    let share = u32::from_be_bytes(random.bytes()) as f64 / f64::from(u32::MAX);
    scattered((entries as f64).powf(share) as usize, entries)
}

fn scattered(rank: usize, entries: usize) -> usize {
    rank.wrapping_mul(7_919 * 104_729) % entries
}
