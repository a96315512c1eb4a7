//! Queries on a long history, before and after packing. The store is a local S3 without latency.
//!
//! The commits cycle through a few trees, so that the ranges of 100,000 commits fit in memory. Each changes
//! 10 paths in two ranges. `UNPACKED=0` skips the queries before packing, and `COMMITS` sets the length of the history.

mod plans;

use std::time::Instant;

use anyhow::{Context, ensure};
use braid_client::{Blame, Client, ErasureSelection, Log, Pack};
use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression};
use futures::{StreamExt, TryStreamExt, stream};

use super::environment::variable;
use super::erase::plan;
use super::express::{Installation, Lake, STANDARD};
use crate::data;
use crate::figures::Figures;
use crate::timing::middle;

const COMMITS: usize = 100_000;
const TREES: usize = 100;
/// Less than the number of trees, so that no commit lands on a head with the same tree.
const UNDER_WAY: usize = 32;
/// The number of new nodes that answer each query on packs.
const NODES: usize = 9;

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let installation = Installation::over(&STANDARD).await?;
    let (lake, client) = (Lake::make(&installation).await?, installation.new_node()?);
    make_history(&lake, &client).await?;
    if variable("UNPACKED")? != Some(0) {
        ask(figures, &installation, &lake, "unpacked", 1).await?;
    }

    let begun = Instant::now();
    let mut reports: Vec<_> =
        client.pack(Pack { repository: lake.repository.clone(), rebuild: false }).try_collect().await?;
    let packed = reports.pop().context("packing reports its end")?;
    figures.time("history_pack_ms", begun.elapsed())?;
    figures.count("history_changes", packed.changes, "changes")?;
    let graph = installation.stored_bytes("_braid/packs/graph/").await?;
    figures.per("history_graph_bytes_per_commit", graph as f64, packed.commits as f64, "B")?;
    figures.per(
        "history_path_bytes_per_change",
        (packed.bytes - graph) as f64,
        packed.changes as f64,
        "B",
    )?;
    ask(figures, &installation, &lake, "packed", NODES).await?;
    plans::measure(figures, &installation, &lake).await
}

async fn make_history(lake: &Lake, client: &Client) -> anyhow::Result<()> {
    lake.branch(client, "old").await?;
    let (main, mut trees) = (BranchName::new("main")?, Vec::new());
    for first in (0..TREES).map(|number| number * (lake.entries / TREES)) {
        trees.push(lake.rewritten(3, (first..first + 5).collect()).await?);
    }
    let count = variable("COMMITS")?.unwrap_or(COMMITS);
    let commits =
        stream::iter(0..count).map(|number| lake.commit(client, main.clone(), trees[number % TREES]));
    commits.buffered(UNDER_WAY).try_collect().await
}

/// Runs each query twice on each of the given number of new nodes.
async fn ask(
    figures: &mut Figures,
    installation: &Installation,
    lake: &Lake,
    state: &str,
    nodes: usize,
) -> anyhow::Result<()> {
    for (name, question) in
        [("merge_base", Question::MergeBase), ("log", Question::Log), ("blame", Question::Blame)]
    {
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..nodes {
            let node = installation.new_node()?;
            for times in &mut times {
                let begun = Instant::now();
                question.ask(&node, lake).await?;
                times.push(begun.elapsed());
            }
        }
        for (memory, times) in ["cold", "warm"].into_iter().zip(times) {
            figures.time(&format!("history_{name}_{state}_{memory}_ms"), middle(times))?;
        }
    }
    Ok(())
}

/// A query whose result is at the far end of the history.
#[derive(Clone, Copy)]
enum Question {
    MergeBase,
    Log,
    Blame,
    /// The plan of an erasure.
    Plan,
}

impl Question {
    async fn ask(self, client: &Client, lake: &Lake) -> anyhow::Result<()> {
        let (repository, reference) = (lake.repository.clone(), RefExpression::parse("main")?);
        let path = data::path(lake.entries / 2 + 500);
        match self {
            Self::MergeBase => {
                client.find_merge_base(&repository, &reference, &RefExpression::parse("old")?).await?;
            }
            Self::Log => {
                let (paths, prefixes) = (vec![ObjectPath::new(path)?], Vec::new());
                let log = Log {
                    repository,
                    reference,
                    limit: None,
                    first_parent: false,
                    since: None,
                    stop_at: None,
                    after: None,
                    paths,
                    prefixes,
                };
                ensure!(client.log(log).try_collect::<Vec<_>>().await?.len() == 1, "the log is wrong");
            }
            Self::Plan => {
                let mut selection = ErasureSelection::default();
                selection.paths.push(ObjectPath::new(path)?);
                let files = plan(client, &repository, selection).await?.files;
                // The path can have another version on each of the two branches of `Lake::make`.
                ensure!((1..=3).contains(&files), "the plan has {files} files");
            }
            Self::Blame => {
                let prefix = PathPrefix::new(path.trim_end_matches(|c| c != '/'))?;
                let lines: Vec<_> =
                    client.blame(Blame { repository, reference, prefix }).try_collect().await?;
                ensure!(lines.len() == data::PARTS_A_DAY, "the blame has {} lines", lines.len());
            }
        }
        Ok(())
    }
}
