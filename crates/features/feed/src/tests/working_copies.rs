//! The events of squash merges, and of the commits of working copies.

use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{MergeRequest, SystemScope};
use braid_tree::Strategy;
use braid_types::{EventFilter, WatchFrom};

use crate::testing::feed::{LakeWithFeed, after};
use crate::tests::feed::told;

const UPLOADS: &str = "working-copy-0123456789abcdef";

async fn squashed(source: &str) -> Lake {
    let lake = Lake::new().await;
    lake.branch(source, "main").await;
    lake.put(source, "a", "1").await;
    lake.commit(source).await;
    let merge = MergeRequest { squash: true, ..lake.merge_request(source, "main", Strategy::Refuse) };
    lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
    lake
}

#[tokio::test]
async fn a_squash_is_a_merge() {
    let events = squashed("working-copy-of-ada").await.events().await;
    assert_eq!(told(&events[4..]), ["branch.merged main", "object.created main a"]);
    assert!(events.iter().all(|event| event.source.is_empty()));
}

#[tokio::test]
async fn the_commit_of_a_working_copy_is_one_commit_with_one_event_for_each_object() {
    let lake = squashed(UPLOADS).await;
    let events = lake.events().await;
    assert_eq!(told(&events), ["repository.created", "branch.committed main", "object.created main a"]);
    assert_eq!(events[2].commit, Some(lake.branch_head("main").await));
    assert!(events.iter().all(|event| event.source.is_empty()));
    assert_eq!(lake.try_events(after(&events[1]), EventFilter::default()).await.unwrap(), events[2..]);

    let snapshot = lake.try_events(WatchFrom::Snapshot, EventFilter::default()).await.unwrap();
    assert!(snapshot.iter().all(|event| event.reference != UPLOADS));
    let named = EventFilter { refs: vec![UPLOADS.into()], ..EventFilter::default() };
    assert_eq!(lake.try_events(WatchFrom::Earliest, named).await.unwrap().len(), 3);
}
