//! The data of files, a block at a time: from memory, from the disk, or from the store.

use std::ops::Range;
use std::sync::Arc;

use braid_client::Object;
use braid_resources::shares::Slot;
use braid_single_flight::{Flight, Flights};
use braid_types::{Code, CommitId, Error, IdentityHasher, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::disk_cache::BlockKey;
use crate::resources::{MountId, MountResources};
use crate::source::Source;

pub(crate) const BLOCK_BYTES: u64 = 4 << 20;
/// Number of blocks that are fetched ahead at once.
const AHEAD_AT_ONCE: usize = 32;
/// The buffers of the connections of one transfer.
const CONNECTION_BYTES: u64 = 256 << 10;

pub(crate) struct Blocks {
    source: Source,
    mount: MountId,
    pub(crate) resources: Arc<MountResources>,
    fetching: Flights<BlockKey, Bytes, Error>,
    ahead: Arc<Semaphore>,
}

/// What reading ahead has taken before it begins, because it never waits.
type SpareRoom = (OwnedSemaphorePermit, Slot);

/// Returns the memory that fetching a block takes. The client verifies a second copy: of a small file, and of a range without TLS.
pub(crate) fn estimate_transfer_bytes(block_bytes: u64) -> u64 {
    2 * block_bytes + CONNECTION_BYTES
}

fn locate_block(object: &Object, block: u64) -> Range<u64> {
    block * BLOCK_BYTES..object.entry.size.min((block + 1) * BLOCK_BYTES)
}

impl Blocks {
    pub(crate) fn new(source: Source, mount: MountId, resources: Arc<MountResources>) -> Self {
        let fetching = Flights::new(|failure| Error::new(Code::Internal, "block", failure.to_string()));
        Self { source, mount, resources, fetching, ahead: Arc::new(Semaphore::new(AHEAD_AT_ONCE)) }
    }

    /// Copies of an object share their blocks.
    fn key(&self, Object { entry, .. }: &Object, block: u64) -> BlockKey {
        let hasher = IdentityHasher::new()
            .strings(&[&entry.address, &entry.checksum])
            .int64(entry.size as i64)
            .int64(block as i64);
        BlockKey {
            mount: self.mount,
            hash: *hasher.finish().first_chunk().expect("a hash is longer than a key"),
        }
    }

    /// Returns a range within an object.
    pub(crate) async fn read(
        self: &Arc<Self>,
        commit: CommitId,
        object: &Arc<Object>,
        range: Range<u64>,
    ) -> Result<Bytes> {
        let mut joined = Vec::new();
        for block in range.start / BLOCK_BYTES..range.end.div_ceil(BLOCK_BYTES) {
            let first = block * BLOCK_BYTES;
            let within = range.start.saturating_sub(first)..(range.end - first).min(BLOCK_BYTES);
            let piece = self.piece(commit, object, block, within).await?;
            if piece.len() as u64 == range.end - range.start {
                return Ok(piece);
            }
            // A piece keeps its whole block in memory, outside of the budget. So none is held during the wait for the next block.
            joined.extend_from_slice(&piece);
        }
        Ok(joined.into())
    }

    async fn piece(
        self: &Arc<Self>,
        commit: CommitId,
        object: &Arc<Object>,
        block: u64,
        within: Range<u64>,
    ) -> Result<Bytes> {
        let (key, slice) = (self.key(object, block), within.start as usize..within.end as usize);
        match self.resources.blocks.read(key, within).await {
            Some(data) => Ok(data),
            None => Ok(self.fetch(key, commit, object, block, None).await?.slice(slice)),
        }
    }

    /// Starts to fetch a block, once however many ask for it.
    fn fetch(
        self: &Arc<Self>,
        key: BlockKey,
        commit: CommitId,
        object: &Arc<Object>,
        block: u64,
        spare: Option<SpareRoom>,
    ) -> Flight<Bytes, Error> {
        let (blocks, object, (turn, reserved)) = (Arc::clone(self), Arc::clone(object), spare.unzip());
        let load = async move {
            let (_turn, Self { source, mount, resources, .. }) = (turn, &*blocks);
            // Another fetch may have ended since the caller looked.
            if let Some(data) = resources.blocks.find_in_memory(&key) {
                return Ok(data);
            }
            let (range, reserved) = (locate_block(&object, block), Mutex::new(reserved));
            // Each attempt has its own reservation, so that in an outage all reads wait side by side, and not in turn.
            let attempt = || async {
                let spare = reserved.lock().take();
                let reservation = match spare {
                    Some(reservation) => reservation,
                    None => {
                        let bytes = estimate_transfer_bytes(range.end - range.start);
                        resources.transfers.reserve(*mount, bytes).await
                    }
                };
                Ok((Box::pin(source.read(commit, &object, range.clone())).await?, reservation))
            };
            let (data, reservation) = source.patiently(attempt).await?;
            resources.blocks.add(key, data.clone(), reservation);
            Ok(data)
        };
        self.fetching.start(key, load).0
    }

    /// Fetches a block in the background, if there is room. A failure is left to the read that needs the block.
    pub(crate) fn fetch_ahead(self: &Arc<Self>, commit: CommitId, object: &Arc<Object>, block: u64) {
        let (key, range) = (self.key(object, block), locate_block(object, block));
        if range.is_empty() || self.resources.blocks.has(&key) {
            return;
        }
        let bytes = estimate_transfer_bytes(range.end - range.start);
        if let Ok(turn) = Arc::clone(&self.ahead).try_acquire_owned()
            && let Some(reservation) = self.resources.transfers.reserve_spare(self.mount, bytes)
        {
            drop(self.fetch(key, commit, object, block, Some((turn, reservation))));
        }
    }
}

impl Drop for Blocks {
    fn drop(&mut self) {
        self.resources.blocks.discard(self.mount);
    }
}
