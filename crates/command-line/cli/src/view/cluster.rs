//! The processes of a cluster.

use std::fmt;

use braid_client::{
    ClusterCoordinator, ClusterNode, ClusterWorker, CoordinatorRole, WorkerFigures, WorkerState,
};
use serde::Serialize;

use crate::text::{Plain, Size};

/// A process of the installation, on one line.
#[derive(Serialize)]
pub(crate) struct NodeLine {
    state: &'static str,
    role: String,
    version: Option<String>,
    address: String,
    host: Option<String>,
    zone: Option<String>,
    started_at: Option<String>,
    last_seen_at: Option<String>,
}

impl From<ClusterNode> for NodeLine {
    fn from(node: ClusterNode) -> Self {
        let ClusterNode { role, address, host, version, zone, started_at, last_seen_at, is_lost } = node;
        let [started_at, last_seen_at] =
            [started_at, last_seen_at].map(|time| time.map(|time| time.to_string()));
        let state = if is_lost { "lost" } else { "running" };
        Self { state, role, version, address, host, zone, started_at, last_seen_at }
    }
}

impl fmt::Display for NodeLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let version = self.version.as_deref().unwrap_or("unknown");
        let line = format!("{:<7}  {:<11}  {version:<7}  {}", self.state, self.role, self.address);
        write!(f, "{}", Plain(&line))?;
        let details = [
            ("host", &self.host),
            ("zone", &self.zone),
            ("started", &self.started_at),
            ("seen", &self.last_seen_at),
        ];
        for (label, value) in details {
            value.iter().try_for_each(|value| write!(f, "  {label} {}", Plain(value)))?;
        }
        Ok(())
    }
}

/// A worker, on one line.
#[derive(Serialize)]
pub(crate) struct WorkerLine {
    address: String,
    zone: Option<String>,
    state: &'static str,
    figures: Option<FiguresView>,
    failure: Option<String>,
}

#[derive(Serialize)]
struct FiguresView {
    computes: bool,
    memory_bytes: u64,
    memory_limit_bytes: u64,
    disk_bytes: u64,
    disk_limit_bytes: u64,
    files_from_memory: u64,
    files_from_disk: u64,
    files_from_store: u64,
    hit_rate: Option<f64>,
}

impl From<ClusterWorker> for WorkerLine {
    fn from(worker: ClusterWorker) -> Self {
        let ClusterWorker { address, zone, state, figures, failure } = worker;
        Self { address, zone, state: state_name(state), figures: figures.map(FiguresView::from), failure }
    }
}

fn state_name(state: WorkerState) -> &'static str {
    match state {
        WorkerState::Active => "active",
        WorkerState::Drained => "drained",
        WorkerState::Stopped => "stopped",
    }
}

impl From<WorkerFigures> for FiguresView {
    fn from(figures: WorkerFigures) -> Self {
        Self {
            computes: figures.computes,
            memory_bytes: figures.memory_bytes,
            memory_limit_bytes: figures.memory_limit_bytes,
            disk_bytes: figures.disk_bytes,
            disk_limit_bytes: figures.disk_limit_bytes,
            files_from_memory: figures.files_from_memory,
            files_from_disk: figures.files_from_disk,
            files_from_store: figures.files_from_store,
            hit_rate: figures.hit_rate(),
        }
    }
}

impl fmt::Display for WorkerLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<7}  {}", self.state, Plain(&self.address))?;
        if let Some(zone) = &self.zone {
            write!(f, "  zone {}", Plain(zone))?;
        }
        if let Some(figures) = &self.figures {
            write!(f, "  {figures}")?;
        }
        match &self.failure {
            Some(failure) => write!(f, "  no answer: {}", Plain(failure)),
            None => Ok(()),
        }
    }
}

impl fmt::Display for FiguresView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.computes {
            f.write_str("computes  ")?;
        }
        write!(f, "memory {} of {}", Size(self.memory_bytes), Size(self.memory_limit_bytes))?;
        if self.disk_limit_bytes > 0 {
            write!(f, "  disk {} of {}", Size(self.disk_bytes), Size(self.disk_limit_bytes))?;
        }
        match self.hit_rate {
            Some(rate) => write!(f, "  hits {:.1}%", rate * 100.0),
            None => Ok(()),
        }
    }
}

/// The drain state of a worker, which may not be running.
#[derive(Serialize)]
pub(crate) struct DrainedView {
    pub(crate) address: String,
    pub(crate) drained: bool,
}

impl fmt::Display for DrainedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let now = if self.drained { "drained" } else { "no longer drained" };
        write!(f, "{} is {now}", Plain(&self.address))
    }
}

/// A coordinator, on one line.
#[derive(Serialize)]
pub(crate) struct CoordinatorLine {
    id: String,
    address: String,
    role: &'static str,
    last_log_index: u64,
}

impl From<ClusterCoordinator> for CoordinatorLine {
    fn from(coordinator: ClusterCoordinator) -> Self {
        let ClusterCoordinator { id, address, role, last_log_index } = coordinator;
        let role = match role {
            CoordinatorRole::Leader => "leader",
            CoordinatorRole::Follower => "follower",
            CoordinatorRole::Learner => "learner",
        };
        Self { id, address, role, last_log_index }
    }
}

impl fmt::Display for CoordinatorLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, address) = (Plain(&self.id), Plain(&self.address));
        write!(f, "{:<8}  {address}  log {}  id {id}", self.role, self.last_log_index)
    }
}

/// Result of a change to a coordinator.
#[derive(Serialize)]
pub(crate) struct CoordinatorView {
    pub(crate) address: String,
    #[serde(skip)]
    pub(crate) now: &'static str,
}

impl fmt::Display for CoordinatorView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", Plain(&self.address), self.now)
    }
}
