//! Small commit graphs for tests, with brute-force reference results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Code, Commit, CommitId, Error, Random, Result, SeededRandom, Time};

use super::Commits;

/// Commits numbered from 0, each with parents of lower numbers.
#[derive(Debug)]
pub(crate) struct Graph {
    ids: Vec<CommitId>,
    commits: BTreeMap<CommitId, Arc<Commit>>,
}

impl Graph {
    pub(crate) fn new(parents: &[&[usize]]) -> Self {
        let mut graph = Self { ids: Vec::new(), commits: BTreeMap::new() };
        for parents in parents {
            graph.add(parents, 0, 0);
        }
        graph
    }

    /// Adds a commit that skips some generations, as a squash of lakeFS does.
    fn add(&mut self, parents: &[usize], time: i64, skipped: u32) {
        let parents: Vec<CommitId> = parents.iter().map(|&number| self.ids[number]).collect();
        let generation = parents.iter().map(|id| self.commits[id].generation).max().unwrap_or(0) + 1;
        let commit = Commit {
            parents,
            metarange: None,
            committer: "test".into(),
            message: format!("commit {}", self.ids.len()),
            metadata: BTreeMap::new(),
            time: Time::from_seconds(time),
            generation: generation + skipped,
            version: 1,
        };
        self.ids.push(commit.id());
        self.commits.insert(commit.id(), Arc::new(commit));
    }

    pub(crate) fn id(&self, number: usize) -> CommitId {
        self.ids[number]
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = CommitId> + '_ {
        self.ids.iter().copied()
    }

    pub(crate) fn newest(&self) -> CommitId {
        *self.ids.last().expect("a graph has a commit")
    }

    pub(crate) fn pick_two(&self, seed: u64) -> (CommitId, CommitId) {
        let mut rng = Rng::new(seed ^ 0xace);
        (self.ids[rng.below(self.ids.len())], self.ids[rng.below(self.ids.len())])
    }

    /// Returns the commit and all its ancestors.
    pub(crate) fn ancestors(&self, id: CommitId) -> BTreeSet<CommitId> {
        let mut found = BTreeSet::new();
        let mut open = vec![id];
        while let Some(id) = open.pop() {
            if found.insert(id) {
                open.extend(&self.commits[&id].parents);
            }
        }
        found
    }

    /// Returns the common ancestors that are not an ancestor of another one.
    pub(crate) fn best_common_ancestors(&self, left: CommitId, right: CommitId) -> BTreeSet<CommitId> {
        let common: BTreeSet<_> =
            self.ancestors(left).intersection(&self.ancestors(right)).copied().collect();
        let below =
            |id: &CommitId| common.iter().any(|other| other != id && self.ancestors(*other).contains(id));
        common.iter().filter(|id| !below(id)).copied().collect()
    }
}

#[boxed]
impl Commits for Graph {
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>> {
        let found = self.commits.get(id).cloned();
        found.ok_or_else(|| Error::new(Code::CommitNotFound, id.to_hex(), format!("no commit '{id}'")))
    }
}

/// Small random numbers from a seed.
pub(crate) struct Rng(SeededRandom);

impl Rng {
    pub(crate) fn new(seed: u64) -> Self {
        Self(SeededRandom::new(seed))
    }

    pub(crate) fn below(&mut self, limit: usize) -> usize {
        let mut bytes = [0; 8];
        self.0.fill(&mut bytes);
        usize::try_from(u64::from_be_bytes(bytes) % limit as u64).expect("a remainder is below its divisor")
    }
}

/// Generates graphs of up to 60 commits with branches, merges (including criss-cross and fast-forward-like
/// ones), occasional extra roots, and clock skew. Every other one has gaps in its generations.
pub(crate) fn random_graphs(count: u64) -> impl Iterator<Item = Graph> {
    (0..count).map(|seed| {
        let mut rng = Rng::new(seed);
        let mut graph = Graph::new(&[]);
        let size = 1 + rng.below(60);
        for number in 0..size {
            let parents = random_parents(&mut rng, number);
            let time = rng.below(100) as i64;
            let skipped = if seed % 2 == 1 && rng.below(4) == 0 { rng.below(20) as u32 } else { 0 };
            graph.add(&parents, time, skipped);
        }
        graph
    })
}

fn random_parents(rng: &mut Rng, number: usize) -> Vec<usize> {
    if number == 0 || rng.below(40) == 0 {
        return Vec::new();
    }
    // Nearby parents create long parallel lines, which lead to criss-cross merges.
    let mut near = |reach: usize| number - 1 - rng.below(reach.min(number));
    let mut parents = vec![near(4)];
    let second = near(6);
    if second != parents[0] && rng.below(3) == 0 {
        parents.push(second);
    }
    parents
}
