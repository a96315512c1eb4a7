//! A worker on loopback, and nodes that read through it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use braid_cache::{CacheOptions, FileCache, FileCacheOptions, RangeCache, RangeMemory};
use braid_objects::{Counted, Counters, MemoryStore, SingleStore, StorageUri};
use braid_tree::{
    Bounds, Cursor, Known, Pool, RangeStore, Record, TreeCursor, TreeError, TreeFormat, TreeId, Value, build,
    lookup, ranges_within,
};
use braid_types::{ManualClock, Time};
use futures::stream;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::{ServeError, WorkerServer, connect};

const KEY: [u8; 32] = [7; 32];
const RECORDS: u32 = 200;
/// Longer than any test takes.
const LONG: Duration = Duration::from_secs(60);

/// An object store that counts requests, and its readers.
struct Installation {
    stores: Arc<SingleStore>,
    requests: Arc<Counters>,
}

struct Running {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), ServeError>>,
}

impl Running {
    async fn stop(self) {
        self.stop.send(()).unwrap();
        self.task.await.unwrap().unwrap();
    }
}

impl Installation {
    fn new() -> Self {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(0)));
        let counted = Counted::new(Arc::new(MemoryStore::new(clock)));
        let requests = counted.counters();
        Self { stores: Arc::new(SingleStore::new(Arc::new(counted))), requests }
    }

    async fn worker(&self) -> Running {
        let cache = FileCache::open(FileCacheOptions { memory_bytes: 64 << 20, disk: None }).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel();
        let server = WorkerServer::waiting(self.stores.clone(), cache, KEY, None, LONG);
        let task = tokio::spawn(server.serve(listener, async { drop(stopped.await) }));
        Running { address, stop, task }
    }

    /// A node that has read nothing yet.
    fn node(&self, workers: &[&Running], key: [u8; 32]) -> RangeCache {
        self.node_of("s3://lake/a", workers, key)
    }

    fn node_of(&self, name: &str, workers: &[&Running], key: [u8; 32]) -> RangeCache {
        let addresses: Vec<String> = workers.iter().map(|worker| worker.address.to_string()).collect();
        let namespace: StorageUri = name.parse().unwrap();
        let memory = Arc::new(RangeMemory::new(CacheOptions::default()));
        let trees = RangeCache::open(&memory, &*self.stores, &namespace, &Arc::default()).unwrap();
        trees.with_workers(name, Arc::new(connect(&addresses, key).unwrap().waited_for(LONG)))
    }

    fn gets(&self) -> u64 {
        self.requests.counts().gets
    }
}

fn records() -> impl Iterator<Item = Record> {
    let value = Value::framed(&[7; 32], b"data");
    (0..RECORDS).map(move |number| Record { key: format!("{number:04}").into(), value: value.clone() })
}

async fn write(node: &RangeCache) -> TreeId {
    let format =
        TreeFormat { min_bytes: 500, max_bytes: 5000, break_one_in: 8, ..TreeFormat::version(1).unwrap() };
    let store: Arc<dyn RangeStore> = Arc::new(node.clone());
    build(&store, &Pool::inline(), &format, stream::iter(records().map(Ok))).await.unwrap().tree
}

async fn scan(node: &RangeCache, tree: TreeId) -> Vec<Record> {
    let mut cursor = TreeCursor::new(Arc::new(node.clone()), tree);
    let mut found = Vec::new();
    while let Some(record) = cursor.next().await.unwrap() {
        found.push(record);
    }
    found
}

#[tokio::test]
async fn each_file_is_read_from_the_store_once_for_all_nodes() {
    let installation = Installation::new();
    let tree = write(&installation.node(&[], KEY)).await;
    let files = installation.requests.counts().puts;
    let workers = [installation.worker().await, installation.worker().await];
    let all: Vec<&Running> = workers.iter().collect();
    let before = installation.gets();
    for _ in 0..3 {
        assert!(scan(&installation.node(&all, KEY), tree).await.into_iter().eq(records()));
    }
    assert_eq!(installation.gets() - before, files);
    for worker in workers {
        worker.stop().await;
    }
}

#[tokio::test]
async fn what_a_node_writes_is_with_its_worker_at_once() {
    let installation = Installation::new();
    let worker = installation.worker().await;
    let tree = write(&installation.node(&[&worker], KEY)).await;
    let before = installation.gets();
    assert!(scan(&installation.node(&[&worker], KEY), tree).await.into_iter().eq(records()));
    assert_eq!(installation.gets(), before);
    worker.stop().await;
}

#[tokio::test]
async fn a_node_that_has_nothing_of_a_tree_is_told_what_is_at_a_path() {
    let installation = Installation::new();
    let worker = installation.worker().await;
    let tree = write(&installation.node(&[&worker], KEY)).await;
    let before = installation.gets();
    for record in records().step_by(50) {
        let node = installation.node(&[&worker], KEY);
        let known = Ok(Known::Value(Some(record.value.clone())));
        assert_eq!(node.known(&tree.unwrap(), &record.key).await, known);
        assert_eq!(lookup(&node, tree, &record.key).await, Ok(Some(record)));
    }
    let node = installation.node(&[&worker], KEY);
    assert_eq!(lookup(&node, tree, b"none").await, Ok(None));
    assert_eq!(installation.gets(), before);
    worker.stop().await;
    let node = installation.node(&[], KEY);
    let metarange = node.metarange(&tree.unwrap()).await.unwrap();
    assert_eq!(node.known(&tree.unwrap(), b"none").await, Ok(Known::Tree(metarange)));
}

#[tokio::test]
async fn what_is_asked_for_ahead_is_read_from_the_store_by_the_worker() {
    let installation = Installation::new();
    let tree = write(&installation.node(&[], KEY)).await;
    let worker = installation.worker().await;
    let node = installation.node(&[&worker], KEY);
    for range in ranges_within(&node, tree, Bounds::default()).await.unwrap() {
        node.prefetch(&range.id).await.unwrap();
    }
    let before = installation.gets();
    assert!(scan(&installation.node(&[&worker], KEY), tree).await.into_iter().eq(records()));
    assert_eq!(installation.gets(), before);
    worker.stop().await;
}

/// Workers identify files by content, regardless of namespace.
#[tokio::test]
async fn whether_a_namespace_has_a_file_is_asked_of_its_store() {
    let installation = Installation::new();
    let worker = installation.worker().await;
    let tree = write(&installation.node(&[&worker], KEY)).await.unwrap();
    let other = installation.node_of("s3://lake/b", &[&worker], KEY);
    assert!(matches!(other.file(tree.into()).await, Err(TreeError::Missing { .. })));
    installation.node(&[&worker], KEY).file(tree.into()).await.unwrap();
    worker.stop().await;
}

#[tokio::test]
async fn nodes_read_on_when_workers_are_lost_or_of_another_installation() {
    let installation = Installation::new();
    let (worker, lost) = (installation.worker().await, installation.worker().await);
    let tree = write(&installation.node(&[&worker], KEY)).await;
    let other = installation.node(&[&worker], [8; 32]);
    let before = installation.gets();
    assert!(scan(&other, tree).await.into_iter().eq(records()));
    assert!(installation.gets() > before, "the worker answers nobody with another key");
    let node = installation.node(&[&worker, &lost], KEY);
    lost.stop().await;
    assert!(scan(&node, tree).await.into_iter().eq(records()));
    let alone = installation.node(&[&worker], KEY);
    worker.stop().await;
    assert!(scan(&alone, tree).await.into_iter().eq(records()));
}
