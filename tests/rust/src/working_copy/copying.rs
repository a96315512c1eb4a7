//! Commits of files whose data the server has already.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use braid_client::PrepareCopy;
use braid_types::Code;

use super::User;
use crate::lake::{
    branch, commit, create_branch, impatient, lake, listing, merge, path, read, reference, write,
};

/// Returns the smallest text that the store copies.
pub(super) fn large(start: &str) -> String {
    start.to_owned() + &".".repeat((1 << 20) - start.len())
}

impl User {
    /// Returns the number of changes with this operation that the server was asked for.
    async fn count_calls(&self, operation: &str) -> usize {
        let records =
            self.run(&["audit", "--action", operation, "--limit", "1000", "-o", "json"]).await.json();
        records.iter().filter_map(|record| record["request_id"].as_str()).collect::<BTreeSet<_>>().len()
    }
}

/// Returns a working copy in which `original` was copied to `copy.csv`.
async fn clone_with_duplicate() -> (User, PathBuf) {
    let user = User::with(&[("original", &large("a")), ("readme", "1")]).await;
    let folder = user.cloned("folder").await;
    fs::copy(folder.join("original"), folder.join("copy.csv")).unwrap();
    (user, folder)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_renamed_folder_is_staged_by_one_call() {
    let user = User::with(&[]).await;
    let folder = user.cloned("folder").await;
    user.folder(
        "folder",
        &(10..60).map(|number| format!("in/{number}={number}")).collect::<Vec<_>>().join(" "),
    );
    user.commit(&folder).await.done();
    let before = listing(&user.client, "main@").await;
    fs::rename(folder.join("in"), folder.join("out")).unwrap();
    let shown = user.typed(&folder, "commit -m x --dry-run").await.done();
    assert!(
        shown.ends_with("would upload 0 files (0 B), would copy 50 (100 B) on the server, would delete 50\n"),
        "{shown}"
    );
    let said = user.commit(&folder).await.done();
    assert!(said.contains("uploaded 0 files (0 B), copied 50 (100 B) on the server, deleted 50\n"), "{said}");
    let after = listing(&user.client, "main@").await;
    assert!(after.keys().all(|path| path.starts_with("out/")));
    assert!(after.values().map(|entry| &entry.address).eq(before.values().map(|entry| &entry.address)));
    assert_eq!(
        [user.count_calls("object.apply").await, user.count_calls("object.copy_object").await],
        [1, 0]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_failed_commit_staged_is_undone_by_one_call() {
    let user = User::with(&[("changed", "1"), ("deleted", "1")]).await;
    let folder = user.cloned("folder").await;
    let before = listing(&user.client, "main@").await;
    user.folder("folder", "changed=2 new/a=3 new/b=4 kept=5");
    fs::remove_file(folder.join("deleted")).unwrap();
    user.run(&["commit", "-m", &"x".repeat(100_000), folder.to_str().unwrap()]).await.refused("message");
    fs::remove_dir_all(folder.join("new")).unwrap();
    user.folder("folder", "changed=1 deleted=1");
    user.commit(&folder).await.done();
    let mut after = listing(&user.client, "main@").await;
    assert!(after.remove("kept").is_some());
    assert_eq!(after, before);
    assert_eq!([user.count_calls("object.apply").await, user.count_calls("ref.reset_branch").await], [1, 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_store_copies_a_large_duplicate_and_no_merge_sees_a_move() {
    let (user, folder) = clone_with_duplicate().await;
    create_branch(&user.client, "side", "main").await;
    fs::write(folder.join("other"), large("b")).unwrap();
    let shown = user.typed(&folder, "commit -m x --dry-run").await.done();
    assert!(
        shown.starts_with("would copy: copy.csv (") && shown.contains("would upload: other ("),
        "{shown}"
    );
    let said = user.typed(&folder, "commit -m x -o json").await.json();
    let summary = said.iter().find_map(|line| line.get("summary")).unwrap();
    assert!(
        summary["files"] == 1 && summary["copied"] == 1 && summary["copied_bytes"] == 1 << 20,
        "{summary}"
    );
    let objects = listing(&user.client, "main@").await;
    assert_ne!(objects["copy.csv"].address, objects["original"].address);
    assert_eq!(objects["copy.csv"].content_type, "text/csv");
    assert!(read(&user.client, "main@", "copy.csv").await == large("a"));
    assert!(read(&user.client, "main@", "other").await == large("b"));
    assert_eq!(user.status(&folder, &[]).await, [""; 0]);

    fs::remove_file(folder.join("original")).unwrap();
    user.commit(&folder).await.done();
    user.run(&["rm", "braid://lake/side/original"]).await.done();
    write(&user.client, "side", "new", "1").await;
    commit(&user.client, "side").await.unwrap();
    merge(&user.client, "side", "main").await.unwrap();
    assert_eq!(user.paths("main").await, ["copy.csv", "new", "other", "readme"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_a_renamed_file_and_its_duplicate_only_the_first_keeps_the_address() {
    let user = User::with(&[("original", &large("a"))]).await;
    let folder = user.cloned("folder").await;
    let address = listing(&user.client, "main@").await["original"].address.clone();
    fs::copy(folder.join("original"), folder.join("duplicate")).unwrap();
    fs::rename(folder.join("original"), folder.join("renamed")).unwrap();
    assert!(user.commit(&folder).await.done().contains("uploaded 0 files (0 B), copied 2 ("));
    let objects = listing(&user.client, "main@").await;
    assert_eq!(
        [objects["renamed"].address == address, objects["duplicate"].address == address],
        [true, false]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_who_may_not_read_the_original_uploads() {
    let (mut user, folder) = clone_with_duplicate().await;
    let denied = r#"{"effect": "deny", "action": ["fs:ReadObject"], "resource": "arn:lakefs:fs:::repository/lake/object/original"}"#;
    user.become_writer(denied).await;
    assert!(user.typed(&folder, "commit -m x --dry-run").await.done().starts_with("would upload: copy.csv"));
    let copy =
        PrepareCopy::new(lake(), reference("main"), path("original"), branch("main"), path("copy.csv"));
    let [endpoint, id, secret] = [0, 1, 2].map(|place| user.environment[place].1.as_str());
    let refused = impatient(endpoint, id, secret).prepare_copy(copy).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    let said = user.commit(&folder).await.done();
    assert!(said.contains("uploaded 1 file (") && !said.contains("copied"), "{said}");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_duplicate_of_erased_data_is_refused() {
        let (user, folder) = clone_with_duplicate().await;
        user.run(&["erase", "lake", "original", "--reason", "Asked", "--yes"]).await.done();
        for line in ["commit -m x --dry-run", "commit -m x"] {
            user.typed(&folder, line).await.refused("'copy.csv' would bring it back");
        }
        assert_eq!(user.paths("main").await, ["original", "readme"]);
    }
}
