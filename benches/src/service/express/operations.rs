//! The measured operations, each run on a new node.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use braid_client::{
    Apply, ApplyOperation, Client, CommitBranch, Copy, Diff, DiffMode, ListObjects, Merge, MergeStrategy,
    Operation as Change,
};
use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression};
use futures::TryStreamExt;

use super::installation::Installation;
use super::lake::{CHANGES, Lake, Side, Where};
use crate::data;
use crate::figures::Figures;
use crate::machine::process_time;
use crate::timing::middle;

/// An operation and its number of rounds.
pub(super) struct Operation {
    pub(super) name: &'static str,
    kind: Kind,
    rounds: usize,
}

enum Kind {
    Stat,
    /// A page of 1,000.
    List,
    Diff(Where),
    Merge(Where),
    Commit(Where),
}

pub(super) const OPERATIONS: [Operation; 8] = [
    Operation { name: "stat", kind: Kind::Stat, rounds: 500 },
    Operation { name: "list_1k", kind: Kind::List, rounds: 50 },
    Operation { name: "diff_few", kind: Kind::Diff(Where::Few), rounds: 11 },
    Operation { name: "merge_few", kind: Kind::Merge(Where::Few), rounds: 11 },
    Operation { name: "commit_few", kind: Kind::Commit(Where::Few), rounds: 11 },
    Operation { name: "diff_all", kind: Kind::Diff(Where::All), rounds: 3 },
    Operation { name: "merge_all", kind: Kind::Merge(Where::All), rounds: 3 },
    Operation { name: "commit_all", kind: Kind::Commit(Where::All), rounds: 3 },
];

/// The cost of an operation.
#[derive(Default)]
pub(super) struct Cost {
    /// The time of each round.
    times: Vec<Duration>,
    /// The CPU time of each round: that of the node, its client and the store together.
    cpu_times: Vec<Duration>,
    requests: u64,
    bytes: u64,
    usd: f64,
}

impl Cost {
    pub(super) fn median(&self) -> Duration {
        self.at(0.5)
    }

    /// Returns the round time at this quantile.
    fn at(&self, share: f64) -> Duration {
        let mut times = self.times.clone();
        times.sort_unstable();
        times[((times.len() - 1) as f64 * share).round() as usize]
    }

    pub(super) fn print(&self, figures: &mut Figures, name: &str) -> anyhow::Result<()> {
        let rounds = self.times.len() as f64;
        figures.time(&format!("{name}_ms"), self.median())?;
        figures.time(&format!("{name}_cpu_ms"), middle(self.cpu_times.clone()))?;
        if self.times.len() >= 100 {
            figures.time(&format!("{name}_p99_ms"), self.at(0.99))?;
        }
        figures.per(&format!("{name}_requests"), self.requests as f64, rounds, "requests")?;
        figures.kib(&format!("{name}_kib"), self.bytes as f64 / rounds)?;
        figures.per(&format!("{name}_usd_per_million"), self.usd * 1e6, rounds, "USD")
    }
}

impl Operation {
    pub(super) async fn measure(&self, installation: &Installation, lake: &Lake) -> anyhow::Result<Cost> {
        let mut cost = Cost::default();
        for round in 0..self.rounds {
            installation.take_time(false)?;
            let prepared = self.prepare(&installation.unmeasured_node()?, lake, round).await?;
            let node = installation.new_node()?;
            installation.take_time(true)?;
            installation.take_counts();
            let (started, computed) = (Instant::now(), process_time());
            prepared.run(&node, lake).await?;
            cost.times.push(started.elapsed());
            cost.cpu_times.push(process_time() - computed);
            let counts = installation.take_counts();
            cost.requests += counts.operations.iter().map(|count| count.requests).sum::<u64>();
            cost.bytes += counts.operations.iter().map(|count| count.bytes_in + count.bytes_out).sum::<u64>();
            cost.usd += counts.usd;
        }
        Ok(cost)
    }

    /// Runs the unmeasured setup of a round.
    async fn prepare(&self, client: &Client, lake: &Lake, round: usize) -> anyhow::Result<Prepared> {
        // Far from the previous round's path.
        let path = data::path((round * 7919 + 13) * 104_729 % lake.entries);
        let name = format!("{}-{round}", self.name);
        Ok(match self.kind {
            Kind::Stat => Prepared::Stat(ObjectPath::new(path)?),
            Kind::List => Prepared::List(PathPrefix::new(path)?),
            Kind::Diff(place) => Prepared::Diff(RefExpression::parse(place.theirs())?),
            Kind::Merge(place) => {
                let seed = 3 + round as u64;
                let ours = lake.change(client, &name, place, Side::Ours, seed).await?;
                Prepared::Merge(RefExpression::parse(place.theirs())?, ours)
            }
            Kind::Commit(place) => {
                let branch = lake.branch(client, &name).await?;
                stage(client, lake, &branch, place).await?;
                Prepared::Commit(branch)
            }
        })
    }
}

/// Stages changes to existing paths.
async fn stage(client: &Client, lake: &Lake, branch: &BranchName, place: Where) -> anyhow::Result<()> {
    let source = ObjectPath::new(data::path(lake.entries / 3))?;
    let copy = |number: usize| {
        let (source, path) = (source.clone(), ObjectPath::new(data::path(number))?);
        let operation = Change::Copy(Copy {
            reference: None,
            source,
            path,
            metadata: None,
            if_absent: false,
            if_etag: None,
            if_generation: None,
        });
        let (repository, branch) = (lake.repository.clone(), branch.clone());
        anyhow::Ok(ApplyOperation { repository, branch, operation })
    };
    let operations =
        place.changed(lake.entries, Side::Ours).into_iter().map(copy).collect::<Result<Vec<_>, _>>()?;
    client.apply(Apply { preconditions: Vec::new(), operations }).await?;
    Ok(())
}

/// A prepared round.
enum Prepared {
    Stat(ObjectPath),
    List(PathPrefix),
    Diff(RefExpression),
    Merge(RefExpression, BranchName),
    Commit(BranchName),
}

impl Prepared {
    async fn run(self, client: &Client, lake: &Lake) -> anyhow::Result<()> {
        let (repository, main) = (lake.repository.clone(), RefExpression::parse("main")?);
        match self {
            Self::Stat(path) => drop(client.stat_object(&repository, &main, &path).await?),
            Self::List(after) => {
                let page = client.list_objects(list(lake, main, after)).await?;
                anyhow::ensure!(!page.items.is_empty(), "there is something behind every path but the last");
            }
            Self::Diff(right) => {
                let diff = Diff {
                    repository,
                    left: main,
                    right,
                    mode: DiffMode::TwoDot,
                    prefix: PathPrefix::default(),
                    delimiter: None,
                    after: None,
                };
                let found = client.diff(diff).try_fold(0, |count, _| async move { Ok(count + 1) }).await?;
                anyhow::ensure!(found == CHANGES, "{found} paths differ, not {CHANGES}");
            }
            Self::Merge(source, destination) => {
                let merge = Merge {
                    repository,
                    source,
                    destination,
                    strategy: MergeStrategy::Refuse,
                    message: None,
                    metadata: BTreeMap::new(),
                    squash: false,
                    allow_empty: false,
                    choices: Vec::new(),
                };
                client.merge(merge).await?;
            }
            Self::Commit(branch) => {
                let commit = CommitBranch {
                    repository,
                    branch,
                    message: "changes".to_owned(),
                    metadata: BTreeMap::new(),
                    allow_empty: false,
                    date: None,
                };
                client.commit(commit).await?;
            }
        }
        Ok(())
    }
}

fn list(lake: &Lake, reference: RefExpression, after: PathPrefix) -> ListObjects {
    ListObjects {
        repository: lake.repository.clone(),
        reference,
        prefix: PathPrefix::default(),
        delimiter: None,
        after: Some(after),
        page_size: Some(1000),
        page_token: None,
    }
}
