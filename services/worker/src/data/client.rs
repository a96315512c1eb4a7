//! The client of a worker's data cache, for nodes and other workers.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{Block, Blocks, DataObject, DataWorker, WarmedBlocks};
use braid_peers::{InstallationKey, InvalidAddress};
use braid_types::Error;
use braid_wire::proto::data_cache_service_client::DataCacheServiceClient;
use braid_wire::proto::{
    ReadBlocksRequest, ReadBlocksResponse, SetDataPeersRequest, WarmBlocksRequest, WarmBlocksResponse,
    WatchDataCacheRequest, WatchDataCacheResponse,
};
use braid_wire::{Call, error_from_status};
use futures::{StreamExt, stream};
use tokio::time::timeout;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Status, Streaming};

use super::convert::piece_to_wire;

/// Silence after which a worker counts as lost. It describes its cache twice a second.
pub(super) const SILENCE: Duration = Duration::from_secs(2);

/// Time for each block, which the worker may have to read from the object store.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for loading a piece. Two attempts fit into the minute that clients wait for progress.
const WARM_TIMEOUT: Duration = Duration::from_secs(25);

pub(super) struct RemoteCache {
    pub(super) address: String,
    client: DataCacheServiceClient<InterceptedService<Channel, InstallationKey>>,
}

impl RemoteCache {
    /// Connects lazily to the worker at `host:port`.
    pub(super) fn new(address: &str, key: &InstallationKey) -> Result<Self, InvalidAddress> {
        let client = DataCacheServiceClient::with_interceptor(key.channel("worker", address)?, key.clone());
        Ok(Self { address: address.to_owned(), client })
    }

    pub(super) async fn watch(&self) -> Result<Streaming<WatchDataCacheResponse>, Error> {
        let mut client = self.client.clone();
        Ok(within(SILENCE, client.watch_data_cache(WatchDataCacheRequest {})).await?.into_inner())
    }

    pub(super) async fn set_peers(&self, addresses: Vec<String>) -> Result<(), Error> {
        let request = SetDataPeersRequest { own_address: self.address.clone(), addresses };
        within(SILENCE, self.client.clone().set_data_peers(request)).await.map(drop)
    }
}

/// Waits for a worker's next message.
pub(super) async fn within<T>(
    limit: Duration,
    next: impl Future<Output = Result<T, Status>>,
) -> Result<T, Error> {
    let next = timeout(limit, next).await.unwrap_or_else(|_| Err(Status::unavailable("a worker is silent")));
    next.map_err(|status| error_from_status(&status, Call::Read))
}

#[boxed]
impl DataWorker for RemoteCache {
    async fn read(&self, object: &DataObject, blocks: Range<u64>) -> Result<Blocks, Error> {
        let request = ReadBlocksRequest { piece: Some(piece_to_wire(object, &blocks)) };
        let messages = within(BLOCK_TIMEOUT, self.client.clone().read_blocks(request)).await?.into_inner();
        let blocks = stream::try_unfold(messages, |mut messages| async move {
            let message = within(BLOCK_TIMEOUT, messages.message()).await?;
            Ok(message
                .map(|ReadBlocksResponse { content, may_keep }| (Block { content, may_keep }, messages)))
        });
        Ok(blocks.boxed())
    }

    async fn warm(&self, object: &DataObject, blocks: Range<u64>) -> Result<WarmedBlocks, Error> {
        let request = WarmBlocksRequest { piece: Some(piece_to_wire(object, &blocks)) };
        let WarmBlocksResponse { fetched_bytes, are_kept } =
            within(WARM_TIMEOUT, self.client.clone().warm_blocks(request)).await?.into_inner();
        Ok(WarmedBlocks { fetched_bytes, are_kept })
    }
}

impl fmt::Debug for RemoteCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RemoteCache").field(&self.address).finish()
    }
}
