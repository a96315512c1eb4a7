//! Garbage collections of a long history, each on a separate node. The store is a local S3 without latency.
//!
//! Each of `COMMITS` commits replaces `CHANGES` objects. History is packed beforehand, as servers do in the background. All
//! objects count as uploads. They have no data, so listings find none of them, but their deletions are sent.
//!
//! With `CPU_PERCENT`, the workers and their node each get that share of a core.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use braid_cache::{CacheOptions, RangeCache, RangeMemory};
use braid_client::{CreateTag, GetGcStatus, Pack, Retention, StartGc};
use braid_dev_s3::Settings;
use braid_types::{BranchName, Garbage, GcOptions, GcState, RefExpression, RepositoryName, TagName};
use futures::TryStreamExt;

use super::stores::Cluster;
use crate::figures::Figures;
use crate::service::environment::variable;
use crate::service::express::{Lake, stores};
use crate::service::http::get_text;
use crate::service::processes::Process;

const NAMESPACE: &str = "s3://lake/gc";

pub(in crate::service) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let folder = tempfile::Builder::new().prefix("braid-benches-").tempdir()?;
    let cluster = Cluster::start_in(Some(folder.path())).await?;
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
    collect(figures, &cluster, &repository, Run { name: "first", ..Run::default() }).await?;
    let with_workers = async |figures: &mut Figures, name, workers| {
        delete_ledger(&cluster).await?;
        collect(figures, &cluster, &repository, Run { name, workers, ..Run::default() }).await
    };
    let four = with_workers(figures, "first_4_workers", 4).await?;
    if variable("CPU_PERCENT")?.is_some() {
        let one = with_workers(figures, "first_1_worker", 1).await?;
        figures.ratio("gc_first_4_workers_speedup", one.as_secs_f64(), four.as_secs_f64())?;
    }
    for (name, released) in [("deleting", 0), ("idle", 0), ("incremental", 10)] {
        collect(figures, &cluster, &repository, Run { name, released, deletes: true, workers: 0 }).await?;
    }
    Ok(())
}

#[derive(Default)]
struct Run {
    name: &'static str,
    /// The number of tags that are deleted first, from the oldest on.
    released: usize,
    /// Whether there is no quarantine.
    deletes: bool,
    workers: usize,
}

/// Makes the next run count everything, as a first one does.
#[expect(clippy::disallowed_methods, reason = "the benchmark deletes from its own store")]
async fn delete_ledger(cluster: &Cluster) -> anyhow::Result<()> {
    let store = stores(&cluster.s3).open(&NAMESPACE.parse()?)?;
    for file in store.list_all("_braid/gc/").await? {
        store.delete(&file.key).await?;
    }
    Ok(())
}

/// Starts a node and its workers. The node is last.
async fn start(cluster: &Cluster, workers: usize) -> anyhow::Result<Vec<Process>> {
    let mut environment = cluster.environment.clone();
    let mut processes = Vec::new();
    for _ in 0..workers {
        processes.push(Process::start("worker", &environment).await?);
    }
    if workers > 0 {
        let addresses: Vec<_> = processes.iter().map(|worker| worker.grpc.as_str()).collect();
        environment.push(("BRAID_WORKERS", addresses.join(",")));
        // Workers open the key-value store after they start serving.
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    processes.push(Process::start("metadata", &environment).await?);
    if let Some(percent) = variable("CPU_PERCENT")?.filter(|_| workers > 0) {
        processes.iter_mut().try_for_each(|process| process.limits.cpu(percent as u64))?;
    }
    Ok(processes)
}

/// Fails if the node has lost a task on a worker, because that work would be measured twice.
async fn refuse_lost_tasks(node: &Process) -> anyhow::Result<()> {
    let metrics = get_text(node.http, "/metrics").await?;
    let mut counts = metrics.lines().filter(|line| line.starts_with("braid_worker_parts_total"));
    let lost = counts.find(|line| line.contains("failed") && !line.ends_with(" 0"));
    lost.map_or(Ok(()), |line| anyhow::bail!("work was repeated: {line}"))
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
    let commits = variable("COMMITS")?.unwrap_or(2_000);
    let changes = variable("CHANGES")?.unwrap_or(100);
    anyhow::ensure!(
        commits >= 20 && changes <= lake.entries,
        "COMMITS must be at least 20, and CHANGES at most ENTRIES"
    );
    for number in 0..commits {
        lake.commit(&client, BranchName::new("main")?, lake.base).await?;
        if let Some(number) = (number + 1).checked_sub(commits / 2) {
            let (repository, reference) = (lake.repository.clone(), RefExpression::parse("main")?);
            client.create_tag(CreateTag { repository, name: tag(number)?, reference }).await?;
        }
        // A prime spreads consecutive commits over the tree.
        let first = number * 997 % commits * (lake.entries - changes) / commits;
        lake.base = lake.rewritten(2 + number as u64, (first..first + changes).collect()).await?;
    }
    client.pack(Pack { repository: lake.repository.clone(), rebuild: false }).try_collect::<Vec<_>>().await?;
    Ok(lake.repository)
}

/// Returns the time of the run.
async fn collect(
    figures: &mut Figures,
    cluster: &Cluster,
    repository: &RepositoryName,
    Run { name, released, deletes, workers }: Run,
) -> anyhow::Result<Duration> {
    let processes = start(cluster, workers).await?;
    let (node, workers) = processes.split_last().context("there is a node")?;
    let client = cluster.client_of(node)?;
    client.set_retention(repository, Retention { default_days: 0, branches: Vec::new() }).await?;
    for number in 0..released {
        client.delete_tag(repository, &tag(number)?).await?;
    }
    cluster.s3.reset_counts();
    let options = GcOptions { quarantine_seconds: deletes.then_some(0), ..GcOptions::default() };
    let computed = node.computed()?;
    let begun = Instant::now();
    let mut status = client.start_gc(StartGc { repository: repository.clone(), options }).await?;
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        tokio::time::sleep(Duration::from_millis(100)).await;
        status = client.get_gc_status(GetGcStatus { repository: repository.clone() }).await?;
    }
    anyhow::ensure!(status.state == GcState::Finished, "{status:?}");
    let time = begun.elapsed();
    refuse_lost_tasks(node).await?;
    figures.time(&format!("gc_{name}_ms"), time)?;
    for (number, worker) in workers.iter().enumerate() {
        // This fails if the worker was killed.
        figures.mib(&format!("gc_{name}_worker_{number}_peak"), worker.peak_bytes()?)?;
        figures.time(&format!("gc_{name}_worker_{number}_cpu_ms"), worker.computed()?)?;
    }
    figures.time(&format!("gc_{name}_cpu_ms"), node.computed()? - computed)?;
    figures.mib(&format!("gc_{name}_peak"), node.peak_bytes()?)?;
    figures.count(&format!("gc_{name}_read"), status.files_read, "files")?;
    let Garbage { commits, objects, files, .. } = status.deleted;
    for (unit, count) in [("commits", commits), ("objects", objects), ("files", files)] {
        figures.count(&format!("gc_{name}_deleted_{unit}"), count, unit)?;
    }
    let counts = cluster.s3.counts().operations;
    figures.count(
        &format!("gc_{name}_requests"),
        counts.iter().map(|count| count.requests).sum(),
        "requests",
    )?;
    figures.mib(&format!("gc_{name}_written"), counts.iter().map(|count| count.bytes_in).sum())?;
    for count in counts {
        figures.count(
            &format!("gc_{name}_{:?}", count.operation).to_lowercase(),
            count.requests,
            "requests",
        )?;
    }
    Ok(time)
}
