//! Dumping a repository's refs and commits, and restoring them.

use braid_catalog::extend::note_restored_hook_files;
use braid_catalog::{RefsManifest, RequestContext, get_repository};
use braid_feature_erasure::{adopt_erasures, get_erasure_runner, honour_erasures};
use braid_service::extend::{canonical, convert, items_of, manifest_uri, parse, respell_location};
use braid_service::{Batches, Caller, Reply, Service, call};
use braid_types::{Code, Error, Result};
use braid_wire as wire;
use futures::Stream;

use crate::dump::{DumpEvent, start_dump};
use crate::restore::{CreateOver, RestoreEvent, RestoreRequest, Restored, start_restore};

/// Validates and converts a restore request.
///
/// # Errors
/// [`Code::InvalidArgument`].
fn restore_request(asked: wire::RestoreRefs) -> Result<RestoreRequest> {
    let create = match asked.storage_namespace {
        Some(namespace) => Some(CreateOver {
            storage_namespace: canonical(&parse(&namespace)?),
            default_branch: asked.default_branch,
            take_over: asked.take_over,
        }),
        None if asked.default_branch.is_some() || asked.take_over => {
            let message = "default_branch and take_over apply only to a new repository: \
                           storage_namespace must be given";
            return Err(Error::new(Code::InvalidArgument, "storage_namespace", message));
        }
        None => None,
    };
    let manifest = asked.manifest.map(|manifest| RefsManifest {
        commits: manifest.commits_meta_range_id,
        branches: manifest.branches_meta_range_id,
        tags: manifest.tags_meta_range_id,
    });
    Ok(RestoreRequest { repository: asked.repository, manifest, create })
}

/// Converts an event of a dump into this namespace.
fn dump_event(event: DumpEvent, namespace: &str) -> wire::DumpEvent {
    match event {
        DumpEvent::Progress(counts) => wire::DumpEvent::Progress(counts),
        DumpEvent::Done(dumped) => wire::DumpEvent::Done(wire::DumpedRefs {
            manifest: wire::RefsManifest {
                commits_meta_range_id: dumped.manifest.commits,
                branches_meta_range_id: dumped.manifest.branches,
                tags_meta_range_id: dumped.manifest.tags,
            },
            manifest_uri: manifest_uri(namespace),
            commits: dumped.counts.commits,
            branches: dumped.counts.branches,
            tags: dumped.counts.tags,
            uncommitted: dumped.uncommitted,
            uncommitted_branches: dumped.uncommitted_branches,
        }),
    }
}

/// Converts an event of a restore.
fn restore_event(event: RestoreEvent) -> wire::RestoreEvent {
    match event {
        RestoreEvent::Progress(counts) => wire::RestoreEvent::Progress(counts),
        RestoreEvent::Done(restored) => wire::RestoreEvent::Done(wire::RestoredRefs {
            repository: convert::repository(restored.repository),
            commits: restored.counts.commits,
            branches: restored.counts.branches,
            tags: restored.counts.tags,
        }),
    }
}

/// Returns a warning for what a restore could not know.
fn left_behind(restored: &Restored) -> impl Iterator<Item = String> {
    let lacking = "this dump has only commits, branches and tags: uncommitted changes, hidden flags, protection and GC rules, metadata, \
                   pull requests and users stay behind; `braid migrate` moves all of these from lakeFS";
    let guessed = format!(
        "the dump names no default branch, so '{}' was guessed: choose one with --default-branch, or change it with `braid repo set-default-branch`",
        restored.repository.default_branch
    );
    let unusable = restored.counts.commits_total - restored.counts.commits;
    let left_out = format!(
        "{unusable} of the dump's commits cannot be restored, and no branch or tag reaches them: the server's log names them"
    );
    [
        restored.lacks_settings.then(|| lacking.to_owned()),
        restored.has_guessed_default.then_some(guessed),
        (unusable > 0).then_some(left_out),
    ]
    .into_iter()
    .flatten()
}

/// Returns a storage namespace in the form that is stored, and whether another installation of Braid holds it. Writes nothing.
///
/// # Errors
/// If this installation cannot read there.
#[braid_boxed::boxed]
pub async fn inspect_namespace(service: &Service, namespace: &str) -> Result<(String, bool)> {
    let namespace = canonical(&parse(namespace)?);
    let holder = service.namespaces.holder(&namespace).await?;
    Ok((namespace, holder.is_some_and(|holder| holder != service.keys.installation())))
}

/// Writes a repository's refs and commits to its storage.
pub(crate) async fn dump_refs(
    service: &Service,
    caller: &Caller,
    request: wire::DumpRefs,
) -> Result<impl Stream<Item = Result<wire::DumpEvent>> + Send + use<>> {
    let dump = start_dump(&service.catalog, &request.repository).await?.of_all_commits(request.all_commits);
    if get_repository(&service.catalog, &request.repository).await?.options.inline_limit.is_some() {
        caller.warnings.add(
                    "this repository may have inline objects: lakeFS fails to read those, and to list their directories",
                );
    }
    Ok(items_of(dump, async |mut dump| {
        let event = dump.next().await?;
        Ok(event.map(|event| (dump_event(event, dump.storage_namespace()), dump)))
    }))
}

/// Restores a repository from a dump.
pub(crate) fn restore_refs<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::RestoreRefs,
) -> Reply<'a, Batches<wire::RestoreEvent>> {
    request.storage_namespace.iter_mut().for_each(|namespace| respell_location(service, namespace));
    let call = call!(RESTORE_REFS, request.repository);
    let open = move |request: wire::RestoreRefs, by: RequestContext| async move {
        let restore = start_restore(&service.catalog, restore_request(request)?, &by).await?;
        honour_erasures(service, restore.storage_namespace()).await?;
        let state = (restore, get_erasure_runner(service).service()?, caller.detach());
        Ok(items_of(state, async |(mut restore, service, caller)| {
            let event = restore.next().await?;
            if let Some(RestoreEvent::Done(done)) = &event {
                left_behind(done).for_each(|warning| caller.warnings.add(&warning));
                adopt_erasures(&service, &done.repository.storage_namespace).await?;
                note_restored_hook_files(&service.catalog, &caller, &done.repository).await;
            }
            Ok(event.map(|event| (restore_event(event), (restore, service, caller))))
        }))
    };
    service.write_with_progress(caller, call, request, open)
}
