//! What the key-value stores of this process have done so far, summed from their metrics.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use metrics::{Counter, Gauge, Histogram, HistogramFn, Key, KeyName, Metadata, Recorder, SharedString, Unit};

/// Keys that were written or locked.
pub(crate) static MUTATIONS: Count = Count(LazyLock::new(Arc::default));
/// Calls to TiKV's stores and to PD, with the requests for timestamps.
pub(crate) static TIKV_CALLS: Count = Count(LazyLock::new(Arc::default));

/// A running total.
pub(crate) struct Count(LazyLock<Arc<AtomicU64>>);

impl Count {
    pub(crate) fn so_far(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

impl HistogramFn for &Count {
    fn record(&self, _: f64) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

/// Starts counting for the whole process. Can succeed only once.
pub(crate) fn start() -> anyhow::Result<()> {
    Ok(metrics::set_global_recorder(Only)?)
}

/// A recorder that ignores all other metrics.
struct Only;

impl Recorder for Only {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        match key.name() {
            "braid_kv_mutations_total" | "braid_tikv_mutations_total" => {
                Counter::from_arc(Arc::<AtomicU64>::clone(&MUTATIONS.0))
            }
            "braid_tikv_calls_total" => Counter::from_arc(Arc::<AtomicU64>::clone(&TIKV_CALLS.0)),
            _ => Counter::noop(),
        }
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
        match key.name() {
            "braid_tikv_timestamp_batch" => Histogram::from_arc(Arc::new(&TIKV_CALLS)),
            _ => Histogram::noop(),
        }
    }
}
