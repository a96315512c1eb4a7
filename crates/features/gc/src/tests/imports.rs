//! Collections beside running imports.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::testing::lake::{Lake, branch, prefix, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{ImportSource, ImportStore, SystemScope};
use braid_feature_exchange::{ImportRequest, ImportState, insert_import, load_import, run_import};
use braid_types::ImportId;

use crate::testing::bucket::{Bucket, DAY};

const SOURCE: &str = "mem://elsewhere/raw/";
const OBJECTS: usize = 25;

/// Returns a lake with one object that is garbage, and a source that makes three intervals.
async fn with_source() -> Arc<Bucket> {
    let mut lake = Lake::new().await;
    lake.world.part_entries = 1;
    lake.world.has_tiny_trees = true;
    let bucket = Bucket::over(lake.restarted()).await;
    for _ in 0..2 {
        bucket.put("main", "a").await;
        bucket.lake.commit("main").await;
        bucket.lake.world.clock.advance(2 * DAY);
    }
    let now = bucket.lake.catalog.now();
    bucket.objects.lock().extend((0..OBJECTS).map(|at| (format!("{SOURCE}{at:02}"), now)));
    bucket
}

async fn start(bucket: &Bucket) -> ImportId {
    let sources = vec![ImportSource::Prefix { uri: SOURCE.to_owned(), destination: prefix("raw/") }];
    let import =
        ImportRequest { branch: branch("main"), sources, commit: None, allow_empty: false, inventory: None };
    insert_import(&bucket.lake.catalog, &ClientScope::default(), &repo(), &import, bucket, &bucket.lake.by())
        .await
        .unwrap()
}

/// Runs an import until it ends or dies, and lets its lease expire.
async fn run(bucket: &Arc<Bucket>, id: ImportId) {
    let store: Arc<dyn ImportStore> = bucket.clone();
    let _ = run_import(&bucket.lake.catalog, &SystemScope, &repo(), id, &store).await;
    let world = &bucket.lake.world;
    world.fuse.off();
    world.clock.advance(Duration::from_secs(31));
}

#[tokio::test]
async fn a_collection_in_the_middle_of_an_import_deletes_only_what_that_cannot_need() {
    for steps in (1..).step_by(9) {
        let bucket = with_source().await;
        let lake = &bucket.lake;
        let before = lake.world.ranges.ids();
        let id = start(&bucket).await;
        lake.world.fuse.set(steps);
        run(&bucket, id).await;
        if !load_import(&lake.catalog, &repo(), id).await.unwrap().is_running() {
            assert!(steps > 50);
            return;
        }
        let written: Vec<_> =
            lake.world.ranges.ids().into_iter().filter(|file| !before.contains(file)).collect();
        let status = bucket.collect(Duration::ZERO).await;
        assert_eq!(status.deleted.objects, 1, "after {steps} steps");
        assert!(status.note.unwrap().contains("import"));
        let left = lake.world.ranges.ids();
        assert_eq!(before.iter().filter(|file| !left.contains(file)).count(), 2, "the first commit's tree");
        assert!(written.iter().all(|file| left.contains(file)), "after {steps} steps");

        run(&bucket, id).await;
        bucket.collect(Duration::ZERO).await;
        assert_eq!(lake.content("main").await.len(), 1 + OBJECTS, "after {steps} steps");
    }
}

#[tokio::test]
async fn the_fragments_of_an_import_are_collected_after_its_end() {
    let mut left = Vec::new();
    for is_full in [true, false] {
        let bucket = with_source().await;
        if !is_full {
            // Only the first collection lists the files of trees.
            bucket.collect(Duration::ZERO).await;
        }
        let id = start(&bucket).await;
        run(&bucket, id).await;
        assert!(matches!(
            load_import(&bucket.lake.catalog, &repo(), id).await.unwrap().state,
            ImportState::Finished { .. }
        ));
        let written = bucket.lake.world.ranges.ids().len();
        bucket.collect(Duration::ZERO).await;
        left.push(bucket.lake.world.ranges.ids().len());
        assert!(left.last() < Some(&written));
    }
    assert_eq!(left[0], left[1]);
}
