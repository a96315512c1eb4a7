//! Garbage collection: deletion of the data and trees that no ref and no retained commit needs.

use braid_types::{Error, GcPlan, GcStatus};
use braid_wire::rpc::gc_service;
use braid_wire::{
    ExportGcRoots, GcExport, GetGcStatus, PauseGc, PlanGc, RestoredCommits, StartGc, UndoGc, proto,
};

use crate::call::{Entries, answer, done};
use crate::client::Client;

impl Client {
    /// Computes what a collection would delete, and deletes nothing. The last item is the result; those before it show progress.
    pub fn plan_gc(&self, request: PlanGc) -> Entries<GcPlan> {
        self.stream(&proto::PlanGcRequest::from(request), gc_service::PLAN_GC)
    }

    /// Starts a collection in the background. It continues if the caller disconnects or the node stops.
    pub async fn start_gc(&self, request: StartGc) -> Result<GcStatus, Error> {
        done(self.mutate(proto::StartGcRequest::from(request), gc_service::START_GC).await?)
    }

    /// Returns the state of the current or the last collection.
    pub async fn get_gc_status(&self, request: GetGcStatus) -> Result<GcStatus, Error> {
        answer(self.read(proto::GetGcStatusRequest::from(request), gc_service::GET_GC_STATUS).await?)
    }

    /// Asks a running collection to stop after its current step. The next one resumes from there.
    pub async fn pause_gc(&self, request: PauseGc) -> Result<GcStatus, Error> {
        done(self.mutate(proto::PauseGcRequest::from(request), gc_service::PAUSE_GC).await?)
    }

    /// Restores the expired commits that are still in quarantine. May be repeated.
    pub async fn undo_gc(&self, request: UndoGc) -> Result<RestoredCommits, Error> {
        done(self.once(proto::UndoGcRequest::from(request), gc_service::UNDO_GC).await?)
    }

    /// Writes a list of roots into the storage namespace, in the format of lakeFS's Spark job.
    pub async fn export_gc_roots(&self, request: ExportGcRoots) -> Result<GcExport, Error> {
        answer(self.read_long(proto::ExportGcRootsRequest::from(request), gc_service::EXPORT_GC_ROOTS).await?)
    }
}
