//! Point reads that share a request: those of one moment, at one timestamp, in one region at one epoch. A key that all of them
//! need is read once.

use std::sync::Arc;

use bytes::Bytes;
use dashmap::{DashMap, Entry};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared, WeakShared};
use parking_lot::Mutex;

use super::get::{self, Answer, value_of};
use crate::Timestamp;
use crate::core::Core;
use crate::failure::Failure;
use crate::region::{Epoch, Region};
use crate::retry::RetryBudget;
use crate::send_by_region::Batch;
use crate::store::Extras;

/// A larger read goes alone.
const READER_KEYS: usize = 16;

type Request = BoxFuture<'static, Result<Arc<Answer>, Failure>>;

/// The requests that still take readers.
#[derive(Debug, Default)]
pub(crate) struct Gathering(DashMap<GroupKey, Group>);

/// What the readers of one request have in common.
#[derive(Debug, PartialEq, Eq, Hash)]
struct GroupKey {
    at: Timestamp,
    region: u64,
    /// A region keeps its id when it splits. If a request has the new epoch and a key that the region has lost, a store answers
    /// with an error that is not retried.
    epoch: Epoch,
}

impl GroupKey {
    fn new(at: Timestamp, region: &Region) -> Self {
        Self { at, region: region.id, epoch: region.epoch }
    }
}

#[derive(Debug)]
struct Group {
    keys: Arc<Mutex<Vec<Bytes>>>,
    request: WeakShared<Request>,
}

/// Like [`get::get_batch`], together with others.
pub(super) async fn get_batch(
    core: &Arc<Core>,
    at: Timestamp,
    batch: Batch<Bytes>,
    budget: RetryBudget,
    extras: Extras,
) -> Result<Answer, Failure> {
    if batch.items.len() > READER_KEYS {
        return get::get_batch(core, at, batch, budget, extras).await;
    }
    let own = batch.items.clone();
    let request = join_or_open(core, at, batch, budget, extras);
    // The readers that got their timestamp together are ready to run. The first to go on sends the request.
    tokio::task::yield_now().await;
    Ok(part_of(&*request.await?, &own))
}

/// Returns the request that will read the keys of `batch`.
fn join_or_open(
    core: &Arc<Core>,
    at: Timestamp,
    batch: Batch<Bytes>,
    budget: RetryBudget,
    extras: Extras,
) -> Shared<Request> {
    let entry = core.gathering.0.entry(GroupKey::new(at, &batch.region));
    if let Entry::Occupied(group) = &entry
        && let Some(request) = group.get().join(&batch.items, core.settings.get_batch)
    {
        return request;
    }
    let keys = Arc::new(Mutex::new(batch.items));
    let open = OpenGroup { core: Arc::clone(core), at, region: batch.region, keys: Arc::clone(&keys) };
    let request = send(open, budget, extras).boxed().shared();
    entry.insert(Group { keys, request: request.downgrade().expect("it has not run") });
    request
}

impl Group {
    /// Adds keys to the request, unless it is full or all its readers have left.
    fn join(&self, more: &[Bytes], limit: usize) -> Option<Shared<Request>> {
        let mut keys = self.keys.lock();
        if keys.len() + more.len() > limit {
            return None;
        }
        // The request must not be dropped here: its `OpenGroup` would lock the map, which the caller holds.
        let request = self.request.upgrade()?;
        keys.extend_from_slice(more);
        Some(request)
    }
}

/// A group that takes readers until this is dropped.
struct OpenGroup {
    core: Arc<Core>,
    at: Timestamp,
    region: Arc<Region>,
    keys: Arc<Mutex<Vec<Bytes>>>,
}

impl OpenGroup {
    /// Returns the keys of all readers.
    fn close(self) -> Vec<Bytes> {
        let keys = Arc::clone(&self.keys);
        drop(self);
        std::mem::take(&mut *keys.lock())
    }
}

impl Drop for OpenGroup {
    fn drop(&mut self) {
        let key = GroupKey::new(self.at, &self.region);
        self.core.gathering.0.remove_if(&key, |_, group| Arc::ptr_eq(&group.keys, &self.keys));
    }
}

async fn send(group: OpenGroup, budget: RetryBudget, extras: Extras) -> Result<Arc<Answer>, Failure> {
    let core = Arc::clone(&group.core);
    let at = group.at;
    let region = Arc::clone(&group.region);
    let mut items = group.close();
    items.sort_unstable();
    items.dedup();
    match get::get_batch(&core, at, Batch { items: items.clone(), region }, budget, extras).await {
        // Each reader asks again by itself.
        Err(Failure::Transient(error)) if error.oversized => {
            Ok(Arc::new(Answer { unread: items, ..Answer::default() }))
        }
        answer => answer.map(Arc::new),
    }
}

fn part_of(all: &Answer, keys: &[Bytes]) -> Answer {
    Answer {
        values: keys.iter().filter_map(|key| Some((key.clone(), value_of(&all.values, key)?))).collect(),
        unread: keys.iter().filter(|key| all.unread.contains(key)).cloned().collect(),
        locks: all.locks.iter().filter(|lock| keys.contains(&lock.key)).cloned().collect(),
    }
}
