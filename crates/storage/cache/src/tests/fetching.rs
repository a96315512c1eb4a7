//! Ranges that are fetched ahead, and changes that are kept.

use std::sync::Arc;

use braid_objects::{Failure, Operation};
use braid_tree::{
    Bounds, Change, Diff, Fetch, Passes, Pool, RangeDescriptor, RangeStore, TreeError, TreeId, fold,
    ranges_within,
};
use futures::stream;

use super::support::*;
use crate::{CacheOptions, RangeCache, RangeMemory};

async fn descriptors(room: &Room) -> Vec<RangeDescriptor> {
    ranges_within(&room.cache(), room.tree, Bounds::default()).await.unwrap()
}

fn cache_with(room: &Room, options: CacheOptions) -> RangeCache {
    room.cache_over(&Arc::new(RangeMemory::new(options)))
}

async fn let_reads_end() {
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
}

#[tokio::test(start_paused = true)]
async fn a_fetch_goes_on_by_itself_and_all_kinds_of_reads_join_it() {
    let room = Room::new().await;
    let ranges = descriptors(&room).await;
    let cache = room.cache();
    let before = room.gets();
    let fetches = [0, 0, 1, 2].map(|at| cache.fetch_ahead(&ranges[at], Passes::One));
    assert!(fetches.iter().all(|fetch| matches!(fetch, Fetch::Begun(_))));
    let index = cache.index(&ranges[0].id).await.unwrap();
    cache.blocks(&ranges[0].id, &index, 0..1).await.unwrap();
    cache.range(&ranges[1].id).await.unwrap();
    let_reads_end().await;
    assert_eq!(room.gets() - before, 3);
    assert!(matches!(cache.fetch_ahead(&ranges[2], Passes::One), Fetch::Needless));
}

#[tokio::test(start_paused = true)]
async fn a_fetched_range_outlasts_its_eviction_until_it_is_dropped() {
    let room = Room::new().await;
    let range = &descriptors(&room).await[0];
    // The estimate of the file fits, but the file does not.
    let cache = cache_with(&room, CacheOptions { file_bytes: range.size / 2, ..CacheOptions::none() });
    let before = room.gets();
    let fetch = cache.fetch_ahead(range, Passes::One);
    let_reads_end().await;
    cache.memory.files.settle();
    cache.range(&range.id).await.unwrap();
    let index = cache.index(&range.id).await.unwrap();
    cache.blocks(&range.id, &index, 0..1).await.unwrap();
    assert_eq!(room.gets() - before, 1);
    drop(fetch);
    cache.range(&range.id).await.unwrap();
    assert_eq!(room.gets() - before, 2);
}

#[tokio::test(start_paused = true)]
async fn no_more_is_fetched_than_fits_the_cache_of_files_even_if_its_callers_have_left() {
    let room = Room::new().await;
    let ranges = descriptors(&room).await;
    let file_bytes = ranges[0].size / 2 + ranges[1].size / 2;
    let cache = cache_with(&room, CacheOptions { file_bytes, ..CacheOptions::none() });
    let is_begun = |at: usize| matches!(cache.fetch_ahead(&ranges[at], Passes::One), Fetch::Begun(_));
    assert_eq!([0, 1, 2].map(is_begun), [true, true, false]);
    let_reads_end().await;
    assert!(is_begun(2));
}

#[tokio::test(start_paused = true)]
async fn a_failed_fetch_is_reported_once() {
    let room = Room::new().await;
    let range = &descriptors(&room).await[0];
    let cache = room.cache();
    room.faults.fail(Operation::Get, 1, Failure::Unavailable);
    let _fetch = cache.fetch_ahead(range, Passes::One);
    assert!(cache.range(&range.id).await.unwrap_err().is_retryable());
    cache.range(&range.id).await.unwrap();
}

/// Returns the tree without its first `count` paths.
async fn shorten(room: &Room, store: &Arc<dyn RangeStore>, count: usize) -> TreeId {
    let deletes = records().into_iter().take(count).map(|record| Ok(Change::delete(record.key)));
    fold(store, &Pool::inline(), &small_format(), room.tree, stream::iter(deletes)).await.unwrap().tree
}

async fn count_differences(
    store: &Arc<dyn RangeStore>,
    left: TreeId,
    right: TreeId,
) -> Result<usize, TreeError> {
    let mut diff = Diff::new(Arc::clone(store), &Pool::inline(), left, right);
    let mut count = 0;
    while diff.next().await?.is_some() {
        count += 1;
    }
    Ok(count)
}

#[tokio::test]
async fn the_diff_of_a_fold_reads_nothing_if_its_changes_are_small_enough() {
    let room = Room::new().await;
    let cache = cache_with(&room, CacheOptions { change_bytes: 8_000, ..CacheOptions::none() });
    let store: Arc<dyn RangeStore> = Arc::new(cache);
    for (count, is_kept) in [(10, true), (100, false)] {
        let tree = shorten(&room, &store, count).await;
        let before = room.gets();
        assert_eq!(count_differences(&store, room.tree, tree).await.unwrap(), count);
        assert_eq!(room.gets() == before, is_kept, "{count}");
    }
}

#[tokio::test]
async fn changes_are_kept_for_their_own_namespace_only() {
    let room = Room::new().await;
    let memory = memory();
    let own: Arc<dyn RangeStore> = Arc::new(room.cache_over(&memory));
    let trees = [room.tree, shorten(&room, &own, 10).await].map(Option::unwrap);
    let other = RangeCache::new(memory, "s3://bucket/other", Arc::clone(&room.objects));
    assert!(own.kept_changes(trees).is_some() && other.kept_changes(trees).is_none());
}
