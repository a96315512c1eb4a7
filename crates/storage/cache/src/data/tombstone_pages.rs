//! A node's tombstones, divided so that a worker is sent only the pages that it lacks.

use std::collections::BTreeMap;

use braid_types::erasure::{DataId, ErasedData, Tombstone};
use sha2::{Digest, Sha256};

const PAGE_IDS: usize = 8192;

/// Erased data, by the erasure that erased it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TombstonePage(pub Vec<(Tombstone, Vec<DataId>)>);

/// All tombstones, oldest first. So a new erasure leaves all full pages as they are.
#[derive(Debug)]
pub struct TombstonePages {
    /// The pages.
    pub pages: Vec<TombstonePage>,
    /// The digest of each.
    pub digests: Vec<[u8; 16]>,
}

impl TombstonePage {
    pub(super) fn digest(&self) -> [u8; 16] {
        let mut hash = Sha256::new();
        for (tombstone, ids) in &self.0 {
            hash.update(tombstone.erasure.as_bytes());
            hash.update(tombstone.time.seconds.to_be_bytes());
            hash.update((ids.len() as u64).to_be_bytes());
            ids.iter().for_each(|id| hash.update(id.0));
        }
        hash.finalize()[..16].try_into().expect("a hash has 32 bytes")
    }
}

impl TombstonePages {
    /// Divides a set. A large one blocks the thread.
    pub fn of(erased: &ErasedData) -> Self {
        let mut erasures = BTreeMap::<Tombstone, Vec<DataId>>::new();
        for id in erased.ids() {
            erasures.entry(erased.get(id).expect("the id is of this set")).or_default().push(id);
        }
        let mut pages = vec![TombstonePage::default(); erased.ids().len().div_ceil(PAGE_IDS)];
        let mut placed = 0;
        for (tombstone, ids) in erasures {
            let mut rest = &ids[..];
            while !rest.is_empty() {
                let count = rest.len().min(PAGE_IDS - placed % PAGE_IDS);
                pages[placed / PAGE_IDS].0.push((tombstone, rest[..count].to_vec()));
                placed += count;
                rest = &rest[count..];
            }
        }
        Self { digests: pages.iter().map(TombstonePage::digest).collect(), pages }
    }
}
