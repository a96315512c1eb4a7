//! Updates that take their data from the folder or from the file cache.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use braid_cli::Exit;
use braid_dev_s3::{DevS3, Operation};
use serde_json::Value;

use super::{User, files, pairs, run};
use crate::lake::{commit, create_branch, write};

pub(super) const CACHE_SIZE: &str = "BRAID_FILE_CACHE_SIZE";

/// The checksums of the second are no hashes of the data, as with KMS.
const BUCKETS: [&str; 2] = ["lake", "lake--use1-az4--x-s3"];

/// More than all that a server reads of its own files during a command.
const LARGE: usize = 150_000;

impl User {
    pub(super) fn set_variable(&mut self, name: &str, value: &str) {
        self.environment.retain(|(known, _)| known != name);
        self.environment.push((name.to_owned(), value.to_owned()));
    }

    /// Returns the cached files with their texts, ordered by these.
    pub(super) fn list_cached(&self) -> Vec<(String, PathBuf)> {
        let (_, cache) = self.environment.iter().find(|(name, _)| name == "XDG_CACHE_HOME").unwrap();
        let folder = Path::new(cache).join("braid/cached-files");
        let all = if folder.exists() { files(&folder) } else { Vec::new() };
        let cached = all.into_iter().filter(|(name, _)| name.contains('-'));
        let mut cached: Vec<_> = cached.map(|(name, text)| (text, folder.join(name))).collect();
        cached.sort();
        cached
    }

    fn read_cached(&self) -> Vec<String> {
        self.list_cached().into_iter().map(|(text, _)| text).collect()
    }

    /// Erases an object as from another machine.
    pub(super) async fn erase_elsewhere(&self, path: &str) {
        let mut environment = self.environment.clone();
        environment.retain(|(name, _)| name != "XDG_CACHE_HOME");
        let words = ["erase", "lake", path, "--reason", "Asked", "--yes"];
        let erased = run(&environment, &words, std::future::pending()).await;
        assert!(erased.stdout.contains("verdict"), "{erased:?}");
    }

    /// Starts the branch `side` at main, and commits these objects on it.
    async fn branch_off(&self, objects: &[(&str, &str)]) {
        create_branch(&self.client, "side", "main").await;
        for (path, text) in objects {
            write(&self.client, "side", path, text).await;
        }
        commit(&self.client, "side").await.unwrap();
    }

    /// Checks out a branch. Returns the numbers of downloaded and of reused files.
    async fn switch(&self, branch: &str, folder: &Path) -> (u64, u64) {
        let moved = count_written(
            &self.run(&["checkout", branch, folder.to_str().unwrap(), "-o", "json"]).await.json(),
        );
        assert_eq!(self.status(folder, &[]).await, [""; 0]);
        moved
    }

    /// Like `switch`, for large files. Checks that the store has sent the data of only those that count as downloaded.
    async fn switch_large(&self, branch: &str, folder: &Path, s3: &DevS3) -> (u64, u64) {
        s3.reset_counts();
        let moved = self.switch(branch, folder).await;
        let reads =
            s3.counts().operations.into_iter().filter(|count| count.operation == Operation::GetObject);
        assert_eq!(reads.map(|count| count.bytes_out).sum::<u64>() / LARGE as u64, moved.0);
        moved
    }

    async fn run_on_main(&self, command: &str, from: &str, to: &str) {
        self.run(&[command, &format!("braid://lake/main/{from}"), &format!("braid://lake/main/{to}")])
            .await
            .done();
    }
}

/// Returns the numbers of downloaded and of reused files in the output of an update.
pub(super) fn count_written(lines: &[Value]) -> (u64, u64) {
    let read = |field: &str| lines.iter().find_map(|line| line["summary"][field].as_u64()).unwrap_or(0);
    (read("files"), read("reused"))
}

fn enlarge(letter: &str) -> String {
    letter.repeat(LARGE)
}

/// Returns the files of a folder as `name=letter`, if each is one letter that is enlarged.
fn abbreviate(folder: &Path) -> String {
    let abbreviate = |(name, text): (String, String)| {
        assert!(text == enlarge(&text[..1]), "{name} is damaged");
        format!("{name}={}", &text[..1])
    };
    files(folder).into_iter().map(abbreviate).collect::<Vec<_>>().join(" ")
}

fn read_inode(file: &Path) -> u64 {
    file.metadata().unwrap().ino()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renames_swaps_and_copies_on_the_branch_download_nothing_even_without_a_cache() {
    for bucket in BUCKETS {
        let [a, b, c, d, new] = ["1", "2", "3", "4", "5"].map(enlarge);
        let (mut user, s3) = User::on_s3(bucket, &[("a", &a), ("b", &b), ("c", &c), ("d", &d)]).await;
        user.set_variable(CACHE_SIZE, "0");
        let folder = user.cloned("folder").await;
        let inode = read_inode(&folder.join("a"));
        write(&user.client, "main", "new", &new).await;
        for (from, to) in [("a", "x/a"), ("c", "t"), ("d", "c"), ("t", "d")] {
            user.run_on_main("mv", from, to).await;
        }
        for (from, to) in [("b", "b2"), ("new", "new2")] {
            user.run_on_main("cp", from, to).await;
        }
        commit(&user.client, "main").await.unwrap();
        assert_eq!(user.switch_large("main", &folder, &s3).await, (1, 5), "{bucket}");
        assert_eq!(abbreviate(&folder), "b=2 b2=2 c=4 d=3 new=5 new2=5 x/a=1");
        assert_eq!(read_inode(&folder.join("x/a")), inode, "it was moved, and not copied");
        assert!(user.list_cached().is_empty());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switching_back_downloads_only_what_the_branch_has_gained() {
    for bucket in BUCKETS {
        let [a, same, other, only, new] = ["1", "2", "3", "4", "5"].map(enlarge);
        let (user, s3) = User::on_s3(bucket, &[("a", &a), ("same", &same)]).await;
        let folder = user.cloned("folder").await;
        let inode = read_inode(&folder.join("a"));
        user.branch_off(&[("a", &other), ("d/only", &only)]).await;
        for (branch, moved, expected) in [
            ("side", (2, 0), "a=3 d/only=4 same=2"),
            ("main", (0, 1), "a=1 same=2"),
            ("side", (0, 2), "a=3 d/only=4 same=2"),
        ] {
            assert_eq!(user.switch_large(branch, &folder, &s3).await, moved, "{bucket}");
            assert_eq!(abbreviate(&folder), expected);
        }
        user.run_on_main("mv", "a", "renamed").await;
        user.publish(&[("new", &new)]).await;
        assert_eq!(user.switch_large("main", &folder, &s3).await, (1, 1), "{bucket}");
        assert_eq!(abbreviate(&folder), "new=5 renamed=1 same=2");
        let renamed = folder.join("renamed").metadata().unwrap();
        assert_eq!(
            (renamed.ino(), renamed.nlink()),
            (inode, 1),
            "it was moved, and the cache has no link to it"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dry_run_tells_reusable_files_from_downloads_and_takes_nothing_from_the_cache() {
    let user = User::with(&[("cached", "1"), ("staying", "2")]).await;
    let folder = user.cloned("folder").await;
    user.branch_off(&[("cached", "3")]).await;
    user.switch("side", &folder).await;
    user.publish(&[("copy", "2"), ("new", "4"), ("twin", "4")]).await;
    assert_eq!(
        user.typed(&folder, "checkout main --dry-run").await.done(),
        "would reuse: cached (1 B)\nwould reuse: copy (1 B)\nwould download: new (1 B)\nwould reuse: twin (1 B)\n\
         would download 1 file (1 B), would reuse 3\n"
    );
    assert_eq!(user.switch("main", &folder).await, (1, 3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cached_file_that_is_edited_cut_or_gone_is_downloaded() {
    let user = User::with(&[("a", "a1"), ("b", "b1"), ("c", "c1"), ("d", "d1")]).await;
    let folder = user.cloned("folder").await;
    user.branch_off(&[("a", "a2"), ("b", "b2"), ("c", "c2"), ("d", "d2")]).await;
    user.switch("side", &folder).await;
    let cached = user.list_cached();
    super::edit_keeping_time(&cached[0].1, "xx");
    fs::write(&cached[1].1, "b").unwrap();
    fs::remove_file(&cached[2].1).unwrap();
    assert_eq!(user.switch("main", &folder).await, (3, 1));
    assert_eq!(files(&folder), pairs("a=a1 b=b1 c=c1 d=d1"));
    assert_eq!(user.read_cached(), ["a2", "b2", "c2", "d2"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn neither_an_edit_nor_a_hard_link_gets_into_the_cache() {
    let user = User::with(&[("edited", "1"), ("linked", "2")]).await;
    let (folder, outside) = (user.cloned("folder").await, user.files.path().join("outside"));
    user.branch_off(&[("edited", "3"), ("linked", "4")]).await;
    super::edit_keeping_time(&folder.join("edited"), "5");
    fs::hard_link(folder.join("linked"), &outside).unwrap();
    user.typed(&folder, "checkout side --force").await.done();
    fs::write(&outside, "6").unwrap();
    assert_eq!(user.read_cached(), ["2"]);
    assert_eq!(user.switch("main", &folder).await, (1, 1));
    assert_eq!(files(&folder), pairs("edited=1 linked=2"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cache_keeps_to_its_size_and_can_be_shown_and_emptied() {
    let mut user = User::with(&[("a", "1"), ("b", "2"), ("c", "3")]).await;
    let folder = user.cloned("folder").await;
    user.branch_off(&[("a", "4"), ("b", "5"), ("c", "6")]).await;
    user.set_variable(CACHE_SIZE, "32KiB");
    user.switch("side", &folder).await;
    assert!(user.run(&["cache"]).await.done().ends_with(" has 2 files (2 B), and takes at most 32.0 KiB\n"));
    assert_eq!(user.switch("main", &folder).await, (1, 2));
    assert_eq!(user.read_cached(), ["4", "5"]);
    assert_eq!(user.run(&["cache", "clear"]).await.done(), "deleted 2 cached files (2 B)\n");
    assert_eq!(user.switch("side", &folder).await, (3, 0));
    user.set_variable(CACHE_SIZE, "0");
    assert_eq!(user.switch("main", &folder).await, (3, 0));
    assert!(user.list_cached().is_empty());
    user.set_variable(CACHE_SIZE, "much");
    assert_eq!(user.run(&["cache"]).await.exit, Exit::Usage);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn working_copies_that_switch_at_once_keep_their_own_files() {
    let user = User::with(&[("a", "1")]).await;
    let (one, other) = (user.cloned("one").await, user.cloned("other").await);
    user.branch_off(&[("a", "2")]).await;
    for folder in [&one, &other] {
        assert_eq!(user.switch("side", folder).await, (1, 0));
    }
    user.cloned("third").await;
    let switches = [&one, &other].map(|folder| Box::pin(user.switch("main", folder)));
    assert_eq!(futures::future::join_all(switches).await, [(0, 1); 2]);
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cache_on_another_file_system_gets_copies() {
    let (mut user, cache) =
        (User::with(&[("a", "1"), ("b", "2")]).await, tempfile::tempdir_in("/dev/shm").unwrap());
    user.set_variable("XDG_CACHE_HOME", cache.path().to_str().unwrap());
    let folder = user.cloned("folder").await;
    user.branch_off(&[("a", "3"), ("c", "4")]).await;
    for (branch, moved, expected, cached) in [
        ("side", (2, 0), "a=3 b=2 c=4", &["1"][..]),
        ("main", (0, 1), "a=1 b=2", &["3", "4"]),
        ("side", (0, 2), "a=3 b=2 c=4", &["1"]),
    ] {
        assert_eq!(user.switch(branch, &folder).await, moved);
        assert_eq!(files(&folder), pairs(expected));
        assert_eq!(user.read_cached(), cached);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reset_takes_a_file_that_the_user_has_renamed_unless_it_was_edited() {
    let user = User::with(&[("a", "1"), ("b", "22")]).await;
    let folder = user.cloned("folder").await;
    for (from, to) in [("a", "x"), ("b", "y")] {
        fs::rename(folder.join(from), folder.join(to)).unwrap();
    }
    super::edit_keeping_time(&folder.join("y"), "33");
    let said = user.typed(&folder, "reset .").await.done();
    assert!(
        said.contains("a (1 B, reused)\n") && said.ends_with("downloaded 1 file (2 B), reused 1\n"),
        "{said}"
    );
    assert_eq!(files(&folder), pairs("a=1 b=22 x=1 y=33"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_data_is_not_served_and_leaves_the_cache_whichever_branch_is_checked_out() {
    let user = User::with(&[("a", "a")]).await;
    let folder = user.cloned("folder").await;
    user.branch_off(&[("w", "w"), ("x", "x"), ("y", "y"), ("z", "z")]).await;
    user.switch("side", &folder).await;
    user.erase_elsewhere("w").await;
    user.switch("main", &folder).await;
    assert_eq!(user.read_cached(), ["x", "y", "z"], "it was in the folder when it was erased");
    user.erase_elsewhere("x").await;
    user.typed(&folder, "pull").await.done();
    assert_eq!(user.read_cached(), ["y", "z"]);
    user.run(&["erase", "lake", "y", "--reason", "Asked", "--yes"]).await;
    assert_eq!(user.read_cached(), ["z"]);
    user.erase_elsewhere("z").await;
    let reset = user.typed(&folder, "reset z --from side").await;
    assert!(reset.exit == Exit::Partial && reset.stderr.contains("was erased"), "{reset:?}");
    assert_eq!(user.switch("side", &folder).await, (0, 0));
    assert_eq!(files(&folder), pairs("a=a"));
    assert!(user.list_cached().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_that_the_user_may_not_read_comes_neither_from_the_cache_nor_by_another_name() {
    let mut user = User::with(&[("a", "1")]).await;
    let (folder, policy) = (user.cloned("folder").await, user.files.path().join("policy.json"));
    user.branch_off(&[("hr/cached", "2")]).await;
    user.switch("side", &folder).await;
    user.switch("main", &folder).await;
    user.run_on_main("cp", "a", "hr/copy").await;
    commit(&user.client, "main").await.unwrap();
    let resource = "arn:lakefs:fs:::repository/lake/object/hr/*";
    let statement = serde_json::json!({"effect": "deny", "action": ["fs:ReadObject"], "resource": resource});
    fs::write(&policy, serde_json::json!({"statement": [statement]}).to_string()).unwrap();
    user.run(&["user", "create", "ada", "--role", "reader", "--repo", "lake"]).await.done();
    user.run(&["policy", "create", "no-hr", policy.to_str().unwrap()]).await.done();
    user.run(&["policy", "attach", "no-hr", "--user", "ada"]).await.done();
    let key = user.run(&["user", "key", "create", "ada", "-o", "json"]).await.json().remove(0);
    user.set_variable("BRAID_ACCESS_KEY_ID", key["access_key_id"].as_str().unwrap());
    user.set_variable("BRAID_SECRET_ACCESS_KEY", key["secret_access_key"].as_str().unwrap());
    for line in ["pull", "checkout side"] {
        let refused = user.typed(&folder, line).await;
        assert!(refused.exit != Exit::Done && refused.stderr.contains("hr/"), "{refused:?}");
        assert_eq!(files(&folder), pairs("a=1"));
    }
}

mod long {
    use super::*;

    /// For so many files, the URLs come from a listing, which has erased objects too.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_erased_object_among_many_does_not_come_from_the_cache() {
        let user = User::with(&[("a", "a")]).await;
        let folder = user.cloned("folder").await;
        let names: Vec<String> = (0..=200).map(|number| number.to_string()).collect();
        let objects: Vec<(&str, &str)> = names.iter().map(|name| (name.as_str(), name.as_str())).collect();
        user.branch_off(&objects).await;
        user.switch("side", &folder).await;
        user.switch("main", &folder).await;
        user.erase_elsewhere("7").await;
        let reset = user.typed(&folder, "reset . --from side").await;
        assert!(reset.stdout.ends_with("downloaded 0 files (0 B), reused 200, failed 1\n"), "{reset:?}");
        assert!(!folder.join("7").exists() && user.list_cached().is_empty());
    }
}
