//! Commands without addresses, and what commands on the server say about the working copy.

use std::fs;
use std::process::Stdio;

use braid_cli::Exit;

use super::{BINARY, User, files, pairs};
use crate::lake::{commit, create_branch, history, listing, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_know_the_branch_and_the_directory() {
    let user = User::with(&[("data/a.csv", "1"), ("data/sub/b", "1")]).await;
    user.publish(&[("data/sub/b", "2")]).await;
    user.publish(&[("other", "1")]).await;
    let folder = user.folder("folder", "");
    user.typed(&folder, "init braid://lake/main/data/").await.done();
    let below = folder.join("sub");
    for (line, commits) in [("log", 2), ("log ../a.csv", 1), ("log HEAD~2 b", 1)] {
        assert_eq!(user.typed(&below, &format!("{line} -o json")).await.json().len(), commits, "{line}");
    }
    assert!(user.typed(&below, "ls").await.done().ends_with(" data/sub/b\n"));
    assert!(user.typed(&below, "show").await.done().contains("+ other"));
    assert!(user.typed(&below, "branch").await.said("this folder is on 'main'").contains("main"));

    create_branch(&user.client, "sub", "main").await;
    user.typed(&folder, "log sub").await.said("for the ref of that name, write `sub --`");
    assert_eq!(user.typed(&folder, "log sub --").await.stderr, "");
    assert_eq!(user.typed(user.files.path(), "log").await.exit, Exit::Usage, "outside of a working copy");
    assert!(user.typed(&folder, "branch lsit").await.stderr.contains("similar subcommand"));
    user.typed(&folder, "tag list main").await.refused("'main'");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_merge_comes_into_the_folders_branch_and_says_what_is_left_to_do() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    create_branch(&user.client, "other", "main").await;
    write(&user.client, "other", "b", "2").await;
    let theirs = commit(&user.client, "other").await.unwrap().id;
    fs::write(folder.join("a"), "mine").unwrap();
    assert!(!user.typed(&folder, "merge other --dry-run").await.stderr.contains("merged"));
    let merged = user.typed(&folder, "merge other").await;
    assert!(merged.stderr.contains("the merge leaves out 1 local change: a."), "{merged:?}");
    merged.said("merged 'other' into 'main': `braid pull` updates this folder");
    assert!(listing(&user.client, "main").await.keys().eq(["a", "b"]));
    assert_eq!(history(&user.client, "other").await[0], theirs);
    user.typed(&folder, "tag create v1")
        .await
        .said("the tag has the newest commit of 'main', which this folder lacks");
    user.typed(&folder, "pull").await.done();
    assert_eq!(files(&folder), pairs("a=mine b=2"));
    user.typed(&folder, "revert HEAD --parent 1").await.said("'main' has moved: `braid pull`");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tags_and_pull_requests_name_the_local_changes_that_they_leave_out() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    user.typed(&folder, "pr create -t x").await.refused("this folder is on the default branch 'main'");
    user.typed(&folder, "checkout -b fix").await.done();
    fs::write(folder.join("a"), "2").unwrap();
    user.commit(&folder).await.done();
    assert_eq!(user.typed(&folder, "tag create clean").await.stderr, "");
    fs::write(folder.join("new"), "3").unwrap();
    assert_eq!(user.typed(&folder, "tag create unrelated main").await.stderr, "");
    for line in ["tag create v1", "tag create braid://lake/v2 --from braid://lake/fix"] {
        user.typed(&folder, line).await.said("the tag leaves out 1 local change: new.");
    }
    user.typed(&folder, "pr create -t x -o json")
        .await
        .said(r#"{"warning":"the pull request leaves out 1 local"#);
    let merged = user.typed(&folder, "pr merge 1").await;
    assert!(merged.stderr.contains("the merge leaves out 1 local change: new."), "{merged:?}");
    merged.said("merged 'fix' into 'main': `braid checkout main`");
    assert_eq!(user.typed(&folder, "cat braid://lake/main/a").await.done(), "2");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_in_place_of_a_folder_is_explained() {
    let user = User::with(&[]).await;
    let status = user.run(&["status", "braid://lake/main/data/"]).await;
    status.refused("`braid diff braid://lake/main` shows a branch's changes");
    user.run(&["pull", "braid://lake/main"]).await.refused("is an address");
}

#[test]
fn an_error_that_nobody_reads_keeps_its_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    for (line, code) in [("ls", 2), ("up --config absent.toml", 2), ("demo absent", 1)] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = std::process::Command::new(BINARY);
        command.args(line.split(' ')).current_dir(folder.path()).env_clear().stdin(Stdio::null());
        assert_eq!(command.stderr(writer).status().unwrap().code(), Some(code), "{line}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_merge_of_one_directory_takes_the_one_in_the_current_folder() {
    let user = User::with(&[("models/a", "1"), ("proj/models/a", "1")]).await;
    create_branch(&user.client, "exp", "main").await;
    for path in ["models/b", "proj/models/b"] {
        write(&user.client, "exp", path, "2").await;
    }
    commit(&user.client, "exp").await.unwrap();
    user.typed(user.files.path(), "clone braid://lake/main/proj wp").await.done();
    user.typed(&user.files.path().join("wp"), "merge exp --only models").await.done();
    assert!(listing(&user.client, "main").await.keys().eq(["models/a", "proj/models/a", "proj/models/b"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refusals_name_the_command_for_a_working_copy() {
    let user = User::with(&[("p.csv", "1")]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("p.csv"), "22").unwrap();
    user.typed(&folder, "checkout -- p.csv").await.refused("`braid reset p.csv`");
    user.typed(&folder, "repo protect lake --add main").await.done();
    user.commit(&folder).await.refused("`braid checkout -b NAME`");
}
