//! Values that are read at scrape time from components with their own counters.
//!
//! They bypass the recorder, whose counters hold only whole numbers, and which would keep a series after its source has dropped it.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use braid_boxed::boxed;
use metrics::{Key, Label};
use metrics_exporter_prometheus::LabelSet;
use metrics_exporter_prometheus::formatting::{write_help_line, write_metric_line, write_type_line};
use parking_lot::Mutex;

use super::table::METRICS;

/// Sampled values by metric and labels. Values from several sources are summed.
#[derive(Debug, Default)]
pub(crate) struct Samples(BTreeMap<&'static str, BTreeMap<Vec<Label>, f64>>);

/// A component with its own counters.
#[boxed]
pub(crate) trait Source: Send + Sync {
    /// Adds the current values to `samples`.
    async fn read(&self, samples: &mut Samples);
}

/// The sources of this process.
static SOURCES: Mutex<Vec<Weak<dyn Source>>> = Mutex::new(Vec::new());

/// Registers `source` until it is dropped.
pub(crate) fn read_from<S: Source + 'static>(source: &Arc<S>) {
    let source = Arc::downgrade(source);
    SOURCES.lock().push(source);
}

impl Samples {
    /// Collects the current values of all sources.
    pub(super) async fn of_sources() -> Self {
        let sources: Vec<Arc<dyn Source>> = {
            let mut sources = SOURCES.lock();
            sources.retain(|source| source.strong_count() > 0);
            sources.iter().filter_map(Weak::upgrade).collect()
        };
        let mut samples = Self::default();
        for source in sources {
            source.read(&mut samples).await;
        }
        samples
    }

    /// Adds a value of a metric from the table.
    pub(crate) fn add(&mut self, metric: &'static str, labels: &[(&'static str, &str)], value: f64) {
        let labels = labels.iter().map(|&(name, value)| Label::new(name, value.to_owned())).collect();
        *self.0.entry(metric).or_default().entry(labels).or_default() += value;
    }

    /// Appends the values to a page in Prometheus's text format.
    pub(super) fn write_to(mut self, page: &mut String) {
        for metric in METRICS {
            let Some(series) = self.0.remove(metric.name) else { continue };
            write_help_line(page, metric.name, None, None, metric.help);
            write_type_line(page, metric.name, None, None, &metric.kind.to_string());
            for (labels, value) in series {
                let labels =
                    LabelSet::from_key_and_global(&Key::from_parts(metric.name, labels), &Default::default());
                write_metric_line::<&str, f64>(page, metric.name, None, &labels, None, value, None);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_are_summed_and_counters_keep_their_fractions() {
        let (mut samples, mut page) = (Samples::default(), String::new());
        samples.add("braid_cache_bytes", &[("cache", "files")], 5.0);
        samples.add("braid_cache_bytes", &[("cache", "files")], 2.0);
        samples.add("braid_process_cpu_seconds_total", &[], 0.25);
        samples.write_to(&mut page);
        for lines in [
            "# TYPE braid_cache_bytes gauge\nbraid_cache_bytes{cache=\"files\"} 7\n",
            "# TYPE braid_process_cpu_seconds_total counter\nbraid_process_cpu_seconds_total 0.25\n",
        ] {
            assert!(page.contains(lines), "{page}");
        }
    }
}
