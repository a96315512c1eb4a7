//! The handlers of the requests about imports.

use braid_catalog::{CommitText, ImportSource, RequestContext, note_hook_files_in};
use braid_policy::{Action, Resource};
use braid_service::extend::{
    authorize, convert, is_creator, load_new_commit, read_size_limited_page, respell_location,
};
use braid_service::{Caller, Reply, Service, call};
use braid_types::{Error, ImportId, ObjectPath, PathPrefix, RepositoryName};
use braid_wire::{self as wire, ImportStatus};

use crate::import::neighbours::refuse_neighbours;
use crate::import::record::{ImportRecord, ImportState};
use crate::import::runner::get_import_runner;
use crate::import::{ImportRequest, insert_import, load_import, mark_import_cancelled, scan_imports};

/// What the URIs of sources mean if they do not end in a slash.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SourceUris {
    Names,
    Prefixes,
}

/// Starts an import. A source that is the name of a directory must reach nothing else.
pub(crate) fn start_import<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::StartImport,
) -> Reply<'a, wire::Import> {
    start_import_of(service, SourceUris::Names, caller, request)
}

/// Starts an import whose sources are plain prefixes, as lakeFS's API defines them.
pub(crate) fn start_prefix_import<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::StartImport,
) -> Reply<'a, wire::Import> {
    start_import_of(service, SourceUris::Prefixes, caller, request)
}

fn start_import_of<'a>(
    service: &'a Service,
    uris: SourceUris,
    caller: &'a Caller,
    mut request: wire::StartImport,
) -> Reply<'a, wire::Import> {
    request.sources.iter_mut().for_each(|source| respell_location(service, &mut source.uri));
    let call = call!(START_IMPORT, request.repository);
    let handle = move |request: wire::StartImport, by: RequestContext| async move {
        let import = ImportRequest {
            branch: request.branch,
            sources: request.sources.into_iter().map(source).collect::<Result<_, _>>()?,
            commit: request.commit.map(|commit| commit_text(commit, &by)),
            allow_empty: request.allow_empty,
            inventory: None,
        };
        if uris == SourceUris::Names {
            refuse_neighbours(service, &request.repository, &import.sources).await?;
        }
        begin_import(service, caller, &request.repository, &import, &by).await
    };
    service.write(caller, call, request, handle)
}

/// Starts an import that reads an inventory.
pub(crate) fn start_inventory_import<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::StartInventoryImport,
) -> Reply<'a, wire::Import> {
    respell_location(service, &mut request.source.uri);
    respell_location(service, &mut request.manifest);
    let call = call!(START_INVENTORY_IMPORT, request.repository);
    let handle = move |request: wire::StartInventoryImport, by: RequestContext| async move {
        let import = ImportRequest {
            branch: request.branch,
            sources: vec![source(request.source)?],
            commit: request.commit.map(|commit| commit_text(commit, &by)),
            allow_empty: request.allow_empty,
            inventory: Some(request.manifest),
        };
        refuse_neighbours(service, &request.repository, &import.sources).await?;
        begin_import(service, caller, &request.repository, &import, &by).await
    };
    service.write(caller, call, request, handle)
}

/// Returns an import.
pub(crate) async fn get_import(
    service: &Service,
    caller: &Caller,
    request: wire::GetImport,
) -> Result<wire::Import, Error> {
    let record = read_import(service, caller, &request.repository, request.id).await?;
    let branch = Resource::Ref(request.repository.as_str(), record.branch.as_str());
    service.require(&caller.principal, "import.get_import", &[Action::ReadBranch.on(branch)])?;
    Ok(shown_to(caller, &request.repository, record))
}

/// Lists a page of imports.
pub(crate) async fn list_imports(
    service: &Service,
    caller: &Caller,
    request: wire::ListImports,
) -> Result<wire::Page<wire::Import>, Error> {
    let repository = &request.repository;
    let read = |page| async move {
        let mut page = scan_imports(&service.catalog, repository, &page).await?;
        page.items.retain(|record| {
            caller
                .principal
                .rights
                .allows(&Action::ReadBranch.on(Resource::Ref(repository.as_str(), record.branch.as_str())))
        });
        convert::page(page, |record| Ok(shown_to(caller, repository, record)))
    };
    read_size_limited_page(
        caller.message_size(),
        convert::page_request(request.page_size, request.page_token),
        read,
    )
    .await
}

/// Cancels an import.
pub(crate) async fn cancel_import(
    service: &Service,
    caller: &Caller,
    request: wire::CancelImport,
    _: RequestContext,
) -> Result<wire::Import, Error> {
    let branch = load_import(&service.catalog, &request.repository, request.id).await?.branch;
    let branch = Resource::Ref(request.repository.as_str(), branch.as_str());
    authorize(&caller.principal, &[Action::ImportCancel.on(branch)])?;
    mark_import_cancelled(&service.catalog, &request.repository, request.id).await?;
    Ok(shown_to(
        caller,
        &request.repository,
        read_import(service, caller, &request.repository, request.id).await?,
    ))
}

/// Records an import, and runs it in the background.
async fn begin_import(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    import: &ImportRequest,
    by: &RequestContext,
) -> Result<wire::Import, Error> {
    let id = insert_import(&service.catalog, caller, repository, import, &*service.namespaces, by).await?;

    get_import_runner(service).spawn(service, caller, repository.clone(), id, &by.principal);
    Ok(shown(read_import(service, caller, repository, id).await?))
}

/// Reads an import. If it has finished, notes the hook files that it wrote or committed.
pub(crate) async fn read_import(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    id: ImportId,
) -> Result<ImportRecord, Error> {
    let record = load_import(&service.catalog, repository, id).await?;
    match record.state {
        ImportState::Finished { commit: Some(commit), .. } => {
            drop(load_new_commit(service, caller, repository, commit).await);
        }
        ImportState::Finished { tree, .. } => {
            note_hook_files_in(&service.catalog, caller, repository, tree).await;
        }
        _ => {}
    }
    Ok(record)
}

fn commit_text(commit: wire::ImportCommit, by: &RequestContext) -> CommitText {
    convert::commit_text(&by.principal, commit.message, commit.metadata, None)
}

fn source(source: wire::ImportSource) -> Result<ImportSource, Error> {
    let wire::ImportSource { kind, uri, destination } = source;
    Ok(match kind {
        wire::ImportSourceKind::Prefix => {
            // A bare bucket name means the whole bucket.
            let uri = braid_objects::with_slash_after_bucket(uri);
            ImportSource::Prefix { uri, destination: PathPrefix::new(destination)? }
        }
        wire::ImportSourceKind::Object => {
            ImportSource::Object { uri, destination: ObjectPath::new(destination)? }
        }
    })
}

/// The error of an import can name any path, so others see it only if they may list all.
fn shown_to(caller: &Caller, repository: &RepositoryName, record: ImportRecord) -> wire::Import {
    let all = Action::ListObjects.on(Resource::Prefix(repository.as_str(), record.branch.as_str(), ""));
    let may_see = is_creator(&caller.principal, record.creator()) || caller.principal.rights.allows(&all);
    let mut shown = shown(record);
    if !may_see {
        shown.error_message.clone_from(&shown.error_code);
    }
    shown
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
        kept_objects: None,
        objects_losing_attributes: 0,
        is_skipped: false,
    };
    let mut explain = |error: &Error| {
        shown.error_code = Some(error.code().name().to_owned());
        shown.error_message = Some(error.message().to_owned());
    };
    match record.state {
        ImportState::Running => record.trouble.iter().for_each(explain),
        ImportState::Cancelled => shown.status = ImportStatus::Cancelled,
        ImportState::Finished { tree, commit, replaced, changes, .. } => {
            (shown.status, shown.metarange_id, shown.commit_id) = (ImportStatus::Finished, tree, commit);
            shown.replaced_objects = replaced;
            if let Some(changes) = changes {
                shown.kept_objects = Some(changes.kept);
                shown.objects_losing_attributes = changes.losing_attributes;
                shown.is_skipped = changes.is_skipped;
            }
        }
        ImportState::Failed(error) => {
            explain(&error);
            shown.status = ImportStatus::Failed;
        }
    }
    shown
}
