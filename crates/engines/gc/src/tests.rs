//! The ledger against a count from scratch, its costs, and its migration.

mod lake;
mod migration;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::atomic::Ordering;

use braid_files::is_damage;
use braid_tree::PageFormat;
use braid_types::{Random, SeededRandom};

use self::lake::{Lake, address};
use crate::{Address, Manifest};

#[tokio::test]
async fn exactly_what_nothing_refers_to_is_condemned_although_workers_die() {
    for seed in 0..braid_test_inputs::number::<u64>("SEEDS", 8) {
        let random: &dyn Random = &SeededRandom::new(seed);
        let below = |end: usize| usize::from(u16::from_be_bytes(random.bytes())) % end;
        let mut lake = Lake::new([2, 7, 12, 5_000][seed as usize % 4], PageFormat::TINY);
        lake.slots = [3, 0][seed as usize / 4 % 2];
        let mut content: Vec<u64> = (0..80).collect();
        let mut versions = Vec::new();
        let mut files = HashSet::new();
        let mut previous = BTreeSet::new();
        for _ in 0..12 {
            for _ in 0..below(5) {
                content[below(80)] = below(130) as u64;
            }
            versions.push(content.clone());
            // Old versions come back, and their trees are written again.
            let mut live: Vec<_> = versions.iter().filter(|_| below(3) > 0).collect();
            live.drain(..live.len().saturating_sub(3));
            let mut trees = Vec::new();
            for version in &live {
                trees.push(lake.tree(version).await);
            }
            let pinned: Vec<_> = (0..below(20)).map(|_| below(130) as u64).collect();
            let mut used: BTreeSet<_> = live.into_iter().flatten().copied().map(address).collect();
            lake.stored.extend(used.iter().copied().chain([address(below(130) as u64)]));
            used.extend(pinned.iter().copied().map(address));
            lake.update(&trees, &pinned).await.unwrap();

            let garbage = &lake.stored - &used;
            assert_eq!(lake.due(lake.now).await, garbage, "seed {seed}");
            assert_eq!(lake.due(lake.now - 1).await, &previous & &garbage, "seed {seed}");
            assert_eq!(lake.ledger.manifest.condemned().objects, garbage.len() as u64);
            let live_files = lake.files_of(&trees).await;
            files.extend(live_files.iter().copied());
            assert_eq!(lake.due_files(lake.now).await, &files - &live_files, "seed {seed}");

            let deleted: Vec<_> = garbage.iter().copied().filter(|_| below(4) == 0).collect();
            lake.delete(&deleted).await;
            previous = &garbage & &lake.stored;
            lake.delete_unused_files().await;
        }
        assert!(lake.slots == 0 || lake.tasks.load(Ordering::Relaxed) > 20, "seed {seed}");
    }
}

#[tokio::test]
async fn one_commit_and_its_expiry_cost_about_the_same_in_a_lake_of_eight_times_the_uploads() {
    let mut costs = Vec::new();
    for objects in [3_000, 24_000] {
        let mut lake = Lake::new(64, PageFormat { max_in_top: 64, min: 16, max: 64, break_one_in: 16 });
        let mut content: Vec<u64> = (0..objects).collect();
        let old = lake.tree(&content).await;
        lake.update(&[old], &[]).await.unwrap();
        content[500] = objects;
        let new = lake.tree(&content).await;
        lake.folder.take_reads();
        let before = lake.stored_bytes();
        lake.update(&[old, new], &[]).await.unwrap();
        lake.update(&[new], &[]).await.unwrap();
        costs.push((lake.folder.take_reads(), lake.stored_bytes() - before));
        assert_eq!(lake.due(lake.now).await, BTreeSet::from([address(500)]));
    }
    println!("reads, and bytes written: {costs:?}");
    assert!(costs[1].0 <= 3 * costs[0].0 && costs[1].1 <= 3 * costs[0].1, "{costs:?}");
}

#[tokio::test]
async fn many_updates_leave_few_runs() {
    let mut lake = Lake::new(1_000, PageFormat::TINY);
    let mut trees = Vec::new();
    for number in 0..100 {
        trees.push(lake.tree(&[number]).await);
        lake.update(&trees, &[]).await.unwrap();
        let Manifest { files, objects, .. } = &lake.ledger.manifest;
        assert!(files.iter().chain(objects.values()).all(|shard| shard.counts.len() <= 4));
    }
}

#[tokio::test]
async fn a_pin_that_is_repeated_after_a_spill_still_ends_a_quarantine() {
    let mut lake = Lake::new(1, PageFormat::TINY);
    lake.stored.insert(address(1));
    lake.update(&[], &[]).await.unwrap();
    assert_eq!(lake.due(i64::MAX).await.len(), 1);
    lake.update(&[], &[1, 2, 1, 2]).await.unwrap();
    assert_eq!(lake.due(i64::MAX).await.len(), 0);
}

#[tokio::test]
async fn a_lost_file_or_a_lost_count_is_damage_and_a_damaged_response_is_not() {
    let mut lake = Lake::new(6, PageFormat::TINY);
    let content: Vec<u64> = (0..20).collect();
    let tree = lake.tree(&content).await;
    lake.update(&[tree], &[]).await.unwrap();
    lake.delete_unused_files().await;
    let whole: BTreeMap<_, _> = lake.folder.files.lock().clone();
    for name in whole.keys() {
        lake.folder.files.lock().remove(name);
        assert!(is_damage(&lake.update(&[], &[]).await.unwrap_err()), "{name}");
        lake.folder.files.lock().clone_from(&whole);
    }
    let shards = std::mem::take(&mut lake.ledger.manifest.objects);
    assert!(is_damage(&lake.update(&[], &[]).await.unwrap_err()));
    lake.ledger.manifest.objects = shards;
    lake.folder.damage_responses();
    lake.update(&[], &[]).await.unwrap();
    assert_eq!(lake.due(lake.now).await, content.into_iter().map(address).collect::<BTreeSet<Address>>());
}
