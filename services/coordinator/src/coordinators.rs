//! Client for the coordinators of an installation.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use braid_tls::peers::{InstallationKey, InvalidAddress, PeerChannel, check_address};
use dashmap::DashMap;
use parking_lot::Mutex;
use tokio::time::timeout;
use tonic::{Code, Response, Status};

/// Timeout for one coordinator, after which another is tried.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum number of redirects to another leader in one call.
const MAX_REFERRALS: usize = 3;

/// Metadata key under which a follower names the leader.
const LEADER: &str = "braid-leader";

/// An error from a request to the coordinators.
#[derive(Debug, Clone, thiserror::Error)]
pub enum AskError {
    /// A coordinator rejected the request.
    #[error("coordinator '{address}' refuses: {}", reason.message())]
    Refused {
        /// The coordinator's address.
        address: String,
        /// Its error.
        reason: Box<Status>,
    },
    /// No coordinator could handle the request.
    #[error("no coordinator can answer; the last one asked, '{address}', says: {}", reason.message())]
    Unavailable {
        /// The last coordinator tried.
        address: String,
        /// The error from that attempt.
        reason: Box<Status>,
    },
}

/// Coordinators by their addresses, with the connections to them.
#[derive(Debug, Clone)]
pub struct Coordinators {
    pub(crate) addresses: Arc<[String]>,
    pub(crate) key: InstallationKey,
    connections: Arc<DashMap<String, PeerChannel>>,
    /// The last known leader.
    leader: Arc<Mutex<Option<String>>>,
}

impl Coordinators {
    /// Creates a client for the coordinators at these addresses, each `host:port`. Connects lazily. `key` is
    /// derived from the installation's master key.
    ///
    /// # Errors
    /// If an address is invalid.
    pub fn new(addresses: Vec<String>, key: impl Into<InstallationKey>) -> Result<Self, InvalidAddress> {
        for address in &addresses {
            check_address("coordinator", address)?;
        }
        Ok(Self {
            addresses: addresses.into(),
            key: key.into(),
            connections: Arc::default(),
            leader: Arc::default(),
        })
    }

    /// Returns the connection to one coordinator.
    pub(crate) fn connection(&self, address: &str) -> Result<PeerChannel, Status> {
        if let Some(known) = self.connections.get(address) {
            return Ok(known.clone());
        }
        let channel = self.key.channel("coordinator", address);
        let channel = channel.map_err(|error| Status::invalid_argument(error.to_string()))?;
        Ok(self.connections.entry(address.to_owned()).or_insert(channel).clone())
    }

    /// Calls one coordinator, with a short timeout.
    pub(crate) async fn ask<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        address: &str,
        call: impl FnOnce(PeerChannel) -> F,
    ) -> Result<T, Status> {
        self.ask_within(TIMEOUT, address, call).await
    }

    pub(crate) async fn ask_within<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        patience: Duration,
        address: &str,
        call: impl FnOnce(PeerChannel) -> F,
    ) -> Result<T, Status> {
        match timeout(patience, call(self.connection(address)?)).await {
            Ok(answer) => answer.map(Response::into_inner),
            Err(_) => Err(Status::deadline_exceeded(format!("no answer within {patience:?}"))),
        }
    }

    /// Calls the leader, following redirects.
    pub(crate) async fn ask_leader<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        call: impl Fn(PeerChannel) -> F,
    ) -> Result<T, AskError> {
        self.ask_leader_within(TIMEOUT, call).await
    }

    /// Like `ask_leader`, with a custom timeout.
    pub(crate) async fn ask_leader_within<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        patience: Duration,
        call: impl Fn(PeerChannel) -> F,
    ) -> Result<T, AskError> {
        let last_leader = self.leader.lock().clone();
        let mut next: VecDeque<String> =
            last_leader.into_iter().chain(self.addresses.iter().cloned()).collect();
        let mut referrals = 0;
        loop {
            let address = next.pop_front().expect("the last one that was asked ends the loop");
            let reason = match self.ask_within(patience, &address, &call).await {
                Ok(answer) => {
                    *self.leader.lock() = Some(address);
                    return Ok(answer);
                }
                Err(reason) => Box::new(reason),
            };
            if !may_pass(reason.code()) {
                return Err(AskError::Refused { address, reason });
            }
            if let Some(leader) = leader_in(&reason).filter(|_| referrals < MAX_REFERRALS) {
                referrals += 1;
                next.push_front(leader);
            }
            if next.is_empty() {
                *self.leader.lock() = None;
                return Err(AskError::Unavailable { address, reason });
            }
        }
    }
}

/// Returns whether another coordinator may succeed where one failed with this code.
fn may_pass(code: Code) -> bool {
    matches!(
        code,
        Code::Unavailable | Code::DeadlineExceeded | Code::Cancelled | Code::Unknown | Code::Internal
    )
}

/// Returns the status with which a follower redirects to the leader.
pub(crate) fn refer_to(leader: Option<&str>) -> Status {
    let mut status = Status::unavailable(match leader {
        Some(leader) => format!("coordinator '{leader}' is the leader"),
        None => "the coordinators have no leader: a majority must be running and connected; if a majority has lost its folder, empty all folders and start them again".to_owned(),
    });
    if let Some(leader) = leader.and_then(|leader| leader.parse().ok()) {
        status.metadata_mut().insert(LEADER, leader);
    }
    status
}

fn leader_in(status: &Status) -> Option<String> {
    status.metadata().get(LEADER)?.to_str().ok().map(str::to_owned)
}
