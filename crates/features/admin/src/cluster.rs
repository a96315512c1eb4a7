//! The processes of the cluster.

use braid_service::{Caller, Cluster, ListCoordinators, ListWorkers, Reply, Service, call};
use braid_types::{Code, Error};
use braid_wire as wire;

fn get_cluster(service: &Service) -> Result<&dyn Cluster, Error> {
    let message = "this server is standalone: it was started with neither --workers nor --coordinators";
    service.cluster.as_deref().ok_or_else(|| Error::new(Code::PreconditionFailed, "cluster", message))
}

/// Lists the workers.
pub(crate) async fn list_workers(
    service: &Service,
    _: &Caller,
    _: ListWorkers,
) -> Result<wire::ClusterWorkers, Error> {
    match &service.cluster {
        Some(cluster) => Ok(cluster.workers().await),
        None => Ok(wire::ClusterWorkers::default()),
    }
}

/// Drains a worker, or ends that.
pub(crate) fn set_worker_draining<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::SetWorkerDraining,
) -> Reply<'a, ()> {
    let handle = move |request: wire::SetWorkerDraining| async move {
        get_cluster(service)?.set_draining(&request.address, request.is_draining).await?;
        Ok(())
    };
    let about = format!("worker '{}', draining: {}", request.address, request.is_draining);
    service.change(caller, call!(SET_WORKER_DRAINING).about(about), request, handle)
}

/// Lists the coordinators.
pub(crate) async fn list_coordinators(
    service: &Service,
    _: &Caller,
    _: ListCoordinators,
) -> Result<wire::ClusterCoordinators, Error> {
    get_cluster(service)?.coordinators().await
}

/// Adds a coordinator to the Raft group.
pub(crate) async fn add_coordinator(
    service: &Service,
    _: &Caller,
    request: wire::AddCoordinator,
) -> Result<(), Error> {
    get_cluster(service)?.add_coordinator(&request.address).await?;
    Ok(())
}

/// Removes a coordinator from the Raft group.
pub(crate) async fn remove_coordinator(
    service: &Service,
    _: &Caller,
    request: wire::RemoveCoordinator,
) -> Result<(), Error> {
    get_cluster(service)?.remove_coordinator(&request.address).await?;
    Ok(())
}

/// Makes another coordinator the leader.
pub(crate) async fn transfer_leadership(
    service: &Service,
    _: &Caller,
    request: wire::TransferLeadership,
) -> Result<(), Error> {
    get_cluster(service)?.transfer_leadership(&request.address).await?;
    Ok(())
}
