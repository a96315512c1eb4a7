//! Imports of objects that are already in a bucket.

use braid_catalog::{ImportRecord, ImportRequest, ImportSource, ImportState, RequestContext};
use braid_types::{Error, ImportId, ObjectPath, PathPrefix, RepositoryName};
use braid_wire::proto::import_service_server::ImportService;
use braid_wire::{self as wire, ImportStatus, proto};
use tonic::{Request, async_trait};

use super::Core;
use crate::call_handler::{Answer, span, warning};
use crate::caller::Caller;
use crate::convert;
use crate::stream::size_limited_page;

#[async_trait]
impl ImportService for Core {
    async fn start_import(&self, request: Request<proto::StartImportRequest>) -> Answer<proto::Import> {
        let span = span!("grpc.import.start_import", request.get_ref().repository);
        let answer = |asked: wire::StartImportWithOptions, by: RequestContext| async move {
            let sources = asked.sources.into_iter().map(source).collect::<Result<_, _>>()?;
            let text = |commit: wire::ImportCommit| {
                convert::commit_text(&by.principal, commit.message, commit.metadata, None)
            };
            let commit = asked.commit.map(text);
            let import =
                ImportRequest { branch: asked.branch, sources, commit, allow_empty: asked.allow_empty };
            let store = self.imports.store();
            let id = self.catalog.start_import(&asked.repository, &import, store, &by).await?;
            let stop = self.calls.shutdown().draining.clone();
            self.imports.spawn(asked.repository.clone(), id, stop);
            self.import(&asked.repository, id).await
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_import(&self, request: Request<proto::GetImportRequest>) -> Answer<proto::Import> {
        let span = span!("grpc.import.get_import", request.get_ref().repository);
        let answer = |asked: wire::GetImport| async move { self.import(&asked.repository, asked.id).await };
        warning(self.calls.read(span, request, answer)).await
    }

    async fn list_imports(
        &self,
        request: Request<proto::ListImportsRequest>,
    ) -> Answer<proto::ListImportsResponse> {
        let span = span!("grpc.import.list_imports", request.get_ref().repository);
        let caller = Caller::of(&request);
        let answer = |asked: wire::ListImports| async move {
            let repository = &asked.repository;
            let read = |page| async move {
                convert::page(self.catalog.list_imports(repository, &page).await?, |record| Ok(shown(record)))
            };
            size_limited_page(caller, convert::page_request(asked.page_size, asked.page_token), read).await
        };
        self.calls.read(span, request, answer).await
    }

    async fn cancel_import(&self, request: Request<proto::CancelImportRequest>) -> Answer<proto::Import> {
        let span = span!("grpc.import.cancel_import", request.get_ref().repository);
        let answer = |asked: wire::CancelImport, _: RequestContext| async move {
            self.catalog.cancel_import(&asked.repository, asked.id).await?;
            self.import(&asked.repository, asked.id).await
        };
        self.calls.write(span, request, answer).await
    }
}

impl Core {
    /// Reads an import. If it has finished, notes the hook files that it wrote or committed.
    async fn import(&self, repository: &RepositoryName, id: ImportId) -> Result<wire::Import, Error> {
        let record = self.catalog.import(repository, id).await?;
        match record.state {
            ImportState::Finished { commit: Some(commit), .. } => drop(self.made(repository, commit).await),
            ImportState::Finished { tree, .. } => self.catalog.note_hook_files_in(repository, tree).await,
            _ => {}
        }
        Ok(shown(record))
    }
}

fn source(source: wire::ImportSource) -> Result<ImportSource, Error> {
    let wire::ImportSource { kind, mut uri, destination } = source;
    Ok(match kind {
        wire::ImportSourceKind::Prefix => {
            // A bare bucket name means the whole bucket.
            if uri.split_once("://").is_some_and(|(_, place)| !place.contains('/')) {
                uri.push('/');
            }
            ImportSource::Prefix { uri, destination: PathPrefix::new(destination)? }
        }
        wire::ImportSourceKind::Object => {
            ImportSource::Object { uri, destination: ObjectPath::new(destination)? }
        }
    })
}

fn shown(record: ImportRecord) -> wire::Import {
    let mut shown = wire::Import {
        id: record.id,
        branch: record.branch,
        status: ImportStatus::Running,
        objects: record.objects,
        started_by: record.by.principal,
        started_at: record.started,
        updated_at: record.updated,
        metarange_id: None,
        commit_id: None,
        error_code: None,
        error_message: None,
        replaced_objects: None,
    };
    let mut explain = |error: &Error| {
        shown.error_code = Some(error.code().name().to_owned());
        shown.error_message = Some(error.message().to_owned());
    };
    match record.state {
        ImportState::Running => record.trouble.iter().for_each(explain),
        ImportState::Cancelled => shown.status = ImportStatus::Cancelled,
        ImportState::Finished { tree, commit, replaced } => {
            (shown.status, shown.metarange_id, shown.commit_id) = (ImportStatus::Finished, tree, commit);
            shown.replaced_objects = replaced;
        }
        ImportState::Failed(error) => {
            explain(&error);
            shown.status = ImportStatus::Failed;
        }
    }
    shown
}
