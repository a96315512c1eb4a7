//! States that a working copy must find its way out of.

use std::fs;
use std::os::unix::fs::{MetadataExt, symlink};
use std::process::Stdio;
use std::sync::Arc;

use braid_cli::Exit;
use braid_objects::{Buckets, S3Buckets};
use braid_types::{SystemClock, SystemRandom};
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncBufReadExt, BufReader};

use super::{User, edit_keeping_time, files, pairs};
use crate::lake::{listing, read};

const LINK_FILE: &str = ".lakefs_ref.yaml";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_outlives_its_commit() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("c", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    user.delete("c").await;
    user.publish(&[("a", "2")]).await;
    user.run(&["gc", "rules", "lake", "--days", "7", "--branch", "main=0"]).await.done();
    user.run(&["gc", "run", "lake", "--quarantine", "0", "--yes"]).await.done();
    fs::write(folder.join("b"), "mine").unwrap();
    user.run(&["reset", &format!("{at}/b")]).await.refused("`braid pull --keep`");
    user.commit(&folder).await.done();
    assert_eq!(files(&folder), pairs("a=2 b=mine"));
    assert!(listing(&user.client, "main").await.keys().eq(["a", "b"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_of_a_commit_that_the_repository_does_not_know_are_kept() {
    let user = User::with(&[("a", "1"), ("only", "1"), ("same", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    user.run(&["repo", "delete", "lake", "--yes"]).await.done();
    user.run(&["repo", "create", "lake"]).await.done();
    user.publish(&[("a", "2"), ("same", "1")]).await;
    user.commit(&folder).await.refused("`braid pull --keep`");
    assert_eq!(files(&folder), pairs("a=1 only=1 same=1"));
    user.run(&["pull", at, "--keep"]).await.done();
    assert_eq!(user.status(&folder, &[]).await, ["~ a", "+ only"]);
    user.commit(&folder).await.done();
    assert_eq!(read(&user.client, "main", "only").await, "1");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_mistaken_source_commits_and_deletes_nothing() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let (folder, empty) = (user.cloned("folder").await, user.files.path().join("empty"));
    fs::remove_file(folder.join("b")).unwrap();
    let file = user.run(&["commit", "-m", "only a", folder.join("a").to_str().unwrap()]).await;
    assert_eq!(file.exit, Exit::Usage);
    fs::create_dir_all(empty.join("inner")).unwrap();
    let put = ["put", empty.to_str().unwrap(), "braid://lake/main/", "--delete"];
    user.run(&put).await.refused("has no files");
    assert!(listing(&user.client, "main").await.keys().eq(["a", "b"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn a_failed_pull_goes_on_to_any_commit() {
    let (user, s3) = User::on_s3("lake", &[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    let at = folder.to_str().unwrap();
    user.publish(&[("a", "2"), ("brief", "2"), ("lost", "only here")]).await;
    let address = listing(&user.client, "main").await.remove("lost").unwrap().address;
    let buckets = S3Buckets::new(&s3.config(), Arc::new(SystemClock), Arc::new(SystemRandom));
    buckets.bucket("lake").delete(address.strip_prefix("s3://lake/").unwrap()).await.unwrap();
    assert_eq!(user.run(&["pull", at]).await.exit, Exit::Partial);
    assert_eq!(user.status(&folder, &[]).await, [""; 0], "downloads are no changes");
    user.delete("lost").await;
    user.delete("brief").await;
    user.publish(&[("a", "3")]).await;
    user.run(&["pull", at]).await.done();
    assert_eq!(files(&folder), pairs("a=3"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checksums_that_are_no_hashes_neither_hide_a_change_nor_make_one() {
    let (user, _s3) = User::on_s3("lake--use1-az4--x-s3", &[("a", "1"), ("b", "2")]).await;
    assert_ne!(listing(&user.client, "main").await["a"].checksum, "c4ca4238a0b923820dcc509a6f75849b");
    let folder = user.cloned("folder").await;
    edit_keeping_time(&folder.join("a"), "1");
    edit_keeping_time(&folder.join("b"), "3");
    assert_eq!(user.status(&folder, &[]).await, ["~ b"]);
    fs::remove_dir_all(user.files.path().join("cache")).unwrap();
    assert_eq!(user.status(&folder, &[]).await, ["~ b"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_file_that_comes_without_its_data_deletes_and_undoes_nothing() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let (first, second) = (user.cloned("first").await, user.files.path().join("second"));
    let (at, copy_link) =
        (second.to_str().unwrap(), || fs::copy(first.join(LINK_FILE), second.join(LINK_FILE)));
    // The second time, the index of a deleted folder is there.
    for _ in 0..2 {
        let _ = fs::rename(&second, user.files.path().join("deleted"));
        fs::create_dir(&second).unwrap();
        copy_link().unwrap();
        assert!(user.run(&["status", at]).await.done().contains("`braid pull` updates it"));
        user.run(&["pull", at]).await.done();
        assert_eq!(files(&second), pairs("a=1 b=1"));
    }
    user.publish(&[("a", "2"), ("c", "2")]).await;
    user.run(&["pull", first.to_str().unwrap()]).await.done();
    copy_link().unwrap();
    fs::write(second.join("b"), "mine").unwrap();
    assert_eq!(user.status(&second, &[]).await, ["~ b"]);
    user.commit(&second).await.done();
    assert_eq!(files(&second), pairs("a=2 b=mine c=2"));
    assert_eq!(read(&user.client, "main", "a").await, "2");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_file_that_comes_without_its_data_hides_no_conflict() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    user.publish(&[("a", "2")]).await;
    fs::copy(user.cloned("later").await.join(LINK_FILE), folder.join(LINK_FILE)).unwrap();
    fs::write(folder.join("a"), "mine").unwrap();
    user.commit(&folder).await.refused("1 path changed here and on");
    assert_eq!(read(&user.client, "main", "a").await, "2");
    user.run(&["pull", "--keep", folder.to_str().unwrap()]).await.done();
    user.commit(&folder).await.done();
    assert_eq!(read(&user.client, "main", "a").await, "mine");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_index_of_format_1_opens_and_its_guesses_are_checked() {
    let user = User::with(&[("a", "1"), ("b", "2")]).await;
    let folder = user.cloned("folder").await;
    edit_keeping_time(&folder.join("a"), "3");
    let indexes = user.files.path().join("cache/braid/working-copies");
    let index = fs::read_dir(indexes).unwrap().next().unwrap().unwrap().path();
    let text = fs::read_to_string(&index).unwrap();
    let mut lines: Vec<serde_json::Value> = text.lines().map(|line| line.parse().unwrap()).collect();
    lines[0] =
        serde_json::json!({"format": 1, "tree": lines[0]["tree"], "toward": null, "upload": null, "rows": 2});
    let file = fs::metadata(folder.join("a")).unwrap();
    let (modified, touched) =
        (file.mtime() * 1_000_000_000, file.ctime() * 1_000_000_000 + file.ctime_nsec());
    lines[1][4] = serde_json::json!([[1, modified, touched, file.ino()], true]);
    fs::write(&index, lines.iter().map(|line| format!("{line}\n")).collect::<String>()).unwrap();
    assert_eq!(user.status(&folder, &[]).await, ["~ a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn symlinks_and_ignored_files_in_the_way_stop_a_pull_before_it_begins() {
    let user = User::with(&[(".braidignore", "*.log"), ("a", "1"), ("gone/x", "1")]).await;
    let (folder, outside) = (user.cloned("folder").await, user.files.path().join("outside"));
    let at = folder.to_str().unwrap();
    fs::rename(folder.join("gone"), &outside).unwrap();
    for link in ["gone", "link"] {
        symlink(&outside, folder.join(link)).unwrap();
    }
    fs::create_dir_all(folder.join("empty/below")).unwrap();
    fs::create_dir(folder.join("logs")).unwrap();
    for file in ["empty/.DS_Store", "logs/1.log", "mine.log"] {
        fs::write(folder.join(file), "mine").unwrap();
    }
    user.delete("gone/x").await;
    user.publish(&[("a", "2"), ("empty", "2"), ("link/x", "2"), ("logs", "2"), ("mine.log", "2")]).await;
    let before = files(&folder);
    let refused = user.run(&["pull", at]).await;
    assert_eq!((refused.stdout.as_str(), files(&folder)), ("! link\n! logs/1.log\n! mine.log\n", before));
    user.run(&["pull", at, "--force"]).await.done();
    let expected = ".braidignore=*.log a=2 empty=2 gone/x=1 link/x=2 logs=2 mine.log=2";
    assert_eq!((files(&folder), files(&outside)), (pairs(expected), pairs("x=1")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_that_was_left_out_comes_when_there_is_room() {
    let user = User::with(&[("a", "1"), ("a/b", "2")]).await;
    let folder = user.cloned("folder").await;
    user.delete("a").await;
    user.publish(&[("c", "3")]).await;
    user.run(&["pull", folder.to_str().unwrap()]).await.done();
    assert_eq!(files(&folder), pairs("a/b=2 c=3"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_waits_for_another_and_ends_in_order_when_it_is_terminated() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    let lock = fs::File::open(&folder).unwrap();
    lock.lock().unwrap();
    assert_eq!(user.status(&folder, &[]).await, [""; 0], "a look does not wait");
    let mut pull = tokio::process::Command::new(super::BINARY);
    pull.arg("pull").arg(&folder).env_clear().envs(user.environment.iter().cloned());
    let mut pull = pull.stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut said = BufReader::new(pull.stderr.take().unwrap()).lines();
    assert!(said.next_line().await.unwrap().unwrap().starts_with("waiting for another command"));
    kill_process(Pid::from_raw(pull.id().unwrap().cast_signed()).unwrap(), Signal::TERM).unwrap();
    assert_eq!(pull.wait().await.unwrap().code(), Some(130));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pull_that_cannot_save_the_index_takes_no_step_and_a_clone_needs_none() {
    let user = User::with(&[("a", "1")]).await;
    // No folder can be created below a file.
    fs::write(user.files.path().join("cache"), "").unwrap();
    let folder = user.cloned("folder").await;
    user.publish(&[("a", "2"), ("b", "2")]).await;
    user.typed(&folder, "pull").await.refused("XDG_CACHE_HOME");
    assert_eq!(files(&folder), pairs("a=1"));
    fs::remove_file(user.files.path().join("cache")).unwrap();
    assert!(user.typed(&folder, "status").await.done().ends_with("nothing to commit\n"));
    user.typed(&folder, "pull").await.done();
    assert_eq!(files(&folder), pairs("a=2 b=2"));
}
