//! A coordinator's options and shared state.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use braid_tls::peers::{InstallationKey, InvalidAddress};
use braid_types::{Clock, Random};
use openraft::{Raft, RaftMetrics};
use tokio::sync::{Mutex, RwLock, watch};
use tokio::time::{Instant, timeout};
use tonic::Status;

use crate::coordinators::{Coordinators, refer_to};
use crate::failure_detector::Beats;
use crate::group::{Group, config};
use crate::members::{Change, Command, Members};
use crate::network::Network;
use crate::storage::Machine;
use crate::store::{Store, StoreError};

/// Timeout for replicating a change to a majority.
const WRITE_PATIENCE: Duration = Duration::from_secs(2);

/// A leader stops acting as one after this long without a response from a majority.
const LEADS_NOBODY_AFTER: Duration = Duration::from_secs(3);

/// Options of a coordinator.
#[derive(Debug)]
pub struct CoordinatorOptions {
    /// The folder for its log.
    pub data: PathBuf,
    /// Its advertised address, as `host:port`.
    pub address: String,
    /// The addresses of all coordinators, including its own. The first one initializes the group.
    pub peers: Vec<String>,
    /// A key derived from the installation's master key.
    pub key: InstallationKey,
}

/// An error in starting a coordinator.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An address is invalid.
    #[error(transparent)]
    Address(#[from] InvalidAddress),
    /// The list of coordinators lacks this one.
    #[error(
        "'{address}', the address of this coordinator, is not among all coordinators: --peers names {peers}"
    )]
    NotAPeer {
        /// Its address.
        address: String,
        /// The others.
        peers: String,
    },
    /// The number of coordinators is not supported.
    #[error("a group must have 1, 3 or 5 coordinators, not {count}")]
    Count {
        /// The number of coordinators.
        count: usize,
    },
    /// Its folder cannot be used.
    #[error("cannot use the folder '{folder}': {error}")]
    Store {
        /// The folder.
        folder: String,
        /// The cause.
        error: StoreError,
    },
    /// The folder's contents cannot be used.
    #[error("the coordinator cannot recover from its log: {0}")]
    Log(String),
}

/// Shared state of a coordinator.
pub(crate) struct Core {
    pub(crate) id: u64,
    pub(crate) started: Instant,
    pub(crate) address: String,
    pub(crate) coordinators: Coordinators,
    pub(crate) raft: Raft<Group>,
    pub(crate) members: watch::Receiver<Members>,
    pub(crate) beats: Beats,
    /// Held during a membership change.
    pub(crate) changes: Mutex<()>,
    /// Shared by writers; held exclusively to keep the log from changing.
    pub(crate) writes: RwLock<()>,
    clock: Arc<dyn Clock>,
}

impl Core {
    pub(crate) async fn start(
        options: CoordinatorOptions,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Arc<Self>, StartError> {
        let CoordinatorOptions { data, address, peers, key } = options;
        check_peers(&address, &peers)?;
        let coordinators = Coordinators::new(peers, key)?;
        let folder = data.display().to_string();
        let opened = tokio::task::spawn_blocking(move || Store::open(&data, &*random)).await;
        let store = opened.expect("opening does not panic");
        let store = store.map_err(|error| StartError::Store { folder, error })?;
        let id = store.id;
        let (sender, members) = watch::channel(Members::default());
        let unusable = |error: &dyn std::error::Error| StartError::Log(error.to_string());
        let machine = Machine::open(store, sender).await.map_err(|error| unusable(&error))?;
        let network = Network(coordinators.clone());
        let raft = Raft::new(id, Arc::new(config()), network, machine.log(), machine).await;
        let raft = raft.map_err(|error| unusable(&error))?;
        Ok(Arc::new(Self {
            id,
            started: Instant::now(),
            address,
            coordinators,
            raft,
            members,
            beats: Beats::new(),
            changes: Mutex::default(),
            writes: RwLock::default(),
            clock,
        }))
    }

    pub(crate) fn metrics(&self) -> RaftMetrics<u64, openraft::BasicNode> {
        self.raft.metrics().borrow().clone()
    }

    /// Fails unless this coordinator is the leader; the error names the leader. A partitioned leader also
    /// fails: the others may have elected a new one, which would consider workers lost if their heartbeats
    /// came here.
    pub(crate) fn check_leads(&self) -> Result<(), Status> {
        let metrics = self.metrics();
        match metrics.current_leader {
            Some(leader) if leader == self.id && self.is_in_touch() => Ok(()),
            Some(leader) if leader == self.id => Err(refer_to(None)),
            leader => {
                let node = leader.and_then(|id| metrics.membership_config.membership().get_node(&id));
                Err(refer_to(node.map(|node| &*node.addr)))
            }
        }
    }

    /// Returns whether this coordinator receives changes: it has a leader, or is a leader that others respond
    /// to.
    pub(crate) fn is_in_touch(&self) -> bool {
        let metrics = self.metrics();
        let unheard = metrics.millis_since_quorum_ack.map_or(Duration::ZERO, Duration::from_millis);
        metrics.current_leader.is_some() && unheard < LEADS_NOBODY_AFTER
    }

    /// Applies a change to the workers. This coordinator must be the leader.
    pub(crate) async fn change(&self, change: Change) -> Result<(), Status> {
        let written = async {
            let _writing = self.writes.read().await;
            self.raft.client_write(Command { at: self.clock.now(), change }).await
        };
        match timeout(WRITE_PATIENCE, written).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(Status::unavailable(format!("the workers cannot be changed: {error}"))),
            Err(_) => Err(Status::unavailable("a majority of coordinators is unreachable")),
        }
    }
}

fn check_peers(address: &str, peers: &[String]) -> Result<(), StartError> {
    if !peers.iter().any(|peer| peer == address) {
        return Err(StartError::NotAPeer { address: address.to_owned(), peers: peers.join(", ") });
    }
    match peers.len() {
        1 | 3 | 5 => Ok(()),
        count => Err(StartError::Count { count }),
    }
}
