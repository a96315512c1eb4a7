//! Creation of the lake in a repository that does not have it yet.

use anyhow::{Context, ensure};

use crate::call::{Call, Expected, List, Request};
use crate::client_pool::ClientPool;
use crate::count::grouped;
use crate::lake::{self, Lake, ROOT, SEED_BYTES, SEEDS};

const MAIN: &str = "main";
/// The branch's committed state, which excludes leftover uncommitted changes.
const COMMITTED: &str = "main@";
/// Objects per commit.
const PART: u64 = 1_000_000;
/// Objects per call.
const BATCH: usize = 1000;

/// Fills the repository, or resumes an incomplete fill. Reports progress on standard error.
pub(crate) async fn fill(
    client_pool: &mut ClientPool,
    name: &str,
    lake: Lake,
    namespace: Option<&str>,
) -> anyhow::Result<()> {
    client_pool.first().create_repository(namespace).await.context("cannot create the repository")?;
    if is_there(client_pool, SEEDS[1]).await? && is_there(client_pool, &lake::path(lake.objects - 1)).await? {
        return check_end(client_pool, lake).await;
    }
    seed(client_pool).await?;
    for first in (0..lake.objects).step_by(PART as usize) {
        let end = (first + PART).min(lake.objects);
        if !is_there(client_pool, &lake::path(end - 1)).await? {
            fill_part(client_pool, first..end).await?;
        }
        eprintln!("{name}: {} of {} objects", grouped(end), grouped(lake.objects));
    }
    check_end(client_pool, lake).await
}

/// Returns whether this path is committed.
async fn is_there(client_pool: &mut ClientPool, path: &str) -> anyhow::Result<bool> {
    let request = Request::List(List {
        at: COMMITTED.to_owned(),
        prefix: path.to_owned(),
        after: String::new(),
        amount: 1,
        directories: false,
    });
    Ok(client_pool.first().ask(&request).await?.items > 0)
}

/// Uploads the seed objects, whose content all other objects share.
async fn seed(client_pool: &mut ClientPool) -> anyhow::Result<()> {
    if is_there(client_pool, SEEDS[1]).await? {
        return Ok(());
    }
    for (number, path) in SEEDS.into_iter().enumerate() {
        let (branch, path, bytes) = (MAIN.to_owned(), path.to_owned(), SEED_BYTES as usize);
        let expected = Expected::Object { path: path.clone(), bytes: SEED_BYTES };
        let put = Request::Put { branch, path, bytes, fill: b'0' + number as u8 };
        client_pool.first().call(&Call::new("put", put, expected)).await?;
    }
    commit(client_pool).await
}

async fn fill_part(client_pool: &mut ClientPool, numbers: std::ops::Range<u64>) -> anyhow::Result<()> {
    let paths: Vec<String> = numbers.map(lake::path).collect();
    let copy = |paths: &[String]| {
        let (branch, source) = (MAIN.to_owned(), SEEDS[0].to_owned());
        Call::preparing(Request::Copy { branch, source, paths: paths.to_vec() })
    };
    client_pool.each(paths.chunks(BATCH).map(copy).collect()).await?;
    commit(client_pool).await
}

async fn commit(client_pool: &mut ClientPool) -> anyhow::Result<()> {
    client_pool
        .first()
        .ask(&Request::Commit { branch: MAIN.to_owned() })
        .await
        .context("the lake cannot be committed")?;
    Ok(())
}

/// Checks the lake's size, since the expected responses depend on it.
async fn check_end(client_pool: &mut ClientPool, lake: Lake) -> anyhow::Result<()> {
    let after = lake::path(lake.objects - 1);
    let list =
        List { at: COMMITTED.to_owned(), prefix: ROOT.to_owned(), after, amount: 1, directories: false };
    let more = client_pool.first().ask(&Request::List(list)).await?.items;
    ensure!(
        more == 0,
        "the repository already has more than {} objects: use another one",
        grouped(lake.objects)
    );
    Ok(())
}
