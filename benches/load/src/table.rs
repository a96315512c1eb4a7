//! Formatting of results for a terminal.

use std::fmt::Write;

use crate::count::grouped;
use crate::results::{Measured, Round, Series};
use crate::statistics::{Spread, ratios};

/// Formats a workload's results as a table, with a sentence for each comparison.
pub(crate) fn table(measured: &Measured) -> String {
    let mut text = format!("\n{}: {}\n\n", measured.workload, conditions(measured));
    let mut rows = vec![HEADER.map(str::to_owned).to_vec()];
    for series in &measured.targets {
        rows.push(row(series));
        rows.extend(kinds(series));
    }
    text.push_str(&aligned(&rows));
    text.push('\n');
    for other in &measured.targets[1..] {
        text.push_str(&comparison(&measured.targets[0], other, measured.rate.is_some()));
    }
    for series in &measured.targets {
        text.push_str(&errors(series));
    }
    text
}

/// Formats a row per workload: each target's calls per second, the ratio of the first target to each
/// other one, and their CPU time per call if it is known. The last ratio is that of the other's CPU time to the first's.
pub(crate) fn summary(workloads: &[Measured]) -> String {
    let Some(first) = workloads.first() else { return String::new() };
    let names = first.targets.iter().map(|series| series.name.clone());
    let others = first.targets[1..].iter().map(|other| format!("times {}", other.name));
    let costs = first.targets.iter().map(|series| format!("CPU of {}", series.name));
    let savings = first.targets[1..].iter().map(|other| format!("CPU ratio to {}", other.name));
    let header = std::iter::once("calls/s".to_owned()).chain(names).chain(others).chain(costs).chain(savings);
    let mut rows = vec![header.collect()];
    for measured in workloads {
        let per_second = |series: &Series| series.rounds.iter().map(Round::per_second).collect::<Vec<_>>();
        let all: Vec<_> = measured.targets.iter().map(per_second).collect();
        let median =
            |rounds: &Vec<f64>| Spread::of(rounds.iter().copied()).map_or(0.0, |spread| spread.median);
        let rates = all.iter().map(|rounds| number(median(rounds)));
        let gains = all[1..].iter().map(|other| ratio(&all[0], other));
        let costs = measured.targets.iter().map(cpu_per_call);
        let own_cost = cpu_millis(&measured.targets[0]);
        let savings = measured.targets[1..].iter().map(|other| ratio(&cpu_millis(other), &own_cost));
        let name = std::iter::once(measured.workload.clone());
        rows.push(name.chain(rates).chain(gains).chain(costs).chain(savings).collect());
    }
    format!("\n{}", aligned(&rows))
}

fn ratio(ours: &[f64], others: &[f64]) -> String {
    ratios(ours, others).map_or_else(String::new, |Spread { median, low, high }| {
        format!("{} ({} to {})", number(median), number(low), number(high))
    })
}

const HEADER: [&str; 9] =
    ["target", "calls/s", "items/s", "median", "99 %", "99.9 %", "CPU a call", "memory", "of an empty call"];

/// Describes the clients of a workload and their pace.
pub(crate) fn load(measured: &Measured) -> String {
    let clients = counted(measured.clients, "client");
    let shared = |connections| format!(" on {}", counted(connections, "gRPC connection"));
    let connections = measured.connections.map_or_else(String::new, shared);
    let parts = [
        Some(format!("{clients}{connections}")),
        measured.generators.map(|generators| counted(generators, "generator")),
        measured.at.map(|at| format!("at a {}", at.noun())),
        measured.branches.map(|branches| format!("{branches} branches")),
        measured.calls_per_client.map(|calls| format!("up to {} each", counted(calls, "call"))),
        measured.rate.map(|rate| format!("{} calls/s due", number(rate))),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn conditions(measured: &Measured) -> String {
    let rounds = measured.targets[0].rounds.len();
    let rounds = if rounds == 1 { "1 round".to_owned() } else { format!("medians of {rounds} rounds") };
    let syncs = Spread::of(measured.syncs_per_s.iter().copied());
    let syncs = syncs.map_or_else(String::new, |syncs| format!(", {} fdatasync/s", number(syncs.median)));
    format!("{}, {rounds}{syncs}", load(measured))
}

fn row(series: &Series) -> Vec<String> {
    let median = |value: &dyn Fn(&Round) -> Option<f64>| {
        Spread::of(series.rounds.iter().filter_map(value)).map(|spread| spread.median)
    };
    let shown = |value: Option<f64>, show: fn(f64) -> String| value.map_or_else(|| "-".to_owned(), show);
    let lists = series.rounds.iter().any(|round| round.items > 2 * round.calls);
    vec![
        series.name.clone(),
        shown(median(&|round| Some(round.per_second())), number),
        shown(median(&|round| lists.then(|| round.items as f64 / round.seconds)), number),
        shown(median(&|round| Some(round.latency.at(0.5))), millis),
        shown(median(&|round| Some(round.latency.at(0.99))), millis),
        shown(median(&|round| Some(round.latency.at(0.999))), millis),
        cpu_per_call(series),
        shown(median(&|round| round.server_bytes.map(|bytes| bytes as f64)), mebibytes),
        shown(median(&|round| Some(round.per_second() / round.empty_per_s?)), |part| format!("{part:.2}")),
    ]
}

/// Returns the server's CPU time per call in each round, if it is known.
fn cpu_millis(series: &Series) -> Vec<f64> {
    series.rounds.iter().filter_map(|round| Some(round.server_seconds? * 1e3 / round.calls as f64)).collect()
}

fn cpu_per_call(series: &Series) -> String {
    Spread::of(cpu_millis(series)).map_or_else(|| "-".to_owned(), |spread| millis(spread.median))
}

/// Returns a row for each kind of call, if there are several.
fn kinds(series: &Series) -> Vec<Vec<String>> {
    let Some(first) = series.rounds.first() else { return Vec::new() };
    let row = |name: &String| {
        let kinds = || series.rounds.iter().filter_map(|round| Some((round, round.kinds.get(name)?)));
        let median = |value: &dyn Fn(&Round, &crate::results::Kind) -> f64, show: fn(f64) -> String| {
            let spread = Spread::of(kinds().map(|(round, kind)| value(round, kind)));
            spread.map_or_else(String::new, |spread| show(spread.median))
        };
        vec![
            format!("  {name}"),
            median(&|round, kind| kind.calls as f64 / round.seconds, number),
            String::new(),
            median(&|_, kind| kind.latency.at(0.5), millis),
            median(&|_, kind| kind.latency.at(0.99), millis),
            median(&|_, kind| kind.latency.at(0.999), millis),
        ]
    };
    first.kinds.keys().map(row).collect()
}

/// Compares two targets by throughput or, at a fixed rate, by latency.
fn comparison(first: &Series, other: &Series, fixed_rate: bool) -> String {
    let per_second = |series: &Series| series.rounds.iter().map(Round::per_second).collect::<Vec<_>>();
    let time = |series: &Series| series.rounds.iter().map(|round| round.latency.at(0.5)).collect::<Vec<_>>();
    let (ratio, what) = match fixed_rate {
        true => (ratios(&time(other), &time(first)), "times as fast as"),
        false => (ratios(&per_second(first), &per_second(other)), "times the calls of"),
    };
    let Some(Spread { median, low, high }) = ratio else { return String::new() };
    format!("{}: {median:.2} {what} {} ({low:.2} to {high:.2})\n", first.name, other.name)
}

fn errors(series: &Series) -> String {
    let mut text = String::new();
    let failed: u64 = series.rounds.iter().map(|round| round.failed).sum();
    if failed > 0 {
        let calls: u64 = series.rounds.iter().map(|round| round.calls).sum();
        let all = failed + calls;
        write!(text, "{}: {} of {} calls failed", series.name, grouped(failed), grouped(all))
            .expect("strings take everything");
        let first =
            series.rounds.iter().flat_map(|round| round.errors.iter()).max_by_key(|(_, times)| **times);
        if let Some((error, times)) = first {
            write!(text, ", {} of them with: {error}", grouped(*times)).expect("strings take everything");
        }
        text.push('\n');
    }
    text
}

/// Aligns the first column left and the others right. Omits empty columns.
pub(crate) fn aligned(rows: &[Vec<String>]) -> String {
    let columns = rows.iter().map(Vec::len).max().unwrap_or_default();
    let cell = |row: &Vec<String>, column: usize| row.get(column).cloned().unwrap_or_default();
    let told = |column: usize| rows[1..].iter().any(|row| !["", "-"].contains(&cell(row, column).as_str()));
    let columns: Vec<usize> = (0..columns).filter(|column| told(*column)).collect();
    let width = |column: usize| rows.iter().map(|row| cell(row, column).chars().count()).max().unwrap_or(0);
    let mut text = String::new();
    for row in rows {
        let mut line = String::new();
        for column in &columns {
            let (text, width) = (cell(row, *column), width(*column));
            let shown = if *column == 0 { format!("{text:<width$}") } else { format!("  {text:>width$}") };
            line.push_str(&shown);
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Formats a number with three digits, or with all digits before the decimal point.
pub(crate) fn number(value: f64) -> String {
    match value.abs() {
        ..10.0 => format!("{value:.2}"),
        ..100.0 => format!("{value:.1}"),
        _ => grouped(value.round() as u64),
    }
}

/// Formats a time given in milliseconds.
pub(crate) fn millis(value: f64) -> String {
    match value {
        ..1.0 => format!("{} µs", number(value * 1e3)),
        ..1000.0 => format!("{} ms", number(value)),
        _ => format!("{} s", number(value / 1e3)),
    }
}

fn mebibytes(bytes: f64) -> String {
    format!("{} MiB", number(bytes / f64::from(1 << 20)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::{Latency, QUANTILES};

    fn series(name: &str, calls: &[u64]) -> Series {
        let round = |calls: &u64| Round {
            seconds: 2.0,
            calls: *calls,
            latency: Latency { quantiles: QUANTILES.map(|quantile| quantile * 3.0).to_vec() },
            server_seconds: Some(1.0),
            ..Round::default()
        };
        Series { name: name.into(), url: String::new(), rounds: calls.iter().map(round).collect() }
    }

    fn measured() -> Measured {
        Measured {
            workload: "stat".into(),
            clients: 32,
            rate: None,
            syncs_per_s: vec![100.0, 300.0, 200.0],
            targets: vec![series("braid", &[4000, 2000, 4400]), series("lakefs", &[2000, 1000, 2000])],
            ..Measured::default()
        }
    }

    #[test]
    fn a_table_has_a_row_for_each_target_and_compares_with_the_first() {
        let expected = "\nstat: 32 clients, medians of 3 rounds, 200 fdatasync/s\n\n\
            target  calls/s   median     99 %   99.9 %  CPU a call\n\
            braid     2,000  1.50 ms  2.97 ms  3.00 ms      250 µs\n\
            lakefs    1,000  1.50 ms  2.97 ms  3.00 ms      500 µs\n\n\
            braid: 2.00 times the calls of lakefs (2.00 to 2.20)\n";
        assert_eq!(table(&measured()), expected);
    }

    #[test]
    fn a_summary_has_a_row_for_each_workload() {
        let slower = Measured {
            workload: "merge".into(),
            targets: vec![series("braid", &[10]), series("lakefs", &[20])],
            ..measured()
        };
        let expected = "\n\
            calls/s  braid  lakefs         times lakefs  CPU of braid  CPU of lakefs  CPU ratio to lakefs\n\
            stat     2,000   1,000  2.00 (2.00 to 2.20)        250 µs         500 µs  2.00 (2.00 to 2.20)\n\
            merge     5.00    10.0  0.50 (0.50 to 0.50)        100 ms        50.0 ms  0.50 (0.50 to 0.50)\n";
        assert_eq!(summary(&[measured(), slower]), expected);
    }

    #[test]
    fn errors_are_shown() {
        let mut measured = measured();
        let round = &mut measured.targets[1].rounds[0];
        (round.failed, round.errors) = (1000, [("busy".to_owned(), 900)].into());
        assert!(table(&measured).contains("lakefs: 1,000 of 6,000 calls failed, 900 of them with: busy\n"));
    }

    #[test]
    fn at_a_fixed_rate_times_are_compared() {
        let measured = Measured { rate: Some(50.0), ..measured() };
        assert!(table(&measured).contains("braid: 1.00 times as fast as lakefs"), "{}", table(&measured));
    }

    #[test]
    fn times_have_units_that_fit() {
        assert_eq!([0.0123, 1.5, 25.25, 1500.0].map(millis), ["12.3 µs", "1.50 ms", "25.2 ms", "1.50 s"]);
    }
}
