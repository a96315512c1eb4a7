//! Offloading of parts of large trees to workers.

use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_types::{Code, Error};
use bytes::Bytes;

use crate::health::Health;
use crate::outcome::Outcome;
use crate::workers::{Member, Workers};

/// Name of the metric that counts parts.
const PARTS: &str = "braid_worker_parts_total";

/// Maximum number of workers tried for one part.
const ATTEMPTS: usize = 2;

/// Health and load of a worker's computations.
#[derive(Debug, Default)]
pub(crate) struct Computing {
    health: Health,
    under_way: AtomicUsize,
}

impl Workers {
    /// Returns the number of workers that are healthy enough to compute parts.
    pub fn computing(&self) -> usize {
        self.list().iter().filter(|member| !member.computing.health.rests()).count()
    }

    /// Computes a part on the least loaded worker, and retries on another if that fails.
    ///
    /// # Errors
    /// [`Code::Unavailable`] if no worker computed it.
    #[boxed]
    pub async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        let mut tried: Vec<String> = Vec::new();
        let mut members = self.list();
        members.sort_by_key(|member| member.computing.under_way.load(Ordering::Relaxed));
        for member in members {
            if tried.len() == ATTEMPTS {
                break;
            }
            if member.computing.health.is_good() {
                match member.compute(task.clone()).await {
                    Ok(part) => return Ok(part),
                    Err(error) => tried.push(error.to_string()),
                }
            }
        }
        let message = match tried.is_empty() {
            true => "no worker is available".to_owned(),
            false => tried.join("; "),
        };
        Err(Error::new(Code::Unavailable, "workers", message))
    }
}

impl Member {
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        let _under_way = InFlight::begin(&self.computing.under_way);
        let computed = self.worker.compute(task).await;
        match &computed {
            Ok(_) => {
                Outcome::Found.count(PARTS);
                self.computing.health.succeeded();
            }
            Err(error) => {
                Outcome::Failed.count(PARTS);
                self.computing.health.failed();
                tracing::debug!(worker = self.place.name, %error, "a worker failed to compute a part");
            }
        }
        computed
    }
}

/// Guard that counts a part as in flight until it is dropped.
struct InFlight<'a>(&'a AtomicUsize);

impl<'a> InFlight<'a> {
    fn begin(count: &'a AtomicUsize) -> Self {
        count.fetch_add(1, Ordering::Relaxed);
        Self(count)
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}
