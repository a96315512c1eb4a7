//! The one rule by which a job goes on after a run has failed.
//!
//! After a transient error, any process may begin the next run once a pause has passed. It goes on from what earlier runs have
//! stored. Any other error ends the job, and so does the tenth run in a row without progress. A backup and a fold have their finished parts only in their
//! process, so they pause and go on there.

use std::time::Duration;

use braid_retry::Backoff;
use braid_types::{Code, Error, Result};

use super::lease::{JobRow, Lease};
use crate::context::Context;

/// Maximum number of runs of a job that store no progress. It also keeps a job that ends its node from ending one node after another.
const RUNS: u64 = 10;
const BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(1), longest: Duration::from_secs(30), jitter: (1.0, 1.0) };

/// Returns the pause after the run with this number, counted from 1, has failed; `None` if the job ends with the error.
pub fn choose_retry_pause(run: u64, error: &Error) -> Option<Duration> {
    (is_transient(error) && run < RUNS).then(|| BACKOFF.compute_pause(run as u32, 0))
}

/// Refuses a run that comes after the last one, which has therefore not ended in order.
pub fn check_run(run: u64, job: &str) -> Result<()> {
    if run <= RUNS {
        return Ok(());
    }
    let message =
        format!("the {job} was interrupted {RUNS} times: see the logs of the nodes, and start it again");
    Err(Error::new(Code::Internal, job, message))
}

fn is_transient(error: &Error) -> bool {
    error.is_retryable() || error.may_have_happened()
}

impl<R: JobRow> Lease<R> {
    /// Leaves a job to a later run if the rule says so, and stores the `trouble` for people to see. Returns `false` if the caller
    /// must end the job with the error instead.
    pub async fn postpone(
        &self,
        context: &Context,
        error: &Error,
        trouble: &(dyn for<'c> Fn(&'c mut R) + Sync),
    ) -> Result<bool> {
        let Some(pause) = choose_retry_pause(self.runs_since_progress(), error) else { return Ok(false) };
        let pause = if self.is_deleting() { self.lifetime(context) } else { pause };
        self.release(context, pause, trouble).await.map(|_| true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_transient_errors_are_tried_again_and_not_for_ever() {
        let seconds = |code| -> Vec<u64> {
            let error = Error::new(code, "job", "it failed");
            (1..20).map_while(|run| choose_retry_pause(run, &error)).map(|pause| pause.as_secs()).collect()
        };
        assert_eq!(seconds(Code::Unavailable), [1, 2, 4, 8, 16, 30, 30, 30, 30]);
        assert!(seconds(Code::PermissionDenied).is_empty());
        assert_eq!([10, 11].map(|run| check_run(run, "job").is_ok()), [true, false]);
    }
}
