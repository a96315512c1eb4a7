//! Joining a group: the first coordinator in the list initializes it, and the others are admitted.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_wire::proto::consensus_service_client::ConsensusServiceClient;
use braid_wire::proto::{IdentifyResponse, JoinRequest};
use futures::future::join_all;
use openraft::BasicNode;
use tokio::time::sleep;

use crate::coordinator::Core;
use crate::group::Membership;

const PAUSE: Duration = Duration::from_millis(500);

/// The state that another coordinator reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Peer {
    Silent,
    /// It has a different key.
    OfAnotherInstallation,
    /// It belongs to no group, and has this id.
    Alone(u64),
    Grouped,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Wait,
    SetUp,
    Join,
}

/// Returns the next step for a coordinator without a group. A group is initialized only once all peers report
/// that there is none: a silent peer may belong to a group that this coordinator forgot when it lost its
/// disk.
fn next_step(is_first: bool, others: &[Peer]) -> Step {
    let are_alone = others.iter().all(|peer| matches!(peer, Peer::Alone(_)));
    match () {
        () if others.contains(&Peer::Grouped) => Step::Join,
        () if is_first && are_alone => Step::SetUp,
        () => Step::Wait,
    }
}

impl Core {
    /// Completes once this coordinator is a voter in a group.
    pub(crate) async fn enter_group(&self) {
        let mut told = None;
        while !self.is_voter().await {
            let others = self.others().await;
            let peers: Vec<Peer> = others.iter().map(|(_, peer)| *peer).collect();
            let step = next_step(self.coordinators.addresses.first() == Some(&self.address), &peers);
            if told.as_ref() != Some(&peers) {
                tracing::info!(?step, ?others, "this coordinator belongs to no group yet");
                told = Some(peers);
            }
            match step {
                Step::Wait => {}
                Step::SetUp => self.set_up(&others).await,
                Step::Join => self.join().await,
            }
            sleep(PAUSE).await;
        }
        tracing::info!(id = self.id, "this coordinator belongs to its group");
    }

    /// Returns whether this coordinator is a voter. Also true if it has failed permanently.
    async fn is_voter(&self) -> bool {
        self.membership().await.is_none_or(|group| group.voter_ids().any(|id| id == self.id))
    }

    /// Returns whether this coordinator knows of a group. Also true if it has failed, so that no second group
    /// is initialized.
    pub(crate) async fn has_group(&self) -> bool {
        self.membership().await.is_none_or(|group| group.nodes().next().is_some())
    }

    /// Returns the membership from the log. Raft's metrics have it only some time after startup.
    async fn membership(&self) -> Option<Membership> {
        let read = self.raft.with_raft_state(|state| state.membership_state.effective().membership().clone());
        read.await.ok()
    }

    async fn others(&self) -> Vec<(&str, Peer)> {
        let others = self.coordinators.addresses.iter().filter(|address| **address != self.address);
        join_all(others.map(async |address| (&**address, self.ask_peer(address).await))).await
    }

    async fn ask_peer(&self, address: &str) -> Peer {
        match self.identify(address).await {
            Ok(IdentifyResponse { has_group: true, .. }) => Peer::Grouped,
            Ok(IdentifyResponse { coordinator_id, .. }) => Peer::Alone(coordinator_id),
            Err(status) if status.code() == tonic::Code::Unauthenticated => Peer::OfAnotherInstallation,
            Err(_) => Peer::Silent,
        }
    }

    /// Returns the ids of the group's coordinators, from the log.
    pub(crate) async fn group_ids(&self) -> Vec<u64> {
        let group = self.membership().await;
        group.map(|group| group.nodes().map(|(id, _)| *id).collect()).unwrap_or_default()
    }

    pub(crate) async fn identify(&self, address: &str) -> Result<IdentifyResponse, tonic::Status> {
        self.coordinators.identify(address).await
    }

    async fn set_up(&self, others: &[(&str, Peer)]) {
        let mut nodes = BTreeMap::from([(self.id, BasicNode::new(&self.address))]);
        for (address, peer) in others {
            if let Peer::Alone(id) = peer {
                nodes.insert(*id, BasicNode::new(address));
            }
        }
        if let Err(error) = self.raft.initialize(nodes).await {
            tracing::warn!(%error, "the group of coordinators cannot be set up");
        }
    }

    async fn join(&self) {
        let request = JoinRequest { coordinator_id: self.id, address: self.address.clone() };
        let asked = self.coordinators.ask_leader(|connection| {
            let request = request.clone();
            async move { ConsensusServiceClient::new(connection).join(request).await }
        });
        if let Err(error) = asked.await {
            tracing::warn!(%error, "this coordinator was not admitted to the group");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_set_up_by_the_first_and_only_if_there_is_none() {
        use Peer::{Alone, Grouped, Silent};
        for (is_first, others, step) in [
            (true, &[][..], Step::SetUp),
            (true, &[Alone(1), Alone(2)], Step::SetUp),
            (false, &[Alone(1), Alone(2)], Step::Wait),
            (true, &[Alone(1), Silent], Step::Wait),
            (true, &[Silent, Silent], Step::Wait),
            (true, &[Alone(1), Grouped], Step::Join),
            (false, &[Silent, Grouped], Step::Join),
        ] {
            assert_eq!(next_step(is_first, others), step, "{is_first} {others:?}");
        }
    }
}
