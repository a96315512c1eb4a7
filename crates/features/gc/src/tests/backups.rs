//! The schedule of collections, and the packs of a collection that is stopped at any step.

use braid_catalog::extend::{GcKey, load_packs};
use braid_catalog::testing::lake::repo;
use braid_kv::ScanOptions;
use braid_types::GcState;

use crate::control::find_collections_to_run;
use crate::schedule::start_due_collections;
use crate::testing::bucket::{Bucket, DAY};

#[tokio::test]
async fn the_schedule_starts_a_collection_in_each_interval() {
    let (bucket, _) = Bucket::with_garbage().await;
    let (catalog, mut started) = (&bucket.lake.catalog, Vec::new());
    for _ in 0..3 {
        start_due_collections(catalog, 2 * DAY).await.unwrap();
        started.push(
            find_collections_to_run(catalog).await.unwrap()
                == [crate::control::AbandonedGcJob::Collection(repo())],
        );
        if started.last() == Some(&true) {
            bucket.run().await.unwrap();
        }
        bucket.lake.world.clock.advance(DAY);
    }
    assert_eq!(started, [true, false, true]);
}

mod long {
    use super::*;
    use braid_catalog::get_repository;

    #[tokio::test]
    async fn wherever_gc_is_stopped_the_commits_in_quarantine_are_packed() {
        for step in 0..10_000 {
            let (bucket, _) = Bucket::with_garbage().await;
            let (catalog, fuse) = (&bucket.lake.catalog, &bucket.lake.world.fuse);
            bucket.start(DAY).await;
            fuse.set(step);
            let is_finished = bucket.run().await.is_ok_and(|status| status.state == GcState::Finished);
            fuse.off();
            let (state, repository) =
                (catalog.snapshot().await.unwrap(), get_repository(catalog, &repo()).await.unwrap());
            let expired =
                state.scan(&GcKey::Expiry.range(&repository.id), ScanOptions::first(9)).await.unwrap();
            let packed = load_packs(&state, &repository).await.unwrap().manifest.commits();
            assert!(expired.is_empty() || packed == 4, "at step {step}");
            if is_finished {
                return assert_eq!(expired.len(), 2);
            }
        }
        panic!("GC never finished");
    }
}
