//! Trees that workers build in parts.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_tree::{Side as MergeSide, Strategy};
use braid_types::{Code, CommitId, DiffMode, Error, ManualClock, PathPattern, Result};
use bytes::Bytes;
use futures::future::LocalBoxFuture;
use parking_lot::Mutex;

use crate::catalog::Catalog;
use crate::model::choices::Choices;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::parts::{compute_part, is_diff};
use crate::operation::staging::stage::StagedOperation;
use crate::ports::part_workers::PartWorkers;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::world::World;

/// Other processes on the same stores, of which some fail.
pub(super) struct Helpers {
    catalog: Catalog,
    /// One in this many tasks fails.
    one_fails_in: u64,
    tasks: AtomicU64,
    /// Number of diff tasks.
    diffs: AtomicU64,
    /// The time that passes on a clock before the next task begins.
    late_by: Mutex<Option<(Arc<ManualClock>, Duration)>>,
}

impl Helpers {
    fn diffs(&self) -> u64 {
        self.diffs.load(Ordering::Relaxed)
    }

    fn tasks(&self) -> u64 {
        self.tasks.load(Ordering::Relaxed)
    }
}

#[boxed]
impl PartWorkers for Helpers {
    fn parts(&self) -> usize {
        4
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        self.diffs.fetch_add(u64::from(is_diff(&task)), Ordering::Relaxed);
        if self.tasks.fetch_add(1, Ordering::Relaxed) % self.one_fails_in == self.one_fails_in - 1 {
            return Err(Error::new(Code::Unavailable, "worker", "it is gone"));
        }
        if let Some((clock, delay)) = self.late_by.lock().take() {
            clock.advance(delay);
        }
        Ok(compute_part(&self.catalog, task).await.expect("a worker that is there computes its part"))
    }

    fn have_task(&self, _: &str) -> bool {
        false
    }
}

impl Lake {
    /// A lake that builds trees in parts whenever possible. Workers fail one part in `one_fails_in`.
    pub(super) async fn with_part_workers(one_fails_in: u64) -> (Self, Arc<Helpers>) {
        Self::with_parts_of(1, one_fails_in).await
    }

    async fn with_parts_of(entries: u64, one_fails_in: u64) -> (Self, Arc<Helpers>) {
        let mut world = World::new().await;
        (world.small_directory, world.part_entries, world.part_bytes) = (1, entries, 1);
        let lake = Self::over(world).await;
        let helpers = Helpers {
            catalog: lake.world.catalog(),
            one_fails_in,
            tasks: AtomicU64::new(0),
            diffs: AtomicU64::new(0),
            late_by: Mutex::default(),
        };
        let helpers = Arc::new(helpers);
        let catalog = lake.catalog_with(|parts| parts.part_workers = Some(helpers.clone()));
        (Self { catalog, ..lake }, helpers)
    }

    async fn put_numbered(&self, on: &str, numbers: impl Iterator<Item = u32>, content: &str) {
        let puts: Vec<StagedOperation> = numbers.map(|at| put(&format!("{at:03}"), content)).collect();
        self.stage(on, &puts).await.unwrap();
    }
}

/// Runs commits and a merge. The returned id covers all trees.
async fn commit_and_merge(lake: &Lake) -> CommitId {
    lake.put_numbered("main", 0..200, "old").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put_numbered("main", (0..200).filter(|at| at % 2 == 0), "new").await;
    lake.commit("main").await;
    lake.put_numbered("side", (0..200).filter(|at| at % 2 == 1), "newer").await;
    lake.commit("side").await;
    lake.merge("side", "main").await
}

#[tokio::test]
async fn trees_are_the_same_whoever_makes_them() {
    let alone = commit_and_merge(&Lake::new().await).await;
    for one_fails_in in [1, 2, 3, u64::MAX] {
        let (lake, helpers) = Lake::with_part_workers(one_fails_in).await;
        assert_eq!(commit_and_merge(&lake).await, alone, "one fails in {one_fails_in}");
        assert!(helpers.tasks() > 10, "{} parts", helpers.tasks());
    }
}

/// Changes some paths on both branches. Returns their diffs, also against staged changes, and a merge with
/// choices.
async fn compare_and_choose(lake: &Lake) -> ([Vec<String>; 3], CommitId) {
    lake.put_numbered("main", 0..200, "old").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put_numbered("main", (0..200).filter(|at| at % 10 == 0), "main").await;
    lake.commit("main").await;
    lake.put_numbered("side", (0..200).filter(|at| at % 5 == 0), "side").await;
    lake.commit("side").await;
    lake.branch("staged", "side").await;
    lake.put_numbered("staged", 190..210, "staged").await;
    let diffs = [
        lake.diff("main", "side", DiffMode::TwoDot).await,
        lake.diff("main", "side", DiffMode::ThreeDot).await,
        lake.diff("main", "staged$", DiffMode::TwoDot).await,
    ];
    let choice = |pattern, side| (PathPattern::new(pattern).unwrap(), side);
    let choices = Choices::new(vec![choice("**", MergeSide::Dest), choice("1*", MergeSide::Source)]);
    let merge = MergeRequest { choices, ..lake.merge_request("side", "main", Strategy::Refuse) };
    (diffs, lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap())
}

#[tokio::test]
async fn diffs_and_merges_by_choices_are_the_same_whoever_makes_them() {
    let alone = compare_and_choose(&Lake::new().await).await;
    let [both, changed, staged] = &alone.0;
    assert_eq!((both.len(), changed.len(), staged.len()), (40, 40, 58));
    for one_fails_in in [1, 3, u64::MAX] {
        let (lake, helpers) = Lake::with_part_workers(one_fails_in).await;
        assert_eq!(compare_and_choose(&lake).await, alone, "one fails in {one_fails_in}");
        assert!(helpers.diffs() >= 3, "{} parts of diffs", helpers.diffs());
    }
}

#[tokio::test]
async fn a_worker_gets_one_part_but_no_less() {
    let (lake, helpers) = Lake::with_parts_of(4, u64::MAX).await;
    for (entries, tasks) in [(3, 0), (4, 1)] {
        lake.put_numbered("main", 0..entries, &entries.to_string()).await;
        lake.commit("main").await;
        assert_eq!(helpers.tasks(), tasks);
    }
}

#[tokio::test]
async fn moved_directories_and_scattered_changes_are_split_by_their_ranges() {
    let (lake, helpers) = Lake::with_parts_of(40, u64::MAX).await;
    let alone = Lake::with_layers().await;
    let tasks_of = async |change: &dyn for<'a> Fn(&'a Lake) -> LocalBoxFuture<'a, ()>| {
        let before = helpers.tasks();
        change(&lake).await;
        change(&alone).await;
        assert_eq!(lake.commit("main").await, alone.commit("main").await);
        helpers.tasks() - before
    };
    tasks_of(&|lake| Box::pin(lake.fill("main", "a/", 200))).await;
    assert_eq!(tasks_of(&|lake| Box::pin(lake.rename("main", "a/", "b/"))).await, 4);
    tasks_of(&|lake| Box::pin(lake.put_numbered("main", 0..600, "old"))).await;
    assert_eq!(tasks_of(&|lake| Box::pin(lake.put_numbered("main", 0..25, "near"))).await, 0);
    assert!(tasks_of(&|lake| Box::pin(lake.put_numbered("main", (0..600).step_by(24), "far"))).await > 0);
}

#[tokio::test]
async fn a_part_is_computed_after_the_snapshot_of_its_task_has_expired() {
    let (lake, helpers) = Lake::with_part_workers(u64::MAX).await;
    lake.fill("main", "a/", 50).await;
    lake.seal("main").await;
    *helpers.late_by.lock() = Some((lake.world.clock.clone(), 2 * lake.world.kv.max_snapshot_age()));
    assert!(lake.flatten("main").await);
    assert_eq!((helpers.tasks(), lake.content("main").await.len()), (4, 50));
}
