//! Benchmarks of a server, called over gRPC by clients with one connection each. Clients and
//! server share the machine's cores.
//!
//! The floors are a no-op call, and appending a page to a file in the data folder and syncing it. A staged
//! put is durable once acknowledged; group commit lets its rate exceed the sync rate.

mod backend;
mod cluster;
mod environment;
mod erase;
mod express;
mod feed;
mod fleet;
mod floor;
mod gateway;
mod history;
mod http;
mod inline;
mod limits;
mod merging;
mod pool;
mod processes;
mod references;
mod rights;
mod search;
mod small_objects;
mod staging;
mod transactions;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context;
use braid_client::{Client, CommitBranch, Link};

use crate::figures::Figures;
use fleet::Fleet;
use floor::Floors;
use pool::Pool;
use processes::Process;

const CLIENTS: usize = 64;
/// Number of objects uploaded, staged and read.
const OBJECTS: usize = 5000;
/// Changes per commit.
const CHANGES: usize = 1000;
/// Calls per read-only round.
const STATS: usize = 20_000;

/// Runs one suite.
pub(crate) fn measure(figures: &mut Figures, suite: &str) -> anyhow::Result<()> {
    match suite {
        "service" => serve(async |_, fleet, folder| measure_server(figures, fleet, folder).await),
        "merging" => serve(async |_, fleet, folder| merging::measure(figures, fleet, folder).await),
        "gateway" => serve(async |server, fleet, _| gateway::measure(figures, server, fleet).await),
        "references" => serve(async |server, fleet, _| references::measure(figures, server, fleet).await),
        "rights" => serve(async |server, fleet, _| rights::measure(figures, server, fleet).await),
        "txn" => block_on(transactions::measure(figures)),
        "gc" => block_on(cluster::gc::measure(figures)),
        "billion" => block_on(cluster::billion::measure(figures)),
        "history" => block_on(history::measure(figures)),
        "cluster" => block_on(cluster::measure(figures)),
        "express" => block_on(express::measure(figures)),
        "feed" => block_on(feed::measure(figures)),
        "search" => block_on(search::measure(figures)),
        "backup" => block_on(cluster::backups::measure(figures)),
        "erase" => block_on(erase::measure(figures)),
        "inline" => block_on(inline::measure(figures)),
        _ => anyhow::bail!("there is no suite '{suite}'"),
    }
}

fn block_on(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    tokio::runtime::Runtime::new()?.block_on(Box::pin(work))
}

/// Starts a server and its clients and runs `work`, which receives a folder on the server's data disk.
fn serve(work: impl AsyncFnOnce(&Process, &Fleet, &Path) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    let folder = tempfile::Builder::new()
        .prefix("braid-benches-")
        .tempdir()
        .context("cannot create a temporary folder")?;
    runtime.block_on(async {
        let (server, key) = Process::up(&folder.path().join("data")).await?;
        let fleet = Fleet::with_key(&server.grpc, key, CLIENTS).await?;
        Box::pin(work(&server, &fleet, folder.path())).await
    })
}

async fn measure_server(figures: &mut Figures, fleet: &Fleet, folder: &Path) -> anyhow::Result<()> {
    let pool = Pool::upload(fleet, OBJECTS).await?;
    let mut floors = Floors::new(fleet, folder);
    staging::measure(figures, fleet, &pool, &mut floors).await?;
    stats(figures, "staged", fleet, &pool, &mut floors).await?;
    commit(fleet, &pool).await?;
    stats(figures, "committed", fleet, &pool, &mut floors).await?;
    commits(figures, fleet, &pool, &mut floors).await?;
    floors.print(figures)
}

/// Looks up every object on the branch several times.
async fn stats(
    figures: &mut Figures,
    state: &str,
    fleet: &Fleet,
    pool: &Pool,
    floors: &mut Floors<'_>,
) -> anyhow::Result<()> {
    let stat = |client: Client, (repository, reference, path): (_, _, _)| async move {
        Ok(client.stat_object(&repository, &reference, &path).await.map(drop)?)
    };
    let of = |link: &Link| (pool.repository.clone(), pool.reference.clone(), link.path.clone());
    let round = async || fleet.each(pool.links.iter().cycle().take(STATS).map(of).collect(), stat).await;
    let beside = floors.beside(round).await?;
    let stats = figures.rate(&format!("stat_per_s_{state}"), STATS, beside.time, "calls/s")?;
    figures.ratio(&format!("stat_{state}_of_echo"), stats, beside.echoes_per_s)
}

/// Each round commits `CHANGES` puts to a tree of the other objects.
async fn commits(
    figures: &mut Figures,
    fleet: &Fleet,
    pool: &Pool,
    floors: &mut Floors<'_>,
) -> anyhow::Result<()> {
    let (client, changed) = (fleet.first(), &pool.links[..CHANGES]);
    let round = async || {
        let paths = changed.iter().map(|link| link.path.clone()).collect();
        client.delete_objects(&pool.repository, &pool.branch, paths).await?;
        commit(fleet, pool).await?;
        client.link_uploads(&pool.repository, &pool.branch, changed.to_vec()).await?;
        commit(fleet, pool).await
    };
    let beside = floors.beside(round).await?;
    figures.time("commit_1k_changes_ms", beside.time)?;
    figures.ratio("commit_1k_changes_in_fdatasyncs", beside.time.as_secs_f64(), 1.0 / beside.syncs_per_s)
}

async fn commit(fleet: &Fleet, pool: &Pool) -> anyhow::Result<Duration> {
    let request = CommitBranch {
        repository: pool.repository.clone(),
        branch: pool.branch.clone(),
        message: "changes".to_owned(),
        metadata: BTreeMap::new(),
        allow_empty: false,
        date: None,
    };
    let started = Instant::now();
    fleet.first().commit(request).await?;
    Ok(started.elapsed())
}
