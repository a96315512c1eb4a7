//! Watching the ring of workers from a node.

use std::time::Duration;

use braid_wire::proto::WatchRingRequest;
use braid_wire::proto::coordinator_service_client::CoordinatorServiceClient;
use tokio::time::sleep;
use tonic::Status;

use crate::coordinators::Coordinators;

/// Delay before retrying after all coordinators failed.
const PAUSE: Duration = Duration::from_millis(500);

/// The workers that cache files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ring {
    /// Increases with each new ring.
    pub epoch: u64,
    /// The workers.
    pub members: Vec<RingMember>,
}

/// A worker of the ring.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RingMember {
    /// `host:port`.
    pub address: String,
    /// Its zone, if that is known.
    pub zone: Option<String>,
    /// Whether it has access to the key-value store.
    pub has_kv: bool,
}

impl Coordinators {
    /// Calls `take` with the ring and each change to it, forever. After a failover to another coordinator, a
    /// ring may repeat or be older than the previous one, so the caller must compare epochs.
    pub async fn watch_ring(&self, mut take: impl FnMut(Ring)) {
        let heard = metrics::gauge!("braid_coordinators_heard");
        let mut is_lost = false;
        loop {
            let mut failures = Vec::new();
            for address in &*self.addresses {
                let mut was_heard = false;
                let ended = self.watch_at(address, |ring| {
                    was_heard = true;
                    heard.set(1.0);
                    take(ring);
                });
                let Err(status) = ended.await else { continue };
                tracing::debug!(
                    coordinator = address,
                    reason = status.message(),
                    "lost the connection to a coordinator"
                );
                if was_heard {
                    is_lost = false;
                } else {
                    failures.push(format!("{address}: {}", status.message()));
                }
            }
            if failures.len() == self.addresses.len() {
                heard.set(0.0);
                if !std::mem::replace(&mut is_lost, true) {
                    tracing::warn!(?failures, "no coordinator is available; using the last known workers");
                }
            }
            sleep(PAUSE).await;
        }
    }

    async fn watch_at(&self, address: &str, mut take: impl FnMut(Ring)) -> Result<(), Status> {
        let call = async |connection| {
            CoordinatorServiceClient::new(connection).watch_ring(WatchRingRequest {}).await
        };
        let mut rings = self.ask(address, call).await?;
        while let Some(ring) = rings.message().await? {
            let members = ring.members.into_iter().map(|member| RingMember {
                address: member.address,
                zone: (!member.zone.is_empty()).then_some(member.zone),
                has_kv: member.has_kv,
            });
            take(Ring { epoch: ring.epoch, members: members.collect() });
        }
        Ok(())
    }
}
