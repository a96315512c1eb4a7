//! Random work in a working copy, checked against maps.
//!
//! All files have one size and all objects one time, so only their data tells them apart. A command is
//! interrupted at a random wake-up of its task. For a kill, its index is then put back as it was at that moment,
//! and a temporary file is left. The file cache gets small bounds and damage, and objects get the texts that it has.

mod expected;
mod partial;
mod rows;
mod switching;

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Poll;

use braid_cli::Exit;
use braid_client::{Body, UploadOptions};
use braid_test_inputs::number;
use braid_types::{Code, Random, SeededRandom};
use parking_lot::Mutex;

use super::{Ended, User, files, run};
use crate::lake::{branch, commit, history, lake, listing, path, read, reference};
use expected::{Files, Side, changes, clashes, updated};
use partial::Unselected;
use rows::TABLE;

const STEPS: usize = 60;
const PATHS: [&str; 10] = ["a", "a/x", "b", "c", "d", "d/a", "d/e/f", "d/y.log", "x.log", "x.log/z"];
const IGNORE_FILE: &str = ".braidignore";
const LEFTOVER: &str = ".braid-0123456789abcdef.part";

struct World {
    user: User,
    folder: PathBuf,
    random: Box<dyn Random>,
    /// The version that each file came from.
    base: Files,
    /// The committed state of the branch, as far as it is selected.
    head: Files,
    unselected: Unselected,
    written: usize,
    /// What was done, to show with a failure.
    log: Vec<String>,
    counts: BTreeMap<&'static str, usize>,
}

/// The end of `braid status`.
struct Summary {
    commit: String,
    is_unfinished: bool,
}

impl World {
    async fn new(seed: u64) -> Self {
        let user = User::with(&[(IGNORE_FILE, "*.log")]).await;
        user.run(&["gc", "rules", "lake", "--days", "7", "--branch", "main=0"]).await.done();
        let (folder, random) = (user.cloned("folder").await, Box::new(SeededRandom::new(seed)));
        let head = Files::from([(IGNORE_FILE.to_owned(), "*.log".to_owned())]);
        let log = vec![format!("FIRST_SEED={seed} SEEDS=1")];
        Self {
            user,
            folder,
            random,
            base: head.clone(),
            head,
            unselected: Unselected::default(),
            written: 0,
            log,
            counts: BTreeMap::new(),
        }
    }

    fn below(&self, limit: usize) -> usize {
        usize::from(u16::from_le_bytes(self.random.bytes())) % limit
    }

    fn any_path(&self) -> String {
        let paths: Vec<&str> = PATHS.into_iter().filter(|path| !self.unselected.contains(path)).collect();
        paths[self.below(paths.len())].to_owned()
    }

    fn one_of<V>(&self, files: &BTreeMap<String, V>) -> Option<String> {
        let paths: Vec<&String> = files.keys().filter(|path| *path != IGNORE_FILE).collect();
        paths.get(self.below(paths.len().max(1))).map(|path| (*path).clone())
    }

    fn new_text(&mut self) -> String {
        self.written += 1;
        format!("{:05}", self.written)
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    fn files(&self) -> Files {
        files(&self.folder).into_iter().filter(|(path, _)| path != LEFTOVER).collect()
    }

    async fn step(&mut self) {
        match self.below(22) {
            0..6 => self.edit(),
            6..10 => self.commit_elsewhere().await,
            10..14 => {
                let side =
                    [Side::Neither, Side::Neither, Side::Mine, Side::Theirs, Side::AllTheirs][self.below(5)];
                self.pull(side, self.below(2) == 0).await;
            }
            14..17 => self.commit().await,
            17 => self.reset().await,
            18 => {
                self.log.push("collect".to_owned());
                self.user.run(&["gc", "run", "lake", "--quarantine", "0", "--yes"]).await.done();
            }
            19 => self.lose_index().await,
            20 => self.damage_cache(),
            _ => {
                self.bound_cache();
            }
        }
        if self.below(3) == 0 {
            self.check_status().await;
        }
    }

    /// Removes whatever is in the way of a file at `path`, and returns its place.
    fn make_room(&self, path: &str) -> PathBuf {
        for file in self.files().into_keys().filter(|file| clashes(file, path)) {
            fs::remove_file(self.folder.join(file)).unwrap();
        }
        let place = self.folder.join(path);
        let _ = fs::remove_dir_all(&place);
        fs::create_dir_all(place.parent().unwrap()).unwrap();
        place
    }

    fn edit(&mut self) {
        let (mut now, new, text) = (self.files(), self.any_path(), self.new_text());
        now.remove(TABLE);
        let (aside, folder) = (self.user.files.path().join("aside"), self.folder.clone());
        let (kind, one, other) = (self.below(8), self.one_of(&now), self.one_of(&now));
        self.log.push(format!("edit {kind}: {one:?} {other:?} {new} {text}"));
        match (kind, one, other) {
            (0, Some(old), _) => fs::remove_file(folder.join(old)).unwrap(),
            (1, Some(old), _) => {
                fs::rename(folder.join(old), &aside).unwrap();
                fs::rename(&aside, self.make_room(&new)).unwrap();
            }
            (2, Some(one), Some(other)) if one != other => {
                fs::rename(folder.join(&one), &aside).unwrap();
                fs::rename(folder.join(&other), folder.join(one)).unwrap();
                fs::rename(&aside, folder.join(other)).unwrap();
            }
            (3, Some(old), _) => super::edit_keeping_time(&folder.join(old), &text),
            // It fails where a file is in the way.
            (4, ..) => drop(fs::create_dir_all(folder.join(new).join("empty"))),
            (5, ..) => fs::write(self.make_room(&new), self.head.get(&new).unwrap_or(&text)).unwrap(),
            _ => fs::write(self.make_room(&new), text).unwrap(),
        }
    }

    async fn commit_elsewhere(&mut self) {
        let (client, main) = (self.user.client.clone(), branch("main"));
        for _ in 0..=self.below(4) {
            let cached = self.pick_cached_text().filter(|_| self.below(2) == 0);
            let (at, text, deletes) =
                (self.any_path(), cached.unwrap_or(self.new_text()), self.below(4) == 0);
            self.log.push(format!("elsewhere: {at} {}", if deletes { "deleted" } else { &text }));
            for gone in self.head.clone().into_keys().filter(|file| *file == at || clashes(file, &at)) {
                client.delete_object(&lake(), &main, &path(&gone)).await.unwrap();
                self.head.remove(&gone);
            }
            if !deletes {
                let metadata = [("::lakefs::client-mtime".to_owned(), "1000000000".to_owned())].into();
                let options = UploadOptions { metadata, ..UploadOptions::default() };
                let body = Body::from(bytes::Bytes::from(text.clone()));
                client.upload(&lake(), &main, &path(&at), &body, &options).await.unwrap();
                self.head.insert(at, text);
            }
        }
        if let Err(error) = commit(&client, "main").await {
            assert_eq!(error.code(), Code::NothingToCommit, "{error}");
        }
    }

    /// Runs a command in a runtime of its own, so that nothing of it goes on after its end.
    async fn run(&mut self, words: &[&str], may_stop: bool) -> Ended {
        let wakes = may_stop.then(|| self.below(40));
        let is_kill = self.below(2) == 0;
        self.log.push(format!("{words:?}, stopped after {wakes:?}, kill: {is_kill}"));
        let (indexes, at_stop) = (self.indexes(), Arc::new(Mutex::new(Vec::new())));
        let (mut left, saved) = (wakes.unwrap_or(usize::MAX), Arc::clone(&at_stop));
        let interrupted = std::future::poll_fn(move |_| {
            if left > 0 {
                left -= 1;
                return Poll::Pending;
            }
            let files = fs::read_dir(&indexes).into_iter().flatten().map(|entry| entry.unwrap().path());
            *saved.lock() = files.map(|file| (fs::read(&file).unwrap(), file)).collect();
            Poll::Ready(())
        });
        let environment = self.user.environment.clone();
        let words: Vec<String> = words.iter().map(ToString::to_string).collect();
        let command = move || {
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(Box::pin(run(&environment, &words, interrupted)))
        };
        let ended = tokio::task::spawn_blocking(command).await.unwrap();
        self.log.push(format!("  {ended:?}"));
        if ended.exit == Exit::Interrupted && is_kill {
            at_stop.lock().iter().for_each(|(data, file)| fs::write(file, data).unwrap());
            fs::write(self.folder.join(LEFTOVER), "half").unwrap();
        }
        ended
    }

    fn indexes(&self) -> PathBuf {
        self.user.files.path().join("cache/braid/working-copies")
    }

    fn at(&self, path: &str) -> String {
        self.folder.join(path).to_str().unwrap().to_owned()
    }

    async fn summary(&self) -> (BTreeMap<String, String>, Summary) {
        let mut lines = self.user.run(&["status", "-o", "json", &self.at("")]).await.json();
        let summary = lines.pop().unwrap()["summary"].take();
        let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
        let shown = lines.iter().map(|line| (text(&line["path"]), text(&line["change"]))).collect();
        (
            shown,
            Summary { commit: text(&summary["commit_id"]), is_unfinished: !summary["unfinished"].is_null() },
        )
    }

    /// Checks that `braid status` shows exactly the local changes.
    async fn check_status(&self) -> Summary {
        let (shown, summary) = self.summary().await;
        assert_eq!(shown, changes(&self.base, &self.files()));
        summary
    }

    async fn has_expired(&self, commit: &str) -> bool {
        let found = self.user.client.stat_object(&lake(), &reference(commit), &path(IGNORE_FILE)).await;
        found.is_err_and(|error| error.code() == Code::DataNotFound)
    }

    async fn pull(&mut self, side: Side, may_stop: bool) {
        let (before, at) = (self.files(), self.at(""));
        let expected = self.expect_update(&before, side).await;
        let link = fs::read_to_string(self.folder.join(".lakefs_ref.yaml")).unwrap();
        let at_head = link.lines().find_map(|line| line.strip_prefix("at_head: ")).unwrap();
        if self.has_expired(at_head.trim_matches('"')).await {
            self.count("pulls from an expired commit");
        }
        let mut words = match side {
            Side::Neither => vec!["pull", &at],
            Side::Mine => vec!["pull", &at, "--keep"],
            Side::Theirs => vec!["pull", &at, "--force"],
            Side::AllTheirs => vec!["checkout", "main", &at, "--force"],
        };
        if matches!(side, Side::Mine | Side::Theirs) && self.lacks_base(&before).await {
            words.extend(["--tables", "refuse"]);
        }
        let ended = self.run(&[&words[..], &["--parallel", "1"]].concat(), may_stop).await;
        match (ended.exit, expected) {
            (Exit::Interrupted, expected) => self.check_stopped(&before, expected.as_ref()).await,
            (_, None) => {
                ended.refused("nothing was done");
                assert_eq!(self.files(), before);
                self.count("conflicts");
            }
            (_, Some(expected)) => {
                ended.done();
                assert_eq!(self.files(), expected);
                assert!(!self.folder.join(LEFTOVER).exists());
                self.base = self.head.clone();
                self.count("pulls");
            }
        }
    }

    /// Checks that an update which was stopped left each file as it was, or as it was going to be.
    async fn check_stopped(&mut self, before: &Files, expected: Option<&Files>) {
        let (after, expected) = (self.files(), expected.unwrap_or(before));
        for path in PATHS.into_iter().chain([TABLE]).filter(|path| after.get(*path) != before.get(*path)) {
            assert_eq!(after.get(path), expected.get(path), "{path}");
            self.base.remove(path);
            self.base.extend(self.head.get(path).map(|text| (path.to_owned(), text.clone())));
        }
        let (_, summary) = self.summary().await;
        if !summary.is_unfinished && summary.commit == history(&self.user.client, "main").await[0].to_hex() {
            self.base = self.head.clone();
        }
        self.count(if summary.is_unfinished { "stops between two commits" } else { "other stops" });
        self.check_status().await;
    }

    async fn commit(&mut self) {
        let (before, mine) = (self.files(), changes(&self.base, &self.files()));
        let only = self.one_of(&mine).filter(|_| self.below(2) == 0);
        let pulled = self.expect_update(&before, Side::Neither).await;
        let head = pulled.as_ref().map(|pulled| expected::committed(&self.head, pulled, only.as_deref()));
        let at = self.at("");
        let words = [&["commit", &at, "-m", "mine", "--parallel", "1", "--"][..], only.as_deref().as_slice()]
            .concat();
        let ended = self.run(&words, self.below(3) == 0).await;
        if ended.exit == Exit::Interrupted {
            self.end_requests().await;
        }
        let on_branch = self.on_branch().await;
        let is_committed = on_branch != self.head;
        assert!(!is_committed || head.as_ref() == Some(&on_branch), "{on_branch:?} is not {head:?}");
        match (ended.exit, pulled) {
            (Exit::Interrupted, pulled) if !is_committed => {
                self.check_stopped(&before, pulled.as_ref()).await;
            }
            (Exit::Refused, _) if ended.stderr.contains("the last checkout was interrupted") => {
                assert!(!is_committed && self.files() == before && self.check_status().await.is_unfinished);
            }
            (_, None) => {
                ended.refused("nothing was done");
                assert_eq!(self.files(), before);
            }
            (exit, Some(pulled)) => {
                assert_eq!(head.as_ref(), Some(&on_branch));
                match exit {
                    Exit::Interrupted => drop(self.user.run(&["pull", &at]).await.done()),
                    _ if is_committed => drop(ended.done()),
                    _ => ended.refused("nothing to commit"),
                }
                assert_eq!(self.files(), pulled);
                (self.base, self.head) = (on_branch.clone(), on_branch);
                self.count(if is_committed { "commits" } else { "pulls" });
            }
        }
    }

    /// Makes sure that the request of a stopped commit has either been carried out or never will be.
    async fn end_requests(&self) {
        for name in self.user.branches().await.into_iter().filter(|name| name != "main") {
            if let Err(error) = self.user.client.delete_branch(&lake(), &branch(&name)).await {
                assert_eq!(error.code(), Code::BranchNotFound, "{error}");
            }
        }
    }

    async fn on_branch(&self) -> Files {
        let mut files = Files::new();
        for path in listing(&self.user.client, "main@").await.into_keys() {
            files.insert(path.clone(), read(&self.user.client, "main@", &path).await);
        }
        self.unselected.check_and_remove(files)
    }

    async fn reset(&mut self) {
        let Some(path) = self.one_of(&self.base) else { return };
        let (mut expected, summary) = (self.files(), self.check_status().await);
        let ended = self.run(&["reset", &self.at(&path)], false).await;
        if summary.is_unfinished {
            ended.refused("`braid pull`");
        } else if expected.keys().any(|file| clashes(file, &path)) {
            ended.refused("in the way");
        } else if expected.get(&path) != self.base.get(&path) && self.has_expired(&summary.commit).await {
            ended.refused("`braid pull --keep`");
        } else {
            ended.done();
            expected.insert(path.clone(), self.base[&path].clone());
            self.count("resets");
        }
        assert_eq!(self.files(), expected);
    }

    async fn lose_index(&mut self) {
        let (summary, now) = (self.check_status().await, self.files());
        if summary.is_unfinished {
            return;
        }
        self.log.push("the index is lost".to_owned());
        fs::remove_dir_all(self.indexes()).unwrap();
        if self.has_expired(&summary.commit).await {
            self.base.clear();
        } else if !self.unselected.is_empty() {
            self.base.retain(|path, _| now.contains_key(path));
        } else if !self.base.keys().any(|path| path != IGNORE_FILE && now.contains_key(path)) {
            self.base.retain(|path, _| path == IGNORE_FILE);
        }
        self.check_status().await;
        self.count("lost indexes");
    }
}

impl Drop for World {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}\nbase: {:?}\nhead: {:?}", self.log.join("\n"), self.base, self.head);
        }
    }
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_change_is_missed_or_overwritten_and_one_command_leads_to_the_head() {
    let (first, seeds, mut counts) = (
        number::<u64>("FIRST_SEED", 0),
        number("SEEDS", braid_test_inputs::short_or_full(1, 3)),
        BTreeMap::<_, usize>::new(),
    );
    for seed in first..first + seeds {
        let mut world = World::new(seed).await;
        for _ in 0..STEPS {
            Box::pin(world.step()).await;
        }
        let mut sides = vec![Side::Mine, Side::Theirs, Side::AllTheirs];
        // An ignored file in the way cannot be kept.
        sides.retain(|side| updated(&world.base, &world.files(), &world.head, *side).is_some());
        let side = sides[world.below(sides.len())];
        world.pull(side, false).await;
        let summary = world.check_status().await;
        assert!(
            !summary.is_unfinished && summary.commit == history(&world.user.client, "main").await[0].to_hex()
        );
        world.counts.iter().for_each(|(what, count)| *counts.entry(*what).or_default() += count);
    }
    println!("{seeds} seeds of {STEPS} steps: {counts:?}");
}

mod long {
    braid_test_inputs::full_runs!(no_change_is_missed_or_overwritten_and_one_command_leads_to_the_head);
}
