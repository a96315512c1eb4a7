//! One row for a large directory: what it costs, and what becomes of it when its commit expires.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{PACKS_KEY, open_packs, shrink_packs};
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::{Lake, branch, expr, prefix, put, repo};
use braid_catalog::{
    Folder, SystemScope, delete_branch, find_commits_containing, get_commit_at, get_repository, pack_commits,
    update_repository_metadata,
};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_packs::{Fingerprint, Packs};
use braid_tree::{FileId, RangeStore, TreeFormat};
use braid_types::{Code, CommitId, GcState, Result};
use futures::TryStreamExt;

use crate::testing::bucket::{Bucket, DAY};

/// Returns a repository in which a directory of two paths is large.
pub(super) async fn new_bucket() -> Arc<Bucket> {
    let lake = Lake::new().await.restarted_with(|settings| settings.pack_prefix_paths = 2);
    Bucket::over(lake).await
}

pub(super) async fn pack(lake: &Lake) {
    pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
}

pub(super) async fn expire(bucket: &Bucket, quarantine: Duration) {
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(quarantine).await;
}

pub(super) async fn open(lake: &Lake) -> Packs {
    let catalog = &lake.catalog;
    let repository = get_repository(catalog, &repo()).await.unwrap();
    open_packs(catalog, &catalog.snapshot().await.unwrap(), &repository, &[]).await.unwrap().unwrap()
}

/// Returns each prefix row with the number of its paths, as in `+a/ 3`.
async fn rows(lake: &Lake) -> Vec<String> {
    let packs = open(lake).await;
    let changes = packs.prefixes().iter().map(|row| &row.change);
    let sign = |is_added| if is_added { '+' } else { '-' };
    changes
        .map(|change| format!("{}{} {}", sign(change.is_added), change.prefix.escape_ascii(), change.paths))
        .collect()
}

async fn blame(lake: &Lake, under: &str) -> Result<Vec<CommitId>> {
    braid_catalog::blame(&lake.catalog, &SystemScope, repo(), expr("main"), prefix(under))
        .map_ok(|line| line.id)
        .try_collect()
        .await
}

/// Commits `readme`, and then `count` files in `a/`. Returns the second commit.
async fn add_directory(lake: &Lake, count: usize) -> CommitId {
    lake.edit("main", &["readme=0"]).await;
    lake.fill("main", "a/", count).await;
    lake.commit("main").await
}

async fn set_rows(lake: &Lake, value: &str) -> Result<()> {
    let set = BTreeMap::from([(PACKS_KEY.to_owned(), value.to_owned())]);
    update_repository_metadata(&lake.catalog, &repo(), &set, &[], &lake.by()).await.map(drop)
}

#[tokio::test]
async fn packing_a_move_reads_and_writes_as_much_for_a_directory_of_five_times_the_size() {
    let mut costs = Vec::new();
    for count in [2_000, 10_000] {
        let lake = Lake::new().await.restarted_with(|settings| {
            settings.pack_prefix_paths = 10;
            settings.tree_format = settings.tree_format.map(|format| TreeFormat {
                min_bytes: 200_000,
                max_bytes: 400_000,
                ..format
            });
        });
        lake.edit("main", &["readme=0"]).await;
        // Large entries make many ranges.
        let puts: Vec<_> =
            (0..count).map(|number| put(&format!("a/{number:x<900}"), &"x".repeat(250))).collect();
        for puts in puts.chunks(500) {
            lake.stage("main", puts).await.unwrap();
        }
        lake.commit("main").await;
        pack(&lake).await;
        lake.rename("main", "a/", "b/").await;
        let moved = lake.commit("main").await;
        lake.world.counters.ranges.store(0, Ordering::Relaxed);
        pack(&lake).await;
        costs
            .push([lake.world.counters.ranges.load(Ordering::Relaxed), open(&lake).await.manifest().bytes()]);
        assert_eq!(rows(&lake).await, ["+a/", "-a/", "+b/"].map(|row| format!("{row} {count}")));
        assert_eq!(open(&lake).await.manifest().changes(), 1 + 3 * count);
        assert_eq!(blame(&lake, "b/1234").await, Ok(vec![moved]));
    }
    assert!((0..2).all(|kind| costs[1][kind] < 2 * costs[0][kind]), "{costs:?}");
}

#[tokio::test]
async fn an_expiry_writes_rows_only_for_the_paths_that_changed_since() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    let added = add_directory(lake, 50).await;
    lake.edit("main", &["a/00=2", "a/01", "a/new=1"]).await;
    lake.branch("short-lived", "main~1").await;
    lake.edit("short-lived", &["other=1"]).await;
    lake.merge("main", "short-lived").await;
    expire(&bucket, DAY).await;
    assert_eq!(rows(lake).await, ["+a/ 48"], "a backup does not keep the trees in quarantine");
    let packs = open(lake).await;
    assert_eq!(packs.graph().id(packs.prefixes()[0].witness()), lake.branch_head("main").await);
    expire(&bucket, DAY).await;
    assert_eq!(blame(lake, "a/4").await, Ok(vec![added; 10]));
}

#[tokio::test]
async fn the_row_of_a_deleted_branch_follows_its_merge() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    lake.edit("main", &["readme=0"]).await;
    lake.branch("job", "main").await;
    let added = lake.edit("job", &["a/0=1", "a/1=1", "a/2=1"]).await;
    let changed = lake.edit("job", &["a/1=2"]).await;
    lake.merge("job", "main").await;
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("job"), &lake.by()).await.unwrap();
    lake.edit("main", &["readme=1"]).await;
    lake.world.clock.advance(30 * DAY);
    expire(&bucket, Duration::ZERO).await;
    assert!(lake.try_content(&changed.to_hex()).await.is_err());
    assert_eq!(rows(lake).await, ["+a/ 2", "+a/ 3"]);
    assert_eq!(blame(lake, "a/").await, Ok(vec![added, changed, added]));
}

#[tokio::test]
async fn shrinking_keeps_the_entries_that_cancel_those_of_a_prefix_row() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    lake.edit("main", &["readme=0"]).await;
    lake.edit("main", &["a/0=0"]).await;
    let mut collected = vec![lake.edit("main", &["a/0"]).await];
    collected.push(lake.edit("main", &["a/0=1", "a/1=1"]).await);
    let last = lake.edit("main", &["a/0=2"]).await;
    pack(lake).await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    assert_eq!(shrink_packs(&lake.catalog, &repository, &collected.into_iter().collect()).await, Ok(true));
    let found =
        find_commits_containing(&lake.catalog, repo(), Fingerprint { size: 5, checksum: "a/0=1".to_owned() });
    assert!(!found.map_ok(|(id, _)| id).try_collect::<Vec<_>>().await.unwrap().contains(&last));
}

#[tokio::test]
async fn a_merge_knows_the_paths_of_an_expired_cherry_pick_of_a_directory() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    lake.edit("main", &["readme=0"]).await;
    lake.branch("job", "main").await;
    let origin = lake.edit("job", &["a/0=1", "a/1=1", "a/2=1"]).await;
    lake.edit("main", &["b/0=1", "b/1=1"]).await;
    lake.pick_onto("main", origin).await;
    lake.edit("main", &["ours=1"]).await;
    lake.edit("job", &["a/1"]).await;
    expire(&bucket, Duration::ZERO).await;
    assert_eq!(rows(lake).await, ["+a/ 2", "+a/ 3", "+b/ 2"]);
    lake.assert_conflicts("job", "main", &["a/1"]).await;
}

#[tokio::test]
async fn packs_that_are_rebuilt_during_a_quarantine_never_need_its_trees() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    add_directory(lake, 3).await;
    lake.edit("main", &["readme=1"]).await;
    expire(&bucket, DAY).await;
    pack_commits(&lake.catalog, repo(), true).try_collect::<Vec<_>>().await.unwrap();
    assert!(rows(lake).await.is_empty());
}

#[tokio::test]
async fn a_lost_witness_refuses_its_directory_but_stops_neither_other_paths_nor_gc() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    let added = add_directory(lake, 3).await;
    expire(&bucket, Duration::ZERO).await;
    let last = lake.edit("main", &["readme=1", "a/00=2"]).await;
    pack(lake).await;
    let tree = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&added.to_hex()))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    lake.world.ranges.remove(tree.as_bytes());
    expire(&bucket, Duration::ZERO).await;
    let error = blame(lake, "a/").await.unwrap_err();
    assert_eq!(error.code(), Code::Corrupt);
    assert!(error.message().contains(&tree.to_hex()) && error.message().contains("--rebuild"), "{error}");
    assert_eq!(blame(lake, "readme").await, Ok(vec![last]));
}

#[tokio::test]
async fn gc_keeps_the_rest_of_a_damaged_witness_so_that_its_file_can_be_put_back() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    let store = &lake.world.ranges;
    let added = add_directory(lake, 3).await;
    let last = lake.edit("main", &["a/00=2"]).await;
    pack(lake).await;
    let tree = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&added.to_hex()))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    let mut first = FileId::from(tree);
    while let FileId::Metarange(id) = first {
        first = store.metarange(&id).await.unwrap().files().next().unwrap().0;
    }
    let intact = store.bytes(first.as_bytes());
    let collect = async || {
        lake.world.clock.advance(2 * DAY);
        bucket.start(Duration::ZERO).await;
        let status = bucket.run().await.unwrap();
        (status.state, status.note.unwrap_or_default())
    };

    store.damage(first.as_bytes(), |bytes| bytes.fill(7));
    let (state, note) = collect().await;
    assert!(
        state == GcState::Failed && note.contains(&first.to_hex()) && note.contains("intact copy"),
        "{note}"
    );
    store.remove(first.as_bytes());
    let (state, note) = collect().await;
    assert!(state == GcState::Finished && note.contains("put it back"), "{note}");
    store.set(*first.as_bytes(), intact);
    collect().await;
    assert_eq!(blame(lake, "a/").await, Ok(vec![last, added, added]));

    pack_commits(&lake.catalog, repo(), true).try_collect::<Vec<_>>().await.unwrap();
    assert_eq!(collect().await, (GcState::Finished, String::new()));
    assert!(!store.ids().contains(tree.as_bytes()));
}

#[tokio::test]
async fn a_restored_dump_does_not_lose_a_witness_that_was_committed_after_it() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    lake.edit("main", &["readme=0"]).await;
    lake.edit("main", &["readme=1"]).await;
    expire(&bucket, Duration::ZERO).await;
    dumped(lake).await;
    lake.edit("main", &["a/0=1", "a/1=1"]).await;
    pack(lake).await;
    made_again(lake).await;
    restored(lake, request(None)).await.unwrap();
    assert_eq!(rows(lake).await, ["+a/ 2"]);
    expire(&bucket, Duration::ZERO).await;
    assert!(rows(lake).await.is_empty());
    assert_eq!(open(lake).await.manifest().changes(), 4);
}

#[tokio::test]
async fn other_readers_meet_a_notice_until_the_repository_asks_for_all_paths() {
    let bucket = new_bucket().await;
    let lake = &bucket.lake;
    let notices = || {
        let files = lake.world.ranges.folder(Folder::Packs).files.lock().clone();
        files.iter().filter(|(name, file)| name.starts_with("paths/") && !file.ends_with(b"PAR1")).count()
    };
    let added = add_directory(lake, 3).await;
    lake.edit("main", &["a/00"]).await;
    expire(&bucket, Duration::ZERO).await;
    assert_eq!(notices(), 1);
    assert_eq!(set_rows(lake, "all").await.unwrap_err().subject(), PACKS_KEY);
    set_rows(lake, "paths").await.unwrap();
    lake.edit("main", &["b/0=1", "b/1=1"]).await;
    pack(lake).await;
    assert_eq!((notices(), rows(lake).await.len(), open(lake).await.manifest().changes()), (0, 0, 7));
    assert_eq!(blame(lake, "a/").await, Ok(vec![added; 2]));
}

#[tokio::test]
async fn packs_without_prefix_rows_are_extended_with_them() {
    let lake = Lake::new().await;
    let added = add_directory(&lake, 2).await;
    pack(&lake).await;
    assert_eq!(rows(&lake).await.len(), 0);
    let lake = lake.restarted_with(|settings| settings.pack_prefix_paths = 2);
    let later = lake.edit("main", &["a/b/0=1", "a/b/1=1"]).await;
    pack(&lake).await;
    assert_eq!(rows(&lake).await.len(), 1);
    assert_eq!(blame(&lake, "a/").await, Ok(vec![added, added, later, later]));
}

mod long {
    use super::*;

    #[tokio::test]
    async fn wherever_gc_is_stopped_no_witness_is_in_quarantine() {
        for step in crash_steps(13) {
            let bucket = new_bucket().await;
            let lake = &bucket.lake;
            let added = add_directory(lake, 2).await;
            let changed = lake.edit("main", &["a/00=2"]).await;
            lake.world.clock.advance(2 * DAY);
            bucket.start(Duration::ZERO).await;
            lake.world.fuse.set(step);
            let is_finished = bucket.run().await.is_ok_and(|status| status.state == GcState::Finished);
            lake.world.fuse.off();
            assert_eq!(blame(lake, "a/").await, Ok(vec![changed, added]), "at step {step}");
            if lake.try_content(&added.to_hex()).await.is_err() {
                assert_eq!(rows(lake).await, ["+a/ 1"], "at step {step}");
                break;
            }
            assert!(!is_finished, "the commit has not expired");
        }
    }
}
