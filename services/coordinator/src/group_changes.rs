//! Administration of the group of coordinators.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_wire::proto::{ClusterCoordinator, CoordinatorRole};
use futures::future::join_all;
use openraft::{BasicNode, ChangeMembers};
use tokio::time::timeout;
use tonic::Status;

use crate::coordinator::Core;
use crate::members::Change;

/// Time allowed for a removed coordinator to learn of its removal. If it does not, it starts elections and
/// loses them.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(1);

impl Core {
    /// Returns all coordinators, by address.
    pub(crate) fn coordinators(&self) -> Vec<ClusterCoordinator> {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let voters: BTreeSet<u64> = membership.voter_ids().collect();
        let replicated = metrics.replication.unwrap_or_default();
        let member = |(id, node): (&u64, &BasicNode)| {
            let role = match () {
                () if *id == self.id => CoordinatorRole::Leader,
                () if voters.contains(id) => CoordinatorRole::Follower,
                () => CoordinatorRole::Learner,
            };
            let known = replicated.get(id).copied().flatten().map(|last| last.index);
            let last = if *id == self.id { metrics.last_log_index } else { known };
            ClusterCoordinator {
                id: format!("{id:016x}"),
                address: node.addr.clone(),
                role: role.into(),
                last_log_index: last.unwrap_or_default(),
            }
        };
        let mut coordinators: Vec<ClusterCoordinator> = membership.nodes().map(member).collect();
        coordinators.sort_by(|one, other| one.address.cmp(&other.address));
        coordinators
    }

    /// Adds the coordinator that runs at an address.
    pub(crate) async fn add(&self, address: &str) -> Result<(), Status> {
        self.check_leads()?;
        let found = self.identify(address).await.map_err(|status| {
            let reason = status.message();
            Status::failed_precondition(format!(
                "no coordinator of this cluster answers at '{address}': {reason}"
            ))
        })?;
        let metrics = self.metrics();
        let known: BTreeSet<u64> =
            metrics.membership_config.membership().nodes().map(|(id, _)| *id).collect();
        if found.has_group && !found.group_ids.iter().any(|id| known.contains(id)) {
            return Err(Status::failed_precondition(format!(
                "the coordinator at '{address}' belongs to another group: stop it, and start it with an empty --data and all \
                 coordinators in --peers"
            )));
        }
        if self.members.borrow().removed_coordinators.contains(address) {
            self.change(Change::Removed { address: address.to_owned(), is_removed: false }).await?;
        }
        self.admit(found.coordinator_id, address).await
    }

    /// Removes the coordinator at an address from the group.
    pub(crate) async fn remove(&self, address: &str) -> Result<(), Status> {
        self.check_leads()?;
        let _changing = self.changes.lock().await;
        let id = self.member_at(address)?;
        if id == self.id {
            return Err(Status::failed_precondition(format!(
                "'{address}' is the leader: transfer leadership first with `braid admin coordinator transfer`"
            )));
        }
        self.check_enough_without(id).await?;
        self.change(Change::Removed { address: address.to_owned(), is_removed: true }).await?;
        let metrics = self.metrics();
        let rest: BTreeSet<u64> =
            metrics.membership_config.voter_ids().filter(|voter| *voter != id).collect();
        // First demote it to a learner, so that it is notified; then stop replicating to it.
        self.change_group(ChangeMembers::ReplaceAllVoters(rest), true).await?;
        let _ = timeout(REMOVAL_TIMEOUT, self.has_all(id)).await;
        self.change_group(ChangeMembers::RemoveNodes([id].into()), false).await
    }

    /// Rejects a removal that would leave the group without a quorum.
    async fn check_enough_without(&self, id: u64) -> Result<(), Status> {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let rest = membership.voter_ids().filter(|voter| *voter != id);
        let addresses: Vec<&str> = rest.filter_map(|id| Some(&*membership.get_node(&id)?.addr)).collect();
        let answers = join_all(addresses.iter().map(|address| self.identify(address))).await;
        let running = answers.iter().filter(|answer| answer.is_ok()).count();
        if running * 2 > addresses.len() {
            return Ok(());
        }
        Err(Status::failed_precondition(format!(
            "only {running} of the {} remaining coordinators are running: a majority is required",
            addresses.len()
        )))
    }

    /// Returns the id of the member with this address.
    pub(crate) fn member_at(&self, address: &str) -> Result<u64, Status> {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let found = membership.nodes().find(|(_, node)| node.addr == address).map(|(id, _)| *id);
        found.ok_or_else(|| {
            let known: Vec<&str> = membership.nodes().map(|(_, node)| &*node.addr).collect();
            Status::invalid_argument(format!(
                "'{address}' is not a coordinator: the coordinators are {}",
                known.join(", ")
            ))
        })
    }

    /// Completes when a coordinator has the whole log.
    pub(crate) async fn has_all(&self, id: u64) {
        let mut metrics = self.raft.metrics();
        let has_all = metrics.wait_for(|metrics| {
            let known = metrics.replication.as_ref().and_then(|known| known.get(&id).copied().flatten());
            known.map(|last| last.index) == metrics.last_log_index
        });
        // Otherwise this coordinator has stopped.
        let _ = has_all.await;
    }
}
