//! Working copies of some files.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;

use super::{User, files, pairs};
use crate::lake::{commit, create_branch, history, read, write};

const LINK_FILE: &str = ".lakefs_ref.yaml";
const SELECTION_FILE: &str = ".braid-selection";
const OBJECTS: [(&str, &str); 4] = [("images/x", "1"), ("labels/a", "2"), ("labels/b", "3"), ("readme", "4")];

impl User {
    /// Clones the directory `labels/` of main into the folder `name`.
    async fn clone_labels(&self, name: &str) -> PathBuf {
        self.typed(self.files.path(), &format!("clone braid://lake {name} --exclude * --include labels/"))
            .await
            .done();
        self.files.path().join(name)
    }

    fn lose_indexes(&self) {
        fs::remove_dir_all(self.files.path().join("cache/braid/working-copies")).unwrap();
    }

    /// Commits a change, and asserts that the branch still has all objects.
    async fn assert_commit_deletes_nothing(&self, folder: &Path, branch: &str, text: &str) {
        fs::write(folder.join("labels/a"), text).unwrap();
        self.commit(folder).await.done();
        assert_eq!(self.paths(branch).await, OBJECTS.map(|(path, _)| path), "{text}");
        assert_eq!(read(&self.client, branch, "labels/a").await, text);
    }
}

fn replace_in(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{text}");
    fs::write(file, text.replace(old, new)).unwrap();
}

/// Returns whether lakectl and release 0.6 would work in the folder.
fn has_common_link(folder: &Path) -> bool {
    fs::read_to_string(folder.join(LINK_FILE)).unwrap().contains("lakefs://")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partial_clone_follows_and_commits_only_its_files() {
    let user = User::with(&OBJECTS).await;
    let folder = user.clone_labels("folder").await;
    assert_eq!(files(&folder), pairs("labels/a=2 labels/b=3"));
    assert!(!has_common_link(&folder));
    let status = user.typed(&folder, "status").await.done();
    assert!(status.ends_with("nothing to commit\nselected: --exclude '*' --include 'labels/'\n"), "{status}");
    let status = user.typed(&folder, "status -o json").await.json();
    assert_eq!(status[0]["summary"]["selection"], json!([{"exclude": "*"}, {"include": "labels/"}]));

    user.publish(&[("images/y", "5"), ("labels/c", "6"), (".braidignore", "*.env")]).await;
    assert_eq!(
        user.status(&folder, &["--remote"]).await,
        ["+ .braidignore  (on the branch)", "+ labels/c  (on the branch)"]
    );
    user.typed(&folder, "pull").await.done();
    fs::remove_file(folder.join("labels/b")).unwrap();
    fs::write(folder.join("labels/secret.env"), "7").unwrap();
    user.commit(&folder).await.done();
    assert_eq!(
        user.paths("main").await,
        [".braidignore", "images/x", "images/y", "labels/a", "labels/c", "readme"]
    );

    let mistyped =
        user.typed(user.files.path(), "clone braid://lake other --exclude * --include lables/").await;
    assert!(!mistyped.stderr.contains("'*'"), "{mistyped:?}");
    mistyped.said("no file matches 'lables/'");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_loss_or_rewrite_of_its_records_makes_a_commit_delete_the_other_files() {
    let user = User::with(&OBJECTS).await;
    for mishaps in [
        "index",
        "link",
        "link-index",
        "selection",
        "selection-index",
        "link-selection",
        "wider",
        "wider-index",
    ] {
        let folder = user.clone_labels(mishaps).await;
        for mishap in mishaps.split('-') {
            match mishap {
                "index" => user.lose_indexes(),
                "link" => replace_in(&folder.join(LINK_FILE), "braid://", "lakefs://"),
                "selection" => fs::remove_file(folder.join(SELECTION_FILE)).unwrap(),
                _ => replace_in(&folder.join(SELECTION_FILE), "labels/", "*/*"),
            }
        }
        assert_eq!(user.status(&folder, &[]).await, [""; 0], "{mishaps}");
        assert_eq!(has_common_link(&folder), mishaps == "link-selection", "{mishaps}");
        user.assert_commit_deletes_nothing(&folder, "main", mishaps).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partial_folder_does_not_inherit_the_rows_of_a_whole_one() {
    let user = User::with(&OBJECTS).await;
    let (whole, partial) = (user.cloned("whole").await, user.clone_labels("partial").await);
    fs::rename(&whole, user.files.path().join("away")).unwrap();
    fs::rename(partial, &whole).unwrap();
    assert_eq!(user.status(&whole, &[]).await, [""; 0]);
    user.assert_commit_deletes_nothing(&whole, "main", "moved").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_clone_goes_on_only_with_its_selection() {
    let user = User::with(&OBJECTS).await;
    let folder = user.clone_labels("folder").await;
    replace_in(&folder.join(LINK_FILE), "active_operation: \"\"", "active_operation: clone");
    fs::remove_file(folder.join("labels/b")).unwrap();
    user.lose_indexes();
    user.commit(&folder).await.refused("the last clone was interrupted");
    user.typed(user.files.path(), "clone braid://lake folder").await.refused("`braid select folder`");
    user.clone_labels("folder").await;
    assert_eq!(files(&folder), pairs("labels/a=2 labels/b=3"));
    user.assert_commit_deletes_nothing(&folder, "main", "mine").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checkouts_resets_and_expired_commits_keep_the_selection() {
    let user = User::with(&OBJECTS).await;
    let folder = user.clone_labels("folder").await;
    create_branch(&user.client, "side", "main").await;
    for path in ["images/x", "labels/b"] {
        write(&user.client, "side", path, "side").await;
    }
    commit(&user.client, "side").await.unwrap();
    user.typed(&folder, "checkout side --force").await.done();
    assert_eq!(files(&folder), pairs("labels/a=2 labels/b=side"));
    user.typed(&folder, "reset readme").await.refused("no selected file at 'readme'");
    user.typed(&folder, "reset . --from main").await.done();
    assert_eq!(files(&folder), pairs("labels/a=2 labels/b=3"));
    user.assert_commit_deletes_nothing(&folder, "side", "on the side").await;

    user.publish(&[("readme", "5")]).await;
    user.typed(&folder, "checkout main").await.done();
    user.publish(&[("readme", "6")]).await;
    user.run(&["gc", "rules", "lake", "--days", "7", "--branch", "main=0"]).await.done();
    user.run(&["gc", "run", "lake", "--quarantine", "0", "--yes"]).await.done();
    user.lose_indexes();
    user.typed(&folder, "select --add readme").await.done();
    user.assert_commit_deletes_nothing(&folder, "main", "late").await;
    assert_eq!(files(&folder), pairs("labels/a=late labels/b=3 readme=6"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_outside_the_selection_is_shown_and_replaces_no_unseen_object() {
    let user = User::with(&OBJECTS).await;
    let folder = user.clone_labels("folder").await;
    user.folder("folder", "images/x=mine labels/a=mine");
    assert!(user.typed(&folder, "status").await.said("outside the selection").starts_with("+ images/x\n"));
    for line in ["commit -m x", "commit -m x --dry-run", "commit -m x -- images"] {
        user.typed(&folder, line).await.refused("outside the selection cannot be committed: images/x");
    }
    user.typed(&folder, "commit -m x -- labels").await.done();
    user.typed(&folder, "select --add images/").await.refused("changed here, so nothing was done");

    // Git brings a newer link together with a wider selection.
    let old = history(&user.client, "main").await[0].to_hex();
    user.publish(&[("readme", "5")]).await;
    replace_in(&folder.join(LINK_FILE), &old, &history(&user.client, "main").await[0].to_hex());
    replace_in(&folder.join(SELECTION_FILE), "labels/", "*/*");
    user.commit(&folder).await.refused("nothing was done");
    assert_eq!(read(&user.client, "main", "images/x").await, "1");
    user.typed(&folder, "pull --keep").await.done();
    user.commit(&folder).await.done();
    assert_eq!(read(&user.client, "main", "images/x").await, "mine");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_selection_loses_no_change_and_deletes_nothing_on_the_branch() {
    let user = User::with(&OBJECTS).await;
    let folder = user.cloned("folder").await;
    user.typed(&folder, "select --add labels/").await.refused("all files are selected already");
    fs::write(folder.join("readme"), "mine").unwrap();
    fs::remove_file(folder.join("labels/b")).unwrap();
    let narrow = "select --exclude readme --exclude images --exclude labels/b";
    user.typed(&folder, narrow).await.refused("--keep keeps them");
    let shown = user.typed(&folder, &format!("{narrow} --force --dry-run")).await.done();
    assert!(shown.starts_with("would delete: images/x\nwould delete: readme\n"), "{shown}");
    assert_eq!(user.typed(&folder, "select").await.done(), "selected: all files\n");
    assert_eq!(files(&folder), pairs("images/x=1 labels/a=2 readme=mine"));

    user.typed(&folder, &format!("{narrow} --force")).await.done();
    assert_eq!(files(&folder), pairs("labels/a=2"));
    assert!(!has_common_link(&folder));
    user.assert_commit_deletes_nothing(&folder, "main", "mine").await;
    user.typed(&folder, "select --add readme").await.done();
    assert_eq!(files(&folder), pairs("labels/a=mine readme=4"));
    user.typed(&folder, "select --all").await.done();
    assert_eq!(files(&folder), pairs("images/x=1 labels/a=mine labels/b=3 readme=4"));
    assert!(has_common_link(&folder) && !folder.join(SELECTION_FILE).exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_selection_that_cannot_be_read_stops_every_command() {
    let user = User::with(&OBJECTS).await;
    let folder = user.clone_labels("folder").await;
    fs::write(folder.join(SELECTION_FILE), "labels/").unwrap();
    user.commit(&folder).await.refused(".braid-selection' cannot be used: line 1");
}
