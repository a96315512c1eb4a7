//! The watch for copies, at the moments that a test with real processes cannot choose.

use braid_catalog::extend::{load_feed_head, load_ownership};
use braid_catalog::testing::copied_stores::{
    LEASE, STORAGE, TOKEN, assert_waits, copy_of, delete, original, process, set_token, start,
};
use braid_catalog::testing::lake::{Lake, put, repo};
use braid_catalog::testing::world::World;
use braid_catalog::{Catalog, Settings, get_repository, watch_copies};
use braid_types::{Reason, Result};
use bytes::Bytes;
use tokio::time::sleep;

use crate::backups::take_over::{adopt_move, enter_standby, take_over_as_primary};

/// Does what a server does in the background, and never returns.
async fn keep_watch(lake: &Lake) -> Result<()> {
    loop {
        sleep(LEASE * 2 / 5).await;
        watch_copies(&lake.catalog).await.unwrap();
    }
}

async fn count_epochs(lake: &Lake) -> usize {
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    load_feed_head(&lake.catalog.snapshot().await.unwrap(), &id).await.unwrap().epochs.len()
}

#[tokio::test(start_paused = true)]
async fn a_fresh_copy_waits_for_the_answer_of_an_idle_original() {
    for storage in [STORAGE, "mem://elsewhere"] {
        let lake = original().await;
        let copy = process(&copy_of(&lake).await, storage);
        tokio::select! {
            () = assert_waits(&copy) => {}
            _ = keep_watch(&lake) => {}
        }
        assert_waits(&lake).await;
        take_over_as_primary(&copy.catalog).await.unwrap();
        assert_eq!(count_epochs(&copy).await, 1);
    }
}

#[tokio::test(start_paused = true)]
async fn the_copy_of_a_stopped_original_is_known_by_its_birthmarks_unless_it_was_moved() {
    let born = |world: &World, birthmarks: [&str; 2]| {
        let Lake { catalog, world } = process(world, STORAGE);
        let settings =
            Settings { birthmarks: birthmarks.map(str::to_owned).into(), ..(*catalog.settings).clone() };
        Lake { catalog: Catalog::new(catalog.parts.clone(), settings), world }
    };
    let lake = original().await;
    delete(&born(&lake.world, ["a", "1"])).await.unwrap();
    delete(&born(&lake.world, ["a", "2"])).await.unwrap();
    let moved = born(&copy_of(&lake).await, ["b", "3"]);
    adopt_move(&moved.catalog, 0, &["a", "2"].map(str::to_owned)).await.unwrap();
    delete(&moved).await.unwrap();

    let moved_copy = born(&copy_of(&moved).await, ["b", "3"]);
    adopt_move(&moved_copy.catalog, 0, &["d", "5"].map(str::to_owned)).await.unwrap();
    assert!(load_ownership(&moved_copy.catalog.snapshot().await.unwrap()).await.unwrap().copied.is_some());

    let copy = born(&copy_of(&moved).await, ["c", "4"]);
    assert_waits(&copy).await;
    take_over_as_primary(&copy.catalog).await.unwrap();
    delete(&copy).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn either_side_can_take_over_and_only_one_that_is_behind_begins_an_epoch() {
    for is_copy in [false, true] {
        let lake = original().await;
        let (copy, dormant) = (copy_of(&lake).await, copy_of(&lake).await);
        let (lake, copy) = (start(&lake.world).await, process(&copy, "mem://elsewhere"));
        delete(&lake).await.unwrap();
        assert_waits(&copy).await;
        assert_waits(&lake).await;
        let (winner, loser) = if is_copy { (copy, lake) } else { (lake, copy) };
        assert_eq!(take_over_as_primary(&winner.catalog,).await, Ok(Vec::new()));
        assert_eq!(count_epochs(&winner).await, usize::from(is_copy));

        for other in [&loser, &start(&dormant).await] {
            let refusal = other.stage("main", &[put("a", "lost")]).await.unwrap_err();
            assert_eq!(refusal.reason(), Some(Reason::Replaced));
            assert!(delete(other).await.is_err());
        }
        delete(&winner).await.unwrap();

        take_over_as_primary(&loser.catalog).await.unwrap();
        delete(&loser).await.unwrap();
        assert_eq!(delete(&winner).await.unwrap_err().reason(), Some(Reason::Replaced));
    }
}

#[tokio::test(start_paused = true)]
async fn a_take_over_that_dies_at_any_step_can_be_repeated() {
    for steps in 0.. {
        let lake = original().await;
        let copy = copy_of(&lake).await;
        let lake = start(&lake.world).await;
        let dying = process(&copy, STORAGE);
        copy.fuse.set(steps);
        let has_survived = take_over_as_primary(&dying.catalog).await.is_ok();
        copy.fuse.off();
        let next = start(&copy).await;
        take_over_as_primary(&next.catalog).await.unwrap();
        delete(&next).await.unwrap();
        assert_eq!(delete(&lake).await.unwrap_err().reason(), Some(Reason::Replaced), "{steps}");
        if has_survived {
            return;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_damaged_token_stops_deletions_until_a_take_over() {
    let lake = original().await;
    set_token(&lake, Bytes::from_static(b"damaged"));
    assert!(delete(&lake).await.unwrap_err().message().contains(TOKEN));
    take_over_as_primary(&lake.catalog).await.unwrap();
    delete(&lake).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_standby_refuses_writes_until_any_of_its_nodes_has_taken_over() {
    let world = copy_of(&original().await).await;
    enter_standby(&world.catalog()).await.unwrap();
    let files = world.ranges.owners.files.lock().clone();
    let (standby, other) = (start(&world).await, start(&world).await);
    let refusal = standby.stage("main", &[put("a", "1")]).await.unwrap_err();
    assert!(
        refusal.reason() == Some(Reason::Standby) && refusal.message().contains("take-over"),
        "{refusal}"
    );
    assert_eq!(*world.ranges.owners.files.lock(), files);
    take_over_as_primary(&other.catalog).await.unwrap();
    standby.put("main", "a", "1").await;
}
