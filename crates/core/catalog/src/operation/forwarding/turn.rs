//! Turns, which keep an update that cannot be forwarded from losing every race against the owner's batches.

use std::time::Duration;

use braid_types::Result;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::message::Work;
use super::{Forwarded, build_other_owner_error};
use crate::context::Context;
use crate::context::owners::BranchOwnership;
use crate::model::branch_address::BranchAddress;
use crate::operation::forwarding::election::elect_owner;
use crate::operation::forwarding::forward_to_owner;
use crate::record::branch_owner::OwnerRecord;

/// Longest time that an owner waits for a process that has the turn.
const LONGEST: Duration = Duration::from_secs(5);

/// A turn that this process has asked for.
pub(crate) struct Turn {
    at: BranchAddress,
    owner: OwnerRecord,
    id: u64,
    is_given: bool,
}

/// Waits until the owner of a branch pauses for this process, or fails to.
pub(crate) async fn take_turn(context: &Context, at: &BranchAddress, owner: OwnerRecord) -> Turn {
    let id = u64::from_be_bytes(context.random().bytes());
    let forwarded = forward_to_owner::<()>(context, at, &owner, None, Work::BeginTurn(id)).await;
    if matches!(forwarded, Forwarded::Lost)
        && let Err(error) = elect_owner(context, at, Some(owner.term)).await
    {
        tracing::debug!(branch = %at.branch, %error, "cannot replace the owner of a busy branch");
    }
    Turn { at: at.clone(), owner, id, is_given: matches!(forwarded, Forwarded::Answered(Ok(()))) }
}

/// Lets the owner go on. If it does not hear of that, the turn expires.
pub(crate) async fn end_turn(context: &Context, turn: Turn) {
    if turn.is_given {
        forward_to_owner::<()>(context, &turn.at, &turn.owner, None, Work::EndTurn(turn.id)).await;
    }
}

impl BranchOwnership {
    /// Waits for a slot in the branch's queue, and keeps it until the turn ends.
    pub(crate) async fn give_turn<S: Send + 'static>(
        &self,
        term: u64,
        id: u64,
        slot: impl Future<Output = Result<S>>,
    ) -> Result<()> {
        let mut owner = self.owner.subscribe();
        // This queue may by then wait for a turn from the very process that is asking.
        let replaced = owner.wait_for(|owner| owner.as_ref().is_none_or(|owner| owner.record.term != term));
        let slot = tokio::select! {
            biased;
            _ = replaced => return Err(build_other_owner_error()),
            slot = slot => slot?,
        };
        let (end, ended) = oneshot::channel();
        *self.turn.lock() = Some((id, end));
        tokio::spawn(async move {
            let _ = timeout(LONGEST, ended).await;
            drop((slot, owner));
        });
        Ok(())
    }

    pub(crate) fn end_turn(&self, id: u64) {
        self.turn.lock().take_if(|(given, _)| *given == id);
    }
}
