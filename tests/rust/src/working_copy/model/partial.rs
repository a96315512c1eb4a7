//! The same work in a folder whose selection changes, and with large files that the store copies.
//!
//! A selection leaves out whole entries at the top of the folder. The head of the [`World`] is the selected part of the branch.

use std::fs;

use braid_cli::Exit;
use braid_test_inputs::number;

use super::expected::{Files, Side, clashes, updated};
use super::{PATHS, World};
use crate::lake::listing;
use crate::working_copy::copying::large;

const STEPS: usize = 50;
const ALWAYS_SELECTED: &str = "c";
const OPTIONAL: [&str; 4] = ["a", "b", "d", "x.log"];

/// What the folder leaves out.
#[derive(Default)]
pub(super) struct Unselected {
    entries: Vec<&'static str>,
    /// The branch's files at and below these entries.
    files: Files,
}

fn find_entry(path: &str) -> &str {
    path.split('/').next().unwrap()
}

impl Unselected {
    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(super) fn contains(&self, path: &str) -> bool {
        self.entries.iter().any(|entry| *entry == find_entry(path))
    }

    /// Returns the selected files of the branch, and checks that no commit has touched the others.
    pub(super) fn check_and_remove(&self, branch: Files) -> Files {
        let (others, selected): (Files, Files) =
            branch.into_iter().partition(|(path, _)| self.contains(path));
        assert_eq!(others, self.files);
        selected
    }
}

impl World {
    /// Changes the selection. Entries with local changes stay in it.
    async fn select(&mut self) {
        Box::pin(self.pull(Side::Theirs, false)).await;
        let (before, at) = (self.files(), self.at(""));
        let is_changed = |entry: &str| {
            before.iter().any(|(path, text)| find_entry(path) == entry && self.base.get(path) != Some(text))
        };
        let (entries, others): (Vec<&'static str>, Vec<&'static str>) =
            OPTIONAL.into_iter().partition(|entry| self.below(2) == 0 && !is_changed(entry));
        let mut words = vec!["select", &at, "--parallel", "1"];
        if entries.is_empty() {
            words.push("--all");
        } else if self.below(2) == 0 {
            words.extend(entries.iter().flat_map(|entry| ["--exclude", *entry]));
        } else {
            words.extend(["--exclude", "*", "--include", ALWAYS_SELECTED]);
            words.extend(others.iter().flat_map(|entry| ["--include", *entry]));
        }
        let mut ended = self.run(&words, true).await;
        if ended.exit == Exit::Interrupted {
            self.count("stopped selections");
            ended = self.run(&words, false).await;
        }
        ended.done();
        self.unselected.entries = entries;
        let branch = self.head.clone().into_iter().chain(self.unselected.files.clone());
        let (files, head): (Files, Files) = branch.partition(|(path, _)| self.unselected.contains(path));
        assert_eq!(Some(self.files()), updated(&self.base, &before, &head, Side::Neither));
        (self.unselected.files, self.base, self.head) = (files, head.clone(), head);
        self.check_status().await;
        self.count("selections");
    }

    fn choose_unselected_path(&self) -> Option<&'static str> {
        let paths: Vec<&'static str> =
            PATHS.into_iter().filter(|path| self.unselected.contains(path)).collect();
        paths.get(self.below(paths.len().max(1))).copied()
    }

    async fn commit_unselected_elsewhere(&mut self) {
        let Some(path) = self.choose_unselected_path() else { return };
        if self.unselected.files.keys().all(|file| !clashes(file, path)) {
            let text = self.new_text();
            self.log.push(format!("elsewhere, not selected: {path} {text}"));
            self.user.publish(&[(path, &text)]).await;
            self.unselected.files.insert(path.to_owned(), text);
        }
    }

    async fn add_unselected(&mut self) {
        let Some(path) = self.choose_unselected_path().filter(|path| !path.contains(".log")) else { return };
        Box::pin(self.pull(Side::Theirs, false)).await;
        fs::write(self.make_room(path), "local").unwrap();
        self.check_status().await;
        let at = self.at("");
        self.run(&["commit", &at, "-m", "outside"], false).await.refused("outside the selection");
        fs::remove_file(self.folder.join(path)).unwrap();
        self.count("files outside the selection");
    }

    /// Commits a large file, and then a copy of it.
    async fn duplicate(&mut self) {
        let (path, text) = (self.any_path(), large(&self.new_text()));
        if path == ALWAYS_SELECTED {
            return;
        }
        Box::pin(self.pull(Side::Theirs, false)).await;
        for file in [ALWAYS_SELECTED, path.as_str()] {
            self.log.push(format!("large: {file}"));
            fs::write(self.make_room(file), &text).unwrap();
            Box::pin(self.commit()).await;
        }
        if [ALWAYS_SELECTED, path.as_str()].iter().all(|file| self.head.get(*file) == Some(&text)) {
            let objects = listing(&self.user.client, "main@").await;
            assert_ne!(objects[ALWAYS_SELECTED].address, objects[&path].address);
            self.count("duplicates");
        }
    }
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_commit_touches_an_unselected_file_or_shares_the_address_of_a_duplicate() {
    let first = number::<u64>("FIRST_SEED", 0);
    for seed in first..first + number("SEEDS", braid_test_inputs::short_or_full(1, 3)) {
        let mut world = World::new(seed).await;
        for _ in 0..3 {
            world.commit_elsewhere().await;
        }
        Box::pin(world.select()).await;
        for _ in 0..STEPS {
            match world.below(20) {
                0..2 => Box::pin(world.select()).await,
                2..4 => Box::pin(world.commit_unselected_elsewhere()).await,
                4 => Box::pin(world.add_unselected()).await,
                5 => Box::pin(world.duplicate()).await,
                _ => Box::pin(world.step()).await,
            }
        }
        assert_eq!(world.on_branch().await, world.head);
        println!("seed {seed}: {:?}", world.counts);
    }
}

mod long {
    braid_test_inputs::full_runs!(no_commit_touches_an_unselected_file_or_shares_the_address_of_a_duplicate);
}
