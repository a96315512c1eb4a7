//! `commit` in a working copy.

use std::fs;

use braid_client::{Branch, ListBranches, SetBranchProtection};
use braid_types::CommitId;

use super::{User, files, pairs};
use crate::lake::{history, lake, listing, read, write};

impl User {
    async fn commit(&self, folder: &std::path::Path) -> super::Ended {
        self.run(&["commit", "-m", "mine", folder.to_str().unwrap()]).await
    }

    async fn head(&self) -> CommitId {
        history(&self.client, "main").await[0]
    }

    /// Returns all branches, including hidden ones.
    async fn branches(&self) -> Vec<String> {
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
    user.commit(&folder).await.refused("has someone else's uncommitted changes, such as 'b'");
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
    assert!(committed.starts_with("a (10 B)\nuploaded 1 file (10 B)\n"), "{committed}");
    let texts = [("a", "mine again"), ("b", "1"), ("e", "mine")];
    for (path, text) in texts {
        assert_eq!(read(&user.client, "main@", path).await, text, "{path}");
    }
    assert!(listing(&user.client, "main@").await.keys().eq(["a", "b", "e"]));
    assert_eq!(user.branches().await, ["main"]);
}
