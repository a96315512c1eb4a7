//! The coordinator's server.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_meters::GrpcCalls;
use braid_types::{Clock, Random};
use braid_wire::proto::MAX_MESSAGE_BYTES;
use braid_wire::proto::consensus_service_server::ConsensusServiceServer;
use braid_wire::proto::coordinator_service_server::CoordinatorServiceServer;
use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tonic::codec::CompressionEncoding::Gzip;
use tonic::transport;

use crate::consensus::Consensus;
use crate::coordinator::{CoordinatorOptions, Core, StartError};
use crate::failure_detector::FailureDetector;
use crate::service::Service;

/// Interval at which the leader checks for lost workers.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// An error that ended serving.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The server failed.
    #[error("the gRPC server failed: {0}")]
    Server(#[from] transport::Error),
    /// The coordinator can no longer participate in its group.
    #[error("the coordinator failed and must be started again: {0}")]
    Failed(String),
}

/// One coordinator of an installation.
pub struct Coordinator {
    pub(crate) core: Arc<Core>,
}

impl Coordinator {
    /// Resumes from the state in the folder. The coordinator must soon be reachable at its address.
    ///
    /// # Errors
    /// If an option or the folder cannot be used.
    pub fn start(
        options: CoordinatorOptions,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(async move { Ok(Self { core: Core::start(options, clock, random).await? }) })
    }

    /// Serves until `shutdown` completes.
    ///
    /// # Errors
    /// If the server or the disk fails.
    pub async fn serve(
        self,
        listener: TcpListener,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        self.serve_until(listener, Box::pin(shutdown)).await
    }

    #[boxed]
    async fn serve_until(self, listener: TcpListener, shutdown: BoxFuture<'_, ()>) -> Result<(), ServeError> {
        let Self { core } = self;
        let stop = CancellationToken::new();
        let _on_any_end = stop.clone().drop_guard();
        spawn_until(&stop, {
            let core = Arc::clone(&core);
            async move { core.enter_group().await }
        });
        spawn_until(&stop, {
            let core = Arc::clone(&core);
            async move { core.lead().await }
        });

        let service = Service { core: Arc::clone(&core), stop: stop.clone() };
        let service = CoordinatorServiceServer::new(service).accept_compressed(Gzip);
        let consensus = ConsensusServiceServer::new(Consensus(Arc::clone(&core)))
            .accept_compressed(Gzip)
            .max_decoding_message_size(MAX_MESSAGE_BYTES);
        let mut failure = None;
        let server = core.coordinators.key.server();
        let mut server = server.layer(GrpcCalls::new("coordinator", braid_wire::methods()));
        let end = async {
            tokio::select! {
                () = shutdown => {}
                reason = core.failed() => failure = Some(reason),
            }
            // Open watches of the ring would block the shutdown.
            stop.cancel();
        };
        let served = server
            .add_service(service)
            .add_service(consensus)
            .serve_with_incoming_shutdown(core.coordinators.key.incoming(listener), end)
            .await;
        // The result is already known.
        let _ = core.raft.shutdown().await;
        served?;
        failure.map_or(Ok(()), |reason| Err(ServeError::Failed(reason)))
    }
}

fn spawn_until(stop: &CancellationToken, work: impl Future<Output = ()> + Send + 'static) {
    let stop = stop.clone();
    tokio::spawn(async move { stop.run_until_cancelled(work).await });
}

impl Core {
    /// Completes with the reason when this coordinator stops participating.
    async fn failed(&self) -> String {
        let mut metrics = self.raft.metrics();
        let ended = metrics.wait_for(|metrics| metrics.running_state.is_err()).await;
        match ended.as_deref().map(|metrics| &metrics.running_state) {
            Ok(Err(reason)) => reason.to_string(),
            _ => "it has stopped".to_owned(),
        }
    }

    /// While this coordinator leads, completes changes begun by an earlier leader and removes lost workers
    /// from the ring.
    async fn lead(&self) {
        let mut ticks = interval(LOOK_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut failure_detector: Option<(u64, FailureDetector)> = None;
        loop {
            ticks.tick().await;
            let (now, term) = (Instant::now(), self.metrics().current_term);
            if self.check_leads().is_err() {
                failure_detector = None;
                continue;
            }
            self.finish_change().await;
            let current = failure_detector.take().filter(|(known, _)| *known == term);
            let (_, looking) =
                failure_detector.insert(current.unwrap_or_else(|| (term, FailureDetector::new(now))));
            let lost = looking.lost(&self.members.borrow(), &self.beats, now);
            for change in lost {
                tracing::warn!(?change, "a worker is lost");
                if let Err(status) = self.change(change).await {
                    tracing::warn!(reason = status.message(), "a lost worker stays in the ring");
                }
            }
        }
    }
}
