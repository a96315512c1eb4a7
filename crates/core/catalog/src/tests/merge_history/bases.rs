//! Several merge bases.

use std::sync::atomic::Ordering;

use braid_policy::PathFilter;
use braid_tree::Strategy;
use braid_types::DiffMode;

use crate::operation::read::diff::diff_lookups;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::merge_history::bases::promoted;

#[tokio::test]
async fn a_path_about_which_the_bases_disagree_conflicts_unless_the_sides_agree() {
    let lake = Lake::new().await;
    lake.edit("main", &["a=0", "b=0"]).await;
    for name in ["one", "two", "staging"] {
        lake.branch(name, "main").await;
    }
    lake.edit("one", &["a=1", "b=1"]).await;
    lake.edit("two", &["a=2", "b=2"]).await;
    for (target, strategy) in [("main", Strategy::DestWins), ("staging", Strategy::SourceWins)] {
        lake.merge("one", target).await;
        lake.try_merge("two", target, strategy).await.unwrap();
    }
    lake.edit("staging", &["b=1"]).await;
    assert_eq!(lake.diff("main", "staging", DiffMode::ThreeDot).await, ["!a"]);
    let error = lake.assert_conflicts("staging", "main", &["a"]).await;
    assert!(
        error.message().contains("the merge bases disagree about 'a': choose with `--take ours:a`"),
        "{error}"
    );
    let refs = [&expr("main"), &expr("staging")];
    let [base, _] = diff_lookups(
        &lake.catalog,
        &SystemScope,
        &PathFilter::ALL,
        &repo(),
        refs,
        DiffMode::ThreeDot,
        &prefix("a"),
    )
    .await
    .unwrap()
    .sides;
    assert_eq!(base.stat(&path("a")).await.unwrap().entry.checksum, "a=1");
    lake.try_merge("staging", "main", Strategy::SourceWins).await.unwrap();
    assert_eq!(lake.files("main").await, ["a=2", "b=1"]);
}

#[tokio::test]
async fn fifty_bases_need_memory_for_few_trees_and_write_nothing() {
    let lake = promoted(50).await;
    // About three trees fit. All fifty would need ten times as much.
    let lake = lake.restarted_with(|settings| settings.virtual_base_bytes = 160 << 10);
    let files = lake.world.ranges.ids().len();
    assert_eq!(lake.diff("main", "staging", DiffMode::ThreeDot).await.len(), 50);
    lake.merge("staging", "main").await;
    assert_eq!(lake.world.ranges.ids().len(), files);
    assert_eq!(lake.content("main").await.len(), 60);
}

#[tokio::test]
async fn a_virtual_base_beyond_its_memory_goes_to_the_storage() {
    for bytes in [0, 3_000, 20_000] {
        let lake = promoted(5).await.restarted_with(|settings| settings.virtual_base_bytes = bytes);
        lake.edit("main", &["f02-new=1"]).await;
        assert_eq!(lake.diff("main", "staging", DiffMode::ThreeDot).await.len(), 5);
        lake.merge("staging", "main").await;
        assert_eq!(lake.restarted().content("main").await.len(), 61);
    }
}

#[tokio::test]
async fn three_branches_that_cross_again_and_again_merge_without_conflicts() {
    let (lake, names) = (Lake::new().await, ["main", "one", "two"]);
    lake.branch("one", "main").await;
    lake.branch("two", "main").await;
    for round in 0..9 {
        let mut heads = Vec::new();
        for name in names {
            heads.push(lake.edit(name, &[&format!("{name}={round}")]).await.to_hex());
        }
        for (index, name) in names.iter().enumerate() {
            for other in [1, 2] {
                lake.merge(&heads[(index + other) % 3], name).await;
            }
            assert_eq!(lake.files(name).await, names.map(|name| format!("{name}={round}")));
        }
    }
}

#[tokio::test]
async fn one_base_is_found_without_reading_the_history_before_it() {
    for takes_in_main in [false, true] {
        let mut reads = Vec::new();
        for length in [2, 20] {
            let lake = Lake::new().await;
            lake.edit("main", &["a=0"]).await;
            lake.branch(if takes_in_main { "job" } else { "old" }, "main").await;
            for number in 0..length {
                lake.edit("main", &[&format!("a={}", number + 1)]).await;
            }
            if takes_in_main {
                lake.edit("job", &["b=1"]).await;
                lake.merge("main", "job").await;
            } else {
                lake.branch("job", "main").await;
                lake.edit("old", &["b=1"]).await;
                lake.merge("old", "main").await;
            }
            lake.edit("job", &["c=1"]).await;
            lake.edit("main", &["d=1"]).await;
            let lake = lake.restarted();
            lake.world.counters.gets.store(0, Ordering::Relaxed);
            lake.merge("job", "main").await;
            reads.push(lake.world.counters.gets.load(Ordering::Relaxed));
        }
        assert_eq!(reads[0], reads[1], "{takes_in_main}");
    }
}

mod long {
    use braid_types::Code;

    use super::*;

    #[tokio::test]
    async fn the_number_of_bases_is_limited_by_memory_alone() {
        let lake = promoted(600).await;
        let budget = Box::leak(Box::new(braid_resources::memory_budget::Budget::new(256 << 10, None)));
        let small = lake.restarted_with(|settings| settings.merge_budget = budget);
        let error = small.try_merge("staging", "main", Strategy::Refuse).await.unwrap_err();
        assert!(
            error.code() == Code::LimitExceeded && error.message().contains("--memory-budget"),
            "{error}"
        );
        lake.merge("staging", "main").await;
        assert_eq!(lake.content("main").await.len(), 60);
    }

    #[tokio::test]
    async fn beyond_64_rounds_of_crossing_merges_what_the_bases_differ_in_is_disputed() {
        let lake = Lake::new().await;
        lake.edit("main", &["a=0"]).await;
        lake.branch("side", "main").await;
        for round in 0..66 {
            let main = lake.edit("main", &[&format!("main={round}")]).await;
            let side = lake.edit("side", &[&format!("side={round}")]).await;
            if round < 65 {
                lake.merge(&side.to_hex(), "main").await;
                lake.merge(&main.to_hex(), "side").await;
                let expected = ["a=0".to_owned(), format!("main={round}"), format!("side={round}")];
                assert_eq!(lake.files("main").await, expected);
            }
        }
        lake.assert_conflicts("side", "main", &["main", "side"]).await;
    }
}
