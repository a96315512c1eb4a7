//! Power loss at arbitrary moments. The catalog runs on the embedded store and the local object store, both
//! on one disk that retains only synced data.

mod machine;
mod workload;

use std::sync::Arc;

use braid_objects::{Lossy, Synced};
use braid_types::{ManualClock, Random, SeededRandom, Time};

use machine::Machine;
use workload::Acknowledged;

const SEEDS: u64 = 60;

/// The power fails within this many disk changes: enough for a dozen commits on average.
const CHANGES: usize = 4_000;

/// Returns a random number below `end`.
fn below(random: &SeededRandom, end: usize) -> usize {
    let random: &dyn Random = random;
    usize::try_from(u64::from_le_bytes(random.bytes()) % end as u64).unwrap()
}

/// Runs on a fresh disk until the power fails, then again on the surviving data, and reports any
/// inconsistency. The disk ignores syncs of the kind `forgets`.
async fn lose_power(seed: u64, forgets: Option<Synced>) -> Result<Acknowledged, String> {
    let random = SeededRandom::new(seed);
    let mut disk = Lossy::default();
    // The folders are created and synced once, at the beginning.
    if let Some(folder @ (Synced::Content | Synced::Root)) = forgets {
        disk.forget(folder);
    }
    let clock = Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)));
    // Each boot generates different ids.
    let mut starts = seed * 100..;
    let mut start = |disk: &Lossy| Machine::start(disk, &clock, starts.next().expect("it has no end"));
    start(&disk)?.prepare().await;
    if let Some(forgotten) = forgets {
        disk.forget(forgotten);
    }
    let mut told = Acknowledged::default();
    for _life in 0..2 {
        // Tasks left over from the previous boot must not write to the new disk.
        disk = disk.after_crash();
        disk.die_after(below(&random, CHANGES));
        // The power may fail while the stores are opened.
        if let Ok(machine) = start(&disk) {
            machine.work_until_death(&random, &mut told).await;
        }
        disk = disk.after_crash();
        let machine = start(&disk)?;
        machine.check(&told).await?;
        machine.go_on(&mut told).await?;
    }
    Ok(told)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_acknowledged_outlives_a_loss_of_power() {
    let (mut commits, mut merges) = (0, 0);
    for seed in 0..braid_test_inputs::short_or_full(2, SEEDS) {
        let told =
            Box::pin(lose_power(seed, None)).await.unwrap_or_else(|wrong| panic!("seed {seed}: {wrong}"));
        commits += told.commits.len();
        merges += told.merges;
    }
    assert!(
        !braid_test_inputs::is_full_run() || commits > 300 && merges > 60,
        "the machine lives long enough: {commits} commits, {merges} merges"
    );
}

/// Checks that the test above would fail if any one sync were omitted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_sync_is_needed() {
    let all = [Synced::Database, Synced::File, Synced::Shard, Synced::Content, Synced::Root, Synced::Index];
    for synced in all {
        let mut lost = false;
        for seed in 0..SEEDS {
            // On such a disk a database may be arbitrarily corrupt and may abort.
            let ended = tokio::spawn(lose_power(seed, Some(synced))).await;
            lost = ended.map_or(true, |ended| ended.is_err());
            if lost {
                break;
            }
        }
        assert!(lost, "nothing was lost without syncs of {synced:?}");
    }
}

mod long {
    braid_test_inputs::full_runs!(what_was_acknowledged_outlives_a_loss_of_power);
}
