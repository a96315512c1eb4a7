//! Durable staged puts. The floor is a loop that commits the same rows to a store of the same kind, in batches.

use std::path::Path;
use std::time::{Duration, Instant};

use braid_client::{Client, Link, ResetScope};
use braid_kv::{Mode, Outcome};
use braid_types::{BranchName, RepositoryName};
use bytes::Bytes;

use super::super::backend::Backend;
use super::super::fleet::Fleet;
use super::super::pool::Pool;
use crate::figures::Figures;
use crate::timing::{ROUNDS, middle};

const OBJECTS: usize = 20_000;
/// Number of puts whose rows form one batch of the floor.
const BATCH: usize = 64;
/// Puts in flight for a single client.
const SOME: usize = 64;
/// Puts in flight per client, 1,024 in total, sent as separate calls or as one call.
const DEEP: usize = 16;
/// Key and value sizes of a put's rows, in bytes: the entry, the change log row, the request's result and the upload's note.
const ROWS: [(usize, usize); 4] = [(64, 200), (32, 420), (48, 90), (72, 35)];

type Put<T> = (RepositoryName, BranchName, T);

pub(super) async fn measure(
    figures: &mut Figures,
    backend: &Backend,
    fleet: &Fleet,
    folder: &Path,
) -> anyhow::Result<()> {
    let pool = Pool::upload(fleet, OBJECTS).await?;
    let deep = fleet.deep(DEEP);
    let (mut floors, mut together, mut some) = (Vec::new(), Vec::new(), Vec::new());
    let (mut calls, mut many) = (Vec::new(), Vec::new());
    for round in 0..ROUNDS {
        floors.push(floor(backend, folder, round).await?);
        some.push(put_all(fleet, &pool).await?);
        together.push(put_all(&fleet.some(1).deep(SOME), &pool).await?);
        calls.push(put_all(&deep, &pool).await?);
        many.push(put_batches(fleet, &pool).await?);
    }
    let rate = |times| OBJECTS as f64 / middle(times).as_secs_f64();
    let (floor, together, some) = (rate(floors), rate(together), rate(some));
    figures.rate(&backend.name("put_floor_per_s"), 1, Duration::from_secs_f64(1.0 / floor), "puts/s")?;
    figures.rate(&backend.name("put_64_per_s"), 1, Duration::from_secs_f64(1.0 / together), "puts/s")?;
    figures.ratio(&backend.name("put_64_of_floor"), together, floor)?;
    figures.rate(&backend.name("put_64_clients_per_s"), 1, Duration::from_secs_f64(1.0 / some), "puts/s")?;
    figures.ratio(&backend.name("put_64_clients_of_floor"), some, floor)?;
    figures.rate(&backend.name("put_1024_calls_per_s"), OBJECTS, middle(calls), "puts/s")?;
    figures.rate(&backend.name("put_1024_per_s"), OBJECTS, middle(many), "puts/s").map(drop)
}

/// Puts every object, starting with nothing staged.
async fn put_all(fleet: &Fleet, pool: &Pool) -> anyhow::Result<Duration> {
    fleet.first().reset_branch(&pool.repository, &pool.branch, ResetScope::All).await?;
    let calls = pool.links.iter().map(|link| (pool.repository.clone(), pool.branch.clone(), link.clone()));
    let put = |client: Client, (repository, branch, link): Put<Link>| async move {
        Ok(client.link_upload(&repository, &branch, link).await.map(drop)?)
    };
    fleet.each(calls.collect(), put).await
}

/// Puts every object, several per call.
async fn put_batches(fleet: &Fleet, pool: &Pool) -> anyhow::Result<Duration> {
    fleet.first().reset_branch(&pool.repository, &pool.branch, ResetScope::All).await?;
    let batches = pool.links.chunks(DEEP);
    let calls = batches.map(|links| (pool.repository.clone(), pool.branch.clone(), links.to_vec()));
    let put = |client: Client, (repository, branch, links): Put<Vec<Link>>| async move {
        Ok(client.link_uploads(&repository, &branch, links).await.map(drop)?)
    };
    fleet.each(calls.collect(), put).await
}

/// Commits the rows of the same number of puts, in batches.
async fn floor(backend: &Backend, folder: &Path, round: usize) -> anyhow::Result<Duration> {
    let folder = folder.join(format!("bare-{round}"));
    std::fs::create_dir_all(&folder)?;
    let store = backend.bare_store(&folder).await?;
    let started = Instant::now();
    for batch in 0..OBJECTS / BATCH {
        let mut transaction = store.begin(Mode::Optimistic).await?;
        for put in 0..BATCH {
            for (row, (key, value)) in ROWS.into_iter().enumerate() {
                let name = format!("{round:02}/{row}/{:08}/", batch * BATCH + put);
                let key: Bytes = name.bytes().chain(std::iter::repeat(b'k')).take(key).collect();
                transaction.put(key, vec![b'v'; value].into());
            }
        }
        let outcome = transaction.commit().await;
        anyhow::ensure!(matches!(outcome, Outcome::Committed(_)), "the floor's commit ended as {outcome:?}");
    }
    Ok(started.elapsed())
}
