//! Limits shared by all requests to one store: concurrency, hedging and retries.

mod budget;
mod connector;
mod latency;
mod retries;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use metrics::{Counter, Gauge, Histogram};
use tokio::sync::{Semaphore, SemaphorePermit};

use budget::Budget;
use latency::Latency;

pub(super) use connector::through;
pub(super) use retries::Retries;

/// The share of reads that may be hedged, and the maximum saved balance.
const HEDGES: (f64, f64) = (0.05, 10.0);

/// The share of requests that may be retried, and the maximum saved balance.
const RETRIES: (f64, f64) = (0.2, 100.0);

/// The traffic with one store: the ordinary buckets of a region, or a directory bucket.
#[derive(Debug)]
pub(super) struct Traffic {
    store: String,
    places: Semaphore,
    reads: Latency,
    listings: Latency,
    hedges: Budget,
    retries: Budget,
    meters: OnceLock<Meters>,
}

/// The metrics of the store.
#[derive(Debug)]
struct Meters {
    under_way: Gauge,
    seconds: Histogram,
    waited: Counter,
    hedged: Counter,
    retried: Counter,
    refused: Counter,
}

impl Traffic {
    /// Allows at most `most` requests in flight.
    pub(super) fn new(store: impl Into<String>, most: usize) -> Arc<Self> {
        Arc::new(Self {
            store: store.into(),
            places: Semaphore::new(most.clamp(1, Semaphore::MAX_PERMITS)),
            reads: Latency::default(),
            listings: Latency::default(),
            hedges: Budget::new(HEDGES.0, HEDGES.1),
            retries: Budget::new(RETRIES.0, RETRIES.1),
            meters: OnceLock::new(),
        })
    }

    /// Returns the metrics. They are created on first use, because the process does not collect metrics
    /// earlier.
    fn meters(&self) -> &Meters {
        self.meters.get_or_init(|| {
            let store = || self.store.clone();
            Meters {
                under_way: metrics::gauge!("braid_s3_requests_under_way", "store" => store()),
                seconds: metrics::histogram!("braid_s3_request_seconds", "store" => store()),
                waited: metrics::counter!("braid_s3_requests_delayed_total", "store" => store()),
                hedged: metrics::counter!("braid_s3_requests_hedged_total", "store" => store()),
                retried: metrics::counter!("braid_s3_requests_retried_total", "store" => store()),
                refused: metrics::counter!("braid_s3_retries_refused_total", "store" => store()),
            }
        })
    }

    /// Waits for a permit to send a request.
    async fn place(&self) -> SemaphorePermit<'_> {
        if let Ok(place) = self.places.try_acquire() {
            return place;
        }
        self.meters().waited.increment(1);
        self.places.acquire().await.expect("nobody closes it")
    }

    /// Records a response.
    fn answered(&self, time: Duration) {
        self.meters().seconds.record(time);
        self.hedges.earn();
        self.retries.earn();
    }

    /// Returns whether an unusually slow read may be hedged.
    fn may_hedge(&self) -> bool {
        let may = self.hedges.take();
        if may {
            self.meters().hedged.increment(1);
        }
        may
    }

    /// Returns whether a failed request may be retried.
    fn allows_retry(&self) -> bool {
        let allows = self.retries.is_left();
        if !allows {
            self.meters().refused.increment(1);
        }
        allows
    }

    /// Takes a retry from the budget. Returns whether one was available.
    pub(super) fn retry(&self) -> bool {
        let allows = self.allows_retry();
        if allows {
            self.retried();
        }
        allows
    }

    /// Counts a retry.
    fn retried(&self) {
        self.retries.take();
        self.meters().retried.increment(1);
    }
}
