//! Comparison of two runs, which separates changes from noise.

use std::fs;
use std::path::Path;

use anyhow::{Context, ensure};

use crate::results::{FORMAT, Measured, Results, Round, Series, Sizes};
use crate::statistics::Spread;
use crate::table::{aligned, millis, number};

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
/// If there is no such target, or the runs differ in `--bytes` or `--changes`.
pub(crate) fn compare(before: &Results, after: &Results) -> anyhow::Result<String> {
    if let Some((before, after)) = before.sizes.zip(after.sizes) {
        let options = |Sizes { bytes, changes }| format!("--bytes {bytes} --changes {changes}");
        ensure!(
            before == after,
            "the runs cannot be compared: one had {}, the other {}",
            options(before),
            options(after)
        );
    }
    let mut rows = vec![HEADER.map(str::to_owned).to_vec()];
    let mut left_out = String::new();
    for measured in &after.workloads {
        let Some(earlier) = before.workloads.iter().find(|earlier| earlier.workload == measured.workload)
        else {
            continue;
        };
        if conditions(before, earlier) != conditions(after, measured) {
            let (before, after) = (conditions(before, earlier), conditions(after, measured));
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

fn conditions(results: &Results, measured: &Measured) -> String {
    let rate = measured.rate.map_or_else(String::new, |rate| format!(", {} calls/s due", number(rate)));
    format!("{} objects, {} clients{rate}", results.objects, measured.clients)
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

    fn results(clients: usize, calls: &[u64]) -> Results {
        let round = |calls: &u64| Round { seconds: 1.0, calls: *calls, ..Round::default() };
        let rounds = calls.iter().map(round).collect();
        let series = Series { name: "braid".into(), url: "grpc://a:1".into(), rounds };
        let (workload, targets) = ("stat".to_owned(), vec![series]);
        let measured = Measured { workload, clients, rate: None, syncs_per_s: Vec::new(), targets };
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

    #[test]
    fn other_sizes_are_refused_unless_an_earlier_release_left_them_out() {
        let before = results(8, &[1]);
        let larger = Results { sizes: Some(Sizes { bytes: 9, changes: 20 }), ..before.clone() };
        let error = compare(&before, &larger).unwrap_err().to_string();
        assert!(error.contains("--bytes 5 --changes 20, the other --bytes 9"), "{error}");
        let mut earlier = serde_json::to_value(&before).unwrap();
        earlier.as_object_mut().unwrap().remove("sizes");
        compare(&serde_json::from_value(earlier).unwrap(), &larger).unwrap();
    }

    #[test]
    fn what_was_measured_otherwise_is_not_compared() {
        let error = compare(&results(8, &[1]), &results(9, &[1])).unwrap_err().to_string();
        assert!(error.contains("1000 objects, 8 clients, then 1000 objects, 9 clients"), "{error}");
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
