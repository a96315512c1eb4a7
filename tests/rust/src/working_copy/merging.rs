//! Pulls that merge the rows of a file.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::task::Poll;

use braid_cli::Exit;
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tokio::task::block_in_place;

use super::{Ended, User, files};
use crate::lake::{commit, history, listing, read, write};

const FILE: &str = "labels.csv";
const KEY: [&str; 2] = ["--key", "labels.csv=id"];

/// Returns a file in which each letter is the label of a row. A row with `-` is missing.
fn table(labels: &str) -> String {
    let rows = labels.chars().zip(1..).filter(|(label, _)| *label != '-');
    rows.fold("id,label\n".to_owned(), |text, (label, id)| format!("{text}{id},{label}\n"))
}

/// A working copy whose file began with the labels `aaa`.
struct Labelling {
    user: User,
    folder: PathBuf,
}

impl Labelling {
    async fn new(mine: &str) -> Self {
        let user = User::with(&[(FILE, &table("aaa"))]).await;
        let folder = user.cloned("folder").await;
        fs::write(folder.join(FILE), table(mine)).unwrap();
        Self { user, folder }
    }

    async fn diverged(mine: &str, theirs: &str) -> Self {
        let work = Self::new(mine).await;
        work.publish(theirs).await;
        work
    }

    async fn publish(&self, labels: &str) {
        self.user.publish(&[(FILE, &table(labels))]).await;
    }

    async fn run(&self, command: &str, options: &[&str]) -> Ended {
        self.user.run(&[&[command, self.folder.to_str().unwrap()], options].concat()).await
    }

    async fn run_with_key(&self, command: &str, options: &[&str]) -> Ended {
        self.run(command, &[&KEY[..], options].concat()).await
    }

    /// Runs a command, which pauses for `act` when the text of `watched` first has `mark`.
    async fn run_disturbed(
        &self,
        words: &[&str],
        (watched, mark): (PathBuf, &'static str),
        act: impl FnOnce() + Send + 'static,
    ) -> Ended {
        let mut act = Some(act);
        let never = std::future::poll_fn(move |_| {
            if let Some(act) = act.take_if(|_| fs::read_to_string(&watched).unwrap().contains(mark)) {
                act();
            }
            Poll::Pending
        });
        self.user.run_unless(&[words, &[self.folder.to_str().unwrap()]].concat(), never).await
    }

    /// Runs `act` after a pull has merged the rows, while it downloads another file.
    async fn pull_disturbed(&self, act: impl FnOnce() + Send + 'static) -> Ended {
        self.user.publish(&[("other", "1")]).await;
        let begun = (self.folder.join(".lakefs_ref.yaml"), "active_operation: pull");
        self.run_disturbed(&["pull", KEY[0], KEY[1]], begun, act).await
    }

    fn index(&self) -> PathBuf {
        let indexes = self.user.files.path().join("cache/braid/working-copies");
        fs::read_dir(indexes).unwrap().next().unwrap().unwrap().path()
    }

    #[track_caller]
    fn expect(&self, labels: &str) {
        assert_eq!(fs::read_to_string(self.folder.join(FILE)).unwrap(), table(labels));
    }

    async fn expect_on_branch(&self, labels: &str) {
        assert_eq!(read(&self.user.client, "main", FILE).await, table(labels));
    }

    /// Checks that no preference gives up a side of a file whose rows cannot be merged.
    async fn expect_refusal(&self, reason: &str) {
        let before = files(&self.folder);
        for options in [&[][..], &["--keep"], &["--force"]] {
            let ended = self.run_with_key("pull", options).await;
            ended.refused("--take ours:FILE");
            assert!(ended.stdout.contains(reason), "{ended:?}");
        }
        self.run_with_key("commit", &["-m", "mine"]).await.refused("nothing was done");
        assert_eq!(files(&self.folder), before);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn merged_rows_are_previewed_and_stay_a_local_change() {
    let work = Labelling::diverged("baa", "ac-").await;
    fs::set_permissions(work.folder.join(FILE), fs::Permissions::from_mode(0o600)).unwrap();
    let unasked = work.run("pull", &[]).await;
    unasked.refused("nothing was done");
    assert!(unasked.stdout.starts_with("! labels.csv\n") && unasked.stdout.contains("--key"), "{unasked:?}");

    let shown = work.user.status(&work.folder, &["--remote", KEY[0], KEY[1]]).await;
    assert_eq!(shown, ["~ labels.csv  (here and on the branch: the rows combine)"]);
    assert!(
        work.run_with_key("pull", &["--dry-run"]).await.done().contains("would merge: labels.csv (17 B)")
    );
    let planned =
        work.run_with_key("commit", &["-m", "mine", "--dry-run"]).await.said("would combine the rows");
    assert!(planned.contains("would upload: labels.csv (17 B)"), "{planned}");
    work.expect("baa");

    work.run_with_key("pull", &[]).await.said("combined the rows of both sides in 'labels.csv'");
    assert_eq!(files(&work.folder), [(FILE.to_owned(), table("bc-"))]);
    assert_eq!(fs::metadata(work.folder.join(FILE)).unwrap().mode() & 0o777, 0o600);
    assert_eq!(work.user.status(&work.folder, &["--remote"]).await, ["~ labels.csv"]);
    work.publish("ad-").await;
    work.run_with_key("commit", &["-m", "mine"]).await.done();
    work.expect_on_branch("bd-").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_that_the_branch_has_already_leave_nothing_to_commit() {
    let work = Labelling::diverged("baa", "bca").await;
    work.run_with_key("commit", &["-m", "mine", "--dry-run"]).await.refused("nothing to commit");
    work.run_with_key("commit", &["-m", "mine"]).await.refused("nothing to commit");
    work.expect("bca");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_in_a_delta_log_is_not_merged_by_rows() {
    let path = "t/_delta_log/labels.csv";
    let user = User::with(&[(path, &table("aaa"))]).await;
    let folder = user.cloned("folder").await;
    fs::write(folder.join(path), table("baa")).unwrap();
    user.publish(&[(path, &table("aca"))]).await;
    let (work, key) = (Labelling { user, folder }, format!("{path}=id"));
    work.run("pull", &["--key", key.as_str()]).await.refused("nothing was done");
    work.run("pull", &["--key", key.as_str(), "--force"]).await.done();
    assert_eq!(fs::read_to_string(work.folder.join(path)).unwrap(), table("aca"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conflicts_change_nothing_until_each_is_decided() {
    let work = Labelling::new("bbb").await;
    work.user.publish(&[(FILE, &table("cca")), ("other", "1")]).await;
    let before = files(&work.folder);
    let listed = work.run_with_key("status", &["--remote", "-o", "json"]).await.json();
    let conflict = &listed[0]["rows"]["conflicts"][0];
    let fields = ["key", "column", "base", "destination", "source"].map(|name| conflict[name].clone());
    assert_eq!(fields, [json!(["1"]), json!("label"), json!("a"), json!("b"), json!("c")]);

    let first = ["--take-row", conflict["take_row"]["source"].as_str().unwrap()];
    let half = work.run_with_key("pull", &first).await;
    half.refused("`ours` is your file");
    assert!(half.stdout.contains("#row=2#column=label") && !half.stdout.contains("#row=1"), "{half:?}");
    for mistyped in ["ours:labels.csv#row=3", "ours:other.csv"] {
        let ended = work.run_with_key("pull", &["--force", "--take-row", mistyped]).await;
        ended.refused("matches no conflict of rows");
    }
    assert_eq!(files(&work.folder), before);

    work.run_with_key("pull", &[first[0], first[1], "--take-row", "ours:labels.csv"]).await.done();
    work.expect("cbb");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preference_decides_only_the_conflicting_cells_and_take_the_whole_file() {
    let work = Labelling::new("aaa").await;
    for (options, expected) in [
        (&["--keep"][..], "bbc"),
        (&["--force"][..], "cbc"),
        (&["--force", "--take", "ours:labels.csv"][..], "bba"),
        (&["--keep", "--take", "theirs:*.csv"][..], "cac"),
    ] {
        work.publish("cac").await;
        fs::write(work.folder.join(FILE), table("bba")).unwrap();
        work.run_with_key("pull", options).await.done();
        work.expect(expected);
        work.publish("aaa").await;
        work.run("pull", &["--force"]).await.done();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preference_takes_no_file_of_rows_that_the_keys_miss() {
    let work = Labelling::new("baa").await;
    fs::write(work.folder.join("other"), "mine").unwrap();
    work.user.publish(&[(FILE, &table("aca")), ("other", "theirs")]).await;
    let before = files(&work.folder);
    for preference in ["--force", "--keep"] {
        let ended = work.run("pull", &["--key", "Labels.csv=id", preference]).await;
        ended.refused("neither --keep nor --force");
        assert!(ended.stdout.starts_with("! labels.csv\n  no key matches this file"), "{ended:?}");
        assert_eq!(files(&work.folder), before);
    }
    work.run("pull", &["--key", "Labels.csv=id", "--force", "--take", "ours:labels.csv"]).await.done();
    assert_eq!(
        files(&work.folder),
        [(FILE.to_owned(), table("baa")), ("other".to_owned(), "theirs".to_owned())]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn force_does_not_delete_a_taken_file_that_is_in_the_way_of_a_folder() {
    let work = Labelling::new("baa").await;
    work.user.delete(FILE).await;
    work.user.publish(&[("labels.csv/part-0", "1")]).await;
    work.run("pull", &["--force", "--take", "ours:labels.csv"]).await.refused("--take cannot be followed");
    work.expect("baa");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keep_does_not_count_a_taken_file_as_deleted_because_a_folder_is_in_its_way() {
    let work = Labelling::diverged("baa", "aca").await;
    fs::remove_file(work.folder.join(FILE)).unwrap();
    work.user.folder("folder", "labels.csv/part-0=1");
    work.run("pull", &["--keep", "--take", "theirs:labels.csv"]).await.refused("--take cannot be followed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn typed_patterns_start_at_the_folder_and_those_of_the_repository_at_the_top() {
    let object = "data/sets/labels.csv";
    let user = User::with(&[(object, &table("aaaa"))]).await;
    let folder = user.files.path().join("folder");
    user.run(&["clone", "braid://lake/main/data/", folder.to_str().unwrap()]).await.done();
    let inner = folder.join("sets");
    fs::write(inner.join(FILE), table("baaa")).unwrap();
    user.publish(&[(object, &table("acaa"))]).await;
    user.typed(&folder, "pull --key labels.csv=id").await.refused("nothing was done");
    user.typed(&inner, "pull --key labels.csv=id").await.done();

    user.run(&["repo", "options", "lake", "--key", "data/sets/*.csv=id"]).await.done();
    user.publish(&[(object, &table("acca"))]).await;
    assert!(user.typed(&inner, "pull").await.stdout.contains("--tables combine"));
    user.typed(&inner, "pull --tables combine").await.done();

    user.run(&["repo", "options", "lake", "--tables", "combine"]).await.done();
    user.publish(&[(object, &table("accc"))]).await;
    user.typed(&inner, "pull --tables refuse").await.refused("nothing was done");
    user.typed(&inner, "checkout main").await.refused("nothing was done");
    user.commit(&folder).await.done();
    assert_eq!(read(&user.client, "main", object).await, table("bccc"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn options_that_would_have_no_effect_are_refused() {
    let work = Labelling::diverged("baa", "aca").await;
    for ended in [
        work.run_with_key("pull", &["--tables", "refuse"]).await,
        work.run_with_key("status", &[]).await,
        work.run("pull", &["--key", "../labels.csv=id"]).await,
        work.user.run(&["commit", "braid://lake/main", "-m", "mine", KEY[0], KEY[1]]).await,
    ] {
        assert!(ended.exit == Exit::Usage && ended.stderr.contains("--key"), "{ended:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_both_added_is_merged_and_an_ignored_one_is_not() {
    let user = User::with(&[(".braidignore", "private.jsonl")]).await;
    let folder = user.cloned("folder").await;
    let pull = ["pull", folder.to_str().unwrap(), "--key", "*.jsonl=id"];
    let (mine, theirs) = ("{\"id\":1}\n", "{\"id\":2}\n");
    for name in ["new.jsonl", "private.jsonl"] {
        fs::write(folder.join(name), mine).unwrap();
    }
    user.publish(&[("new.jsonl", theirs), ("private.jsonl", theirs)]).await;
    user.run(&pull).await.refused("is ignored or held back");
    fs::remove_file(folder.join("private.jsonl")).unwrap();
    user.run(&pull).await.done();
    let merged = fs::read_to_string(folder.join("new.jsonl")).unwrap();
    assert!([[mine, theirs].concat(), [theirs, mine].concat()].contains(&merged), "{merged}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_row_keeps_both_sides() {
    let work = Labelling::diverged("baa", "aca").await;
    fs::write(work.folder.join(FILE), table("baa") + "4,too,many\n").unwrap();
    work.expect_refusal("this file cannot be merged by rows: in the destination").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_base_keeps_both_sides_also_without_the_index() {
    let work = Labelling::diverged("baa", "ac-").await;
    work.user.run(&["gc", "rules", "lake", "--days", "7", "--branch", "main=0"]).await.done();
    work.user.run(&["gc", "run", "lake", "--quarantine", "0", "--yes"]).await.done();
    work.expect_refusal("the version that your file came from cannot be read").await;
    fs::remove_file(work.index()).unwrap();
    work.expect_refusal("the version that your file came from cannot be read").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_base_is_found_in_a_later_commit_if_that_of_the_folder_has_expired() {
    let work = Labelling::new("baa").await;
    work.user.publish(&[("other", "1")]).await;
    work.user.run(&["gc", "rules", "lake", "--days", "7", "--branch", "main=0"]).await.done();
    work.user.run(&["gc", "run", "lake", "--quarantine", "0", "--yes"]).await.done();
    work.publish("aca").await;
    work.run_with_key("pull", &[]).await.done();
    work.expect("bca");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_is_edited_or_deleted_during_the_pull_stays_so_and_keeps_its_base() {
    for edited in [Some("bab"), None] {
        let work = Labelling::diverged("baa", "aca").await;
        let file = work.folder.join(FILE);
        let edit = move || match edited {
            Some(labels) => fs::write(file, table(labels)).unwrap(),
            None => fs::remove_file(file).unwrap(),
        };
        let ended = work.pull_disturbed(edit).await;
        assert!(ended.exit == Exit::Partial && ended.stderr.contains("changed in the meantime"), "{ended:?}");
        assert_eq!(fs::read_to_string(work.folder.join(FILE)).ok(), edited.map(table));
        work.user.commit(&work.folder).await.refused("nothing was done");
        if edited.is_some() {
            work.run_with_key("commit", &["-m", "mine"]).await.done();
            work.expect_on_branch("bcb").await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_file_is_replaced_before_the_index_has_noted_it() {
    let work = Labelling::diverged("baa", "aca").await;
    let indexes = work.index().parent().unwrap().to_owned();
    let blocked = indexes.clone();
    let block = move || fs::remove_dir_all(&blocked).and_then(|()| fs::write(&blocked, "")).unwrap();
    work.pull_disturbed(block).await.refused("cannot save the folder's index");
    assert_eq!(files(&work.folder), [(FILE.to_owned(), table("baa")), ("other".to_owned(), "1".to_owned())]);
    fs::remove_file(indexes).unwrap();
    work.run_with_key("pull", &[]).await.done();
    work.expect("bca");
}

fn stamp(file: &Path) -> Value {
    let found = fs::metadata(file).unwrap();
    let nanoseconds = |seconds: i64, rest: i64| seconds * 1_000_000_000 + rest;
    let (modified, touched) =
        (nanoseconds(found.mtime(), found.mtime_nsec()), nanoseconds(found.ctime(), found.ctime_nsec()));
    json!([found.len(), modified, touched, found.ino()])
}

/// Returns a working copy as a pull leaves it that is killed before its rename, and the merged file. The branch has then taken back one
/// of its two changes, which a wrong base would bring back or undo.
async fn kill_before_the_rename() -> (Labelling, PathBuf) {
    let work = Labelling::diverged("baa", "acc").await;
    let (merged, index) = (work.folder.join(".braid-0123456789abcdef.part"), work.index());
    fs::write(&merged, table("bcc")).unwrap();
    let text = fs::read_to_string(&index).unwrap();
    let (header, rows) = text.split_once('\n').unwrap();
    let mut header: Value = header.parse().unwrap();
    let entry = listing(&work.user.client, "main").await.remove(FILE).unwrap();
    let (before, after) = (stamp(&work.folder.join(FILE)), stamp(&merged));
    header["toward"] = history(&work.user.client, "main").await[0].to_hex().into();
    header["replacing"] =
        json!({"labels.csv": {"object": [entry.size, entry.checksum, 0], "before": before, "after": after}});
    fs::write(index, format!("{header}\n{rows}")).unwrap();
    work.publish("aac").await;
    (work, merged)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_pull_leaves_each_file_with_its_own_base() {
    for is_renamed in [false, true] {
        let (work, merged) = kill_before_the_rename().await;
        if is_renamed {
            fs::rename(merged, work.folder.join(FILE)).unwrap();
        }
        work.run_with_key("pull", &[]).await.done();
        assert_eq!(files(&work.folder), [(FILE.to_owned(), table("bac"))], "renamed: {is_renamed}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_was_edited_after_a_kill_has_no_base() {
    let (work, merged) = kill_before_the_rename().await;
    fs::remove_file(merged).unwrap();
    fs::write(work.folder.join(FILE), table("baab")).unwrap();
    work.expect_refusal("the version that your file came from is not known").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rows_that_the_server_merges_into_a_commit_come_to_the_folder() {
    let work = Labelling::new("baa").await;
    work.user.run(&["repo", "options", "lake", "--tables", "combine", KEY[0], KEY[1]]).await.done();
    let client = work.user.client.clone();
    let overtake = Box::pin(async move {
        write(&client, "main", FILE, &table("aca")).await;
        commit(&client, "main").await.unwrap();
    });
    let uploading = (work.index(), "\"upload\":\"working-copy-");
    let act = move || block_in_place(|| Handle::current().block_on(overtake));
    work.run_disturbed(&["commit", "-m", "mine"], uploading, act).await.done();
    work.expect_on_branch("bca").await;
    work.expect("bca");
    assert_eq!(work.user.status(&work.folder, &["--remote"]).await, [""; 0]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_erased_base_keeps_both_sides() {
        let work = Labelling::new("baa").await;
        work.user.run(&["erase", "lake", FILE, "--reason", "asked", "--yes"]).await.done();
        work.publish("aca").await;
        work.expect_refusal("erased").await;
    }
}
