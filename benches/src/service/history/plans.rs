//! Plans to erase one path, beside the log of that path. Both alternate, each on nodes of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use braid_client::Client;

use super::{NODES, Question};
use crate::figures::Figures;
use crate::service::express::{Installation, Lake};

/// What a query took. Costs are ordered by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Cost {
    time: Duration,
    requests: u64,
    bytes: u64,
    tree_bytes: u64,
}

/// A new node, whose reads are counted.
struct Node<'a> {
    installation: &'a Installation,
    client: Client,
    tree_bytes: Arc<AtomicU64>,
}

impl<'a> Node<'a> {
    fn new(installation: &'a Installation) -> anyhow::Result<Self> {
        let tree_bytes = Arc::default();
        Ok(Self { installation, client: installation.counting_node(Arc::clone(&tree_bytes))?, tree_bytes })
    }

    async fn cost_of(&self, question: Question, lake: &Lake) -> anyhow::Result<Cost> {
        self.installation.take_counts();
        let begun = Instant::now();
        question.ask(&self.client, lake).await?;
        let time = begun.elapsed();
        let counts = self.installation.take_counts().operations;
        Ok(Cost {
            time,
            requests: counts.iter().map(|count| count.requests).sum(),
            bytes: counts.iter().map(|count| count.bytes_out).sum(),
            tree_bytes: self.tree_bytes.swap(0, Ordering::Relaxed),
        })
    }
}

pub(super) async fn measure(
    figures: &mut Figures,
    installation: &Installation,
    lake: &Lake,
) -> anyhow::Result<()> {
    installation.seal_feed().await?;
    let stored = installation.stored_bytes("_braid/").await?;
    let first = Node::new(installation)?.cost_of(Question::Plan, lake).await?;
    let added = installation.stored_bytes("_braid/").await? as f64 - stored as f64;
    figures.kib("history_plan_first_stored_kib", added)?;
    figures.kib("history_whole_tree_kib", lake.bytes as f64)?;

    let mut logs = [Vec::new(), Vec::new()];
    let mut plans = [Vec::new(), Vec::new()];
    for _ in 0..NODES {
        for (question, cold_and_warm) in [(Question::Log, &mut logs), (Question::Plan, &mut plans)] {
            let node = Node::new(installation)?;
            for costs in cold_and_warm {
                costs.push(node.cost_of(question, lake).await?);
            }
        }
    }
    let logs = logs.map(median);
    let plans = plans.map(median);
    for (state, plan, log) in
        [("first", first, logs[0]), ("cold", plans[0], logs[0]), ("warm", plans[1], logs[1])]
    {
        let name = format!("history_plan_{state}");
        figures.time(&format!("{name}_ms"), plan.time)?;
        figures.time(&format!("{name}_log_ms"), log.time)?;
        figures.ratio(&format!("{name}_of_log"), plan.time.as_secs_f64(), log.time.as_secs_f64())?;
        figures.count(&format!("{name}_requests"), plan.requests, "requests")?;
        figures.kib(&format!("{name}_read_kib"), plan.bytes as f64)?;
        figures.kib(&format!("{name}_read_from_trees_kib"), plan.tree_bytes as f64)?;
    }
    Ok(())
}

fn median(mut costs: Vec<Cost>) -> Cost {
    costs.sort_unstable();
    costs[costs.len() / 2]
}
