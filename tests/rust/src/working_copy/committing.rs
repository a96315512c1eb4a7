//! `commit` in a working copy.

use std::fs;

use braid_client::{Branch, ListBranches, SetBranchProtection};
use braid_types::CommitId;

use super::{User, files, pairs};
use crate::lake::{history, lake, listing, read, write};

impl User {
    pub(super) async fn commit(&self, folder: &std::path::Path) -> super::Ended {
        self.run(&["commit", "-m", "mine", folder.to_str().unwrap()]).await
    }

    /// Runs further commands as a writer whose policy has this statement.
    pub(super) async fn become_writer(&mut self, statement: &str) {
        let policy = self.files.path().join("policy.json");
        fs::write(&policy, format!(r#"{{"statement": [{statement}]}}"#)).unwrap();
        self.run(&["user", "create", "adder", "--role", "writer", "--repo", "lake"]).await.done();
        self.run(&["policy", "create", "keep", policy.to_str().unwrap()]).await.done();
        self.run(&["policy", "attach", "keep", "--user", "adder"]).await.done();
        let key = self.run(&["user", "key", "create", "adder", "-o", "json"]).await.json().remove(0);
        for (name, value) in &mut self.environment {
            if let Some(own) = key[name.trim_start_matches("BRAID_").to_lowercase()].as_str() {
                *value = own.to_owned();
            }
        }
    }

    async fn head(&self) -> CommitId {
        history(&self.client, "main").await[0]
    }

    /// Returns all branches, including hidden ones.
    pub(super) async fn branches(&self) -> Vec<String> {
        let list = ListBranches {
            repository: lake(),
            prefix: String::new(),
            page_size: None,
            page_token: None,
            after: None,
            include_hidden: true,
        };
        let page = self.client.list_branches(list).await.unwrap();
        page.items.into_iter().map(|Branch { name, .. }| name.to_string()).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_has_what_the_folder_has() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("c", "1")]).await;
    let (folder, other) = (user.cloned("folder").await, user.cloned("other").await);
    let before = user.head().await;
    fs::write(folder.join("a"), "2").unwrap();
    fs::remove_file(folder.join("b")).unwrap();
    fs::create_dir(folder.join("new")).unwrap();
    fs::write(folder.join("new/d"), "3").unwrap();
    user.commit(&folder).await.done();
    assert_eq!(history(&user.client, "main").await[1], before, "it is one commit");
    assert!(listing(&user.client, "main@").await.keys().eq(["a", "c", "new/d"]));
    assert_eq!(read(&user.client, "main@", "a").await, "2");
    assert_eq!(user.branches().await, ["main"]);
    assert_eq!(user.status(&folder, &["--remote"]).await, [""; 0]);
    user.commit(&folder).await.refused("nothing to commit");
    user.run(&["pull", other.to_str().unwrap()]).await.done();
    assert_eq!(files(&other), files(&folder));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_takes_in_what_the_branch_has_unless_it_conflicts() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("a"), "mine").unwrap();
    user.publish(&[("b", "2")]).await;
    user.commit(&folder).await.done();
    assert_eq!(files(&folder), pairs("a=mine b=2"));
    assert_eq!(read(&user.client, "main@", "b").await, "2");
    fs::write(folder.join("a"), "mine again").unwrap();
    user.publish(&[("a", "3")]).await;
    let head = user.head().await;
    user.commit(&folder).await.refused("`braid pull");
    assert_eq!(
        (user.head().await, files(&folder)),
        (head, vec![("a".into(), "mine again".into()), ("b".into(), "2".into())])
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_branch_that_takes_no_commits_is_left_as_it_is() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("a"), "mine").unwrap();
    write(&user.client, "main", "b", "uncommitted").await;
    user.commit(&folder).await.refused("has uncommitted changes on the server, such as 'b'");
    crate::lake::commit(&user.client, "main").await.unwrap();
    let patterns = vec!["main".to_owned()];
    let protection = SetBranchProtection { repository: lake(), patterns, if_revision: None };
    user.client.set_branch_protection(protection).await.unwrap();
    user.commit(&folder).await.refused("protected branch 'main'");
    assert_eq!(user.branches().await, ["main"]);
    assert_eq!(read(&user.client, "main", "a").await, "1");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_failed_commit_uploaded_is_not_uploaded_again() {
    let user = User::with(&[("a", "1"), ("b", "1"), ("c", "1")]).await;
    let folder = user.cloned("folder").await;
    for file in ["a", "b", "d", "e"] {
        fs::write(folder.join(file), "mine").unwrap();
    }
    fs::remove_file(folder.join("c")).unwrap();
    // The commit is rejected only after everything has been uploaded.
    let long = "x".repeat(100_000);
    let refused = user.run(&["commit", "-m", &long, folder.to_str().unwrap()]).await;
    refused.refused("message");
    assert_eq!(user.branches().await.len(), 2, "the upload is kept");
    fs::write(folder.join("a"), "mine again").unwrap();
    fs::write(folder.join("b"), "1").unwrap();
    fs::remove_file(folder.join("d")).unwrap();
    let committed = user.commit(&folder).await.done();
    assert!(committed.starts_with("a (10 B)\nuploaded 1 file (10 B), deleted 1\n"), "{committed}");
    let texts = [("a", "mine again"), ("b", "1"), ("e", "mine")];
    for (path, text) in texts {
        assert_eq!(read(&user.client, "main@", path).await, text, "{path}");
    }
    assert!(listing(&user.client, "main@").await.keys().eq(["a", "b", "e"]));
    assert_eq!(user.branches().await, ["main"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn attributes_stay_through_edits_and_renames_and_their_end_is_told() {
    let user = User::with(&[("edited", "1"), ("moved", "2"), ("copied", "3"), ("gone", "4")]).await;
    let folder = user.cloned("folder").await;
    let source = user.files.path().join("source");
    fs::write(&source, "1").unwrap();
    user.run(&["put", source.to_str().unwrap(), "braid://lake/main/edited", "--content-type", "a/b"])
        .await
        .done();
    for name in ["edited", "moved", "copied", "gone"] {
        user.run(&["attr", "set", &format!("braid://lake/main/{name}"), &format!("label={name}")])
            .await
            .done();
    }
    crate::lake::commit(&user.client, "main").await.unwrap();
    fs::write(folder.join("edited"), "mine").unwrap();
    fs::rename(folder.join("moved"), folder.join("moved.csv")).unwrap();
    for (file, text) in [("copied.csv", "3"), ("new", "5")] {
        fs::write(folder.join(file), text).unwrap();
    }
    for file in ["copied", "gone"] {
        fs::remove_file(folder.join(file)).unwrap();
    }
    let committed = user.commit(&folder).await;
    assert_eq!(committed.stderr, "attributes were deleted with their objects: gone\n");
    assert!(committed.done().contains("uploaded 4 files (7 B), deleted 3\n"));
    let objects = listing(&user.client, "main@").await;
    let labels = objects.values().map(|entry| entry.metadata.get("label").map(String::as_str));
    assert_eq!(labels.collect::<Vec<_>>(), [Some("copied"), Some("edited"), Some("moved"), None]);
    assert_eq!((&*objects["edited"].content_type, &*objects["moved.csv"].content_type), ("a/b", "text/csv"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_of_some_paths_leaves_the_other_changes() {
    let user = User::with(&[("a", "1"), ("d/b", "1"), ("d/c", "1")]).await;
    let folder = user.cloned("folder").await;
    let (at, head) = (folder.to_str().unwrap(), user.head().await);
    for file in ["a", "d/b", "d2"] {
        fs::write(folder.join(file), "mine").unwrap();
    }
    fs::remove_file(folder.join("d/c")).unwrap();
    user.run(&["commit", at, "-m", "no", "--", "a", "typo"]).await.refused("no file at 'typo'");
    user.run(&["commit", at, "-m", "no", "--", "../a"]).await.refused("outside the working copy");
    let shown = user.run(&["commit", at, "-m", "no", "--dry-run", "--", "d"]).await.done();
    assert_eq!(
        shown,
        "would upload: d/b (4 B)\nwould delete: d/c\nwould upload 1 file (4 B), would delete 1\n"
    );
    assert_eq!((user.head().await, user.branches().await.len()), (head, 1));
    user.run(&["commit", "-m", "some", "--", &format!("{at}/d/")]).await.done();
    assert!(listing(&user.client, "main@").await.keys().eq(["a", "d/b"]));
    assert_eq!(user.status(&folder, &["--remote"]).await, ["~ a", "+ d2"]);
    user.run(&["commit", at, "-m", "no", "--", "d"]).await.refused("nothing to commit");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_ignored_or_half_downloaded_is_not_committed() {
    let user = User::with(&[(".braidignore", ".env")]).await;
    let folder = user.cloned("folder").await;
    for file in [".env", ".braid-0123456789abcdef.part", "new"] {
        fs::write(folder.join(file), "mine").unwrap();
    }
    fs::write(folder.join(".braidignore"), b".env\npriv\xe9").unwrap();
    user.commit(&folder).await.refused("mend '.braidignore' first: it is not UTF-8 text: see line 2");
    fs::write(folder.join(".braidignore"), ".env").unwrap();
    user.publish(&[(".braidignore", "*.log")]).await;
    user.commit(&folder).await.done();
    assert!(listing(&user.client, "main@").await.keys().eq([".braidignore", "new"]));
    fs::remove_file(folder.join(".braid-held-back")).unwrap();
    assert_eq!(files(&folder), pairs(".braidignore=*.log .env=mine new=mine"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_and_a_pull_name_their_repository_and_branch() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    user.folder("folder", "b=1");
    assert!(user.typed(&folder, "commit -m x").await.done().ends_with(" x (braid://lake/main)\n"));
    assert!(user.typed(&folder, "pull").await.done().contains("braid://lake/main/"));
    user.folder("folder", "c=1");
    for line in ["commit -m x -o json", "commit braid://lake/main -m x --allow-empty -o json"] {
        let commit = user.typed(&folder, line).await.json().pop().unwrap();
        assert!(
            commit["repository"] == "lake" && commit["branch"] == "main" && commit["id"].is_string(),
            "{commit}"
        );
    }
    let pulled = &user.typed(&folder, "pull -o json").await.json()[0]["working_copy"];
    assert!(pulled["repository"] == "lake" && pulled["ref"] == "main", "{pulled}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn some_paths_of_a_branch_are_shown_and_committed() {
    let user = User::with(&[("a", "1")]).await;
    for path in ["a", "d/b", "d2"] {
        write(&user.client, "main", path, "2").await;
    }
    let commit = async |more: &[&str]| user.run(&[&["commit", "-m", "some"], more].concat()).await;
    let main = "braid://lake/main";
    assert_eq!(commit(&[main, "--dry-run"]).await.done(), "~ a\n+ d/b\n+ d2\n");
    assert_eq!(commit(&[main, "--dry-run", "--", "d"]).await.done(), "+ d/b\n");
    commit(&[main, "--", "d", "typo"]).await.refused("'typo'");
    commit(&[main, "--", "d"]).await.done();
    assert!(listing(&user.client, "main@").await.keys().eq(["a", "d/b"]));
    assert_eq!(commit(&[main, "--dry-run"]).await.done(), "~ a\n+ d2\n");
    commit(&["--", main]).await.done();
    commit(&[main, "--dry-run"]).await.refused("nothing to commit");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_feed_has_one_commit_and_one_event_for_a_file() {
    let user = User::with(&[]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("new.png"), "1").unwrap();
    user.commit(&folder).await.done();
    let events = user.run(&["watch", "lake", "--from", "earliest", "--until-now"]).await.done();
    let counts = ["branch.committed", "new.png", "working-copy-"].map(|text| events.matches(text).count());
    assert_eq!(counts, [1, 1, 0], "{events}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_who_may_not_delete_commits_new_files_and_no_deletion() {
    let mut user = User::with(&[("a", "1")]).await;
    user.become_writer(r#"{"effect": "deny", "action": ["fs:DeleteObject"], "resource": "*"}"#).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("b"), "2").unwrap();
    user.commit(&folder).await.done();
    fs::remove_file(folder.join("a")).unwrap();
    user.commit(&folder).await.refused("fs:DeleteObject");
    assert_eq!([read(&user.client, "main@", "a").await, read(&user.client, "main@", "b").await], ["1", "2"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keeping_an_ignored_file_against_the_branch_does_not_upload_it() {
    let user = User::with(&[(".braidignore", "*.env")]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join("s.env"), "secret").unwrap();
    user.publish(&[("s.env", "public")]).await;
    for line in ["pull", "pull --keep", "commit -m mine"] {
        user.typed(&folder, line).await.refused("ignored or held back");
    }
    assert_eq!(read(&user.client, "main", "s.env").await, "public");
    assert_eq!(fs::read_to_string(folder.join("s.env")).unwrap(), "secret");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_path_does_not_send_a_commit_to_an_inner_working_copy() {
    let user = User::with(&[("a", "1")]).await;
    let (outer, inner) = (user.cloned("outer").await, user.cloned("inner").await);
    fs::write(inner.join("b"), "2").unwrap();
    fs::rename(inner, outer.join("inner")).unwrap();
    user.typed(&outer, "commit -m mine -- inner/b").await.refused("is not data of the working copy");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_that_would_leave_out_a_symlink_is_refused() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.cloned("folder").await;
    for name in ["a", "b"] {
        fs::write(folder.join(name), "changed").unwrap();
    }
    std::os::unix::fs::symlink("a", folder.join("weights")).unwrap();
    let before = user.head().await;
    for line in ["commit -m x", "commit -m x -- a weights", "commit -m x --dry-run"] {
        user.typed(&folder, line).await.refused("'weights' cannot be uploaded, because it is a symlink");
    }
    assert_eq!(user.head().await, before);
    user.typed(&folder, "commit -m x -- a").await.done();
    fs::write(folder.join(".braidignore"), "weights\n").unwrap();
    user.commit(&folder).await.done();
    assert!(listing(&user.client, "main@").await.into_keys().eq([".braidignore", "a", "b"]));
}
