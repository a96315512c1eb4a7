//! Background tasks that are leased by repository.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Code, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use tokio::sync::Notify;

use super::backend::Backend;
use super::lake::*;
use crate::features::feed::seal::seal_feeds;
use crate::features::feed::sequence::catch_up_feed;
use crate::jobs::lease::Lease;
use crate::jobs::shared_tasks::{Job, share_jobs};
use crate::jobs::tasks::{Task, release_leases, take_lease_for};
use crate::maintenance::clean_up::clean_up;
use crate::operation::history::pack::pack_due;
use crate::operation::refs::repositories::{create_repository, get_repository};
use crate::record::feed::FeedKey;
use crate::scope::SystemScope;
use crate::transaction::attempt::finish;
use crate::{Context, CreateRepository, record};

const HOUR: Duration = Duration::from_secs(3600);

/// Returns two repositories, each with this many commits that are an hour old.
async fn two_repositories(commits: usize) -> (Lake, [RepositoryId; 2]) {
    let (lake, pond) = (Lake::new().await, RepositoryName::new("pond").unwrap());
    let (catalog, mut ids) = (&lake.catalog, Vec::new());
    let create = CreateRepository {
        name: pond.clone(),
        storage_namespace: "mem://pond".into(),
        default_branch: branch("main"),
    };
    create_repository(catalog, create, &lake.by()).await.unwrap();
    for name in [repo(), pond] {
        for number in 0..commits {
            catalog
                .stage(&SystemScope, &name, &branch("main"), &[put("a", &number.to_string())], &lake.by())
                .await
                .unwrap();
            catalog.commit(&SystemScope, &name, &lake.commit_request("main", "m"), &lake.by()).await.unwrap();
        }
        ids.push(get_repository(catalog, &name).await.unwrap().id);
    }
    lake.world.clock.advance(HOUR);
    (lake, [ids[0], ids[1]])
}

async fn has_rows(lake: &Lake, range: KeyRange) -> bool {
    !lake.world.kv.snapshot().await.unwrap().scan(&range, ScanOptions::first(1)).await.unwrap().is_empty()
}

async fn is_sealed_and_packed(lake: &Lake, id: &RepositoryId) -> [bool; 2] {
    [
        has_rows(lake, FeedKey::Segment.range(id)).await,
        has_rows(lake, KeyRange::prefix(&record::packs::key(id))).await,
    ]
}

/// Returns whether all feeds and packs were done, and the number of tokens destroyed.
async fn run_all(lake: &Lake) -> (bool, bool, usize) {
    (
        seal_feeds(&lake.catalog).await.unwrap(),
        pack_due(&lake.catalog).await.unwrap(),
        lake.clean_up().await.tokens,
    )
}

#[tokio::test]
async fn a_node_does_the_repositories_that_no_other_has_and_idle_ones_cost_no_write() {
    let (lake, [held, free]) = two_repositories(9).await;
    let other = lake.restarted();
    for task in Task::SHARED {
        take_lease_for(&other.catalog, task, Some(held)).await.unwrap().unwrap();
    }
    assert_eq!(run_all(&lake).await, (false, false, 9));
    assert_eq!(is_sealed_and_packed(&lake, &held).await, [false; 2]);
    assert_eq!(is_sealed_and_packed(&lake, &free).await, [true; 2]);
    release_leases(&other.catalog).await.unwrap();
    assert_eq!(run_all(&lake).await, (true, true, 9));
    assert_eq!(is_sealed_and_packed(&lake, &held).await, [true; 2]);

    lake.world.counters.mutations.store(0, Ordering::Relaxed);
    assert_eq!([run_all(&lake).await, run_all(&other).await], [(true, true, 0); 2]);
    assert_eq!(lake.world.counters.mutations.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_broken_repository_holds_up_no_other() {
    let (lake, [broken, sound]) = two_repositories(9).await;
    let mut txn = lake.catalog.begin().await.unwrap();
    for key in
        [FeedKey::Head.key(&broken, "", 0), record::packs::key(&broken), "ia".into(), "rdamaged".into()]
    {
        txn.put(key, Bytes::new());
    }
    finish(txn, "damage").await.unwrap().into_result().unwrap();
    assert_eq!(seal_feeds(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(pack_due(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(clean_up(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!(is_sealed_and_packed(&lake, &sound).await, [true; 2]);
    let (snapshot, dropped) = (lake.catalog.snapshot().await.unwrap(), KeyRange::prefix(b"iT"));
    let left = snapshot.scan(&dropped, ScanOptions::first(100)).await.unwrap();
    assert_eq!(left.len(), 9, "the layers of the broken one stay, because its feed may lack their changes");
}

/// A job that tells when it has begun, and never ends.
struct Stuck(RepositoryId, Notify);

#[boxed]
impl Job for Stuck {
    fn repository(&self) -> RepositoryId {
        self.0
    }

    async fn prepare(&self, _: &Context) -> Result<bool> {
        Ok(true)
    }

    async fn run(&self, _: &Context, _: &Lease) -> Result<()> {
        self.1.notify_one();
        std::future::pending().await
    }
}

#[tokio::test]
async fn a_later_run_in_the_same_process_passes_a_slow_repository() {
    let (lake, [slow, other]) = two_repositories(1).await;
    let jobs = [Stuck(slow, Notify::new())];
    let later = async {
        jobs[0].1.notified().await;
        seal_feeds(&lake.catalog).await
    };
    tokio::select! {
        biased;
        ended = share_jobs(&lake.catalog, Task::Events, &jobs) => panic!("{ended:?}"),
        sealed = later => assert_eq!(sealed, Ok(false)),
    }
    assert!(is_sealed_and_packed(&lake, &other).await[0] && !is_sealed_and_packed(&lake, &slow).await[0]);
}

#[tokio::test]
async fn a_lost_lease_stays_lost_after_its_row_was_deleted_and_written_again() {
    let (lake, [id, _]) = two_repositories(0).await;
    let take = async || take_lease_for(&lake.world.catalog(), Task::Events, Some(id)).await.unwrap().unwrap();
    let paused = take().await;
    lake.world.clock.advance(HOUR);
    take().await.end(&lake.catalog).await.unwrap();
    take().await;
    assert_eq!(paused.end(&lake.catalog).await.unwrap_err().code(), Code::Conflict);
}

#[tokio::test]
async fn a_crash_among_concurrent_jobs_repeats_no_event_and_loses_none() {
    for step in (1..).step_by(if Backend::chosen() == Backend::Memory { 3 } else { 19 }) {
        let (lake, ids) = two_repositories(2).await;
        lake.world.fuse.set(step);
        if seal_feeds(&lake.catalog).await.is_ok() {
            return assert!(step > 20);
        }
        let next = lake.restarted();
        next.world.clock.advance(HOUR);
        assert_eq!(seal_feeds(&next.catalog,).await, Ok(true));
        let paths: Vec<_> = next.events().await.into_iter().map(|event| event.path).collect();
        assert_eq!(paths, ["", "a", "", "a", ""], "step {step}");
        for id in ids {
            assert!(!has_rows(&next, FeedKey::Batch.range(&id)).await, "step {step}");
        }
    }
}

#[tokio::test]
async fn the_next_changes_are_read_while_the_first_are_appended() {
    let lake = Lake::new().await;
    for number in 0..8 {
        // The feed would watch the lane of frequent writes.
        lake.world.clock.advance(Duration::from_secs(10));
        lake.put("main", &number.to_string(), "1").await;
    }
    let (repository, counters) =
        (get_repository(&lake.catalog, &repo()).await.unwrap(), lake.world.counters.clone());
    counters.scans.store(0, Ordering::Relaxed);
    lake.world.interrupt(move || async move {
        tokio::task::yield_now().await;
        assert_eq!(counters.scans.load(Ordering::Relaxed), 4, "both queues are read twice");
    });
    assert_eq!(catch_up_feed(&lake.catalog, &repository).await, Ok(9));
}
