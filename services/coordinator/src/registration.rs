//! Worker registration: heartbeats from startup until the worker leaves.

use std::time::Duration;

use braid_wire::proto::coordinator_service_client::CoordinatorServiceClient;
use braid_wire::proto::{BeatRequest, LeaveRequest};
use tokio::time::{interval, sleep, timeout};

use crate::coordinators::{AskError, Coordinators};
use crate::failure_detector::BEAT_INTERVAL;
use crate::members::Worker;
use crate::record::worker_to_wire;

/// Delay between attempts to leave.
const PAUSE: Duration = Duration::from_millis(100);

/// Time for which a stopping worker tries to leave, long enough to cover an election. If it fails, it is
/// later detected as lost.
const LEAVING: Duration = Duration::from_secs(3);

impl Coordinators {
    /// Keeps a worker registered until `stop`, then takes it out of the ring.
    pub async fn register(&self, mut worker: Worker, stop: impl Future<Output = ()>) {
        let beating = async {
            let mut is_registered = None;
            let mut ticks = interval(BEAT_INTERVAL);
            loop {
                ticks.tick().await;
                let beat = self.beat(&mut worker).await;
                if is_registered.replace(beat.is_ok()) == Some(beat.is_ok()) {
                    continue;
                }
                match beat {
                    Ok(()) => tracing::info!(worker = worker.address, "registered with the coordinators"),
                    Err(error) => {
                        tracing::warn!(%error, "cannot register with any coordinator; trying again");
                    }
                }
            }
        };
        tokio::select! {
            () = beating => {}
            () = stop => {}
        }
        if timeout(LEAVING, self.leave(&worker)).await.is_err() {
            tracing::warn!("this worker could not leave the ring; the coordinators will mark it as lost");
        }
    }

    pub(crate) async fn beat(&self, worker: &mut Worker) -> Result<(), AskError> {
        let request = BeatRequest { worker: Some(worker_to_wire(worker)) };
        let answer = self.ask_leader(|connection| {
            let request = request.clone();
            async move { CoordinatorServiceClient::new(connection).beat(request).await }
        });
        worker.is_draining = answer.await?.is_draining;
        Ok(())
    }

    async fn leave(&self, worker: &Worker) {
        let request = LeaveRequest { address: worker.address.clone(), process_id: worker.process.0.to_vec() };
        let leave = |connection| {
            let request = request.clone();
            async move { CoordinatorServiceClient::new(connection).leave(request).await }
        };
        while let Err(error @ AskError::Unavailable { .. }) = self.ask_leader(leave).await {
            tracing::debug!(%error, "this worker has not left the ring yet");
            sleep(PAUSE).await;
        }
    }
}
