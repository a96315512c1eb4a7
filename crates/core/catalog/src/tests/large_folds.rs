//! Folds and diffs of large directories: which ranges they read, how many at once, and for how long.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{FileId, Metarange, RangeStore, Table, TreeError, TreeId, open_tree};
use braid_types::{Code, ManualClock, MetarangeId, RangeId, ResetScope, Result};
use bytes::Bytes;

use crate::operation::layers::fold::fold_layers;
use crate::operation::read::diff::diff_branch;
use crate::operation::read::differences::DiffQuery;
use crate::operation::read::du::measure_usage;
use crate::operation::refs::repositories::get_repository;
use crate::operation::structure::graft::graft_tree;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// Bounds the reads at the edges of `b/`, which has over 300 ranges. An index and its blocks count separately.
const EDGE_READS: u64 = 30;

async fn large() -> Lake {
    let lake = Lake::new().await;
    for (directory, count) in [("a/", 50), ("b/", 3000), ("c/", 50)] {
        lake.fill("main", directory, count).await;
    }
    lake.commit("main").await;
    lake
}

async fn reading_at_most<T>(lake: &Lake, most: u64, work: impl Future<Output = T>) -> T {
    lake.world.counters.ranges.store(0, Ordering::Relaxed);
    let output = work.await;
    let read = lake.world.counters.ranges.load(Ordering::Relaxed);
    assert!(read <= most, "{read} reads of ranges");
    output
}

async fn by_directory(lake: &Lake) -> Vec<String> {
    let query = DiffQuery { delimiter: "/".into(), ..DiffQuery::default() };
    lines(
        diff_branch(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &branch("main"), &query)
            .await
            .unwrap(),
    )
    .await
}

async fn count(lake: &Lake, at: &str) -> u64 {
    measure_usage(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr(at), &prefix(""))
        .await
        .unwrap()
        .entries
}

#[tokio::test]
async fn a_deleted_or_grafted_directory_is_read_only_at_its_edges() {
    let lake = large().await;
    let tree = lake.record_of("main").await.base.unwrap();
    lake.erase("main", "b/").await;
    lake.put("main", "b/77", "2").await;
    assert_eq!(reading_at_most(&lake, EDGE_READS, by_directory(&lake)).await, ["b/ +0 -2999 ~1 !0"]);
    assert_eq!(reading_at_most(&lake, EDGE_READS, count(&lake, "main")).await, 101);
    reading_at_most(&lake, EDGE_READS, lake.commit("main")).await;
    assert_eq!(count(&lake, "main@").await, 101);

    graft_tree(&lake.catalog, &repo(), &branch("main"), &prefix("b/"), tree, &lake.by()).await.unwrap();
    assert_eq!(reading_at_most(&lake, EDGE_READS, by_directory(&lake)).await, ["b/ +2999 -0 ~1 !0"]);
    assert!(reading_at_most(&lake, EDGE_READS, lake.flatten("main")).await);
    assert_eq!(reading_at_most(&lake, EDGE_READS, by_directory(&lake)).await, ["b/ +2999 -0 ~1 !0"]);
    reading_at_most(&lake, EDGE_READS, lake.commit("main")).await;
    assert_eq!(lake.record_of("main").await.base, Some(tree));
}

#[tokio::test]
async fn a_commit_of_a_deleted_directory_by_name_reads_only_its_edges() {
    let lake = large().await;
    lake.erase("main", "b/").await;
    lake.put("main", "c/00", "2").await;
    reading_at_most(&lake, 2 * EDGE_READS, lake.commit_paths(&["b/"])).await.unwrap();
    assert_eq!(count(&lake, "main@").await, 100);
    assert_eq!(lake.uncommitted("main").await, ["~c/00"]);
}

#[tokio::test]
async fn a_large_directory_that_is_deleted_and_uploaded_again_leaves_nothing_to_commit() {
    let lake = large().await;
    lake.erase("main", "a/").await;
    lake.fill("main", "a/", 50).await;
    assert_eq!(lake.try_commit("main").await.unwrap_err().code(), Code::NothingToCommit);
}

/// A store whose ranges take a while to read, by the test's clock too.
struct SlowRanges {
    inner: Arc<dyn RangeStore>,
    clock: Arc<ManualClock>,
    /// The longest chain of reads in which each began after the one before had ended.
    waits: AtomicU64,
}

#[boxed]
impl RangeStore for SlowRanges {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        let before = self.waits.load(Ordering::Relaxed);
        tokio::time::sleep(Duration::from_millis(20)).await;
        self.clock.advance(Duration::from_secs(10));
        self.waits.fetch_max(before + 1, Ordering::Relaxed);
        self.inner.range(id).await
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        self.inner.metarange(id).await
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        self.inner.file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.inner.put_range(id, file).await
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.inner.put_metarange(id, file, decoded).await
    }
}

/// Folds the layers that `main` has before `meanwhile`. Returns the tree, and the number of waits for ranges.
async fn fold_slowly(lake: &Lake, meanwhile: impl Future<Output = ()>) -> Result<(TreeId, u64)> {
    lake.seal("main").await;
    let (repository, record) = (get_repository(&lake.catalog, &repo()).await?, lake.record_of("main").await);
    let (inner, clock) = (lake.catalog.ranges(&repository).await?, lake.world.clock.clone());
    let slow = Arc::new(SlowRanges { inner, clock, waits: AtomicU64::new(0) });
    let (ranges, snapshot): (Arc<dyn RangeStore>, _) = (slow.clone(), lake.catalog.snapshot().await?);
    meanwhile.await;
    let folded =
        fold_layers(&lake.catalog, &ranges, &repository, &branch("main"), &record, &snapshot).await?;
    assert!(snapshot.get(b"any").await.is_err(), "the fold outlived its snapshot");
    Ok((folded.tree, slow.waits.load(Ordering::Relaxed)))
}

#[tokio::test]
async fn a_moved_directory_is_counted_unread_and_folded_with_concurrent_reads_however_long_that_takes() {
    let lake = large().await;
    lake.rename("main", "b/", "d/").await;
    lake.stage("main", &[delete("d/500"), put("d/600", "2"), put("z", "1")]).await.unwrap();
    let diff = reading_at_most(&lake, 2 * EDGE_READS, by_directory(&lake)).await;
    assert_eq!(diff, ["b/ +0 -3000 ~0 !0", "d/ +2999 -0 ~0 !0", "+z"]);

    let base = lake.record_of("main").await.base;
    let ranges = braid_tree::ranges_within(&*lake.world.ranges, base, braid_tree::Bounds::default()).await;
    let ranges = ranges.unwrap().len() as u64;
    let (tree, waits) =
        reading_at_most(&lake, ranges + EDGE_READS, fold_slowly(&lake, async {})).await.unwrap();
    assert!(ranges > 300 && waits < ranges / 4, "{waits} waits for {ranges} ranges");
    assert_eq!(open_tree(&*lake.world.ranges, tree).await.unwrap().count(), 3100);
    let seen = lake.content("main").await;
    lake.commit("main").await;
    assert_eq!((lake.record_of("main").await.base, lake.content("main@").await), (tree, seen));
}

#[tokio::test]
async fn a_fold_does_not_outlive_its_snapshot_once_the_branch_has_lost_its_layers() {
    let lake = large().await;
    lake.rename("main", "b/", "d/").await;
    lake.put("main", "z", "1").await;
    let folded = fold_slowly(&lake, lake.reset("main", ResetScope::All)).await;
    assert_eq!(folded.unwrap_err().code(), Code::SnapshotExpired);
}
