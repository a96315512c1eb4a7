//! Opening and publishing the packs of a repository. Packs are optional until a commit is collected: from then on,
//! they alone know what it changed.

use braid_boxed::boxed;
use braid_files::is_damage;
use braid_kv::Transaction;
use braid_packs::{Manifest, Packs, PathSpan};
use braid_types::{Code, CommitId, Error, Result};

use crate::context::Context;
use crate::graph::{Ancestry, Fork, ForkSearch, merge_base, merge_base_while};
use crate::guards::gc::has_collected;
use crate::guards::ownership::find_foreign_owner;
use crate::ports::storage::Folder;
use crate::record::RepositoryRecord;
use crate::record::packs::{self, PacksRecord};
use crate::transaction::attempt::{Attempt, build_lost_race_error, finish, repeat_if_unknown, retry};
use crate::transaction::commits::RepositoryCommits;
use crate::transaction::load::reload_repository;
use crate::view::Reads;

/// Loads the manifest of a repository's packs, which is empty if nothing was packed.
pub async fn load_packs(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<PacksRecord> {
    packs::decode(reads.get(&packs::key(&repository.id)).await?)
}

/// Returns the packs of a repository, if it has any that can be read. The caller will ask for the changes of `spans`.
///
/// # Errors
/// As `ignore_damaged_packs`.
pub async fn open_packs(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    spans: &[PathSpan],
) -> Result<Option<Packs>> {
    let manifest = load_packs(reads, repository).await?.manifest;
    if manifest.commits() == 0 {
        return Ok(None);
    }
    let store = context.files(repository, Folder::Packs)?;
    let opened = context.packs.open_for(store, manifest.clone(), spans).await;
    ignore_damaged_packs(context, repository, &manifest, opened).await
}

/// Returns the result of a read from packs; `None` if it failed and trees have the same answer. Damaged packs are
/// then dropped, so that they are rebuilt.
///
/// # Errors
/// That of the read, if the repository has collected commits.
pub(crate) async fn ignore_damaged_packs<T>(
    context: &Context,
    repository: &RepositoryRecord,
    manifest: &Manifest,
    read: Result<T>,
) -> Result<Option<T>> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(error) => Box::pin(give_up_packs(context, repository, manifest, &error)).await.map(|()| None),
    }
}

/// Handles a failed read of the packs of `manifest`, as `ignore_damaged_packs` describes.
pub async fn give_up_packs(
    context: &Context,
    repository: &RepositoryRecord,
    manifest: &Manifest,
    error: &Error,
) -> Result<()> {
    let txn = context.begin().await?;
    if has_collected(&txn, &reload_repository(&txn, repository).await?).await? {
        return Err(irreplaceable(repository, error));
    }
    tracing::warn!(repository = %repository.name, %error, "packs cannot be read");
    if is_damage(error) {
        // On failure, the next reader retries.
        let _ = swap(txn, repository, &emptied(manifest)).await;
    }
    Ok(())
}

/// Drops all packs of a repository.
pub async fn drop_all_packs(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    retry(context, || async {
        let found = load_packs(&context.snapshot().await?, repository).await?;
        repeat_if_unknown(publish_packs(context, repository, &emptied(&found.manifest)).await)
    })
    .await
}

/// Stores a manifest, if the one that it was derived from is still the newest.
pub(crate) async fn publish_packs(
    context: &Context,
    repository: &RepositoryRecord,
    record: &PacksRecord,
) -> Result<Attempt<()>> {
    save_manifest(context, repository, &record.manifest).await?;
    let txn = context.begin().await?;
    reload_repository(&txn, repository).await?;
    swap(txn, repository, record).await
}

/// Writes a manifest to the storage namespace, if a restored repository could not make its packs again. A restore
/// takes the newest one, so only the owner of the namespace writes any.
pub async fn save_manifest(
    context: &Context,
    repository: &RepositoryRecord,
    manifest: &Manifest,
) -> Result<()> {
    let is_needed = repository.gc_epoch > 0 && manifest.commits() > 0;
    match is_needed && find_foreign_owner(context, &repository.storage_namespace).await?.is_none() {
        true => manifest.save(&*context.files(repository, Folder::Packs)?).await,
        false => Ok(()),
    }
}

/// Returns the fork of a destination and a source, each given by its tips. Packs are opened only after `patience` steps.
#[boxed]
pub async fn find_fork(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    tips: [Vec<CommitId>; 2],
    patience: u32,
) -> Result<Fork> {
    let commits = RepositoryCommits::new(context, reads, repository);
    let near = ForkSearch { commits: &commits, packed: None, most_steps: patience };
    if let Some(fork) = near.fork(tips.clone()).await? {
        return Ok(fork);
    }
    let packs = open_packs(context, reads, repository, &[]).await.ok().flatten();
    // A rollback that the graph hides would leave a squash standing, and the merge would drop that load.
    let packs = packs.filter(|packs| packs.manifest().has_rollbacks || !packs.graph().has_links());
    let far =
        ForkSearch { packed: packs.as_ref().map(|packs| &**packs.graph()), most_steps: u32::MAX, ..near };
    Ok(far.fork(tips).await?.expect("a repository has fewer than 2^32 commits"))
}

/// Returns a best common ancestor of two commits. A nearby one is found without reading packs. It tells whether one commit is an
/// ancestor of the other, but a merge needs the [fork](find_fork).
pub async fn find_merge_base(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    left: CommitId,
    right: CommitId,
) -> Result<Option<CommitId>> {
    let commits = RepositoryCommits::new(context, reads, repository);
    let mut steps = 0..context.settings.short_walk;
    if let Some(base) = merge_base_while(&commits, left, right, |_| steps.next().is_some()).await? {
        return Ok(Some(base));
    }
    match find_packed_merge_base(context, reads, repository, left, right).await? {
        Some(base) => Ok(Some(base)),
        None => merge_base(&commits, left, right).await,
    }
}

/// Returns the merge base of two commits; `None` also if there are no packs.
async fn find_packed_merge_base(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    left: CommitId,
    right: CommitId,
) -> Result<Option<CommitId>> {
    let Ok(Some(packs)) = open_packs(context, reads, repository, &[]).await else { return Ok(None) };
    let (commits, graph) = (RepositoryCommits::new(context, reads, repository), packs.graph());
    // A base among the unpacked commits is found without reading all of them.
    if let Some(base) = merge_base_while(&commits, left, right, |id| graph.position(id).is_none()).await? {
        return Ok(Some(base));
    }
    let left = Ancestry::of(&commits, graph, left, false).await?;
    Ok(left.merge_base(&Ancestry::of(&commits, graph, right, false).await?, graph))
}

async fn swap(
    mut txn: Box<dyn Transaction>,
    repository: &RepositoryRecord,
    record: &PacksRecord,
) -> Result<Attempt<()>> {
    if load_packs(&txn, repository).await?.manifest.version + 1 != record.manifest.version {
        return Ok(Attempt::LostRace(build_lost_race_error("packs")));
    }
    txn.put(packs::key(&repository.id), packs::encode(record));
    finish(txn, "packs").await
}

fn emptied(manifest: &Manifest) -> PacksRecord {
    PacksRecord { manifest: manifest.emptied(), ..PacksRecord::default() }
}

fn irreplaceable(repository: &RepositoryRecord, error: &Error) -> Error {
    // That includes the tree of a witness.
    if error.code() != Code::Corrupt {
        return error.clone();
    }
    let name = &repository.name;
    let message = format!(
        "{error}; only packs know what the collected commits of repository '{name}' changed: try again, put the file back, \
         or give that up with `braid pack {name} --rebuild`"
    );
    Error::new(error.code(), name.as_str(), message)
}
