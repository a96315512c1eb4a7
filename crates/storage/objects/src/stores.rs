//! Mapping of storage namespaces to object stores.

use std::fmt::Debug;
use std::sync::Arc;

use dashmap::DashMap;

use crate::relay::{Relay, Relayed};
use crate::storage_map::{self, StorageMap};
use crate::{
    Cloud, Counted, Counters, Counts, LOCAL_BUCKET, ObjectError, ObjectStore, Prefixed, StorageUri,
    is_directory_bucket,
};

/// Opens storage namespaces.
pub trait Stores: Send + Sync + Debug + 'static {
    /// Returns the store of the objects under `namespace`, with keys relative to it. Sends no request, so the
    /// bucket need not exist.
    ///
    /// # Errors
    /// [`ObjectError::Unsupported`] if this process has no such storage, and [`ObjectError::InvalidRequest`] if its storage
    /// does not reach that bucket.
    fn open(&self, namespace: &StorageUri) -> Result<Arc<dyn ObjectStore>, ObjectError>;

    /// Returns whether `namespace` is in Braid's own store, which is that of `braid up` or of `braid store`.
    fn is_local(&self, namespace: &StorageUri) -> bool {
        namespace.bucket() == LOCAL_BUCKET
    }

    /// Returns the store that holds the fast copy of `namespace`, if any, and its durability mode. It uses
    /// the same keys.
    fn fast_copy(&self, namespace: &StorageUri) -> Option<(Arc<dyn ObjectStore>, Durability)> {
        let _ = namespace;
        None
    }

    /// Returns the location of that fast copy.
    fn copy_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        let _ = namespace;
        None
    }

    /// Returns the location for new data uploaded to `namespace`, if it is not `namespace` itself.
    fn data_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        let _ = namespace;
        None
    }

    /// Returns whether every URL for an upload needs headers, because they name the encryption.
    fn uploads_need_headers(&self) -> bool {
        false
    }

    /// Returns the buckets that [`open`](Self::open) replaces.
    fn storage_map(&self) -> &StorageMap {
        &storage_map::EMPTY
    }
}

/// Copies of committed trees in a directory bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FastCopies {
    /// The bucket, and the prefix in it.
    pub storage: StorageUri,
    /// The point at which a commit is acknowledged.
    pub durability: Durability,
}

/// The point at which committed data counts as written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Durability {
    /// Once it is in the durable store.
    #[default]
    Durable,
    /// Once it is in the fast copy. The durable store gets it a little later.
    Express,
}

/// Opens one bucket of one storage.
pub trait Buckets: Send + Sync + Debug + 'static {
    /// Returns the store of the whole bucket. Sends no request.
    fn bucket(&self, name: &str) -> Arc<dyn ObjectStore>;

    /// Returns the kind of addresses that it serves.
    fn cloud(&self) -> Cloud {
        Cloud::S3
    }

    /// Returns why a bucket of its cloud is out of its reach, if it is.
    fn refusal(&self, name: &str) -> Option<String> {
        let _ = name;
        None
    }

    /// Returns whether the storage knows, without a request, that it has objects in this bucket.
    ///
    /// # Errors
    /// If it cannot read its index.
    fn holds(&self, name: &str) -> Result<bool, ObjectError> {
        let _ = name;
        Ok(false)
    }
}

/// The storages of a process: local, remote or both. Buckets are opened once and cached.
#[derive(Debug)]
pub struct StoreSet {
    local: Option<Arc<dyn Buckets>>,
    remote: Option<Arc<dyn Buckets>>,
    /// Location of the fast copies of remote namespaces.
    copies: Option<FastCopies>,
    /// Location for the data of remote namespaces.
    data: Option<StorageUri>,
    names_encryption: bool,
    /// Set if clients get no URLs of the buckets.
    relay: Option<Arc<Relay>>,
    open: DashMap<String, OpenBucket>,
    local_traffic: Arc<Counters>,
    remote_traffic: Arc<Counters>,
}

#[derive(Debug, Clone)]
struct OpenBucket {
    store: Arc<dyn ObjectStore>,
    is_local: bool,
}

impl StoreSet {
    /// [`LOCAL_BUCKET`] is opened in `local`, and so is any bucket that `local` [holds](Buckets::holds): releases up to 0.5 put all
    /// with a dot in their name there. Others are opened in `remote`.
    #[must_use]
    pub fn new(local: Option<Arc<dyn Buckets>>, remote: Option<Arc<dyn Buckets>>) -> Self {
        Self {
            local,
            remote,
            copies: None,
            data: None,
            names_encryption: false,
            relay: None,
            open: DashMap::default(),
            local_traffic: Arc::default(),
            remote_traffic: Arc::default(),
        }
    }

    /// Enables fast copies of S3 namespaces.
    #[must_use]
    pub fn with_fast_copies(self, copies: Option<FastCopies>) -> Self {
        Self { copies, ..self }
    }

    /// Puts new data of S3 namespaces under `data`, a location in a directory bucket.
    #[must_use]
    pub fn with_data_in(self, data: Option<StorageUri>) -> Self {
        Self { data, ..self }
    }

    /// Says whether writes to S3 name their encryption.
    #[must_use]
    pub fn naming_encryption(self, names_encryption: bool) -> Self {
        Self { names_encryption, ..self }
    }

    /// Makes every bucket give the URLs of `relay` in place of its own presigned ones.
    #[must_use]
    pub fn with_relay(self, relay: Option<Arc<Relay>>) -> Self {
        Self { relay, ..self }
    }

    /// Returns what metrics call the remote storage.
    #[must_use]
    pub fn remote_name(&self) -> &'static str {
        match self.remote.as_ref().map(|remote| remote.cloud()) {
            Some(Cloud::Azure) => "azure",
            Some(Cloud::S3) | None => "s3",
        }
    }

    /// Returns the request counts of the local and the remote storage.
    #[must_use]
    pub fn traffic(&self) -> (Counts, Counts) {
        (self.local_traffic.counts(), self.remote_traffic.counts())
    }

    fn bucket(&self, namespace: &StorageUri) -> Result<OpenBucket, ObjectError> {
        let name = namespace.bucket();
        if let Some(open) = self.open.get(name) {
            return Ok(open.clone());
        }
        let is_local =
            name == LOCAL_BUCKET || self.local.as_ref().map_or(Ok(false), |local| local.holds(name))?;
        let (buckets, traffic) = match is_local {
            true => (&self.local, &self.local_traffic),
            false => (&self.remote, &self.remote_traffic),
        };
        let (key, cloud) = (namespace.to_string(), namespace.cloud());
        let Some(buckets) = buckets else {
            let what =
                if is_local { "open local storage".to_owned() } else { format!("open {cloud} storage") };
            return Err(ObjectError::Unsupported { key, what });
        };
        let other_cloud = (buckets.cloud() != cloud).then(|| {
            format!(
                "it is in {cloud}, and --storage is in {}; an installation uses one cloud",
                buckets.cloud()
            )
        });
        if let Some(rule) = other_cloud.or_else(|| buckets.refusal(name)) {
            return Err(ObjectError::InvalidRequest { key, rule });
        }
        if is_local && name != LOCAL_BUCKET {
            tracing::warn!(
                "the bucket '{name}' is in this server's data folder, where an earlier release put it, and not in S3"
            );
        }
        let mut store = buckets.bucket(name);
        if let Some(relay) = &self.relay {
            store = Arc::new(Relayed::new(store, namespace.root(), Arc::clone(relay)));
        }
        let store = Arc::new(Counted::with(store, Arc::clone(traffic)));
        Ok(self.open.entry(name.to_owned()).or_insert(OpenBucket { store, is_local }).clone())
    }

    /// Returns whether a namespace is in an ordinary S3 bucket.
    fn is_ordinary(&self, namespace: &StorageUri) -> bool {
        !self.is_local(namespace) && !is_directory_bucket(namespace.bucket())
    }
}

impl Stores for StoreSet {
    fn open(&self, namespace: &StorageUri) -> Result<Arc<dyn ObjectStore>, ObjectError> {
        Ok(under_prefix(self.bucket(namespace)?.store, namespace))
    }

    fn is_local(&self, namespace: &StorageUri) -> bool {
        namespace.bucket() == LOCAL_BUCKET || self.bucket(namespace).is_ok_and(|open| open.is_local)
    }

    fn fast_copy(&self, namespace: &StorageUri) -> Option<(Arc<dyn ObjectStore>, Durability)> {
        Some((self.open(&self.copy_place(namespace)?).ok()?, self.copies.as_ref()?.durability))
    }

    /// A namespace in a directory bucket is already fast.
    fn copy_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        self.copies
            .as_ref()
            .filter(|_| self.is_ordinary(namespace))
            .map(|copies| copies.storage.place_for(namespace))
    }

    fn data_place(&self, namespace: &StorageUri) -> Option<StorageUri> {
        self.data.as_ref().filter(|_| self.is_ordinary(namespace)).map(|data| data.place_for(namespace))
    }

    fn uploads_need_headers(&self) -> bool {
        self.names_encryption && self.relay.is_none()
    }
}

/// One store for every namespace, under the bucket's name and prefix: for tests.
#[derive(Debug)]
pub struct SingleStore(Arc<dyn ObjectStore>);

impl SingleStore {
    /// Opens every namespace in `store`.
    #[must_use]
    pub fn new(store: Arc<dyn ObjectStore>) -> Self {
        Self(store)
    }
}

impl Stores for SingleStore {
    fn open(&self, namespace: &StorageUri) -> Result<Arc<dyn ObjectStore>, ObjectError> {
        let prefix = format!("{}/{}", namespace.bucket(), namespace.prefix());
        Ok(Arc::new(Prefixed::new(Arc::clone(&self.0), prefix)))
    }
}

fn under_prefix(store: Arc<dyn ObjectStore>, namespace: &StorageUri) -> Arc<dyn ObjectStore> {
    if namespace.prefix().is_empty() {
        return store;
    }
    Arc::new(Prefixed::new(store, namespace.prefix()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{OneBucket, clock};
    use crate::{MemoryStore, PutOptions};

    fn uri(text: &str) -> StorageUri {
        text.parse().unwrap()
    }

    #[tokio::test]
    async fn only_the_local_bucket_is_local_and_the_prefix_goes_in_front() {
        let (local, remote) = (Arc::new(MemoryStore::new(clock())), Arc::new(MemoryStore::new(clock())));
        let buckets = |store: &Arc<MemoryStore>| Arc::new(OneBucket(store.clone())) as Arc<dyn Buckets>;
        let stores = StoreSet::new(Some(buckets(&local)), Some(buckets(&remote)));
        for (namespace, store, key) in [
            ("s3://braid.local/a", &local, "a/key"),
            ("s3://lake/b/c", &remote, "b/c/key"),
            ("s3://other", &remote, "key"),
            ("s3://data.example.com/d", &remote, "d/key"),
        ] {
            let opened = stores.open(&uri(namespace)).unwrap();
            opened.put("key", "body".into(), PutOptions::if_absent()).await.unwrap();
            assert_eq!(store.get(key, None).await.unwrap(), "body", "{namespace}");
        }
    }

    #[tokio::test]
    async fn a_bucket_that_an_earlier_release_made_in_the_local_store_stays_there() {
        let store = crate::LocalStore::in_memory(clock()).unwrap();
        let local = crate::LocalBuckets::new(store, "http://127.0.0.1:1", &crate::testing::internal_key());
        local.bucket("old.example").put("a/key", "body".into(), PutOptions::default()).await.unwrap();
        let stores = StoreSet::new(Some(Arc::new(local)), None);
        assert_eq!(stores.open(&uri("s3://old.example/a")).unwrap().get("key", None).await.unwrap(), "body");
        assert!(stores.is_local(&uri("s3://old.example")));
        for other in ["s3://new.example/a", "s3://old.exampl/a"] {
            assert!(stores.open(&uri(other)).is_err() && !stores.is_local(&uri(other)), "{other}");
        }
    }

    #[tokio::test]
    async fn copies_are_apart_from_each_other_and_from_what_they_copy() {
        let remote = Arc::new(MemoryStore::new(clock()));
        let buckets = Arc::new(OneBucket(remote.clone()));
        let storage = uri("s3://ranges--use1-az4--x-s3/copies");
        let copies = FastCopies { storage, durability: Durability::Durable };
        let stores = StoreSet::new(None, Some(buckets)).with_fast_copies(Some(copies));
        for (namespace, key) in [
            ("s3://lake/a", "copies/lake/a/key"),
            ("s3://lake", "copies/lake/key"),
            ("s3://data", "copies/data/key"),
        ] {
            let (copy, _) = stores.fast_copy(&uri(namespace)).unwrap();
            copy.put("key", "body".into(), PutOptions::if_absent()).await.unwrap();
            assert_eq!(remote.get(key, None).await.unwrap(), "body", "{namespace}");
        }
        assert!(stores.fast_copy(&uri("s3://ranges--use1-az4--x-s3/lake")).is_none());
        assert!(stores.fast_copy(&uri("s3://braid.local/a")).is_none());
    }

    #[test]
    fn a_storage_that_is_not_there_is_named() {
        let stores = StoreSet::new(None, None);
        for namespace in ["s3://braid.local/a", "s3://lake/b"] {
            let error = stores.open(&uri(namespace)).unwrap_err();
            assert_eq!(error.key(), format!("{namespace}/"));
        }
    }

    #[tokio::test]
    async fn namespaces_of_a_single_store_do_not_meet() {
        let stores = SingleStore::new(Arc::new(MemoryStore::new(clock())));
        let (one, two) =
            (stores.open(&uri("s3://lake/a")).unwrap(), stores.open(&uri("s3://lake/b")).unwrap());
        one.put("key", "1".into(), PutOptions::default()).await.unwrap();
        two.put("key", "2".into(), PutOptions::if_absent()).await.unwrap();
        assert_eq!(one.get("key", None).await.unwrap(), "1");
    }
}
