//! Checks of the metrics documentation, the dashboard and the alerts against the actual metrics.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use braid::{Kind, METRICS, Metric};

/// Returns the words of a text that may be metric names.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_part = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
    text.split(move |c| !is_part(c)).filter(|word| word.len() > "braid_".len() && word.starts_with("braid_"))
}

/// Returns the metric that has samples with this name.
fn sampled_as(name: &str) -> Option<&'static Metric> {
    let parts = ["_bucket", "_sum", "_count"];
    let base = parts.iter().find_map(|part| name.strip_suffix(part));
    METRICS.iter().find(|metric| match metric.kind {
        Kind::Histogram => Some(metric.name) == base,
        Kind::Counter | Kind::Gauge => metric.name == name,
    })
}

#[test]
fn the_page_of_metrics_has_every_metric_and_no_other() {
    let page = braid_test_inputs::text("docs/reference/metrics.md");
    let listed: Vec<&str> = page.lines().filter(|line| line.starts_with("| `braid_")).collect();
    let rows = METRICS.iter().map(|Metric { name, kind, unit, labels, help, .. }| {
        let labels: Vec<String> = labels.iter().map(|label| format!("`{label}`")).collect();
        format!("| `{name}` | {kind} | {unit} | {} | {help} |", labels.join(", "))
    });
    let rows: Vec<String> = rows.collect();
    for (row, line) in rows.iter().zip(&listed) {
        assert_eq!(row, line, "the rows are in the order of the code");
    }
    assert_eq!(rows.len(), listed.len());
}

/// Collects the product's sources, excluding tests.
fn sources(folder: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.is_dir() && !["tests", "testing", "examples"].contains(&name) {
            sources(&path, found);
        } else if name.ends_with(".rs") && !["tests.rs", "table.rs"].contains(&name) {
            let source = fs::read_to_string(&path).unwrap();
            found.push(source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_owned());
        }
    }
}

#[test]
fn the_code_counts_every_metric_and_no_other() {
    let mut found = Vec::new();
    for folder in ["crates", "services"] {
        sources(&braid_test_inputs::file(folder), &mut found);
    }
    let texts = || found.iter().flat_map(|source| source.split('"').skip(1).step_by(2));
    let counted: BTreeSet<&str> = METRICS.iter().map(|metric| metric.name).collect();
    let quoted: BTreeSet<&str> = texts().collect();
    for name in &counted {
        assert!(quoted.contains(name), "nothing counts '{name}'");
    }
    let named = texts().filter(|text| words(text).next() == Some(text));
    let given = ["counter!(\"", "gauge!(\"", "histogram!(\""].into_iter().flat_map(|call| {
        found
            .iter()
            .flat_map(move |source| source.split(call).skip(1).filter_map(|rest| rest.split('"').next()))
    });
    let unlisted: BTreeSet<&str> = named.chain(given).filter(|name| !counted.contains(name)).collect();
    assert_eq!(unlisted, BTreeSet::new(), "these are not in the table of metrics");
}

#[test]
fn dashboard_and_alerts_use_metrics_that_there_are() {
    for (path, least) in [("deploy/grafana/braid.json", 30), ("deploy/prometheus/braid-rules.yaml", 10)] {
        let text = braid_test_inputs::text(path);
        let used: BTreeSet<&str> = words(&text).collect();
        assert!(used.len() >= least, "{path}: {used:?}");
        for name in used {
            assert!(sampled_as(name).is_some(), "{path} uses '{name}', which is no metric");
        }
    }
}

#[test]
fn every_alert_has_its_section_in_the_manual() {
    let rules = braid_test_inputs::text("deploy/prometheus/braid-rules.yaml");
    let mut alerts = BTreeSet::new();
    for rule in rules.split("- alert: ").skip(1) {
        let name = rule.lines().next().unwrap();
        let link = rule.split("runbook_url: ").nth(1).and_then(|rest| rest.lines().next());
        assert_eq!(link, Some(&*format!("docs/operations/alerts.md#{}", name.to_lowercase())), "{name}");
        alerts.insert(name);
    }
    let page = braid_test_inputs::text("docs/operations/alerts.md");
    let sections: BTreeMap<&str, &str> =
        page.split("\n## ").skip(1).filter_map(|section| section.split_once('\n')).collect();
    assert!(alerts.len() > 8);
    assert_eq!(alerts, sections.keys().copied().collect());
    for (name, text) in sections {
        for part in ["**Meaning:**", "**Look at:**", "**Do:**"] {
            assert!(text.contains(part), "{name} lacks {part}");
        }
    }
}

#[test]
fn the_chart_has_the_same_dashboard_and_alerts() {
    for (path, copy) in [
        ("deploy/grafana/braid.json", "helm/braid/files/braid.json"),
        ("deploy/prometheus/braid-rules.yaml", "helm/braid/files/braid-rules.yaml"),
    ] {
        assert!(
            braid_test_inputs::text(path) == braid_test_inputs::text(copy),
            "{copy} is not {path}: `make chart` copies it"
        );
    }
}
