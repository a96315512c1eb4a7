//! A branch as a file system.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use braid_policy::PathFilter;
use braid_types::{Code, FilePath, Reason, RenameMode, Result};

use crate::model::branch_address::BranchAddress;
use crate::model::file_rules::{FileChange, FileOperation};
use crate::model::request_context::RequestContext;
use crate::operation::read::files::{FileCounts, count_files, list_directory, stat_file};
use crate::operation::refs::repositories::get_repository;
use crate::operation::staging::apply::{ApplyOperation, ApplyRequest};
use crate::scope::SystemScope;
use crate::testing::lake::*;

fn file(text: &str) -> FilePath {
    FilePath::new(text).unwrap()
}

fn create(path: &str) -> FileOperation {
    FileOperation::Create { path: file(path), overwrite: false, parents: true }
}

fn mkdir(path: &str) -> FileOperation {
    FileOperation::MakeDirectory { path: file(path), attributes: BTreeMap::new() }
}

fn rename(source: &str, destination: &str, mode: RenameMode) -> FileOperation {
    FileOperation::Rename {
        source: file(source),
        destination: file(destination),
        mode,
        implied_parents: false,
    }
}

fn remove(path: &str, recursive: bool) -> FileOperation {
    FileOperation::Delete { path: file(path), recursive }
}

impl Lake {
    async fn change_by(&self, operation: FileOperation, by: &RequestContext) -> Result<bool> {
        let link = if let FileOperation::Create { path, .. } = &operation {
            Some(put(path.as_str(), "1"))
        } else {
            None
        };
        let change = FileChange { operation, marker: entry("marker"), guard: None };
        self.catalog
            .change_files(
                &SystemScope,
                &get_repository(&self.catalog, &repo()).await?,
                &branch("main"),
                &change,
                link,
                by,
            )
            .await
    }

    async fn change(&self, operation: FileOperation) -> Result<bool> {
        self.change_by(operation, &self.by()).await
    }

    /// Applies puts, and deletions of the paths that begin with `-`, under the rule for names.
    async fn apply_names(&self, paths: &str) -> Result<()> {
        let operation = |path: &str| ApplyOperation {
            at: BranchAddress { repository: repo(), branch: branch("main") },
            repository_id: None,
            operation: path.strip_prefix('-').map_or_else(|| put(path, "2"), delete),
        };
        let request =
            ApplyRequest { preconditions: Vec::new(), operations: paths.split(' ').map(operation).collect() };
        self.catalog.apply_files(&SystemScope, &request, &self.by()).await.map(drop)
    }

    async fn paths(&self) -> String {
        self.content("main").await.into_keys().collect::<Vec<_>>().join(" ")
    }

    async fn names(&self, path: &str, after: &str) -> Vec<(String, bool)> {
        let mut cursor = list_directory(
            &self.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &file(path),
            after,
        )
        .await
        .unwrap();
        let mut names = Vec::new();
        loop {
            let entries = cursor.next_entries().await.unwrap();
            if entries.is_empty() {
                return names;
            }
            names.extend(entries.into_iter().map(|entry| (entry.path, entry.is_directory)));
        }
    }
}

#[tokio::test]
async fn renames_follow_the_rules_of_hdfs() {
    use RenameMode::*;
    const BEFORE: &str = "d/1 d/2 e/ f g p/d/1";
    for (source, destination, expected) in [
        ("f", "x", ["d/1 d/2 e/ g p/d/1 x"; 3]),
        ("p/d", "x", ["d/1 d/2 e/ f g p/ x/1"; 3]),
        ("x", "y", ["object_not_found"; 3]),
        ("f", "x/y", ["object_not_found"; 3]),
        ("d", "f/x", ["parent_not_directory"; 3]),
        ("f", "g", ["destination_exists", "destination_exists", "d/1 d/2 e/ g p/d/1"]),
        ("f", "e", ["d/1 d/2 e/ e/f g p/d/1", "kind_mismatch", "kind_mismatch"]),
        ("d", "e", ["e/ e/d/1 e/d/2 f g p/d/1", "destination_exists", "e/1 e/2 f g p/d/1"]),
        ("d", "p", ["destination_exists", "destination_exists", "directory_not_empty"]),
        ("p/d", "p", [BEFORE, "destination_exists", "directory_not_empty"]),
        ("d", "f", ["destination_exists", "kind_mismatch", "kind_mismatch"]),
        ("d", "d/x", ["into_itself"; 3]),
        ("", "x", ["into_itself"; 3]),
        ("f", "f", [BEFORE, "destination_exists", "destination_exists"]),
        ("d", "d", ["into_itself", "destination_exists", "destination_exists"]),
    ] {
        for (mode, expected) in [IntoDirectory, NoReplace, Replace].into_iter().zip(expected) {
            for lake in [Lake::new().await, Lake::with_layers().await] {
                lake.stage("main", &BEFORE.split(' ').map(|path| put(path, "1")).collect::<Vec<_>>())
                    .await
                    .unwrap();
                let found = match lake.change(rename(source, destination, mode)).await {
                    Ok(_) => lake.paths().await,
                    Err(error) => {
                        assert_eq!(lake.paths().await, BEFORE);
                        error.reason().map_or(error.code().name(), Reason::name).to_owned()
                    }
                };
                assert_eq!(found, expected, "{source} to {destination}, {mode:?}");
            }
        }
    }
}

#[tokio::test]
async fn a_file_and_a_directory_of_one_name_are_not_made_at_once() {
    for (one, other) in
        [(create("a"), create("a/b/c")), (create("a"), mkdir("a")), (create("a"), create("a"))]
    {
        for (first, second) in [(one.clone(), other.clone()), (other, one)] {
            let lake = Lake::new().await;
            let rival = lake.restarted();
            lake.world.interrupt(move || async move { assert!(rival.change(first).await.unwrap()) });
            let refused = lake.change(second).await.unwrap_err();
            assert!(
                matches!(refused.code(), Code::DestinationExists | Code::PreconditionFailed),
                "{refused}"
            );
            assert_eq!(lake.content("main").await.len(), 1);
        }
    }
}

#[tokio::test]
async fn a_directory_outlives_two_files_that_leave_it_at_once() {
    let lake = Lake::new().await;
    lake.fill("main", "d/", 2).await;
    let rival = lake.restarted();
    lake.world.interrupt(move || async move { assert!(rival.change(remove("d/00", false)).await.unwrap()) });
    lake.change(rename("d/01", "x", RenameMode::NoReplace)).await.unwrap();
    assert_eq!(lake.paths().await, "d/ x");
}

#[tokio::test]
async fn a_directory_that_gets_an_entry_meanwhile_is_not_deleted_as_empty() {
    let lake = Lake::new().await;
    lake.change(mkdir("d")).await.unwrap();
    let rival = lake.restarted();
    lake.world.interrupt(move || async move { assert!(rival.change(remove("d", false)).await.unwrap()) });
    let inside = FileOperation::Create { path: file("d/x"), overwrite: false, parents: false };
    assert_eq!(lake.change(inside).await.unwrap_err().code(), Code::ObjectNotFound);
    lake.change(create("d/x")).await.unwrap();
    assert_eq!(lake.change(remove("d", false)).await.unwrap_err().reason(), Some(Reason::DirectoryNotEmpty));
}

#[tokio::test]
async fn changes_of_one_group_see_each_other_and_one_rename_wins() {
    let lake = Lake::new().await;
    lake.fill("main", "t", 8).await;
    let renames =
        (0..8).map(|number| lake.change(rename(&format!("t{number:02}"), "log", RenameMode::NoReplace)));
    assert_eq!(futures::future::join_all(renames).await.iter().flatten().count(), 1);
    let both =
        futures::future::join_all([create("a/b"), create("a")].map(|change| lake.change(change))).await;
    assert_eq!(both.iter().flatten().count(), 1);
}

#[tokio::test]
async fn a_crash_at_any_step_leaves_all_of_a_change_or_none_and_a_retry_does_it_once() {
    for (change, after) in [
        (rename("p/d", "e", RenameMode::IntoDirectory), "e/00 e/01 p/"),
        (rename("p/d/00", "f", RenameMode::NoReplace), "f p/d/ p/d/01"),
        (remove("p/d", true), "p/"),
    ] {
        for steps in 1.. {
            let lake = Lake::with_layers().await;
            lake.fill("main", "p/d/", 2).await;
            let by = lake.by();
            lake.world.fuse.set(steps);
            drop(lake.change_by(change.clone(), &by).await);
            let (has_crashed, lake) = (lake.world.fuse.is_burnt(), lake.restarted());
            assert!([after, "p/d/00 p/d/01"].contains(&&*lake.paths().await), "at step {steps}");
            assert!(lake.change_by(change.clone(), &by).await.unwrap());
            assert_eq!(lake.paths().await, after, "at step {steps}");
            if !has_crashed {
                break;
            }
        }
    }
}

#[tokio::test]
async fn the_cost_of_a_rename_or_a_missing_path_does_not_grow_with_directories() {
    let mut costs = Vec::new();
    for count in [100, 1000] {
        let lake = Lake::new().await;
        lake.fill("main", "d/", count).await;
        lake.fill("main", "gone/", count).await;
        lake.stage("main", &(0..count).map(|at| delete(&format!("gone/{at:02}"))).collect::<Vec<_>>())
            .await
            .unwrap();
        let counters = &lake.world.counters;
        let take = || [&counters.rows, &counters.mutations].map(|counter| counter.swap(0, Ordering::Relaxed));
        take();
        stat_file(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr("main"), &file("f"))
            .await
            .unwrap_err();
        lake.change(rename("d", "e", RenameMode::IntoDirectory)).await.unwrap();
        costs.push(take());
    }
    assert_eq!(costs[0], costs[1]);
}

#[tokio::test]
async fn listings_are_in_the_order_of_names_across_pages_and_go_on_after_any_name() {
    let lake = Lake::new().await;
    let mut expected = BTreeSet::new();
    // `d/a/` comes after all of these as a path, and before them as a name.
    let mut paths: Vec<_> =
        (0..1100).map(|at| format!("d/a-{at:04}{}", if at % 7 == 0 { "/x" } else { "" })).collect();
    paths.extend(["d/a/x", "d/a-0700.txt", "d/a!", "d/b/"].map(str::to_owned));
    for path in &paths {
        let name = path[2..].split('/').next().unwrap();
        expected.insert((format!("d/{name}"), path.len() > name.len() + 2));
    }
    // Hidden: a directory behind a file, a marker, and what no name can reach.
    paths.extend(["d/a-0001/x", "d/", "d//x", "d/../x", "e"].map(str::to_owned));
    lake.stage("main", &paths.iter().map(|path| put(path, "1")).collect::<Vec<_>>()).await.unwrap();
    for is_committed in [false, true] {
        if is_committed {
            lake.commit("main").await;
        }
        for after in ["", "a", "a-0700", "a-07000", "a-1099", "b"] {
            let rest = expected.iter().filter(|(path, _)| &path[2..] > after);
            assert_eq!(lake.names("d", after).await, rest.cloned().collect::<Vec<_>>(), "after '{after}'");
        }
        assert_eq!(lake.names("e", "").await, [("e".to_owned(), false)]);
    }
}

#[tokio::test]
async fn a_tree_is_counted_without_its_markers() {
    let lake = Lake::new().await;
    lake.stage("main", &["d/", "d/a/b/c", "d/a/bb/", "d/a/e", "d/f", "g"].map(|path| put(path, "12")))
        .await
        .unwrap();
    for (path, files, directories) in [("d", 3, 4), ("", 4, 5), ("g", 1, 0), ("d/a/bb", 0, 1)] {
        let counts =
            count_files(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &expr("main"), &file(path))
                .await
                .unwrap();
        assert_eq!(counts, FileCounts { files, directories, bytes: 2 * files }, "{path}");
    }
}

#[tokio::test]
async fn directories_that_leave_a_parent_in_one_transaction_leave_its_marker() {
    let lake = Lake::new().await;
    lake.stage("main", &[put("p/a/1", "1"), put("p/b/1", "1")]).await.unwrap();
    let (repository, main) = (get_repository(&lake.catalog, &repo()).await.unwrap(), branch("main"));
    lake.commits();
    let each = [rename("p/a", "q", RenameMode::IntoDirectory), remove("p/b", true), remove("p/a", true)].map(
        async |operation| {
            let change = FileChange { operation, marker: entry("marker"), guard: None };
            lake.catalog
                .change_files(&SystemScope, &repository, &main, &change, None, &lake.by())
                .await
                .unwrap()
        },
    );
    assert_eq!(tokio::task::unconstrained(futures::future::join_all(each)).await, [true, true, false]);
    assert_eq!(lake.commits(), 1);
    assert_eq!(lake.paths().await, "p/ q/1");
}

#[tokio::test]
async fn a_recursive_deletion_of_a_file_takes_the_directory_that_it_hides() {
    for lake in [Lake::new().await, Lake::with_layers().await] {
        lake.stage("main", &["p/a", "p/a/1", "p/a/2", "q", "q/1"].map(|path| put(path, "1"))).await.unwrap();
        lake.change(remove("p/a", true)).await.unwrap();
        lake.change(remove("q", false)).await.unwrap();
        assert_eq!(lake.paths().await, "p/ q/1");
    }
}

#[tokio::test]
async fn a_rename_with_implied_parents_needs_none_and_leaves_none() {
    let lake = Lake::new().await;
    lake.stage("main", &["p/d/1", "q/f"].map(|path| put(path, "1"))).await.unwrap();
    let rename = |from, to| {
        let (source, destination) = (file(from), file(to));
        lake.change(FileOperation::Rename {
            source,
            destination,
            mode: RenameMode::NoReplace,
            implied_parents: true,
        })
    };
    assert_eq!(rename("p/d", "q/f/d").await.unwrap_err().reason(), Some(Reason::ParentNotDirectory));
    rename("p/d", "x/d").await.unwrap();
    rename("q/f", "y/f").await.unwrap();
    assert_eq!(lake.paths().await, "x/d/1 y/f");
}

#[tokio::test]
async fn the_result_of_a_transaction_follows_the_rule_for_names() {
    const BEFORE: &str = "f p/d/1 p/d/2";
    for (changes, expected) in [
        ("f n/ n/x p/d/", "f n/ n/x p/d/ p/d/1 p/d/2"),
        ("p/d -p/d/1 -p/d/2", "f p/d"),
        ("-f f/x", "f/x p/d/1 p/d/2"),
        ("p -p", BEFORE),
        ("x p", "destination_exists"),
        ("-p/d/1 p/d", "destination_exists"),
        ("f/", "destination_exists"),
        ("f/x/y", "parent_not_directory"),
        ("n/x n", "parent_not_directory"),
        ("t//p", "invalid_path"),
    ] {
        for is_committed in [false, true] {
            let lake = Lake::new().await;
            lake.apply_names(BEFORE).await.unwrap();
            if is_committed {
                lake.commit("main").await;
            }
            let found = match lake.apply_names(changes).await {
                Ok(()) => lake.paths().await,
                Err(error) => {
                    assert_eq!(lake.paths().await, BEFORE);
                    error.reason().map_or(error.code().name(), Reason::name).to_owned()
                }
            };
            assert_eq!(found, expected, "{changes}");
        }
    }
}

/// Returns 200 paths, each in a directory of its own.
fn list_deep_paths(top: &str, below: &str) -> String {
    (0..200).map(|number| format!("{top}/new/{number:03}/{below}")).collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn many_directories_are_looked_for_in_few_short_scans_whatever_is_staged_around_them() {
    let lake = Lake::new().await;
    lake.fill("main", "t/a/", 600).await;
    lake.fill("main", "t/z/", 600).await;
    let counters = &lake.world.counters;
    let take = || [&counters.scans, &counters.rows].map(|counter| counter.swap(0, Ordering::Relaxed));
    // The second time, the 400 directories exist, so the names of the files are looked for too.
    for below in ["x/1", "x/2"] {
        take();
        lake.apply_names(&list_deep_paths("t", below)).await.unwrap();
        let [scans, rows] = take();
        assert!(scans <= 40 && rows <= 1000, "{below}: {scans} scans of {rows} rows");
    }
}

#[tokio::test]
async fn a_directory_is_found_among_many_names_also_after_a_move() {
    let lake = Lake::with_layers().await;
    lake.apply_names(&list_deep_paths("t", "x/1")).await.unwrap();
    lake.apply_names(&list_deep_paths("t", "x/2")).await.unwrap();
    lake.rename("main", "t/", "u/").await;
    let files = list_deep_paths("u", "y");
    // The first is within the first scan, and the second is beyond it.
    for directory in ["u/new/005/x", "u/new/190/x"] {
        let refused = lake.apply_names(&format!("{files} {directory}")).await.unwrap_err();
        assert_eq!((refused.code(), refused.subject()), (Code::DestinationExists, directory));
    }
    lake.apply_names(&format!("{files} -u/new/190/x/1 -u/new/190/x/2 u/new/190/x")).await.unwrap();
}

#[tokio::test]
async fn of_two_transactions_that_make_a_file_and_a_directory_of_one_name_one_fails() {
    for (one, other) in [("a", "a/b/c"), ("a", "a/"), ("-d/1 d", "d/2")] {
        for (first, second) in [(one, other), (other, one)] {
            let lake = Lake::new().await;
            lake.apply_names("d/1").await.unwrap();
            let rival = lake.restarted();
            lake.world.interrupt(move || async move { rival.apply_names(first).await.unwrap() });
            let refused = lake.apply_names(second).await.unwrap_err();
            assert!(
                matches!(refused.code(), Code::DestinationExists | Code::PreconditionFailed),
                "{refused}"
            );
        }
    }
}

#[tokio::test]
async fn a_file_does_not_replace_a_directory_that_gets_an_entry_through_a_new_lane() {
    let lake = Lake::new().await;
    lake.apply_names("d/1").await.unwrap();
    let rival = lake.restarted();
    lake.world.interrupt(move || async move {
        crate::testing::many_writers::widen(&rival, 64).await;
        rival.apply_names("d/2").await.unwrap();
    });
    lake.apply_names("-d/1 d").await.unwrap_err();
    assert_eq!(lake.paths().await, "d/1 d/2");
}
