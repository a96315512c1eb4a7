//! The client of a worker's data cache, for nodes and other workers.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{Block, Blocks, DataObject, DataWorker, TombstonePages, WarmedBlocks};
use braid_tls::peers::{InstallationKey, InvalidAddress, PeerChannel};
use braid_types::{Code, Error};
use braid_wire::proto::data_cache_service_client::DataCacheServiceClient;
use braid_wire::proto::{
    ReadBlocksRequest, ReadBlocksResponse, SetDataPeersRequest, SyncTombstonesRequest, WarmBlocksRequest,
    WarmBlocksResponse, WatchDataCacheRequest, WatchDataCacheResponse,
};
use braid_wire::{Call, error_from_status};
use futures::{StreamExt, stream};
use tokio::time::timeout;
use tonic::{Status, Streaming};

use super::convert::{page_to_wire, piece_to_wire};

/// Silence after which a worker counts as lost. It describes its cache twice a second.
pub(super) const SILENCE: Duration = Duration::from_secs(2);

/// Time for each block, which the worker may have to read from the object store.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for loading a piece. Two attempts fit into the minute that clients wait for progress.
const WARM_TIMEOUT: Duration = Duration::from_secs(25);

/// Time for a call with tombstones, in which the worker may list its whole folder.
const SYNC_TIMEOUT: Duration = Duration::from_secs(10);

/// Calls besides those with a page: one for a mark, one to hand it back, and one in case it has grown old.
const SYNC_CALLS: usize = 3;

pub(super) struct RemoteCache {
    pub(super) address: String,
    client: DataCacheServiceClient<PeerChannel>,
}

impl RemoteCache {
    /// Connects lazily to the worker at `host:port`.
    pub(super) fn new(address: &str, key: &InstallationKey) -> Result<Self, InvalidAddress> {
        let client = DataCacheServiceClient::new(key.channel("worker", address)?);
        Ok(Self { address: address.to_owned(), client })
    }

    pub(super) async fn watch(&self) -> Result<Streaming<WatchDataCacheResponse>, Error> {
        let mut client = self.client.clone();
        Ok(within(SILENCE, client.watch_data_cache(WatchDataCacheRequest {})).await?.into_inner())
    }

    pub(super) async fn set_peers(&self, addresses: Vec<String>) -> Result<(), Error> {
        let request =
            SetDataPeersRequest { own_address: self.address.clone(), addresses, syncs_tombstones: true };
        within(SILENCE, self.client.clone().set_data_peers(request)).await.map(drop)
    }

    /// Sends the pages that the worker lacks, until it confirms that their data has left its disk.
    #[boxed]
    pub(super) async fn sync_tombstones(&self, erased: &TombstonePages) -> Result<(), Error> {
        let mut page = Vec::new();
        let mut mark = None;
        for _ in 0..erased.pages.len() + SYNC_CALLS {
            let request = SyncTombstonesRequest { page_digests: erased.digests.concat(), page, mark };
            let progress =
                within(SYNC_TIMEOUT, self.client.clone().sync_tombstones(request)).await?.into_inner();
            if progress.is_confirmed {
                return Ok(());
            }
            let missing = progress.missing_page.and_then(|index| erased.pages.get(index as usize));
            page = missing.map(page_to_wire).unwrap_or_default();
            mark = Some(progress.mark);
        }
        Err(Error::new(
            Code::Unavailable,
            &self.address,
            "a worker was sent all tombstones and has not confirmed them",
        ))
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
