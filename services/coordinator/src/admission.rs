//! Membership changes on the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::{BasicNode, ChangeMembers};
use tokio::time::timeout;
use tonic::Status;

use crate::coordinator::Core;

/// Timeout for a membership change, including the time a new coordinator needs to catch up.
const CHANGE_PATIENCE: Duration = Duration::from_secs(10);

impl Core {
    /// Admits a coordinator that asks to join, unless an administrator removed it.
    pub(crate) async fn let_join(&self, id: u64, address: &str) -> Result<(), Status> {
        self.check_leads()?;
        if self.members.borrow().removed_coordinators.contains(address) {
            return Err(Status::failed_precondition(format!(
                "'{address}' was removed from the group; `braid admin coordinator add {address}` adds it back"
            )));
        }
        self.admit(id, address).await
    }

    /// Adds a coordinator to the group. It replaces any other at its address, which must have lost its disk.
    pub(crate) async fn admit(&self, id: u64, address: &str) -> Result<(), Status> {
        self.check_leads()?;
        if self.identify(address).await?.coordinator_id != id {
            return Err(Status::failed_precondition(format!("another coordinator answers at '{address}'")));
        }
        let _changing = self.changes.lock().await;
        if self.metrics().membership_config.voter_ids().any(|voter| voter == id) {
            return Ok(());
        }
        let added = self.raft.add_learner(id, BasicNode::new(address), true);
        timeout(CHANGE_PATIENCE, added).await.map_err(|_| too_slow())?.map_err(refused)?;
        let (voters, others) = self.without_others_at(id, address);
        self.change_group(ChangeMembers::ReplaceAllVoters(voters), false).await?;
        if !others.is_empty() {
            self.change_group(ChangeMembers::RemoveNodes(others), false).await?;
        }
        tracing::info!(id, address, "a coordinator joined the group");
        Ok(())
    }

    /// Returns the voters with `id` as the only coordinator at its address, and the others at that address
    /// that never became voters.
    fn without_others_at(&self, id: u64, address: &str) -> (BTreeSet<u64>, BTreeSet<u64>) {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let others: BTreeMap<u64, bool> = membership
            .nodes()
            .filter(|(other, node)| node.addr == address && **other != id)
            .map(|(other, _)| (*other, membership.voter_ids().any(|voter| voter == *other)))
            .collect();
        let voters = membership.voter_ids().filter(|voter| !others.contains_key(voter)).chain([id]);
        (voters.collect(), others.iter().filter(|(_, votes)| !**votes).map(|(other, _)| *other).collect())
    }

    /// Changes the membership. Removed voters stay as learners if `keeps_them`.
    pub(crate) async fn change_group(
        &self,
        changes: ChangeMembers<u64, BasicNode>,
        keeps_them: bool,
    ) -> Result<(), Status> {
        let changed = timeout(CHANGE_PATIENCE, self.raft.change_membership(changes, keeps_them)).await;
        changed.map_err(|_| too_slow())?.map_err(refused)?;
        Ok(())
    }

    /// Completes a membership change begun by a lost leader. Until then, majorities of both the old and the
    /// new coordinators are needed.
    pub(crate) async fn finish_change(&self) {
        let Ok(_changing) = self.changes.try_lock() else { return };
        let metrics = self.metrics();
        if let [_, voters] = &**metrics.membership_config.membership().get_joint_config()
            && let Err(status) =
                self.change_group(ChangeMembers::ReplaceAllVoters(voters.clone()), false).await
        {
            tracing::warn!(reason = status.message(), "a change of the group is not finished yet");
        }
    }
}

fn too_slow() -> Status {
    Status::unavailable("the group did not change in time: a majority of coordinators must be running")
}

fn refused(error: impl std::error::Error) -> Status {
    Status::unavailable(format!("the group cannot be changed: {error}"))
}
