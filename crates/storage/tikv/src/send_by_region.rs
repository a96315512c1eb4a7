//! Batching of items by region, with retries of failed batches.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::StreamExt;

use crate::failure::{Failure, TransientError};
use crate::proto::kvrpcpb::Mutation;
use crate::region::{Directory, Region};
use crate::retry::{Pause, RetryBudget};
use crate::{Error, Settings};

/// An item with a key.
pub(crate) trait Keyed: Clone {
    fn key(&self) -> &Bytes;

    /// Returns the size in a request, in bytes.
    fn size(&self) -> usize {
        self.key().len()
    }
}

impl Keyed for Bytes {
    fn key(&self) -> &Bytes {
        self
    }
}

impl Keyed for Mutation {
    fn key(&self) -> &Bytes {
        &self.key
    }

    fn size(&self) -> usize {
        self.key.len() + self.value.len()
    }
}

/// Items of one region.
#[derive(Clone, Debug)]
pub(crate) struct Batch<T> {
    pub(crate) region: Arc<Region>,
    pub(crate) items: Vec<T>,
}

/// Limits of one request, and of concurrent requests.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchLimits {
    pub(crate) items: usize,
    /// Maximum bytes per request. Exceeded only by a single large item.
    pub(crate) bytes: usize,
    /// Overhead per item, in bytes.
    pub(crate) item_bytes: usize,
    pub(crate) concurrency: usize,
}

impl BatchLimits {
    /// Returns the limits for requests with small items.
    pub(crate) fn of_items(items: usize, concurrency: usize) -> Self {
        Self { items, bytes: usize::MAX, item_bytes: 0, concurrency }
    }

    /// Returns the limits for a transaction's writes: each lock repeats the primary key.
    pub(crate) fn of_writes(settings: &Settings, primary: &Bytes) -> Self {
        let (bytes, concurrency) = (settings.write_batch_bytes, settings.concurrency);
        Self { items: usize::MAX, bytes, item_bytes: primary.len(), concurrency }
    }
}

/// Sends every item with `send` and returns the responses in any order. Batches of one round are sent concurrently. A batch
/// that fails is split along the current regions and sent again, in smaller parts if its response was too large. Stops
/// early, with some items unsent, once a response is `enough`.
///
/// # Errors
/// The first permanent failure, or [`Error::Deadline`]. Some items may have been processed.
pub(crate) async fn send_by_region<T, R, S>(
    directory: &Arc<Directory>,
    mut items: Vec<T>,
    mut batch_limits: BatchLimits,
    budget: &mut RetryBudget,
    enough: impl Fn(&R) -> bool,
    send: impl Fn(Batch<T>) -> S,
) -> Result<Vec<R>, Error>
where
    T: Keyed,
    S: Future<Output = Result<R, Failure>>,
{
    let mut answers = Vec::new();
    while !items.is_empty() {
        let batches = cut(by_region(directory, items, budget).await?, batch_limits);
        let sent = batches.into_iter().map(|batch| {
            let again = batch.items.clone();
            let sent = send(batch);
            async move { (again, sent.await) }
        });
        let mut sent = futures::stream::iter(sent).buffer_unordered(batch_limits.concurrency);
        let mut worst: Option<TransientError> = None;
        items = Vec::new();
        while let Some((again, answer)) = sent.next().await {
            match answer {
                Ok(answer) => answers.push(answer),
                Err(Failure::Permanent(error)) => return Err(error),
                Err(Failure::Transient(error)) => {
                    if error.oversized {
                        batch_limits.items =
                            fewer(again.len()).ok_or_else(|| budget.too_much(error.cause.clone()))?;
                    }
                    items.extend(again);
                    worst = Some(worst.map_or(error.clone(), |worst| longer(worst, error)));
                }
            }
        }
        if answers.iter().any(&enough) {
            break;
        }
        if let Some(error) = worst {
            budget.pause(error.pause, &error.cause).await?;
        }
    }
    Ok(answers)
}

/// Returns the batch size to use after the response for `count` items was too large; `None` for a single
/// item.
fn fewer(count: usize) -> Option<usize> {
    (count > 1).then_some(count / 2)
}

/// Returns the error that needs the longer delay.
fn longer(a: TransientError, b: TransientError) -> TransientError {
    let rank = |error: &TransientError| match error.pause {
        Pause::None => None,
        Pause::Growing => Some(std::time::Duration::ZERO),
        Pause::Overload => Some(std::time::Duration::from_nanos(1)),
        Pause::AtLeast(least) => Some(least),
    };
    if rank(&b) > rank(&a) { b } else { a }
}

/// Groups items by region, in the order of each region's first item.
async fn by_region<T: Keyed>(
    directory: &Arc<Directory>,
    items: Vec<T>,
    budget: &mut RetryBudget,
) -> Result<Vec<Batch<T>>, Error> {
    let mut groups: Vec<Batch<T>> = Vec::new();
    let mut places = HashMap::new();
    let mut place = None;
    for item in items {
        let same = place.filter(|&place: &usize| groups[place].region.contains(item.key()));
        let found = match same {
            Some(place) => place,
            None => {
                let region = directory.region(item.key(), budget).await?;
                *places.entry((region.id, region.epoch)).or_insert_with(|| {
                    groups.push(Batch { region, items: Vec::new() });
                    groups.len() - 1
                })
            }
        };
        groups[found].items.push(item);
        place = Some(found);
    }
    Ok(groups)
}

/// Splits groups into batches within the limits.
fn cut<T: Keyed>(groups: Vec<Batch<T>>, batch_limits: BatchLimits) -> Vec<Batch<T>> {
    let mut batches = Vec::new();
    for Batch { region, items } in groups {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        for item in items {
            let size = item.size() + batch_limits.item_bytes;
            let full = batch.len() >= batch_limits.items || bytes + size > batch_limits.bytes;
            if full && !batch.is_empty() {
                batches.push(Batch { region: Arc::clone(&region), items: std::mem::take(&mut batch) });
                bytes = 0;
            }
            bytes += size;
            batch.push(item);
        }
        batches.push(Batch { region, items: batch });
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::metapb;
    use crate::proto::metapb::Peer;

    fn batches(sizes: &[usize], items: usize, bytes: usize) -> Vec<Vec<usize>> {
        let described =
            metapb::Region { id: 1, peers: vec![Peer { id: 1, ..Peer::default() }], ..Default::default() };
        let region = Arc::new(Region::read(described, None).unwrap());
        let keys = sizes.iter().map(|&size| Bytes::from(vec![0; size])).collect();
        let cut = cut(
            vec![Batch { region, items: keys }],
            BatchLimits { items, bytes, item_bytes: 0, concurrency: 1 },
        );
        cut.into_iter().map(|batch| batch.items.iter().map(Bytes::len).collect()).collect()
    }

    #[test]
    fn batches_hold_what_fits() {
        assert_eq!(batches(&[1, 1, 1, 1, 1], 2, 100), [vec![1, 1], vec![1, 1], vec![1]]);
        assert_eq!(batches(&[5, 5, 1, 9, 2], 9, 10), [vec![5, 5], vec![1, 9], vec![2]]);
        assert_eq!(batches(&[20, 1, 20], 9, 10), [vec![20], vec![1], vec![20]], "a large item goes alone");
        assert_eq!(batches(&[0], 1, 1), [vec![0]]);
    }
}
