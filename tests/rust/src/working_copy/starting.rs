//! `init` and `checkout -b`.

use std::fs;
use std::path::PathBuf;

use braid_cli::Exit;

use super::{User, files, pairs};
use crate::lake::{history, listing, read, write};

impl User {
    /// Creates the folder `name` with files such as `a=1 b/c=2`.
    pub(super) fn folder(&self, name: &str, files: &str) -> PathBuf {
        let folder = self.files.path().join(name);
        fs::create_dir_all(&folder).unwrap();
        for (path, text) in pairs(files) {
            let file = folder.join(path);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        folder
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_commands_put_a_folder_into_a_new_repository() {
    let user = User::with(&[]).await;
    let folder = user.folder("My Pets", "a=1 b/c=2");
    user.typed(&folder, "init").await.said("created the repository 'my-pets'");
    user.typed(&folder, "commit -m first").await.done();
    assert_eq!(user.typed(&folder, "cat braid://my-pets/main@/b/c").await.done(), "2");
    user.typed(&folder, "init").await.refused("is already a working copy of braid://my-pets/main/");
    user.typed(&folder.join("b"), "init braid://other").await.refused("is already part of the working copy");
    user.typed(&folder, "repo show other").await.refused("'other'");

    let named = user.folder("named", "a=1");
    user.typed(user.files.path(), "init braid://pond/trunk/data named").await.done();
    assert!(user.typed(&named, "status").await.done().contains("braid://pond/trunk/data/ at"));
    user.typed(&named, "init lake").await.refused("there is no folder 'lake'");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn init_keeps_all_files_of_both_sides() {
    let user = User::with(&[("same", "1"), ("differs", "1"), ("remote/only", "1")]).await;
    let folder = user.folder("lake", "same=1 differs=2 local=3");
    user.typed(&folder, "init").await.refused("`braid init braid://lake` follows it");
    user.typed(&folder, "init braid://lake/typo").await.refused("'typo'");
    user.typed(&folder, "init braid://lake")
        .await
        .said("replaces 1 file that 'main' has with other data: differs.");
    assert_eq!(files(&folder), pairs("differs=2 local=3 remote/only=1 same=1"));
    assert_eq!(user.status(&folder, &[]).await, ["~ differs", "+ local"]);
    assert_eq!(read(&user.client, "main", "differs").await, "1");
    fs::remove_dir_all(user.files.path().join("cache")).unwrap();
    assert_eq!(user.status(&folder, &[]).await, ["~ differs", "+ local"], "also without its index");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn init_refuses_a_folder_in_which_objects_would_count_as_deleted() {
    let user = User::with(&[("a/b", "1"), ("c", "1")]).await;
    for (name, own, blocked) in [("file", "a=2", "a/b"), ("folder", "c/d=2", "c")] {
        let folder = user.folder(name, own);
        user.typed(&folder, "init braid://lake").await.refused(&format!("in the way of {blocked} of"));
        assert_eq!(files(&folder), pairs(own));
        user.typed(&folder, "status").await.refused("is not in a working copy");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_init_goes_on_and_deletes_nothing() {
    let user = User::with(&[("a", "1"), ("b", "1")]).await;
    let folder = user.folder("folder", "a=2");
    let head = history(&user.client, "main").await[0];
    let link = format!("src: lakefs://lake/main/\nat_head: {head}\nactive_operation: clone\n");
    fs::write(folder.join(".lakefs_ref.yaml"), link).unwrap();
    user.commit(&folder).await.refused("was interrupted");
    user.typed(&folder, "init braid://pond").await.refused("is already a working copy");
    user.typed(&folder, "init braid://lake/main").await.done();
    assert_eq!(files(&folder), pairs("a=2 b=1"));
    assert_eq!(user.status(&folder, &[]).await, ["~ a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_commit_takes_what_put_has_uploaded_only_if_it_is_the_same() {
    let user = User::with(&[]).await;
    let folder = user.folder("folder", "a=1 b=2");
    user.typed(&folder, "put . braid://lake/main/data/").await.done();
    user.typed(&folder, "init braid://lake/main/data/").await.said("the branch has uncommitted changes");
    let way_out = "`braid commit braid://lake/main -m MESSAGE` commits them";
    fs::write(folder.join("a"), "3").unwrap();
    user.commit(&folder).await.refused(way_out);
    fs::write(folder.join("a"), "1").unwrap();
    write(&user.client, "main", "other", "not mine").await;
    user.commit(&folder).await.refused(way_out);
    user.delete("other").await;
    user.commit(&folder).await.said("they need no upload");
    assert!(listing(&user.client, "main@").await.keys().eq(["data/a", "data/b"]));
    assert_eq!(user.status(&folder, &["--remote"]).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_branch_starts_at_the_folders_commit_and_takes_its_changes() {
    let user = User::with(&[("a", "1")]).await;
    let folder = user.cloned("folder").await;
    let start = history(&user.client, "main").await[0];
    fs::write(folder.join("a"), "mine").unwrap();
    user.publish(&[("a", "theirs")]).await;
    user.typed(&folder, "checkout -b fix --from main").await.refused("changed here and on 'fix'");
    user.typed(&folder, "checkout -b fix --dry-run").await.said("would create the branch 'fix'");
    user.typed(&folder, "checkout -b main").await.refused("`braid checkout main` switches to it");
    let with_start = user.typed(&folder, "checkout -b fix main").await;
    assert!(with_start.exit == Exit::Usage && with_start.stderr.contains("--from main"), "{with_start:?}");
    assert_eq!(user.branches().await, ["main"]);

    user.typed(&folder, "checkout -b fix").await.said("'main' has moved since the last pull");
    user.commit(&folder).await.done();
    assert_eq!(history(&user.client, "fix").await[1], start);
    assert_eq!(read(&user.client, "fix", "a").await, "mine");
    user.typed(&folder, "checkout -b next --from main").await.done();
    assert_eq!(files(&folder), pairs("a=theirs"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clone_of_a_repository_follows_its_default_branch() {
    let user = User::with(&[]).await;
    let folder = user.folder("first", "a=1");
    user.typed(&folder, "init braid://pets/trunk").await.done();
    user.typed(&folder, "commit -m x").await.done();
    assert!(user.typed(user.files.path(), "clone braid://pets").await.done().contains("braid://pets/trunk/"));
    assert_eq!(files(&user.files.path().join("pets")), pairs("a=1"));
}
