//! Random histories of whole directories. A repository that is packed and collected answers as its twin, which is neither.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::extend::{is_collected, load_witness_trees};
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{Content, Lake, branch, entry, expr, path, prefix, repo};
use braid_catalog::testing::merge_history::Dice;
use braid_catalog::{
    LogRequest, SystemScope, delete_branch, find_commits_containing, get_commit_at, get_repository, open_log,
};
use braid_packs::{Extent, Fingerprint, PathSpan, Touch, version_of};
use braid_tree::Strategy;
use braid_types::{CommitId, Result, SeededRandom};
use futures::TryStreamExt;

use super::prefix_rows::{expire, new_bucket, open, pack};
use crate::testing::bucket::{Bucket, DAY};

const BRANCHES: [&str; 3] = ["main", "one", "two"];
const DIRECTORIES: [&str; 6] = ["a/", "a/x/", "a/y/", "a0/", "b/", "b/x/"];
const NAMES: [&str; 4] = ["0", "1", "x/0", "z"];
const TEXTS: [&str; 3] = ["p", "q", "r"];

/// A commit, a path, its new version, and whether that was only merged.
type Change = (CommitId, String, Option<i64>, bool);

struct Twins {
    packed: Arc<Bucket>,
    plain: Lake,
    dice: Dice,
    changes: Vec<Change>,
}

fn any_path(dice: &Dice) -> String {
    [*dice.one_of(&DIRECTORIES), *dice.one_of(&NAMES)].concat()
}

async fn random_step(lake: &Lake, dice: &Dice) -> Result<CommitId> {
    lake.world.clock.advance(Duration::from_secs(1));
    let on = *dice.one_of(&BRANCHES);
    let other = *dice.one_of(&BRANCHES);
    let directory = *dice.one_of(&DIRECTORIES);
    match dice.below(12) {
        0..3 => {
            for name in &NAMES[dice.below(3)..] {
                lake.put(on, &[directory, name].concat(), TEXTS[dice.below(TEXTS.len())]).await;
            }
        }
        3 => drop(lake.erase(on, directory).await),
        4 | 5 => lake.try_move(on, directory, DIRECTORIES[dice.below(DIRECTORIES.len())]).await?,
        6 | 7 => {
            lake.delete(on, &any_path(dice)).await;
            lake.put(on, &any_path(dice), TEXTS[dice.below(TEXTS.len())]).await;
        }
        8 => {
            return lake
                .catalog
                .cherry_pick(&SystemScope, &repo(), &lake.pick_request(on, other), &lake.by())
                .await;
        }
        _ => {
            let merged =
                lake.try_merge(other, on, *dice.one_of(&[Strategy::SourceWins, Strategy::DestWins])).await?;
            if other != "main" && dice.below(3) > 0 {
                delete_branch(&lake.catalog, &SystemScope, &repo(), &branch(other), &lake.by()).await?;
                lake.branch(other, on).await;
            }
            return Ok(merged);
        }
    }
    lake.try_commit(on).await
}

async fn log(lake: &Lake, request: &LogRequest) -> Vec<CommitId> {
    let mut history = open_log(&lake.catalog, &SystemScope, &repo(), request.clone()).await.unwrap();
    let mut found = Vec::new();
    while let Some((id, _)) = history.next().await.unwrap() {
        found.push(id);
    }
    found
}

async fn containing(lake: &Lake, text: &str) -> Vec<CommitId> {
    let found =
        find_commits_containing(&lake.catalog, repo(), Fingerprint { size: 1, checksum: text.to_owned() });
    found.map_ok(|(id, _)| id).try_collect().await.unwrap()
}

impl Twins {
    async fn new(seed: u64) -> Self {
        let packed = new_bucket().await;
        let plain = Lake::new().await;
        for name in &BRANCHES[1..] {
            assert_eq!(packed.lake.branch(name, "main").await, plain.branch(name, "main").await);
        }
        Self { packed, plain, dice: Dice(SeededRandom::new(seed)), changes: Vec::new() }
    }

    /// Equal ids show that merges have decided alike.
    async fn step(&mut self) {
        let seed = self.dice.below(1 << 30) as u64;
        let made = Box::pin(random_step(&self.packed.lake, &Dice(SeededRandom::new(seed)))).await;
        if made.as_ref().is_err_and(|error| error.message().contains("expired on")) {
            return self.plain.world.clock.advance(Duration::from_secs(1));
        }
        assert_eq!(made, Box::pin(random_step(&self.plain, &Dice(SeededRandom::new(seed)))).await);
        if let Ok(id) = made {
            self.note(id).await;
        }
    }

    async fn note(&mut self, id: CommitId) {
        let new = self.plain.content(&id.to_hex()).await;
        let mut parents = Vec::new();
        for parent in &get_commit_at(&self.plain.catalog, &SystemScope, &repo(), &expr(&id.to_hex()))
            .await
            .unwrap()
            .1
            .parents
        {
            parents.push(self.plain.content(&parent.to_hex()).await);
        }
        for path in new.keys().chain(parents[0].keys().filter(|path| !new.contains_key(*path))) {
            let is_same = |parent: &Content| parent.get(path) == new.get(path);
            if !is_same(&parents[0]) {
                let version = new.get(path).map(|text| version_of(&entry(text)));
                self.changes.push((id, path.clone(), version, parents.iter().any(is_same)));
            }
        }
        self.changes.sort();
    }

    /// Every version that any path ever had is found exactly once.
    async fn check_versions(&self) {
        let catalog = &self.packed.lake.catalog;
        let packs = open(&self.packed.lake).await;
        let trees =
            load_witness_trees(catalog, &get_repository(catalog, &repo()).await.unwrap()).await.unwrap();
        let mut found = Vec::new();
        let visit = |touch: &Touch| {
            let path = String::from_utf8_lossy(touch.path()).into_owned();
            found.push((packs.graph().id(touch.position), path, touch.version, touch.is_merged));
        };
        packs.touches(&trees, &PathSpan::default(), &|_| Extent::All, visit).await.unwrap();
        found.sort();
        assert_eq!(found, self.changes);
        assert_eq!(packs.manifest().changes(), found.len() as u64);
    }

    async fn check_queries(&self) {
        let Self { packed, plain, dice, .. } = self;
        for start in BRANCHES {
            let request = LogRequest {
                start: expr(start),
                first_parent: dice.below(3) == 0,
                since: None,
                stop_at: None,
                after: None,
                paths: vec![path(&any_path(dice))],
                prefixes: DIRECTORIES.into_iter().filter(|_| dice.below(6) == 0).map(prefix).collect(),
            };
            assert_eq!(log(&packed.lake, &request).await, log(plain, &request).await, "{request:?}");
            let blame = |lake: &Lake| {
                braid_catalog::blame(&lake.catalog, &SystemScope, repo(), expr(start), prefix(""))
                    .try_collect::<Vec<_>>()
            };
            assert_eq!(blame(&packed.lake).await.unwrap(), blame(plain).await.unwrap());
        }
        let repository = get_repository(&packed.lake.catalog, &repo()).await.unwrap();
        let snapshot = packed.lake.catalog.snapshot().await.unwrap();
        let text = *dice.one_of(&TEXTS);
        let mut expected = Vec::new();
        for id in containing(plain, text).await {
            if !is_collected(&snapshot, &repository, &id).await.unwrap() {
                expected.push(id);
            }
        }
        assert_eq!(containing(&packed.lake, text).await, expected);
    }

    /// Returns the number of prefix rows whose own commits have expired.
    async fn outliving_rows(&self) -> usize {
        let packs = open(&self.packed.lake).await;
        let mut count = 0;
        for row in packs.prefixes() {
            count += usize::from(
                self.packed.lake.try_content(&packs.graph().id(row.position).to_hex()).await.is_err(),
            );
        }
        count
    }
}

#[tokio::test]
async fn prefix_rows_answer_as_trees_do_before_and_after_their_commits_are_collected() {
    let mut outliving = 0;
    for seed in 0..braid_test_inputs::short_or_full(1, Backend::cases(10)) {
        println!("seed {seed}");
        let mut twins = Twins::new(seed.into()).await;
        for _ in 0..6 {
            for _ in 0..10 {
                twins.step().await;
            }
            twins.check_queries().await;
            if twins.dice.below(4) > 0 {
                twins.plain.world.clock.advance(2 * DAY);
                expire(&twins.packed, *twins.dice.one_of(&[Duration::ZERO, DAY])).await;
            }
            pack(&twins.packed.lake).await;
            twins.check_versions().await;
            twins.check_queries().await;
            outliving += twins.outliving_rows().await;
        }
    }
    assert!(!braid_test_inputs::is_full_run() || outliving > 0);
}

mod long {
    braid_test_inputs::full_runs!(
        prefix_rows_answer_as_trees_do_before_and_after_their_commits_are_collected
    );
}
