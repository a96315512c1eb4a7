//! Taking all lanes of a branch's fence.
//!
//! The number of lanes is in the branch's record, and [can grow](crate::transaction::branch_lanes) at any time. A transaction that
//! took the lanes without the record would miss the writers in new ones.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Fence, HeldFence, Mode, Prefetch, Transaction};
use braid_types::{BranchName, RepositoryName, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::record::{self, BranchRecord, OpenLayer, RepositoryRecord};
use crate::transaction::branch_state::lock_branch;
use crate::transaction::load::load_branch;
use crate::transaction::write::{RequestTransaction, WriteRequest};

/// The fence of a branch whose record a transaction has taken.
#[must_use = "the lanes are not taken yet"]
pub struct WholeFence<'a> {
    txn: &'a mut dyn Transaction,
    fence: Fence,
}

/// Takes a branch's fence together with its record, which has this key. `txn` must have read `open` from that record.
pub fn take_whole_fence(txn: &mut dyn Transaction, key: Bytes, open: OpenLayer) -> WholeFence<'_> {
    txn.lock(key);
    WholeFence { txn, fence: open.fence() }
}

impl WholeFence<'_> {
    /// Waits for the locks of the lanes. The transaction must hold the lock of the record.
    pub async fn lock(self, wait: Duration) -> Result<HeldFence> {
        Ok(self.fence.exclusive(self.txn, wait).await?)
    }

    /// Reads the lanes without locks. The transaction conflicts with a writer that commits first.
    pub(crate) async fn read(self) -> Result<HeldFence> {
        Ok(self.fence.exclusive_optimistic(&*self.txn).await?)
    }

    /// Makes the transaction conflict with every concurrent writer, without a round trip.
    pub(crate) fn mark(self) {
        for lane in 0..self.fence.lanes() {
            self.txn.lock(self.fence.key(lane));
        }
    }
}

/// Reads a branch's record, and locks it and then its fence.
pub async fn hold_branch(
    context: &Context,
    txn: &mut dyn Transaction,
    repository: &RepositoryRecord,
    name: &BranchName,
) -> Result<(BranchRecord, HeldFence)> {
    let record = lock_branch(context, txn, repository, name).await?;
    let key = record::branch::key(&repository.id, name);
    let held = take_whole_fence(txn, key, record.open).lock(context.settings.lock_wait).await?;
    Ok((record, held))
}

/// The attempts of a request that takes a branch's record and its whole fence. On a cluster, the first takes no locks: it conflicts
/// where they would have waited. All later ones take them, so that writers cannot starve the request.
pub(crate) struct ExclusiveWrite<'a> {
    context: &'a Context,
    pub(crate) at: BranchAddress,
    needs_locks: AtomicBool,
}

impl<'a> ExclusiveWrite<'a> {
    pub(crate) fn new(context: &'a Context, repository: &RepositoryName, branch: &BranchName) -> Self {
        let at = BranchAddress::new(repository, branch);
        Self { context, needs_locks: AtomicBool::new(!context.is_optimistic(&at)), at }
    }

    /// Makes the first attempt take locks too.
    pub(crate) fn with_locks(self) -> Self {
        Self { needs_locks: AtomicBool::new(true), ..self }
    }

    /// Begins the next attempt. One without locks reads the branch's rows at once.
    #[boxed]
    pub(crate) async fn begin(&self, request: &WriteRequest<'_>) -> Result<RequestTransaction> {
        let (context, BranchAddress { repository, branch }) = (self.context, &self.at);
        if self.needs_locks.swap(true, Ordering::Relaxed) {
            return context
                .begin_request(Mode::Pessimistic, request, repository, |_| Prefetch::default())
                .await;
        }
        let rows = |known: &RepositoryRecord| {
            let fence = context.hints().of(repository, branch).map(|hint| hint.open.fence());
            Prefetch::keys(fence.iter().flat_map(|fence| (0..fence.lanes()).map(move |lane| fence.key(lane))))
                .and_keys([
                    record::branch::key(&known.id, branch),
                    record::attributes::branch_key(&known.id, branch),
                ])
        };
        context.begin_request(Mode::Optimistic, request, repository, rows).await
    }

    /// Reads the branch's record, and takes it and its fence.
    #[boxed]
    pub(crate) async fn hold(
        &self,
        txn: &mut RequestTransaction,
        repository: &RepositoryRecord,
    ) -> Result<(BranchRecord, HeldFence)> {
        let name = &self.at.branch;
        if txn.is_pessimistic() {
            return hold_branch(self.context, &mut **txn, repository, name).await;
        }
        let record = load_branch(&*txn, repository, name).await?;
        let held = take_whole_fence(&mut **txn, record::branch::key(&repository.id, name), record.open)
            .read()
            .await?;
        Ok((record, held))
    }
}
