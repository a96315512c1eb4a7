//! Segments: crashes of the sealer, and retention.

use braid_catalog::extend::{
    BackgroundTask, FeedKey, Row, SegmentRecord, finish, load_feed_head, mark_changed, repository_key,
    take_lease_for,
};
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{Folder, get_repository, update_options};
use braid_events::SegmentFormat;
use braid_types::{Code, EventFilter, RepositoryId, RepositoryOptions, Result};
use bytes::Bytes;

use crate::seal::seal_feeds;
use crate::segment_intent;
use crate::testing::feed::{DAY, LakeWithFeed, after, merged, rows_in};

fn files(lake: &Lake) -> usize {
    lake.world.ranges.folder(Folder::Events).files.lock().len()
}

#[tokio::test]
async fn a_crash_at_any_step_repeats_nothing_and_loses_nothing() {
    for step in (1..).step_by(if Backend::chosen() == Backend::Memory { 1 } else { 9 }) {
        let lake = merged().await;
        lake.world.clock.advance(DAY);
        lake.world.fuse.set(step);
        if seal_feeds(&lake.catalog).await.is_ok() {
            return assert!(step > 20);
        }
        let next = lake.restarted();
        // After a fail-over, new segments have other names.
        next.world.lineage.store(7, std::sync::atomic::Ordering::SeqCst);
        let written = next.world.ranges.folder(Folder::Events).files.lock().clone();
        next.put("main", "later", "1").await;
        let events = next.events().await;
        assert_eq!(events.len(), 11, "step {step}");
        next.world.clock.advance(DAY);
        assert!(seal_feeds(&next.catalog,).await.unwrap());
        assert_eq!(next.events().await, events, "step {step}");
        let folder = next.world.ranges.folder(Folder::Events);
        let first = format!("/{:020}", 0);
        assert_eq!(folder.files.lock().keys().filter(|name| name.contains(&first)).count(), 1, "step {step}");
        assert!(
            folder.take_reads() > 0 && written.iter().all(|(name, file)| folder.files.lock()[name] == *file),
            "step {step}"
        );
    }
}

/// The earlier version may still write the file, later than this one.
#[tokio::test]
async fn a_segment_that_an_earlier_version_began_is_finished_in_its_format() {
    for was_begun in [true, false] {
        let lake = merged().await;
        let (events, id) = (lake.events().await, get_repository(&lake.catalog, &repo()).await.unwrap().id);
        let intent = SegmentRecord { end: feed_end(&lake, &id).await.unwrap(), ..SegmentRecord::default() };
        if was_begun {
            let mut txn = lake.catalog.begin().await.unwrap();
            txn.put(FeedKey::Intent.key(&id, "", 0), intent.to_row());
            finish(txn, "intent").await.unwrap().into_result().unwrap();
        }
        lake.world.clock.advance(DAY);
        assert!(seal_feeds(&lake.catalog,).await.unwrap());
        assert_eq!(lake.events().await, events);
        let file = lake.world.ranges.folder(Folder::Events).files.lock().values().next().unwrap().clone();
        // In the footer, a column's name follows its length.
        assert_eq!(String::from_utf8_lossy(&file).contains("\x0atime_nanos"), !was_begun);

        let earlier = SegmentRecord::from_row(&segment_intent::encode(&intent, SegmentFormat::Micros));
        assert_eq!(earlier.unwrap_err().code(), Code::UnsupportedFormat, "it leaves a newer one alone");
    }
}

/// Number of changes in a backlog.
const BACKLOG: u64 = 200;

fn backlog_paths() -> impl Iterator<Item = String> {
    (0..BACKLOG).map(|number| format!("{number:03}"))
}

async fn with_backlog() -> (Lake, RepositoryId) {
    let lake = Lake::new().await;
    for path in backlog_paths() {
        lake.put("main", &path, "1").await;
    }
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    (lake, id)
}

async fn feed_end(lake: &Lake, id: &RepositoryId) -> Result<u64> {
    Ok(load_feed_head(&lake.catalog.snapshot().await?, id).await?.end)
}

#[tokio::test]
async fn a_backlog_is_sealed_while_it_is_sequenced() {
    let (lake, id) = with_backlog().await;
    let end_at_first_file = async {
        while files(&lake) == 0 {
            tokio::task::yield_now().await;
        }
        feed_end(&lake, &id).await
    };
    let (_, end) = tokio::try_join!(seal_feeds(&lake.catalog,), end_at_first_file).unwrap();
    assert!(end < BACKLOG, "{end} events were sequenced first");
    assert!(lake.events().await.into_iter().skip(1).map(|event| event.path).eq(backlog_paths()));
}

/// Runs `then` before the first transaction that begins while a sealer has the lease of the repository.
fn once_leased(
    other: Lake,
    id: RepositoryId,
    then: fn(Lake, RepositoryId) -> futures::future::BoxFuture<'static, ()>,
) {
    other.world.clone().interrupt_begin(move || async move {
        let key = repository_key(BackgroundTask::Events.name(), &id);
        let lease = other.world.kv.snapshot().await.unwrap().get(&key).await.unwrap();
        match lease {
            Some(_) => then(other, id).await,
            None => once_leased(other, id, then),
        }
    });
}

/// Lets a tenth of a lease's lifetime pass before each of the next transactions. After that many, `other` fails to take the sealer's lease.
fn outlast_lease(other: Lake, id: RepositoryId, transactions: usize) {
    other.world.clone().interrupt_begin(move || async move {
        other.world.clock.advance(other.catalog.settings.lease_lifetime / 10);
        match transactions {
            0 => assert!(
                take_lease_for(&other.catalog, BackgroundTask::Events, Some(id)).await.unwrap().is_none()
            ),
            _ => outlast_lease(other, id, transactions - 1),
        }
    });
}

#[tokio::test]
async fn the_lease_is_kept_through_a_backlog_that_outlasts_it() {
    let (lake, id) = with_backlog().await;
    let begun = lake.catalog.now();
    once_leased(lake.restarted(), id, |other, id| Box::pin(async move { outlast_lease(other, id, 19) }));
    assert!(seal_feeds(&lake.catalog,).await.unwrap());
    assert_eq!(lake.catalog.now().since(begun), 2 * lake.catalog.settings.lease_lifetime);
}

#[tokio::test]
async fn a_backlog_is_sequenced_even_if_it_cannot_be_sealed() {
    let (lake, id) = with_backlog().await;
    let mut txn = lake.catalog.begin().await.unwrap();
    txn.put(FeedKey::Intent.key(&id, "", 0), Bytes::new());
    finish(txn, "intent").await.unwrap().into_result().unwrap();
    assert_eq!(seal_feeds(&lake.catalog,).await.unwrap_err().code(), Code::Corrupt);
    assert_eq!((feed_end(&lake, &id).await.unwrap(), files(&lake)), (BACKLOG + 1, 0));
}

#[tokio::test]
async fn a_sealer_that_has_lost_its_lease_changes_nothing() {
    let lake = merged().await;
    lake.events().await;
    lake.world.clock.advance(DAY);
    mark_changed(&lake.catalog).await.unwrap();
    once_leased(lake.restarted(), get_repository(&lake.catalog, &repo()).await.unwrap().id, |other, _| {
        Box::pin(async move {
            other.put("main", "later", "1").await;
            other.world.clock.advance(DAY);
            assert!(seal_feeds(&other.catalog,).await.unwrap());
        })
    });
    assert_eq!(seal_feeds(&lake.catalog,).await.unwrap_err().code(), Code::Conflict);
    assert_eq!(lake.events().await.len(), 11);
}

#[tokio::test]
async fn events_go_after_their_retention_and_a_reader_that_needs_them_is_told() {
    let lake = merged().await;
    let events = lake.events().await;
    for (days, refusal) in [(None, None), (Some(0), None), (Some(100), Some(Code::SnapshotExpired))] {
        update_options(
            &lake.catalog,
            &repo(),
            RepositoryOptions { event_retention_days: days, inline_limit: None },
            &lake.by(),
        )
        .await
        .unwrap();
        lake.world.clock.advance(89 * DAY);
        seal_feeds(&lake.catalog).await.unwrap();
        let read = lake.try_events(after(&events[0]), EventFilter::default()).await;
        assert_eq!(read.err().map(|error| error.code()), refusal);
    }
    assert_eq!((lake.events().await.len(), files(&lake), rows_in(&lake, b"e").await), (1, 1, 2));
}
