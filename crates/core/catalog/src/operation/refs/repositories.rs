//! Creating, reading, listing and deleting repositories.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Mode, Prefetch, ScanOptions};
use braid_types::{
    BranchName, COMMIT_VERSION, Code, Commit, Error, RepositoryId, RepositoryName, RepositoryOptions, Result,
    StagingToken, limits,
};
use bytes::Bytes;

use crate::context::{Context, FORMAT_VERSION};
use crate::guards::legal_holds::refuse_held;
use crate::guards::ownership::shares_storage;
use crate::guards::reuse::note_deletion;
use crate::jobs::deleting::{refuse_running_deletion, refuse_running_erasure};
use crate::model::protection::{DirectChange, Protection};
use crate::model::request_context::RequestContext;
use crate::operation::refs::branches::build_branch_record;
use crate::ports::repository_access::RepositoryAccess;
use crate::record::gc::{GcDeadline, GcKey};
use crate::record::gc_run::{self, DeletionState, GcRun};
use crate::record::pending_deletion::{self, PendingDeletion};
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::ReflogAction;
use crate::record::request::StoredRequestResult;
use crate::record::{self, RepositoryRecord, RepositoryState, Row};
use crate::transaction::attempt::{Attempt, repeat_if_unknown, retry};
use crate::transaction::load::{
    build_no_repository_error, check_active, load_any_repository, load_branch, load_repositories,
    load_repository, load_row, load_writable,
};
use crate::transaction::page::{NameFilter, Page, PageRequest, PageStart, page_of};
use crate::transaction::reflog::LoggedMove;
use crate::transaction::write::RequestTransaction;
use crate::view::Reads;

/// A request to create a repository.
#[derive(Debug, Clone)]
pub struct CreateRepository {
    /// Its name.
    pub name: RepositoryName,
    /// The location of its data.
    pub storage_namespace: String,
    /// Its first branch.
    pub default_branch: BranchName,
}

/// Creates a repository with an empty first commit on its default branch.
#[boxed]
pub async fn create_repository(
    context: &Context,
    create: CreateRepository,
    by: &RequestContext,
) -> Result<RepositoryRecord> {
    check_namespace(&create.storage_namespace)?;
    let request = by.of(
        "create repository",
        &[create.name.as_str(), &create.storage_namespace, create.default_branch.as_str()],
    );
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        if request.replay(context, &txn).await?.is_some() {
            return load_repository(&txn, &create.name).await.map(Attempt::Done);
        }
        refuse_taken(&txn, &create.name, &create.storage_namespace).await?;
        refuse_inside_files(&txn, &create.storage_namespace).await?;
        refuse_overlap(context, &txn, &create.storage_namespace)
            .await?
            .into_iter()
            .for_each(|key| txn.lock(key));
        context.parts.storage.claim(&create.storage_namespace).await?;
        let has_dump = context.parts.storage.refs_manifest(&create.storage_namespace).await != Ok(None);
        let repository = insert_repository(context, &mut txn, &create, &by.principal, has_dump);
        if has_dump {
            txn.put(GcKey::Predecessor.key(&repository.id, &[]), GcDeadline::default().to_row());
        }
        let what = RefMove::new(RefEvent::RepositoryCreated, create.name.as_str(), None, None);
        request.log(context, &mut txn, &repository.id, what);
        Ok(request
            .finish(context, txn, StoredRequestResult::Done, create.name.as_str())
            .await?
            .map(|()| repository))
    })
    .await
}

/// Rejects a namespace whose folders another repository uses, by Express data or fast copies. Returns the keys that
/// such repositories would have.
pub async fn refuse_overlap(context: &Context, reads: &dyn Reads, namespace: &str) -> Result<Vec<Bytes>> {
    let mut keys = Vec::new();
    for other in context.parts.storage.overlapping(namespace)? {
        let key = record::repository::namespace_key(&other);
        if reads.get(&key).await?.is_some() {
            let message = format!(
                "storage namespace '{namespace}' shares its folders in a directory bucket or a replica with the repository in '{other}': use another namespace"
            );
            return Err(Error::new(Code::NamespaceInUse, namespace, message));
        }
        keys.push(key);
    }
    Ok(keys)
}

/// Returns the record of a new repository with the default settings.
pub fn build_repository_record(
    context: &Context,
    id: RepositoryId,
    name: RepositoryName,
    storage_namespace: Arc<str>,
    default_branch: BranchName,
) -> RepositoryRecord {
    RepositoryRecord {
        id,
        name,
        storage_namespace,
        default_branch,
        created: context.now(),
        state: RepositoryState::Active,
        format_version: FORMAT_VERSION,
        has_pages: false,
        lease_suspension: None,
        fence_lanes: context.parts.kv.lanes(),
        gc_epoch: 0,
        is_deleting_files: false,
        has_dump: false,
        options: RepositoryOptions::default(),
        protection: Protection::default(),
        checks: record::CheckState { revision: 0, hooks: record::HookMode::Auto },
    }
}

fn insert_repository(
    context: &Context,
    txn: &mut RequestTransaction,
    create: &CreateRepository,
    committer: &str,
    has_dump: bool,
) -> RepositoryRecord {
    let repository = RepositoryRecord {
        has_dump: has_dump && shares_storage(context),
        ..build_repository_record(
            context,
            RepositoryId::random(context.random()),
            create.name.clone(),
            create.storage_namespace.as_str().into(),
            create.default_branch.clone(),
        )
    };
    let first = Commit {
        parents: Vec::new(),
        metarange: None,
        committer: committer.to_owned(),
        message: "Repository created".to_owned(),
        metadata: BTreeMap::new(),
        time: repository.created.whole_seconds(),
        generation: 1,
        version: COMMIT_VERSION,
    };
    let mut branch = build_branch_record(context, first.id(), None);
    let id = &repository.id;
    // The change log has the creation of the repository instead.
    let what = RefMove::new(RefEvent::BranchCreated, create.default_branch.as_str(), None, Some(branch.head));
    let created = LoggedMove::of_branch(what, ReflogAction::Create, &branch);
    branch.moved = Some(created.write_entry(context, txn, id, 0, committer));
    txn.insert(record::repository::key(&create.name), repository.encode());
    txn.insert(record::repository::namespace_key(&create.storage_namespace), id.as_bytes().to_vec().into());
    txn.put(record::commit::key(id, &first.id()), record::commit::encode(&first));
    txn.put(record::branch::key(id, &create.default_branch), branch.encode());
    repository
}

/// Returns the repository of this name.
#[boxed]
pub async fn get_repository(context: &Context, name: &RepositoryName) -> Result<RepositoryRecord> {
    load_repository(&context.repository_snapshot(name, |_| Prefetch::default()).await?, name).await
}

/// Returns all repositories, except those whose data is being deleted.
#[boxed]
pub async fn list_all_repositories(context: &Context) -> Result<Vec<RepositoryRecord>> {
    let mut repositories = load_repositories(&context.snapshot().await?).await?;
    repositories.retain(|repository| repository.state != RepositoryState::Deleting);
    Ok(repositories)
}

/// Returns the repository of this name, unless it is read-only.
#[boxed]
pub async fn get_writable_repository(context: &Context, name: &RepositoryName) -> Result<RepositoryRecord> {
    context.role_lease.check().await?;
    load_writable(context, &context.repository_snapshot(name, |_| Prefetch::default()).await?, name).await
}

/// Like [`get_writable_repository`], for preparing the request `by`. If that has already completed, a
/// read-only repository is returned too, so that a retry gets to its stored result.
#[boxed]
pub async fn get_repository_for_request(
    context: &Context,
    name: &RepositoryName,
    by: &RequestContext,
) -> Result<RepositoryRecord> {
    match get_writable_repository(context, name).await {
        Err(refusal) if refusal.code() == Code::ReadOnly => {
            let snapshot = context.snapshot().await?;
            let was_tried = by.local_result().is_some_and(|local| local.last_attempt().is_some());
            match was_tried || by.read_result(&snapshot).await?.is_some() {
                true => load_repository(&snapshot, name).await,
                false => Err(refusal),
            }
        }
        found => found,
    }
}

/// Returns the repository if an object could be staged on the branch now. Staging makes the final check; this one avoids a
/// wasted upload.
#[boxed]
pub async fn check_upload(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
) -> Result<RepositoryRecord> {
    Ok(check_upload_to_layer(context, name, branch).await?.0)
}

/// Like [`check_upload`]. Also returns the token of the branch's open layer, for
/// [`StagedOperation::Link`](crate::StagedOperation::Link).
#[boxed]
pub async fn check_upload_to_layer(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
) -> Result<(RepositoryRecord, StagingToken)> {
    context.role_lease.check().await?;
    let snapshot = context.branch_snapshot(name, branch, Prefetch::default()).await?;
    let repository = load_writable(context, &snapshot, name).await?;
    let record = load_branch(&snapshot, &repository, branch).await?;
    context.hints().note(&repository, branch, &record);
    repository.protection.check(name, branch, DirectChange::Write)?;
    Ok((repository, record.open.token))
}

/// Refuses what [`get_repository_for_request`] would, given the record that the caller has just read.
#[boxed]
pub async fn check_request(
    context: &Context,
    repository: &RepositoryRecord,
    by: &RequestContext,
) -> Result<()> {
    if context.role_lease.check().await.is_ok() && check_active(context, repository).await.is_ok() {
        return Ok(());
    }
    get_repository_for_request(context, &repository.name, by).await.map(drop)
}

/// Returns whether an earlier attempt of a request has stored its result.
#[boxed]
pub async fn has_result(context: &Context, by: &RequestContext) -> Result<bool> {
    Ok(by.read_result(&context.snapshot().await?).await?.is_some())
}

/// Returns the token of a branch's open layer as this process has last seen it, if the store is a cluster.
pub fn recall_open_token(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
) -> Option<StagingToken> {
    context
        .parts
        .kv
        .is_remote()
        .then(|| context.hints().of(name, branch))
        .flatten()
        .map(|hint| hint.open.token)
}

/// Like [`check_upload`], for data that the caller writes and stages in one request. It reads nothing if this process
/// has written to the branch within a lease, since the repository then still exists. Staging refuses what has changed meanwhile.
#[boxed]
pub async fn check_own_upload(
    context: &Context,
    name: &RepositoryName,
    branch: &BranchName,
) -> Result<Arc<RepositoryRecord>> {
    if let Some((known, hint)) = context.known_repository(name).zip(context.hints().of(name, branch))
        && hint
            .upload_lease(&known.id)
            .is_some_and(|began| context.read_leases.lasts(began, context.moment()))
        && known.protection.check(name, branch, DirectChange::Write).is_ok()
        && check_active(context, &known).await.is_ok()
    {
        return context.role_lease.check().await.map(|()| known);
    }
    check_upload(context, name, branch).await.map(Arc::new)
}

/// Lists the repositories whose names begin with `prefix`, ordered by name.
pub async fn list_repositories(
    context: &Context,
    names: impl Into<NameFilter<'_>> + Send,
    page: &PageRequest,
) -> Result<Page<RepositoryRecord>> {
    let names = names.into();
    let start = PageStart::open(context, page, &["repositories", names.prefix]).await?;
    let range = start.range(record::repository::range(names.prefix), names.after, record::repository::key_of);
    let rows = start.snapshot.scan(&range, ScanOptions::first(page.limit() + 1)).await?;
    page_of(&start, rows, page.limit(), |key, value| {
        RepositoryRecord::decode(record::repository::parse_key(key)?, value)
    })
}

/// Deletes a repository. Its data stays in its storage namespace; its refs and commits are cleaned up later.
///
/// It first suspends the leases of readers and waits them out, so no process serves the repository once it is deleted.
#[boxed]
pub async fn delete_repository(context: &Context, name: &RepositoryName, by: &RequestContext) -> Result<()> {
    delete_repository_if(context, name, DeleteIf::default(), None, by).await
}

/// Like [`delete_repository`], under other conditions. The `access` ends with the repository.
#[boxed]
pub async fn delete_repository_if(
    context: &Context,
    name: &RepositoryName,
    condition: DeleteIf,
    access: Option<&dyn RepositoryAccess>,
    by: &RequestContext,
) -> Result<()> {
    let mut waited = None;
    while let Some(suspension) = delete_or_suspend(context, name, condition, access, by, waited).await? {
        context.read_leases.wait_out().await;
        waited = Some(suspension);
    }
    Ok(())
}

/// Deletes a repository if it still has the suspension of leases that the caller has `waited` out. Otherwise returns
/// the repository's id and the suspension to wait out.
async fn delete_or_suspend(
    context: &Context,
    name: &RepositoryName,
    condition: DeleteIf,
    access: Option<&dyn RepositoryAccess>,
    by: &RequestContext,
    waited: Option<(RepositoryId, u64)>,
) -> Result<Option<(RepositoryId, u64)>> {
    let request = by.of("delete repository", &[name.as_str()]);
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Pessimistic).await?;
        if request.replay(context, &txn).await?.is_some() {
            return Ok(Attempt::Done(None));
        }
        txn.lock_for_update(&record::repository::key(name), context.settings.lock_wait).await?;
        let repository = load_any_repository(&txn, name).await?;
        let id = repository.id;
        // Another request has deleted it during the wait, and this is a new repository with its name.
        if waited.is_some_and(|(suspended, _)| suspended != id) {
            return Err(build_no_repository_error(name));
        }
        refuse_running_erasure(&txn, &repository).await?;
        if condition.only_emptied {
            require_emptied(&txn, &repository).await?;
        }
        if repository.state == RepositoryState::Deleting {
            refuse_running_deletion(context, &txn, &repository).await?;
        } else {
            refuse_held(&txn, &repository).await?;
            refuse_read_only(&repository, condition.force)?;
        }
        let has_waited =
            waited.is_some_and(|(_, suspension)| repository.lease_suspension == Some(suspension));
        if context.read_leases.are_granted() && !has_waited {
            let suspension =
                repository.lease_suspension.unwrap_or_else(|| u64::from_be_bytes(context.random().bytes()));
            txn.put(
                record::repository::key(name),
                RepositoryRecord { lease_suspension: Some(suspension), ..repository }.encode(),
            );
            return Ok(repeat_if_unknown(txn.finish(name.as_str()).await)?.map(|()| Some((id, suspension))));
        }
        // Hold the fence exclusively, so that no more branches or tags are created.
        let held = repository.fence().exclusive(&mut *txn, context.settings.lock_wait).await?;
        held.seal(&mut *txn);
        if let Some(access) = access {
            access.end(&mut *txn, name).await?;
        }
        note_deletion(&mut *txn, &repository, context.now()).await?;
        txn.delete(record::repository::key(name));
        // Receipts outlive their repository.
        if !txn.scan(&record::erasure::range(Some(&id)), ScanOptions::first(1).keys_only()).await?.is_empty()
        {
            txn.put(
                [&record::erasure::former_prefix(name), &id.as_bytes()[..]].concat().into(),
                repository.encode(),
            );
        }
        txn.delete(gc_run::deletion_key(&repository.id));
        txn.delete(record::repository::namespace_key(&repository.storage_namespace));
        txn.put(PendingDeletion::Repository(repository.id).key(), pending_deletion::encode(context.now()));
        context.hints().forget(name);
        let what = RefMove::new(RefEvent::RepositoryDeleted, name.as_str(), None, None);
        request.log(context, &mut txn, &repository.id, what);
        Ok(request.finish(context, txn, StoredRequestResult::Done, name.as_str()).await?.map(|()| None))
    })
    .await
}

/// The conditions for deleting a repository.
#[derive(Debug, Clone, Copy, Default)]
pub struct DeleteIf {
    /// It is not found unless the deletion of its data has finished. That spares a new repository of the same name.
    pub only_emptied: bool,
    /// It may be read-only.
    pub force: bool,
}

/// Refuses to delete a read-only repository, or its data, without `force`.
pub fn refuse_read_only(repository: &RepositoryRecord, force: bool) -> Result<()> {
    if force || repository.state != RepositoryState::ReadOnly {
        return Ok(());
    }
    let name = &repository.name;
    let message = format!(
        "repository '{name}' is read-only, so it is deleted only by force: `braid repo delete {name} --force`"
    );
    Err(Error::new(Code::ReadOnly, name.as_str(), message))
}

/// Answers that a repository is not found, unless the deletion of its data has finished.
async fn require_emptied(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<()> {
    let deletion = load_row::<GcRun>(reads, &gc_run::deletion_key(&repository.id)).await?;
    let is_finished = deletion.is_some_and(|run| run.deletion_state() == DeletionState::Finished);
    if is_finished && repository.state == RepositoryState::Deleting {
        return Ok(());
    }
    // The error for a marked repository says how to go on.
    load_repository(reads, &repository.name).await.and(Err(build_no_repository_error(&repository.name)))
}

/// Rejects a repository name or a storage namespace that is already in use.
pub async fn refuse_taken(reads: &dyn Reads, name: &RepositoryName, namespace: &str) -> Result<()> {
    if reads.get(&record::repository::key(name)).await?.is_some() {
        let message = format!("repository '{name}' already exists");
        return Err(Error::new(Code::RepositoryExists, name.as_str(), message));
    }
    if reads.get(&record::repository::namespace_key(namespace)).await?.is_some() {
        let message = format!("storage namespace '{namespace}' is in use by another repository");
        return Err(Error::new(Code::NamespaceInUse, namespace, message));
    }
    Ok(())
}

/// Rejects a namespace inside the folders in which another repository keeps its own files.
async fn refuse_inside_files(reads: &dyn Reads, namespace: &str) -> Result<()> {
    let folder = format!("{namespace}/");
    for (at, name) in folder.match_indices("/_braid/").chain(folder.match_indices("/_lakefs/")) {
        let outer = &namespace[..at];
        if reads.get(&record::repository::namespace_key(outer)).await?.is_some() {
            let message = format!(
                "storage namespace '{namespace}' is inside '{outer}{name}', where another repository deletes files: use another namespace"
            );
            return Err(Error::new(Code::NamespaceInUse, namespace, message));
        }
    }
    Ok(())
}

/// Refuses a malformed storage namespace, such as one that is empty or too long.
pub fn check_namespace(namespace: &str) -> Result<()> {
    if namespace.is_empty() || namespace.len() > limits::STORAGE_NAMESPACE_BYTES {
        let message = format!(
            "a storage namespace must have 1 to {} bytes, not {}",
            limits::STORAGE_NAMESPACE_BYTES,
            namespace.len()
        );
        return Err(Error::new(Code::InvalidArgument, namespace, message));
    }
    Ok(())
}

/// Rejects an operation on a repository's default branch.
pub(crate) fn refuse_default_branch(repository: &RepositoryRecord, branch: &BranchName) -> Result<()> {
    if repository.default_branch != *branch {
        return Ok(());
    }
    let message =
        format!("'{branch}' is the default branch of repository '{}' and cannot be deleted", repository.name);
    Err(Error::new(Code::DefaultBranch, branch.as_str(), message))
}
