//! Parts of large trees, computed by workers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_cache::{FileCache, FileCacheOptions, Workers};
use braid_catalog::{
    CommitRequest, CommitText, Condition, CreateRepository, RequestContext, StagedOperation, SystemScope,
    create_repository,
};
use braid_metadata::{CatalogSettings, Metadata, PartComputer, Settings};
use braid_types::{AddressType, ChecksumSource, CommitId, Entry, Error, RequestId};
use braid_worker::{Computer, WorkerServer};
use bytes::Bytes;
use tokio::net::TcpListener;

use super::support::*;

const KEY: [u8; 32] = [7; 32];

/// Computes parts, and counts them.
struct Counted(PartComputer, Arc<AtomicU64>);

#[boxed]
impl Computer for Counted {
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        let part = self.0.compute(task).await?;
        self.1.fetch_add(1, Ordering::Relaxed);
        Ok(part)
    }
}

fn settings() -> Settings {
    let catalog = CatalogSettings { part_entries: 50, ..CatalogSettings::default() };
    Settings { catalog, ..Settings::default() }
}

/// Starts a worker. Returns its address and its count of computed parts.
async fn worker(installation: &Installation) -> (SocketAddr, Arc<AtomicU64>) {
    let computed = Arc::new(AtomicU64::new(0));
    let computer = metadata(installation, settings()).await.part_computer();
    let computer = Arc::new(Counted(computer, Arc::clone(&computed)));
    let cache = FileCache::open(FileCacheOptions { memory_bytes: 16 << 20, disk: None }).await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = WorkerServer::new(Arc::clone(&installation.stores), cache, KEY, Some(computer));
    tokio::spawn(server.serve(listener, std::future::pending()));
    (address, computed)
}

/// Commits a thousand objects.
async fn commit_many(installation: &Installation, workers: Option<Arc<Workers>>) -> CommitId {
    let keys = braid_auth::Keys::open(
        Arc::clone(&installation.kv),
        &installation.master,
        installation.random.clone(),
    );
    let parts = installation.parts(&Arc::new(keys.await.unwrap()));
    let node = Metadata::new(braid_metadata::Parts { workers, ..parts }, settings()).unwrap();
    let by = |id: &str| RequestContext {
        principal: "ada".to_owned(),
        request: RequestId::new(id).unwrap(),
        user_id: None,
        id_use: None,
    };
    let create = CreateRepository {
        name: lake(),
        storage_namespace: "s3://braid.local/lake".to_owned(),
        default_branch: main_branch(),
    };
    create_repository(node.catalog(), create, &by("r1")).await.unwrap();
    let put = |number: u32| StagedOperation::Put {
        path: path(&format!("{:04}", number * 7 % 1000)),
        entry: Entry {
            address: format!("data/{number}"),
            address_type: AddressType::Relative,
            size: 1,
            checksum: number.to_string(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: [].into(),
            mtime: START,
        },
        condition: Condition::Always,
    };
    let puts: Vec<StagedOperation> = (0..1000).map(put).collect();
    node.catalog().stage(&SystemScope, &lake(), &main_branch(), &puts, &by("r2")).await.unwrap();
    let text = CommitText::new("ada", "many");
    let commit = CommitRequest { branch: main_branch(), text, allow_empty: false };
    node.catalog().commit(&SystemScope, &lake(), &commit, &by("r3")).await.unwrap()
}

#[tokio::test]
async fn workers_compute_commits_and_a_silent_one_is_replaced() {
    let alone = commit_many(&Installation::new(), None).await;
    let installation = Installation::new();
    let (address, computed) = worker(&installation).await;
    // It accepts connections and never responds.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addresses = [silent.local_addr().unwrap(), address].map(|address| address.to_string());
    let workers = Arc::new(braid_worker::connect(&addresses, KEY).unwrap());
    assert_eq!(commit_many(&installation, Some(workers)).await, alone);
    assert_eq!(computed.load(Ordering::Relaxed), 4, "two parts for each worker, all computed by one");
}
