//! Deferred seals: a small commit is planned as if its open layer were sealed, and the publish seals it.
//!
//! That saves a transaction. Every write to a layer takes a number from its fence, so the layer is as it was planned if the
//! branch's record and the fence's count are. The publish writes every stripe, which stops the writers that are under way.

use std::sync::Arc;

use braid_kv::{HeldFence, Prefetch, Snapshot, Transaction};
use braid_types::Result;

use crate::context::Context;
use crate::operation::layers::seal::seal_open_layer;
use crate::record::{BranchRecord, staged};
use crate::transaction::branch_state::is_empty;
use crate::view::FIRST_PAGE;

/// Maximum number of writes in the layer. One more write wastes the fold.
const WRITES: u64 = 1_000;

/// A seal that a publish makes.
#[derive(Debug, Clone)]
pub(crate) struct DeferredSeal {
    /// The record as it is stored.
    pub(crate) before: BranchRecord,
    /// The record after the seal. An empty layer stays open.
    pub(crate) after: BranchRecord,
    writes: u64,
}

impl DeferredSeal {
    /// Plans the seal of a branch whose open layer is small. Returns it with the snapshot to fold on.
    pub(crate) async fn plan(
        context: &Context,
        snapshot: &Arc<dyn Snapshot>,
        before: BranchRecord,
    ) -> Result<Option<(Self, Arc<dyn Snapshot>)>> {
        let start = Prefetch::default().scans([staged::start(&before.open, FIRST_PAGE)]);
        let snapshot = start.snapshot(Arc::clone(snapshot)).await?;
        let lanes = before.open.fence().numbers_by_lane(&*snapshot).await?;
        let writes = lanes.iter().map(|(_, given)| given).sum();
        if writes > WRITES {
            return Ok(None);
        }
        let after = match is_empty(&snapshot, &before.open).await? {
            true => before.clone(),
            false => seal_open_layer(context, before.clone(), lanes.len()),
        };
        Ok(Some((Self { before, after, writes }, snapshot)))
    }

    /// Seals the layer, whose fence is `held`. Returns `false` if it was written to since planning.
    pub(crate) fn apply(&self, held: HeldFence, txn: &mut dyn Transaction) -> bool {
        if held.numbers_given() != self.writes {
            return false;
        }
        match self.after.open == self.before.open {
            true => held.keep_open(txn),
            false => held.seal(txn),
        }
        true
    }
}
