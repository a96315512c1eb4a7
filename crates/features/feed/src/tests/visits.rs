//! The cost of background tasks for idle repositories.

use std::sync::atomic::Ordering;

use braid_catalog::extend::{BackgroundTask, find_visits, mark_changed};
use braid_catalog::testing::lake::*;
use braid_catalog::{CreateRepository, create_repository};
use braid_types::RepositoryName;

use crate::seal::seal_feeds;

async fn with_idle(count: usize) -> Lake {
    let lake = Lake::new().await;
    for number in 0..count {
        let request = CreateRepository {
            name: RepositoryName::new(format!("idle-{number}")).unwrap(),
            storage_namespace: format!("s3://bucket/idle-{number}"),
            default_branch: branch("main"),
        };
        create_repository(&lake.catalog, request, &lake.by()).await.unwrap();
    }
    // The second run seals what the first has sequenced.
    for _ in 0..2 {
        seal_feeds(&lake.catalog).await.unwrap();
        lake.world.clock.advance(2 * lake.catalog.settings.segment_age);
    }
    lake
}

#[tokio::test]
async fn idle_repositories_cost_nothing_and_a_changed_one_is_visited_at_once() {
    let mut costs = Vec::new();
    for count in [60, 200] {
        let lake = with_idle(count).await;
        let reads = || {
            [&lake.world.counters.gets, &lake.world.counters.rows]
                .map(|counter| counter.swap(0, Ordering::Relaxed))
        };
        reads();
        seal_feeds(&lake.catalog).await.unwrap();
        costs.push(reads());

        lake.put("main", "a", "1").await;
        mark_changed(&lake.catalog).await.unwrap();
        assert!(
            find_visits(&lake.catalog, BackgroundTask::Events)
                .await
                .unwrap()
                .iter()
                .any(|visit| visit.repository.name == repo())
        );
    }
    assert_eq!(costs[0], costs[1]);
}
