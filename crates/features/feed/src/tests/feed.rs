//! The change feed: its events and their order.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::testing::lake::{Lake, prefix};
use braid_types::{Code, Event, EventFilter, Position, ResetScope, WatchFrom};
use futures::TryStreamExt;

use crate::testing::feed::{LakeWithFeed, after, merged};
use crate::watch::WatchRequest;

pub(crate) fn told(events: &[Event]) -> Vec<String> {
    events
        .iter()
        .map(|event| [event.kind.name(), &event.reference, &event.path].join(" ").trim_end().to_owned())
        .collect()
}

#[tokio::test]
async fn a_watch_goes_on_after_any_event_and_filters_by_ref_and_prefix() {
    let lake = merged().await;
    let all = lake.events().await;
    assert_eq!(
        told(&all),
        [
            "repository.created",
            "branch.created side",
            "object.created side a/1",
            "object.created side b/1",
            "object.attributes_changed side a/1",
            "branch.committed side",
            "branch.merged main",
            "object.created main a/1",
            "object.created main b/1",
            "object.deleted main a/1"
        ]
    );
    assert_eq!(
        (&all[9].old, all[9].user.as_str(), &all[2].request_id),
        (&all[4].new, "tester", &all[4].request_id)
    );
    for (index, event) in all.iter().enumerate() {
        assert_eq!(lake.try_events(after(event), EventFilter::default()).await.unwrap(), all[index + 1..]);
    }
    let filter = EventFilter { refs: vec!["main".into()], prefix: prefix("b/"), list_branches: false };
    assert_eq!(lake.try_events(WatchFrom::Earliest, filter).await.unwrap(), [all[6].clone(), all[8].clone()]);
}

#[tokio::test]
async fn a_watch_that_is_suspended_at_any_read_outlives_its_snapshot() {
    let lake = merged().await;
    let all = lake.events().await;
    for reads in 1.. {
        let request = WatchRequest { from: WatchFrom::Earliest, until_now: true, ..WatchRequest::default() };
        let watch = lake.watch(request).await.unwrap();
        lake.world.reads_until_pause.store(reads, Ordering::SeqCst);
        assert_eq!(watch.try_collect::<Vec<_>>().await.unwrap(), all, "read {reads}");
        if lake.world.reads_until_pause.load(Ordering::SeqCst) > 0 {
            assert!(reads > 2);
            break;
        }
    }
}

#[tokio::test]
async fn lost_trees_are_told_and_do_not_stop_the_feed() {
    let lake = merged().await;
    lake.world.ranges.lose_everything();
    assert_eq!(
        told(&lake.events().await[6..]),
        ["branch.merged main", "feed.incomplete main", "object.deleted main a/1"]
    );
}

#[tokio::test]
async fn a_change_names_the_commit_that_took_it_in_not_the_next_one() {
    let lake = Lake::with_locks().await;
    lake.put("main", "dropped", "1").await;
    lake.reset("main", ResetScope::All).await;
    lake.put("main", "early", "1").await;
    let other = lake.restarted();
    lake.world.interrupt_optimistic(move || async move { other.put("main", "during", "1").await });
    let commits = [lake.commit("main").await, lake.commit("main").await];
    lake.put("main", "open", "1").await;
    let taken: Vec<_> =
        lake.events().await.iter().filter(|event| event.new.is_some()).map(|event| event.commit).collect();
    assert_eq!(taken, [None, Some(commits[0]), Some(commits[1]), None]);
}

#[tokio::test]
async fn what_commits_late_comes_late() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        other.put("side", "early", "1").await;
        other.events().await;
    });
    lake.put("main", "late", "1").await;
    assert_eq!(told(&lake.events().await[2..]), ["object.created side early", "object.created main late"]);
}

#[tokio::test]
async fn the_change_of_a_process_that_was_paused_for_minutes_is_found_by_the_next_full_scan() {
    let lake = Arc::new(Lake::new().await);
    lake.branch("side", "main").await;
    let reader = Arc::clone(&lake);
    lake.world.interrupt(move || async move {
        reader.put("side", "early", "1").await;
        for _ in 0..2 {
            reader.events().await;
            reader.world.clock.advance(Duration::from_secs(120));
        }
    });
    lake.put("main", "late", "1").await;
    lake.world.clock.advance(Duration::from_secs(3600));
    assert_eq!(told(&lake.events().await[3..]), ["object.created main late"]);
}

#[tokio::test]
async fn a_sequencer_that_another_overtakes_appends_nothing() {
    let lake = Lake::new().await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move {
        other.put("main", "a", "1").await;
        other.events().await;
    });
    assert_eq!(told(&lake.events().await), ["repository.created", "object.created main a"]);
}

#[tokio::test]
async fn positions_of_other_feeds_and_beyond_the_end_are_refused() {
    let lake = Lake::new().await;
    let end = lake.events().await.remove(0).position.unwrap();
    for position in [Position { feed: 0, ..end.clone() }, Position { offset: 2, ..end }] {
        assert_eq!(
            lake.try_events(WatchFrom::After(position), EventFilter::default()).await.unwrap_err().code(),
            Code::InvalidArgument
        );
    }
}

#[tokio::test]
async fn no_change_that_a_snapshot_shows_comes_after_it() {
    let events = merged()
        .await
        .try_events(WatchFrom::Snapshot, EventFilter { refs: vec!["main".into()], ..EventFilter::default() })
        .await
        .unwrap();
    assert_eq!(
        told(&events),
        ["snapshot.started", "branch.listed main", "object.listed main b/1", "snapshot.finished"]
    );
}
