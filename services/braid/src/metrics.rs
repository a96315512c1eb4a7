//! Prometheus metrics of this process: `GET /metrics`.

mod process;
mod samples;
mod sources;
mod table;

use std::sync::OnceLock;
use std::time::Duration;

use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

pub(crate) use samples::read_from;
use samples::{Samples, Source};
pub use table::{Kind, METRICS, Metric, Unit};

/// Interval at which measurements are aggregated. They use memory until then.
const UPKEEP: Duration = Duration::from_secs(5);

/// Histogram bucket bounds for durations, in seconds.
const SECONDS: [f64; 14] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 10.0, 60.0];
/// Histogram bucket bounds for batch sizes.
const BATCH: [f64; 7] = [1.0, 2.0, 4.0, 16.0, 64.0, 256.0, 1024.0];

/// Renders all metrics in Prometheus's text format. Returns `None` if the process has another recorder.
pub(crate) async fn page() -> Option<String> {
    let mut page = meters()?.render();
    let mut read = Samples::of_sources().await;
    braid_resources::memory_budget::budget().read(&mut read).await;
    process::read(&mut read);
    read.write_to(&mut page);
    Some(page)
}

/// Returns the process's recorder, installed by the first call, or `None` if the process has another one.
fn meters() -> Option<&'static PrometheusHandle> {
    static METERS: OnceLock<Option<PrometheusHandle>> = OnceLock::new();
    let install = || builder().install_recorder().ok().inspect(|_| METRICS.iter().for_each(Metric::describe));
    METERS.get_or_init(install).as_ref()
}

fn builder() -> PrometheusBuilder {
    PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &SECONDS)
        .and_then(|builder| builder.set_buckets_for_metric(Matcher::Suffix("_batch".to_owned()), &BATCH))
        .expect("there are bounds")
}

/// Starts recording, and aggregates measurements periodically until `stop`.
pub(crate) fn keep_up(stop: CancellationToken) -> impl Future<Output = ()> {
    let meters = meters();
    async move {
        if let Some(meters) = meters {
            sum_up(meters, stop).await;
        }
    }
}

async fn sum_up(meters: &PrometheusHandle, stop: CancellationToken) {
    let mut ticks = tokio::time::interval(UPKEEP);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while stop.run_until_cancelled(ticks.tick()).await.is_some() {
        meters.run_upkeep();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measurements_fall_into_buckets() {
        let recorder = builder().build_recorder();
        let handle = recorder.handle();
        metrics::with_local_recorder(&recorder, || {
            metrics::counter!("calls_total", "call" => "KvGet").increment(2);
            metrics::histogram!("call_seconds").record(0.003);
        });
        let said = handle.render();
        assert!(said.contains("calls_total{call=\"KvGet\"} 2"), "{said}");
        assert!(said.contains("call_seconds_bucket{le=\"0.0025\"} 0"), "{said}");
        assert!(said.contains("call_seconds_bucket{le=\"0.005\"} 1"), "{said}");
    }
}
