//! Imports in stored intervals, with and without workers.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{JobPart, find_script_author, scan_all};
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::*;
use braid_catalog::{Catalog, ImportStore, PartWorkers, SystemScope, compute_part, get_repository};
use braid_types::{Code, Error, ImportId, MetarangeId, Result};
use bytes::Bytes;
use easy_ext::ext;
use tokio::sync::Semaphore;

use crate::import::record::ImportState;
use crate::import::run::find_imports_to_run;
use crate::import::task::compute_import_task;
use crate::import::{ImportRequest, load_import, mark_import_cancelled, progress, run_import};
use crate::tests::imports::{Bucket, LakeWithImports, directory, ended_code, import_of, some};

/// Workers that lose some results after they have computed them.
pub(super) struct Workers {
    catalog: Catalog,
    store: Arc<dyn ImportStore>,
    one_dies_in: u64,
    pub(super) tasks: AtomicU64,
    running: AtomicU64,
    most_running: AtomicU64,
}

#[boxed]
impl PartWorkers for Workers {
    fn parts(&self) -> usize {
        4
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        let Some(JobPart::Import(task)) = JobPart::of_task(&task) else {
            return compute_part(&self.catalog, task).await;
        };
        let number = self.tasks.fetch_add(1, Ordering::SeqCst) + 1;
        self.most_running.fetch_max(self.running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
        let computed = compute_import_task(&self.catalog, task, Arc::clone(&self.store)).await;
        self.running.fetch_sub(1, Ordering::SeqCst);
        match number.is_multiple_of(self.one_dies_in) {
            true => Err(Error::new(Code::Unavailable, "worker", "it is gone")),
            false => computed,
        }
    }

    fn have_task(&self, _: &str) -> bool {
        false
    }
}

#[ext(LakeWithIntervals)]
pub(crate) impl Lake {
    /// A lake whose workers take this many objects at once. Without workers, an interval has ten times as many.
    async fn with_intervals_of(entries: u64) -> Lake {
        let mut lake = Self::new().await;
        lake.world.part_entries = entries;
        lake.world.has_tiny_trees = entries == 2;
        lake.restarted()
    }

    /// Another node, which has workers.
    fn with_workers(&self, store: Arc<dyn ImportStore>, one_dies_in: u64) -> (Lake, Arc<Workers>) {
        let workers = Arc::new(Workers {
            catalog: self.world.catalog(),
            store,
            one_dies_in,
            tasks: AtomicU64::new(0),
            running: AtomicU64::new(0),
            most_running: AtomicU64::new(0),
        });
        let catalog = self.catalog_with(|parts| parts.part_workers = Some(workers.clone()));
        (Self { catalog, world: self.world.clone() }, workers)
    }

    /// Another node, after the lease of this one has ended.
    fn successor(&self) -> Lake {
        self.world.clock.advance(Duration::from_secs(31));
        self.restarted()
    }

    /// Resumes an import as the scheduler does. A commit of the dead node may still be in flight, and win against the first attempt to
    /// take the lease.
    async fn resume(&self, id: ImportId, store: Arc<dyn ImportStore>) {
        if !run_import(&self.catalog, &SystemScope, &repo(), id, &store).await.unwrap() {
            run_import(&self.catalog, &SystemScope, &repo(), id, &store).await.unwrap();
        }
    }

    /// Returns the tree that an import has if it is built in one piece.
    async fn tree_in_one_piece(&self, import: &ImportRequest, bucket: &Arc<Bucket>) -> Option<MetarangeId> {
        let mut other = Self::new().await;
        other.world.has_tiny_trees = self.world.has_tiny_trees;
        tree_of(&other.restarted().done(import, bucket).await)
    }

    async fn stored_intervals(&self) -> usize {
        let range = progress::range(&get_repository(&self.catalog, &repo()).await.unwrap().id);
        scan_all(&self.catalog.snapshot().await.unwrap(), range, |_, _| Ok(())).await.unwrap().len()
    }

    /// Returns an import of `flat(1000)` whose node was lost after 7 intervals of 100 objects.
    async fn interrupted(&self) -> ImportId {
        let bucket = Arc::new(Bucket { pages: Semaphore::new(75), ..flat(1000) });
        let id = self.start(&everything(), &bucket).await.unwrap();
        tokio::select! {
            _ = self.run(id, &bucket) => panic!("it lacks pages"),
            () = async { while self.stored_intervals().await < 7 { tokio::task::yield_now().await } } => id,
        }
    }
}

pub(super) fn tree_of(state: &ImportState) -> Option<MetarangeId> {
    match state {
        ImportState::Finished { tree, .. } => *tree,
        _ => panic!("it did not finish: {state:?}"),
    }
}

pub(super) fn everything() -> ImportRequest {
    import_of(vec![directory("s3://bucket/in/", "a/")], true)
}

/// One directory, in pages of ten.
pub(super) fn flat(objects: usize) -> Bucket {
    let objects = (0..objects).map(|at| (format!("s3://bucket/in/{at:06}"), at.to_string()));
    Bucket { page: 10, ..Bucket::of(objects) }
}

#[tokio::test]
async fn the_tree_does_not_depend_on_intervals_workers_or_their_loss() {
    for seed in 0..24 {
        let (bucket, sources) = some(seed);
        let bucket = Arc::new(bucket);
        let import = ImportRequest { allow_empty: true, ..import_of(sources, true) };
        let mut lake = Lake::with_intervals_of(1 + seed % 3).await;
        if seed % 4 > 0 {
            lake = lake.with_workers(bucket.clone(), 2 + seed % 5).0;
        }
        let id = lake.start(&import, &bucket).await.unwrap();
        lake.run(id, &bucket).await.unwrap();
        let ended = load_import(&lake.catalog, &repo(), id).await.unwrap();
        assert_eq!(tree_of(&ended.state), lake.tree_in_one_piece(&import, &bucket).await, "seed {seed}");
        assert_eq!(ended.objects, lake.content("main").await.len() as u64, "seed {seed}");
    }
}

#[tokio::test]
async fn even_one_directory_is_cut_evenly_for_all_workers() {
    let of_workers = Arc::new(flat(2000));
    let of_node = Arc::new(flat(2000));
    let (lake, workers) = Lake::with_intervals_of(320).await.with_workers(of_workers.clone(), u64::MAX);
    lake.done(&everything(), &of_node).await;
    assert_eq!(lake.content("main").await.len(), 2000);
    assert_eq!(workers.most_running.load(Ordering::SeqCst), 8);
    assert_eq!(workers.tasks.load(Ordering::SeqCst), 1 + 8, "no part has reached the limit");
    assert!(of_workers.served.load(Ordering::SeqCst) <= 200 + 20);
    assert!(of_node.served.load(Ordering::SeqCst) <= 32, "the node only probes");
}

#[tokio::test]
async fn without_workers_intervals_cost_no_listing() {
    let bucket = Arc::new(flat(500));
    let lake = Lake::with_intervals_of(10).await;
    lake.done(&everything(), &bucket).await;
    assert_eq!((lake.stored_intervals().await, bucket.served.load(Ordering::SeqCst)), (5, 51));
    lake.world.clock.advance(Duration::from_secs(8 * 24 * 3600));
    find_imports_to_run(&lake.catalog).await.unwrap();
    assert_eq!(lake.stored_intervals().await, 0);
}

#[tokio::test]
async fn the_next_run_lists_only_what_was_not_stored_or_is_lost() {
    for (are_trees_lost, pages) in [(false, 31), (true, 101)] {
        let lake = Lake::with_intervals_of(10).await;
        let id = lake.interrupted().await;
        if are_trees_lost {
            for file in lake.world.ranges.ids() {
                lake.world.ranges.remove(&file);
            }
        }
        let bucket = Arc::new(flat(1000));
        assert!(lake.successor().run(id, &bucket).await.unwrap());
        assert_eq!(bucket.served.load(Ordering::SeqCst), pages);
        assert_eq!(
            tree_of(&lake.import_state(id).await),
            lake.tree_in_one_piece(&everything(), &bucket).await
        );
        assert_eq!(lake.content("main").await.len(), 1000);
    }
}

#[tokio::test]
async fn a_run_that_has_lost_its_import_stores_no_interval() {
    let lake = Lake::with_intervals_of(1).await;
    let bucket = Arc::new(Bucket { pages: Semaphore::new(1), ..flat(50) });
    let id = lake.start(&everything(), &bucket).await.unwrap();
    let cancel = async {
        while bucket.pages.available_permits() > 0 {
            tokio::task::yield_now().await;
        }
        mark_import_cancelled(&lake.catalog, &repo(), id).await.unwrap();
        bucket.pages.add_permits(100);
    };
    assert_eq!(tokio::join!(lake.run(id, &bucket), cancel).0, Ok(true));
    assert_eq!(lake.stored_intervals().await, 0);
}

#[tokio::test]
async fn workers_record_the_importer_of_scripts_and_an_empty_prefix_still_fails() {
    let bucket =
        Arc::new(Bucket::of(["a", "b", "c.lua"].map(|name| (format!("s3://bucket/in/{name}"), "e".into()))));
    let lake = Lake::with_intervals_of(1).await.with_workers(bucket.clone(), u64::MAX).0;
    let misspelt = vec![directory("s3://bucket/in/", "a/"), directory("s3://bucket/ni/", "z/")];
    assert_eq!(
        ended_code(&lake.done(&import_of(misspelt, true), &bucket).await),
        Some(Code::NothingToImport)
    );
    lake.done(&everything(), &bucket).await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    let author = find_script_author(&lake.catalog, &repository, "s3://bucket/in/c.lua e").await.unwrap();
    assert_eq!(author.unwrap().user, "tester");
}

mod long {
    use super::*;

    #[tokio::test]
    async fn node_and_workers_may_die_at_every_step() {
        let bucket = Arc::new(Bucket::filled(3, 4));
        let expected = Lake::new().await.tree_in_one_piece(&everything(), &bucket).await;
        for steps in crash_steps(7) {
            let lake = Lake::with_intervals_of(4).await.with_workers(bucket.clone(), u64::MAX).0;
            let id = lake.start(&everything(), &bucket).await.unwrap();
            lake.world.fuse.set(steps);
            let _ = lake.run(id, &bucket).await;
            let has_died = lake.world.fuse.is_burnt();
            let mut next = lake.successor();
            if steps % 2 == 0 {
                next = next.with_workers(bucket.clone(), 3).0;
            }
            next.resume(id, bucket.clone()).await;
            assert_eq!(tree_of(&next.import_state(id).await), expected, "after {steps} steps");
            assert_eq!(next.content("main").await.len(), 12);
            if !has_died {
                assert!(steps > 30);
                return;
            }
        }
    }
}
