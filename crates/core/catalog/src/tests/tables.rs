//! Tables that both sides of a merge changed.

use braid_tree::{Side as MergeSide, Strategy};
use braid_types::{Code, PathPattern, Result};

use crate::operation::heads::conflicts::list_merge_conflicts;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::scope::SystemScope;
use crate::testing::choosing::{choices, listed};
use crate::testing::lake::*;

/// Files of the base, and those that `main` and `side` write.
type Files = [&'static [&'static str]; 3];

pub(super) const DELTA: Files = [
    &["t/_delta_log/0.json", "t/p0"],
    &["t/_delta_log/1.json", "t/p1"],
    &["t/_delta_log/1.json", "t/_delta_log/2.json", "t/p10", "t/p11"],
];
const HUDI: Files = [
    &["t/.hoodie/1.commit", "t/p0"],
    &["t/.hoodie/2.commit", "t/.hoodie/metadata/.hoodie/2.deltacommit", "t/p1"],
    &["t/.hoodie/3.commit", "t/.hoodie/metadata/.hoodie/3.deltacommit", "t/p10"],
];
const ICEBERG: Files = [
    &["t/metadata/v1.metadata.json", "t/data/p0"],
    &["t/metadata/a.avro", "t/metadata/v2.metadata.json", "t/data/p1"],
    &["t/metadata/v2.metadata.json", "t/metadata/v3.metadata.json", "t/data/p10"],
];

impl Lake {
    async fn commit_files(&self, on: &str, files: &[&str]) {
        self.stage(on, &files.iter().map(|at| put(at, on)).collect::<Vec<_>>()).await.unwrap();
        self.commit(on).await;
    }

    /// Returns the content of the table `t/`, and the other paths.
    async fn table(&self, at: &str) -> (Content, Vec<String>) {
        let (table, others): (Content, Content) =
            self.content(at).await.into_iter().partition(|(at, _)| at.starts_with("t/"));
        (table, others.into_keys().collect())
    }
}

/// Each side also writes a file outside of the table.
pub(super) async fn diverged([base, main, side]: Files) -> Lake {
    let lake = Lake::new().await;
    lake.commit_files("main", base).await;
    lake.branch("side", "main").await;
    lake.commit_files("main", &[main, &["a"][..]].concat()).await;
    lake.commit_files("side", &[side, &["t.csv"][..]].concat()).await;
    lake
}

#[tokio::test]
async fn a_choice_of_sides_takes_a_table_whole_and_merges_the_rest() {
    for files in [DELTA, HUDI, ICEBERG] {
        for (strategy, chosen, winner) in [
            (Strategy::SourceWins, vec![], "side"),
            (Strategy::DestWins, vec![], "main"),
            (Strategy::Refuse, vec![("t/", MergeSide::Source)], "side"),
            (Strategy::SourceWins, vec![("t/*/**", MergeSide::Dest)], "main"),
        ] {
            let lake = diverged(files).await;
            let expected = (lake.table(winner).await.0, vec!["a".to_owned(), "t.csv".to_owned()]);
            let merge =
                MergeRequest { choices: choices(&chosen), ..lake.merge_request("side", "main", strategy) };
            assert!(
                listed(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &merge).await.unwrap())
                    .await
                    .is_empty()
            );
            lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
            assert_eq!(lake.table("main").await, expected, "{strategy:?} {chosen:?}");
        }
    }
}

#[tokio::test]
async fn a_table_without_one_side_is_refused_with_the_way_out() {
    let both: &[&str] = &["b", "t/_delta_log/1.json", "t/_delta_log/2.json", "u"];
    for (files, strategy, chosen, conflicts) in [
        ([DELTA[0], both, both], Strategy::SourceWins, "**/2.json", &both[1..3]),
        ([DELTA[0], both, both], Strategy::Refuse, "**/2.json", both),
        (HUDI, Strategy::Refuse, "other", &[HUDI[1][0], HUDI[2][0], HUDI[1][1], HUDI[2][1]][..]),
    ] {
        let (lake, mut chosen) = (diverged(files).await, vec![(chosen, MergeSide::Dest)]);
        let merge =
            MergeRequest { choices: choices(&chosen), ..lake.merge_request("side", "main", strategy) };
        let error = lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, "t/"));
        assert_eq!(
            listed(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &merge).await.unwrap()).await,
            conflicts
        );

        let way_out = error.message().rsplit('\'').nth(1).unwrap();
        assert!(PathPattern::new(way_out).unwrap().matches("t/p0"), "{error}");
        chosen.extend([("?", MergeSide::Dest), (way_out, MergeSide::Source)]);
        lake.catalog
            .merge(&SystemScope, &repo(), &MergeRequest { choices: choices(&chosen), ..merge }, &lake.by())
            .await
            .unwrap();
        assert_eq!(lake.table("main").await.0, lake.table("side").await.0);
    }
}

#[tokio::test]
async fn a_plain_merge_after_a_choice_of_sides_does_not_continue_the_log_that_lost() {
    for (lost, next) in [(DELTA[2], "t/_delta_log/3.json"), (DELTA[1], "t/_delta_log/2.json")] {
        let lake = diverged([DELTA[0], DELTA[1], lost]).await;
        lake.try_merge("side", "main", Strategy::DestWins).await.unwrap();
        lake.commit_files("side", &[next, "t/p99"]).await;
        let error = lake.try_merge("side", "main", Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, "t/"));
        lake.try_merge("side", "main", Strategy::SourceWins).await.unwrap();
        assert_eq!(lake.table("main").await.0, lake.table("side").await.0);
    }
}

#[tokio::test]
async fn a_plain_merge_joins_an_append_and_the_maintenance_of_a_log() {
    let base = &["t/_delta_log/0.json", "t/_delta_log/1.json"];
    let lake = diverged([base, &["t/_delta_log/1.checkpoint.parquet"], &["t/_delta_log/2.json"]]).await;
    lake.stage("main", &[delete("t/_delta_log/0.json")]).await.unwrap();
    lake.commit("main").await;
    lake.merge("side", "main").await;
    assert_eq!(lake.table("main").await.0.len(), 3);
}

#[tokio::test]
async fn a_table_that_one_side_dropped_is_whole_or_gone() {
    for (strategy, files) in [(Strategy::SourceWins, 6), (Strategy::DestWins, 0)] {
        let lake = diverged([DELTA[0], &[], DELTA[2]]).await;
        lake.erase("main", "t/").await;
        lake.commit("main").await;
        lake.try_merge("side", "main", strategy).await.unwrap();
        assert_eq!(lake.table("main").await.0.len(), files);
    }
}

#[tokio::test]
async fn a_strategy_drops_nothing_unless_both_sides_changed_one_log() {
    let others: [Files; 3] = [
        [DELTA[0], &["t/README"], DELTA[2]],
        [DELTA[0], &["t/inner/_delta_log/1.json", "s/_delta_log/1.json"], DELTA[2]],
        [&["t/1.png"], &["t/metadata/a.metadata.json"], &["t/metadata/b.metadata.json", "t/2.png"]],
    ];
    for files in others {
        let lake = diverged(files).await;
        lake.try_merge("side", "main", Strategy::DestWins).await.unwrap();
        assert_eq!(lake.content("main").await.len(), files.concat().len() + 2, "{files:?}");
    }
}

#[tokio::test]
async fn each_of_many_tables_among_other_changes_gets_its_side() {
    let lake = diverged(DELTA).await;
    for (on, file) in [("main", "m"), ("side", "s")] {
        for table in 0..9 {
            lake.fill(on, &format!("{table}/{file}"), 30).await;
            lake.put(on, &format!("{table}/_delta_log/1.json"), on).await;
            lake.fill(on, &format!("{table}{file}/"), 30).await;
        }
        lake.commit(on).await;
    }
    let mut expected = lake.content("main").await;
    expected.retain(|at, _| !at.starts_with("4/"));
    let is_taken = |at: &str| at.starts_with("4/") || !at[1..].starts_with('/');
    expected.extend(lake.content("side").await.into_iter().filter(|(at, _)| is_taken(at)));
    let merge = lake.merge_request("side", "main", Strategy::DestWins);
    let merge = MergeRequest { choices: choices(&[("4/", MergeSide::Source)]), ..merge };
    lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
    assert_eq!(lake.content("main").await, expected);
}

#[tokio::test]
async fn a_revert_or_a_cherry_pick_leaves_no_gap_in_a_delta_log() {
    let lake = diverged(DELTA).await;
    lake.branch("old", "main~1").await;
    lake.commit_files("main", &["t/_delta_log/2.json", "t/p2"]).await;
    let (revert, pick) = (lake.pick_request("main", "main~1"), lake.pick_request("old", "main"));
    let refused = [
        lake.catalog.revert(&SystemScope, &repo(), &revert, &lake.by()).await,
        lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await,
    ];
    for error in refused.map(Result::unwrap_err) {
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, "t/"));
    }
    let (first, last) = (lake.table("old").await.0, lake.table("main").await.0);
    let [revert, pick] = [revert, pick].map(|pick| PickRequest { strategy: Strategy::SourceWins, ..pick });
    lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap();
    lake.catalog.revert(&SystemScope, &repo(), &revert, &lake.by()).await.unwrap();
    assert_eq!((lake.table("main").await.0, lake.table("old").await.0), (first, last));
}
