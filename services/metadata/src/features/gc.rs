//! Garbage collection.

mod idle_branches;
mod plan;
mod runner;

use braid_wire as wire;

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Starts a garbage collection.
    pub fn start_gc<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StartGc,
    ) -> Reply<'a, braid_types::GcStatus> {
        let call = call!(START_GC, request.repository);
        let handle = move |request: wire::StartGc, by| async move {
            self.catalog_for_jobs_of(caller).start_gc(&request.repository, &request.options, &by).await?;
            self.spawn_collection(request.repository.clone());
            self.warn_of_versions(caller, &request.repository).await;
            self.catalog.gc_status(&request.repository).await
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the state of the latest garbage collection.
    pub fn get_gc_status<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetGcStatus,
    ) -> Reply<'a, braid_types::GcStatus> {
        let call = call!(GET_GC_STATUS, request.repository).acknowledging();
        let handle = move |request: wire::GetGcStatus| async move {
            self.warn_of_versions(caller, &request.repository).await;
            self.catalog.gc_status(&request.repository).await
        };
        self.read(caller, call, request, handle)
    }

    /// Pauses a garbage collection.
    pub fn pause_gc<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::PauseGc,
    ) -> Reply<'a, braid_types::GcStatus> {
        let call = call!(PAUSE_GC, request.repository);
        let handle = move |request: wire::PauseGc, by| async move {
            self.catalog.pause_gc(&request.repository, &by).await?;
            self.catalog.gc_status(&request.repository).await
        };
        self.write(caller, call, request, handle)
    }

    /// Restores the expired commits whose data is still there.
    pub fn undo_gc<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UndoGc,
    ) -> Reply<'a, wire::RestoredCommits> {
        let call = call!(UNDO_GC, request.repository);
        let handle = move |request: wire::UndoGc| async move {
            Ok(wire::RestoredCommits { commits: self.catalog.undo_gc(&request.repository).await? })
        };
        self.change(caller, call, request, handle)
    }
}
