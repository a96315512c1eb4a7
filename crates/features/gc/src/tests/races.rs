//! Collections that crash or run concurrently with writers.

use std::future::Future;
use std::panic;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{
    Condemnation, GcKey, Row, TreeAdmission, admit_trees, compact_layers, finish, record, release_deleted,
    revive_table,
};
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::{Lake, branch, expr, repo};
use braid_catalog::testing::world::World;
use braid_catalog::{
    CommitText, CommitTree, SetAction, SetMember, SystemScope, announce_link, create_branch, create_tag,
    get_commit_at, get_repository,
};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_types::{Code, GcState, Result, TagName};
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use super::gc::copy_from;
use crate::control::{load_gc_status, set_gc_paused};
use crate::testing::bucket::{Bucket, DAY};

/// Every step in memory; some of them on the slower stores.
pub(super) fn steps(stride: usize) -> impl Iterator<Item = i64> {
    crash_steps(stride).take_while(|step| *step < 10_000)
}

async fn collect_now(bucket: Arc<Bucket>) {
    assert!(bucket.collect(Duration::ZERO).await.deleted.files > 0);
}

#[tokio::test]
async fn a_writer_that_a_collection_overtakes_cannot_use_the_expired_commit() {
    for writer in ["branch", "tag", "copy", "reset", "revert", "tag in a set"] {
        let (bucket, old) = Bucket::with_garbage().await;
        let (lake, by, collector) = (&bucket.lake, bucket.lake.by(), bucket.clone());
        match writer {
            "reset" | "revert" | "tag in a set" => lake.world.interrupt_begin(|| collect_now(collector)),
            _ => lake.world.interrupt(|| collect_now(collector)),
        }
        let refused = match writer {
            "branch" => {
                create_branch(&lake.catalog, &SystemScope, &repo(), &branch("late"), &expr(&old), &by)
                    .await
                    .err()
            }
            "tag" => create_tag(
                &lake.catalog,
                &SystemScope,
                &repo(),
                &TagName::new("late").unwrap(),
                &expr(&old),
                &by,
            )
            .await
            .err(),
            "copy" => lake.stage("main", &[copy_from(&old, "a", "c")]).await.err(),
            "reset" => {
                lake.catalog.hard_reset(&SystemScope, &repo(), &branch("main"), &expr(&old), &by).await.err()
            }
            "tag in a set" => {
                let action = SetAction::Tag { name: TagName::new("late").unwrap(), reference: expr(&old) };
                lake.catalog
                    .commit_set(&SystemScope, &[SetMember { repository: repo(), action }], &by)
                    .await
                    .err()
            }
            _ => lake
                .catalog
                .revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &by)
                .await
                .err(),
        };
        assert_eq!(refused.map(|error| error.code()), Some(Code::DataNotFound), "{writer}");
    }
}

#[tokio::test]
async fn a_commit_whose_files_are_deleted_before_it_is_published_writes_them_again() {
    let (bucket, _) = Bucket::with_history().await;
    let collector = bucket.clone();
    bucket.lake.delete("main", "b").await;
    bucket.lake.seal("main").await;
    bucket.lake.world.interrupt(|| collect_now(collector));
    bucket.lake.commit("main").await;
    assert_eq!(bucket.read("main").await.unwrap().len(), 1);
}

/// Starts some work before a transaction of the collection, which waits briefly for it to finish.
fn begin_before(
    transaction: i64,
    world: World,
    work: BoxFuture<'static, ()>,
    begun: oneshot::Sender<JoinHandle<()>>,
) {
    world.clone().interrupt_begin(move || async move {
        if transaction > 1 {
            return begin_before(transaction - 1, world, work, begun);
        }
        let (running, ended) = oneshot::channel::<()>();
        begun
            .send(tokio::spawn(async move {
                let _running = running;
                work.await;
            }))
            .unwrap();
        let _ = tokio::time::timeout(Duration::from_millis(200), ended).await;
    });
}

/// Runs a collection, and starts some work at one of its steps. Returns the outcome; `None` if it has fewer
/// steps.
pub(super) async fn collect_beside(
    bucket: &Bucket,
    step: i64,
    work: impl Future<Output = ()> + Send + 'static,
) -> Option<Result<GcState>> {
    let (begun, mut running) = oneshot::channel();
    bucket.start(Duration::ZERO).await;
    begin_before(step, bucket.lake.world.clone(), Box::pin(work), begun);
    let ended = bucket.run().await.map(|status| status.state);
    running.try_recv().inspect_err(|_| assert!(step > 10)).ok()?.await.unwrap();
    Some(ended)
}

#[tokio::test]
async fn a_commit_at_any_step_keeps_the_dead_tree_that_it_makes_again() {
    for step in steps(7) {
        let (bucket, _) = Bucket::with_history().await;
        let writer = bucket.clone();
        bucket.lake.delete("main", "b").await;
        let Some(ended) = collect_beside(&bucket, step, async move {
            writer.lake.commit("main").await;
        })
        .await
        else {
            return;
        };
        assert_eq!(ended, Ok(GcState::Finished), "step {step}");
        assert_eq!(bucket.read("main").await.map(|found| found.len()), Ok(1), "step {step}");
    }
    panic!("the collection never ended");
}

#[tokio::test]
async fn a_commit_of_some_paths_at_any_step_keeps_the_dead_tree_that_stays_uncommitted() {
    for step in steps(7) {
        let bucket = Bucket::new().await;
        let (lake, writer) = (&bucket.lake, bucket.clone());
        for files in [&["a"][..], &["b", "c"]] {
            for file in files {
                bucket.put("main", file).await;
            }
            lake.commit("main").await;
        }
        lake.world.clock.advance(2 * DAY);
        lake.delete("main", "b").await;
        lake.delete("main", "c").await;
        let commit = async move {
            writer.lake.commit_paths(&["b"]).await.unwrap();
        };
        let Some(ended) = collect_beside(&bucket, step, commit).await else { return };
        assert_eq!(ended, Ok(GcState::Finished), "step {step}");
        for (at, count) in [("main", 1), ("main@", 2)] {
            assert_eq!(bucket.read(at).await.map(|found| found.len()), Ok(count), "step {step}");
        }
    }
    panic!("the collection never ended");
}

/// Runs `action` once the collection has announced that it deletes, before its next transaction.
fn while_deleting(bucket: Arc<Bucket>, action: impl Future<Output = ()> + Send + 'static) {
    bucket.lake.world.clone().interrupt_begin(move || async move {
        match load_gc_status(&bucket.lake.catalog, &repo()).await.unwrap().state {
            GcState::Deleting => action.await,
            _ => while_deleting(bucket, action),
        }
    });
}

#[tokio::test]
async fn a_link_is_refused_while_its_data_may_be_deleted() {
    let ((bucket, _), (answer, mut answered)) = (Bucket::with_garbage().await, oneshot::channel());
    let (catalog, address) = (bucket.lake.catalog.clone(), bucket.stored().pop_first().unwrap());
    while_deleting(bucket.clone(), async move {
        answer
            .send(announce_link(&catalog, &get_repository(&catalog, &repo()).await.unwrap(), &address).await)
            .unwrap();
    });
    collect_now(bucket).await;
    assert_eq!(answered.try_recv().unwrap().unwrap_err().code(), Code::Busy);
}

#[tokio::test]
async fn a_table_is_not_revived_while_its_files_may_be_deleted() {
    let ((bucket, _), (answer, mut answered)) = (Bucket::with_garbage().await, oneshot::channel());
    let catalog = bucket.lake.catalog.clone();
    while_deleting(bucket.clone(), async move {
        answer
            .send(revive_table(&catalog, &get_repository(&catalog, &repo()).await.unwrap(), "ab").await)
            .unwrap();
    });
    collect_now(bucket).await;
    assert_eq!(answered.try_recv().unwrap().unwrap_err().code(), Code::Busy);
}

#[tokio::test]
async fn a_process_that_has_lost_its_lease_deletes_nothing() {
    let (bucket, _) = Bucket::with_garbage().await;
    let other = bucket.clone();
    bucket.start(Duration::ZERO).await;
    while_deleting(bucket.clone(), async move {
        other.lake.world.clock.advance(DAY);
        set_gc_paused(&other.lake.catalog, &repo(), &other.lake.by()).await.unwrap();
        assert_eq!(other.run().await.unwrap().state, GcState::Paused);
        other.start(7 * DAY).await;
    });
    assert_eq!(bucket.run().await.unwrap_err().code(), Code::Conflict);
    assert_eq!(bucket.stored().len(), 2);
}

/// Lets each commit take more than half of a lease.
fn slow_commits(world: World) {
    world.clone().interrupt(move || async move {
        world.clock.advance(Duration::from_secs(200));
        slow_commits(world);
    });
}

#[tokio::test]
async fn no_deletion_begins_in_the_second_half_of_a_lease() {
    let (bucket, _) = Bucket::with_garbage().await;
    let files = bucket.lake.world.ranges.ids().len();
    bucket.start(Duration::ZERO).await;
    slow_commits(bucket.lake.world.clone());
    assert_eq!(bucket.run().await.unwrap_err().code(), Code::DeadlineExceeded);
    assert_eq!((bucket.stored().len(), bucket.lake.world.ranges.ids().len()), (2, files));
}

#[tokio::test]
async fn the_release_of_a_deleted_file_stops_publishers_that_wrote_it_before() {
    let catalog = Lake::new().await.catalog;
    let planned = get_repository(&catalog, &repo()).await.unwrap();
    let (mut txn, key) = (catalog.begin().await.unwrap(), GcKey::Condemnation.key(&planned.id, &[1; 32]));
    txn.put(key.clone(), Condemnation { deleted_by: Some(0) }.to_row());
    assert!(finish(txn, "test").await.unwrap().is_done());
    release_deleted(&catalog, &planned, vec![key]).await.unwrap();

    let mut txn = catalog.begin().await.unwrap();
    let current = txn.get(&record::repository::key(&repo())).await.unwrap();
    let admission = admit_trees(&catalog, &mut *txn, &planned, current.as_ref(), None, &[]).await.unwrap();
    assert!(matches!(admission, TreeAdmission::Outdated(_)));
}

#[tokio::test]
async fn a_restore_at_any_step_has_all_that_its_refs_name() {
    for step in steps(11) {
        let (bucket, _) = Bucket::with_garbage().await;
        dumped(&bucket.lake).await;
        bucket.put("main", "b").await;
        bucket.lake.commit("main").await;
        let lake = bucket.lake.restarted();
        let restore = async move {
            made_again(&lake).await;
            restored(&lake, request(None)).await.unwrap();
        };
        if collect_beside(&bucket, step, Box::pin(restore)).await.is_none() {
            return;
        }
        assert_eq!(bucket.read("main").await.map(|found| found.len()), Ok(1), "step {step}");
    }
}

#[tokio::test]
async fn a_delta_is_dropped_if_a_collection_runs_before_it_is_published_and_keeps_its_data_afterwards() {
    let (bucket, _) = Bucket::with_history().await;
    let collector = bucket.clone();
    bucket.lake.delete("main", "b").await;
    bucket.put("main", "c").await;
    bucket.lake.seal("main").await;
    let (catalog, seen) = (&bucket.lake.catalog, bucket.read("main").await.unwrap());
    let (repository, record) =
        (get_repository(catalog, &repo()).await.unwrap(), bucket.lake.record_of("main").await);
    let snapshot = catalog.snapshot().await.unwrap();
    bucket.lake.world.interrupt_begin(|| collect_now(collector));
    assert!(!compact_layers(catalog, &repository, &branch("main"), record, &snapshot).await.unwrap());

    assert!(bucket.lake.compact("main").await);
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    assert_eq!(bucket.read("main").await.unwrap(), seen);
    assert!(seen.is_subset(&bucket.stored()));
}

#[tokio::test]
async fn a_fold_whose_files_are_deleted_before_it_is_published_is_dropped() {
    let (bucket, _) = Bucket::with_history().await;
    let collector = bucket.clone();
    bucket.lake.delete("main", "b").await;
    bucket.lake.seal("main").await;
    bucket.lake.world.interrupt_begin(|| collect_now(collector));
    assert!(!bucket.lake.flatten("main").await);
    assert_eq!(bucket.read("main").await.unwrap().len(), 1);
}

#[tokio::test]
async fn a_dead_tree_that_is_committed_at_any_step_is_kept_or_refused() {
    for step in steps(11) {
        let (bucket, old) = Bucket::with_garbage().await;
        let lake = bucket.lake.restarted();
        let tree = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&old))
            .await
            .unwrap()
            .1
            .metarange
            .unwrap();
        let commit = async move {
            let made = lake
                .catalog
                .commit_tree(
                    &SystemScope,
                    &repo(),
                    &CommitTree { branch: branch("main"), tree, text: CommitText::new("tester", "again") },
                    &lake.by(),
                )
                .await;
            assert!(matches!(
                made.map_err(|error| error.code()),
                Ok(_) | Err(Code::Busy | Code::MetarangeNotFound)
            ));
        };
        if collect_beside(&bucket, step, commit).await.is_none() {
            return;
        }
        assert_eq!(bucket.read("main").await.map(|found| found.len()), Ok(1), "step {step}");
    }
}

#[tokio::test]
async fn a_collection_at_any_step_of_an_import_leaves_what_it_imports() {
    for step in 1..=5 {
        let (bucket, old) = Bucket::with_garbage().await;
        let (collector, uri) = (bucket.clone(), bucket.read(&old).await.unwrap().pop_first().unwrap());
        let (begun, mut running) = oneshot::channel();
        begin_before(
            step,
            bucket.lake.world.clone(),
            Box::pin(async move { drop(collector.collect(Duration::ZERO).await) }),
            begun,
        );
        bucket.import("main", uri, "again").await.unwrap();
        if let Ok(collection) = running.try_recv() {
            collection.await.unwrap();
        }
        let shown = bucket.read("main").await.unwrap().len();
        assert!(
            shown == 2 || step == 1,
            "only a collection before the import deletes the object, not one at step {step}"
        );
    }
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_crash_at_any_step_loses_nothing_and_leaves_nothing() {
        for step in steps(41) {
            let (bucket, _) = Bucket::with_garbage().await;
            let world = &bucket.lake.world;
            bucket.start(Duration::ZERO).await;
            world.fuse.set(step);
            if bucket.run().await.is_ok() {
                return assert!(step > 50);
            }
            world.fuse.off();
            world.clock.advance(DAY);
            assert_eq!(bucket.run().await.unwrap().state, GcState::Finished, "step {step}");
            assert_eq!(bucket.stored(), bucket.read("main").await.unwrap(), "step {step}");
            assert_eq!(world.ranges.ids().len(), 2, "step {step}");
        }
        panic!("the collection never ended");
    }

    #[tokio::test]
    async fn a_commit_job_that_a_collection_overtakes_folds_again_only_if_its_files_are_gone() {
        // Without `b`, the branch has the tree of the expired commit.
        for (deleted, files_written) in [("a", 2), ("b", 4)] {
            let (bucket, _) = Bucket::with_history().await;
            let (lake, collector) = (&bucket.lake, bucket.clone());
            // A first collection lists all files, and this bucket shows them as old.
            bucket.collect(DAY).await;
            lake.delete("main", deleted).await;
            let held = lake.leave_job(&lake.by()).await;
            lake.world.counters.puts.store(0, Ordering::Relaxed);
            lake.world.interrupt_begin(|| collect_now(collector));
            drop(held);
            lake.until_job(false).await;
            assert_eq!(lake.world.counters.puts.load(Ordering::Relaxed), files_written, "{deleted}");
            lake.commit("main").await;
            assert_eq!(bucket.read("main").await.unwrap().len(), 1);
        }
    }

    #[tokio::test]
    async fn an_import_of_garbage_at_any_step_keeps_it_or_fails() {
        for step in steps(11) {
            let (bucket, old) = Bucket::with_garbage().await;
            let (importer, uri) = (bucket.clone(), bucket.read(&old).await.unwrap().pop_first().unwrap());
            let Some(ended) =
                collect_beside(
                    &bucket,
                    step,
                    async move { importer.import("main", uri, "again").await.unwrap() },
                )
                .await
            else {
                return;
            };
            assert_eq!(ended, Ok(GcState::Finished), "step {step}");
            assert_eq!(bucket.read("main").await.unwrap(), bucket.stored(), "step {step}");
        }
    }
}
