//! Garbage collection.

use async_trait::async_trait;
use braid_wire::proto::gc_service_server::GcService;
use braid_wire::{self as wire, proto};
use tonic::Request;

use super::Core;
use crate::call_handler::{Answer, span};
use crate::stream::Answers;

#[async_trait]
impl GcService for Core {
    type PlanGcStream = Answers<proto::PlanGcResponse>;

    async fn plan_gc(&self, request: Request<proto::PlanGcRequest>) -> Answer<Self::PlanGcStream> {
        let span = span!("grpc.gc.plan_gc", request.get_ref().repository);
        let handle = |asked: wire::PlanGc| async move {
            Ok(self.catalog.plan_gc(asked.repository, asked.full, self.namespaces.clone()))
        };
        self.calls.stream(span, request, handle).await
    }

    async fn start_gc(&self, request: Request<proto::StartGcRequest>) -> Answer<proto::GcStatus> {
        let span = span!("grpc.gc.start_gc", request.get_ref().repository);
        let handle = |asked: wire::StartGc, by| async move {
            self.catalog.start_gc(&asked.repository, &asked.options, &by).await?;
            self.spawn_collection(asked.repository.clone());
            self.catalog.gc_status(&asked.repository).await
        };
        self.calls.write(span, request, handle).await
    }

    async fn get_gc_status(&self, request: Request<proto::GetGcStatusRequest>) -> Answer<proto::GcStatus> {
        let span = span!("grpc.gc.get_gc_status", request.get_ref().repository);
        let handle =
            |asked: wire::GetGcStatus| async move { self.catalog.gc_status(&asked.repository).await };
        self.calls.read(span, request, handle).await
    }

    async fn pause_gc(&self, request: Request<proto::PauseGcRequest>) -> Answer<proto::GcStatus> {
        let span = span!("grpc.gc.pause_gc", request.get_ref().repository);
        let handle = |asked: wire::PauseGc, by| async move {
            self.catalog.pause_gc(&asked.repository, &by).await?;
            self.catalog.gc_status(&asked.repository).await
        };
        self.calls.write(span, request, handle).await
    }

    async fn undo_gc(&self, request: Request<proto::UndoGcRequest>) -> Answer<proto::RestoredCommits> {
        let span = span!("grpc.gc.undo_gc", request.get_ref().repository);
        let handle = |asked: wire::UndoGc| async move {
            Ok(wire::RestoredCommits { commits: self.catalog.undo_gc(&asked.repository).await? })
        };
        self.calls.change(span, request, handle).await
    }

    async fn export_gc_roots(
        &self,
        request: Request<proto::ExportGcRootsRequest>,
    ) -> Answer<proto::GcExport> {
        let span = span!("grpc.gc.export_gc_roots", request.get_ref().repository);
        let handle = |asked: wire::ExportGcRoots| async move { self.export_roots(asked).await };
        self.calls.read(span, request, handle).await
    }
}
