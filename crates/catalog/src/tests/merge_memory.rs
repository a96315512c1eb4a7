//! Merges within a memory budget.

use braid_memory_budget::Budget;
use braid_tree::LISTED_CONFLICTS;
use braid_types::{Code, Error, PathPattern};
use futures::future::join_all;

use super::backend::Backend;
use super::lake::{Lake, expr, put, repo};
use crate::features::preview::prepare_preview;
use crate::operation::heads::conflicts::{list_merge_conflicts, list_ref_conflicts};
use crate::scope::SystemScope;
use crate::{Choices, MergeRequest, MergeSide, Preview, Strategy};

/// With it, a merge of more than about 20 KiB is large.
const TINY_BUDGET: u64 = 2 << 20;

fn within(lake: &Lake, bytes: u64) -> (Lake, &'static Budget) {
    let budget: &Budget = Box::leak(Box::new(Budget::new(bytes, None)));
    let lake = lake.restarted_with(|settings| {
        settings.merge_budget = budget;
        settings.compute_threads = 0;
    });
    (lake, budget)
}

fn used(budget: &Budget) -> u64 {
    budget.pools().iter().map(|pool| pool.usage().used).sum()
}

/// Commits `count` files, whose names are their numbers followed by `suffix`.
async fn write_all(lake: &Lake, on: &str, count: usize, suffix: &str, text: &str) {
    let puts: Vec<_> = (0..count).map(|number| put(&format!("{number:04}{suffix}"), text)).collect();
    for puts in puts.chunks(500) {
        lake.stage(on, puts).await.unwrap();
    }
    lake.commit(on).await;
}

/// Makes `main` and `side` add the same paths with different content.
async fn diverge(lake: &Lake, count: usize, suffix: &str) {
    lake.branch("side", "main").await;
    write_all(lake, "main", count, suffix, "ours").await;
    write_all(lake, "side", count, suffix, "theirs").await;
}

/// Returns a repository with ranges of the usual size.
async fn with_large_ranges() -> Lake {
    Lake::new().await.restarted_with(|settings| settings.tree_format = None)
}

fn assert_names_budget(error: &Error, code: Code) {
    assert!(error.code() == code && error.message().contains("--memory-budget"), "{error}");
}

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

#[tokio::test]
async fn merges_that_each_need_the_whole_pool_take_turns() {
    let (lake, budget) = within(&Lake::new().await, TINY_BUDGET);
    diverge(&lake, 200, "").await;
    let branches = ["a", "b", "c", "d"];
    for name in branches {
        lake.branch(name, "main").await;
    }
    let all = budget.merges.try_reserve(u64::MAX).unwrap();
    let release = async {
        while budget.merges.usage().waits < branches.len() as u64 {
            tokio::task::yield_now().await;
        }
        drop(all);
        std::future::pending().await
    };
    let merges = join_all(branches.map(|name| lake.try_merge("side", name, Strategy::SourceWins)));
    let merged = tokio::select! { merged = merges => merged, never = release => never };
    assert!(merged.iter().all(Result::is_ok), "{merged:?}");
    assert_eq!((budget.merges.usage().waits, used(budget)), (4, 0));
}

#[tokio::test]
async fn a_merge_that_can_never_fit_is_refused_for_good() {
    let many_ranges = Lake::new().await;
    diverge(&many_ranges, 400, "").await;
    let many_directories = with_large_ranges().await;
    diverge(&many_directories, 400, &format!("{}/file", "d".repeat(900))).await;
    for (lake, cause) in [(many_ranges, "ranges"), (many_directories, "directories")] {
        let (small, budget) = within(&lake, 128 << 10);
        let error = small.try_merge("side", "main", Strategy::SourceWins).await.unwrap_err();
        assert_names_budget(&error, Code::LimitExceeded);
        assert!(error.message().contains(cause) && used(budget) == 0, "{error}");
        lake.try_merge("side", "main", Strategy::SourceWins).await.unwrap();
    }
}

#[tokio::test]
async fn a_changed_directory_counts_without_the_names_of_its_files() {
    let lake = with_large_ranges().await;
    diverge(&lake, 400, &format!("/{}", "f".repeat(900))).await;
    within(&lake, 128 << 10).0.try_merge("side", "main", Strategy::SourceWins).await.unwrap();
}

#[tokio::test]
async fn the_disputes_of_several_bases_are_counted() {
    let lake = with_large_ranges().await;
    diverge(&lake, 200, &"f".repeat(900)).await;
    lake.try_merge("side", "main", Strategy::DestWins).await.unwrap();
    lake.try_merge("main~1", "side", Strategy::DestWins).await.unwrap();
    let refused = within(&lake, TINY_BUDGET).0.try_merge("side", "main", Strategy::SourceWins).await;
    assert_names_budget(&refused.unwrap_err(), Code::LimitExceeded);
}

#[tokio::test]
async fn conflicts_beyond_those_that_a_merge_holds_are_counted() {
    let (helped, _) = Lake::with_part_workers(3).await;
    let alone = helped.restarted();
    let count = LISTED_CONFLICTS + 100;
    diverge(&alone, count, "").await;
    let choices = Choices::new(vec![(PathPattern::new("*00").unwrap(), MergeSide::Source)]);
    let request = MergeRequest { choices, ..alone.merge_request("side", "main", Strategy::Refuse) };
    for lake in [alone, helped] {
        let error = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap_err();
        let expected = format!("{} paths conflict on branch 'main': '0001'", count - count.div_ceil(100));
        assert!(error.message().starts_with(&expected), "{error}");
    }
}

#[tokio::test]
async fn a_list_of_conflicts_holds_no_working_memory_while_its_reader_pauses() {
    let writer = with_large_ranges().await;
    diverge(&writer, 3_000, &"f".repeat(900)).await;
    let (lake, budget) = within(&writer, 256 << 20);
    let mut conflicts =
        list_ref_conflicts(&lake.catalog, &SystemScope, &repo(), &expr("side"), &expr("main")).await.unwrap();
    assert_eq!(used(budget), 0);
    for number in 0..3_000 {
        let path = conflicts.next().await.unwrap().unwrap().path;
        assert!(path.as_str().starts_with(&format!("{number:04}")));
        assert_eq!(budget.merges.usage().used + budget.small_merges.usage().used, 0);
    }
    assert_eq!(budget.streams.usage().used >> 20, 3);
    assert_eq!(conflicts.next().await, Ok(None));
    drop(conflicts);
    assert_eq!(used(budget), 0);
}
