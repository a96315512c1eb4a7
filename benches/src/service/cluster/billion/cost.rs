//! The costs of operations, and how they compare with those on the first tree.

use std::time::Duration;

use braid_dev_s3::{Count, DevS3};
use tokio::time::sleep;

use crate::figures::Figures;
use crate::service::processes::Process;

/// Time for a node to become idle after a response. The kernel updates the CPU time of a thread when it stops running.
const SETTLING: Duration = Duration::from_millis(3);

/// What an operation costs a node: its CPU time, and its traffic with S3.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cost {
    cpu_ms: f64,
    requests: f64,
    read_kib: f64,
    written_kib: f64,
}

impl Cost {
    /// Measures all that the node does until `work` ends.
    pub(super) async fn of(
        node: &Process,
        s3: &DevS3,
        work: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<Self> {
        sleep(SETTLING).await;
        s3.reset_counts();
        let before = node.thread_times()?;
        work.await?;
        sleep(SETTLING).await;
        let (cpu, counts) = (node.thread_times()?.since(&before), s3.counts());
        let sum = |part: fn(&Count) -> u64| counts.operations.iter().map(part).sum::<u64>() as f64;
        Ok(Self {
            cpu_ms: cpu.as_secs_f64() * 1e3,
            requests: sum(|count| count.requests),
            read_kib: sum(|count| count.bytes_out) / 1024.0,
            written_kib: sum(|count| count.bytes_in) / 1024.0,
        })
    }

    pub(super) fn less(self, other: Self) -> Self {
        Self {
            cpu_ms: self.cpu_ms - other.cpu_ms,
            requests: self.requests - other.requests,
            read_kib: self.read_kib - other.read_kib,
            written_kib: self.written_kib - other.written_kib,
        }
    }

    /// Returns the median of each part over some rounds, divided by the operations in a round.
    fn median(rounds: &[Self], operations: usize) -> Self {
        let median = |part: fn(&Self) -> f64| {
            let mut values: Vec<_> = rounds.iter().map(part).collect();
            values.sort_by(f64::total_cmp);
            values[values.len() / 2] / operations as f64
        };
        Self {
            cpu_ms: median(|cost| cost.cpu_ms),
            requests: median(|cost| cost.requests),
            read_kib: median(|cost| cost.read_kib),
            written_kib: median(|cost| cost.written_kib),
        }
    }

    fn kib(&self) -> f64 {
        self.read_kib + self.written_kib
    }
}

/// Prints figures as they are measured, and gathers them into a table.
pub(super) struct Report<'a> {
    figures: &'a mut Figures,
    /// The size and kind of the tree that is being measured.
    pub(super) tree: String,
    rows: Vec<Row>,
}

struct Row {
    operation: &'static str,
    cost: Cost,
    text: String,
}

impl<'a> Report<'a> {
    pub(super) fn new(figures: &'a mut Figures) -> Self {
        Self { figures, tree: String::new(), rows: Vec::new() }
    }

    /// Reports rounds that each did an operation so many `times`.
    pub(super) fn add(
        &mut self,
        operation: &'static str,
        rounds: &[Cost],
        times: usize,
    ) -> anyhow::Result<()> {
        let cost = Cost::median(rounds, times);
        let first = self.rows.iter().find(|row| row.operation == operation).map_or(cost, |row| row.cost);
        let mut text = format!("| {operation} | {} |", self.tree);
        for (name, value, unit) in [
            ("cpu_ms", cost.cpu_ms, "ms"),
            ("requests", cost.requests, "requests"),
            ("read_kib", cost.read_kib, "KiB"),
            ("written_kib", cost.written_kib, "KiB"),
            ("cpu_ratio", cost.cpu_ms / first.cpu_ms, "ratio"),
            ("bytes_ratio", cost.kib() / first.kib(), "ratio"),
            ("more_requests", cost.requests - first.requests, "requests"),
        ] {
            // There is no ratio to an operation without traffic.
            if value.is_finite() {
                self.figures.per(&format!("billion_{operation}_{}_{name}", self.tree), value, 1.0, unit)?;
                text += &format!(" {value:.2}");
            }
            text += " |";
        }
        self.rows.push(Row { operation, cost, text });
        Ok(())
    }

    /// Returns all rows in Markdown, grouped by operation.
    pub(super) fn table(mut self) -> String {
        self.rows.sort_by_key(|row| row.operation);
        let head = [
            "| operation | tree | CPU, ms | requests | read, KiB | written, KiB | ratio of CPU | ratio of bytes | more requests |",
            "|---|---|---|---|---|---|---|---|---|",
        ];
        head.into_iter().chain(self.rows.iter().map(|row| row.text.as_str())).collect::<Vec<_>>().join("\n")
    }
}
