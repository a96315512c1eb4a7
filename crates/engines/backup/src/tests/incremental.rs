//! What incremental backups write, and how they go on after a failure.

use std::time::Duration;

use braid_kv::KeyRange;

use super::world::{World, advance, finish, key};
use super::*;
use crate::files::{INDEX, PROGRESS, SHARED};
use crate::incremental::Sizes;

#[tokio::test]
async fn a_change_of_one_percent_writes_under_five_wherever_it_is() {
    let mut world = World::new(1, 20_000).await;
    world.sizes = Sizes { part_rows: 1000, ..Sizes::default() };
    let mut last = world.back_up(None).await;
    let first = world.written();
    for kind in ["scattered", "inserted", "deleted", "clustered", "appended"] {
        match kind {
            "scattered" => world.put((0..200).map(|number| number * 1000)).await,
            "inserted" => world.put((0..200).map(|number| number * 1000 + 5)).await,
            "deleted" => world.remove((0..200).map(|number| number * 1000 + 10)).await,
            "clustered" => world.put((7000..7200).map(|number| number * 10)).await,
            _ => world.put(200_000..200_200).await,
        }
        let before = world.written();
        last = world.back_up(Some(&last)).await;
        let written = world.written() - before;
        assert!(written * 20 < first, "{kind}: {written} of {first} bytes");
    }
}

#[tokio::test]
async fn neither_deltas_nor_shrunken_parts_pile_up() {
    let mut world = World::new(2, 2000).await;
    world.sizes = Sizes { part_rows: 200, ..Sizes::default() };
    let mut last = world.back_up(None).await;
    for day in 0..25 {
        world.put((0..80).map(|number| number * 250 + day * 10)).await;
        last = world.back_up(Some(&last)).await;
        for part in world.parts(&last).await {
            let stored: u64 = part.files.iter().map(|file| file.bytes).sum();
            assert!(part.files.len() <= 6 && stored < part.size * 17 / 10 + 100, "day {day}");
        }
    }
    world.remove((0..20_000).filter(|number| number % 2000 != 0)).await;
    for _ in 0..2 {
        last = world.back_up(Some(&last)).await;
    }
    assert_eq!(world.parts(&last).await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn as_many_parts_are_written_at_once_as_there_are_lanes() {
    for has_base in [false, true] {
        let mut world = World::new(3, 5000).await;
        world.sizes.index_parts = 20;
        let base = world.back_up(None).await;
        world.put((0..5000).map(|number| number * 10)).await;
        let plan = world.plan(has_base.then_some(&base)).await;
        let mut writer = world.open(&plan).await;
        // Each step starts a lane. Later on, a lane may end while all others hang, so that none can be split to replace it.
        advance(&mut writer, plan.lanes as u32).await;
        world.faults.fail_on(SHARED, Operation::Put, plan.lanes + 1, Failure::Silence);
        let patience = Duration::from_secs(1);
        tokio::time::timeout(patience, advance(&mut writer, u32::MAX)).await.unwrap_err();
        // The lanes have used up all faults but one.
        for is_answered in [false, true] {
            let probe = files::put(&*world.place, "_parts/probe", Bytes::new());
            assert_eq!(tokio::time::timeout(patience, probe).await.is_ok(), is_answered);
        }
    }
}

#[tokio::test]
async fn a_run_that_is_lost_at_any_step_is_resumed_without_starting_again() {
    for steps in 0.. {
        let mut world = World::new(4, 600).await;
        let plan = Plan { lanes: 2, ..world.plan(None).await };
        let mut lost = world.open(&plan).await;
        let has_more = advance(&mut lost, steps).await;
        let indexed = lost.totals().rows;
        drop(lost);
        world.put(0..100).await;
        let resumed = world.open(&plan).await;
        assert!(resumed.totals().rows + 2 * 32 >= indexed, "after {steps} steps");
        finish(resumed).await;
        world.assert_whole(&plan.name).await;
        if !has_more {
            break;
        }
    }
}

#[tokio::test]
async fn damaged_progress_is_not_believed() {
    let mut world = World::new(5, 600).await;
    let plan = Plan { lanes: 1, ..world.plan(None).await };
    advance(&mut world.open(&plan).await, 5).await;
    let file = format!("{}/{PROGRESS}", plan.name);
    let mut progress = Manifest::read_at(&*world.place, &file).await.unwrap();
    progress.indexes[0].end = key(5000).to_vec();
    files::put(&*world.place, &file, serde_json::to_vec(&progress).unwrap().into()).await.unwrap();
    finish(world.open(&plan).await).await;
    world.assert_whole(&plan.name).await;
}

#[tokio::test]
async fn failed_requests_lose_no_row() {
    let mut world = World::new(6, 600).await;
    let base = world.back_up(None).await;
    world.put((0..60).map(|number| number * 100)).await;
    let plan = world.plan(Some(&base)).await;
    let mut writer = world.open(&plan).await;
    for file in [SHARED, INDEX, PROGRESS, manifest::KEY] {
        for operation in [Operation::Put, Operation::Get, Operation::Head] {
            world.faults.fail_on(file, operation, 2, Failure::LostReply);
        }
    }
    let mut failures = 0;
    while let Some(step) = writer.write_part().await.transpose() {
        failures += usize::from(step.inspect_err(|error| assert!(error.is_retryable())).is_err());
    }
    assert!(failures >= 6, "{failures}");
    world.faults.heal();
    writer.finish().await.unwrap();
    world.assert_whole(&plan.name).await;
}

#[tokio::test]
async fn damage_is_named_and_is_not_passed_on_to_the_next_backup() {
    for kind in [SHARED, INDEX, manifest::KEY] {
        for code in [Code::Corrupt, Code::DataNotFound] {
            let mut world = World::new(7, 200).await;
            let base = world.back_up(None).await;
            let file = world.keys("").await.into_iter().find(|key| key.contains(kind)).unwrap();
            match code {
                Code::Corrupt => files::put(&*world.place, &file, "other".into()).await.unwrap(),
                _ => world.place.delete(&file).await.unwrap(),
            }
            assert_eq!(world.read(&base).await.unwrap_err().code(), code, "{file}");
            world.back_up(Some(&base)).await;
            let place: Arc<dyn ObjectStore> = world.place.clone();
            for backup in list(&place, "s3://vault").await.unwrap().unwrap() {
                assert_eq!(backup.manifest.is_err(), backup.name == base, "{file}");
            }
        }
    }
}

#[tokio::test]
async fn omitted_ranges_are_left_out() {
    let mut world = World::new(8, 100).await;
    let omitted = vec![KeyRange::new(key(510), key(990)), KeyRange::new(key(10), key(500))];
    let plan = Plan { omitted, ..world.plan(None).await };
    finish(world.open(&plan).await).await;
    let keys: Vec<_> = world.read(&plan.name).await.unwrap().into_iter().map(|row| row.0).collect();
    assert_eq!(keys, [0, 500, 990].map(key));
}
