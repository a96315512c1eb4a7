//! The file format of results.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

use crate::workload::ReadAt;

/// Version of the format, incremented when it changes.
pub(crate) const FORMAT: u32 = 1;

/// The latency quantiles that are recorded.
pub(crate) const QUANTILES: [f64; 12] =
    [0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 0.995, 0.999, 0.9999, 1.0];

/// Results of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Results {
    pub(crate) format: u32,
    /// Start time.
    pub(crate) started_at: String,
    /// Number of cores of the load generator's machine.
    pub(crate) cores: usize,
    pub(crate) objects: u64,
    /// Absent in the files of earlier releases.
    pub(crate) sizes: Option<Sizes>,
    pub(crate) workloads: Vec<Measured>,
}

/// The options `--bytes` and `--changes` of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Sizes {
    pub(crate) bytes: usize,
    pub(crate) changes: u64,
}

/// Results of a workload.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Measured {
    pub(crate) workload: String,
    pub(crate) clients: usize,
    /// Number of connections that the clients of a gRPC target share; `None` if each has its own.
    pub(crate) connections: Option<usize>,
    /// Scheduled calls per second; `None` for a closed loop.
    pub(crate) rate: Option<f64>,
    /// Number of generators, if there are several. Clients, connections and the rate are their totals.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) generators: Option<usize>,
    /// The kind of ref that was read, unless it is a branch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) at: Option<ReadAt>,
    /// Number of branches among which the clients were divided, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) branches: Option<usize>,
    /// The option `--calls`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) calls_per_client: Option<usize>,
    /// Pages appended to a file and synced per second, for each round.
    pub(crate) syncs_per_s: Vec<f64>,
    pub(crate) targets: Vec<Series>,
}

/// The rounds of one target.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Series {
    pub(crate) name: String,
    pub(crate) url: String,
    pub(crate) rounds: Vec<Round>,
}

/// One turn of one target.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Round {
    pub(crate) seconds: f64,
    pub(crate) calls: u64,
    /// Number of items returned by listings and similar calls.
    pub(crate) items: u64,
    pub(crate) failed: u64,
    pub(crate) errors: BTreeMap<String, u64>,
    pub(crate) latency: Latency,
    /// Results by kind of call, if there are several kinds.
    pub(crate) kinds: BTreeMap<String, Kind>,
    /// No-op calls per second with the same number of clients.
    pub(crate) empty_per_s: Option<f64>,
    /// CPU time of the server's processes, and of the generators.
    pub(crate) server_seconds: Option<f64>,
    pub(crate) client_seconds: f64,
    pub(crate) server_bytes: Option<u64>,
}

/// Results for one kind of call.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Kind {
    pub(crate) calls: u64,
    pub(crate) latency: Latency,
}

/// Latency in milliseconds at each of [`QUANTILES`].
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Latency {
    pub(crate) quantiles: Vec<f64>,
}

impl Latency {
    /// Converts a histogram of nanoseconds.
    pub(crate) fn of(times: &Histogram<u64>) -> Self {
        let millis = |quantile| times.value_at_quantile(quantile) as f64 / 1e6;
        Self { quantiles: QUANTILES.into_iter().map(millis).collect() }
    }

    /// Returns the latency at one of [`QUANTILES`].
    pub(crate) fn at(&self, quantile: f64) -> f64 {
        let place = QUANTILES.iter().position(|kept| *kept == quantile);
        place.and_then(|place| self.quantiles.get(place)).copied().unwrap_or_default()
    }
}

impl Round {
    /// Returns the successful calls per second.
    pub(crate) fn per_second(&self) -> f64 {
        self.calls as f64 / self.seconds
    }
}
