//! Handlers of calls from workers and nodes.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use async_stream::try_stream;
use braid_tls::peers::check_address;
use braid_wire::proto::coordinator_service_server::CoordinatorService;
use braid_wire::proto::{
    AddCoordinatorRequest, AddCoordinatorResponse, BeatRequest, BeatResponse, LeaveRequest, LeaveResponse,
    ListCoordinatorsRequest, ListCoordinatorsResponse, ListRegisteredRequest, ListRegisteredResponse,
    RemoveCoordinatorRequest, RemoveCoordinatorResponse, Ring, RingMember, SetDrainingRequest,
    SetDrainingResponse, TransferLeadershipRequest, TransferLeadershipResponse, WatchRingRequest,
};
use futures::Stream;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use crate::coordinator::Core;
use crate::failure_detector::BEAT_INTERVAL;
use crate::members::{Change, Members, Worker};
use crate::record::{Malformed, process_from_wire, worker_from_wire, worker_to_wire};

/// Time for which watches of the ring stay open without contact with the group.
const OUT_OF_TOUCH: Duration = Duration::from_secs(3);

pub(crate) struct Service {
    pub(crate) core: Arc<Core>,
    pub(crate) stop: CancellationToken,
}

impl Service {
    /// Returns whether another run of the worker still sends heartbeats from its address.
    fn is_taken(&self, worker: &Worker) -> bool {
        let members = self.core.members.borrow();
        let known = members.workers.get(&worker.address).filter(|known| known.process != worker.process);
        let last_beat = known.and_then(|known| self.core.beats.get(&known.process).map(|beat| *beat));
        last_beat.is_some_and(|beat| beat.elapsed() < BEAT_INTERVAL * 2)
    }

    /// Runs `work` to completion, even if the caller stops waiting.
    async fn run_to_completion<F>(&self, work: impl FnOnce(Arc<Core>) -> F) -> Result<(), Status>
    where
        F: Future<Output = Result<(), Status>> + Send + 'static,
    {
        let ended = tokio::spawn(work(Arc::clone(&self.core))).await;
        ended.map_err(|error| Status::internal(error.to_string()))?
    }

    /// Rejects an address with no registered worker. The error lists the known addresses.
    fn check_known(&self, address: &String) -> Result<(), Status> {
        let members = self.core.members.borrow();
        let known: Vec<&String> = members.workers.keys().chain(members.stopped()).collect();
        if known.contains(&address) {
            return Ok(());
        }
        let known = match &known[..] {
            [] => "none is".to_owned(),
            known => format!(
                "registered workers: {}",
                known.iter().map(|known| &***known).collect::<Vec<_>>().join(", ")
            ),
        };
        Err(Status::invalid_argument(format!("no worker is registered as '{address}': {known}")))
    }
}

#[tonic::async_trait]
impl CoordinatorService for Service {
    async fn beat(&self, request: Request<BeatRequest>) -> Result<Response<BeatResponse>, Status> {
        self.core.check_leads()?;
        let worker = worker_from_wire(request.into_inner().worker.ok_or(Malformed("the worker"))?)?;
        check_address("worker", &worker.address)
            .map_err(|error| Status::invalid_argument(error.to_string()))?;
        if self.is_taken(&worker) {
            let message =
                format!("another worker runs at '{}'; it may just have been stopped", worker.address);
            return Err(Status::already_exists(message));
        }
        self.core.beats.insert(worker.process, Instant::now());
        let known = self.core.members.borrow().workers.get(&worker.address).cloned();
        if let Some(known) = known.filter(|known| known.process == worker.process) {
            return Ok(Response::new(BeatResponse { is_draining: known.is_draining }));
        }
        let address = worker.address.clone();
        tracing::info!(worker = address, "a worker is joining");
        self.core.change(Change::Joined(worker)).await?;
        let is_draining =
            self.core.members.borrow().workers.get(&address).is_some_and(|worker| worker.is_draining);
        Ok(Response::new(BeatResponse { is_draining }))
    }

    async fn leave(&self, request: Request<LeaveRequest>) -> Result<Response<LeaveResponse>, Status> {
        self.core.check_leads()?;
        let LeaveRequest { address, process_id } = request.into_inner();
        let process = process_from_wire(&process_id)?;
        tracing::info!(worker = address, "a worker is leaving");
        self.core.change(Change::Left { address, process }).await?;
        Ok(Response::new(LeaveResponse {}))
    }

    async fn list_registered(
        &self,
        _: Request<ListRegisteredRequest>,
    ) -> Result<Response<ListRegisteredResponse>, Status> {
        self.core.check_leads()?;
        let members = self.core.members.borrow();
        Ok(Response::new(ListRegisteredResponse {
            workers: members.workers.values().map(worker_to_wire).collect(),
            stopped: members.stopped().cloned().collect(),
        }))
    }

    async fn set_draining(
        &self,
        request: Request<SetDrainingRequest>,
    ) -> Result<Response<SetDrainingResponse>, Status> {
        self.core.check_leads()?;
        let SetDrainingRequest { address, is_draining } = request.into_inner();
        self.check_known(&address)?;
        tracing::info!(worker = address, is_draining, "an administrator is changing the ring");
        self.core.change(Change::Draining { address, is_draining }).await?;
        Ok(Response::new(SetDrainingResponse {}))
    }

    async fn list_coordinators(
        &self,
        _: Request<ListCoordinatorsRequest>,
    ) -> Result<Response<ListCoordinatorsResponse>, Status> {
        self.core.check_leads()?;
        Ok(Response::new(ListCoordinatorsResponse { coordinators: self.core.coordinators() }))
    }

    async fn add_coordinator(
        &self,
        request: Request<AddCoordinatorRequest>,
    ) -> Result<Response<AddCoordinatorResponse>, Status> {
        let address = request.into_inner().address;
        self.run_to_completion(async move |core| core.add(&address).await).await?;
        Ok(Response::new(AddCoordinatorResponse {}))
    }

    async fn remove_coordinator(
        &self,
        request: Request<RemoveCoordinatorRequest>,
    ) -> Result<Response<RemoveCoordinatorResponse>, Status> {
        let address = request.into_inner().address;
        self.run_to_completion(async move |core| core.remove(&address).await).await?;
        Ok(Response::new(RemoveCoordinatorResponse {}))
    }

    async fn transfer_leadership(
        &self,
        request: Request<TransferLeadershipRequest>,
    ) -> Result<Response<TransferLeadershipResponse>, Status> {
        let address = request.into_inner().address;
        self.run_to_completion(async move |core| core.transfer_to(&address).await).await?;
        Ok(Response::new(TransferLeadershipResponse {}))
    }

    type WatchRingStream = Pin<Box<dyn Stream<Item = Result<Ring, Status>> + Send>>;

    async fn watch_ring(
        &self,
        _: Request<WatchRingRequest>,
    ) -> Result<Response<Self::WatchRingStream>, Status> {
        let (core, stop) = (Arc::clone(&self.core), self.stop.clone());
        let mut members = core.members.clone();
        let rings = try_stream! {
            loop {
                let ring = ring(&members.borrow_and_update());
                yield ring;
                let failure = tokio::select! {
                    changed = members.changed() => changed.err().map(|_| "this coordinator has stopped"),
                    () = out_of_touch(&core) => Some("this coordinator has lost contact with the others"),
                    () = stop.cancelled() => Some("this coordinator is stopping"),
                };
                if let Some(failure) = failure {
                    Err(Status::unavailable(failure))?;
                }
            }
        };
        Ok(Response::new(Box::pin(rings)))
    }
}

fn ring(members: &Members) -> Ring {
    let member = |worker: &Worker| RingMember {
        address: worker.address.clone(),
        zone: worker.zone.clone().unwrap_or_default(),
        has_kv: worker.has_kv,
    };
    Ring { epoch: members.epoch, members: members.active().map(member).collect() }
}

/// Completes when a coordinator has been without contact for so long that its state may be stale.
async fn out_of_touch(core: &Core) {
    let mut last_touch = Instant::now();
    while last_touch.elapsed() < OUT_OF_TOUCH {
        sleep(OUT_OF_TOUCH / 6).await;
        if core.is_in_touch() {
            last_touch = Instant::now();
        }
    }
}
