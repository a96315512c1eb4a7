//! The watch for copies, at the moments that a test with real processes cannot choose.

use std::time::Duration;

use bytes::Bytes;
use tokio::time::{Instant, sleep};

use crate::guards::copies::{outdate_copies, watch_copies};
use crate::testing::copied_stores::{
    LEASE, STORAGE, TOKEN, assert_waits, copy_of, delete, original, process, set_token, start,
};
use crate::testing::lake::Lake;

fn token(lake: &Lake) -> Bytes {
    lake.world.ranges.owners.files.lock()[TOKEN].clone()
}

#[tokio::test(start_paused = true)]
async fn a_copy_is_left_behind_by_a_start_a_write_a_stop_and_a_deletion() {
    for step in ["start", "write", "stop", "deletion"] {
        let lake = original().await;
        let copy = copy_of(&lake).await;
        if step == "stop" {
            lake.put("main", "a", "1").await;
            outdate_copies(&lake.catalog).await.unwrap();
        }
        sleep(2 * LEASE).await;
        match step {
            "start" => drop(start(&lake.world).await),
            "write" => {
                lake.put("main", "a", "1").await;
                watch_copies(&lake.catalog).await.unwrap();
            }
            "deletion" => delete(&lake).await.unwrap(),
            _ => {}
        }
        assert_waits(&process(&copy, STORAGE)).await;
        assert_waits(&lake).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_copy_from_the_middle_of_a_collection_is_left_behind_by_its_rest() {
    let lake = original().await;
    let copy = copy_of(&lake).await;
    delete(&lake).await.unwrap();
    sleep(2 * LEASE).await;
    watch_copies(&lake.catalog).await.unwrap();
    assert_waits(&process(&copy, STORAGE)).await;
}

#[tokio::test(start_paused = true)]
async fn a_lost_token_does_not_let_an_old_copy_pass() {
    let lake = original().await;
    let copy = copy_of(&lake).await;
    let lake = start(&lake.world).await;
    lake.world.ranges.owners.files.lock().clear();
    watch_copies(&lake.catalog).await.unwrap();
    assert_waits(&process(&copy, STORAGE)).await;
}

#[tokio::test(start_paused = true)]
async fn a_copy_stays_noticed_and_writes_a_missing_mark_again() {
    let lake = original().await;
    let copy = copy_of(&lake).await;
    let lake = start(&lake.world).await;
    start(&copy).await;
    lake.world.ranges.owners.files.lock().retain(|name, _| name == TOKEN);
    assert_waits(&start(&copy).await).await;
    assert_waits(&lake).await;
}

#[tokio::test(start_paused = true)]
async fn a_crash_at_any_step_needs_no_take_over() {
    let world = original().await.world;
    for steps in 0.. {
        let dying = process(&world, STORAGE);
        world.fuse.set(steps);
        let has_survived = delete(&dying).await.is_ok();
        world.fuse.off();
        delete(&process(&world, STORAGE)).await.unwrap();
        if has_survived {
            return assert!(steps > 3);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn nodes_of_one_store_and_their_late_writes_need_no_take_over() {
    let first = original().await;
    let (early, mut world) = (token(&first), first.world.clone());
    world.commit_delay = Duration::from_millis(3);
    let nodes = [(); 4].map(|()| process(&world, STORAGE));
    for _ in 0..40 {
        futures::future::try_join_all(nodes.iter().map(delete)).await.unwrap();
        set_token(&first, early.clone());
        sleep(LEASE).await;
    }
    delete(&first).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_token_that_another_node_has_just_drawn_is_not_foreign() {
    let lake = original().await;
    let other = process(&lake.world, STORAGE);
    // The first look has read the store when it waits for this lock, and reads the file after the other has written it.
    let held = lake.catalog.own_tokens.lock().await;
    let publish = async {
        sleep(Duration::from_secs(1)).await;
        watch_copies(&other.catalog).await.unwrap();
        drop(held);
    };
    tokio::join!(delete(&lake), publish).0.unwrap();
}

#[tokio::test(start_paused = true)]
async fn an_idle_server_only_reads_and_a_new_installation_does_not_wait() {
    let (begun, lake) = (Instant::now(), original().await);
    delete(&lake).await.unwrap();
    assert!(begun.elapsed() < LEASE);
    outdate_copies(&lake.catalog).await.unwrap();
    let last = token(&lake);
    lake.world.ranges.owners.take_reads();
    sleep(100 * LEASE).await;
    watch_copies(&lake.catalog).await.unwrap();
    outdate_copies(&lake.catalog).await.unwrap();
    assert_eq!((token(&lake), lake.world.ranges.owners.take_reads()), (last, 2));
}
