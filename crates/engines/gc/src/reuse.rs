//! Uses of objects that a mark cannot see, because they may have begun and ended since the previous mark.

use std::collections::HashMap;

use crate::address::Address;

/// The times until which links, imports and restores may have used objects, in Unix seconds.
#[derive(Debug, Clone, Default)]
pub struct Reuses {
    objects: HashMap<Address, i64>,
    latest_by_shard: HashMap<u32, i64>,
    prefixes: HashMap<String, i64>,
}

impl Reuses {
    /// Records a use of one upload, or of all whose addresses begin with `prefix`.
    pub fn insert(&mut self, prefix: &str, until: i64) {
        let raise = |time: &mut i64| *time = until.max(*time);
        match Address::parse(prefix) {
            Some((_, address)) => {
                raise(self.objects.entry(address).or_default());
                raise(self.latest_by_shard.entry(address.shard()).or_default());
            }
            None => raise(self.prefixes.entry(prefix.to_owned()).or_default()),
        }
    }

    /// Returns whether any object of a shard may have been used after `time`.
    pub(crate) fn has_use_in_shard(&self, shard: u32, time: i64) -> bool {
        self.latest_by_shard.get(&shard).into_iter().chain(self.prefixes.values()).any(|until| *until > time)
    }

    /// Returns whether an object in `place` may have been used after `time`.
    pub(crate) fn has_use(&self, place: &str, address: Address, time: i64) -> bool {
        let covers = |prefix: &str| format!("{place}{address}").starts_with(prefix);
        self.objects.get(&address).is_some_and(|until| *until > time)
            || self.prefixes.iter().any(|(prefix, until)| *until > time && covers(prefix))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_use_covers_only_its_objects_and_its_time() {
        let linked = Address([1, 2, 3]);
        let other = Address([1, 2, 4]);
        let mut reuses = Reuses::default();
        reuses.insert(&format!("s3://b/lake/{linked}"), 20);
        reuses.insert(&format!("s3://b/lake/{linked}"), 10);
        assert!(reuses.has_use("s3://b/lake/", linked, 19) && reuses.has_use_in_shard(linked.shard(), 19));
        assert!(!reuses.has_use("s3://b/lake/", linked, 20) && !reuses.has_use_in_shard(linked.shard(), 20));
        assert!(!reuses.has_use("s3://b/lake/", other, 0));
        reuses.insert("s3://b/la", 30);
        assert!(reuses.has_use("s3://b/lake/", other, 29) && reuses.has_use_in_shard(other.shard(), 29));
        assert!(!reuses.has_use("s3://b/lake/", other, 30) && !reuses.has_use("s3://b/pond/", other, 0));
    }
}
