//! Nodes and workers of a release without erasure, as during a rolling upgrade.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::DataWorkers;
use braid_peers::InstallationKey;
use braid_wire::proto;
use braid_wire::proto::data_cache_service_client::DataCacheServiceClient;
use braid_wire::proto::data_cache_service_server::{DataCacheService, DataCacheServiceServer};
use braid_worker::{connect, follow_data_caches};
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tonic::{Request, Response, Status};

use crate::erasing::{confirms, erased, imported};
use crate::support::*;

type Reply<T> = Result<Response<T>, Status>;

struct OlderWorker;

#[tonic::async_trait]
impl DataCacheService for OlderWorker {
    type WatchDataCacheStream = BoxStream<'static, Result<proto::WatchDataCacheResponse, Status>>;
    type ReadBlocksStream = BoxStream<'static, Result<proto::ReadBlocksResponse, Status>>;

    async fn watch_data_cache(
        &self,
        _: Request<proto::WatchDataCacheRequest>,
    ) -> Reply<Self::WatchDataCacheStream> {
        let messages = stream::repeat(()).then(|()| async {
            tokio::time::sleep(Duration::from_millis(50)).await;
            Ok(proto::WatchDataCacheResponse { url: "http://older:1".to_owned(), ..Default::default() })
        });
        Ok(Response::new(messages.boxed()))
    }

    async fn set_data_peers(
        &self,
        _: Request<proto::SetDataPeersRequest>,
    ) -> Reply<proto::SetDataPeersResponse> {
        Ok(Response::new(proto::SetDataPeersResponse {}))
    }

    async fn read_blocks(&self, _: Request<proto::ReadBlocksRequest>) -> Reply<Self::ReadBlocksStream> {
        Err(Status::unavailable("no store"))
    }

    async fn warm_blocks(&self, _: Request<proto::WarmBlocksRequest>) -> Reply<proto::WarmBlocksResponse> {
        Err(Status::unavailable("no store"))
    }

    async fn sync_tombstones(
        &self,
        _: Request<proto::SyncTombstonesRequest>,
    ) -> Reply<proto::SyncTombstonesResponse> {
        Err(Status::unimplemented(""))
    }
}

#[tokio::test]
async fn an_older_worker_gets_readers_until_something_is_erased() {
    let key = InstallationKey::from(CLUSTER_KEY);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addresses = [listener.local_addr().unwrap().to_string()];
    let server = key.server().add_service(DataCacheServiceServer::new(OlderWorker));
    tokio::spawn(server.serve_with_incoming(key.incoming(listener)));
    let node = Arc::new(DataWorkers::new(keys()));
    let ring = Arc::new(connect(&addresses, CLUSTER_KEY).unwrap());
    tokio::spawn(follow_data_caches(ring, Arc::clone(&node), key));
    node.set_erased(Arc::default());
    until(|| node.names() == addresses).await;
    let erased = erased(&imported(&Lake::new(), "a", 9).await);
    assert!(!confirms(&addresses[0], &erased).await);
    node.set_erased(erased);
    until(|| node.names().is_empty()).await;
}

#[tokio::test]
async fn a_worker_caches_for_an_older_node() {
    let lake = Lake::new();
    let worker = lake.worker_without_lease(Arc::new(TempDir::new().unwrap()), Some(64 * MIB), None).await;
    let key = InstallationKey::from(CLUSTER_KEY);
    let mut node =
        DataCacheServiceClient::with_interceptor(key.channel("worker", &worker.address).unwrap(), key);
    node.set_data_peers(proto::SetDataPeersRequest::default()).await.unwrap();
    get(&lake.download_url(&worker, &imported(&lake, "a", 9).await)).await.assert_is(200, &content(9));
    assert_eq!(worker.files().len(), 1);
}
