//! Prometheus's text format, with names and descriptions from the [table](super::table).

use std::collections::BTreeMap;
use std::fmt::Write;

use super::samples::Samples;
use super::table::Metric;

/// The samples of a metric under one of its names.
struct Family<'a> {
    help: &'a str,
    kind: String,
    /// The samples, without the metric's name.
    samples: Vec<String>,
}

/// Renders `counted`, which is already in the text format, and `read` as one page. With `aliases`, metrics
/// also appear under their older names.
pub(super) fn page(counted: &str, read: &Samples, aliases: bool) -> String {
    let mut families = BTreeMap::new();
    for block in counted.split("# TYPE ").skip(1) {
        let (head, lines) = block.split_once('\n').unwrap_or((block, ""));
        let (name, kind) = head.split_once(' ').unwrap_or((head, "untyped"));
        let samples = lines.lines().filter_map(|line| line.strip_prefix(name)).map(str::to_owned).collect();
        add(&mut families, name, kind, samples, aliases);
    }
    for (name, samples) in read.lines() {
        add(&mut families, name, "untyped", samples, aliases);
    }
    let mut page = String::new();
    for (name, Family { help, kind, samples }) in families {
        write!(page, "# HELP {name} {help}\n# TYPE {name} {kind}\n").expect("a string takes everything");
        for sample in samples {
            writeln!(page, "{name}{sample}").expect("a string takes everything");
        }
    }
    page
}

/// Adds the samples recorded under a name. A metric that is not in the table keeps its recorded name and
/// kind.
fn add<'a>(
    families: &mut BTreeMap<&'a str, Family<'a>>,
    name: &'a str,
    kind: &str,
    samples: Vec<String>,
    aliases: bool,
) {
    let Some(metric) = Metric::counted_as(name) else {
        families.insert(name, Family { help: "", kind: kind.to_owned(), samples });
        return;
    };
    let family = |samples| Family { help: metric.help, kind: metric.kind.to_string(), samples };
    if let Some(alias) = metric.alias().filter(|_| aliases) {
        families.insert(alias, family(samples.clone()));
    }
    families.insert(metric.name, family(samples));
}

#[cfg(test)]
mod tests {
    use super::*;

    const COUNTED: &str = "# TYPE tikv_calls_total counter\ntikv_calls_total{call=\"KvGet\"} 2\n\n\
                           # TYPE tikv_call_seconds histogram\ntikv_call_seconds_bucket{le=\"+Inf\"} 1\n\
                           tikv_call_seconds_sum 0.5\ntikv_call_seconds_count 1\n\n# TYPE other gauge\nother 7\n\n";

    fn shown(aliases: bool) -> String {
        let mut read = Samples::default();
        read.add("braid_cache_bytes", &[("cache", "files")], 5.0);
        read.add("braid_cache_bytes", &[("cache", "files")], 2.0);
        page(COUNTED, &read, aliases)
    }

    #[test]
    fn metrics_have_their_prefix_and_their_description() {
        let calls = Metric::counted_as("tikv_calls_total").unwrap().help;
        let expected = [
            &format!("# HELP braid_tikv_calls_total {calls}\n# TYPE braid_tikv_calls_total counter\n"),
            "braid_tikv_calls_total{call=\"KvGet\"} 2\n",
            "# TYPE braid_tikv_call_seconds histogram\nbraid_tikv_call_seconds_bucket{le=\"+Inf\"} 1\n",
            "braid_tikv_call_seconds_sum 0.5\nbraid_tikv_call_seconds_count 1\n",
            "# TYPE braid_cache_bytes gauge\nbraid_cache_bytes{cache=\"files\"} 7\n",
            "# TYPE other gauge\nother 7\n",
        ];
        for aliases in [true, false] {
            let page = shown(aliases);
            assert!(expected.iter().all(|text| page.contains(text)), "{page}");
        }
    }

    #[test]
    fn older_names_are_served_until_they_are_turned_off() {
        let older = "# TYPE tikv_calls_total counter\ntikv_calls_total{call=\"KvGet\"} 2\n";
        assert!(shown(true).contains(older));
        assert!(!shown(false).contains("\ntikv_"));
    }
}
