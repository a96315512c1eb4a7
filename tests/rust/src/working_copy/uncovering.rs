//! A file that was ignored stays out of uploads when Braid itself removes the rule.

use std::fs;

use super::{User, files, pairs};
use crate::lake::{commit, create_branch, write};

const LIST: &str = ".braid-held-back";
const HELD: &str = "1 file held back from uploads";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_checkout_does_not_uncover_an_ignored_file() {
    let user = User::with(&[("a", "1")]).await;
    create_branch(&user.client, "old", "main").await;
    user.publish(&[(".braidignore", ".env")]).await;
    let folder = user.cloned("folder").await;
    user.folder("folder", ".env=secret");
    user.typed(&folder, "checkout old").await.said(HELD);
    fs::remove_dir_all(user.files.path().join("cache")).unwrap();
    user.folder("folder", "a=2 .env=edited");
    user.typed(&folder, "status").await.said(".env. To take one in, delete its line in");
    user.typed(&folder, "commit -m x -- .env").await.refused(HELD);
    user.typed(&folder, "commit -m x").await.said(HELD);
    assert_eq!(user.paths("old").await, ["a"]);

    user.typed(&folder, "checkout main --force").await.done();
    assert_eq!(
        files(&folder),
        pairs(".braidignore=.env .env=edited a=1"),
        "the list is gone with its reason"
    );
    user.typed(&folder, "checkout old").await.done();
    fs::remove_file(folder.join(LIST)).unwrap();
    user.typed(&folder, "commit -m x").await.done();
    assert_eq!(user.paths("old").await, [".env", "a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_command_that_changes_a_rule_uncovers_a_file() {
    let user = User::with(&[(".braidignore", "")]).await;
    create_branch(&user.client, "open", "main").await;
    let lines = [
        "reset .braidignore",
        "checkout main --force",
        "get braid://lake/open/.braidignore",
        "get braid://lake/open/ . --delete",
    ];
    for (number, line) in lines.into_iter().enumerate() {
        let folder = user.cloned(&number.to_string()).await;
        user.folder(&number.to_string(), ".braidignore=cache/ cache/d/a=1");
        user.typed(&folder, line).await.said(HELD);
        assert_eq!(user.status(&folder, &[]).await, [""; 0], "{line}");
        user.typed(&folder, "get braid://lake/open/ . --delete").await.done();
        assert!(folder.join("cache/d/a").exists(), "{line}");
        user.typed(&folder, "put cache braid://lake/main/").await.said("skipped: d/a: it is held back");
        user.typed(&folder, "put cache/d/a braid://lake/main/").await.refused("it is held back");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_the_pull_of_a_commit_uncovers_stays_out_of_the_next_commit_too() {
    let user = User::with(&[(".braidignore", "*.log"), ("tracked.log", "1")]).await;
    let folder = user.cloned("folder").await;
    user.publish(&[(".braidignore", "")]).await;
    for change in ["mine.log=1 a=1", "tracked.log=22 later.log=1"] {
        user.folder("folder", change);
        user.typed(&folder, "commit -m x").await.said(HELD);
    }
    assert_eq!(user.paths("main").await, [".braidignore", "a", "later.log", "tracked.log"]);
    assert!(!fs::read_to_string(folder.join(LIST)).unwrap().contains("tracked.log"));

    write(&user.client, "main", "mine.log", "theirs").await;
    commit(&user.client, "main").await.unwrap();
    user.typed(&folder, "pull").await.refused("mine.log");
    fs::remove_file(folder.join("mine.log")).unwrap();
    user.typed(&folder, "pull").await.done();
    fs::write(folder.join(LIST), "mine.log").unwrap();
    user.typed(&folder, "commit -m x").await.refused("mend '.braid-held-back' first");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_force_replaces_or_deletes_a_file_that_is_held_back() {
    for (number, mine) in ["a.log", "a.log/below"].into_iter().enumerate() {
        let user = User::with(&[(".braidignore", "*.log")]).await;
        let folder = user.cloned(&number.to_string()).await;
        user.folder(&number.to_string(), &format!("{mine}=mine"));
        user.publish(&[(".braidignore", "")]).await;
        user.typed(&folder, "pull").await.said(HELD);
        user.publish(&[("a.log", "theirs")]).await;
        for line in ["pull --force", "checkout main --force"] {
            user.typed(&folder, line).await.refused("ignored or held back");
        }
        assert_eq!(fs::read_to_string(folder.join(mine)).unwrap(), "mine");
    }
}
