//! The processes of a cluster.

use std::fmt;

use braid_client::{
    ClusterCoordinator, ClusterNode, ClusterWorker, CoordinatorRole, WorkerFigures, WorkerState,
};
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, Size, WholeSeconds};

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

impl TableRow for NodeLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("STATE", self.state).padded(7),
            TableCell::new("ROLE", &self.role).padded(11),
            TableCell::new("VERSION", self.version.as_deref().unwrap_or("unknown")).padded(7),
            TableCell::new("ADDRESS", &self.address),
            TableCell::optional("HOST", self.host.as_ref()).labelled("host"),
            TableCell::optional("ZONE", self.zone.as_ref()).labelled("zone"),
            TableCell::optional("STARTED", self.started_at.as_ref().map(WholeSeconds)).labelled("started"),
            TableCell::optional("SEEN", self.last_seen_at.as_ref().map(WholeSeconds)).labelled("seen"),
        ]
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

impl TableRow for WorkerLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let figures = self.figures.as_ref();
        let show_use = |bytes: u64, limit: u64| format!("{} of {}", Size(bytes), Size(limit));
        let memory = figures.map(|figures| show_use(figures.memory_bytes, figures.memory_limit_bytes));
        let disk = figures
            .filter(|figures| figures.disk_limit_bytes > 0)
            .map(|figures| show_use(figures.disk_bytes, figures.disk_limit_bytes));
        let hits = figures.and_then(|figures| figures.hit_rate).map(|rate| format!("{:.1}%", rate * 100.0));
        vec![
            TableCell::new("STATE", self.state).padded(7),
            TableCell::new("ADDRESS", &self.address),
            TableCell::optional("ZONE", self.zone.as_ref()).labelled("zone"),
            TableCell::optional("WORK", figures.filter(|figures| figures.computes).map(|_| "computes")),
            TableCell::optional("MEMORY", memory).labelled("memory"),
            TableCell::optional("DISK", disk).labelled("disk"),
            TableCell::optional("HITS", hits).labelled("hits"),
            TableCell::optional("ERROR", self.failure.as_ref()).labelled("no answer:"),
        ]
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

impl TableRow for CoordinatorLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("ROLE", self.role).padded(8),
            TableCell::new("ADDRESS", &self.address),
            TableCell::new("LOG", self.last_log_index).labelled("log"),
            TableCell::new("ID", &self.id).labelled("id"),
        ]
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
