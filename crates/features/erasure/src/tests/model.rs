//! Plans in random histories, against a listing of every commit and branch. The feed is emptied, so it hides no omission.

use std::collections::BTreeSet;

use braid_catalog::extend::{open_view, packs};
use braid_catalog::testing::lake::{Lake, expr, path, repo};
use braid_catalog::testing::world::World;
use braid_catalog::{SystemScope, pack_commits, stat_object};
use braid_packs::DataVersion;
use braid_tree::Strategy;
use braid_types::{Random, SeededRandom};
use futures::TryStreamExt;
use prost::Message;

use super::erasure::{NAMESPACE, forget_events, plan, upload, write};
use crate::testing::erasure::home;

const BRANCHES: [&str; 2] = ["main", "side"];
const DIRECTORIES: [&str; 3] = ["a/", "b/", "c/"];

async fn listing(lake: &Lake, at: &str) -> BTreeSet<DataVersion> {
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let mut cursor = open_view(&lake.catalog, &SystemScope, &snapshot, &home(lake).await, &expr(at))
        .await
        .unwrap()
        .cursor(&snapshot);
    let mut versions = BTreeSet::new();
    cursor.seek(&[]).await.unwrap();
    while let Some(record) = cursor.next().await.unwrap() {
        let version = DataVersion::new(&record.key, record.entry().unwrap());
        versions.insert(DataVersion { address: format!("{NAMESPACE}/{}", version.address), ..version });
    }
    versions
}

async fn step(lake: &Lake, random: &dyn Random) {
    let [kind, on, one, other, name, content] = random.bytes().map(usize::from);
    let branch = BRANCHES[on % 2];
    let [from, to] = [one, other].map(|number| DIRECTORIES[number % 3]);
    let at = format!("{from}{}", name % 3);
    match kind % 16 {
        // There are few contents, so many writes are relocations.
        0..6 => write(lake, branch, &at, &upload(lake, ["x", "y"][content % 2])).await,
        6 => {
            if let Ok(found) =
                stat_object(&lake.catalog, &SystemScope, &repo(), &expr(branch), &path(&at)).await
            {
                write(lake, branch, &format!("{to}{}", content % 3), &found.entry).await;
            }
        }
        7 | 8 => {
            if from != to {
                lake.erase(branch, to).await;
                drop(lake.try_move(branch, from, to).await);
            }
        }
        9..12 => drop(lake.try_commit(branch).await),
        12 => drop(lake.try_merge(BRANCHES[1 - on % 2], branch, Strategy::SourceWins).await),
        13 => drop(lake.flatten(branch).await),
        14 => drop(lake.compact(branch).await),
        _ => drop(pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap()),
    }
}

/// A manifest as releases before data format 5 know it.
#[derive(Clone, PartialEq, Message)]
struct ManifestWithoutRelocations {
    #[prost(uint64, tag = "1")]
    version: u64,
    #[prost(bytes = "vec", repeated, tag = "2")]
    graph: Vec<Vec<u8>>,
    #[prost(bytes = "vec", repeated, tag = "3")]
    paths: Vec<Vec<u8>>,
}

/// Packs all commits, as those releases did.
async fn forget_relocations(lake: &Lake) {
    pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
    let (mut txn, key) = (lake.catalog.begin().await.unwrap(), packs::key(&home(lake).await.id));
    let mut record = packs::decode(txn.get(&key).await.unwrap()).unwrap();
    let old = ManifestWithoutRelocations::decode(&*record.manifest.encode_to_vec()).unwrap();
    record.manifest = Message::decode(&*old.encode_to_vec()).unwrap();
    txn.put(key, packs::encode(&record));
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
}

/// `committed` must be found, and nothing beyond `seen` may be.
async fn check(lake: &Lake, seed: u64, committed: &BTreeSet<DataVersion>, seen: &BTreeSet<DataVersion>) {
    forget_events(lake).await;
    let shown = [listing(lake, BRANCHES[0]).await, listing(lake, BRANCHES[1]).await];
    let needed: BTreeSet<_> = committed.iter().chain(shown.iter().flatten()).collect();
    for at in needed.iter().map(|version| &version.path).collect::<BTreeSet<_>>() {
        let (versions, sharing, _) = plan(lake, at).await;
        let found = &sharing.repositories[0];
        let is_shared = |version: &DataVersion| versions.iter().any(|own| own.address == version.address);
        for version in &needed {
            assert_eq!(versions.contains(version), version.path == *at, "seed {seed}: {version:?}");
            assert_eq!(found.objects.contains(version), is_shared(version), "seed {seed}, {at}: {version:?}");
            let is_duplicate =
                !is_shared(version) && versions.iter().any(|own| own.checksum == version.checksum);
            assert_eq!(sharing.duplicates.contains(*version), is_duplicate, "seed {seed}, {at}: {version:?}");
        }
        assert!(found.objects.iter().all(|version| seen.contains(version)), "seed {seed}, {at}");
        for (branch, shown) in BRANCHES.iter().zip(&shown) {
            let held =
                found.refs.iter().filter(|held| held.name == *branch).flat_map(|held| held.objects.iter());
            let held: Vec<_> = held.map(|index| &found.objects[*index]).collect();
            assert_eq!(
                held,
                shown.iter().filter(|version| is_shared(version)).collect::<Vec<_>>(),
                "seed {seed}"
            );
        }
    }
}

#[tokio::test]
async fn a_plan_has_exactly_the_versions_paths_and_refs_that_share_its_data() {
    for seed in 0..braid_test_inputs::number("SEEDS", braid_test_inputs::short_or_full(2, 8)) {
        let mut world = World::new().await;
        world.small_directory = 1;
        world.has_tiny_trees = seed % 2 == 0;
        let lake = Lake::over(world).await;
        lake.branch("side", "main").await;
        let random = SeededRandom::new(seed);
        let mut committed = BTreeSet::new();
        let mut seen = BTreeSet::new();
        for number in 1..=120 {
            Box::pin(step(&lake, &random)).await;
            for branch in BRANCHES {
                committed.extend(listing(&lake, &format!("{branch}@")).await);
                seen.extend(listing(&lake, branch).await);
            }
            if number == 45 && matches!(seed % 4, 1 | 2) {
                forget_relocations(&lake).await;
            }
            if number >= 60 && number % 20 == 0 {
                Box::pin(check(&lake, seed, &committed, &seen)).await;
            }
        }
    }
}

mod long {
    braid_test_inputs::full_runs!(a_plan_has_exactly_the_versions_paths_and_refs_that_share_its_data);
}
