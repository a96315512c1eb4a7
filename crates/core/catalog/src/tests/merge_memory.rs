//! Merges within a memory budget.

use braid_tree::{LISTED_CONFLICTS, Side as MergeSide, Strategy};
use braid_types::{Code, PathPattern};
use futures::future::join_all;

use crate::model::choices::Choices;
use crate::operation::heads::conflicts::list_ref_conflicts;
use crate::operation::heads::merge::MergeRequest;
use crate::scope::SystemScope;
use crate::testing::lake::{Lake, expr, repo};
use crate::testing::merge_memory::{TINY_BUDGET, assert_names_budget, diverge, used, within};

/// Returns a repository with ranges of the usual size.
async fn with_large_ranges() -> Lake {
    Lake::new().await.restarted_with(|settings| settings.tree_format = None)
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
