//! Random switches between branches that rename, copy and swap their objects, with a file cache that is bounded, damaged and erased.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use braid_cli::Exit;
use braid_client::CopyObject;
use braid_test_inputs::{number, short_or_full};

use super::World;
use super::expected::Files;
use crate::lake::{branch, commit, create_branch, lake, path, reference, write};
use crate::working_copy::caching::{CACHE_SIZE, count_written};

const STEPS: usize = 40;
const BRANCHES: [&str; 3] = ["main", "one", "two"];
const PATHS: [&str; 5] = ["a", "b", "c", "d/e", "d/f"];

/// The least that a cached file counts for.
const FILE_BYTES: usize = 16 << 10;

/// A number of files that no seed reaches.
const UNBOUNDED: usize = 1_000;

impl World {
    /// Edits, cuts or deletes a cached file.
    pub(super) fn damage_cache(&mut self) {
        let cached = self.user.list_cached();
        let Some((text, file)) = cached.get(self.below(cached.len().max(1))) else { return };
        self.log.push(format!("the cached {text} is damaged"));
        match self.below(3) {
            0 => fs::write(file, "wrong").unwrap(),
            1 => fs::write(file, "").unwrap(),
            _ => fs::remove_file(file).unwrap(),
        }
        self.count("damaged cached files");
    }

    /// Sets the size of the cache. Returns the number of files that fit.
    pub(super) fn bound_cache(&mut self) -> usize {
        let files = [0, 1, 3, UNBOUNDED, UNBOUNDED][self.below(5)];
        self.log.push(format!("the cache takes {files} files"));
        self.user.set_variable(CACHE_SIZE, &(files * FILE_BYTES).to_string());
        files
    }

    /// Returns a text that only the cache has, if there is one.
    pub(super) fn pick_cached_text(&self) -> Option<String> {
        let folder = self.files();
        let is_used = |text: &String| {
            [&self.base, &self.head, &folder].iter().any(|files| files.values().any(|used| used == text))
        };
        let mut texts = self.user.list_cached().into_iter().map(|(text, _)| text);
        texts.find(|text| text.parse::<usize>().is_ok() && !is_used(text))
    }
}

struct Switcher {
    world: World,
    /// The readable objects of each branch.
    branches: BTreeMap<&'static str, Files>,
    /// The number of files that fit into the cache.
    bound: usize,
    /// Texts that must be in the folder or in the cache.
    kept: BTreeSet<String>,
    /// Whether the last switch was stopped, so that the folder's files may be of several commits.
    is_between: bool,
    erased: BTreeSet<String>,
}

impl Switcher {
    async fn new(seed: u64) -> Self {
        let world = Box::pin(World::new(seed)).await;
        for name in &BRANCHES[1..] {
            create_branch(&world.user.client, name, "main").await;
        }
        let branches = BRANCHES.map(|name| (name, world.head.clone())).into();
        Self {
            world,
            branches,
            bound: UNBOUNDED,
            kept: BTreeSet::new(),
            is_between: false,
            erased: BTreeSet::new(),
        }
    }

    async fn step(&mut self) {
        let on = BRANCHES[self.world.below(BRANCHES.len())];
        match self.world.below(20) {
            0..7 => Box::pin(self.change(on)).await,
            7..17 => {
                let may_stop = self.world.below(3) == 0;
                Box::pin(self.switch(on, may_stop)).await;
            }
            17 => {
                self.world.damage_cache();
                self.kept.clear();
            }
            18 => self.bound = self.world.bound_cache(),
            _ => Box::pin(self.erase()).await,
        }
    }

    /// Commits a change of two paths, each of which gets a new text, the other's object, an upload of the other's text, or none.
    async fn change(&mut self, on: &'static str) {
        let (client, before) = (self.world.user.client.clone(), self.branches[on].clone());
        let first = self.world.below(PATHS.len());
        let second = (first + 1 + self.world.below(PATHS.len() - 1)) % PATHS.len();
        let mut after = before.clone();
        for (at, other) in [(PATHS[first], PATHS[second]), (PATHS[second], PATHS[first])] {
            match (self.world.below(6), before.get(other)) {
                (0, _) => {
                    client.delete_object(&lake(), &branch(on), &path(at)).await.unwrap();
                    after.remove(at);
                }
                (1..4, Some(text)) => {
                    let copy = CopyObject {
                        repository: lake(),
                        reference: reference(&format!("{on}@")),
                        source: path(other),
                        branch: branch(on),
                        path: path(at),
                        metadata: None,
                        if_absent: false,
                        if_etag: None,
                        if_generation: None,
                    };
                    client.copy_object(copy).await.unwrap();
                    after.insert(at.to_owned(), text.clone());
                }
                (kind, text) => {
                    let text = text.filter(|_| kind == 4).cloned().unwrap_or_else(|| self.world.new_text());
                    write(&client, on, at, &text).await;
                    after.insert(at.to_owned(), text);
                }
            }
        }
        // The branch would keep a new address of equal data out of its commit.
        let words = ["commit", &format!("braid://lake/{on}"), "-m", "Change", "--allow-empty"];
        self.world.user.run(&words).await.done();
        self.world.log.push(format!("{on} has {after:?}"));
        self.branches.insert(on, after);
    }

    async fn switch(&mut self, to: &'static str, may_stop: bool) {
        let (before, target, at) = (self.world.files(), self.branches[to].clone(), self.world.at(""));
        let is_damaged = self.world.user.list_cached().iter().any(|(text, _)| text.parse::<usize>().is_err());
        let ended = self.world.run(&["checkout", to, &at, "-o", "json"], may_stop).await;
        let after = self.world.files();
        assert!(self.world.summary().await.0.is_empty(), "nothing counts as the user's change");
        if ended.exit == Exit::Interrupted {
            for path in before.keys().chain(after.keys()) {
                assert!([before.get(path), target.get(path)].contains(&after.get(path)), "{path}: {after:?}");
            }
            self.kept.clear();
            self.is_between = true;
            return self.world.count("stops");
        }
        let (downloaded, reused) = count_written(&ended.json());
        assert_eq!(after, target);
        self.kept.extend(before.values().cloned());
        if self.bound == 0 {
            self.kept = before.values().cloned().collect();
        }
        let new: BTreeSet<&String> = target.values().filter(|text| !self.kept.contains(*text)).collect();
        assert!(is_damaged || downloaded <= new.len() as u64, "{downloaded} downloads for {new:?}");
        let cached = self.world.user.list_cached();
        assert!(cached.iter().all(|(text, _)| !self.erased.contains(text)), "{cached:?}");
        assert!(before == after || cached.len() <= self.bound, "{cached:?}");
        if std::mem::take(&mut self.is_between) || self.bound < UNBOUNDED {
            self.kept.clear();
        }
        self.world.count(if reused > 0 { "switches with reused files" } else { "other switches" });
    }

    /// Erases an object while only the cache may have it.
    async fn erase(&mut self) {
        let (client, text) = (self.world.user.client.clone(), self.world.new_text());
        write(&client, "one", &text, &text).await;
        commit(&client, "one").await.unwrap();
        self.branches.get_mut("one").unwrap().insert(text.clone(), text.clone());
        for to in ["one", "two"] {
            Box::pin(self.switch(to, false)).await;
        }
        self.world.log.push(format!("{text} is erased"));
        self.world.user.erase_elsewhere(&text).await;
        self.branches.get_mut("one").unwrap().remove(&text);
        self.erased.insert(text);
        self.world.count("erasures");
    }
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_switch_gives_the_branch_and_downloads_only_what_the_machine_lacks() {
    let (first, seeds) = (number::<u64>("FIRST_SEED", 0), number("SEEDS", short_or_full(1, 3)));
    for seed in first..first + seeds {
        let mut switcher = Switcher::new(seed).await;
        for _ in 0..STEPS {
            switcher.step().await;
        }
        for to in BRANCHES {
            Box::pin(switcher.switch(to, false)).await;
        }
        println!("seed {seed}: {:?}", switcher.world.counts);
    }
}

mod long {
    braid_test_inputs::full_runs!(a_switch_gives_the_branch_and_downloads_only_what_the_machine_lacks);
}
