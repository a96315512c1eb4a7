//! Guards that keep garbage collection from deleting data that other operations need.
//!
//! Garbage can become live again in three ways. Use of an expired commit is rejected. A file that a new tree
//! reuses is taken back from the collection. An import or a link is announced first. Each way also leaves a
//! [trace](crate::guards::reuse), in case the use ends before a collection has seen it.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_gc::Address;
use braid_kv::{Prefetch, Snapshot, Transaction};
use braid_tree::{FileId, RangeStore, TreeError, TreeId, Unshared};
use braid_types::{Code, Commit, CommitId, Error, MetarangeId, Reason, Result, Time};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, future, stream};

use crate::context::Context;
use crate::graph::Commits;
use crate::guards::paged_trees::note_pages;
use crate::guards::reuse::note_uncommitted_trees;
use crate::jobs::deletion_notice::{get_remaining_notice, refuse_announced_deletions};
use crate::jobs::lease::is_deleting_here;
use crate::primary::role_lease::InstallationRole;
use crate::record::gc::{CommitExpiry, Condemnation, GcDeadline, GcKey};
use crate::record::gc_run::{self, GcPhase, GcRun};
use crate::record::{self, RepositoryRecord, RepositoryState, Row};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::commits::RepositoryCommits;
use crate::transaction::load::{load_any_repository, load_repositories, load_row, reload_repository};
use crate::view::{Reads, scan_all, scan_rows};

/// Maximum time between a link's check of the object and its transaction, in seconds.
const LINK_SECONDS: i64 = 3600;

/// Number of files that are looked for concurrently.
const LOOKS_AT_ONCE: usize = 32;

/// Returns the record of a commit's expiry; `None` if the commit has not expired.
pub async fn load_expiry(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    id: &CommitId,
) -> Result<Option<CommitExpiry>> {
    if repository.gc_epoch == 0 {
        return Ok(None);
    }
    load_row(reads, &GcKey::Expiry.key(&repository.id, id.as_bytes())).await
}

/// Returns the snapshot, which then knows without another read whether these commits have expired.
#[boxed]
pub async fn prefetch_expiries(
    snapshot: Arc<dyn Snapshot>,
    repository: &RepositoryRecord,
    ids: &[CommitId],
) -> Result<Arc<dyn Snapshot>> {
    if repository.gc_epoch == 0 {
        return Ok(snapshot);
    }
    let rows = Prefetch::keys(ids.iter().map(|id| GcKey::Expiry.key(&repository.id, id.as_bytes())));
    Ok(rows.snapshot(snapshot).await?)
}

/// Returns whether a commit has expired permanently.
pub async fn is_collected(reads: &dyn Reads, repository: &RepositoryRecord, id: &CommitId) -> Result<bool> {
    Ok(load_expiry(reads, repository, id).await?.is_some_and(|expiry| expiry.is_final))
}

/// Returns whether any commit has expired permanently.
pub async fn has_collected(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<bool> {
    let mut rows = scan_rows(reads, GcKey::Expiry.range(&repository.id));
    while repository.gc_epoch > 0
        && let Some((_, row)) = rows.try_next().await?
    {
        if CommitExpiry::from_row(&row)?.is_final {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether a repository is deleted, or so far into the deletion of its data that it cannot come back.
pub async fn is_gone(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<bool> {
    let current = match load_any_repository(reads, &repository.name).await {
        Err(error) if error.code() == Code::RepositoryNotFound => return Ok(true),
        current => current?,
    };
    if current.id != repository.id || current.state != RepositoryState::Deleting {
        return Ok(current.id != repository.id);
    }
    let deletion = load_row::<GcRun>(reads, &gc_run::deletion_key(&current.id)).await?;
    Ok(deletion.is_none_or(|deletion| deletion.is_irrevocable == Some(true)))
}

/// Rejects an expired commit with [`Code::DataNotFound`].
pub async fn refuse_expired(reads: &dyn Reads, repository: &RepositoryRecord, id: &CommitId) -> Result<()> {
    let Some(expiry) = load_expiry(reads, repository, id).await? else { return Ok(()) };
    let state = match expiry.is_final {
        true if expiry.is_presumed => format!(
            "its tree was missing when the repository was restored; once it is back, `braid gc undo {}` restores the commit",
            repository.name
        ),
        true => "garbage collection has deleted its data".to_owned(),
        false => format!("`braid gc undo {}` restores it", repository.name),
    };
    let message = format!("commit '{}' expired on {}: {state}", id.short(), Time::from_seconds(expiry.since));
    Err(Error::new(Code::DataNotFound, id.to_hex(), message))
}

/// Returns whether some address starts with both prefixes.
pub fn prefixes_overlap(left: &str, right: &str) -> bool {
    left.starts_with(right) || right.starts_with(left)
}

/// Returns the error for a request that must wait until a collection has stopped deleting.
pub fn build_collection_running_error(repository: &str) -> Error {
    let message = format!(
        "garbage collection is deleting in repository '{repository}': wait for it, or run `braid gc pause {repository}`"
    );
    Error::new(Code::Busy, repository, message).with_reason(Reason::CollectionRunning)
}

/// Whether trees that were written can be published.
pub enum TreeAdmission {
    /// The trees may be published.
    Granted,
    /// The trees must be rebuilt and rewritten, after calling [`release_deleted`] on these rows.
    Outdated(Vec<Bytes>),
}

/// Returns the tree of a commit that has not expired.
pub async fn load_live_tree(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    id: &CommitId,
) -> Result<TreeId> {
    refuse_expired(reads, repository, id).await?;
    Ok(RepositoryCommits::new(context, reads, repository).commit(id).await?.metarange)
}

/// Returns those of the files that are not in a repository's storage.
pub async fn find_missing_files(
    context: &Context,
    repository: &RepositoryRecord,
    files: HashSet<FileId>,
) -> Result<HashSet<FileId>> {
    let look = |file| async move {
        let is_stored = context.parts.storage.has_file(&repository.storage_namespace, file).await?;
        Ok((!is_stored).then_some(file))
    };
    let found = stream::iter(files).map(look).buffer_unordered(LOOKS_AT_ONCE);
    found.try_filter_map(future::ok).try_collect().await
}

/// Returns whether all files of a tree that `base` lacks are in a repository's storage.
#[boxed]
pub(crate) async fn is_stored(
    context: &Context,
    repository: &RepositoryRecord,
    base: TreeId,
    tree: TreeId,
) -> Result<bool> {
    if !find_missing_files(context, repository, tree.into_iter().map(FileId::from).collect())
        .await?
        .is_empty()
    {
        return Ok(false);
    }
    let store = context.ranges(repository).await?;
    let mut unshared = Unshared::open(&*store, tree, base).await?;
    while find_missing_files(context, repository, unshared.left_files().collect()).await?.is_empty() {
        if !unshared.descend(&*store).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the tree of a commit and those of its parents, for a history search. `None` if the commit was collected.
///
/// A collected parent is replaced by its nearest ancestor by first parents that has a tree. The changes in between then
/// count as this commit's, and no other path does.
pub(crate) async fn load_compared_trees(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    id: &CommitId,
    commit: &Commit,
) -> Result<Option<(TreeId, Vec<TreeId>)>> {
    if is_collected(reads, repository, id).await? {
        return Ok(None);
    }
    let (commits, mut parents) = (RepositoryCommits::new(context, reads, repository), Vec::new());
    for parent in &commit.parents {
        let (mut next, mut tree) = (Some(*parent), None);
        while let Some(id) = next.take() {
            let ancestor = commits.commit(&id).await?;
            match is_collected(reads, repository, &id).await? {
                true => next = ancestor.parents.first().copied(),
                false => tree = ancestor.metarange,
            }
        }
        parents.push(tree);
    }
    Ok(Some((commit.metarange, parents)))
}

/// Takes back the condemned files of trees in the transaction that publishes them. `planned` is the repository as it was before they were
/// written, `current` its row in the transaction.
pub async fn admit_trees(
    context: &Context,
    txn: &mut dyn Transaction,
    planned: &RepositoryRecord,
    current: Option<&Bytes>,
    base: TreeId,
    trees: &[MetarangeId],
) -> Result<TreeAdmission> {
    note_uncommitted_trees(txn, &planned.id, trees);
    admit_trees_of_commits(context, txn, planned, current, base, trees).await
}

/// Like [`admit_trees`], for trees that stay roots until a collection expires their commits.
pub(crate) async fn admit_trees_of_commits(
    context: &Context,
    txn: &mut dyn Transaction,
    planned: &RepositoryRecord,
    current: Option<&Bytes>,
    base: TreeId,
    trees: &[MetarangeId],
) -> Result<TreeAdmission> {
    let current = current.map(|row| RepositoryRecord::decode(planned.name.clone(), row)).transpose()?;
    if current.is_some_and(|current| current.gc_epoch != planned.gc_epoch) {
        return Ok(TreeAdmission::Outdated(Vec::new()));
    }
    if context.role_lease.current().await? != InstallationRole::Primary {
        refuse_announced_deletions(context, planned).await?;
    }
    note_pages(context, planned, trees).await?;
    if !planned.is_deleting_files {
        return Ok(TreeAdmission::Granted);
    }
    // From the top down: a file that is being deleted cannot be opened.
    let deleted = take_back(txn, planned, trees.iter().map(|tree| (*tree).into()).collect()).await?;
    if !deleted.is_empty() {
        return Ok(TreeAdmission::Outdated(deleted));
    }
    let store = context.ranges(planned).await?;
    for tree in trees {
        match take_back_below(txn, planned, &*store, *tree, base).await {
            Ok(deleted) if deleted.is_empty() => {}
            Err(TreeError::Missing { .. }) => return Ok(TreeAdmission::Outdated(Vec::new())),
            deleted => return Ok(TreeAdmission::Outdated(deleted?)),
        }
    }
    Ok(TreeAdmission::Granted)
}

/// Allows files whose deletion has finished to be written again. The new epoch stops writers that wrote
/// them earlier.
pub async fn release_deleted(
    context: &Context,
    repository: &RepositoryRecord,
    condemnations: Vec<Bytes>,
) -> Result<()> {
    if condemnations.is_empty() || is_deleting_here(context, repository.id) {
        return Ok(());
    }
    let (mut txn, mut is_settled) = (context.begin().await?, true);
    for (row, key) in txn.get_many(&condemnations).await?.into_iter().zip(condemnations) {
        let deleted_by =
            row.map(|row| Condemnation::from_row(&row)).transpose()?.and_then(|row| row.deleted_by);
        if deleted_by.is_none_or(|time| time > context.now().seconds) {
            return Ok(());
        }
        is_settled &= deleted_by == Some(Condemnation::ENDED);
        txn.delete(key);
    }
    if !is_settled {
        // The deadline may have passed only because the clock has jumped.
        context.checked_now().await?;
        if !get_remaining_notice(context, repository, context.settings.lease_lifetime).await?.is_zero() {
            return Ok(());
        }
    }
    let mut current = reload_repository(&txn, repository).await?;
    current.gc_epoch += 1;
    txn.put(record::repository::key(&current.name), current.encode());
    repeat_if_unknown(finish(txn, current.name.as_str()).await).map(drop)
}

/// Registers the partition of a new upload, so that a collection finds the upload if it is never
/// committed. Writes once per partition.
#[boxed]
pub async fn register_upload(context: &Context, repository: &RepositoryRecord, address: &str) -> Result<()> {
    let Some((_, address)) = Address::parse(address) else { return Ok(()) };
    let (id, partition) = (repository.id, address.partition());
    if !context.partitions.contains_key(&(id, partition)) {
        let time = context.now().plus(context.settings.upload_grace).seconds;
        extend_deadlines(context, &[GcKey::Partition.key(&id, &partition)], time).await?;
        context.partitions.insert((id, partition), ());
    }
    Ok(())
}

/// Protects an object that is about to be linked from collection. Call it before checking the object.
///
/// # Errors
/// [`Code::Busy`] while data is being deleted in the object's location.
#[boxed]
pub async fn announce_link(context: &Context, repository: &RepositoryRecord, address: &str) -> Result<()> {
    if Address::parse(address).is_none() {
        return Ok(());
    }
    refuse_alias(context, address).await?;
    let key = GcKey::Borrowed.key(&repository.id, address.as_bytes());
    extend_deadlines(context, &[key], context.now().seconds + LINK_SECONDS).await?;
    match deletion_in(&context.snapshot().await?, &[address]).await? {
        Some(run) => Err(refusal(&run, Code::Busy)),
        None => Ok(()),
    }
}

/// Restarts the quarantine in a table's folder, whose garbage is about to be registered. Call it before checking the files.
///
/// # Errors
/// [`Code::Busy`] while a collection is deleting in the repository.
#[boxed]
pub async fn revive_table(context: &Context, repository: &RepositoryRecord, folder: &str) -> Result<()> {
    let key = GcKey::RevivedTable.key(&repository.id, folder.as_bytes());
    extend_deadlines(context, &[key], context.now().seconds + LINK_SECONDS).await?;
    let run = load_row::<GcRun>(&context.snapshot().await?, &gc_run::key(&repository.id)).await?;
    match run.is_some_and(|run| run.phase() == GcPhase::Deleting) {
        true => Err(build_collection_running_error(repository.name.as_str())),
        false => Ok(()),
    }
}

/// Refuses to import or link a repository's data under another name of its bucket, because its GC would not see that use.
#[boxed]
pub async fn refuse_alias(context: &Context, prefix: &str) -> Result<()> {
    for alias in context.parts.storage.aliases(prefix) {
        let repositories = load_repositories(&context.snapshot().await?).await?;
        if repositories.iter().any(|owner| prefixes_overlap(&format!("{}/", owner.storage_namespace), &alias))
        {
            let message =
                format!("'{prefix}' has data of a repository that knows it as '{alias}': use that address");
            return Err(Error::new(Code::InvalidArgument, prefix, message));
        }
    }
    Ok(())
}

/// Records that a repository may refer to addresses with these prefixes.
pub async fn note_borrowed(
    context: &Context,
    repository: &RepositoryRecord,
    prefixes: &[&str],
) -> Result<()> {
    let keys: Vec<_> =
        prefixes.iter().map(|prefix| GcKey::Borrowed.key(&repository.id, prefix.as_bytes())).collect();
    extend_deadlines(context, &keys, 0).await
}

/// Ensures that these rows exist, with a deadline of `time` or later.
pub async fn extend_deadlines(context: &Context, keys: &[Bytes], time: i64) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        for (key, row) in keys.iter().zip(txn.get_many(keys).await?) {
            if row.map(|row| GcDeadline::from_row(&row)).transpose()?.is_none_or(|found| found.time < time) {
                txn.put(key.clone(), GcDeadline { time }.to_row());
            }
        }
        repeat_if_unknown(finish(txn, GcDeadline::WHAT).await)
    })
    .await
}

/// Rejects addresses in locations where data is being deleted: with [`Code::Busy`] for a collection, which ends by
/// itself, and with [`Code::PreconditionFailed`] for the deletion of a repository.
pub async fn refuse_deleted_places(reads: &dyn Reads, prefixes: &[&str]) -> Result<()> {
    deletion_in(reads, prefixes).await?.map_or(Ok(()), |run| Err(refusal(&run, Code::PreconditionFailed)))
}

/// A deletion announces itself before it looks for links and imports, and those announce themselves before this
/// check, so at least one side sees the other.
async fn deletion_in(reads: &dyn Reads, prefixes: &[&str]) -> Result<Option<GcRun>> {
    let runs = scan_all(reads, gc_run::range(), |_, row| GcRun::from_row(row)).await?;
    let is_met = |place: &String| prefixes.iter().any(|prefix| prefixes_overlap(place, prefix));
    Ok(runs.into_iter().find(|run| run.phase() == GcPhase::Deleting && run.places.iter().any(is_met)))
}

/// `code` is that for the deletion of a repository.
fn refusal(run: &GcRun, code: Code) -> Error {
    let name = &run.repository;
    match run.is_irrevocable {
        None => build_collection_running_error(name),
        Some(_) => Error::new(
            code,
            name,
            format!("repository '{name}' is being deleted with its data, which cannot be used any more"),
        ),
    }
}

/// Takes back the pages and ranges of a tree that `base` lacks, down to the first level at which it is too late for some.
async fn take_back_below(
    txn: &mut dyn Transaction,
    repository: &RepositoryRecord,
    store: &dyn RangeStore,
    tree: MetarangeId,
    base: TreeId,
) -> Result<Vec<Bytes>, TreeError> {
    let mut unshared = Unshared::open(store, Some(tree), base).await?;
    loop {
        let deleted = take_back(txn, repository, unshared.left_files().collect()).await?;
        if !deleted.is_empty() || !unshared.descend(store).await? {
            return Ok(deleted);
        }
    }
}

/// Removes the condemnations of files. Returns the keys of those for which it is too late.
async fn take_back(
    txn: &mut dyn Transaction,
    repository: &RepositoryRecord,
    files: HashSet<FileId>,
) -> Result<Vec<Bytes>> {
    let keys: Vec<_> =
        files.iter().map(|file| GcKey::Condemnation.key(&repository.id, file.as_bytes())).collect();
    let mut deleted = Vec::new();
    for (row, key) in txn.get_many(&keys).await?.into_iter().zip(keys) {
        match row.map(|row| Condemnation::from_row(&row)).transpose()? {
            None => {}
            Some(Condemnation { deleted_by: None }) => txn.delete(key),
            Some(_) => deleted.push(key),
        }
    }
    Ok(deleted)
}
