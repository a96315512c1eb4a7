//! Addresses of uploads: `PLACE data/PARTITION/ID`. Objects under other names are never garbage.

use std::fmt;

use braid_types::xid;
use xxhash_rust::xxh3::xxh3_64;

/// The first part of an address, which uploads of one node and hour share.
pub type Partition = [u8; 12];

const KEY_BYTES: usize = "data/".len() + 20 + 1 + 20;

/// An upload's address without its place. It is random, so it identifies the object however the place is
/// spelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(pub(crate) [u64; 3]);

impl Address {
    /// Splits an address into its place, which is empty for a relative one, and the rest.
    pub fn parse(address: &str) -> Option<(&str, Self)> {
        let (place, key) = address.split_at_checked(address.len().checked_sub(KEY_BYTES)?)?;
        let (partition, id) = key.strip_prefix("data/")?.split_once('/')?;
        let parts = [xid::decode(partition)?, xid::decode(id)?];
        let (words, _) = parts.as_flattened().as_chunks();
        Some((place, Self(std::array::from_fn(|word| u64::from_be_bytes(words[word])))))
    }

    fn parts(self) -> [[u8; 12]; 2] {
        let bytes = self.0.map(u64::to_be_bytes);
        let (parts, _) = bytes.as_flattened().as_chunks();
        [parts[0], parts[1]]
    }

    /// Returns the address's partition.
    pub fn partition(self) -> Partition {
        self.parts()[0]
    }

    /// Returns the time at which the address was issued, in Unix seconds: the first four bytes of its id.
    pub fn time(self) -> i64 {
        i64::from(self.0[1] as u32)
    }

    /// Returns the shard. Objects that are written together tend to expire together, so a partition stays in
    /// one shard.
    pub(crate) fn shard(self) -> u32 {
        u32::from(xxh3_64(&self.partition()) as u8)
    }

    pub(crate) fn digest(self) -> u64 {
        xxh3_64(self.parts().as_flattened())
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [partition, id] = self.parts().map(xid::encode);
        write!(f, "data/{partition}/{id}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn an_address_is_read_as_it_is_written(words: [u64; 3], place in ".{0,9}") {
            let text = format!("{place}{}", Address(words));
            assert_eq!(Address::parse(&text), Some((&*place, Address(words))));
            assert_eq!(Address::parse(&format!("{text}é")), None);
        }
    }
}
