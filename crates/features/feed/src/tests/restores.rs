//! A feed that goes on after restores and fail-overs.

use std::sync::atomic::Ordering;

use braid_catalog::extend::{NoticedCopy, edit_ownership};
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{Folder, get_repository};
use braid_types::{EventFilter, Position, Reason, WatchFrom};
use futures::StreamExt;

use super::feed::told;
use crate::restores::begin_feed_epoch;
use crate::seal::seal_feeds;
use crate::testing::feed::{DAY, LakeWithFeed, after, merged};
use crate::watch::WatchRequest;

async fn begin_epoch(lake: &Lake) {
    begin_feed_epoch(&lake.catalog, &get_repository(&lake.catalog, &repo()).await.unwrap()).await.unwrap();
}

#[tokio::test]
async fn positions_stay_valid_and_ordered_across_restores_and_lost_ones_are_refused() {
    let lake = merged().await;
    let (mut known, mut lost) = (lake.events().await, Vec::new());
    for path in ["c", "d"] {
        let end = known.last().unwrap().position.clone().unwrap();
        lost.push(Position { offset: end.offset + 1, ..end.clone() });
        lost.push(Position { after: Some(String::new()), ..end });
        begin_epoch(&lake).await;
        lake.put("side", path, "1").await;
        lake.commit("side").await;
        lake.commit("main").await;
        lake.merge("side", "main").await;
        lake.delete("main", path).await;
        let all = lake.events().await;
        assert!(all.iter().zip(&known).all(|(now, before)| now.position == before.position));
        assert_eq!(told(&all)[known.len()], "feed.incomplete");
        known = all;
    }
    assert!(known.is_sorted_by_key(|event| event.position.clone()));
    for (index, event) in known.iter().enumerate() {
        assert_eq!(lake.try_events(after(event), EventFilter::default()).await.unwrap(), known[index + 1..]);
    }
    for position in lost {
        let refused = lake.try_events(WatchFrom::After(position), EventFilter::default()).await.unwrap_err();
        assert_eq!(refused.reason(), Some(Reason::Restored));
    }
}

#[tokio::test]
async fn a_fail_over_refuses_lost_positions_and_keeps_all_others_also_for_a_running_watch() {
    let lake = merged().await;
    let mut known = lake.events().await;
    let from = after(known.last().unwrap());
    let mut running = lake.watch(WatchRequest { from, ..WatchRequest::default() }).await.unwrap();
    for lineage in [7, 3] {
        let end = known.last().unwrap().position.clone().unwrap();
        let lost = WatchFrom::After(Position { offset: end.offset + 1, ..end });
        lake.world.lineage.store(lineage, Ordering::SeqCst);
        for path in ["c", "d"] {
            let refused = lake.try_events(lost.clone(), EventFilter::default()).await.unwrap_err();
            assert_eq!(refused.reason(), Some(Reason::Restored));
            lake.put("main", path, &lineage.to_string()).await;
            known.push(running.next().await.unwrap().unwrap());
        }
        assert_eq!(lake.events().await, known);
    }
    assert!(known.is_sorted_by_key(|event| event.position.clone()));
}

#[tokio::test]
async fn a_store_that_is_known_to_have_gone_back_says_so_before_its_first_new_event() {
    let lake = merged().await;
    let known = lake.events().await;
    lake.world.lineage.store(7, Ordering::SeqCst);
    let copied = NoticedCopy { is_behind: true, ..NoticedCopy::default() };
    edit_ownership(&lake.catalog, &|own| own.copied = Some(copied.clone())).await.unwrap();
    for path in ["c", "d"] {
        lake.put("main", path, "1").await;
        lake.events().await;
    }
    let new = told(&lake.events().await[known.len()..]);
    assert_eq!(new, ["feed.incomplete", "object.created main c", "object.created main d"]);
}

#[tokio::test]
async fn a_restored_feed_does_not_use_the_file_names_of_its_original() {
    let lake = merged().await;
    begin_epoch(&lake).await;
    let events = lake.events().await;
    lake.world.clock.advance(DAY);
    seal_feeds(&lake.catalog).await.unwrap();
    let suffix = format!("-{:08x}.parquet", events[0].position.as_ref().unwrap().feed);
    let names: Vec<_> = lake.world.ranges.folder(Folder::Events).files.lock().keys().cloned().collect();
    assert!(!names.is_empty() && names.iter().all(|name| name.ends_with(&suffix)), "{names:?}");
    assert_eq!(lake.events().await, events);
}
