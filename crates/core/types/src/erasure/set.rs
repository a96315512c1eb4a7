//! All erased data of an installation, in memory.

use super::{DataId, DataRef, Tombstone};
use crate::{IdentityHasher, Result};

/// With this many bits for each id, at most 1 of 64 other entries needs a cryptographic hash.
const HINT_BITS: usize = 64;

/// An immutable set of erased data. It takes up to 36 bytes for each id.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ErasedData {
    /// Sorted. Each has the index of its tombstone.
    ids: Vec<(DataId, u32)>,
    tombstones: Vec<Tombstone>,
    /// One bit for the hint of each id. Its length is a power of two.
    hints: Vec<u64>,
    /// Whether any repository may have erased data, because it can import that, or because an erasure does not say.
    is_unconfined: bool,
}

impl ErasedData {
    /// Collects the data of erasures. Data that was erased twice keeps its first tombstone.
    pub fn new(mut erasures: Vec<(Tombstone, Vec<DataId>)>) -> Self {
        erasures.sort_by_key(|(tombstone, _)| *tombstone);
        let mut set = Self::default();
        for (index, (tombstone, ids)) in (0..).zip(erasures) {
            set.tombstones.push(tombstone);
            set.ids.extend(ids.into_iter().map(|id| (id, index)));
        }
        set.ids.sort_unstable();
        set.ids.dedup_by_key(|(id, _)| *id);
        set.ids.shrink_to_fit();
        set.hints = vec![0; (set.ids.len() * HINT_BITS / u64::BITS as usize).next_power_of_two()];
        for (id, _) in &set.ids {
            let (word, bit) = position(id.hint(), set.hints.len());
            set.hints[word] |= bit;
        }
        set.is_unconfined =
            set.tombstones.iter().any(|tombstone| set.get(DataId::of_confined(tombstone.erasure)).is_none());
        set
    }

    /// Returns whether the repository in a storage namespace may have erased data. If not, its merges need not look for any.
    pub fn concerns(&self, namespace: &str) -> bool {
        self.is_unconfined || !self.is_empty() && self.get(DataId::of_namespace(namespace)).is_some()
    }

    /// Returns a number that changes with the set, or 0 if that does not [concern](Self::concerns) a storage namespace.
    pub fn compute_tag(&self, namespace: &str) -> u64 {
        if !self.concerns(namespace) {
            return 0;
        }
        let counted = IdentityHasher::new().int64(self.ids.len() as i64);
        let hasher =
            self.tombstones.iter().fold(counted, |hasher, each| hasher.bytes(each.erasure.as_bytes()));
        u64::from_be_bytes(*hasher.finish().first_chunk().expect("a hash has 32 bytes")).max(1)
    }

    /// Returns whether nothing is erased.
    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    /// Returns all ids, in order.
    pub fn ids(&self) -> impl ExactSizeIterator<Item = DataId> {
        self.ids.iter().map(|(id, _)| *id)
    }

    /// Returns the tombstone of erased data. It is cheap enough for each item of a listing.
    #[inline]
    pub fn find(&self, data: DataRef<'_>) -> Option<Tombstone> {
        if self.is_empty() {
            return None;
        }
        let (word, bit) = position(data.hint(), self.hints.len());
        if self.hints[word] & bit == 0 {
            return None;
        }
        let id = data.id();
        self.get(id).or_else(|| self.get(id.within(data.namespace)))
    }

    /// Returns the tombstone of an id.
    pub fn get(&self, id: DataId) -> Option<Tombstone> {
        let found = self.ids.binary_search_by_key(&id, |(id, _)| *id).ok()?;
        Some(self.tombstones[self.ids[found].1 as usize])
    }

    /// Refuses erased data with the error for a reader of `path`.
    pub fn check(&self, data: DataRef<'_>, path: &str) -> Result<()> {
        self.find(data).map_or(Ok(()), |tombstone| Err(tombstone.error(path)))
    }
}

fn position(hint: u32, words: usize) -> (usize, u64) {
    ((hint / u64::BITS) as usize & (words - 1), 1 << (hint % u64::BITS))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ErasureId, Time};

    #[test]
    fn a_confined_erasure_concerns_only_its_namespaces() {
        let erasure =
            |number| Tombstone { time: Time::default(), erasure: ErasureId::from_bytes([number; 16]) };
        let confined =
            (erasure(1), vec![DataId::of_confined(erasure(1).erasure), DataId::of_namespace("s3://b/a")]);
        let concerned = |erasures| {
            let set = ErasedData::new(erasures);
            ["s3://b/a/", "s3://b/b"].map(|namespace| set.concerns(namespace))
        };
        assert_eq!(concerned(Vec::new()), [false, false]);
        assert_eq!(concerned(vec![confined.clone()]), [true, false]);
        let first = ErasedData::new(vec![confined.clone()]);
        let second = ErasedData::new(vec![confined.clone(), (erasure(2), vec![DataId([7; 16])])]);
        assert_eq!(first.compute_tag("s3://b/b"), 0);
        assert!(![0, second.compute_tag("s3://b/a")].contains(&first.compute_tag("s3://b/a")));
        assert_eq!(concerned(vec![confined, (erasure(2), vec![DataId([7; 16])])]), [true, true]);
    }

    #[test]
    fn exactly_the_erased_data_is_found_with_its_first_tombstone() {
        let addresses: Vec<_> = (0..3000).map(|number| format!("s3://lake/{number}/a.csv")).collect();
        let data: Vec<_> =
            addresses.iter().zip(0..).map(|(address, n)| DataRef::at(address, n % 50, "c")).collect();
        let at = |seconds| Tombstone {
            time: Time::from_seconds(seconds),
            erasure: ErasureId::from_bytes([1; 16]),
        };
        let ids = |count: usize| data[..count].iter().map(DataRef::id).collect();
        let set = ErasedData::new(vec![(at(2), ids(2000)), (at(1), ids(1000))]);
        for (number, data) in data.iter().enumerate() {
            assert_eq!(set.find(*data), [Some(at(1)), Some(at(2)), None][number / 1000]);
        }
        assert_eq!(ErasedData::default().find(data[0]), None);
    }
}
