//! The last activity of branches in a listing, and its cost.

use std::sync::atomic::Ordering;

use braid_catalog::testing::lake::*;
use braid_catalog::{PageRequest, list_branches};

use crate::testing::refs_dump::{dumped, made_again, request, restored};

#[tokio::test]
async fn a_list_of_branches_has_their_last_activity_without_a_read_for_each() {
    let lake = Lake::new().await;
    lake.commit_version("main", "1").await;
    let committed = lake.catalog.now();
    lake.moment();
    lake.branch("side", "main").await;
    let created = lake.catalog.now();
    lake.moment();
    lake.put("side", "b", "1").await;
    lake.seal("side").await;
    // A process reads the salt of page tokens once.
    lake.catalog.role_lease.token_salt().await.unwrap();
    let activity = async || {
        lake.world.counters.gets.store(0, Ordering::Relaxed);
        let page = list_branches(&lake.catalog, &repo(), "", &PageRequest::default()).await.unwrap();
        let times: Vec<_> = page.items.iter().map(|branch| branch.last_activity.unwrap()).collect();
        (times, lake.world.counters.gets.load(Ordering::Relaxed))
    };
    let (times, reads) = activity().await;
    assert_eq!(times, [committed, created]);

    dumped(&lake).await;
    made_again(&lake).await;
    restored(&lake, request(None)).await.unwrap();
    assert_eq!(
        activity().await,
        (vec![committed.whole_seconds(); 2], reads + 1),
        "a dump has only the commits' dates"
    );
}
