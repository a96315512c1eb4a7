//! Coordinators that can be killed: each has a runtime of its own.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use braid_types::{SystemClock, SystemRandom};
use braid_wire::proto::AskVoteRequest;
use braid_wire::proto::consensus_service_client::ConsensusServiceClient;
use openraft::{BasicNode, RaftMetrics};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tonic::Status;

use super::LONG;
use crate::coordinator::Core;
use crate::members::ProcessId;
use crate::{AskError, Coordinator, CoordinatorOptions, Coordinators, Ring};

pub(super) const KEY: [u8; 32] = [7; 32];

const PORT: u16 = 8003;

/// Each group has its own addresses, so that no other test takes one while a member is down.
static GROUPS: AtomicU8 = AtomicU8::new(0);

pub(super) struct Ground {
    pub(super) addresses: Vec<String>,
    folders: Vec<TempDir>,
    running: Vec<Option<Running>>,
}

struct Running {
    runtime: Runtime,
    core: Arc<Core>,
}

impl Ground {
    pub(super) async fn start(count: usize) -> Self {
        let mut ground = Self { addresses: Vec::new(), folders: Vec::new(), running: Vec::new() };
        let (process, group) = (std::process::id().to_be_bytes(), GROUPS.fetch_add(1, Ordering::Relaxed));
        // Room for five in the lowest bits.
        let address =
            |place: u8| format!("127.{}.{}.{}:{PORT}", process[2] | 1, process[3], group * 8 + place + 1);
        ground.addresses = (0..5).map(address).collect();
        ground.grow(count).await;
        ground
    }

    /// Starts the missing coordinators, and waits until all are in the group.
    pub(super) async fn grow(&mut self, count: usize) {
        for place in self.running.len()..count {
            self.folders.push(tempfile::tempdir().unwrap());
            self.running.push(None);
            self.start_one(place, count).await;
        }
        for place in 0..count {
            let is_complete = async {
                while self.ids(place).await.len() < count {
                    sleep(Duration::from_millis(20)).await;
                }
            };
            timeout(LONG, is_complete).await.unwrap();
        }
    }

    async fn start_one(&mut self, place: usize, count: usize) {
        let options = CoordinatorOptions {
            data: self.folders[place].path().to_owned(),
            address: self.addresses[place].clone(),
            peers: self.addresses[..count].to_vec(),
            key: KEY.into(),
        };
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let address: SocketAddr = self.addresses[place].parse().unwrap();
        let started = runtime.spawn(async move {
            let listener = TcpListener::bind(address).await.unwrap();
            let coordinator = Coordinator::start(options, Arc::new(SystemClock), Arc::new(SystemRandom));
            let coordinator = coordinator.await.unwrap();
            let core = Arc::clone(&coordinator.core);
            tokio::spawn(coordinator.serve(listener, std::future::pending()));
            core
        });
        let core = started.await.unwrap();
        self.running[place] = Some(Running { runtime, core });
    }

    pub(super) async fn restart(&mut self, place: usize) {
        self.start_one(place, self.running.len()).await;
    }

    /// Waits until a coordinator knows this ring.
    pub(super) async fn knows(&self, place: usize, epoch: u64) {
        let mut members = self.running[place].as_ref().unwrap().core.members.clone();
        timeout(LONG, members.wait_for(|members| members.epoch == epoch)).await.unwrap().unwrap();
    }

    /// Returns whether a coordinator reports that it has a group.
    pub(super) async fn has_group(&self, place: usize) -> bool {
        self.running[place].as_ref().unwrap().core.has_group().await
    }

    pub(super) async fn kill(&mut self, place: usize) {
        let Running { runtime, core } = self.running[place].take().unwrap();
        drop(core);
        tokio::task::spawn_blocking(move || runtime.shutdown_timeout(LONG)).await.unwrap();
    }

    pub(super) fn wipe(&mut self, place: usize) {
        self.folders[place] = tempfile::tempdir().unwrap();
    }

    /// Returns the voters by address, as one coordinator knows them between two changes.
    pub(super) async fn ids(&self, place: usize) -> BTreeMap<String, u64> {
        let mut metrics = self.running[place].as_ref().unwrap().core.raft.metrics();
        let is_settled = |metrics: &RaftMetrics<u64, BasicNode>| {
            metrics.membership_config.membership().get_joint_config().len() < 2
        };
        let metrics = timeout(LONG, metrics.wait_for(is_settled)).await.unwrap().unwrap();
        let membership = metrics.membership_config.membership();
        membership.voter_ids().map(|id| (membership.get_node(&id).unwrap().addr.clone(), id)).collect()
    }

    pub(super) fn leads(&self, place: usize) -> bool {
        self.running[place].as_ref().is_some_and(|running| running.core.check_leads().is_ok())
    }

    pub(super) async fn leader(&self) -> usize {
        let find = async {
            loop {
                if let Some(place) = (0..self.running.len()).find(|place| self.leads(*place)) {
                    return place;
                }
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(LONG, find).await.unwrap()
    }

    /// Asks a coordinator for a vote as if it still were the one with this id.
    pub(super) async fn ask_vote(&self, place: usize, to: u64) -> Result<(), Status> {
        let call = async |connection| {
            let request = AskVoteRequest { to, candidacy: None, last: None };
            ConsensusServiceClient::new(connection).ask_vote(request).await
        };
        self.coordinators(KEY).ask(&self.addresses[place], call).await.map(|_| ())
    }

    pub(super) fn coordinators(&self, key: [u8; 32]) -> Coordinators {
        Coordinators::new(self.addresses[..self.running.len()].to_vec(), key).unwrap()
    }

    pub(super) fn node(&self) -> Node {
        let (sender, rings) = mpsc::unbounded_channel();
        let coordinators = self.coordinators(KEY);
        let task = tokio::spawn(async move {
            coordinators.watch_ring(|ring| drop(sender.send(ring))).await;
        });
        Node { rings, task }
    }

    pub(super) fn worker(&self, address: &str) -> Worker {
        let (coordinators, worker) = (self.coordinators(KEY), Worker::record(address, 1));
        let (stop, stopped) = oneshot::channel::<()>();
        let task = tokio::spawn(async move {
            coordinators.register(worker, async { drop(stopped.await) }).await;
        });
        Worker { stop, task }
    }
}

impl Drop for Ground {
    fn drop(&mut self) {
        for Running { runtime, .. } in self.running.drain(..).flatten() {
            runtime.shutdown_background();
        }
    }
}

/// A watcher of the ring.
pub(super) struct Node {
    rings: mpsc::UnboundedReceiver<Ring>,
    task: JoinHandle<()>,
}

impl Node {
    /// Waits for a ring of exactly these workers.
    pub(super) async fn sees(&mut self, addresses: &[&str]) -> Ring {
        let seen = async {
            loop {
                let ring = self.rings.recv().await.unwrap();
                if ring.members.iter().map(|member| &*member.address).eq(addresses.iter().copied()) {
                    return ring;
                }
            }
        };
        timeout(LONG, seen).await.unwrap()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A worker that registers, and does nothing else.
pub(super) struct Worker {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Worker {
    fn record(address: &str, run: u8) -> crate::Worker {
        let mut process = [run; 16];
        process[..address.len()].copy_from_slice(address.as_bytes());
        let process = ProcessId(process);
        crate::Worker { address: address.to_owned(), zone: None, process, has_kv: false, is_draining: false }
    }

    pub(super) async fn beat_once(
        coordinators: &Coordinators,
        address: &str,
        run: u8,
    ) -> Result<(), AskError> {
        coordinators.beat(&mut Self::record(address, run)).await
    }

    pub(super) async fn leave(self) {
        self.stop.send(()).unwrap();
        self.task.await.unwrap();
    }

    pub(super) fn kill(self) {
        self.task.abort();
    }
}
