//! Two rewrites of one partition.

use braid_tree::{Side as MergeSide, Strategy};

use crate::operation::heads::merge::MergeRequest;
use crate::scope::SystemScope;
use crate::testing::choosing::choices;
use crate::testing::lake::*;

async fn diverged(base: &[&str], ours: &[&str], theirs: &[&str]) -> Lake {
    let lake = Lake::new().await;
    lake.edit("main", base).await;
    lake.branch("job", "main").await;
    lake.edit("main", ours).await;
    lake.edit("job", theirs).await;
    lake
}

async fn rewritten() -> Lake {
    let ours = ["t/mon/0.csv", "t/mon/a.csv=1", "t/tue/a.csv=1"];
    diverged(
        &["t/mon/0.csv=0", "t/mon/_SUCCESS=0"],
        &ours,
        &["t/mon/0.csv", "t/mon/b.csv=1", "t/tue/b.csv=1"],
    )
    .await
}

#[tokio::test]
async fn they_conflict_until_a_side_is_chosen_for_the_partition() {
    for (side, kept) in [(MergeSide::Dest, "t/mon/a.csv"), (MergeSide::Source, "t/mon/b.csv")] {
        let lake = rewritten().await;
        let error = lake.assert_conflicts("job", "main", &["t/mon/a.csv", "t/mon/b.csv"]).await;
        assert!(error.message().contains("both sides rewrote 't/mon/'"), "{error}");
        assert!(error.message().contains("`--take 'ours:t/mon/*'`"), "{error}");
        let request = lake.merge_request("job", "main", Strategy::Refuse);
        let request = MergeRequest { choices: choices(&[("t/mon/*", side)]), ..request };
        let merged = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
        assert_eq!(lake.file_paths("main").await, ["t/mon/_SUCCESS", kept, "t/tue/a.csv", "t/tue/b.csv"]);
        assert!(lake.warnings("main", merged).await.is_empty());
    }
}

#[tokio::test]
async fn a_strategy_keeps_the_files_of_both_and_warns() {
    for strategy in [Strategy::SourceWins, Strategy::DestWins] {
        let lake = rewritten().await;
        let merged = lake.try_merge("job", "main", strategy).await.unwrap();
        assert_eq!(lake.file_paths("main").await.len(), 5);
        let [warning] = &lake.restarted().warnings("main", merged).await[..] else { panic!("not one") };
        assert!(
            warning.starts_with("both sides rewrote 't/mon/'")
                && warning.contains("rm braid://lake/main/t/mon/a.csv"),
            "{warning}"
        );
    }
}

#[tokio::test]
async fn two_compactions_of_a_part_of_a_table_conflict() {
    let base = ["t/0.parquet=0", "t/1.parquet=0"];
    let lake = diverged(
        &base,
        &["t/0.parquet", "t/a.parquet=1", "t/README.md=1"],
        &["t/0.parquet", "t/b.parquet=1"],
    )
    .await;
    lake.assert_conflicts("job", "main", &["t/a.parquet", "t/b.parquet"]).await;
}

#[tokio::test]
async fn everyday_changes_are_no_rewrites() {
    let (old, ours, theirs) = ("t/0.parquet", "t/a.parquet=1", "t/b.parquet=1");
    let cases: [[&[&str]; 2]; 6] = [
        [&[ours], &[theirs]],
        [&[old, ours], &[theirs]],
        [&[old, ours], &[old]],
        [&[old, ours], &["t/1.parquet", theirs]],
        [&["t/_SUCCESS", ours], &["t/_SUCCESS", theirs]],
        [&["i/0.png", "i/a.png=1"], &["i/0.png", "i/b.png=1"]],
    ];
    for [ours, theirs] in cases {
        let base = ["t/0.parquet=0", "t/1.parquet=0", "t/_SUCCESS=0", "i/0.png=0", "i/1.png=0"];
        let lake = diverged(&base, ours, theirs).await;
        let (conflicts, mut warnings) = lake.preview("job", "main").await;
        warnings.retain(|warning| !warning.contains("this diff is empty"));
        assert_eq!((conflicts, warnings), Default::default(), "{ours:?} {theirs:?}");
        assert!(lake.warnings("main", lake.merge("job", "main").await).await.is_empty());
    }
}
