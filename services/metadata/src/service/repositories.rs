//! Repositories.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_catalog::{CreateRepository, FsckRequest, RequestContext, RestoreEvent, noting_hook_files};
use braid_types::{BranchName, Error, IdentityHasher, RepositoryName};
use braid_wire::proto::repository_service_server::RepositoryService;
use braid_wire::{self as wire, proto};
use futures::TryStreamExt;
use tonic::{Request, Response, Status, async_trait};

use super::Core;
use crate::call_handler::{Answer, span, with_trailing_warning};
use crate::convert;
use crate::namespaces::{canonical, parse};
use crate::refs_dump;
use crate::stream::{Answers, items_of};

/// The first branch of a repository if none is specified.
const DEFAULT_BRANCH: &str = "main";

#[async_trait]
impl RepositoryService for Core {
    type FsckStream = Answers<proto::FsckResponse>;
    type MeasureRepositoryDataStream = Answers<proto::RepositoryDataResponse>;
    type DeleteRepositoryDataStream = Answers<proto::RepositoryDataResponse>;
    type DumpRefsStream = Answers<proto::DumpRefsResponse>;
    type RestoreRefsStream = Answers<proto::RestoreRefsResponse>;

    async fn create_repository(
        &self,
        request: Request<proto::CreateRepositoryRequest>,
    ) -> Answer<proto::Repository> {
        let span = span!("grpc.repository.create_repository", request.get_ref().name);
        let answer = |asked: wire::CreateRepository, by: RequestContext| async move {
            let create = CreateRepository {
                storage_namespace: self.storage_namespace(&asked, &by)?,
                name: asked.name,
                default_branch: asked.default_branch.map_or_else(|| BranchName::new(DEFAULT_BRANCH), Ok)?,
            };
            Ok(convert::repository(self.catalog.create_repository(create, &by).await?))
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_repository(
        &self,
        request: Request<proto::GetRepositoryRequest>,
    ) -> Answer<proto::Repository> {
        let span = span!("grpc.repository.get_repository", request.get_ref().repository);
        let answer = |asked: wire::GetRepository| async move {
            Ok(convert::repository(self.catalog.repository(&asked.repository).await?))
        };
        self.calls.read(span, request, answer).await
    }

    async fn list_repositories(
        &self,
        request: Request<proto::ListRepositoriesRequest>,
    ) -> Answer<proto::ListRepositoriesResponse> {
        let answer = |asked: wire::ListRepositories| async move {
            let page = convert::page_request(asked.page_size, asked.page_token);
            let names = convert::names(&asked.prefix, asked.after.as_deref());
            let page = self.catalog.list_repositories(names, &page).await?;
            convert::page(page, |record| Ok(convert::repository(record)))
        };
        self.calls.read(span!("grpc.repository.list_repositories"), request, answer).await
    }

    async fn delete_repository(
        &self,
        request: Request<proto::DeleteRepositoryRequest>,
    ) -> Answer<proto::DeleteRepositoryResponse> {
        let span = span!("grpc.repository.delete_repository", request.get_ref().repository);
        let answer = |asked: wire::DeleteRepository, by: RequestContext| async move {
            self.catalog.delete_repository(&asked.repository, &by).await?;
            Ok(proto::DeleteRepositoryResponse {})
        };
        self.calls.write(span, request, answer).await
    }

    async fn measure_repository_data(
        &self,
        request: Request<proto::MeasureRepositoryDataRequest>,
    ) -> Result<Response<Self::MeasureRepositoryDataStream>, Status> {
        let span = span!("grpc.repository.measure_repository_data", request.get_ref().repository);
        let open = |asked: wire::MeasureRepositoryData| async move {
            let progress = self.catalog.measure_data(asked.repository, self.namespaces.clone());
            Ok(progress.map_ok(convert::data_progress))
        };
        self.calls.stream(span, request, open).await
    }

    async fn delete_repository_data(
        &self,
        request: Request<proto::DeleteRepositoryDataRequest>,
    ) -> Result<Response<Self::DeleteRepositoryDataStream>, Status> {
        let span = span!("grpc.repository.delete_repository_data", request.get_ref().repository);
        let open = |asked: wire::DeleteRepositoryData, by: RequestContext| async move {
            let progress = self.catalog.delete_data(asked.repository, self.namespaces.clone(), by);
            Ok(progress.map_ok(convert::data_progress))
        };
        self.calls.write_with_progress(span, request, open).await
    }

    async fn fsck(&self, request: Request<proto::FsckRequest>) -> Result<Response<Self::FsckStream>, Status> {
        let span = span!("grpc.repository.fsck", request.get_ref().repository);
        let open = |asked: wire::Fsck| async move {
            let check = FsckRequest { reference: asked.reference, history: asked.history };
            let fsck = self.catalog.fsck(&asked.repository, &check).await?;
            Ok(items_of(fsck, async |mut fsck| {
                let event = fsck.next().await?;
                Ok(event.map(|event| (convert::fsck_event(event, fsck.storage_namespace()), fsck)))
            }))
        };
        self.calls.stream(span, request, open).await
    }

    async fn dump_refs(
        &self,
        request: Request<proto::DumpRefsRequest>,
    ) -> Result<Response<Self::DumpRefsStream>, Status> {
        let span = span!("grpc.repository.dump_refs", request.get_ref().repository);
        let open = |asked: wire::DumpRefs| async move {
            let dump = self.catalog.dump(&asked.repository).await?;
            Ok(items_of(dump, async |mut dump| {
                let event = dump.next().await?;
                Ok(event.map(|event| (refs_dump::dump_event(event, dump.storage_namespace()), dump)))
            }))
        };
        self.calls.stream(span, request, open).await
    }

    async fn restore_refs(
        &self,
        request: Request<proto::RestoreRefsRequest>,
    ) -> Result<Response<Self::RestoreRefsStream>, Status> {
        let span = span!("grpc.repository.restore_refs", request.get_ref().repository);
        let has_hooks = Arc::new(AtomicBool::new(false));
        let state = (self.catalog.clone(), Arc::clone(&has_hooks));
        let open = |asked: wire::RestoreRefs, by: RequestContext| async move {
            let restore = self.catalog.restore(refs_dump::restore_request(asked)?, &by).await?;
            Ok(items_of((restore, state), async |(mut restore, (catalog, has_hooks))| {
                let event = restore.next().await?;
                if let Some(RestoreEvent::Done(done)) = &event {
                    let ((), is_noted) =
                        noting_hook_files(catalog.note_restored_hook_files(&done.repository)).await;
                    has_hooks.store(is_noted, Ordering::Relaxed);
                }
                Ok(event.map(|event| (refs_dump::restore_event(event), (restore, (catalog, has_hooks)))))
            }))
        };
        Ok(with_trailing_warning(self.calls.write_with_progress(span, request, open).await?, has_hooks))
    }
}

impl Core {
    /// Returns the requested namespace, or generates one for the repository.
    fn storage_namespace(
        &self,
        asked: &wire::CreateRepository,
        by: &RequestContext,
    ) -> Result<String, Error> {
        match &asked.storage_namespace {
            Some(namespace) => Ok(canonical(&parse(namespace)?)),
            None => Ok(format!("{}{}-{}", self.default_prefix, asked.name, suffix(&asked.name, by))),
        }
    }
}

/// Returns a suffix that distinguishes the namespaces of successive repositories with the same name. It is
/// the same for every attempt of a request, because a retry must ask for the same namespace.
fn suffix(name: &RepositoryName, by: &RequestContext) -> String {
    let parts = [name.as_str(), &by.principal, by.request.as_str()];
    hex::encode(&IdentityHasher::new().string("default namespace").strings(&parts).finish()[..4])
}
