//! The gRPC service of a worker's data cache.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::{Block, DataCache, DataWorker, SyncProgress, WarmedBlocks};
use braid_tls::peers::InstallationKey;
use braid_wire::proto::data_cache_service_server::DataCacheService;
use braid_wire::proto::{
    ReadBlocksRequest, ReadBlocksResponse, SetDataPeersRequest, SetDataPeersResponse, SyncTombstonesRequest,
    SyncTombstonesResponse, WarmBlocksRequest, WarmBlocksResponse, WatchDataCacheRequest,
    WatchDataCacheResponse,
};
use braid_wire::status_from_error;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::client::RemoteCache;
use super::convert::{ids_from_wire, page_from_wire, piece_from_wire};
use super::server::DataServer;

const HEARTBEAT: Duration = Duration::from_millis(500);

/// Every worker serves it. One without a cache says so.
pub(crate) struct DataService {
    cache: Option<DataCache>,
    description: WatchDataCacheResponse,
    key: InstallationKey,
    stop: CancellationToken,
}

impl DataService {
    pub(crate) fn new(server: Option<&DataServer>, key: InstallationKey, stop: CancellationToken) -> Self {
        let description = server.map(|DataServer { cache, host, .. }| WatchDataCacheResponse {
            url: host.url.clone(),
            zone: host.zone.clone().unwrap_or_default(),
            limit_bytes: cache.limit_bytes(),
        });
        let cache = server.map(|server| server.cache.clone());
        Self { cache, description: description.unwrap_or_default(), key, stop }
    }

    fn cache(&self) -> Result<&DataCache, Status> {
        self.cache.as_ref().ok_or_else(|| Status::unavailable("this worker caches no data"))
    }
}

#[tonic::async_trait]
impl DataCacheService for DataService {
    type WatchDataCacheStream = BoxStream<'static, Result<WatchDataCacheResponse, Status>>;
    type ReadBlocksStream = BoxStream<'static, Result<ReadBlocksResponse, Status>>;

    async fn watch_data_cache(
        &self,
        _: Request<WatchDataCacheRequest>,
    ) -> Result<Response<Self::WatchDataCacheStream>, Status> {
        let (description, has_cache) = (self.description.clone(), self.cache.is_some());
        let messages = async_stream::stream! {
            loop {
                yield Ok(description.clone());
                if has_cache { sleep(HEARTBEAT).await } else { std::future::pending().await }
            }
        };
        Ok(Response::new(messages.take_until(self.stop.clone().cancelled_owned()).boxed()))
    }

    async fn set_data_peers(
        &self,
        request: Request<SetDataPeersRequest>,
    ) -> Result<Response<SetDataPeersResponse>, Status> {
        let SetDataPeersRequest { own_address, addresses, .. } = request.into_inner();

        self.cache()?.set_peers(&own_address, &addresses, |address| {
            Some(Arc::new(RemoteCache::new(address, &self.key).ok()?) as Arc<dyn DataWorker>)
        });
        Ok(Response::new(SetDataPeersResponse {}))
    }

    async fn read_blocks(
        &self,
        request: Request<ReadBlocksRequest>,
    ) -> Result<Response<Self::ReadBlocksStream>, Status> {
        let (object, blocks) = piece_from_wire(request.into_inner().piece)?;
        let blocks = self.cache()?.read_piece(object, blocks).map_err(|error| status_from_error(&error))?;
        let messages = blocks.map_ok(|Block { content, may_keep }| ReadBlocksResponse { content, may_keep });
        Ok(Response::new(messages.map_err(|error| status_from_error(&error)).boxed()))
    }

    async fn warm_blocks(
        &self,
        request: Request<WarmBlocksRequest>,
    ) -> Result<Response<WarmBlocksResponse>, Status> {
        let (object, blocks) = piece_from_wire(request.into_inner().piece)?;
        let WarmedBlocks { fetched_bytes, are_kept } =
            self.cache()?.warm(object, blocks).await.map_err(|error| status_from_error(&error))?;
        Ok(Response::new(WarmBlocksResponse { fetched_bytes, are_kept }))
    }

    async fn sync_tombstones(
        &self,
        request: Request<SyncTombstonesRequest>,
    ) -> Result<Response<SyncTombstonesResponse>, Status> {
        let Some(cache) = &self.cache else {
            return Ok(Response::new(SyncTombstonesResponse { is_confirmed: true, ..Default::default() }));
        };
        let SyncTombstonesRequest { page_digests, page, mark } = request.into_inner();
        let invalid = || Status::invalid_argument("digests and ids must have 16 bytes each");
        let digests = ids_from_wire(&page_digests).ok_or_else(invalid)?;
        let page = page_from_wire(&page).ok_or_else(invalid)?;
        let SyncProgress { is_confirmed, missing_page, mark } =
            cache.sync_tombstones(digests, &page, mark).await.map_err(|error| status_from_error(&error))?;
        let missing_page = missing_page.map(|index| index as u32);
        Ok(Response::new(SyncTombstonesResponse { is_confirmed, missing_page, mark }))
    }
}
