//! Objects that are retained even if no range of the repository refers to them.

use std::collections::{BTreeMap, HashSet};
use std::mem::take;

use braid_boxed::boxed;
use braid_files::{FileStore, Part};
use braid_types::Result;
use prost::Message;

use crate::address::Address;
use crate::ledger::Ledger;

/// Pinned objects. Stored as hashes: a collision only retains an extra object.
#[derive(Debug, Clone, Default)]
pub struct Pins {
    shards: BTreeMap<u32, ShardPins>,
    in_memory: usize,
}

#[derive(Debug, Clone, Default)]
struct ShardPins {
    digests: HashSet<u64>,
    spilled: Vec<Part>,
    fingerprint: u64,
}

#[derive(Message)]
struct Digests {
    #[prost(fixed64, repeated, tag = "1")]
    digests: Vec<u64>,
}

impl Pins {
    /// Pins an object.
    pub fn insert(&mut self, address: Address) {
        let shard = self.shards.entry(address.shard()).or_default();
        if shard.digests.insert(address.digest()) {
            // A pin may be inserted again after a spill, and must not cancel itself.
            shard.fingerprint = shard.fingerprint.wrapping_add(address.digest());
            self.in_memory += 1;
        }
    }

    /// Returns whether an object is pinned. Pins that were spilled are not found.
    pub fn has_in_memory(&self, address: Address) -> bool {
        self.shards.get(&address.shard()).is_some_and(|shard| shard.digests.contains(&address.digest()))
    }

    /// Adds other pins.
    pub fn extend(&mut self, other: &Self) {
        for (number, other) in &other.shards {
            let shard = self.shards.entry(*number).or_default();
            shard.digests.extend(&other.digests);
            shard.spilled.extend_from_slice(&other.spilled);
            shard.fingerprint = shard.fingerprint.wrapping_add(other.fingerprint);
        }
        self.in_memory += other.in_memory;
    }

    /// Moves the pins to a new file of the ledger, if many are in memory.
    #[boxed]
    pub async fn spill_if_full(&mut self, ledger: &Ledger) -> Result<()> {
        if self.in_memory < 2 * ledger.files.buffer_rows {
            return Ok(());
        }
        let mut file = ledger.new_file();
        for shard in self.shards.values_mut().filter(|shard| !shard.digests.is_empty()) {
            let digests = take(&mut shard.digests).into_iter().collect();
            shard.spilled.push(file.add(&Digests { digests }));
        }
        self.in_memory = 0;
        file.finish(&*ledger.files.store).await
    }

    /// Returns the digests of the pinned objects of a shard.
    pub(crate) async fn of_shard(&self, shard: u32, store: &dyn FileStore) -> Result<HashSet<u64>> {
        let Some(shard) = self.shards.get(&shard) else { return Ok(HashSet::new()) };
        let mut digests = shard.digests.clone();
        for part in &shard.spilled {
            digests.extend(part.message::<Digests>(store).await?.digests);
        }
        Ok(digests)
    }

    /// Returns a number that changes whenever the pins of a shard change.
    pub(crate) fn fingerprint(&self, shard: u32) -> u64 {
        self.shards.get(&shard).map_or(0, |shard| shard.fingerprint)
    }
}
