//! The cluster of a test that holds for the mock and for a real TiKV.

use std::time::Duration;

use bytes::Bytes;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

use super::support::{b, begin, committed, small_cluster};
use crate::proto::errorpb;
use crate::proto::kvrpcpb::Context;
use crate::testing::TestCluster;
use crate::{Client, KeyRange, ScanOptions, Settings};

/// The environment variable that names a real cluster: `HOST:PORT[,HOST:PORT]…[?batch-commands=on]`.
const REAL_CLUSTER: &str = "BRAID_TEST_PD";

/// How often a real store is asked to split. It refuses while the region has no leader, or another epoch.
const SPLIT_ATTEMPTS: usize = 200;

#[derive(Clone, prost::Message)]
struct SplitRequest {
    #[prost(message, optional, tag = "1")]
    context: Option<Context>,
    #[prost(bytes = "bytes", repeated, tag = "3")]
    keys: Vec<Bytes>,
}

#[derive(Clone, prost::Message)]
struct SplitResponse {
    #[prost(message, optional, tag = "1")]
    region_error: Option<errorpb::Error>,
}

/// A range of keys that no other test uses, in a new mock or in the real cluster.
pub(super) struct AnyCluster {
    mock: Option<TestCluster>,
    /// The client that writes and splits. Others do not share what it learns about regions.
    pub(super) owner: Client,
    prefix: String,
}

impl AnyCluster {
    pub(super) async fn new() -> Self {
        let mock = match std::env::var_os(REAL_CLUSTER) {
            Some(_) => None,
            None => Some(small_cluster().await),
        };
        let owner = connect(mock.as_ref(), Settings::default()).await;
        let prefix = format!("test-{}-", u64::from(owner.timestamp().await.unwrap()));
        Self { mock, owner, prefix }
    }

    /// Connects a client that knows no region yet.
    pub(super) async fn client(&self, settings: Settings) -> Client {
        connect(self.mock.as_ref(), settings).await
    }

    pub(super) fn key(&self, name: &str) -> Bytes {
        b(&format!("{}{name}", self.prefix))
    }

    /// Gives all `keys` one value, in one transaction.
    pub(super) async fn write(&self, keys: &[Bytes], value: &str) {
        let mut txn = begin(&self.owner).await;
        keys.iter().for_each(|key| txn.put(key.clone(), b(value)));
        committed(txn).await;
    }

    /// Splits a region so that one begins with `key`, and waits until PD reports that. The right part keeps the id.
    pub(super) async fn split(&self, key: &Bytes) {
        if let Some(mock) = &self.mock {
            return mock.split(key);
        }
        let mut refusal = None;
        for _ in 0..SPLIT_ATTEMPTS {
            if self.begins_a_region(key).await {
                return;
            }
            refusal = self.ask_to_split(key).await.region_error;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("the region was not split: {refusal:?}");
    }

    async fn begins_a_region(&self, key: &Bytes) -> bool {
        let core = self.owner.core();
        let directory = core.sender.directory();
        let mut budget = core.read_budget("split");
        directory.forget(&directory.region(key, &mut budget).await.unwrap());
        directory.region(key, &mut budget).await.unwrap().start == key
    }

    async fn ask_to_split(&self, key: &Bytes) -> SplitResponse {
        let (channel, context) = self.leader_of(key).await;
        let request = tonic::Request::new(SplitRequest { context: Some(context), keys: vec![key.clone()] });
        let path = PathAndQuery::from_static("/tikvpb.Tikv/SplitRegion");
        let mut store = Grpc::new(channel);
        store.ready().await.unwrap();
        store.unary(request, path, ProstCodec::default()).await.unwrap().into_inner()
    }

    async fn leader_of(&self, key: &Bytes) -> (Channel, Context) {
        let core = self.owner.core();
        let directory = core.sender.directory();
        let region = directory.region(key, &mut core.read_budget("split")).await.unwrap();
        let address = directory.store(region.peer().store_id).await.unwrap();
        let channel = Endpoint::from_shared(format!("http://{address}")).unwrap().connect().await.unwrap();
        let context = Context {
            region_id: region.id,
            region_epoch: Some(region.wire_epoch()),
            peer: Some(*region.peer()),
            ..Context::default()
        };
        (channel, context)
    }

    /// Deletes the test's keys. PD merges the empty regions later.
    pub(super) async fn clear(self) {
        let range = KeyRange::new(self.key(""), self.key("~"));
        let snapshot = self.owner.snapshot().await.unwrap();
        let mut txn = begin(&self.owner).await;
        for (key, _) in snapshot.scan(&range, ScanOptions::first(usize::MAX)).await.unwrap() {
            txn.delete(key);
        }
        committed(txn).await;
        self.owner.close().await;
    }
}

async fn connect(mock: Option<&TestCluster>, settings: Settings) -> Client {
    if let Some(mock) = mock {
        return mock.client(settings, 1).await.unwrap();
    }
    let named = std::env::var(REAL_CLUSTER).unwrap();
    let (hosts, options) = named.split_once('?').unwrap_or((&named, ""));
    let batch_commands = match options {
        "" | "batch-commands=off" => false,
        "batch-commands=on" => true,
        other => panic!("these tests do not support '{other}'"),
    };
    let hosts: Vec<String> = hosts.split(',').map(str::to_owned).collect();
    Client::connect(&hosts, Settings { batch_commands, ..settings }, 1).await.unwrap()
}
