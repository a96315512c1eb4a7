//! Garbage collection.

pub(crate) mod idle_branches;
pub(crate) mod plan;
pub(crate) mod runner;

use braid_catalog::RequestContext;
use braid_types::Error;
use braid_wire as wire;

use crate::call::{Reply, call};
use crate::features::gc::runner::spawn_collection;
use crate::operation::buckets::warn_of_versions;
use crate::service::Service;
use crate::service::caller::Caller;

/// Starts a garbage collection.
pub(crate) async fn start_gc(
    service: &Service,
    caller: &Caller,
    request: wire::StartGc,
    by: RequestContext,
) -> Result<braid_types::GcStatus, Error> {
    braid_catalog::start_gc(&service.catalog, caller, &request.repository, &request.options, &by).await?;
    spawn_collection(service, request.repository.clone());
    warn_of_versions(service, caller, &request.repository).await;
    braid_catalog::get_gc_status(&service.catalog, &request.repository).await
}

/// Returns the state of the latest garbage collection.
pub(crate) async fn get_gc_status(
    service: &Service,
    caller: &Caller,
    request: wire::GetGcStatus,
) -> Result<braid_types::GcStatus, Error> {
    warn_of_versions(service, caller, &request.repository).await;
    braid_catalog::get_gc_status(&service.catalog, &request.repository).await
}

/// Pauses a garbage collection.
pub(crate) async fn pause_gc(
    service: &Service,
    _: &Caller,
    request: wire::PauseGc,
    by: RequestContext,
) -> Result<braid_types::GcStatus, Error> {
    braid_catalog::pause_gc(&service.catalog, &request.repository, &by).await?;
    braid_catalog::get_gc_status(&service.catalog, &request.repository).await
}

/// Restores the expired commits whose data is still there.
pub(crate) async fn undo_gc(
    service: &Service,
    _: &Caller,
    request: wire::UndoGc,
) -> Result<wire::RestoredCommits, Error> {
    Ok(wire::RestoredCommits {
        commits: braid_catalog::undo_gc(&service.catalog, &request.repository).await?,
    })
}
