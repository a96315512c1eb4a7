//! Scaling with the number of nodes, and cluster capacity estimated from CPU time per call.

use crate::results::{Results, Round, Series};
use crate::statistics::Spread;
use crate::table::{aligned, millis, number};

/// Maximum CPU utilization; above it, calls queue up.
const BUSY: f64 = 0.7;

const HEADER: [&str; 6] = ["workload", "nodes", "calls/s", "times the first", "CPU a call", "computed"];

/// Returns a table with a row for each target of these runs, by workload and number of nodes. `cores` is the
/// number of cores per node in the estimated cluster.
///
/// # Errors
/// If the servers' CPU time was not measured for any target.
pub(crate) fn table(runs: &[Results], cores: u32) -> anyhow::Result<String> {
    let measured = runs.iter().flat_map(|run| &run.workloads);
    let mut series: Vec<(&str, usize, &Series)> = measured
        .flat_map(|measured| {
            measured.targets.iter().map(|series| (&*measured.workload, nodes(series), series))
        })
        .collect();
    series.sort_by_key(|(workload, nodes, _)| (*workload, *nodes));
    let known = series.iter().any(|(.., series)| processor_time(series).is_some());
    anyhow::ensure!(known, "nothing can be computed: measure with --process, for every node and worker");
    let mut rows = vec![HEADER.map(str::to_owned).to_vec()];
    for (workload, nodes, each) in &series {
        let first = series.iter().find(|(other, ..)| other == workload).map_or(*each, |(.., first)| first);
        rows.push(row(workload, *nodes, each, first, cores));
    }
    Ok(format!("{}\n{}", aligned(&rows), assumptions(cores)))
}

fn row(workload: &str, nodes: usize, series: &Series, first: &Series, cores: u32) -> Vec<String> {
    let (rate, time) = (per_second(series), processor_time(series));
    let computed = time.map(|time| capacity(nodes, cores, time));
    vec![
        workload.to_owned(),
        nodes.to_string(),
        number(rate),
        format!("{:.2}", rate / per_second(first)),
        time.map_or_else(|| "-".to_owned(), |time| millis(time * 1e3)),
        computed.map_or_else(|| "-".to_owned(), |rate| format!("{}/s", number(rate))),
    ]
}

/// Returns the calls per second that `nodes` nodes with `cores` cores each can serve if a call takes `time`
/// CPU seconds.
fn capacity(nodes: usize, cores: u32, time: f64) -> f64 {
    nodes as f64 * f64::from(cores) * BUSY / time
}

fn assumptions(cores: u32) -> String {
    format!(
        "Computed: what as many nodes answer if each has {cores} processors like those here to itself, {:.0} % of them busy, the calls \
        are spread evenly, and neither the key-value store nor the object store nor the network is full.\n",
        BUSY * 100.0
    )
}

/// Returns the number of addresses of a target.
fn nodes(series: &Series) -> usize {
    series.url.split(',').count()
}

fn per_second(series: &Series) -> f64 {
    Spread::of(series.rounds.iter().map(Round::per_second)).map_or(0.0, |spread| spread.median)
}

/// Returns the CPU seconds per call, summed over the target's processes.
fn processor_time(series: &Series) -> Option<f64> {
    let times = series.rounds.iter().filter_map(|round| Some(round.server_seconds? / round.calls as f64));
    Spread::of(times).map(|spread| spread.median).filter(|time| *time > 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::{FORMAT, Measured};

    fn run(url: &str, calls: u64, server_seconds: Option<f64>) -> Results {
        let round = Round { seconds: 1.0, calls, server_seconds, ..Round::default() };
        let series = Series { name: "braid".into(), url: url.into(), rounds: vec![round] };
        let (workload, targets) = ("stat".to_owned(), vec![series]);
        let measured = Measured {
            workload,
            clients: 8,
            rate: None,
            syncs_per_s: Vec::new(),
            targets,
            ..Measured::default()
        };
        Results {
            format: FORMAT,
            started_at: String::new(),
            cores: 2,
            objects: 1,
            sizes: None,
            workloads: vec![measured],
        }
    }

    #[test]
    fn capacity_comes_from_the_processor_time_of_a_call() {
        let runs = [run("grpc://a:1,b:1", 15_000, Some(0.75)), run("grpc://a:1", 10_000, Some(0.5))];
        let text = table(&runs, 8).unwrap();
        let rows: Vec<Vec<&str>> =
            text.lines().take(3).map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(rows[1], ["stat", "1", "10,000", "1.00", "50.0", "µs", "112,000/s"]);
        assert_eq!(rows[2], ["stat", "2", "15,000", "1.50", "50.0", "µs", "224,000/s"]);
        assert!(text.contains("8 processors"));
    }

    #[test]
    fn without_processor_time_nothing_is_computed() {
        let refused = table(&[run("grpc://a:1", 1, None)], 8).unwrap_err().to_string();
        assert!(refused.contains("--process"), "{refused}");
    }
}
