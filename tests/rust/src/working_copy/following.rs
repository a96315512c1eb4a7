//! `pull` and `checkout`.

use std::fs;

use super::{User, files, pairs};
use crate::lake::{create_branch, history};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pull_brings_the_branch_and_keeps_the_users_changes() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("c/d", "1"), ("e", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    fs::write(folder.join("a"), "mine").unwrap();
    fs::write(folder.join("e"), "both").unwrap();
    crate::lake::write(&user.client, "main", "b", "2").await;
    crate::lake::write(&user.client, "main", "e", "both").await;
    user.client
        .delete_object(&crate::lake::lake(), &crate::lake::branch("main"), &crate::lake::path("c/d"))
        .await
        .unwrap();
    user.publish(&[("new/f", "2")]).await;

    let expected = ["~ a", "~ b  (on the branch)", "- c/d  (on the branch)", "+ new/f  (on the branch)"];
    assert_eq!(user.status(&folder, &["--remote"]).await, expected);
    user.run(&["pull", at]).await.done();
    assert_eq!(files(&folder), pairs("a=mine b=2 e=both new/f=2"));
    assert!(!folder.join("c").exists(), "a folder goes with its last file");
    assert_eq!(user.status(&folder, &["--remote"]).await, ["~ a"]);
    let again = user.run(&["pull", at]).await.done();
    assert!(again.contains("1 change of yours kept"), "{again}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_overwritten_unless_it_is_forced() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("c", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    for (file, text) in [("a", "mine"), ("new", "mine"), ("c", "mine")] {
        fs::write(folder.join(file), text).unwrap();
    }
    user.publish(&[("a", "2"), ("b", "2"), ("new", "2")]).await;
    let refused = user.run(&["pull", at]).await;
    refused.refused("2 paths changed here and on 'main', so nothing was done: a, new. `braid pull --keep`");
    assert_eq!(refused.stdout, "! a\n! new\n");
    assert_eq!(files(&folder), pairs("a=mine b=1 c=mine new=mine"));
    user.run(&["pull", at, "--keep"]).await.done();
    assert_eq!(files(&folder), pairs("a=mine b=2 c=mine new=mine"));
    assert_eq!(user.status(&folder, &["-r"]).await, ["~ a", "~ c", "~ new"]);
    user.publish(&[("a", "3"), ("new", "3")]).await;
    user.run(&["pull", at, "--force"]).await.done();
    assert_eq!(files(&folder), pairs("a=3 b=2 c=mine new=3"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_file_that_the_branch_has_moved_comes_back_only_on_request() {
    let user = User::with(&[("d/1", "one"), ("d/2", "two")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    user.run(&["mv", "braid://lake/main/d/", "braid://lake/main/e/"]).await.done();
    user.publish(&[("other", "1")]).await;
    fs::remove_file(folder.join("d/1")).unwrap();
    user.run(&["commit", "-m", "Delete", at]).await.refused("'main' moved 'd/1' to 'e/1'");
    let pulled = user.run(&["pull", at, "--keep"]).await;
    assert!(
        pulled.stderr.contains("warning: it looks as if 'main' moved 'd/1' to 'e/1'"),
        "{}",
        pulled.stderr
    );
    assert_eq!(files(&folder), pairs("e/1=one e/2=two other=1"));
    assert_eq!(user.status(&folder, &["-r"]).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_that_was_renamed_in_a_folder_revives_no_deleted_file() {
    let user = User::with(&[("in/1", "one"), ("in/2", "two")]).await;
    let folder = user.cloned("folder").await;
    create_branch(&user.client, "side", "main").await;
    user.run(&["rm", "braid://lake/side/in/1"]).await.done();
    user.run(&["commit", "braid://lake/side", "-m", "Delete"]).await.done();
    fs::rename(folder.join("in"), folder.join("out")).unwrap();
    user.run(&["commit", "-m", "Rename", folder.to_str().unwrap()]).await.done();
    assert_eq!(user.status(&folder, &[]).await, [""; 0]);
    user.run(&["merge", "braid://lake/side", "main"]).await.refused("out/1");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_checkout_follows_another_ref() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let first = history(&user.client, "main").await[0].to_hex();
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    create_branch(&user.client, "side", "main").await;
    user.publish(&[("a", "2")]).await;
    user.run(&["pull", at]).await.done();

    fs::write(folder.join("b"), "mine").unwrap();
    user.run(&["checkout", "side", at]).await.done();
    assert_eq!(files(&folder), pairs("a=1 b=mine"));
    fs::write(folder.join("a"), "mine").unwrap();
    user.run(&["checkout", "main", at]).await.refused("1 path changed here and on 'main'");
    user.run(&["checkout", &first, at]).await.done();
    user.run(&["commit", "-m", "no", at]).await.refused("which is not a branch");
    user.run(&["checkout", "nowhere", at]).await.refused("'nowhere'");
    user.run(&["checkout", "main", at, "--force"]).await.done();
    assert_eq!(files(&folder), pairs("a=2 b=1"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_interrupted_goes_on() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    // Simulate a clone interrupted after one file.
    let link = folder.join(".lakefs_ref.yaml");
    let text = fs::read_to_string(&link).unwrap();
    fs::write(&link, text.replace("active_operation: \"\"", "active_operation: clone")).unwrap();
    fs::remove_file(folder.join("b")).unwrap();
    user.publish(&[("a", "2")]).await;
    user.run(&["commit", "-m", "no", at]).await.refused("was interrupted");
    user.run(&["clone", "braid://lake/main", at]).await.done();
    assert_eq!(files(&folder), pairs("a=1 b=1"));
    user.run(&["pull", at]).await.done();
    assert_eq!(files(&folder), pairs("a=2 b=1"));
    assert_eq!(user.status(&folder, &["--remote"]).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dry_run_shows_the_steps_and_takes_none() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    user.delete("b").await;
    user.publish(&[("a", "2")]).await;
    create_branch(&user.client, "side", "main").await;
    let before = user.run(&["status", at]).await.done();
    for words in [&["pull", at, "--dry-run"][..], &["checkout", "side", at, "--dry-run"]] {
        let steps = "would delete: b\nwould download: a (1 B)\nwould download 1 file (1 B), would delete 1\n";
        assert_eq!(user.run(words).await.done(), steps);
    }
    assert_eq!((files(&folder), user.run(&["status", at]).await.done()), (pairs("a=1 b=1"), before));
    fs::write(folder.join("a"), "mine").unwrap();
    user.run(&["pull", at, "--dry-run"]).await.refused("1 path changed here and on 'main'");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_files_are_put_back() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("d/c", "1")]).await;
    user.publish(&[("a", "2")]).await;
    let folder = user.cloned("folder").await;
    let at = |path: &str| folder.join(path).to_str().unwrap().to_owned();
    user.publish(&[("a", "3")]).await;
    for file in ["a", "b", "d/new"] {
        fs::write(folder.join(file), "mine").unwrap();
    }
    fs::remove_file(folder.join("d/c")).unwrap();
    user.run(&["reset", &at("a"), &at("d/new")]).await.refused("has no file at 'd/new'");
    assert!(user.run(&["reset", &at("a"), "--dry-run"]).await.done().starts_with("would download: a (1 B)"));
    assert_eq!(files(&folder), pairs("a=mine b=mine d/new=mine"));
    user.run(&["reset", &at("a"), &at("d")]).await.done();
    assert_eq!(files(&folder), pairs("a=2 b=mine d/c=1 d/new=mine"));
    user.run(&["reset", &at("a"), "--from", "main~2"]).await.done();
    assert_eq!(files(&folder), pairs("a=1 b=mine d/c=1 d/new=mine"));
    assert_eq!(user.status(&folder, &[]).await, ["~ a", "~ b", "+ d/new"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_is_edited_during_a_pull_stays_even_if_it_is_forced() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    user.publish(&[("a", "2"), ("b", "2")]).await;
    let watched = folder.clone();
    let edit = std::future::poll_fn(move |_| {
        if fs::read_to_string(watched.join(".lakefs_ref.yaml")).unwrap().contains("pull") {
            fs::write(watched.join("b"), "mine").unwrap();
        }
        std::task::Poll::Pending
    });
    let pulled = user.run_unless(&["pull", folder.to_str().unwrap(), "--force"], edit).await;
    assert!(pulled.stderr.contains("b: it was changed in the meantime"), "{pulled:?}");
    assert_eq!(files(&folder), pairs("a=2 b=mine"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hard_links_of_one_file_are_all_replaced() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    fs::remove_file(folder.join("b")).unwrap();
    fs::hard_link(folder.join("a"), folder.join("b")).unwrap();
    user.publish(&[("a", "2"), ("b", "3")]).await;
    user.run(&["pull", folder.to_str().unwrap()]).await.done();
    assert_eq!(files(&folder), pairs("a=2 b=3"));
}
