//! Leadership transfer between coordinators.
//!
//! The Raft implementation used here has only elections, and no coordinator votes while the leader's lease
//! holds. So the leader stops its heartbeats until the lease has expired everywhere, then has the target
//! start an election before the others time out. If any step fails, an ordinary election decides the leader.

use std::time::Duration;

use braid_wire::proto::StandRequest;
use braid_wire::proto::consensus_service_client::ConsensusServiceClient;
use openraft::error::Fatal;
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::coordinator::Core;
use crate::group::{Group, LEADER_LEASE};

/// Timeout for the target to catch up with the log.
const CATCHING_UP: Duration = Duration::from_secs(2);

/// Allowance for messages still in flight when the leader stops its heartbeats.
const MARGIN: Duration = Duration::from_millis(100);

/// Timeout for the election. The others start their own half a second later.
const ELECTION: Duration = Duration::from_secs(1);

/// Guard that suspends a leader's heartbeats.
struct Silence<'a>(&'a openraft::Raft<Group>);

impl<'a> Silence<'a> {
    fn begin(raft: &'a openraft::Raft<Group>) -> Self {
        raft.runtime_config().heartbeat(false);
        Self(raft)
    }
}

impl Drop for Silence<'_> {
    fn drop(&mut self) {
        self.0.runtime_config().heartbeat(true);
    }
}

impl Core {
    /// Transfers leadership to the coordinator at this address.
    pub(crate) async fn transfer_to(&self, address: &str) -> Result<(), Status> {
        self.check_leads()?;
        let _changing = self.changes.lock().await;
        let id = self.member_at(address)?;
        if id == self.id {
            return Ok(());
        }
        if !self.metrics().membership_config.voter_ids().any(|voter| voter == id) {
            return Err(Status::failed_precondition(format!(
                "'{address}' does not vote yet, so it cannot lead"
            )));
        }
        let silent = |status: Status| {
            Status::failed_precondition(format!("'{address}' cannot lead: {}", status.message()))
        };
        self.identify(address).await.map_err(silent)?;
        // Block writes: they also act as heartbeats, and the target must have the whole log.
        let _unwritten = self.writes.write().await;
        let behind = |_| {
            Status::failed_precondition(format!("'{address}' is not following the leader: is it running?"))
        };
        timeout(CATCHING_UP, self.has_all(id)).await.map_err(behind)?;
        let _silence = Silence::begin(&self.raft);
        sleep(LEADER_LEASE + MARGIN).await;
        let stand =
            async |connection| ConsensusServiceClient::new(connection).stand(StandRequest { to: id }).await;
        match self.coordinators.ask(address, stand).await {
            Ok(answer) if answer.leads => Ok(()),
            Ok(_) => Err(Status::aborted(format!(
                "'{address}' was not elected: check which coordinator is the leader, and try again"
            ))),
            Err(status) => {
                Err(Status::aborted(format!("'{address}' did not stand for election: {}", status.message())))
            }
        }
    }

    /// Starts an election and returns whether this coordinator won.
    pub(crate) async fn stand(&self) -> Result<bool, Fatal<u64>> {
        self.raft.trigger().elect().await?;
        let mut metrics = self.raft.metrics();
        let won = metrics.wait_for(|metrics| metrics.current_leader == Some(self.id));
        Ok(timeout(ELECTION, won).await.is_ok_and(|won| won.is_ok()))
    }
}
