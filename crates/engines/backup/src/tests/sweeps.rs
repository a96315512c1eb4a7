//! Deleting backups that share files.

use std::sync::atomic::Ordering;

use super::world::{World, advance, finish};
use super::*;
use crate::deletion::sweep;
use crate::files::{INDEX, SHARED};

/// Returns two backups that share some files.
async fn two_backups() -> (World, String, String) {
    let mut world = World::new(1, 300).await;
    let older = world.back_up(None).await;
    world.put((0..100).map(|number| number * 10)).await;
    let newer = world.back_up(Some(&older)).await;
    (world, older, newer)
}

#[tokio::test]
async fn the_base_can_be_deleted_at_any_step_of_a_backup() {
    for steps in 0.. {
        let mut world = World::new(2, 300).await;
        let base = world.back_up(None).await;
        world.put((0..30).map(|number| number * 100)).await;
        let plan = world.plan(Some(&base)).await;
        let mut writer = world.open(&plan).await;
        let has_more = advance(&mut writer, steps).await;
        world.delete_backup(&base).await.unwrap();
        finish(writer).await;
        world.assert_whole(&plan.name).await;
        if !has_more {
            break;
        }
    }
}

#[tokio::test]
async fn a_deletion_that_stops_at_any_file_stays_listed_and_can_be_repeated() {
    for deletions in 0.. {
        let (world, older, newer) = two_backups().await;
        world.deletions.store(deletions, Ordering::Relaxed);
        if world.delete_backup(&older).await.is_ok() {
            break;
        }
        assert!(!world.keys(&older).await.is_empty());
        world.delete_backup(&older).await.unwrap();
        assert!(world.keys(&older).await.is_empty());
        world.assert_whole(&newer).await;
        world.assert_swept().await;
    }
}

#[tokio::test]
async fn a_sweep_with_little_memory_takes_several_passes_and_leaves_foreign_files() {
    let (world, older, newer) = two_backups().await;
    world.delete(&world.keys(&older).await).await.unwrap();
    sweep(&*world.place, &world, 2).await.unwrap();
    world.assert_swept().await;
    files::put(&*world.place, "_parts/read-me", Bytes::new()).await.unwrap();
    world.delete_backup(&newer).await.unwrap();
    assert_eq!(world.keys("").await, ["_parts/read-me"]);
}

#[tokio::test]
async fn no_shared_file_is_deleted_while_an_index_is_damaged() {
    let (world, older, newer) = two_backups().await;
    let shared = world.keys(SHARED).await;
    let index = world.keys(&format!("{newer}/{INDEX}")).await.remove(0);
    files::put(&*world.place, &index, "other".into()).await.unwrap();
    assert!(world.delete_backup(&older).await.unwrap_err().message().contains(&index));
    assert_eq!(world.keys(SHARED).await, shared);
    world.delete_backup(&newer).await.unwrap();
    assert!(world.keys(SHARED).await.is_empty());
}

#[tokio::test]
async fn a_late_run_does_not_replace_the_manifest_with_one_whose_files_were_swept() {
    let mut world = World::new(3, 300).await;
    let plan = Plan { lanes: 1, ..world.plan(None).await };
    let mut late = world.open(&plan).await;
    advance(&mut late, 2).await;
    world.sizes.part_rows = 20;
    finish(world.open(&plan).await).await;
    sweep(&*world.place, &world, 1000).await.unwrap();
    finish(late).await;
    world.assert_whole(&plan.name).await;
}

#[tokio::test]
async fn every_backup_stays_whole_through_random_changes_crashes_and_concurrent_deletions() {
    for seed in 0..20 {
        println!("seed {seed}");
        let mut world = World::new(seed, 300).await;
        let mut kept = vec![world.back_up(None).await];
        for _ in 0..10 {
            let from = world.below(3000);
            world.remove(from..from + world.below(600)).await;
            let changed = (world.below(3000)..4000).step_by(1 + world.below(100) as usize);
            world.put(changed.take(100)).await;
            let plan = world.plan(kept.last()).await;
            let deleted: Vec<_> = kept.extract_if(.., |_| world.below(3) == 0).collect();
            let mut paused = world.open(&plan).await;
            advance(&mut paused, world.below(15)).await;
            let resumed = world.open(&plan).await;
            let deletions =
                futures::future::try_join_all(deleted.iter().map(|name| world.delete_backup(name)));
            tokio::join!(deletions, advance(&mut paused, world.below(8)), finish(resumed)).0.unwrap();
            drop(paused);
            kept.push(plan.name);
            for name in &kept {
                world.assert_whole(name).await;
            }
        }
        futures::future::try_join_all(kept.iter().map(|name| world.delete_backup(name))).await.unwrap();
        assert!(world.keys("").await.is_empty());
    }
}
