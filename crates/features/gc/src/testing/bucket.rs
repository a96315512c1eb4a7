//! A repository whose objects have data, and collections over it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    DataStore, Folder, ImportSource, ImportStore, Importable, RetentionRules, StoredObject, get_repository,
    register_upload, set_retention,
};
use braid_tree::FileId;
use braid_types::{Code, Deletions, Error, GcOptions, GcState, GcStatus, MetarangeId, Result, Time, xid};
use parking_lot::Mutex;

use crate::control::{insert_gc_run, load_gc_status};
use crate::run::run_gc;

pub const DAY: Duration = Duration::from_secs(24 * 3600);
pub const NAMESPACE: &str = "mem://lake/";

pub struct Bucket {
    pub lake: Lake,
    /// The write time of each object, by its full address.
    pub objects: Mutex<BTreeMap<String, Time>>,
    pub listed: Mutex<Vec<String>>,
    /// The number of keys in each deletion of trees or data.
    pub batches: Mutex<Vec<usize>>,
    /// An object that cannot be deleted.
    pub locked: Mutex<Option<String>>,
    pub created: Time,
}

impl Bucket {
    /// With rules that keep no old commits.
    pub async fn new() -> Arc<Self> {
        Self::over(Lake::with_fast_imports().await).await
    }

    /// Like `new`, but a few objects make a tree of several levels.
    pub async fn with_tiny_trees() -> Arc<Self> {
        let mut lake = Lake::with_fast_imports().await;
        lake.world.has_tiny_trees = true;
        Self::over(lake.restarted()).await
    }

    pub async fn over(lake: Lake) -> Arc<Self> {
        set_retention(&lake.catalog, &repo(), Some(&RetentionRules::default()), &lake.by()).await.unwrap();
        Arc::new(Self {
            created: lake.catalog.now(),
            lake,
            objects: Mutex::default(),
            listed: Mutex::default(),
            batches: Mutex::default(),
            locked: Mutex::default(),
        })
    }

    /// Two commits of two days ago: `old` has only `a`, and the head has `a` and `b`.
    pub async fn with_history() -> (Arc<Self>, String) {
        let bucket = Self::new().await;
        bucket.put("main", "a").await;
        let old = bucket.lake.commit("main").await.to_hex();
        bucket.put("main", "b").await;
        bucket.lake.commit("main").await;
        bucket.lake.world.clock.advance(2 * DAY);
        (bucket, old)
    }

    /// Returns the bucket of `with_history`, with a third commit that deletes `a`.
    pub async fn with_garbage() -> (Arc<Self>, String) {
        let (bucket, old) = Self::with_history().await;
        bucket.lake.delete("main", "a").await;
        bucket.lake.commit("main").await;
        (bucket, old)
    }

    /// Writes data, and returns its relative address.
    pub async fn upload(&self) -> String {
        let catalog = &self.lake.catalog;
        let (mut id, now): ([u8; 12], _) = (catalog.random().bytes(), catalog.now());
        id[..4].copy_from_slice(&(now.seconds as u32).to_be_bytes());
        let address = format!("data/{0}/{0}", xid::encode(id));
        register_upload(catalog, &get_repository(catalog, &repo()).await.unwrap(), &address).await.unwrap();
        self.objects.lock().insert(format!("{NAMESPACE}{address}"), now);
        address
    }

    pub async fn put(&self, on: &str, at: &str) {
        self.lake.put(on, at, &self.upload().await["data/".len()..]).await;
    }

    pub async fn start(&self, quarantine: Duration) {
        let options = GcOptions { quarantine_seconds: Some(quarantine.as_secs()), ..GcOptions::default() };
        insert_gc_run(&self.lake.catalog, &ClientScope::default(), &repo(), &options, &self.lake.by())
            .await
            .unwrap();
    }

    pub async fn run(&self) -> Result<GcStatus> {
        Box::pin(run_gc(&self.lake.catalog, &repo(), self, &|_, _| {})).await?;
        load_gc_status(&self.lake.catalog, &repo()).await
    }

    pub async fn collect(&self, quarantine: Duration) -> GcStatus {
        self.start(quarantine).await;
        let status = self.run().await.unwrap();
        assert_eq!(status.state, GcState::Finished, "{status:?}");
        status
    }

    pub fn stored(&self) -> BTreeSet<String> {
        self.objects.lock().keys().cloned().collect()
    }

    /// Returns the addresses at a ref, and checks that their data is there.
    pub async fn read(&self, at: &str) -> Result<BTreeSet<String>> {
        let addresses: BTreeSet<_> =
            self.lake.try_content(at).await?.values().map(|id| format!("{NAMESPACE}data/{id}")).collect();
        assert!(addresses.is_subset(&self.stored()), "data of '{at}' is lost");
        Ok(addresses)
    }
}

#[boxed]
impl DataStore for Bucket {
    async fn check_holder(&self, _: &str) -> Result<()> {
        self.lake.world.fuse.step()
    }

    fn own_places(&self, _: &str) -> Result<Vec<String>> {
        Ok(vec![format!("{NAMESPACE}data/")])
    }

    async fn own_objects(&self, _: &str, _: Option<&str>) -> Result<Vec<StoredObject>> {
        unreachable!("a collection lists by prefix")
    }

    async fn delete(&self, _: &str, keys: Vec<String>) -> Result<Deletions<Error>> {
        let mut refused = Vec::new();
        self.batches.lock().push(keys.len());
        for key in keys {
            if self.locked.lock().as_ref() == Some(&key) {
                refused.push(Error::new(Code::Internal, key, "access is denied"));
                continue;
            }
            self.lake.world.fuse.step()?;
            self.objects.lock().remove(&key);
            if let Some(name) = key.strip_prefix(Folder::Search.key()) {
                self.lake.world.ranges.folder(Folder::Search).files.lock().remove(name);
            }
            if let Some(name) = key.strip_prefix(Folder::FlatCopies.key()) {
                self.lake.world.ranges.folder(Folder::FlatCopies).files.lock().remove(name);
            }
            if let Some(Ok(id)) = key.rsplit('/').next().map(str::parse::<MetarangeId>)
                && FileId::from(id).key() == key
            {
                self.lake.world.ranges.remove(id.as_bytes());
            }
        }
        Ok(Deletions { failed: refused, is_unsettled: false })
    }

    async fn release(&self, _: &str) -> Result<Deletions<Error>> {
        unreachable!("a collection keeps the namespace")
    }
}

#[boxed]
impl ImportStore for Bucket {
    fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
        Ok(())
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        self.lake.world.fuse.step()?;
        self.listed.lock().push(uri.to_owned());
        let mut all = self.objects.lock().clone();
        all.extend(self.lake.world.ranges.ids().iter().map(|id| {
            (format!("{NAMESPACE}{}", FileId::from(MetarangeId::from_bytes(*id)).key()), self.created)
        }));
        all.retain(|address, _| address.starts_with(uri) && Some(address.as_str()) > after);
        Ok(all
            .into_iter()
            .map(|(address, mtime)| Importable {
                etag: address[NAMESPACE.len() + "data/".len()..].to_owned(),
                address,
                mtime,
                size: 1,
                content_type: String::new(),
            })
            .collect())
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        self.list(uri, None)
            .await?
            .pop()
            .ok_or_else(|| Error::new(Code::DataNotFound, uri, "there is no such object"))
    }
}
