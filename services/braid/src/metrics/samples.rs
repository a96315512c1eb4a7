//! Values that are read at scrape time from components with their own counters.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::{Arc, Weak};

use braid_boxed::boxed;
use parking_lot::Mutex;

/// Sampled values by metric and labels. Values from several sources are summed.
#[derive(Debug, Default)]
pub(crate) struct Samples(BTreeMap<&'static str, BTreeMap<String, f64>>);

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

    /// Adds a value. Label values must not need escaping.
    pub(crate) fn add(&mut self, metric: &'static str, labels: &[(&str, &str)], value: f64) {
        let mut text = String::new();
        for (name, value) in labels {
            let sign = if text.is_empty() { '{' } else { ',' };
            write!(text, "{sign}{name}=\"{value}\"").expect("a string takes everything");
        }
        if !text.is_empty() {
            text.push('}');
        }
        *self.0.entry(metric).or_default().entry(text).or_default() += value;
    }

    /// Returns the samples of each metric, as lines without its name.
    pub(super) fn lines(&self) -> impl Iterator<Item = (&'static str, Vec<String>)> + '_ {
        self.0.iter().map(|(metric, samples)| {
            (*metric, samples.iter().map(|(labels, value)| format!("{labels} {value}")).collect())
        })
    }
}
