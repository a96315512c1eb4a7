//! Merges of a file with a directory of its name.

use braid_tree::{Side as MergeSide, Strategy};

use crate::operation::heads::merge::MergeRequest;
use crate::scope::SystemScope;
use crate::testing::choosing::choices;
use crate::testing::lake::*;

const FILE: [&str; 1] = ["sales"];
const DIRECTORY: [&str; 2] = ["sales/1", "sales/a/2"];

/// The branch `file` has added `sales`, and the branch `directory` has added `sales/`.
async fn forked() -> Lake {
    let lake = Lake::new().await;
    for (name, changes) in [("file", &["sales=1"][..]), ("directory", &["sales/1=1", "sales/a/2=1"])] {
        lake.branch(name, "main").await;
        lake.edit(name, changes).await;
    }
    lake
}

#[tokio::test]
async fn a_file_beside_a_directory_of_its_name_conflicts_and_a_choice_keeps_one_of_them() {
    for (source, destination, side, kept) in [
        ("file", "directory", MergeSide::Source, &FILE[..]),
        ("file", "directory", MergeSide::Dest, &DIRECTORY),
        ("directory", "file", MergeSide::Source, &DIRECTORY),
        ("directory", "file", MergeSide::Dest, &FILE),
    ] {
        let lake = forked().await;
        let error = lake.assert_conflicts(source, destination, &["sales", "sales/1", "sales/a/2"]).await;
        assert!(error.message().contains("`--take ours:sales --take ours:sales/`"), "{error}");
        let request = lake.merge_request(source, destination, Strategy::Refuse);
        let request = MergeRequest { choices: choices(&[("sales", side), ("sales/", side)]), ..request };
        let merged = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
        assert_eq!(lake.file_paths(destination).await, kept);
        assert!(lake.warnings(destination, merged).await.is_empty());
    }
}

#[tokio::test]
async fn a_strategy_keeps_a_file_and_the_directory_of_its_name_with_a_warning() {
    for strategy in [Strategy::SourceWins, Strategy::DestWins] {
        let lake = forked().await;
        let merged = lake.try_merge("file", "directory", strategy).await.unwrap();
        assert_eq!(lake.file_paths("directory").await, [&FILE[..], &DIRECTORY].concat());
        let [warning] = &lake.warnings("directory", merged).await[..] else { panic!("not one") };
        assert!(warning.starts_with("the file 'sales' of one side hides"), "{warning}");
    }
}

#[tokio::test]
async fn a_directory_that_one_side_hides_by_itself_is_in_no_doubt() {
    for (source, destination) in [("job", "file"), ("file", "job")] {
        let lake = forked().await;
        lake.branch("job", "file").await;
        lake.edit("job", &["sales/1=1"]).await;
        lake.edit("file", &["other=1"]).await;
        lake.merge(source, destination).await;
        assert_eq!(lake.file_paths(destination).await, ["other", "sales", "sales/1"]);
    }
}

#[tokio::test]
async fn a_file_that_replaces_a_directory_is_in_doubt_only_if_a_choice_brings_that_back() {
    for (source, destination, [editor, replacer]) in [
        ("job", "main", [MergeSide::Source, MergeSide::Dest]),
        ("main", "job", [MergeSide::Dest, MergeSide::Source]),
    ] {
        let lake = Lake::new().await;
        lake.edit("main", &["d/1=0"]).await;
        lake.branch("job", "main").await;
        lake.edit("main", &["d/1", "d=file"]).await;
        lake.edit("job", &["d/1=edited"]).await;
        lake.assert_conflicts(source, destination, &["d/1"]).await;
        let merge = async |side| {
            let request = lake.merge_request(source, destination, Strategy::Refuse);
            let request = MergeRequest { choices: choices(&[("d/1", side)]), ..request };
            lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await
        };
        let error = merge(editor).await.unwrap_err();
        assert!(error.message().contains("the file 'd' of one side hides"), "{error}");
        merge(replacer).await.unwrap();
        assert_eq!(lake.file_paths(destination).await, ["d"]);
    }
}
