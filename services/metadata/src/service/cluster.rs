//! The processes of the cluster.

use braid_types::{Code, Error};
use braid_wire::proto::cluster_service_server::ClusterService;
use braid_wire::{
    AddCoordinator, ClusterWorkers, RemoveCoordinator, SetWorkerDraining, TransferLeadership, proto,
};
use tonic::{Request, async_trait};

use super::Core;
use super::server::Nothing;
use crate::call_handler::{Answer, span};
use crate::cluster::Cluster;

impl Core {
    fn cluster(&self) -> Result<&dyn Cluster, Error> {
        let message = "this server is standalone: it was started with neither --workers nor --coordinators";
        self.cluster.as_deref().ok_or_else(|| Error::new(Code::PreconditionFailed, "cluster", message))
    }
}

#[async_trait]
impl ClusterService for Core {
    async fn list_workers(
        &self,
        request: Request<proto::ListWorkersRequest>,
    ) -> Answer<proto::ListWorkersResponse> {
        let answer = |_: Nothing| async {
            match &self.cluster {
                Some(cluster) => Ok(cluster.workers().await),
                None => Ok(ClusterWorkers::default()),
            }
        };
        self.calls.read(span!("grpc.cluster.list_workers"), request, answer).await
    }

    async fn set_worker_draining(
        &self,
        request: Request<proto::SetWorkerDrainingRequest>,
    ) -> Answer<proto::SetWorkerDrainingResponse> {
        let answer = |asked: SetWorkerDraining| async move {
            self.cluster()?.set_draining(&asked.address, asked.is_draining).await?;
            Ok(proto::SetWorkerDrainingResponse {})
        };
        self.calls.change(span!("grpc.cluster.set_worker_draining"), request, answer).await
    }

    async fn list_coordinators(
        &self,
        request: Request<proto::ListCoordinatorsRequest>,
    ) -> Answer<proto::ListCoordinatorsResponse> {
        let answer = |_: Nothing| async { self.cluster()?.coordinators().await };
        self.calls.read(span!("grpc.cluster.list_coordinators"), request, answer).await
    }

    async fn add_coordinator(
        &self,
        request: Request<proto::AddCoordinatorRequest>,
    ) -> Answer<proto::AddCoordinatorResponse> {
        let answer = |asked: AddCoordinator| async move {
            self.cluster()?.add_coordinator(&asked.address).await?;
            Ok(proto::AddCoordinatorResponse {})
        };
        self.calls.change(span!("grpc.cluster.add_coordinator"), request, answer).await
    }

    async fn remove_coordinator(
        &self,
        request: Request<proto::RemoveCoordinatorRequest>,
    ) -> Answer<proto::RemoveCoordinatorResponse> {
        let answer = |asked: RemoveCoordinator| async move {
            self.cluster()?.remove_coordinator(&asked.address).await?;
            Ok(proto::RemoveCoordinatorResponse {})
        };
        self.calls.change(span!("grpc.cluster.remove_coordinator"), request, answer).await
    }

    async fn transfer_leadership(
        &self,
        request: Request<proto::TransferLeadershipRequest>,
    ) -> Answer<proto::TransferLeadershipResponse> {
        let answer = |asked: TransferLeadership| async move {
            self.cluster()?.transfer_leadership(&asked.address).await?;
            Ok(proto::TransferLeadershipResponse {})
        };
        self.calls.change(span!("grpc.cluster.transfer_leadership"), request, answer).await
    }
}
