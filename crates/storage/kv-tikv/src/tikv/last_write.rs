//! Whether this process can write, judged by its last commit. Asking the cluster would take a write to every region.

use braid_kv::{KvError, Outcome};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// The time for which a failed commit counts. It outlasts the deadline of the next one, and is too short for an alert by itself.
const MEMORY: Duration = Duration::from_secs(50);

/// The failure of the last commit that was sent to the cluster, and its time.
#[derive(Default)]
pub(super) struct LastWrite(Mutex<Option<(Instant, KvError)>>);

impl LastWrite {
    /// Notes the outcome of a commit that had something to write.
    pub(super) fn note(&self, outcome: &Outcome) {
        let failure = match outcome {
            Outcome::Committed(_) => None,
            Outcome::Unknown(cause) => Some(KvError::Unavailable { cause: cause.clone() }),
            Outcome::Refused(error @ (KvError::Unavailable { .. } | KvError::Cluster { .. })) => {
                Some(error.clone())
            }
            // The cause is the transaction, and not the cluster.
            Outcome::Conflict(_) | Outcome::Refused(_) => return,
        };
        *self.0.lock() = failure.map(|error| (Instant::now(), error));
    }

    pub(super) fn result(&self) -> Result<(), KvError> {
        match &*self.0.lock() {
            Some((at, error)) if at.elapsed() < MEMORY => Err(error.clone()),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_recent_failure_of_the_cluster_counts() {
        let last = LastWrite::default();
        last.note(&Outcome::Refused(KvError::Busy { limit: 1 }));
        assert_eq!(last.result(), Ok(()));
        last.note(&Outcome::Unknown("no answer".into()));
        assert_eq!(last.result(), Err(KvError::Unavailable { cause: "no answer".into() }));
        tokio::time::advance(MEMORY).await;
        assert_eq!(last.result(), Ok(()));
    }
}
