//! The change feed: its events and their order.

mod dropped_tokens;
mod model;
mod restores;
mod sealing;
mod watched_lanes;
mod webhooks;
mod working_copies;

use std::sync::Arc;
use std::time::Duration;

use braid_kv::KeyRange;
use braid_types::{Code, Event, EventFilter, EventKind, Position, Result, WatchFrom};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use super::attributes::edit;
use super::lake::{Lake, prefix, put, repo};
use crate::ResetScope;
use crate::features::feed::watch::{WatchRequest, watch_events};
use crate::operation::refs::repositories::{delete_repository, get_repository};
use crate::view::scan_all;

const DAY: Duration = Duration::from_secs(24 * 3600);

impl Lake {
    async fn watch(&self, request: WatchRequest) -> Result<BoxStream<'static, Result<Event>>> {
        let pages =
            Box::pin(watch_events(&self.catalog, get_repository(&self.catalog, &repo()).await?, request))
                .await?;
        Ok(pages
            .map_ok(|page| {
                stream::iter(page)
                    .filter(|event| std::future::ready(event.kind != EventKind::FeedCheckpoint))
                    .map(Ok)
            })
            .try_flatten()
            .boxed())
    }

    async fn try_events(&self, from: WatchFrom, filter: EventFilter) -> Result<Vec<Event>> {
        self.watch(WatchRequest { from, filter, consumer: None, until_now: true }).await?.try_collect().await
    }

    pub(super) async fn events(&self) -> Vec<Event> {
        self.try_events(WatchFrom::Earliest, EventFilter::default()).await.unwrap()
    }
}

fn after(event: &Event) -> WatchFrom {
    WatchFrom::After(event.position.as_ref().unwrap().to_string().parse().unwrap())
}

fn told(events: &[Event]) -> Vec<String> {
    events
        .iter()
        .map(|event| [event.kind.name(), &event.reference, &event.path].join(" ").trim_end().to_owned())
        .collect()
}

async fn merged() -> Lake {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.stage("side", &[put("a/1", "1"), put("b/1", "1"), edit("a/1", "k=v")]).await.unwrap();
    lake.commit("side").await;
    lake.merge("side", "main").await;
    lake.delete("main", "a/1").await;
    lake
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
async fn changes_outlive_their_token_and_are_kept_once() {
    for is_read_first in [false, true] {
        let lake = merged().await;
        if is_read_first {
            lake.events().await;
        }
        lake.world.clock.advance(DAY);
        assert_eq!(lake.clean_up().await.tokens, 1);
        assert_eq!((lake.events().await.len(), rows_in(&lake, b"pwy").await), (10, 0));
    }
}

async fn rows_in(lake: &Lake, tables: &[u8]) -> usize {
    let keys = scan_all(&lake.catalog.snapshot().await.unwrap(), KeyRange::all(), |key, _| Ok(key[0]))
        .await
        .unwrap();
    keys.iter().filter(|table| tables.contains(table)).count()
}

#[tokio::test]
async fn a_watch_follows_other_nodes_and_ends_with_its_repository() {
    let lake = merged().await;
    let mut live = lake.restarted().watch(WatchRequest::default()).await.unwrap();
    lake.put("main", "new", "1").await;
    assert_eq!(live.try_next().await.unwrap().unwrap().path, "new");
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(live.try_next().await.unwrap_err().code(), Code::RepositoryNotFound);
    lake.clean_up().await;
    assert_eq!(rows_in(&lake, b"ewy").await, 0);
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
