//! Publishing of a restored repository, in one transaction of constant size.

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Attempt, AttemptStart, Attempts, PendingDeletion, RequestTransaction, StoredRequestResult,
    build_lost_race_error, hold_branch, pending_deletion, record, start_row, take_over_namespace,
};
use braid_kv::Mode;
use braid_types::{Code, Result};

use super::Restore;
use super::empty::refuse_content;

impl Restore {
    /// Points the repository's name at the restored data. A lost response is resolved here, from the
    /// request's record.
    pub(super) async fn publish(&self) -> Result<()> {
        let context = &self.hidden.context;
        if self.request.create.as_ref().is_some_and(|create| create.take_over) {
            take_over_namespace(context, &self.hidden.repository.storage_namespace).await?;
        }
        let mut attempts = Attempts::new(context);
        let mut in_doubt = false;
        loop {
            let lost = match self.try_publish().await {
                Ok(Attempt::Done(())) => return Ok(()),
                Ok(Attempt::LostRace(lost)) => lost,
                Err(unknown) if unknown.code() == Code::OutcomeUnknown => {
                    in_doubt = true;
                    unknown
                }
                Err(error) if in_doubt => return Err(error.that_may_have_happened()),
                Err(error) => return Err(error),
            };
            let again = attempts.again(context, lost).await;
            again.map_err(|error| if in_doubt { error.that_may_have_happened() } else { error })?;
        }
    }

    async fn try_publish(&self) -> Result<Attempt<()>> {
        match &self.replaces {
            Some(empty) => self.replace(empty).await,
            None => self.make().await,
        }
    }

    /// Makes one attempt to create the repository.
    async fn make(&self) -> Result<Attempt<()>> {
        let (context, made) = (&self.hidden.context, &self.hidden.repository);
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        if self.asked().replay(context, &txn).await?.is_some() {
            return Ok(Attempt::Done(()));
        }
        self.hidden.insert(&mut txn).await?;
        self.start_reflog(&mut txn);
        self.asked().finish(context, txn, StoredRequestResult::Done, made.name.as_str()).await
    }

    /// Makes one attempt to replace the empty repository with the restored one. The empty one then accepts no
    /// writes: its fences are sealed, and its branch is deleted.
    async fn replace(&self, empty: &RepositoryRecord) -> Result<Attempt<()>> {
        let (context, restored) = (&self.hidden.context, &self.hidden.repository);
        let wait = context.settings.lock_wait;
        let mut txn = context.begin_write(Mode::Pessimistic).await?;
        txn.lock_for_update(&record::repository::key(&empty.name), wait).await?;
        let AttemptStart::Writable(current) = self.asked().open(context, &txn, &empty.name).await? else {
            return Ok(Attempt::Done(()));
        };
        if current.id != empty.id {
            return Ok(Attempt::LostRace(build_lost_race_error(empty.name.as_str())));
        }
        let repository_held = empty.fence().exclusive(&mut *txn, wait).await?;
        let (_, branch_held) = hold_branch(context, &mut *txn, empty, &empty.default_branch).await?;
        let branch = refuse_content(&txn, empty).await?;
        repository_held.seal(&mut *txn);
        branch_held.seal(&mut *txn);
        txn.delete(record::branch::key(&empty.id, &empty.default_branch));
        txn.put(PendingDeletion::Token(branch.open.token).key(), pending_deletion::encode(context.now()));
        txn.put(PendingDeletion::Repository(empty.id).key(), pending_deletion::encode(context.now()));
        self.hidden.reveal(&mut *txn).await?;
        txn.put(record::repository::key(&empty.name), restored.encode());
        let namespace = record::repository::namespace_key(&empty.storage_namespace);
        txn.put(namespace, restored.id.as_bytes().to_vec().into());
        self.start_reflog(&mut txn);
        self.asked().finish(context, txn, StoredRequestResult::Done, empty.name.as_str()).await
    }

    /// Makes the reflog begin now, since a dump has none.
    pub(super) fn start_reflog(&self, txn: &mut RequestTransaction) {
        let (key, row) = start_row(&self.hidden.repository.id, self.hidden.context.now());
        txn.put(key, row);
    }
}
