//! A node's view of the workers that cache data, and its choice among them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::erasure::ErasedData;
use braid_types::{Code, Error, Reason, Time};
use parking_lot::RwLock;
use tokio::sync::{OnceCell, watch};
use tokio::task::spawn_blocking;

use super::grant::{Grant, GrantKeys};
use super::hot_extents::HotExtents;
use super::object::{DataObject, EXTENT_BLOCKS};
use super::tombstone_pages::TombstonePages;
use super::worker::{DataWorker, Purger, WarmedBlocks};
use crate::ring::Ring;

/// The data port of a worker, as clients reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CacheHost {
    /// `http://HOST:PORT` or `https://HOST:PORT`.
    pub url: String,
    /// The host of that URL.
    pub host: String,
    /// The port of that URL.
    pub port: u16,
    /// The worker's zone, if it has one.
    pub zone: Option<String>,
}

/// A worker that caches data.
#[derive(Debug, Clone)]
pub struct DataMember {
    /// The name, from which all processes derive the same placement.
    pub name: String,
    /// Its data port.
    pub host: CacheHost,
    /// The size limit of its cache.
    pub limit_bytes: u64,
    /// The connection to it.
    pub worker: Arc<dyn DataWorker>,
}

/// The changing set of workers that cache data. Nothing here asks a worker, except [`warm`](Self::warm) and
/// [`purge_erased`](Self::purge_erased).
#[derive(Debug)]
pub struct DataWorkers {
    members: RwLock<Members>,
    hot: HotExtents,
    keys: GrantKeys,
    /// `None` until the node has loaded its tombstones.
    erased: watch::Sender<Option<Arc<Erased>>>,
    purger: Option<Arc<dyn Purger>>,
}

#[derive(Debug)]
struct Erased {
    data: Arc<ErasedData>,
    pages: OnceCell<Arc<TombstonePages>>,
}

#[derive(Debug)]
struct Members {
    ring: Ring,
    list: Vec<Arc<DataMember>>,
    /// The names that the list has had since they were last taken.
    recent: BTreeSet<String>,
}

impl DataWorkers {
    /// Creates an empty set, whose grants are signed with `keys`.
    pub fn new(keys: GrantKeys) -> Self {
        let members = RwLock::new(Members { ring: Ring::new([]), list: Vec::new(), recent: BTreeSet::new() });
        Self { members, hot: HotExtents::new(), keys, erased: watch::Sender::new(None), purger: None }
    }

    /// Sets how [`purge_erased`](Self::purge_erased) reaches workers. Without that, none confirms.
    pub fn with_purger(self, purger: Arc<dyn Purger>) -> Self {
        Self { purger: Some(purger), ..self }
    }

    /// Sets all that this node knows to be erased. Before the first call, it renews no worker's lease.
    pub fn set_erased(&self, data: Arc<ErasedData>) {
        self.erased.send_if_modified(|known| {
            let is_new = known.as_ref().is_none_or(|known| !Arc::ptr_eq(&known.data, &data));
            if is_new {
                *known = Some(Arc::new(Erased { data, pages: OnceCell::new() }));
            }
            is_new
        });
    }

    /// Returns a future that ends at the first change of the tombstones after this call.
    pub fn tombstones_changed(&self) -> impl Future<Output = ()> + use<> {
        let mut changes = self.erased.subscribe();
        async move {
            let _ = changes.changed().await;
        }
    }

    /// Returns the tombstones to send to workers; `None` until they are set.
    #[boxed]
    pub async fn tombstones(&self) -> Option<Arc<TombstonePages>> {
        let erased = self.erased.borrow().clone()?;
        let data = Arc::clone(&erased.data);
        let divide = || spawn_blocking(move || Arc::new(TombstonePages::of(&data)));
        erased.pages.get_or_try_init(divide).await.ok().cloned()
    }

    /// Has all workers delete what was [set as erased](Self::set_erased). Returns by name whether each has confirmed it.
    #[boxed]
    pub async fn purge_erased(&self) -> BTreeMap<String, bool> {
        match (&self.purger, self.tombstones().await) {
            (Some(purger), Some(erased)) => purger.purge(&erased).await,
            _ => self.names().into_iter().map(|name| (name, false)).collect(),
        }
    }

    /// Adds a worker, in place of any with its name.
    pub fn add(&self, member: DataMember) {
        self.members.write().recent.insert(member.name.clone());
        self.change(|list| {
            list.retain(|known| known.name != member.name);
            list.push(Arc::new(member));
        });
    }

    /// Removes a worker. Returns whether it was there.
    pub fn remove(&self, name: &str) -> bool {
        self.change(|list| list.extract_if(.., |known| known.name == name).count() > 0)
    }

    fn change<T>(&self, change: impl FnOnce(&mut Vec<Arc<DataMember>>) -> T) -> T {
        let mut members = self.members.write();
        let result = change(&mut members.list);
        members.ring = Ring::new(members.list.iter().map(|member| &*member.name));
        metrics::gauge!("braid_data_cache_workers").set(members.list.len() as f64);
        result
    }

    /// Returns the names of the workers.
    pub fn names(&self) -> Vec<String> {
        self.members.read().list.iter().map(|member| member.name.clone()).collect()
    }

    /// Returns the names of the workers, with those that have joined and left again since the last call.
    pub fn take_recent_names(&self) -> BTreeSet<String> {
        let mut names = std::mem::take(&mut self.members.write().recent);
        names.extend(self.names());
        names
    }

    /// Returns the sum of their size limits.
    pub fn limit_bytes(&self) -> u64 {
        self.members.read().list.iter().map(|member| member.limit_bytes).sum()
    }

    /// Returns the worker for a reader in `zone` of the grant's extent, and the signed grant. Returns `None` if there is no worker.
    pub fn admit(&self, grant: &Grant, zone: Option<&str>, now: Time) -> Option<(CacheHost, String)> {
        let extent = grant.object.id().extent(grant.extent);
        let mut owners = self.owners(&extent);
        if self.hot.goes_to_second_owner(&extent, now) {
            owners.reverse();
        }
        let host = nearest_first(&owners, zone).into_iter().next()?;
        Some((host, self.keys.sign(grant)))
    }

    /// Returns the workers to which readers in `zone` of an extent are sent: one, or two if it is hot.
    pub fn hosts(&self, object: &DataObject, extent: u64, zone: Option<&str>, now: Time) -> Vec<CacheHost> {
        let extent = object.id().extent(extent);
        let mut hosts = nearest_first(&self.owners(&extent), zone);
        if !self.hot.is_hot(&extent, now) {
            hosts.truncate(1);
        }
        hosts
    }

    /// Loads one of an object's [pieces](DataObject::pieces) into the cache of its first owner. If that fails, the second takes it.
    ///
    /// # Errors
    /// That of the last owner.
    #[boxed]
    pub async fn warm(&self, object: &DataObject, piece: Range<u64>) -> Result<WarmedBlocks, Error> {
        let mut warmed = Err(Error::new(Code::Unavailable, "workers", "no worker that caches data is left"));
        for owner in self.owners(&object.id().extent(piece.start / EXTENT_BLOCKS)) {
            warmed = owner.worker.warm(object, piece.clone()).await;
            if warmed.as_ref().err().is_none_or(|error| error.reason() == Some(Reason::Erased)) {
                break;
            }
        }
        warmed
    }

    fn owners(&self, extent: &[u8]) -> Vec<Arc<DataMember>> {
        let members = self.members.read();
        members.ring.owners_of(extent).map(|place| Arc::clone(&members.list[place])).collect()
    }
}

/// Returns the hosts of the owners, those in `zone` first.
fn nearest_first(owners: &[Arc<DataMember>], zone: Option<&str>) -> Vec<CacheHost> {
    let mut hosts: Vec<CacheHost> = owners.iter().map(|owner| owner.host.clone()).collect();
    if zone.is_some() {
        hosts.sort_by_key(|host| host.zone.as_deref() != zone);
    }
    hosts
}
