//! Point reads: objects, commits, refs.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Prefetch, Snapshot};
use braid_tree::Record;
use braid_types::{
    Code, Commit, CommitId, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result,
};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::open::{OpenRef, RefRead};
use crate::context::Context;
use crate::guards::resolution::resolve;
use crate::operation::read::open::{open_ref, open_streamed_ref};
use crate::record::RepositoryRecord;
use crate::scope::{Scope, SystemScope};
use crate::transaction::load::load_repository;
use crate::transaction::resolve::ResolvedExpression;
use crate::view::{Object, Stack, View, staged_changes};

/// Maximum number of ranges read concurrently for one call.
const PARALLEL_LOOKUPS: usize = 16;

/// One state of a ref, in which objects are looked up.
pub struct ObjectLookup {
    pub(super) open: OpenRef,
    pub(super) reference: RefExpression,
}

impl ObjectLookup {
    /// Returns the storage namespace of its objects.
    pub fn namespace(&self) -> Arc<str> {
        Arc::clone(&self.open.repository.storage_namespace)
    }

    /// As [`stat_object`].
    #[boxed]
    pub async fn stat(&self, path: &ObjectPath) -> Result<Object> {
        let record = find_record(&self.open, &self.reference, path).await?;
        Object::from_record(&record, &self.open.repository.storage_namespace)
    }
}

/// Returns the object at `path`, in a commit or in a branch including its staged entries.
#[boxed]
pub async fn stat_object(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &ObjectPath,
) -> Result<Object> {
    let (record, namespace) = record_at(context, scope, repository, reference, path).await?;
    Object::from_record(&record, &namespace)
}

/// As [`stat_object`], with the object's [checksums](braid_tree::Value::checksums).
#[boxed]
pub async fn stat_with_checksums(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &ObjectPath,
) -> Result<(Object, Bytes)> {
    let (record, namespace) = record_at(context, scope, repository, reference, path).await?;
    Ok((Object::from_record(&record, &namespace)?, Bytes::copy_from_slice(record.value.checksums())))
}

/// Returns the record at `path`, and the repository's storage namespace.
async fn record_at(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &ObjectPath,
) -> Result<(Record, Arc<str>)> {
    let paths = [path.as_str()];
    let read = RefRead::of(repository, reference, &paths);
    let open = open_streamed_ref(context, scope, read).await?;
    Ok((find_record(&open, reference, path).await?, Arc::clone(&open.repository.storage_namespace)))
}

/// Opens the newest state of a ref for lookups that succeed or fail alone, and reads the staged entries of `paths` together.
#[boxed]
pub async fn open_object_lookup(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    paths: &[&str],
) -> Result<ObjectLookup> {
    let mut open = open_ref(context, scope, RefRead::of(repository, reference, paths), None).await?;
    if open.snapshot.is_remote() && !open.view.stack.is_plain_tree() {
        // This is a request only if the branch's layers were not the predicted ones.
        let staged = Prefetch::keys(paths.iter().flat_map(|path| open.view.staged_keys(path.as_bytes())));
        open.snapshot = staged.snapshot(open.snapshot).await?;
    }
    Ok(ObjectLookup { open, reference: reference.clone() })
}

/// Returns the objects at `paths`, in order and from one snapshot; `None` for a missing object.
///
/// Costs one read of the key-value store for all staged entries, and each range of the tree once.
#[boxed]
pub async fn stat_many(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    paths: &[ObjectPath],
) -> Result<Vec<Option<Object>>> {
    let names: Vec<_> = paths.iter().map(ObjectPath::as_str).collect();
    let open = open_ref(context, scope, RefRead::of(repository, reference, &names), None).await?;
    objects_at(&open.view, open.snapshot, &open.repository, paths).await
}

/// Returns the commit that `reference` names, and its id.
#[boxed]
pub async fn get_commit_at(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
) -> Result<(CommitId, Arc<Commit>)> {
    let snapshot = context.ref_snapshot(repository, reference.base()).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let id = resolve(context, scope, &snapshot, &repository, reference).await?.committed(reference)?.commit;
    Ok((id, context.load_commit(&snapshot, &repository, &id).await?))
}

/// Returns a commit that a request has just created or named. One that this process created, or got from the branch's owner,
/// costs no read.
#[boxed]
pub async fn load_created_commit(
    context: &Context,
    repository: &RepositoryName,
    id: CommitId,
) -> Result<Arc<Commit>> {
    let known = context.known_repository(repository);
    if let Some(commit) = known.and_then(|known| context.cached_commits().get(&(known.id, id))) {
        return Ok(commit);
    }
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    // A process that only forwards merges learns of the repository nowhere else.
    context.hints().note_repository(&repository);
    let reference = RefExpression::parse(&id.to_hex())?;
    let id = resolve(context, &SystemScope, &snapshot, &repository, &reference).await?.commit;
    context.load_commit(&snapshot, &repository, &id).await
}

/// Resolves `reference`.
#[boxed]
pub async fn resolve_ref(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
) -> Result<ResolvedExpression> {
    let snapshot = context.ref_snapshot(repository, reference.base()).await?;
    let repository = load_repository(&snapshot, repository).await?;
    resolve(context, scope, &snapshot, &repository, reference).await
}

/// Resolves `reference`, and returns whether its commit has exactly what it shows under `prefix`.
///
/// Any staged entry counts, also one that no diff shows because it equals the committed one: it may replace data that was lost.
#[boxed]
pub async fn resolve_directory(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
) -> Result<(ResolvedExpression, bool)> {
    let snapshot = context.ref_snapshot(repository, reference.base()).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let resolved = resolve(context, scope, &snapshot, &repository, reference).await?;
    let Some(branch) = resolved.staged_branch() else { return Ok((resolved, true)) };
    let ranges = context.ranges(&repository).await?;
    for piece in Stack::staged(branch).pieces_under(prefix.as_bytes()) {
        if !piece.lies_on(branch.base)
            || staged_changes(&snapshot, &ranges, &piece).try_next().await?.is_some()
        {
            return Ok((resolved, false));
        }
    }
    Ok((resolved, true))
}

async fn find_record(open: &OpenRef, reference: &RefExpression, path: &ObjectPath) -> Result<Record> {
    open.view.get(&open.snapshot, path.as_bytes()).await?.ok_or_else(|| {
        let message =
            format!("there is no object '{path}' at '{reference}' of repository '{}'", open.repository.name);
        Error::new(Code::ObjectNotFound, path.as_str(), message)
    })
}

/// Looks up the objects at `paths` in a view.
pub(crate) async fn objects_at(
    view: &View,
    snapshot: Arc<dyn Snapshot>,
    repository: &RepositoryRecord,
    paths: &[ObjectPath],
) -> Result<Vec<Option<Object>>> {
    let staged = Prefetch::keys(paths.iter().flat_map(|path| view.staged_keys(path.as_bytes())));
    let snapshot = &if view.stack.is_plain_tree() { snapshot } else { staged.snapshot(snapshot).await? };
    let mut lookups = Vec::with_capacity(paths.len());
    for path in paths {
        lookups.push(async move {
            let found = view.get(snapshot, path.as_bytes()).await?;
            found.map(|record| Object::from_record(&record, &repository.storage_namespace)).transpose()
        });
    }
    stream::iter(lookups).buffered(PARALLEL_LOOKUPS).try_collect().await
}
