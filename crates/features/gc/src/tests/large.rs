//! Collections with much to delete, and with more staged entries than one snapshot lasts for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_catalog::Folder;
use braid_catalog::testing::lake::Lake;
use braid_catalog::testing::world::World;
use braid_types::{GcState, xid};
use tokio::sync::Notify;

use crate::testing::bucket::{Bucket, DAY};

/// Returns a bucket with uploads in quarantine, which are spread over all shards.
async fn with_condemned(objects: usize) -> Arc<Bucket> {
    let lake = Lake::with_fast_imports().await.restarted_with(|settings| settings.gc_buffer_rows = 500_000);
    let bucket = Bucket::over(lake).await;
    let catalog = &bucket.lake.catalog;
    let id = xid::encode([0; 12]);
    for _ in 0..objects {
        let partition = xid::encode(catalog.random().bytes());
        bucket.objects.lock().insert(format!("mem://lake/data/{partition}/{id}"), catalog.now());
    }
    assert_eq!(bucket.collect(DAY).await.quarantined.objects, objects as u64);
    bucket
}

#[tokio::test]
async fn batches_of_deletions_are_full_however_many_shards_they_span() {
    let bucket = with_condemned(20_000).await;
    let ranges = &bucket.lake.world.ranges;
    ranges.folder(Folder::Gc).take_reads();
    ranges.marker.reads.store(0, Ordering::Relaxed);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 20_000);
    assert!(bucket.stored().is_empty());
    assert_eq!(*bucket.batches.lock(), [1_000; 20]);
    assert!(ranges.folder(Folder::Gc).take_reads() <= 10);
    assert!(ranges.marker.reads.load(Ordering::Relaxed) <= 10);
}

#[tokio::test]
async fn a_refused_object_is_named_and_stays_condemned_while_the_others_go() {
    let bucket = with_condemned(50).await;
    let locked = bucket.stored().pop_first().unwrap();
    *bucket.locked.lock() = Some(locked.clone());
    bucket.start(Duration::ZERO).await;
    let status = bucket.run().await.unwrap();
    assert_eq!((status.state, status.deleted.objects, status.quarantined.objects), (GcState::Failed, 49, 1));
    assert!(status.note.unwrap().contains(&locked));
    assert_eq!(bucket.stored(), [locked].into());
    *bucket.locked.lock() = None;
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
}

/// Makes each transaction take a minute until `is_over`, and so each page of staged entries. Rings the alarm after `minutes`.
fn slow_down(world: World, minutes: i64, alarm: Arc<Notify>, is_over: Arc<AtomicBool>) {
    world.clone().interrupt(move || async move {
        if minutes == 0 {
            alarm.notify_one();
            tokio::task::yield_now().await;
        }
        if !is_over.load(Ordering::Relaxed) {
            world.clock.advance(Duration::from_secs(60));
            slow_down(world, minutes - 1, alarm, is_over);
        }
    });
}

#[tokio::test]
async fn staged_entries_that_outlast_snapshots_are_kept_while_they_move_or_are_committed() {
    for minutes in 4..20 {
        let bucket = Bucket::new().await;
        let lake = &bucket.lake;
        for number in 0..70 {
            bucket.put("main", &format!("m{number:02}")).await;
        }
        bucket.upload().await;
        lake.world.clock.advance(2 * DAY);
        let alarm = Arc::new(Notify::new());
        let is_over = Arc::new(AtomicBool::new(false));
        slow_down(lake.world.clone(), minutes, Arc::clone(&alarm), Arc::clone(&is_over));
        let write = async {
            alarm.notified().await;
            match minutes % 2 {
                // From the part that the scan has yet to read into the part that it has read.
                0 => lake.move_object("main", ["m69", "a"], true).await.unwrap(),
                _ => drop(lake.commit("main").await),
            }
        };
        let (status, ()) = tokio::join!(Box::pin(bucket.collect(DAY)), Box::pin(write));
        is_over.store(true, Ordering::Relaxed);
        assert_eq!(status.quarantined.objects, 1, "after {minutes} minutes");
        assert!(minutes % 2 == 1 || !lake.record_of("main").await.sealed.is_empty());
        assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
        assert_eq!(bucket.read("main").await.unwrap().len(), 70);
    }
}
