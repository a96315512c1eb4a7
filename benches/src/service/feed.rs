//! The change feed's lag, compared with write latency, and the cost of consumers to writers.

use std::time::{Duration, Instant};

use braid_client::{Client, Entries, Watch};
use braid_types::WatchFrom;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt};

use super::backend::Backend;
use super::express::{FLOOR, Installation};
use super::fleet::Fleet;
use super::small_objects::{create, repository, write};
use crate::figures::Figures;
use crate::timing::middle;

const CONSUMERS: usize = 10;
const WRITERS: usize = 32;
const SAMPLES: usize = 500;
const WRITES: usize = 10_000;

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    for backend in [Backend::Embedded, Backend::tikv().await?] {
        let folder = tempfile::tempdir()?;
        let server = backend.serve(folder.path()).await?;
        let fleet = Fleet::connect(&server, WRITERS).await?;
        create(fleet.first(), None).await?;
        lag(figures, &backend.name("feed"), fleet.first(), fleet.first()).await?;
        for consumers in [0, 1, CONSUMERS] {
            throughput(
                figures,
                &backend.name(&format!("feed_writes_per_s_{consumers}_consumers")),
                &fleet,
                consumers,
            )
            .await?;
        }
        Box::pin(server.stop()).await?;
        backend.stop().await?;
    }
    let installation = Installation::over(&FLOOR).await?;
    let writer = installation.new_node()?;
    create(&writer, Some(installation.namespace.clone())).await?;
    lag(figures, "feed_other_node", &writer, &installation.new_node()?).await
}

/// Starts watches that report when each write arrives.
async fn watches(client: &Client, count: usize) -> anyhow::Result<Vec<Entries<Instant>>> {
    let mut watches = Vec::new();
    for _ in 0..count {
        let mut events = client.watch(Watch {
            repository: repository(),
            filter: None,
            from: WatchFrom::Latest,
            consumer: None,
            until_now: false,
        });
        events.try_next().await?;
        watches.push(
            events.try_filter_map(|event| std::future::ready(Ok(event.new.map(|_| Instant::now())))).boxed(),
        );
    }
    Ok(watches)
}

/// Measures the time from a write's response until each consumer has its event.
async fn lag(figures: &mut Figures, name: &str, writer: &Client, reader: &Client) -> anyhow::Result<()> {
    let (mut watches, mut writes, mut lags) = (watches(reader, CONSUMERS).await?, Vec::new(), Vec::new());
    for number in 0..SAMPLES {
        tokio::time::sleep(Duration::from_millis(5 + number as u64 % 17)).await;
        let begun = Instant::now();
        write(writer.clone(), number).await?;
        let written = Instant::now();
        writes.push(written - begun);
        lags.extend(
            try_join_all(watches.iter_mut().map(TryStreamExt::try_next))
                .await?
                .into_iter()
                .flatten()
                .map(|arrived| arrived - written),
        );
    }
    lags.sort_unstable();
    figures.time(&format!("{name}_write_ms"), middle(writes))?;
    figures.time(&format!("{name}_lag_p99_ms"), lags[lags.len() * 99 / 100])?;
    figures.time(&format!("{name}_lag_ms"), middle(lags))
}

/// Measures the time until all writes are done and all consumers have received them.
async fn throughput(
    figures: &mut Figures,
    name: &str,
    fleet: &Fleet,
    consumers: usize,
) -> anyhow::Result<()> {
    let watches = watches(fleet.first(), consumers).await?;
    let reading: Vec<_> =
        watches.into_iter().map(|watch| tokio::spawn(watch.take(WRITES).try_collect::<Vec<_>>())).collect();
    let begun = Instant::now();
    fleet.each((0..WRITES).collect(), write).await?;
    for read in try_join_all(reading).await? {
        read?;
    }
    figures.rate(name, WRITES, begun.elapsed(), "writes/s").map(drop)
}
