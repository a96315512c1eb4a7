//! Point reads that share a request: those of one moment, at one timestamp, in one region. A key that all of them need is read
//! once.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::{BoxFuture, WeakShared};
use parking_lot::Mutex;

use super::get::{self, Answer};
use crate::Timestamp;
use crate::core::Core;
use crate::failure::Failure;
use crate::retry::RetryBudget;
use crate::send_by_region::Batch;
use crate::store::Extras;

/// A larger read goes alone.
const READER_KEYS: usize = 16;

type Request = BoxFuture<'static, Result<Arc<Answer>, Failure>>;

/// The requests that still take readers, by timestamp and region.
#[derive(Debug, Default)]
pub(crate) struct Gathering(Mutex<HashMap<(Timestamp, u64), Group>>);

#[derive(Debug)]
struct Group {
    /// Empty once the request has taken them.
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
    let request = {
        let (place, mut groups) = ((at, batch.region.id), core.gathering.0.lock());
        groups.retain(|_, group| group.request.upgrade().is_some() && !group.keys.lock().is_empty());
        groups.get(&place).and_then(|group| group.join(&own, core.settings.get_batch)).unwrap_or_else(|| {
            let keys = Arc::new(Mutex::new(own.clone()));
            let request =
                send(Arc::clone(core), at, batch, Arc::clone(&keys), (budget, extras)).boxed().shared();
            groups.insert(place, Group { keys, request: request.downgrade().expect("it has not run") });
            request
        })
    };
    // The readers that got their timestamp together are ready to run. The first to go on sends the request.
    tokio::task::yield_now().await;
    Ok(part_of(&*request.await?, &own))
}

impl Group {
    /// Adds keys to the request, unless it is sent or full.
    fn join(&self, more: &[Bytes], limit: usize) -> Option<futures::future::Shared<Request>> {
        let (request, mut keys) = (self.request.upgrade()?, self.keys.lock());
        (!keys.is_empty() && keys.len() + more.len() <= limit).then(|| {
            keys.extend_from_slice(more);
            request
        })
    }
}

async fn send(
    core: Arc<Core>,
    at: Timestamp,
    batch: Batch<Bytes>,
    keys: Arc<Mutex<Vec<Bytes>>>,
    (budget, extras): (RetryBudget, Extras),
) -> Result<Arc<Answer>, Failure> {
    let mut items = std::mem::take(&mut *keys.lock());
    items.sort_unstable();
    items.dedup();
    match get::get_batch(&core, at, Batch { items: items.clone(), ..batch }, budget, extras).await {
        // Each reader asks again by itself.
        Err(Failure::Transient(error)) if error.oversized => {
            Ok(Arc::new(Answer { unread: items, ..Answer::default() }))
        }
        answer => answer.map(Arc::new),
    }
}

fn part_of(all: &Answer, keys: &[Bytes]) -> Answer {
    Answer {
        values: keys.iter().filter_map(|key| Some((key.clone(), all.values.get(key)?.clone()))).collect(),
        unread: keys.iter().filter(|key| all.unread.contains(key)).cloned().collect(),
        locks: all.locks.iter().filter(|lock| keys.contains(&lock.key)).cloned().collect(),
    }
}
