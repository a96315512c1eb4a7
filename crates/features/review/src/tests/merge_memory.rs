//! Merges within a memory budget.

use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::merge_memory::{TINY_BUDGET, assert_names_budget, diverge, used, within};
use braid_catalog::{SystemScope, list_merge_conflicts};
use braid_tree::Strategy;
use braid_types::Code;

use crate::publish::{Preview, prepare_preview};

#[tokio::test(start_paused = true)]
async fn without_memory_large_work_is_refused_and_a_small_merge_does_not_wait() {
    // Only the store in memory works with a paused clock.
    if !matches!(Backend::chosen(), Backend::Memory) {
        return;
    }
    let (lake, budget) = within(&Lake::new().await, TINY_BUDGET);
    diverge(&lake, 200, "").await;
    let request = lake.merge_request("side", "main", Strategy::SourceWins);
    let all = budget.merges.try_reserve(u64::MAX).unwrap();
    lake.branch("small", "main").await;
    lake.edit("small", &["0001=1"]).await;
    lake.edit("main", &["0002=1"]).await;
    let head = lake.merge("small", "main").await;
    assert_eq!(budget.merges.usage().waits + budget.small_merges.usage().waits, 0);

    let catalog = &lake.catalog;
    for error in [
        catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.err(),
        prepare_preview(catalog, &SystemScope, &repo(), Preview::Merge(request.clone()), &lake.by())
            .await
            .err(),
        list_merge_conflicts(catalog, &SystemScope, &repo(), &request).await.err(),
        catalog.revert(&SystemScope, &repo(), &lake.pick_request("main", "main~2"), &lake.by()).await.err(),
        catalog
            .cherry_pick(&SystemScope, &repo(), &lake.pick_request("main", "side"), &lake.by())
            .await
            .err(),
    ] {
        assert_names_budget(&error.unwrap(), Code::Busy);
    }
    assert_eq!(lake.branch_head("main").await, head);
    drop(all);
    catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    assert_eq!(used(budget), 0);
}
