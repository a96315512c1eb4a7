//! Reading the records of repositories and branches.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_kv::{KeyRange, Prefetch, ScanOptions, Snapshot};
use braid_types::{BranchName, Code, CommitId, Error, RepositoryId, RepositoryName, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::record::feed::{FeedHead, FeedKey};
use crate::record::pending_copy::{self, PendingCopy, QueueFloor};
use crate::record::setting::{self, Setting};
use crate::record::{self, BranchRecord, RepositoryRecord, RepositoryState, Row};
use crate::view::{Reads, scan_all};

/// Loads a repository by name.
pub async fn load_repository(reads: &dyn Reads, name: &RepositoryName) -> Result<RepositoryRecord> {
    decode_repository(name, reads.get(&record::repository::key(name)).await?)
}

/// Loads a repository's metadata.
pub(crate) async fn load_metadata(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
) -> Result<BTreeMap<String, String>> {
    let found = reads.get(&setting::key(&repository.id, Setting::Metadata)).await?;
    found.map_or_else(|| Ok(BTreeMap::new()), |bytes| setting::decode_metadata(&bytes))
}

/// Loads a repository by name, even if its data is being deleted.
pub async fn load_any_repository(reads: &dyn Reads, name: &RepositoryName) -> Result<RepositoryRecord> {
    let row = reads.get(&record::repository::key(name)).await?;
    RepositoryRecord::decode(name.clone(), &row.ok_or_else(|| build_no_repository_error(name))?)
}

fn decode_repository(name: &RepositoryName, row: Option<Bytes>) -> Result<RepositoryRecord> {
    let repository =
        RepositoryRecord::decode(name.clone(), &row.ok_or_else(|| build_no_repository_error(name))?)?;
    if repository.state == RepositoryState::Deleting {
        let message =
            format!("repository '{name}' is being deleted with its data; delete it again to finish that");
        return Err(Error::new(Code::RepositoryNotFound, name.as_str(), message));
    }
    Ok(repository)
}

/// Returns the error for a missing repository.
pub fn build_no_repository_error(name: &RepositoryName) -> Error {
    Error::new(Code::RepositoryNotFound, name.as_str(), format!("there is no repository '{name}'"))
}

/// Loads a repository by name, for writing.
pub async fn load_writable(
    context: &Context,
    reads: &dyn Reads,
    name: &RepositoryName,
) -> Result<RepositoryRecord> {
    decode_writable(context, name, reads.get(&record::repository::key(name)).await?).await
}

/// Decodes a repository's row, and refuses it if it is read-only or was taken over.
pub(crate) async fn decode_writable(
    context: &Context,
    name: &RepositoryName,
    row: Option<Bytes>,
) -> Result<RepositoryRecord> {
    let repository = decode_repository(name, row)?;
    check_active(context, &repository).await.map(|()| repository)
}

/// Refuses a repository that is read-only or was taken over.
pub(crate) async fn check_active(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let name = &repository.name;
    match repository.state {
        RepositoryState::Active => context.namespace_leases.check(repository).await,
        RepositoryState::ReadOnly => {
            let message = format!(
                "repository '{name}' is read-only: to allow writes, run `braid repo read-only {name} --off`"
            );
            Err(Error::new(Code::ReadOnly, name.as_str(), message))
        }
        RepositoryState::Deleting => {
            Err(Error::new(Code::ReadOnly, name.as_str(), format!("repository '{name}' is read-only")))
        }
    }
}

/// Loads a branch by name.
pub async fn load_branch(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &BranchName,
) -> Result<BranchRecord> {
    decode_branch(repository, name, reads.get(&record::branch::key(&repository.id, name)).await?)
}

impl Context {
    /// Returns the newest state with a repository's row read ahead. If this process knows the repository, it also has the `rows` which
    /// are predicted from its record.
    pub(crate) async fn repository_snapshot(
        &self,
        name: &RepositoryName,
        rows: impl FnOnce(&RepositoryRecord) -> Prefetch,
    ) -> Result<Arc<dyn Snapshot>> {
        if !self.parts.kv.is_remote() {
            return self.snapshot().await;
        }
        let rows = self.known_repository(name).map(|known| rows(&known)).unwrap_or_default();
        self.snapshot_with(rows.and_keys([record::repository::key(name)])).await
    }

    /// Like [`repository_snapshot`](Context::repository_snapshot), with the row of a branch and `more`.
    pub(crate) async fn branch_snapshot(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        more: Prefetch,
    ) -> Result<Arc<dyn Snapshot>> {
        self.repository_snapshot(repository, |known| more.and_keys([record::branch::key(&known.id, branch)]))
            .await
    }

    /// Like [`repository_snapshot`](Context::repository_snapshot), with the rows that the base of a ref may name.
    pub(crate) async fn ref_snapshot(
        &self,
        repository: &RepositoryName,
        base: &str,
    ) -> Result<Arc<dyn Snapshot>> {
        let rows = |RepositoryRecord { id, .. }: &RepositoryRecord| match CommitId::spelled_by(base) {
            Some(commit) => Prefetch::keys([record::commit::key(id, &commit)]),
            None => Prefetch::keys([record::branch::key_of(id, base), record::tag::key_of(id, base)]),
        };
        self.repository_snapshot(repository, rows).await
    }

    /// Reads the rows of a repository and of a branch ahead, if this process knows the repository.
    pub(crate) async fn with_branch_rows(
        &self,
        snapshot: Arc<dyn Snapshot>,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Arc<dyn Snapshot>> {
        let Some(known) = snapshot.is_remote().then(|| self.known_repository(repository)).flatten() else {
            return Ok(snapshot);
        };
        let rows =
            Prefetch::keys([record::repository::key(repository), record::branch::key(&known.id, branch)]);
        Ok(rows.snapshot(snapshot).await?)
    }
}

/// Decodes a branch's row.
pub(crate) fn decode_branch(
    repository: &RepositoryRecord,
    name: &BranchName,
    row: Option<Bytes>,
) -> Result<BranchRecord> {
    BranchRecord::decode(&row.ok_or_else(|| build_no_branch_error(repository, name))?)
}

/// Returns the error for a missing branch.
pub(crate) fn build_no_branch_error(repository: &RepositoryRecord, name: &BranchName) -> Error {
    let message = format!("repository '{}' has no branch '{name}'", repository.name);
    Error::new(Code::BranchNotFound, name.as_str(), message)
}

/// Loads all repositories, ordered by name.
pub async fn load_repositories(reads: &dyn Reads) -> Result<Vec<RepositoryRecord>> {
    scan_all(reads, record::repository::range(""), |key, row| {
        RepositoryRecord::decode(record::repository::parse_key(key)?, row)
    })
    .await
}

/// Loads the record under a key, if there is one.
pub async fn load_row<R: Row>(reads: &dyn Reads, key: &[u8]) -> Result<Option<R>> {
    reads.get(key).await?.map(|row| R::from_row(&row)).transpose()
}

/// Reloads exactly this repository, not a later one of the same name.
pub async fn reload_repository(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<RepositoryRecord> {
    let current = load_repository(reads, &repository.name).await?;
    if current.id == repository.id { Ok(current) } else { Err(build_no_repository_error(&repository.name)) }
}

/// Loads the first record in a range, if there is one.
pub async fn load_first<R: Row>(reads: &dyn Reads, range: &KeyRange) -> Result<Option<R>> {
    reads.scan(range, ScanOptions::first(1)).await?.first().map(|(_, row)| R::from_row(row)).transpose()
}

/// Loads the head of a repository's feed. A feed without events has the default.
pub async fn load_feed_head(reads: &dyn Reads, repository: &RepositoryId) -> Result<FeedHead> {
    Ok(load_row(reads, &FeedKey::Head.key(repository, "", 0)).await?.unwrap_or_default())
}

/// Returns the key range of the queued copies, without the rows that were deleted long ago.
pub async fn copy_queue(reads: &dyn Reads) -> Result<KeyRange> {
    let floor: QueueFloor = load_row(reads, &pending_copy::floor_key()).await?.unwrap_or_default();
    Ok(pending_copy::queue(floor.stamp.into()))
}

/// Loads what is not durable of a repository, with the keys of its rows.
pub async fn load_pending_copies(reads: &dyn Reads, id: &RepositoryId) -> Result<Vec<(Bytes, PendingCopy)>> {
    let decode = |key: &Bytes, row: &Bytes| Ok((key.clone(), PendingCopy::decode(row)?));
    let mut all = scan_all(reads, copy_queue(reads).await?, decode).await?;
    all.retain(|(_, pending)| pending.repository == Some(*id));
    all.extend(scan_all(reads, pending_copy::range(Some(id)), decode).await?);
    Ok(all)
}

/// Loads all branches of a repository, ordered by name.
pub async fn load_all_branches(
    reads: &dyn Reads,
    id: &RepositoryId,
) -> Result<Vec<(BranchName, BranchRecord)>> {
    scan_all(reads, record::branch::range(id, ""), |key, row| {
        Ok((record::branch::parse_key(id, key)?, BranchRecord::decode(row)?))
    })
    .await
}
