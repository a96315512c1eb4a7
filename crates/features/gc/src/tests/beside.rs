//! Random histories while collections run.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::SystemScope;
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{branch, expr, repo};
use braid_catalog::testing::world::World;
use braid_types::{Code, CommitId, Random, Result, SeededRandom};

use super::gc::{copy_from, random_step};
use crate::testing::bucket::{Bucket, DAY};

/// Lets other tasks go ahead, by a random number of steps, before each transaction.
fn interleave(world: World, random: Arc<dyn Random>) {
    world.clone().interrupt_begin(move || async move {
        let [turns] = random.bytes();
        interleave(world, random);
        for _ in 0..turns % 8 {
            tokio::task::yield_now().await;
        }
    });
}

/// A step that may bring old data back.
async fn revive(
    bucket: &Arc<Bucket>,
    commits: &[CommitId],
    [kind, which, first, second]: [u8; 4],
) -> Result<Option<CommitId>> {
    let (lake, [at, to]) = (&bucket.lake, [first, second].map(|number| format!("d/{}", number % 6)));
    let old = commits[commits.len().saturating_sub(1 + usize::from(which % 4))].to_hex();
    match kind % 5 {
        0 => drop(lake.stage("main", &[copy_from(&old, &at, &to)]).await?),
        1 => {
            if let Some(uri) = bucket.stored().into_iter().nth(usize::from(which % 8)) {
                bucket.import("side", uri, &to).await?;
            }
        }
        2 => drop(
            lake.catalog.hard_reset(&SystemScope, &repo(), &branch("side"), &expr(&old), &lake.by()).await?,
        ),
        _ => {
            lake.try_commit("main").await?;
            return lake
                .catalog
                .revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by())
                .await
                .map(Some);
        }
    }
    Ok(None)
}

async fn write(bucket: &Arc<Bucket>, commits: &mut Vec<CommitId>, random: &dyn Random) {
    for step in 0..25 {
        let made = match step % 3 {
            0 => Box::pin(revive(bucket, commits, random.bytes())).await,
            _ => Box::pin(random_step(bucket, random.bytes())).await,
        };
        // A tree may be deleted while a request that names an expired commit reads it.
        match made {
            Ok(made) => commits.extend(made),
            Err(error) => assert!(error.code().http() < 500 || error.code() == Code::Corrupt, "{error}"),
        }
        for name in ["main", "side"] {
            bucket.read(name).await.unwrap();
        }
    }
}

#[tokio::test]
async fn nothing_is_lost_that_a_branch_or_a_live_commit_refers_to() {
    for seed in 0..braid_test_inputs::short_or_full(1, Backend::cases(10)) {
        println!("seed {seed}");
        let (bucket, _) = Bucket::with_garbage().await;
        let (random, mut commits, mut deleted) =
            (SeededRandom::new(seed.into()), vec![bucket.lake.branch("side", "main").await], 0);
        interleave(bucket.lake.world.clone(), Arc::new(SeededRandom::new(seed.into())));
        for _ in 0..3 {
            bucket.lake.world.clock.advance(2 * DAY);
            let is_writing = Cell::new(true);
            let collect = async {
                while is_writing.get() {
                    deleted += bucket.collect(Duration::ZERO).await.deleted.files;
                }
            };
            let writer = async {
                write(&bucket, &mut commits, &random).await;
                is_writing.set(false);
            };
            tokio::join!(Box::pin(collect), Box::pin(writer));
            for at in commits.iter().map(CommitId::to_hex).chain(["main".into(), "side".into()]) {
                assert!(
                    matches!(
                        bucket.read(&at).await.map_err(|error| error.code()),
                        Ok(_) | Err(Code::DataNotFound)
                    ),
                    "{at}"
                );
            }
        }
        assert!(deleted > 0);
    }
}

mod long {
    braid_test_inputs::full_runs!(nothing_is_lost_that_a_branch_or_a_live_commit_refers_to);
}
