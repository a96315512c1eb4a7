//! Random histories with merges, against results computed from the full content of every commit.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use braid_tree::Strategy;
use braid_types::{Code, Commit, CommitId, Random, SeededRandom};
use futures::TryStreamExt;

use super::{log, log_of, new_lake, pack};
use crate::operation::history::blame::blame;
use crate::operation::history::containing::find_commits_containing;
use crate::operation::history::log::LogRequest;
use crate::operation::history::merge_base::get_merge_base;
use crate::operation::read::stat::get_commit_at;
use crate::scope::SystemScope;
use crate::testing::lake::{Content, Lake, expr, prefix, repo};

const BRANCHES: [&str; 3] = ["main", "one", "two"];
const PATHS: [&str; 6] = ["a", "d/a", "d/b", "d/c", "d0", "e/a"];
const TEXTS: [&str; 4] = ["w", "x", "y", "z"];

struct Model {
    lake: Lake,
    random: Box<dyn Random>,
    ids: Vec<CommitId>,
    commits: HashMap<CommitId, (Arc<Commit>, Content)>,
}

impl Model {
    fn any<T: Copy>(&self, items: &[T]) -> T {
        items[usize::from(u16::from_be_bytes(self.random.bytes())) % items.len()]
    }

    async fn step(&mut self) {
        let (on, other) = (self.any(&BRANCHES), self.any(&BRANCHES));
        let done = if on != other && self.any(&[true, false]) {
            self.lake.try_merge(other, on, self.any(&[Strategy::SourceWins, Strategy::DestWins])).await
        } else {
            self.lake.delete(on, self.any(&PATHS)).await;
            for _ in 0..2 {
                self.lake.put(on, self.any(&PATHS), self.any(&TEXTS)).await;
            }
            self.lake.try_commit(on).await
        };
        match done {
            Ok(id) => self.add(id).await,
            Err(error) => {
                assert!([Code::NothingToCommit, Code::NothingToMerge].contains(&error.code()), "{error}");
            }
        }
    }

    async fn add(&mut self, id: CommitId) {
        let (_, commit) =
            get_commit_at(&self.lake.catalog, &SystemScope, &repo(), &expr(&id.to_hex())).await.unwrap();
        self.commits.insert(id, (commit, self.lake.content(&id.to_hex()).await));
        self.ids.push(id);
    }

    fn in_log_order(&self, ids: impl IntoIterator<Item = CommitId>) -> Vec<CommitId> {
        let mut ids: Vec<_> = ids.into_iter().collect();
        ids.sort_by_key(|id| (Reverse((self.commits[id].0.generation, self.commits[id].0.time)), *id));
        ids
    }

    fn ancestors(&self, start: CommitId, first_parent: bool) -> Vec<CommitId> {
        let mut found = BTreeSet::from([start]);
        for id in self.ids.iter().rev() {
            if found.contains(id) {
                found.extend(self.commits[id].0.parents.iter().take(if first_parent { 1 } else { 2 }));
            }
        }
        self.in_log_order(found)
    }

    fn changed(&self, id: &CommitId, paths: &[&str], first_parent: bool) -> bool {
        let (commit, content) = &self.commits[id];
        let differs =
            |parent| paths.iter().any(|path| content.get(*path) != self.commits[parent].1.get(*path));
        !commit.parents.is_empty()
            && commit.parents.iter().take(if first_parent { 1 } else { 2 }).all(differs)
    }

    async fn check_log(&self, start: CommitId) {
        let stop_at = self.any(&[None, Some(self.any(&self.ids)), Some(self.any(&self.ids))]);
        let after = self.any(&[None, None, None, stop_at, Some(self.any(&self.ids))]);
        let (first_parent, mut paths) = (self.any(&[true, false]), vec![self.any(&PATHS)]);
        let mut request = LogRequest {
            first_parent,
            after,
            stop_at: stop_at.map(|id| expr(&id.to_hex())),
            ..log_of(&start.to_hex(), paths[0])
        };
        if self.any(&[true, false]) {
            request.prefixes.push(prefix("d/"));
            paths.extend(&PATHS[1..4]);
        }
        let mut expected = self.ancestors(start, first_parent);
        let end_of =
            |ids: &[CommitId], end| ids.iter().position(|id| Some(*id) == end).map_or(ids.len(), |at| at + 1);
        if let Some(stop) = stop_at {
            let (below, last) = (self.ancestors(stop, false), expected.contains(&stop).then_some(stop));
            expected.retain(|id| !below.contains(id));
            expected.extend(last);
        }
        if after.is_some() {
            expected.drain(..end_of(&expected, after));
        }
        let unfiltered = LogRequest { paths: Vec::new(), prefixes: Vec::new(), ..request.clone() };
        assert_eq!(log(&self.lake, unfiltered).await, expected, "without paths: {request:?}");
        expected.retain(|id| self.changed(id, &paths, first_parent));
        assert_eq!(log(&self.lake, request.clone()).await, expected, "{request:?}");
    }

    async fn check_merge_base(&self, left: CommitId, right: CommitId) {
        let others = self.ancestors(right, false);
        let expected = self.ancestors(left, false).into_iter().find(|id| others.contains(id));
        let found = get_merge_base(
            &self.lake.catalog,
            &SystemScope,
            &repo(),
            &expr(&left.to_hex()),
            &expr(&right.to_hex()),
        )
        .await;
        assert_eq!(Some(found.unwrap().2), expected);
    }

    async fn check_blame(&self, start: CommitId) {
        let (under, ancestors) = (self.any(&["", "d/"]), self.ancestors(start, false));
        let origin = |(path, text): (&String, &String)| {
            let wrote = |id: &&CommitId| {
                self.commits[*id].1.get(path) == Some(text) && self.changed(id, &[path], false)
            };
            (path.clone(), *ancestors.iter().find(wrote).unwrap())
        };
        let expected: Vec<_> =
            self.commits[&start].1.iter().filter(|(path, _)| path.starts_with(under)).map(origin).collect();
        let found = blame(&self.lake.catalog, &SystemScope, repo(), expr(&start.to_hex()), prefix(under));
        assert_eq!(found.map_ok(|line| (line.path.to_string(), line.id)).try_collect().await, Ok(expected));
    }

    async fn check_containing(&self, text: &str) {
        let has = |id: &CommitId| self.commits[id].1.values().any(|found| found == text);
        let expected = self.in_log_order(self.ids.iter().copied().filter(has));
        let found = find_commits_containing(
            &self.lake.catalog,
            repo(),
            crate::Fingerprint { size: 1, checksum: text.to_owned() },
        );
        assert_eq!(found.map_ok(|(id, _)| id).try_collect().await, Ok(expected));
    }
}

#[tokio::test]
async fn answers_are_the_same_with_packs_of_no_some_and_all_commits() {
    for seed in 0..4 {
        let random = Box::new(SeededRandom::new(seed));
        let mut model = Model { lake: new_lake().await, random, ids: Vec::new(), commits: HashMap::new() };
        model.lake.branch("one", "main").await;
        let root = model.lake.branch("two", "main").await;
        model.add(root).await;
        for step in 1..=40 {
            model.step().await;
            if step % 13 == 0 {
                assert_eq!(pack(&model.lake).await.unwrap().commits, model.ids.len() as u64);
            }
            let newest = *model.ids.last().unwrap();
            for start in [newest, model.any(&model.ids)] {
                for _ in 0..3 {
                    model.check_log(start).await;
                }
                model.check_merge_base(start, model.any(&model.ids)).await;
            }
            model.check_blame(newest).await;
            model.check_containing(model.any(&TEXTS)).await;
        }
    }
}
