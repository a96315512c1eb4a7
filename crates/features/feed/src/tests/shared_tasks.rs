//! Sequencing and sealing as background tasks, with slow repositories and crashes.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{BackgroundTask, Context, FeedKey, Lease, RepositoryJob, share_jobs};
use braid_catalog::get_repository;
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::shared_tasks::{HOUR, two_repositories};
use braid_types::{RepositoryId, Result};
use tokio::sync::Notify;

use crate::seal::seal_feeds;
use crate::sequence::catch_up_feed;
use crate::testing::feed::LakeWithFeed;
use crate::testing::shared_tasks::{has_rows, is_sealed_and_packed};

/// A job that tells when it has begun, and never ends.
struct Stuck(RepositoryId, Notify);

#[boxed]
impl RepositoryJob for Stuck {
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
        ended = share_jobs(&lake.catalog, BackgroundTask::Events, &jobs) => panic!("{ended:?}"),
        sealed = later => assert_eq!(sealed, Ok(false)),
    }
    assert!(is_sealed_and_packed(&lake, &other).await[0] && !is_sealed_and_packed(&lake, &slow).await[0]);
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
