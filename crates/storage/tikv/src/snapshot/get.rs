//! Point reads.

use bytes::Bytes;

use super::{LockWaiter, Snapshot, gathering};
use crate::core::Core;
use crate::failure::Failure;
use crate::locks::EncounteredLock;
use crate::proto::kvrpcpb::{BatchGetRequest, BatchGetResponse, GetRequest, KeyError};
use crate::retry::RetryBudget;
use crate::send_by_region::{Batch, BatchLimits, send_by_region};
use crate::store::Extras;
use crate::{Error, Timestamp};

/// Returns the value of a key.
pub(super) async fn get(core: &Core, at: Timestamp, key: Bytes) -> Result<Option<Bytes>, Error> {
    let mut budget = core.read_budget("get");
    let mut obstacle = LockWaiter::of_reader(at);
    loop {
        let region = core.sender.directory().region(&key, &mut budget).await?;
        let request = GetRequest { key: key.clone(), version: at.into(), ..GetRequest::default() };
        let reply = match core.sender.send(&region, request, &budget, obstacle.extras(core)).await {
            Ok(reply) => reply,
            Err(failure) => {
                budget.after(failure).await?;
                continue;
            }
        };
        match reply.error {
            None => return Ok((!reply.not_found).then_some(reply.value)),
            Some(error) => {
                let locks = locks_of("KvGet", error)?;
                obstacle.clear(core, locks, &mut budget).await?;
            }
        }
    }
}

/// Returns the keys that exist with their values, in key order.
pub(super) async fn batch_get(
    snapshot: &Snapshot,
    mut keys: Vec<Bytes>,
) -> Result<Vec<(Bytes, Bytes)>, Error> {
    let (core, at, mut is_shared) = (&snapshot.core, snapshot.timestamp, snapshot.is_shared);
    let mut budget = core.read_budget("batch_get");
    let mut obstacle = LockWaiter::of_reader(at);
    let mut values = Vec::with_capacity(keys.len());
    let batch_limits = BatchLimits::of_items(core.settings.get_batch, core.settings.concurrency);
    keys.sort_unstable();
    keys.dedup();
    while !keys.is_empty() {
        let part = budget.part();
        let send = |batch| {
            let (budget, extras) = (part.part(), obstacle.extras(core));
            async move {
                match is_shared {
                    true => gathering::get_batch(core, at, batch, budget, extras).await,
                    false => get_batch(core, at, batch, budget, extras).await,
                }
            }
        };
        let answers =
            send_by_region(core.sender.directory(), keys, batch_limits, &mut budget, |_| false, send).await?;
        // Each reader deals with its own locks.
        (keys, is_shared) = (Vec::new(), false);
        let mut locks = Vec::new();
        for answer in answers {
            values.extend(answer.values);
            keys.extend(answer.unread);
            locks.extend(answer.locks);
        }
        if !locks.is_empty() {
            obstacle.clear(core, locks, &mut budget).await?;
        }
    }
    values.sort_unstable();
    Ok(values)
}

/// Looks a key up among pairs that are in key order.
pub(super) fn value_of(pairs: &[(Bytes, Bytes)], key: &Bytes) -> Option<Bytes> {
    pairs.binary_search_by(|(other, _)| other.cmp(key)).ok().map(|index| pairs[index].1.clone())
}

/// The result of one request.
#[derive(Debug, Default)]
pub(super) struct Answer {
    /// In key order, if a store returned them.
    pub(super) values: Vec<(Bytes, Bytes)>,
    /// Keys to request again once `locks` are resolved.
    pub(super) unread: Vec<Bytes>,
    pub(super) locks: Vec<EncounteredLock>,
}

pub(super) async fn get_batch(
    core: &Core,
    at: Timestamp,
    batch: Batch<Bytes>,
    budget: RetryBudget,
    extras: Extras,
) -> Result<Answer, Failure> {
    let request =
        BatchGetRequest { keys: batch.items.clone(), version: at.into(), ..BatchGetRequest::default() };
    let reply = core.sender.send(&batch.region, request, &budget, extras).await?;
    Ok(read(reply, &batch.items)?)
}

/// Splits a response into values and locks.
///
/// Before it reads, a store checks the in-memory locks of one-phase and async commits that are not yet
/// replicated. It stops at the first one. The response then has one error for the whole request and no
/// information about the other keys.
fn read(reply: BatchGetResponse, asked: &[Bytes]) -> Result<Answer, Error> {
    const CALL: &str = "KvBatchGet";
    if let Some(error) = reply.error {
        let locks = locks_of(CALL, error)?;
        return Ok(Answer { values: Vec::new(), unread: asked.to_vec(), locks });
    }
    let mut answer = Answer { values: Vec::with_capacity(reply.pairs.len()), ..Answer::default() };
    for pair in reply.pairs {
        match pair.error {
            None => answer.values.push((pair.key, pair.value)),
            Some(error) => {
                let locks = locks_of(CALL, error)?;
                answer.unread.extend(locks.first().map(|lock| lock.key.clone()));
                answer.locks.extend(locks);
            }
        }
    }
    answer.values.sort_unstable();
    Ok(answer)
}

/// Returns the locks in a key error. Reads get no other key errors.
pub(super) fn locks_of(call: &'static str, error: KeyError) -> Result<Vec<EncounteredLock>, Error> {
    match error.locked {
        Some(lock) => EncounteredLock::all([lock]),
        None => Err(Error::refused(call, &error)),
    }
}
