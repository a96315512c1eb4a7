//! Recovery of async commits. They are committed once every key is locked, so recovering one checks every key.

use bytes::Bytes;

use crate::proto::kvrpcpb::{CheckSecondaryLocksRequest, CheckSecondaryLocksResponse};
use crate::retry::RetryBudget;
use crate::send_by_region::{Batch, BatchLimits, send_by_region};
use crate::store::{Extras, Sender};
use crate::{Error, Timestamp};

/// The state of an abandoned async commit, according to all its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AsyncCommitState {
    /// It was committed at this timestamp, or never will be.
    Ended(Option<Timestamp>),
    /// A store fell back to an ordinary commit: the primary alone decides.
    Ordinary,
}

/// Checks keys of a transaction. Its other keys are locked, to commit no earlier than `min_commit`. A key that was never
/// locked can no longer be locked afterwards.
pub(super) async fn recover(
    sender: &Sender,
    (start, min_commit): (Timestamp, u64),
    keys: Vec<Bytes>,
    batch_limits: BatchLimits,
    budget: &mut RetryBudget,
) -> Result<AsyncCommitState, Error> {
    let part = budget.part();
    let asked = |batch: Batch<_>| {
        let part = part.part();
        async move {
            let request = CheckSecondaryLocksRequest {
                keys: batch.items.clone(),
                start_version: start.into(),
                ..CheckSecondaryLocksRequest::default()
            };
            let reply = sender.send(&batch.region, request, &part, Extras::default()).await?;
            if let Some(error) = &reply.error {
                return Err(Error::refused("KvCheckSecondaryLocks", error).into());
            }
            Ok((batch.items.len(), reply))
        }
    };
    // A key that is committed or missing decides alone.
    let decides = |(keys, reply): &(usize, CheckSecondaryLocksResponse)| reply.locks.len() < *keys;
    let replies = send_by_region(sender.directory(), keys, batch_limits, budget, decides, asked).await?;
    Ok(conclude(min_commit, &replies))
}

/// Derives the state from the responses, each paired with the number of keys requested.
fn conclude(min_commit: u64, replies: &[(usize, CheckSecondaryLocksResponse)]) -> AsyncCommitState {
    let committed = replies.iter().map(|(_, reply)| reply.commit_ts).find(|&commit| commit != 0);
    if let Some(commit) = committed {
        return AsyncCommitState::Ended(Some(commit.into()));
    }
    if replies.iter().any(|(keys, reply)| reply.locks.len() < *keys) {
        return AsyncCommitState::Ended(None);
    }
    let mut locks = replies.iter().flat_map(|(_, reply)| &reply.locks);
    if locks.clone().any(|lock| !lock.use_async_commit) {
        return AsyncCommitState::Ordinary;
    }
    let commit = locks.by_ref().map(|lock| lock.min_commit_ts).max().unwrap_or(0);
    AsyncCommitState::Ended(Some(commit.max(min_commit).into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::kvrpcpb::LockInfo;

    fn lock(min_commit_ts: u64, use_async_commit: bool) -> LockInfo {
        LockInfo { min_commit_ts, use_async_commit, ..Default::default() }
    }

    fn reply(keys: usize, locks: Vec<LockInfo>, commit_ts: u64) -> (usize, CheckSecondaryLocksResponse) {
        (keys, CheckSecondaryLocksResponse { locks, commit_ts, ..Default::default() })
    }

    #[test]
    fn all_keys_locked_is_committed_at_the_latest_of_their_timestamps() {
        let replies = [reply(1, vec![lock(9, true)], 0), reply(1, vec![lock(7, true)], 0)];
        assert_eq!(conclude(8, &replies), AsyncCommitState::Ended(Some(Timestamp::from(9))));
        assert_eq!(conclude(8, &[]), AsyncCommitState::Ended(Some(Timestamp::from(8))));
    }

    #[test]
    fn one_key_decides_if_it_is_committed_or_missing() {
        let replies = [reply(2, vec![lock(9, true), lock(9, true)], 0), reply(1, Vec::new(), 6)];
        assert_eq!(conclude(8, &replies), AsyncCommitState::Ended(Some(Timestamp::from(6))));
        let replies = [reply(2, vec![lock(9, true)], 0)];
        assert_eq!(conclude(8, &replies), AsyncCommitState::Ended(None));
    }

    #[test]
    fn an_ordinary_lock_leaves_it_to_the_primary() {
        let replies = [reply(2, vec![lock(9, true), lock(0, false)], 0)];
        assert_eq!(conclude(8, &replies), AsyncCommitState::Ordinary);
    }
}
