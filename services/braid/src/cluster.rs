//! Administration of the cluster that this process belongs to.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{DataWorkers, Workers};
use braid_client::{
    ClusterCoordinators, ClusterNode, ClusterNodes, ClusterWorker, ClusterWorkers, WorkerState,
};
use braid_coordinator::{Coordinators, GroupChange, Registered};
use braid_metadata::Cluster;
use braid_types::{Code, Error, Time};
use braid_worker::WorkerConnector;
use futures::future::join_all;

/// The workers known to this process, and the coordinators, which may know of others.
pub(crate) struct KnownCluster {
    pub(crate) workers: Arc<Workers>,
    pub(crate) data_workers: Arc<DataWorkers>,
    pub(crate) connector: WorkerConnector,
    pub(crate) coordinators: Option<Coordinators>,
    /// Whether the worker and the coordinator run in this process.
    pub(crate) is_local: bool,
}

#[boxed]
impl Cluster for KnownCluster {
    async fn list_nodes(&self, now: Time) -> ClusterNodes {
        if self.is_local {
            return ClusterNodes::default();
        }
        let (workers, coordinators) =
            tokio::join!(self.list_worker_nodes(now), self.list_coordinator_nodes(now));
        ClusterNodes {
            nodes: [workers.nodes, coordinators.nodes].concat(),
            doubt: workers.doubt.or(coordinators.doubt),
        }
    }

    async fn workers(&self) -> ClusterWorkers {
        let ClusterWorkers { workers, doubt } = self.find_workers().await;
        let workers = join_all(workers.into_iter().map(|worker| self.with_figures(worker))).await;
        ClusterWorkers { workers, doubt }
    }

    fn data_workers(&self) -> Arc<DataWorkers> {
        Arc::clone(&self.data_workers)
    }

    async fn set_draining(&self, worker: &str, is_draining: bool) -> Result<(), Error> {
        match &self.coordinators {
            Some(coordinators) => Ok(coordinators.set_draining(worker, is_draining).await?),
            None => {
                let message = "only coordinators can drain workers, and this server has a fixed list of them: change --workers of all \
                               nodes instead, or run `braid coordinator` and give nodes and workers --coordinators";
                Err(Error::new(Code::PreconditionFailed, worker, message))
            }
        }
    }

    async fn coordinators(&self) -> Result<ClusterCoordinators, Error> {
        self.with_coordinators()?.coordinators().await
    }

    async fn add_coordinator(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Add { address: address.to_owned() }).await
    }

    async fn remove_coordinator(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Remove { address: address.to_owned() }).await
    }

    async fn transfer_leadership(&self, address: &str) -> Result<(), Error> {
        self.with_coordinators()?.change_group(GroupChange::Lead { address: address.to_owned() }).await
    }
}

impl KnownCluster {
    /// Returns the workers without their figures.
    async fn find_workers(&self) -> ClusterWorkers {
        let (workers, doubt) = match &self.coordinators {
            None => (self.known(), None),
            Some(coordinators) => match coordinators.registered().await {
                // The configured list applies until a worker registers.
                Ok(registered) if registered == Registered::default() => (self.known(), None),
                Ok(registered) => (listed(registered), None),
                Err(error) => (self.known(), Some(error.to_string())),
            },
        };
        ClusterWorkers { workers, doubt }
    }

    async fn list_worker_nodes(&self, now: Time) -> ClusterNodes {
        let ClusterWorkers { mut workers, doubt } = self.find_workers().await;
        workers.retain(|worker| worker.state != WorkerState::Stopped);
        let answers = join_all(workers.iter().map(|worker| self.connector.describe(&worker.address))).await;
        let nodes = workers.into_iter().zip(answers).map(|(worker, answer)| {
            let answer = answer.map(|answer| (answer.version, answer.uptime_millis));
            ClusterNode { zone: worker.zone, ..build_node("worker", worker.address, answer, now) }
        });
        ClusterNodes { nodes: nodes.collect(), doubt }
    }

    async fn list_coordinator_nodes(&self, now: Time) -> ClusterNodes {
        let Some(group) = &self.coordinators else { return ClusterNodes::default() };
        let (addresses, doubt) = match group.coordinators().await {
            Ok(found) => (found.coordinators.into_iter().map(|member| member.address).collect(), None),
            Err(error) => (group.list_configured(), Some(error.to_string())),
        };
        let answers = join_all(addresses.iter().map(|address| group.identify(address))).await;
        let nodes = addresses.into_iter().zip(answers).map(|(address, answer)| {
            let answer = answer.ok().map(|answer| (answer.version, answer.uptime_millis));
            build_node("coordinator", address, answer, now)
        });
        ClusterNodes { nodes: nodes.collect(), doubt }
    }

    fn with_coordinators(&self) -> Result<&Coordinators, Error> {
        let message = "this server knows of no coordinators: start it with --coordinators";
        self.coordinators
            .as_ref()
            .ok_or_else(|| Error::new(Code::PreconditionFailed, "coordinators", message))
    }

    fn known(&self) -> Vec<ClusterWorker> {
        let mut places = self.workers.places();
        places.sort_by(|one, other| one.name.cmp(&other.name));
        places.into_iter().map(|place| shown(place.name, place.zone, WorkerState::Active)).collect()
    }

    async fn with_figures(&self, worker: ClusterWorker) -> ClusterWorker {
        if worker.state == WorkerState::Stopped {
            return worker;
        }
        match self.connector.figures(&worker.address).await {
            Ok(figures) => ClusterWorker { figures: Some(figures), ..worker },
            Err(error) => ClusterWorker { failure: Some(error.to_string()), ..worker },
        }
    }
}

/// Describes a process by its answer: its version, which is empty for release 0.6, and the milliseconds since its start.
fn build_node(role: &str, address: String, answer: Option<(String, u64)>, now: Time) -> ClusterNode {
    let is_lost = answer.is_none();
    let (version, uptime) = answer.filter(|(version, _)| !version.is_empty()).unzip();
    ClusterNode {
        role: role.to_owned(),
        address,
        host: None,
        version,
        zone: None,
        started_at: uptime.map(|millis| now.minus(Duration::from_millis(millis)).whole_seconds()),
        last_seen_at: (!is_lost).then(|| now.whole_seconds()),
        is_lost,
    }
}

fn shown(address: String, zone: Option<String>, state: WorkerState) -> ClusterWorker {
    ClusterWorker { address, zone, state, figures: None, failure: None }
}

fn listed(Registered { workers, stopped }: Registered) -> Vec<ClusterWorker> {
    let running = workers.into_iter().map(|worker| {
        let state = if worker.is_draining { WorkerState::Drained } else { WorkerState::Active };
        shown(worker.address, worker.zone, state)
    });
    let stopped = stopped.into_iter().map(|address| shown(address, None, WorkerState::Stopped));
    let mut all: Vec<ClusterWorker> = running.chain(stopped).collect();
    all.sort_by(|one, other| one.address.cmp(&other.address));
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_of_the_last_release_runs_with_an_unknown_version_and_start() {
        let now = Time::from_seconds(100);
        let describe = |answer| {
            let node = build_node("worker", "a:1".to_owned(), answer, now);
            (node.is_lost, node.version, node.started_at, node.last_seen_at)
        };
        let known = (false, Some("0.7.0".to_owned()), Some(Time::from_seconds(90)), Some(now));
        assert_eq!(describe(Some(("0.7.0".to_owned(), 10_000))), known);
        assert_eq!(describe(Some((String::new(), 0))), (false, None, None, Some(now)));
        assert_eq!(describe(None), (true, None, None, None));
    }
}
