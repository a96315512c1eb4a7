//! The objects that a run could not delete. It deletes the others, and fails at its end.

use braid_types::{Code, Error, Result};

/// Number of failures at which a run gives up. Each costs a request, and the server may lack the permission for all objects.
const MOST: usize = 10_000;
/// Number of runs in a row after which a transient failure of some objects counts as lasting.
const RUNS: u64 = 3;
/// Number of further objects that the error names.
const NAMED: usize = 4;

/// The errors of the objects that one run could not delete.
#[derive(Debug, Default)]
pub struct FailedDeletions(Vec<Error>);

impl FailedDeletions {
    /// Adds the failures of one batch. Returns whether the run should go on.
    pub fn add(&mut self, failed: &[Error]) -> bool {
        metrics::counter!("braid_failed_deletions_total").increment(failed.len() as u64);
        self.0.extend_from_slice(failed);
        self.0.len() < MOST
    }

    /// Returns whether no deletion has failed.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails if an object is left. `again` tells how to start the job again.
    pub fn report(&self, runs_since_progress: u64, again: &str) -> Result<()> {
        let Some((first, others)) = self.0.split_first() else { return Ok(()) };
        let address = first.subject();
        let others: Vec<_> =
            others.iter().take(NAMED).map(|error| format!(", '{}'", error.subject())).collect();
        let message = format!(
            "{} of the due objects could not be deleted, such as '{address}' ({first}){}: check the bucket's policy and locks, and {again}",
            self.0.len(),
            others.concat()
        );
        let may_pass = runs_since_progress < RUNS && self.0.iter().any(Error::is_retryable);
        Err(Error::new(if may_pass { Code::Unavailable } else { Code::PreconditionFailed }, address, message))
    }
}
