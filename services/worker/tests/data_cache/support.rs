//! An object store that counts requests, workers that can be killed, and a plain HTTP client.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use braid_cache::{
    DataCache, DataCacheOptions, DataObject, DataWorkers, FileCache, FileCacheOptions, Grant, GrantKeys,
    TombstonePage,
};
use braid_objects::{Counted, Counters, Faulty, MemoryStore, ObjectStore, PutOptions, SingleStore};
use braid_types::{Clock, ManualClock, SeededRandom, Time};
use braid_wire::{CACHED_DOWNLOAD, CACHED_OPEN};
use braid_worker::{DataServer, WorkerServer, cache_host, connect, follow_data_caches};
use bytes::Bytes;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

pub(crate) const MIB: usize = 1 << 20;
pub(crate) const LIFETIME: Duration = Duration::from_secs(900);
pub(crate) const CLUSTER_KEY: [u8; 32] = [7; 32];
const START: Time = Time::from_seconds(1_790_000_000);

pub(crate) fn keys() -> GrantKeys {
    GrantKeys::new(&[[8; 32], [9; 32]])
}

/// Returns data in which no two blocks are equal.
pub(crate) fn content(bytes: usize) -> Bytes {
    let pattern: Vec<u8> = (0..=250).collect();
    Bytes::from(pattern.repeat(bytes / pattern.len() + 1)).slice(..bytes)
}

pub(crate) async fn until(is_so: impl Fn() -> bool) {
    let wait = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), wait).await.unwrap();
}

pub(crate) struct Lake {
    pub(crate) clock: Arc<ManualClock>,
    pub(crate) store: Arc<Faulty>,
    pub(crate) requests: Arc<Counters>,
    stores: Arc<SingleStore>,
}

/// A worker on a runtime of its own. To drop it ends all of its tasks and connections.
pub(crate) struct Worker {
    pub(crate) address: String,
    pub(crate) url: String,
    pub(crate) folder: Arc<TempDir>,
    pub(crate) cache: Option<DataCache>,
    runtime: Option<Runtime>,
    serving: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl Lake {
    pub(crate) fn new() -> Self {
        let clock = Arc::new(ManualClock::at(START));
        let store = Arc::new(Faulty::new(Arc::new(MemoryStore::new(clock.clone()))));
        let counted = Counted::new(store.clone());
        let requests = counted.counters();
        Self { clock, store, requests, stores: Arc::new(SingleStore::new(Arc::new(counted))) }
    }

    /// Stores an object of a repository's own storage.
    pub(crate) async fn put(&self, key: &str, data: &Bytes) -> DataObject {
        let put = self.store.put(&format!("lake/{key}"), data.clone(), PutOptions::default()).await.unwrap();
        let (address, modified) = (format!("s3://lake/{key}"), self.clock.now().seconds);
        DataObject { address, size: data.len() as u64, checksum: put.etag, modified, is_own: true }
    }

    pub(crate) fn gets(&self) -> u64 {
        self.requests.counts().gets
    }

    pub(crate) fn grant(&self, object: &DataObject) -> Grant {
        Grant {
            object: object.clone(),
            extent: 0,
            expires_at: self.clock.now().plus(LIFETIME),
            content_type: String::new(),
            download_name: String::new(),
        }
    }

    pub(crate) fn download_url(&self, worker: &Worker, object: &DataObject) -> String {
        format!("{}{CACHED_DOWNLOAD}{}", worker.url, keys().sign(&self.grant(object)))
    }

    pub(crate) fn open_url(&self, worker: &Worker, object: &DataObject) -> String {
        format!("{}{CACHED_OPEN}{}", worker.url, keys().sign(&self.grant(object)))
    }

    pub(crate) async fn worker(&self) -> Worker {
        self.worker_with(Arc::new(TempDir::new().unwrap()), Some(64 * MIB), None).await
    }

    /// Starts a worker, with a data cache if it has a `limit`. It needs no node.
    pub(crate) async fn worker_with(
        &self,
        folder: Arc<TempDir>,
        limit: Option<usize>,
        zone: Option<&str>,
    ) -> Worker {
        let worker = self.worker_without_lease(folder, limit, zone).await;
        if let Some(cache) = worker.cache.clone() {
            renew_lease(&cache).await;
            worker.runtime.as_ref().unwrap().spawn(async move {
                loop {
                    tokio::time::sleep(Duration::from_secs(2)).await;
                    renew_lease(&cache).await;
                }
            });
        }
        worker
    }

    pub(crate) async fn worker_without_lease(
        &self,
        folder: Arc<TempDir>,
        limit: Option<usize>,
        zone: Option<&str>,
    ) -> Worker {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let (stores, clock, zone) = (self.stores.clone(), self.clock.clone(), zone.map(str::to_owned));
        let (path, (stop, stopped)) = (folder.path().to_owned(), oneshot::channel());
        let start = async move {
            let bind = || TcpListener::bind("127.0.0.1:0");
            let (grpc, listener) = (bind().await.unwrap(), bind().await.unwrap());
            let address = grpc.local_addr().unwrap().to_string();
            let url = format!("http://{}", listener.local_addr().unwrap());
            let mut data = None;
            if let Some(limit) = limit {
                let options = DataCacheOptions { folder: path, limit_bytes: limit as u64 };
                let random = Arc::new(SeededRandom::new(1));
                let cache = DataCache::open(options, stores.clone(), clock.clone(), random).await.unwrap();
                let host = cache_host(&url, zone).unwrap();
                data = Some(DataServer { cache, listener, tls: None, host, keys: keys(), clock });
            }
            let cache = data.as_ref().map(|data| data.cache.clone());
            let trees = FileCache::open(FileCacheOptions { memory_bytes: MIB, disk: None }).await.unwrap();
            let server = WorkerServer::new(stores, trees, CLUSTER_KEY, None);
            let serving = server.serve_with_data(grpc, data, async { drop(stopped.await) });
            (address, url, cache, tokio::spawn(async { serving.await.unwrap() }))
        };
        let (address, url, cache, task) = runtime.spawn(start).await.unwrap();
        Worker { address, url, folder, cache, runtime: Some(runtime), serving: Some((stop, task)) }
    }
}

/// Renews a lease as a node does that knows no tombstones. That fails while erased data cannot be deleted.
async fn renew_lease(cache: &DataCache) {
    let page = TombstonePage::default();
    if let Ok(progress) = cache.sync_tombstones(&[], &page, None).await {
        drop(cache.sync_tombstones(&[], &page, Some(progress.mark)).await);
    }
}

impl Worker {
    pub(crate) async fn stop(mut self) {
        let (stop, task) = self.serving.take().unwrap();
        stop.send(()).unwrap();
        task.await.unwrap();
    }

    /// Returns the files of its blocks.
    pub(crate) fn files(&self) -> Vec<PathBuf> {
        let list = |folder: &Path| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        list(self.folder.path()).flat_map(|shard| list(&shard)).collect()
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.runtime.take().unwrap().shutdown_background();
    }
}

/// Returns a node's view of these workers, once those with a cache know of each other.
pub(crate) async fn node(workers: &[&Worker]) -> Arc<DataWorkers> {
    let addresses: Vec<String> = workers.iter().map(|worker| worker.address.clone()).collect();
    let (ring, caching) = (connect(&addresses, CLUSTER_KEY).unwrap(), Arc::new(DataWorkers::new(keys())));
    caching.set_erased(Arc::default());
    tokio::spawn(follow_data_caches(Arc::new(ring), Arc::clone(&caching), CLUSTER_KEY.into()));
    let caches: Vec<&DataCache> = workers.iter().filter_map(|worker| worker.cache.as_ref()).collect();
    until(|| caches.iter().all(|cache| cache.peers() + 1 == caches.len())).await;
    until(|| caching.names().len() == caches.len()).await;
    caching
}

pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: Bytes,
}

impl Answer {
    /// Returns the status and the class of an error in the form of WebHDFS.
    pub(crate) fn exception(&self) -> (u16, String) {
        assert_eq!(self.headers["content-type"], "application/json");
        let body: serde_json::Value = serde_json::from_slice(&self.body).unwrap();
        let field = |name: &str| body["RemoteException"][name].as_str().unwrap().to_owned();
        assert!(field("javaClassName").ends_with(&format!(".{}", field("exception"))));
        assert!(!field("message").is_empty());
        (self.status, field("exception"))
    }

    #[track_caller]
    pub(crate) fn assert_is(&self, status: u16, data: &[u8]) {
        assert_eq!((self.status, &self.headers["content-length"]), (status, &data.len().to_string()));
        assert!(self.body == data, "other data");
    }
}

pub(crate) async fn get(url: &str) -> Answer {
    ask("GET", url, "").await
}

/// Sends a request with these lines of headers, and returns the connection.
pub(crate) async fn send(method: &str, url: &str, headers: &str) -> TcpStream {
    let (host, path) = url.strip_prefix("http://").unwrap().split_once('/').unwrap();
    let mut connection = TcpStream::connect(host).await.unwrap();
    let head = format!("{method} /{path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n{headers}\r\n");
    connection.write_all(head.as_bytes()).await.unwrap();
    connection
}

pub(crate) async fn ask(method: &str, url: &str, headers: &str) -> Answer {
    let mut all = Vec::new();
    send(method, url, headers).await.read_to_end(&mut all).await.unwrap();
    let end = all.windows(4).position(|bytes| bytes == b"\r\n\r\n").unwrap();
    let head = String::from_utf8(all[..end].to_vec()).unwrap();
    let headers = head.lines().filter_map(|line| line.split_once(": "));
    Answer {
        status: head[9..12].parse().unwrap(),
        headers: headers.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        body: Bytes::from(all).slice(end + 4..),
    }
}
