//! What the runs of an import have built: `I | repository id | import id | scope | subject`.
//!
//! A *scope* is the digest of what its rows were built from, so a run never takes the results of another input for its own. Only the
//! holder of the import's lease writes them. They are removed with the import's record.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::extend::record::key;
use braid_catalog::extend::{
    Context, JobRow, Lease, Row, Table, find_missing_files, finish, note_pages, note_uncommitted_trees,
    repeat_if_unknown, retry, scan_all,
};
use braid_kv::KeyRange;
use braid_tree::FileId;
use braid_types::{IdentityHasher, ImportId, RepositoryId, Result};
use bytes::Bytes;
use tokio::sync::Mutex;

use super::builder::{Builder, BuiltInterval};
use super::fragment::Fragment;
use super::record::ImportRecord;

/// Maximum number of rows that one transaction removes.
const BATCH: usize = 1000;

/// Returns the key range of the progress of a repository's imports.
pub fn range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::ImportProgress, &[repository.as_bytes()]))
}

fn prefix(repository: &RepositoryId, import: &ImportId, scope: &[u8]) -> Bytes {
    key::key(Table::ImportProgress, &[repository.as_bytes(), import.as_bytes(), scope])
}

/// The rows of one scope.
pub(super) struct Progress<'a> {
    builder: &'a Builder<'a>,
    lease: &'a Lease<ImportRecord>,
    prefix: Bytes,
    /// All writes renew the lease, so concurrent ones would conflict.
    turn: Mutex<()>,
}

impl<'a> Progress<'a> {
    pub(super) fn new(
        builder: &'a Builder<'a>,
        lease: &'a Lease<ImportRecord>,
        scope: IdentityHasher,
    ) -> Self {
        let prefix = prefix(&builder.repository.id, &builder.record.id, &scope.finish());
        Self { builder, lease, prefix, turn: Mutex::new(()) }
    }
}

#[boxed]
impl Progress<'_> {
    fn key(&self, subject: &[u8]) -> Bytes {
        [&self.prefix[..], &IdentityHasher::new().bytes(subject).finish()].concat().into()
    }

    /// Returns all stored intervals. One whose tree is gone is removed.
    pub(super) async fn load_all(&self) -> Result<Vec<BuiltInterval>> {
        let snapshot = self.builder.context.snapshot().await?;
        let rows = scan_all(&snapshot, KeyRange::prefix(&self.prefix), |key, row| {
            Ok((key.clone(), BuiltInterval::from_row(row)?))
        });
        self.without_lost(rows.await?).await
    }

    /// Like [`load_all`](Self::load_all), for the interval that was stored under a subject.
    pub(super) async fn load(&self, subject: &[u8]) -> Result<Option<BuiltInterval>> {
        let key = self.key(subject);
        let Some(row) = self.builder.context.snapshot().await?.get(&key).await? else { return Ok(None) };
        Ok(self.without_lost(vec![(key, BuiltInterval::from_row(&row)?)]).await?.pop())
    }

    /// A backup can bring back an import whose fragments were collected after its end. GC deletes a tree from the top down, so it is
    /// enough to look for the top.
    async fn without_lost(&self, rows: Vec<(Bytes, BuiltInterval)>) -> Result<Vec<BuiltInterval>> {
        let mut tops = HashSet::new();
        for fragment in rows.iter().filter_map(|(_, built)| built.fragment.as_ref()) {
            tops.insert(FileId::from(fragment.tree()?));
        }
        let missing = find_missing_files(self.builder.context, self.builder.repository, tops).await?;
        let mut kept = Vec::new();
        for (key, built) in rows {
            match &built.fragment {
                Some(fragment) if missing.contains(&fragment.tree()?.into()) => self.write(key, None).await?,
                _ => kept.push(built),
            }
        }
        Ok(kept)
    }

    /// Stores an interval, and lets GC find its tree.
    ///
    /// # Errors
    /// [`Code::ImportOver`](braid_types::Code::ImportOver) if this run has lost the import.
    pub(super) async fn save(&self, subject: &[u8], built: &BuiltInterval) -> Result<()> {
        self.write(self.key(subject), Some(built)).await
    }

    async fn write(&self, key: Bytes, built: Option<&BuiltInterval>) -> Result<()> {
        let Builder { context, repository, .. } = self.builder;
        let tree = built.and_then(|built| built.fragment.as_ref()).map(Fragment::tree).transpose()?;
        let _turn = self.turn.lock().await;
        note_pages(context, repository, tree.as_slice()).await?;
        let held = self
            .lease
            .hold_for(context, self.lease.lifetime(context), &|txn, import| {
                if built.is_some() {
                    import.runs_before_progress = import.fence() - 1;
                }
                note_uncommitted_trees(txn, &repository.id, tree.as_slice());
                match built {
                    Some(built) => txn.put(key.clone(), built.to_row()),
                    None => txn.delete(key.clone()),
                }
                Ok(())
            })
            .await?;
        held.map(drop).ok_or_else(|| self.lease.lost())
    }
}

/// Removes the progress of an import that has ended.
#[boxed]
pub(super) async fn forget_progress(
    context: &Context,
    repository: &RepositoryId,
    import: &ImportId,
) -> Result<()> {
    let range = KeyRange::prefix(&prefix(repository, import, &[]));
    let keys = scan_all(&context.snapshot().await?, range, |key, _| Ok(key.clone())).await?;
    for keys in keys.chunks(BATCH) {
        retry(context, || async {
            let mut txn = context.begin().await?;
            keys.iter().for_each(|key| txn.delete(key.clone()));
            repeat_if_unknown(finish(txn, BuiltInterval::WHAT).await)
        })
        .await?;
    }
    Ok(())
}
