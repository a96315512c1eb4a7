//! Batched conversion of dump records to rows: first commits, then the branches and tags that point at them.

use std::collections::HashSet;

use braid_catalog::extend::{
    BranchRecord, FORMAT_VERSION, Reads, build_branch_record, build_invalid_record_error, find_missing_files,
    is_paged, read_branch, read_commit, read_tag, record, restore_pages,
};
use braid_tree::{FileId, LabelledReader, LabelledRecord};
use braid_types::{BranchName, Commit, CommitId, MetarangeId, RepositoryId, Result};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::Restore;
use super::hidden::UnpublishedRepository;
use super::unusable::Unusable;

/// Maximum number of records in a batch.
const BATCH_RECORDS: usize = 500;

/// Size in bytes at which a batch is full.
const BATCH_BYTES: usize = 1 << 20;

/// Number of trees whose pages are written concurrently. Each holds all its descriptors in memory.
const TREES_AT_ONCE: usize = 2;

impl Restore {
    /// Writes a batch of commits, except for unusable ones, and returns the number of all.
    pub(super) async fn restore_commits(&mut self) -> Result<usize> {
        let id = &self.hidden.repository.id;
        let (mut rows, mut paged) = (Vec::new(), HashSet::new());
        let records = batch(&mut self.source.commits).await?;
        for found in &records {
            let (commit_id, commit) = match read_commit(found)? {
                (commit_id, Ok(commit)) => (commit_id, commit),
                (commit_id, Err(reason)) => {
                    self.unusable.insert(commit_id, reason);
                    continue;
                }
            };
            paged.extend(commit.metarange.filter(is_paged).map(FileId::from));
            let made_at = self.supplement.made_at.get(&commit_id.to_hex()).copied();
            rows.push((
                record::commit::key(id, &commit_id),
                record::commit::encode_made_at(&commit, made_at),
            ));
        }
        self.adopt_paged_trees(paged).await?;
        self.progress.commits += records.len() as u64;
        put(&self.hidden, rows).await.map(|_| records.len())
    }

    async fn adopt_paged_trees(&mut self, roots: HashSet<FileId>) -> Result<()> {
        let UnpublishedRepository { context, repository } = &mut self.hidden;
        if !roots.is_empty() {
            (repository.format_version, repository.has_pages) = (FORMAT_VERSION, true);
        }
        let missing = find_missing_files(context, repository, roots).await?.into_iter();
        let restores: Vec<_> = missing
            .map(|root| restore_pages(context, repository, MetarangeId::from_bytes(*root.as_bytes())))
            .collect();
        stream::iter(restores).buffer_unordered(TREES_AT_ONCE).try_collect().await
    }

    /// Writes a batch of branches and returns their number.
    pub(super) async fn restore_branches(&mut self) -> Result<usize> {
        let (context, id) = (&self.hidden.context, &self.hidden.repository.id);
        let found = batch(&mut self.source.branches).await?;
        let refs: Vec<_> = found.iter().map(read_branch).collect::<Result<_>>()?;
        let targets: Vec<CommitId> = refs.iter().map(|(_, head)| *head).collect();
        let commits =
            commits_of(&self.hidden.snapshot().await?, id, &found, &targets, &self.unusable).await?;
        let rows = refs.iter().zip(commits).map(|((name, head), commit)| {
            let hidden = self.supplement.hidden_branches.binary_search(&name.to_string()).is_ok();
            let branch = BranchRecord { hidden, ..build_branch_record(context, *head, commit.metarange) };
            (record::branch::key(id, name), branch.encode())
        });
        let rows: Vec<_> = rows.collect();
        self.targets.extend(targets);
        self.progress.branches += rows.len() as u64;
        put(&self.hidden, rows).await
    }

    /// Writes a batch of tags and returns their number.
    pub(super) async fn restore_tags(&mut self) -> Result<usize> {
        let id = &self.hidden.repository.id;
        let found = batch(&mut self.source.tags).await?;
        let refs: Vec<_> = found.iter().map(read_tag).collect::<Result<_>>()?;
        let snapshot = self.hidden.snapshot().await?;
        let targets: Vec<CommitId> = refs.iter().map(|(_, commit)| *commit).collect();
        commits_of(&snapshot, id, &found, &targets, &self.unusable).await?;
        let named = found.iter().zip(&refs).filter_map(|(found, (name, _))| {
            let branch = BranchName::new(name.as_str()).ok()?;
            Some((found, record::branch::key(id, &branch)))
        });
        let (named, keys): (Vec<_>, Vec<_>) = named.unzip();
        let branches = snapshot.get_many(&keys).await?;
        if let Some((taken, _)) = named.iter().zip(branches).find(|(_, branch)| branch.is_some()) {
            return Err(build_invalid_record_error(
                taken,
                "a branch of the dump has the same name: delete one of them, and dump again",
            ));
        }
        let rows =
            refs.iter().map(|(name, commit)| (record::tag::key(id, name), record::tag::encode(commit)));
        let rows: Vec<_> = rows.collect();
        self.targets.extend(targets);
        self.progress.tags += rows.len() as u64;
        put(&self.hidden, rows).await
    }

    /// Writes the settings, and the attributes of refs.
    pub(super) async fn restore_settings(&self) -> Result<()> {
        self.put_all(self.supplement.rows(&self.hidden.repository)).await
    }

    /// Writes any number of rows, in batches.
    pub(super) async fn put_all(&self, all: Vec<(Bytes, Bytes)>) -> Result<()> {
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for row in all {
            bytes += row.1.len();
            rows.push(row);
            if rows.len() == BATCH_RECORDS || bytes >= BATCH_BYTES {
                put(&self.hidden, std::mem::take(&mut rows)).await?;
                bytes = 0;
            }
        }
        put(&self.hidden, rows).await.map(drop)
    }
}

/// Reads the next batch, which is empty at the end.
async fn batch(reader: &mut LabelledReader) -> Result<Vec<LabelledRecord>> {
    let (mut records, mut bytes) = (Vec::new(), 0);
    while records.len() < BATCH_RECORDS
        && bytes < BATCH_BYTES
        && let Some(found) = reader.next().await?
    {
        bytes += found.record.key.len() + found.record.value.as_bytes().len();
        records.push(found);
    }
    Ok(records)
}

async fn put(hidden: &UnpublishedRepository, rows: Vec<(Bytes, Bytes)>) -> Result<usize> {
    if !rows.is_empty() {
        hidden.put(&rows).await?;
    }
    Ok(rows.len())
}

/// Loads the commits that records point at, which must already be restored.
async fn commits_of(
    reads: &dyn Reads,
    repository: &RepositoryId,
    found: &[LabelledRecord],
    targets: &[CommitId],
    unusable: &Unusable,
) -> Result<Vec<Commit>> {
    let keys: Vec<Bytes> = targets.iter().map(|target| record::commit::key(repository, target)).collect();
    let values = reads.get_many(&keys).await?;
    let mut commits = Vec::new();
    for ((found, target), value) in found.iter().zip(targets).zip(values) {
        let Some(value) = value else {
            // lakeFS dumps the commits first, and the refs later.
            let what =
                format!("its commit '{target}' is not in the dump: stop lakeFS's writes, and dump again");
            return Err(unusable
                .get(target)
                .cloned()
                .unwrap_or_else(|| build_invalid_record_error(found, &what)));
        };
        commits.push(record::commit::decode(target, &value)?);
    }
    Ok(commits)
}
