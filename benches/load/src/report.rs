//! The HTML report: a single file with plots and explanations.

mod plot;

use std::fmt::Write;

use clap::ValueEnum;

use crate::count::grouped;
use crate::results::{Latency, Measured, QUANTILES, Results, Round, Series};
use crate::statistics::Spread;
use crate::table::table;
use crate::workload::Workload;
use plot::{Bar, Curve};

const STYLE: &str = include_str!("report/style.css");

/// Renders the report.
pub(crate) fn page(results: &Results) -> String {
    let mut body = String::new();
    for measured in &results.workloads {
        body.push_str(&section(measured));
    }
    let (objects, cores) = (grouped(results.objects), results.cores);
    let started = escape(&results.started_at);
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
        <meta name=\"viewport\" content=\"width=device-width\">\n<title>braid-bench, {started}</title>\n\
        <style>\n{STYLE}</style>\n<main>\n<h1>Load on versioned data</h1>\n\
        <p>Measured by braid-bench on {started}, from a machine with {cores} processors, on repositories of {objects} objects. \
        The targets had their turns one after the other, in each round anew, so that what slowed the machine slowed all of \
        them.</p>\n<ul>\n{}</ul>\n{EXPLANATION}{body}</main>\n</html>\n",
        targets(results)
    )
}

const EXPLANATION: &str = "<h2>How to read the plots</h2>\n\
    <p><b>Calls in a second</b>: the bar ends at the median of all rounds, and each dot is a round. Where the dots of two targets \
    mix, the difference is no larger than the noise.</p>\n\
    <p><b>Time of a call</b>: how long the fastest 50 %, 90 %, 99 % and so on of the calls took at most. Both axes are logarithmic. \
    A line that rises late has few slow calls; what is to the right is what users with many calls meet.</p>\n";

fn targets(results: &Results) -> String {
    let mut seen: Vec<(&str, &str)> = Vec::new();
    for series in results.workloads.iter().flat_map(|measured| &measured.targets) {
        if !seen.contains(&(&series.name, &series.url)) {
            seen.push((&series.name, &series.url));
        }
    }
    let item = |(name, url): (&str, &str)| format!("<li><b>{}</b>: {}</li>\n", escape(name), escape(url));
    seen.into_iter().map(item).collect()
}

fn section(measured: &Measured) -> String {
    let workload = Workload::from_str(&measured.workload, false);
    let mut text = format!("<section>\n<h2>{}</h2>\n", escape(&measured.workload));
    if let Ok(workload) = workload {
        writeln!(text, "<p>{}.</p>", escape(&workload.description())).expect("strings take everything");
    }
    let rate = |round: &Round| round.per_second();
    text.push_str(&plot::bars("Calls in a second", &bars(measured, rate)));
    text.push_str(&plot::curves("Time of a call", &measured.targets.iter().map(curve).collect::<Vec<_>>()));
    writeln!(text, "<pre>{}</pre>\n</section>", escape(table(measured).trim()))
        .expect("strings take everything");
    text
}

fn bars(measured: &Measured, value: impl Fn(&Round) -> f64) -> Vec<Bar> {
    let bar = |series: &Series| {
        let rounds: Vec<f64> = series.rounds.iter().map(&value).collect();
        let median = Spread::of(rounds.iter().copied()).map_or(0.0, |spread| spread.median);
        Bar { name: escape(&series.name), median, rounds }
    };
    measured.targets.iter().map(bar).collect()
}

/// Returns the median latency over all rounds for each quantile.
fn curve(series: &Series) -> Curve {
    let latencies: Vec<&Latency> = series.rounds.iter().map(|round| &round.latency).collect();
    let time = |quantile: f64| Spread::of(latencies.iter().map(|latency| latency.at(quantile)));
    let points = QUANTILES.into_iter().filter(|quantile| *quantile < 1.0);
    let points = points.filter_map(|quantile| Some((quantile, time(quantile)?.median)));
    Curve { name: escape(&series.name), points: points.collect() }
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::FORMAT;

    fn results() -> Results {
        let round = |calls| Round {
            seconds: 1.0,
            calls,
            latency: Latency { quantiles: QUANTILES.map(|quantile| quantile * 2.0).to_vec() },
            failed: 1,
            errors: [("<script>".to_owned(), 1)].into(),
            ..Round::default()
        };
        let series = |name: &str| Series {
            name: name.to_owned(),
            url: format!("grpc://{name}:1"),
            rounds: vec![round(1000), round(1100)],
        };
        let measured = Measured {
            workload: "stat".into(),
            clients: 4,
            rate: None,
            syncs_per_s: Vec::new(),
            targets: vec![series("a"), series("b")],
            ..Measured::default()
        };
        Results {
            format: FORMAT,
            started_at: "today".into(),
            cores: 2,
            objects: 10_000,
            sizes: None,
            workloads: vec![measured],
        }
    }

    #[test]
    fn a_page_stands_alone_and_says_what_was_measured() {
        let page = page(&results());
        for part in [
            "10,000 objects",
            "<h2>stat</h2>",
            "Lookups of committed objects anywhere in the lake",
            "grpc://b:1",
            "1,050",
            "99.9 %",
        ] {
            assert!(page.contains(part), "'{part}' is missing in {page}");
        }
        for other in ["<script", "src=", "href=", "@import", "url("] {
            assert!(!page.contains(other), "{other}");
        }
        assert_eq!(page.matches("<svg").count(), page.matches("</svg>").count());
        assert_eq!(page.matches("<circle").count(), 4, "a dot for each round");
    }
}
