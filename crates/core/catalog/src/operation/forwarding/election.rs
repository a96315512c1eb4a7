//! The beginning and the end of a term. A branch has no owner until a process loses a race on it, and an owner writes nothing
//! while it lives: those who call it notice its death.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::Result;
use tokio::time::sleep;

use crate::context::Context;
use crate::context::owners::{BranchOwnership, IDLE, Owner};
use crate::model::branch_address::BranchAddress;
use crate::record::Row;
use crate::record::branch_owner::{self, OwnerRecord};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};
use crate::transaction::load::load_row;
use crate::view::Reads;

/// One look at the row of a branch's owner.
struct Election<'a> {
    context: &'a Context,
    at: &'a BranchAddress,
    ownership: &'a BranchOwnership,
    /// A term that must end.
    ending: Option<u64>,
    /// The address of this process, if it is to fill a vacancy.
    candidate: Option<String>,
}

/// Finds the owner of a branch on which this process has lost a race, or becomes it. A failure only costs time.
pub(crate) async fn find_owner(context: &Context, at: &BranchAddress) {
    if let Err(error) = elect_owner(context, at, None).await {
        tracing::debug!(branch = %at.branch, %error, "cannot find the owner of a busy branch");
    }
}

/// Finds the owner of a branch if a read shows a new one. A process that wins every race would not hear of it otherwise.
pub(crate) async fn notice_owner(context: &Context, at: &BranchAddress, reads: &dyn Reads) -> Result<()> {
    let found = load_row::<OwnerRecord>(reads, &branch_owner::key(at)).await?;
    if found.is_some() && found != context.owners.owner(at).map(|owner| owner.record) {
        find_owner(context, at).await;
    }
    Ok(())
}

/// Learns the owner of a branch, or becomes it. After a success, the term `ending` is over.
#[boxed]
pub(super) async fn elect_owner(context: &Context, at: &BranchAddress, ending: Option<u64>) -> Result<()> {
    let ownership = context.owners.of(at);
    let _alone = ownership.election.lock().await;
    let known = ownership.term();
    if ending.is_some() && known.is_some() && known != ending {
        return Ok(());
    }
    let candidate = context.parts.peers.as_ref().and_then(|peers| peers.own_address());
    let owner = Election { context, at, ownership: &ownership, ending, candidate }.run().await?;
    if let Some(owner) =
        owner.as_ref().filter(|owner| owner.is_this_process && Some(owner.record.term) != known)
    {
        tokio::spawn(resign_when_idle(
            context.clone(),
            at.clone(),
            Arc::clone(&ownership),
            owner.record.term,
        ));
    }
    ownership.note_use();
    ownership.owner.send_replace(owner);
    Ok(())
}

async fn resign_when_idle(context: Context, at: BranchAddress, ownership: Arc<BranchOwnership>, term: u64) {
    // On another thread, this begins before the election has announced its term.
    drop(ownership.election.lock().await);
    while ownership.is_own(term) && !ownership.is_idle() {
        sleep(IDLE).await;
    }
    let _alone = ownership.election.lock().await;
    if !ownership.is_own(term) {
        return;
    }
    ownership.owner.send_replace(None);
    let election =
        Election { context: &context, at: &at, ownership: &ownership, ending: Some(term), candidate: None };
    if let Err(error) = Box::pin(election.run()).await {
        tracing::debug!(branch = %at.branch, %error, "leaving a term for its next caller to end");
    }
}

impl Election<'_> {
    /// Returns the owner that the branch then has.
    async fn run(&self) -> Result<Option<Owner>> {
        let found = load_row(&self.context.snapshot().await?, &branch_owner::key(self.at)).await?;
        if self.stays(found.as_ref()) {
            return Ok(self.known(found));
        }
        retry(self.context, || self.replace()).await
    }

    /// Locks the row, because the transactions of a busy owner would win every race for it.
    async fn replace(&self) -> Result<Attempt<Option<Owner>>> {
        let key = branch_owner::key(self.at);
        let mut txn = self.context.begin_exclusive().await?;
        let row = txn.lock_for_update(&key, self.context.settings.lock_wait).await?;
        let found = row.map(|row| OwnerRecord::from_row(&row)).transpose()?;
        if self.stays(found.as_ref()) {
            return Ok(Attempt::Done(self.known(found)));
        }
        let term = u64::from_be_bytes(self.context.random().bytes());
        let next = self.candidate.clone().map(|address| OwnerRecord { term, address });
        match &next {
            Some(next) => txn.put(key, next.to_row()),
            None => txn.delete(key),
        }
        let ended = repeat_if_unknown(finish(txn, self.at.branch.as_str()).await)?;
        Ok(ended.map(|()| next.map(|record| Owner { record, is_this_process: true })))
    }

    /// Returns whether the row remains as it is.
    fn stays(&self, found: Option<&OwnerRecord>) -> bool {
        match (found, &self.candidate) {
            (Some(found), _) if Some(found.term) == self.ending => false,
            (_, None) => true,
            (None, Some(_)) => false,
            // It may be that of an earlier process with the same address.
            (Some(found), Some(own)) if found.address == *own => self.ownership.is_own(found.term),
            (Some(found), Some(_)) => !self.context.owners.is_unreachable(&found.address),
        }
    }

    fn known(&self, found: Option<OwnerRecord>) -> Option<Owner> {
        found.map(|record| Owner { is_this_process: self.ownership.is_own(record.term), record })
    }
}
