//! Garbage collections of a long history, each on a separate node. The store is a local S3 without latency.
//!
//! Each commit replaces 100 objects. History is packed beforehand, as servers do in the background. The
//! objects have no data, but deleting one still costs a request.

use std::sync::Arc;
use std::time::{Duration, Instant};

use braid_cache::{CacheOptions, RangeCache, RangeMemory};
use braid_client::{CreateTag, GetGcStatus, Pack, Retention, StartGc};
use braid_dev_s3::Settings;
use braid_types::{BranchName, Garbage, GcOptions, GcState, RefExpression, RepositoryName, TagName};
use futures::TryStreamExt;

use super::stores::Cluster;
use crate::figures::Figures;
use crate::service::express::{Lake, stores};
use crate::service::processes::Process;

const COMMITS: usize = 2_000;
const CHANGES: usize = 100;
const NAMESPACE: &str = "s3://lake/gc";

pub(in crate::service) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let cluster = Cluster::start().await?;
    cluster.s3.set(Settings::instant())?;
    let repository = make_history(&cluster).await?;
    let puts = cluster
        .s3
        .counts()
        .operations
        .iter()
        .filter(|count| count.operation == braid_dev_s3::Operation::PutObject)
        .map(|count| count.requests)
        .sum();
    figures.count("gc_files_written", puts, "files")?;
    for (name, released) in [("first", 0), ("idle", 0), ("incremental", 10)] {
        collect(figures, &cluster, &repository, name, released).await?;
    }
    Ok(())
}

fn tag(number: usize) -> anyhow::Result<TagName> {
    Ok(TagName::new(format!("kept-{number}"))?)
}

/// The rules keep no commits, and tags keep the second half.
async fn make_history(cluster: &Cluster) -> anyhow::Result<RepositoryName> {
    let node = Process::start("metadata", &cluster.environment).await?;
    let client = cluster.client_of(&node)?;
    let trees = RangeCache::new(
        Arc::new(RangeMemory::new(CacheOptions::default())),
        NAMESPACE,
        stores(&cluster.s3).open(&NAMESPACE.parse()?)?,
    );
    let mut lake = Lake::build(&client, NAMESPACE, Arc::new(trees), Ok).await?;
    for number in 0..COMMITS {
        lake.commit(&client, BranchName::new("main")?, lake.base).await?;
        if let Some(number) = (number + 1).checked_sub(COMMITS / 2) {
            let (repository, reference) = (lake.repository.clone(), RefExpression::parse("main")?);
            client.create_tag(CreateTag { repository, name: tag(number)?, reference }).await?;
        }
        // A prime spreads consecutive commits over the tree.
        let first = number * 997 % COMMITS * (lake.entries - CHANGES) / COMMITS;
        lake.base = lake.rewritten(2 + number as u64, (first..first + CHANGES).collect()).await?;
    }
    client.pack(Pack { repository: lake.repository.clone(), rebuild: false }).try_collect::<Vec<_>>().await?;
    Ok(lake.repository)
}

/// Deletes the oldest `released` tags first.
async fn collect(
    figures: &mut Figures,
    cluster: &Cluster,
    repository: &RepositoryName,
    name: &str,
    released: usize,
) -> anyhow::Result<()> {
    let node = Process::start("metadata", &cluster.environment).await?;
    let client = cluster.client_of(&node)?;
    client.set_retention(repository, Retention { default_days: 0, branches: Vec::new() }).await?;
    for number in 0..released {
        client.delete_tag(repository, &tag(number)?).await?;
    }
    cluster.s3.reset_counts();
    let (begun, computed, options) =
        (Instant::now(), node.computed()?, GcOptions { quarantine_seconds: Some(0), ..GcOptions::default() });
    let mut status = client.start_gc(StartGc { repository: repository.clone(), options }).await?;
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        tokio::time::sleep(Duration::from_millis(100)).await;
        status = client.get_gc_status(GetGcStatus { repository: repository.clone() }).await?;
    }
    anyhow::ensure!(status.state == GcState::Finished, "{status:?}");
    figures.time(&format!("gc_{name}_ms"), begun.elapsed())?;
    figures.time(&format!("gc_{name}_cpu_ms"), node.computed()? - computed)?;
    figures.mib(&format!("gc_{name}_peak"), node.peak_bytes()?)?;
    figures.count(&format!("gc_{name}_read"), status.files_read, "files")?;
    let Garbage { commits, objects, files, .. } = status.deleted;
    for (unit, count) in [("commits", commits), ("objects", objects), ("files", files)] {
        figures.count(&format!("gc_{name}_deleted_{unit}"), count, unit)?;
    }
    for count in cluster.s3.counts().operations {
        figures.count(
            &format!("gc_{name}_{:?}", count.operation).to_lowercase(),
            count.requests,
            "requests",
        )?;
    }
    Ok(())
}
