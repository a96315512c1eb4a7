//! The watch for copies, at the moments that a test with real processes cannot choose.

use std::time::Duration;

use braid_kv::{KeyRange, Mode, Outcome, ScanOptions};
use braid_types::{Reason, Result};
use bytes::Bytes;
use tokio::time::{Instant, sleep};

use super::backend::Backend;
use super::lake::{Lake, put, repo};
use super::world::World;
use crate::features::backups::take_over::{adopt_move, enter_standby, take_over};
use crate::guards::copies::{outdate_copies, watch_copies};
use crate::guards::deletion::guard_namespace;
use crate::guards::ownership::read_role;
use crate::operation::refs::repositories::get_repository;
use crate::transaction::load::load_feed_head;
use crate::{Catalog, FileUsage, InstallationRole, Settings};

const LEASE: Duration = Duration::from_secs(5);
const STORAGE: &str = "mem://storage";
const TOKEN: &str = "mem://storage/_braid/copies/test/0000000000000000/token";

/// Returns a new process that has not looked at the bucket yet.
fn process(world: &World, storage: &str) -> Lake {
    let plain = world.catalog();
    let settings = Settings {
        owner_location: Some(storage.to_owned()),
        owner_lease: LEASE,
        ..(*plain.settings).clone()
    };
    Lake { catalog: Catalog::new(plain.parts.clone(), settings), world: world.clone() }
}

async fn start(world: &World) -> Lake {
    let lake = process(world, STORAGE);
    watch_copies(&lake.catalog).await.unwrap();
    lake
}

async fn original() -> Lake {
    start(&Lake::over(World::on(Backend::Memory).await).await.world).await
}

/// Returns a copy of the rows, over the same files.
async fn copy_of(lake: &Lake) -> World {
    let mut copy = lake.world.clone();
    copy.kv = Backend::Memory.open(copy.clock.clone()).await;
    let snapshot = lake.world.kv.snapshot().await.unwrap();
    let mut txn = copy.kv.begin(Mode::Optimistic).await.unwrap();
    for (key, value) in snapshot.scan(&KeyRange::prefix(b""), ScanOptions::first(10_000)).await.unwrap() {
        txn.put(key, value);
    }
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    copy
}

async fn delete(lake: &Lake) -> Result<()> {
    guard_namespace(&lake.catalog, "mem://lake").permit(FileUsage::Unreferenced).await.map(drop)
}

/// Does what a server does in the background, and never returns.
async fn keep_watch(lake: &Lake) -> Result<()> {
    loop {
        sleep(LEASE * 2 / 5).await;
        watch_copies(&lake.catalog).await.unwrap();
    }
}

async fn assert_waits(lake: &Lake) {
    let refusal = delete(lake).await.unwrap_err();
    assert!(refusal.message().contains("braid backup take-over"), "{refusal}");
    assert_eq!(read_role(&lake.catalog,).await, Ok(InstallationRole::Copied));
    lake.put("main", "writes", "go on").await;
}

fn token(lake: &Lake) -> Bytes {
    lake.world.ranges.owners.files.lock()[TOKEN].clone()
}

fn set_token(lake: &Lake, content: Bytes) {
    lake.world.ranges.owners.files.lock().insert(TOKEN.to_owned(), content);
}

async fn count_epochs(lake: &Lake) -> usize {
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    load_feed_head(&lake.catalog.snapshot().await.unwrap(), &id).await.unwrap().epochs.len()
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
async fn a_fresh_copy_waits_for_the_answer_of_an_idle_original() {
    for storage in [STORAGE, "mem://elsewhere"] {
        let lake = original().await;
        let copy = process(&copy_of(&lake).await, storage);
        tokio::select! {
            () = assert_waits(&copy) => {}
            _ = keep_watch(&lake) => {}
        }
        assert_waits(&lake).await;
        take_over(&copy.catalog).await.unwrap();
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
    assert!(
        crate::guards::ownership::load_ownership(&moved_copy.catalog.snapshot().await.unwrap())
            .await
            .unwrap()
            .copied
            .is_some()
    );

    let copy = born(&copy_of(&moved).await, ["c", "4"]);
    assert_waits(&copy).await;
    take_over(&copy.catalog).await.unwrap();
    delete(&copy).await.unwrap();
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
        assert_eq!(take_over(&winner.catalog,).await, Ok(Vec::new()));
        assert_eq!(count_epochs(&winner).await, usize::from(is_copy));

        for other in [&loser, &start(&dormant).await] {
            let refusal = other.stage("main", &[put("a", "lost")]).await.unwrap_err();
            assert_eq!(refusal.reason(), Some(Reason::Replaced));
            assert!(delete(other).await.is_err());
        }
        delete(&winner).await.unwrap();

        take_over(&loser.catalog).await.unwrap();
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
        let has_survived = take_over(&dying.catalog).await.is_ok();
        copy.fuse.off();
        let next = start(&copy).await;
        take_over(&next.catalog).await.unwrap();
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
    take_over(&lake.catalog).await.unwrap();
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
    take_over(&other.catalog).await.unwrap();
    standby.put("main", "a", "1").await;
}
