//! Buckets that have been replaced by their replicas.
//!
//! Trees and table files are immutable and hold absolute addresses, so stored addresses keep the name of the old bucket. The map
//! is applied when a store is opened.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use braid_types::Time;

use crate::uri::split_root;
use crate::{Durability, ObjectError, ObjectStore, StorageUri, Stores};

/// A bucket and the location that replaces it, written as `s3://OLD=s3://NEW[/PREFIX]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StorageMapping {
    /// The address of the bucket.
    from: String,
    to: StorageUri,
}

/// The reason why a mapping is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidMapping(String);

impl FromStr for StorageMapping {
    type Err = InvalidMapping;

    fn from_str(text: &str) -> Result<Self, InvalidMapping> {
        let invalid = |rule: &str| InvalidMapping(format!("{rule}, as in s3://lake=s3://lake-replica"));
        let parse = |uri: &str| uri.parse::<StorageUri>().map_err(|error| InvalidMapping(error.to_string()));
        let (from, to) =
            text.split_once('=').ok_or_else(|| invalid("give the old bucket and the new one"))?;
        let (from, to) = (parse(from)?, parse(to)?);
        if !from.prefix().is_empty() {
            return Err(invalid("the old location must be a whole bucket"));
        }
        if from.bucket() == to.bucket() {
            return Err(invalid("the two buckets must differ"));
        }
        if from.cloud() != to.cloud() {
            return Err(invalid("the two buckets must be in the same cloud"));
        }
        Ok(Self { from: from.root().to_owned(), to })
    }
}

impl fmt::Display for StorageMapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.from, self.to)
    }
}

/// The present locations of replaced buckets. None is in a replaced bucket, so resolving an address twice changes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StorageMap(BTreeMap<String, Replica>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Replica {
    to: StorageUri,
    restored_at: Time,
}

pub(crate) static EMPTY: StorageMap = StorageMap(BTreeMap::new());

impl StorageMap {
    /// Adds the mapping of a restore at this time. Earlier mappings into its old bucket follow it.
    ///
    /// # Errors
    /// If its new bucket is itself replaced, unless this mapping reverses that.
    pub fn with(mut self, mapping: &StorageMapping, restored_at: Time) -> Result<Self, InvalidMapping> {
        let step =
            Self(BTreeMap::from([(mapping.from.clone(), Replica { to: mapping.to.clone(), restored_at })]));
        for replica in self.0.values_mut().filter(|replica| replica.to.root() == mapping.from) {
            *replica = Replica { to: step.resolve_uri(&replica.to), restored_at };
        }
        self.0.extend(step.0);
        self.0.retain(|from, Replica { to, .. }| from != to.root() || !to.prefix().is_empty());
        if let Some(Replica { to: replacement, .. }) = self.0.get(mapping.to.root()) {
            let bucket = mapping.to.bucket();
            return Err(InvalidMapping(format!(
                "cannot map {mapping}: bucket '{bucket}' is itself mapped to {replacement}"
            )));
        }
        Ok(self)
    }

    /// Returns all mappings, each with the time of its restore.
    pub fn mappings(&self) -> Vec<(StorageMapping, Time)> {
        let all = self.0.clone().into_iter();
        all.map(|(from, Replica { to, restored_at })| (StorageMapping { from, to }, restored_at)).collect()
    }

    /// Returns when the bucket of an absolute address was replaced by its present replica, if it was.
    pub fn restored_at(&self, address: &str) -> Option<Time> {
        let (_, bucket, _) = split_root(address)?;
        self.0.get(bucket).map(|replica| replica.restored_at)
    }

    /// Returns the present location of an absolute address or a storage namespace.
    pub fn resolve<'a>(&self, address: &'a str) -> Cow<'a, str> {
        let Some((_, bucket, rest)) = split_root(address) else { return address.into() };
        let key = rest.strip_prefix('/').unwrap_or(rest);
        self.0.get(bucket).map_or(address.into(), |Replica { to, .. }| format!("{to}{key}").into())
    }

    /// Returns the present location of a storage namespace.
    pub fn resolve_uri(&self, uri: &StorageUri) -> StorageUri {
        self.0.get(uri.root()).map_or_else(|| uri.clone(), |replica| replica.to.with_prefix_of(uri))
    }

    /// Returns the other prefixes under which objects with this address prefix can be reached.
    pub fn aliases(&self, prefix: &str) -> Vec<String> {
        let resolved = self.resolve(prefix);
        let old_names = self.0.iter().filter_map(|(from, Replica { to, .. })| {
            let key =
                to.relative(&resolved).or_else(|| to.to_string().starts_with(&*resolved).then_some(""))?;
            Some(format!("{from}/{key}"))
        });
        old_names.chain([resolved.to_string()]).filter(|alias| alias != prefix).collect()
    }
}

/// Stores that open each namespace at its present location.
#[derive(Debug)]
pub struct MappedStores {
    inner: Arc<dyn Stores>,
    map: StorageMap,
}

impl MappedStores {
    /// Applies `map` to everything that is opened in `inner`.
    pub fn wrap(inner: Arc<dyn Stores>, map: StorageMap) -> Arc<dyn Stores> {
        if map.0.is_empty() { inner } else { Arc::new(Self { inner, map }) }
    }
}

impl Stores for MappedStores {
    fn open(&self, namespace: &StorageUri) -> Result<Arc<dyn ObjectStore>, ObjectError> {
        self.inner.open(&self.map.resolve_uri(namespace))
    }

    fn is_local(&self, namespace: &StorageUri) -> bool {
        self.inner.is_local(&self.map.resolve_uri(namespace))
    }

    /// Workers only know resolved namespaces, and must find the same copy.
    fn fast_copy(&self, namespace: &StorageUri) -> Option<(Arc<dyn ObjectStore>, Durability)> {
        self.inner.fast_copy(&self.map.resolve_uri(namespace))
    }

    fn copy_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        self.inner.copy_place(&self.map.resolve_uri(namespace))
    }

    /// Stored addresses name this location, so it does not move.
    fn data_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        self.inner.data_place(namespace)
    }

    fn uploads_need_headers(&self) -> bool {
        self.inner.uploads_need_headers()
    }

    fn storage_map(&self) -> &StorageMap {
        &self.map
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(mappings: &[&str]) -> Result<StorageMap, InvalidMapping> {
        mappings.iter().try_fold(StorageMap::default(), |map, text| map.with(&text.parse()?, Time::default()))
    }

    #[test]
    fn a_bucket_has_the_time_of_the_last_restore_that_moved_it() {
        let mut map = StorageMap::default();
        for (text, second) in
            [("s3://one=s3://two", 1), ("s3://raw=s3://raw2", 2), ("s3://two=s3://three", 3)]
        {
            map = map.with(&text.parse().unwrap(), Time::from_seconds(second)).unwrap();
        }
        let second = |address| map.restored_at(address).map(|time| time.seconds);
        assert_eq!(["s3://one/a", "s3://raw/a", "s3://three/a"].map(second), [Some(3), Some(2), None]);
    }

    #[test]
    fn only_addresses_in_the_replaced_bucket_move() {
        let map = map(&["s3://lake=s3://replica/old"]).unwrap();
        assert_eq!(map.resolve("s3://lake/a/b"), "s3://replica/old/a/b");
        assert_eq!(map.resolve_uri(&"s3://lake/a".parse().unwrap()).to_string(), "s3://replica/old/a/");
        for other in ["s3://lakes/a", "s3://replica/old/a", "lake/a"] {
            assert_eq!(map.resolve(other), other);
        }
        assert_eq!(map.aliases("s3://lake/a/"), ["s3://replica/old/a/"]);
        assert_eq!(map.aliases("s3://replica/old/a/"), ["s3://lake/a/"]);
        assert_eq!(map.aliases("s3://replica/"), ["s3://lake/"]);
        assert!(map.aliases("s3://replica/new/").is_empty());
    }

    #[test]
    fn a_container_is_replaced_and_others_of_its_account_are_not() {
        let map = map(&["az://lake@acme=az://lake@spare/old"]).unwrap();
        let address = |account: &str, path: &str| format!("https://{account}.blob.core.windows.net/{path}");
        assert_eq!(map.resolve(&address("acme", "lake/a")), address("spare", "lake/old/a"));
        assert_eq!(map.resolve(&address("acme", "other/a")), address("acme", "other/a"));
    }

    #[test]
    fn a_replica_can_be_replaced_by_a_third_bucket_or_by_the_first() {
        let onward = map(&["s3://one=s3://two", "s3://two=s3://three"]).unwrap();
        assert_eq!(onward.resolve("s3://one/a"), "s3://three/a");
        assert_eq!(map(&["s3://one=s3://two", "s3://two=s3://one"]), map(&["s3://two=s3://one"]));
    }

    #[test]
    fn mappings_that_cannot_be_applied_are_refused() {
        for text in
            ["s3://one", "one=two", "s3://one/a=s3://two/a", "s3://one=s3://one/a", "s3://one=az://two@acme"]
        {
            assert!(map(&[text]).is_err(), "{text}");
        }
        assert!(map(&["s3://two=s3://three", "s3://one=s3://two"]).is_err());
    }
}
