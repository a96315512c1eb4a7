//! Restored data before it is published, stored under a repository id that only a clean-up record refers to.
//!
//! The record is written first and holds the restore's last heartbeat. It is rewritten with every batch, and
//! deleted in the transaction that publishes the repository. If the clean-up finds it too old, it replaces it
//! with the record of a deleted repository. Both sides write the record, so only one can commit.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Context, Lease, PendingDeletion, RequestTransaction, finish, note_restore, pending_deletion, record,
    refuse_taken, repeat_if_unknown, retry,
};
use braid_kv::{Snapshot, Transaction};
use braid_types::{Code, Error, RepositoryId, Result, Time};
use bytes::Bytes;

/// Time without a heartbeat after which a restore counts as dead.
const SILENCE: Duration = Duration::from_secs(3600);

/// A repository that is being restored and is not visible yet.
pub(super) struct UnpublishedRepository {
    pub(super) context: Context,
    /// The record that will be published.
    pub(super) repository: RepositoryRecord,
}

impl UnpublishedRepository {
    pub(super) async fn begin(&self) -> Result<()> {
        let mut txn = self.context.begin().await?;
        txn.insert(self.key(), pending_deletion::encode(self.context.now()));
        finish(txn, self.repository.name.as_str()).await?.into_result()
    }

    /// Puts rows. Idempotent.
    pub(super) async fn put(&self, rows: &[(Bytes, Bytes)]) -> Result<()> {
        self.write(rows, &[]).await
    }

    /// Deletes rows. Idempotent.
    pub(super) async fn delete(&self, keys: &[Bytes]) -> Result<()> {
        self.write(&[], keys).await
    }

    async fn write(&self, rows: &[(Bytes, Bytes)], deleted: &[Bytes]) -> Result<()> {
        retry(&self.context, || async {
            let mut txn = self.context.begin().await?;
            self.refuse_dead(txn.get(&self.key()).await?.as_ref())?;
            txn.put(self.key(), pending_deletion::encode(self.context.now()));
            for (key, value) in rows {
                txn.put(key.clone(), value.clone());
            }
            for key in deleted {
                txn.delete(key.clone());
            }
            repeat_if_unknown(finish(txn, self.repository.name.as_str()).await)
        })
        .await
    }

    /// Returns a snapshot that includes all rows put so far.
    pub(super) async fn snapshot(&self) -> Result<Arc<dyn Snapshot>> {
        let snapshot = self.context.snapshot().await?;
        self.refuse_dead(snapshot.get(&self.key()).await?.as_ref())?;
        Ok(snapshot)
    }

    /// Deletes the clean-up record in the transaction that publishes the repository.
    pub(super) async fn reveal(&self, txn: &mut dyn Transaction) -> Result<()> {
        self.refuse_dead(txn.get(&self.key()).await?.as_ref())?;
        txn.delete(self.key());
        note_restore(txn, &self.repository.id, self.context.now());
        Ok(())
    }

    /// Publishes the repository in `txn`, if its name and its storage namespace are free.
    pub(super) async fn insert(&self, txn: &mut RequestTransaction) -> Result<()> {
        let RepositoryRecord { id, name, storage_namespace, .. } = &self.repository;
        refuse_taken(&*txn, name, storage_namespace).await?;
        self.reveal(&mut **txn).await?;
        txn.insert(record::repository::key(name), self.repository.encode());
        txn.insert(record::repository::namespace_key(storage_namespace), id.as_bytes().to_vec().into());
        Ok(())
    }

    /// Aborts the restore and leaves its rows to the clean-up.
    pub(super) async fn give_up(&self) -> Result<()> {
        give_up_restore(&self.context, self.repository.id, None, |_| true).await
    }

    fn refuse_dead(&self, last_sign: Option<&Bytes>) -> Result<()> {
        if last_sign.is_some() {
            return Ok(());
        }
        let name = self.repository.name.as_str();
        let message =
            format!("the restore of repository '{name}' was aborted after {SILENCE:?} without progress");
        Err(Error::new(Code::Conflict, name, message))
    }

    fn key(&self) -> Bytes {
        PendingDeletion::Restore(self.repository.id).key()
    }
}

/// Turns a dead restore into a deleted repository.
pub async fn clean_up_restore(context: &Context, id: RepositoryId, lease: &Lease) -> Result<()> {
    let now = context.checked_now().await?;
    give_up_restore(context, id, Some(lease), |last_sign| now >= last_sign.plus(SILENCE)).await
}

async fn give_up_restore(
    context: &Context,
    id: RepositoryId,
    lease: Option<&Lease>,
    is_due: impl Fn(Time) -> bool,
) -> Result<()> {
    let restore = PendingDeletion::Restore(id).key();
    let mut txn = context.begin().await?;
    if let Some(lease) = lease {
        lease.check(&mut *txn).await?;
    }
    match txn.get(&restore).await? {
        Some(last_sign) if is_due(pending_deletion::decode(&last_sign)?) => {}
        _ => return Ok(()),
    }
    txn.delete(restore);
    txn.put(PendingDeletion::Repository(id).key(), pending_deletion::encode(context.now()));
    // After a lost race, either another clean-up did this or the restore is alive.
    finish(txn, "clean-up").await.map(|_| ())
}
