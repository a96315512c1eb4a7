//! The runs of jobs that have ended in this process, although their rows may not say so.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use braid_types::Time;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::Instant;

/// A run that is over.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AbandonedRun {
    pub(crate) fence: u64,
    /// The end of its lease, if the run may never have been stored. Another process may then have begun one with its fence.
    pub(crate) only_until: Option<Time>,
    /// The time from which none of its deletions can reach the bucket.
    pub(crate) settled: Instant,
}

/// The runs by the keys of their jobs, each with the time from which it is forgotten. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct AbandonedRuns(Arc<Mutex<HashMap<Bytes, Vec<Remembered>>>>);

type Remembered = (AbandonedRun, Instant);

impl AbandonedRuns {
    /// Remembers a run for as long as its lease can last.
    pub(crate) fn add(&self, key: Bytes, run: AbandonedRun, lifetime: Duration) {
        let (mut jobs, now) = (self.0.lock(), Instant::now());
        jobs.retain(|_, runs| {
            runs.retain(|(_, forgotten)| now < *forgotten);
            !runs.is_empty()
        });
        jobs.entry(key).or_default().push((run, now + lifetime));
    }

    /// Forgets the runs of a job that has a new one, which may have the same fence.
    pub(crate) fn forget(&self, key: &[u8]) {
        self.0.lock().remove(key);
    }

    /// Returns whether the run that has a job's lease is one of these, and can do nothing more.
    pub(crate) fn is_over(&self, key: &[u8], fence: u64, until: Time) -> bool {
        let is_that_run =
            |run: &AbandonedRun| run.fence == fence && run.only_until.is_none_or(|own| own == until);
        let (jobs, now) = (self.0.lock(), Instant::now());
        jobs.get(key)
            .into_iter()
            .flatten()
            .any(|(run, forgotten)| is_that_run(run) && (run.settled..*forgotten).contains(&now))
    }
}
