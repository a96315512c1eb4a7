//! The tombstones that a worker was sent since it started. None is ever taken away.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_types::erasure::{DataId, Tombstone};
use parking_lot::RwLock;

use super::tombstone_pages::TombstonePage;

#[derive(Debug, Default)]
pub(super) struct Tombstones {
    ids: RwLock<HashMap<DataId, Arc<Tombstone>>>,
    /// The digests of pages, all of whose ids are in `ids`.
    pages: RwLock<HashSet<[u8; 16]>>,
    turn: AtomicUsize,
}

impl Tombstones {
    pub(super) fn get(&self, id: DataId) -> Option<Tombstone> {
        self.ids.read().get(&id).map(|tombstone| **tombstone)
    }

    pub(super) fn count(&self) -> usize {
        self.ids.read().len()
    }

    pub(super) fn add(&self, page: &TombstonePage) {
        for (tombstone, ids) in &page.0 {
            let tombstone = Arc::new(*tombstone);
            let mut known = self.ids.write();
            for id in ids {
                known.entry(*id).or_insert_with(|| Arc::clone(&tombstone));
            }
        }
        let digest = page.digest();
        self.pages.write().insert(digest);
    }

    /// Returns the index of a page that was not added. They take turns, so nodes that ask at once send different ones.
    pub(super) fn missing(&self, digests: &[[u8; 16]]) -> Option<usize> {
        let first = self.turn.fetch_add(1, Ordering::Relaxed).checked_rem(digests.len())?;
        let pages = self.pages.read();
        (first..digests.len()).chain(0..first).find(|index| !pages.contains(&digests[*index]))
    }
}

#[cfg(test)]
mod tests {
    use braid_types::erasure::ErasedData;
    use braid_types::{ErasureId, Time};

    use super::*;
    use crate::TombstonePages;

    #[test]
    fn only_new_pages_are_sent_and_an_older_set_takes_nothing_away() {
        let erasure = |number: u8, count: u128| {
            let tombstone = Tombstone {
                time: Time::from_seconds(number.into()),
                erasure: ErasureId::from_bytes([number; 16]),
            };
            let ids = (0..count).map(|id| DataId((id * 10 + u128::from(number)).to_be_bytes()));
            (tombstone, ids.collect::<Vec<_>>())
        };
        let erasures = [erasure(1, 20_000), erasure(2, 5000), erasure(3, 1)];
        let known = Tombstones::default();
        let pages_sent = |count: usize| {
            let set = TombstonePages::of(&ErasedData::new(erasures[..count].to_vec()));
            let mut sent = 0;
            while let Some(index) = known.missing(&set.digests) {
                known.add(&set.pages[index]);
                sent += 1;
            }
            sent
        };
        assert_eq!([1, 1, 3, 2, 0].map(pages_sent), [3, 0, 2, 1, 0]);
        for (tombstone, ids) in erasures {
            assert!(ids.into_iter().all(|id| known.get(id) == Some(tombstone)));
        }
    }
}
