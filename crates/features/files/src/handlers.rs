//! The handlers for the names in a ref as a file system. `content.rs` has those for the content of files.

use std::sync::Arc;

use braid_auth::Principal;
use braid_catalog::extend::{PathEntry, stat_file, stat_file_with_arrival};
use braid_catalog::{
    FileChange, FileGuard, FileOperation, RepositoryRecord, RequestContext, StagedOperation, check_upload,
    get_repository_for_request,
};
use braid_policy::{Action, PathFilter, Resource};
use braid_service::extend::{
    Namespaces, authorize, build_mismatch_error, create_marker, describe_staged_object,
    find_hook_move_permission, link_operation, stream_items, withhold_inline_address,
};
use braid_service::{Caller, EditFile, FileAddress, Reply, Service};
use braid_types::{BranchName, Code, Entry, Error, FilePath, ObjectPath, RefExpression, RepositoryName};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt, stream};

/// The content type of S3A's markers.
const MARKER_TYPE: &str = "application/x-directory";

/// A caller's rights on a branch.
#[derive(Debug)]
struct BranchRights(Principal, RepositoryName, BranchName);

impl FileGuard for BranchRights {
    fn check(&self, action: Action, path: &str, is_prefix: bool) -> Result<(), Error> {
        let resource = if is_prefix { Resource::Prefix } else { Resource::Object };
        let of_hooks =
            find_hook_move_permission(&self.1, path).filter(|_| is_prefix && action == Action::WriteObject);
        authorize(&self.0, &[action.on(resource(self.1.as_str(), self.2.as_str(), path))])?;
        authorize(&self.0, of_hooks.as_slice())
    }
}

/// Returns the file or the directory at a path.
pub(crate) async fn get_file_status(
    service: &Service,
    caller: &Caller,
    wire::GetFileStatus { repository, reference, path, with_objects, .. }: wire::GetFileStatus,
) -> Result<wire::FileStatus, Error> {
    let visible = visible(caller, &repository, &reference, &path);
    let readable = with_objects.then(|| readable(caller, &repository, &reference, &path));
    shown(
        stat_file(&service.catalog, caller, &visible, &repository, &reference, &path).await?,
        readable.as_ref(),
        &service.namespaces,
    )
}

/// Returns the status of a path, without an object. A file that came by a merge, a cherry-pick, a revert or an import has the
/// time of that commit.
pub(crate) async fn get_file_status_with_arrival(
    service: &Service,
    caller: &Caller,
    wire::GetFileStatus { repository, reference, path, .. }: wire::GetFileStatus,
) -> Result<wire::FileStatus, Error> {
    let visible = visible(caller, &repository, &reference, &path);
    stat_file_with_arrival(
        &service.catalog,
        caller,
        &visible,
        &repository,
        &reference,
        &path,
        &*service.namespaces,
    )
    .await
    .map(status)
}

/// Streams the entries of a directory in the order of their names, from one snapshot.
pub(crate) async fn list_directory(
    service: &Service,
    caller: &Caller,
    wire::ListDirectory { repository, reference, path, after, limit, with_objects, .. }: wire::ListDirectory,
) -> Result<impl Stream<Item = Result<wire::FileStatus, Error>> + Send + use<>, Error> {
    let visible = visible(caller, &repository, &reference, &path);
    let cursor = braid_catalog::extend::list_directory(
        &service.catalog,
        caller,
        &visible,
        &repository,
        &reference,
        &path,
        &after,
    )
    .await?;
    let pages = stream_items(cursor, async |mut cursor| {
        let entries = cursor.next_entries().await?;
        Ok(if entries.is_empty() { None } else { Some((entries, cursor)) })
    });
    let readable = with_objects.then(|| readable(caller, &repository, &reference, &path));
    let entries = pages.map_ok(|entries| stream::iter(entries.into_iter().map(Ok::<_, Error>))).try_flatten();
    let limit = if limit == 0 { usize::MAX } else { limit as usize };
    let namespaces = Arc::clone(&service.namespaces);
    Ok(entries.take(limit).map(move |found| shown(found?, readable.as_ref(), &namespaces)))
}

/// Counts the files and directories at a path.
pub(crate) async fn count_files(
    service: &Service,
    caller: &Caller,
    wire::CountFiles { repository, reference, path, .. }: wire::CountFiles,
) -> Result<wire::FileCounts, Error> {
    let visible = visible(caller, &repository, &reference, &path);
    let counts = braid_catalog::extend::count_files(
        &service.catalog,
        caller,
        &visible,
        &repository,
        &reference,
        &path,
    )
    .await?;
    Ok(wire::FileCounts::new(counts.files, counts.directories, counts.bytes))
}

/// Stages an upload as a file.
pub(crate) async fn create_file(
    service: &Service,
    caller: &Caller,
    wire::CreateFile { repository, branch, link, parents, .. }: wire::CreateFile,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    let path = FilePath::new(link.path.as_str())?;
    if path.as_str() != link.path.as_str() {
        return Err(build_mismatch_error(link.path.as_str(), "the path of a file does not end in '/'"));
    }
    let create = FileOperation::Create { path, overwrite: !link.if_absent, parents };
    let asked = wire::LinkUpload { repository, branch: branch.clone(), link };
    let (record, link) = link_operation(service, asked, Some(&by)).await?;
    change_files_in(service, caller, &record, &branch, create, Some(link.clone()), &by).await?;
    Ok(describe_staged_object(service, link, &record.storage_namespace).expect("a link is a put"))
}

/// Creates a directory and those around it, unless it exists.
pub(crate) async fn make_directory(
    service: &Service,
    caller: &Caller,
    wire::MakeDirectory { repository, branch, path, attributes, .. }: wire::MakeDirectory,
    by: RequestContext,
) -> Result<(), Error> {
    if Box::pin(leads_to_own_paths(service, caller, &repository, &branch, &path)).await? {
        return check_upload(&service.catalog, &repository, &branch).await.map(drop);
    }
    let operation = FileOperation::MakeDirectory { path, attributes };
    change_files(service, caller, &repository, &branch, operation, &by).await.map(drop)
}

/// Renames a file or a directory.
pub(crate) async fn rename_path(
    service: &Service,
    caller: &Caller,
    wire::RenamePath { repository, branch, source, destination, mode, implied_parents, .. }: wire::RenamePath,
    by: RequestContext,
) -> Result<(), Error> {
    let operation = FileOperation::Rename { source, destination, mode, implied_parents };
    change_files(service, caller, &repository, &branch, operation, &by).await.map(drop)
}

/// Deletes a file or a directory. Returns whether it existed.
pub(crate) async fn delete_path(
    service: &Service,
    caller: &Caller,
    wire::DeletePath { repository, branch, path, recursive, .. }: wire::DeletePath,
    by: RequestContext,
) -> Result<bool, Error> {
    change_files(service, caller, &repository, &branch, FileOperation::Delete { path, recursive }, &by).await
}

/// Changes the attributes of a file or a directory.
pub(crate) async fn edit_file(
    service: &Service,
    caller: &Caller,
    EditFile { at, edit, expects }: EditFile,
    by: RequestContext,
) -> Result<(), Error> {
    let operation = FileOperation::Edit { path: at.path, edit, expects };
    change_files(service, caller, &at.repository, &at.branch, operation, &by).await.map(drop)
}

/// Refuses a caller that could not write a file, or into a directory.
pub(crate) async fn check_file_access(
    service: &Service,
    caller: &Caller,
    at: FileAddress,
) -> Result<(), Error> {
    require_part(caller, &at.repository, &at.branch, Action::WriteObject, &at.path)?;
    check_upload(&service.catalog, &at.repository, &at.branch).await.map(drop)
}

/// Returns whether the caller may write in a directory, but not its marker, and sees no file of its name. The directory
/// exists as soon as the caller has written there, so creating it needs no change, whatever is hidden in it.
async fn leads_to_own_paths(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    path: &FilePath,
) -> Result<bool, Error> {
    let (rights, prefix) = (&caller.principal.rights, path.prefix());
    if !rights.writes_only_below(repository.as_str(), branch.as_str(), &prefix) {
        return Ok(false);
    }
    let reference = RefExpression::parse(branch.as_str())?;
    let visible = visible(caller, repository, &reference, path);
    match stat_file(&service.catalog, caller, &visible, repository, &reference, path).await {
        Err(absent) if absent.code() == Code::ObjectNotFound => Ok(true),
        found => Ok(status(found?).directory),
    }
}

fn change_files<'a>(
    service: &'a Service,
    caller: &'a Caller,
    repository: &'a RepositoryName,
    branch: &'a BranchName,
    operation: FileOperation,
    by: &'a RequestContext,
) -> Reply<'a, bool> {
    Box::pin(async move {
        let require = |action, path| require_own(caller, repository, branch, action, path);
        match &operation {
            FileOperation::Rename { source, destination, .. } => {
                require(Action::DeleteObject, source)?;
                require_part(caller, repository, branch, Action::WriteObject, destination)
            }
            FileOperation::Delete { path, .. } => require(Action::DeleteObject, path),
            FileOperation::Create { path, .. }
            | FileOperation::MakeDirectory { path, .. }
            | FileOperation::Edit { path, .. } => require(Action::WriteObject, path),
        }?;
        if let Some(known) = service.catalog.known_repository(repository) {
            match change_files_in(service, caller, &known, branch, operation.clone(), None, by).await {
                // Another repository may have taken its name.
                Err(gone) if gone.code() == Code::RepositoryNotFound => {}
                changed => return changed,
            }
        }
        let record = get_repository_for_request(&service.catalog, repository, by).await?;
        change_files_in(service, caller, &record, branch, operation, None, by).await
    })
}

pub(super) fn change_files_in<'a>(
    service: &'a Service,
    caller: &'a Caller,
    repository: &'a RepositoryRecord,
    branch: &'a BranchName,
    operation: FileOperation,
    link: Option<StagedOperation>,
    by: &'a RequestContext,
) -> Reply<'a, bool> {
    Box::pin(async move {
        let rights = || -> Arc<dyn FileGuard> {
            Arc::new(BranchRights(caller.principal.clone(), repository.name.clone(), branch.clone()))
        };
        let guard = (!caller.principal.rights.is_full()).then(rights);
        let marker =
            Entry { content_type: MARKER_TYPE.to_owned(), ..create_marker(service, repository).await? };
        let change = FileChange { operation, marker, guard };
        service.catalog.change_files(caller, repository, branch, &change, link, by).await
    })
}

/// Refuses a caller who may act neither on a file at `path` nor on anything in a directory there. It must not learn which exists.
fn require_part(
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    action: Action,
    path: &FilePath,
) -> Result<(), Error> {
    let (repository, branch, prefix) = (repository.as_str(), branch.as_str(), path.prefix());
    if caller.principal.rights.allows(&action.on(Resource::Within(repository, branch, &prefix))) {
        return Ok(());
    }
    authorize(&caller.principal, &[action.on(Resource::Object(repository, branch, path.as_str()))])
}

/// Like [`require_part`], but also refuses a mere parent of the caller's paths that the caller may not list in full. The
/// caller cannot change it, and the kind of failure would tell whether it has hidden entries.
fn require_own(
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
    action: Action,
    path: &FilePath,
) -> Result<(), Error> {
    require_part(caller, repository, branch, action, path)?;
    let (rights, repository, branch, prefix) =
        (&caller.principal.rights, repository.as_str(), branch.as_str(), path.prefix());
    if rights.allows(&action.on(Resource::Object(repository, branch, path.as_str())))
        || rights.allows(&Action::ListObjects.on(Resource::Prefix(repository, branch, &prefix)))
    {
        return Ok(());
    }
    authorize(&caller.principal, &[action.on(Resource::Object(repository, branch, &prefix))])
}

fn visible(
    caller: &Caller,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
) -> PathFilter {
    caller.principal.rights.paths(Action::ListObjects, repository.as_str(), reference.base(), path.as_str())
}

fn readable(
    caller: &Caller,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
) -> PathFilter {
    caller.principal.rights.paths(Action::ReadObject, repository.as_str(), reference.base(), path.as_str())
}

/// Converts a status. Given the paths whose inline content may be read, it adds the object of a file.
fn shown(
    found: PathEntry,
    readable: Option<&PathFilter>,
    namespaces: &Namespaces,
) -> Result<wire::FileStatus, Error> {
    let (Some(readable), Some(entry), false) = (readable, &found.entry, found.is_directory) else {
        return Ok(status(found));
    };
    let path = ObjectPath::existing(found.path.as_str())?;
    let object = braid_service::extend::entry(path, entry.clone(), &found.namespace, &namespaces.erased());
    let mut shown = status(found);
    shown.object = Some(withhold_inline_address(object, |path| readable.contains(path)));
    Ok(shown)
}

fn status(PathEntry { path, is_directory, entry, .. }: PathEntry) -> wire::FileStatus {
    let (size, time, attributes) =
        entry.map(|entry| (entry.size, entry.mtime, entry.metadata)).unwrap_or_default();
    wire::FileStatus::new(path, is_directory, if is_directory { 0 } else { size }, time, attributes)
}
