//! Comparison of two runs, which separates changes from noise.

use std::fs;
use std::path::Path;

use anyhow::{Context, ensure};
use clap::ValueEnum;

use crate::results::{FORMAT, Measured, Results, Round, Series};
use crate::statistics::Spread;
use crate::table::{aligned, load, millis, number};
use crate::workload::Workload;

/// Reads the results of a run.
///
/// # Errors
/// If the file cannot be read or contains no results. The error names the file.
pub(crate) fn read(file: &Path) -> anyhow::Result<Results> {
    let name = || file.display().to_string();
    let text = fs::read_to_string(file).with_context(name)?;
    let value: serde_json::Value = serde_json::from_str(&text).with_context(name)?;
    let format = value["format"].as_u64();
    ensure!(
        format == Some(u64::from(FORMAT)),
        "{} does not hold results of this version of braid-bench: their format is {FORMAT}",
        name()
    );
    serde_json::from_value(value).with_context(name)
}

/// Returns a table with a row for each target that both runs measured under the same conditions.
///
/// # Errors
/// If there is no such target.
pub(crate) fn compare(before: &Results, after: &Results) -> anyhow::Result<String> {
    let with_sizes = before.sizes.and(after.sizes).is_some();
    let mut rows = vec![HEADER.map(str::to_owned).to_vec()];
    let mut left_out = String::new();
    for measured in &after.workloads {
        let Some(earlier) = before.workloads.iter().find(|earlier| earlier.workload == measured.workload)
        else {
            continue;
        };
        let (before, after) =
            (conditions(before, earlier, with_sizes), conditions(after, measured, with_sizes));
        if before != after {
            left_out.push_str(&format!(
                "{}: not compared, as there were {before}, then {after}\n",
                measured.workload
            ));
            continue;
        }
        rows.extend(measured.targets.iter().filter_map(|series| {
            let earlier = earlier.targets.iter().find(|earlier| earlier.name == series.name)?;
            row(measured, earlier, series)
        }));
    }
    ensure!(rows.len() > 1, "the two have nothing in common\n{left_out}");
    Ok(format!("{}\n{EXPLANATION}{left_out}", aligned(&rows)))
}

const HEADER: [&str; 6] = ["workload", "target", "before", "after", "change", "verdict"];

const EXPLANATION: &str = "Before and after are medians, with the lowest and the highest round. Where these ranges meet, the change is \
    no larger than what differs from round to round.\n";

fn conditions(results: &Results, measured: &Measured, with_sizes: bool) -> String {
    let workload = Workload::from_str(&measured.workload, false).ok();
    let size = match workload.zip(results.sizes.filter(|_| with_sizes)) {
        Some((workload, sizes)) if workload.uploads() => format!(", --bytes {}", sizes.bytes),
        Some((workload, sizes)) if workload.uses_changes() => format!(", --changes {}", sizes.changes),
        _ => String::new(),
    };
    format!("{} objects, {}{size}", results.objects, load(measured))
}

fn row(measured: &Measured, before: &Series, after: &Series) -> Option<Vec<String>> {
    let fixed = measured.rate.is_some();
    let value = |round: &Round| if fixed { round.latency.at(0.5) } else { round.per_second() };
    let spread = |series: &Series| Spread::of(series.rounds.iter().map(value));
    let (old, new) = (spread(before)?, spread(after)?);
    let better = if fixed { new.median < old.median } else { new.median > old.median };
    let verdict = match (old.meets(new), better) {
        _ if before.rounds.len().min(after.rounds.len()) < 2 => "too few rounds",
        (true, _) => "noise",
        (false, true) => "faster",
        (false, false) => "slower",
    };
    let shown = |spread: Spread| {
        let (unit, show): (&str, fn(f64) -> String) = if fixed { ("", millis) } else { ("/s", number) };
        format!("{}{unit} ({} to {})", show(spread.median), show(spread.low), show(spread.high))
    };
    let change = (new.median / old.median - 1.0) * 100.0;
    let cells = [&measured.workload, &after.name].map(Clone::clone);
    Some([&cells[..], &[shown(old), shown(new), format!("{change:+.0} %"), verdict.to_owned()]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::Sizes;

    fn results(clients: usize, calls: &[u64]) -> Results {
        let round = |calls: &u64| Round { seconds: 1.0, calls: *calls, ..Round::default() };
        let rounds = calls.iter().map(round).collect();
        let series = Series { name: "braid".into(), url: "grpc://a:1".into(), rounds };
        let (workload, targets) = ("stat".to_owned(), vec![series]);
        let measured = Measured { workload, clients, targets, ..Measured::default() };
        Results {
            format: FORMAT,
            started_at: String::new(),
            cores: 2,
            objects: 1000,
            sizes: Some(Sizes { bytes: 5, changes: 20 }),
            workloads: vec![measured],
        }
    }

    #[test]
    fn a_change_is_one_only_beyond_the_noise() {
        let before = results(8, &[1000, 1100, 1050]);
        for (after, verdict, change) in [
            ([1080, 1200, 1150], "noise", "+10 %"),
            ([1150, 1200, 1160], "faster", "+10 %"),
            ([500, 525, 990], "slower", "-50 %"),
        ] {
            let text = compare(&before, &results(8, &after)).unwrap();
            let row = text.lines().nth(1).unwrap();
            assert!(row.ends_with(verdict) && row.contains(change), "{row}");
        }
    }

    #[test]
    fn one_round_tells_nothing_of_the_noise() {
        let text = compare(&results(8, &[1000]), &results(8, &[2000, 2100])).unwrap();
        assert!(text.lines().nth(1).unwrap().ends_with("too few rounds"), "{text}");
    }

    fn with_sizes(workload: &str, bytes: usize, changes: u64) -> Results {
        let mut results = Results { sizes: Some(Sizes { bytes, changes }), ..results(8, &[1]) };
        workload.clone_into(&mut results.workloads[0].workload);
        results
    }

    #[test]
    fn another_size_matters_only_to_workloads_that_use_it() {
        let compared = |workload| compare(&with_sizes(workload, 5, 20), &with_sizes(workload, 9, 30));
        compared("stat").unwrap();
        for (workload, before, after) in
            [("put", "--bytes 5", "--bytes 9"), ("diff", "--changes 20", "--changes 30")]
        {
            let error = compared(workload).unwrap_err().to_string();
            assert!(error.contains(before) && error.contains(after), "{error}");
        }
    }

    #[test]
    fn results_of_an_earlier_release_without_sizes_are_compared() {
        let mut earlier = serde_json::to_value(with_sizes("put", 5, 20)).unwrap();
        earlier.as_object_mut().unwrap().remove("sizes");
        earlier["workloads"][0].as_object_mut().unwrap().remove("connections");
        compare(&serde_json::from_value(earlier).unwrap(), &with_sizes("put", 9, 20)).unwrap();
    }

    #[test]
    fn what_was_measured_otherwise_is_not_compared() {
        let error = compare(&results(8, &[1]), &results(9, &[1])).unwrap_err().to_string();
        assert!(error.contains("1000 objects, 8 clients, then 1000 objects, 9 clients"), "{error}");
        let mut shared = results(8, &[1]);
        shared.workloads[0].connections = Some(1);
        let error = compare(&results(8, &[1]), &shared).unwrap_err().to_string();
        assert!(error.contains("then 1000 objects, 8 clients on 1 gRPC connection"), "{error}");
        let mut divided = results(8, &[1]);
        (divided.workloads[0].generators, divided.workloads[0].branches) = (Some(2), Some(4));
        let error = compare(&results(8, &[1]), &divided).unwrap_err().to_string();
        assert!(error.contains("8 clients, 2 generators, 4 branches"), "{error}");
    }

    #[test]
    fn files_that_hold_something_else_are_refused_by_name() {
        let file = std::env::temp_dir().join(format!("braid-bench-results-{}", std::process::id()));
        for (text, reason) in
            [("", "EOF"), ("{}", "format"), ("{\"format\": 99}", "format"), ("{\"format\": 1}", "missing")]
        {
            fs::write(&file, text).unwrap();
            let error = format!("{:#}", read(&file).unwrap_err());
            assert!(error.contains("braid-bench-results-") && error.contains(reason), "{error}");
        }
        let kept = results(8, &[1000]);
        fs::write(&file, serde_json::to_string(&kept).unwrap()).unwrap();
        assert_eq!(read(&file).unwrap(), kept);
        fs::remove_file(&file).unwrap();
        assert!(format!("{:#}", read(&file).unwrap_err()).contains("braid-bench-results-"));
    }
}
